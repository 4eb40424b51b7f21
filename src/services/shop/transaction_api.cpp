#include "shop/transaction_api.h"

#include <fmt/format.h>

#include "shop/queries.h"
#include "shop/requests.h"

namespace zef::shop {

using codec::Json;
using protocol::Uid;
using rest::problem;
using rest::Response;

namespace {

constexpr Duration statement_wait_max = std::chrono::seconds(10);
constexpr std::size_t statement_waiters_max = 1024;

}  // namespace

std::expected<void, Problem> TransactionApi::check_open(const std::optional<Uid>& account) {
  std::optional<Uid> missing = account ? std::nullopt : statements_.missing_past();
  if (account && !statements_.is_open(*account)) {
    const auto custody = accounts_.custody(*account);
    if (!custody) return not_served(*account);
    if (is_lost(*custody)) return problem(409, "AccountLost", loss_message({{*account, *custody}}));
    missing = account;
  }
  if (!missing) return {};
  return problem(503, "NotReady",
                 fmt::format("the server is still reading the history of account {}: retry shortly", missing->text()),
                 2);
}

Task<> TransactionApi::when_open(std::optional<Uid> account, Query query, rest::Reply reply) {
  const MonotonicTime end = session_.loop.now() + statement_wait_max;
  auto open = check_open(account);
  while (!open && open.error().status == 503 && waiting_ < statement_waiters_max && session_.loop.now() < end) {
    ++waiting_;
    co_await statements_.wait_for_opening(end - session_.loop.now());
    --waiting_;
    open = check_open(account);
  }
  reply.send(open ? query() : std::unexpected(open.error()));
}

void TransactionApi::list(const rest::Request& request, rest::Reply reply) {
  const auto filter = transaction_filter_in(request, session_.network.id);
  if (!filter) return reply.send(std::unexpected(filter.error()));
  const auto page = paging_in(request);
  if (!page) return reply.send(std::unexpected(page.error()));
  scope_.spawn(
      when_open(filter->account, std::bind_front(&TransactionApi::page_of, this, *filter, *page), std::move(reply)));
}

Response TransactionApi::page_of(const TransactionFilter& filter, Paging page) {
  ZEF_TRY_ASSIGN(const auto& found, or_problem(file_.transactions(filter, page)));
  Json items = Json::array();
  for (const Transaction& transaction : found) items.push_back(json_of(transaction));
  file_.currency().add_displays(items);
  return rest::json_page(list_json("transactions", std::move(items), page, found.empty() ? 0 : found.back().time));
}

void TransactionApi::get(const rest::Request& request, rest::Reply reply) {
  const auto direction = direction_in(request);
  if (!direction) return reply.send(std::unexpected(direction.error()));
  scope_.spawn(when_open(std::nullopt, std::bind_front(&TransactionApi::find, this, request.argument, *direction),
                         std::move(reply)));
}

Response TransactionApi::find(const std::string& id, std::optional<Direction> direction) {
  if (!protocol::PaymentId::parse(id))
    return problem(404, "NotFound", fmt::format("'{}' is not a payment's ID, which looks like pay_2_0_0", id));
  for (const Direction side : {Direction::in, Direction::out}) {
    if (direction.value_or(side) != side) continue;
    ZEF_TRY_ASSIGN(const auto& found, or_problem(file_.transaction(id, side)));
    if (!found) continue;
    Json json = json_of(*found);
    file_.currency().add_displays(json);
    return rest::json_page(json);
  }
  return problem(404, "NotFound", fmt::format("the server has seen no transaction {} of its accounts", id));
}

}  // namespace zef::shop
