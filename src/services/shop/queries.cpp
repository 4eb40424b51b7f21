#include "shop/queries.h"

#include <fmt/format.h>

#include "base/text.h"
#include "protocol/address.h"

namespace zef::shop {

using codec::Json;
using rest::bad_request;
using rest::Problem;

namespace {

const std::string* parameter_in(const rest::Request& request, const std::string& name) {
  const auto found = request.parameters.find(name);
  return found == request.parameters.end() ? nullptr : &found->second;
}

std::expected<Microseconds, Problem> time_in(const rest::Request& request, const std::string& name,
                                             Microseconds otherwise) {
  const std::string* text = parameter_in(request, name);
  if (text == nullptr) return otherwise;
  if (const auto time = parse_time(*text)) return *time;
  return bad_request(fmt::format(
      "{} is '{}': give a time such as 2026-01-31T12:00:00Z, a UTC date such as 2026-01-31, or Unix seconds", name,
      *text));
}

}  // namespace

std::expected<Paging, Problem> paging_in(const rest::Request& request) {
  constexpr std::uint64_t limit_max = 1000;
  Paging page;
  ZEF_TRY_SET(page.below, rest::number_in(request, "cursor", page.below, Paging::start));
  ZEF_TRY_SET(page.limit, rest::number_in(request, "limit", page.limit, limit_max));
  if (page.limit == 0) return bad_request(fmt::format("limit is 0: give a number from 1 to {}", limit_max));
  return page;
}

Json list_json(const char* name, Json items, Paging page, std::uint64_t last) {
  const bool full = items.size() == page.limit;
  return {{name, std::move(items)}, {"next", full ? Json(last) : Json(nullptr)}};
}

std::expected<TimeRange, Problem> range_in(const rest::Request& request) {
  TimeRange range;
  ZEF_TRY_SET(range.from, time_in(request, "from", range.from));
  ZEF_TRY_SET(range.to, time_in(request, "to", range.to));
  if (range.to < range.from) return bad_request("'to' is earlier than 'from': swap them");
  return range;
}

std::expected<TransactionFilter, Problem> transaction_filter_in(const rest::Request& request,
                                                                const protocol::NetworkId& network) {
  TransactionFilter filter;
  if (const std::string* text = parameter_in(request, "account")) {
    auto account = protocol::parse_address(network, *text);
    if (!account) return bad_request("account: " + account.error().message);
    filter.account = std::move(*account);
  }
  if (const std::string* text = parameter_in(request, "customer")) {
    filter.customer = parse_integer<protocol::Customer>(*text);
    // "042" and "42" may be two customers of the caller, who must not share an address.
    if (!filter.customer || std::to_string(*filter.customer) != *text)
      return bad_request(fmt::format("customer is '{}': give a whole number below 2^64, without leading zeros", *text));
  }
  ZEF_TRY_SET(filter.range, range_in(request));
  return filter;
}

std::expected<protocol::Payee, Problem> depositor_in(const rest::Request& request, const protocol::NetworkId& network) {
  ZEF_TRY_ASSIGN(const auto& filter, transaction_filter_in(request, network));
  if (!filter.account || !filter.customer)
    return bad_request("give both 'account' and 'customer', as in ?account=1&customer=42");
  return protocol::Payee{*filter.account, filter.customer};
}

std::expected<std::optional<Direction>, Problem> direction_in(const rest::Request& request) {
  const std::string* text = parameter_in(request, "direction");
  if (text == nullptr) return std::nullopt;
  if (*text != "in" && *text != "out") return bad_request(fmt::format("direction is '{}': give in or out", *text));
  return *text == "in" ? Direction::in : Direction::out;
}

}  // namespace zef::shop
