#include "shop/shop.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/log.h"
#include "base/parallel.h"
#include "protocol/address.h"
#include "shop/endpoints.h"
#include "shop/event_api.h"
#include "shop/incoming.h"
#include "shop/invoice_api.h"
#include "shop/payer.h"
#include "shop/transaction_api.h"
#include "wallet/file/wallet_file.h"

namespace zef::shop {

using codec::Json;
using rest::problem;
using rest::Reply;
using rest::Response;

namespace {

constexpr std::uint64_t body_bytes_max = 1U << 20;
constexpr std::size_t balances_at_once = 64;

class Shop final : public WalletService {
 public:
  Shop(wallet::Session& session, ShopFile& file, Rights rights, ShopOptions options)
      : session_(session), file_(file), rights_(std::move(rights)), options_(std::move(options)) {
    file_.set_currency(protocol::Currency::of_network(session.genesis.network_name));
    const ShopEndpoints endpoints = shop_endpoints();
    add(endpoints.pay, std::bind_front(&Payer::pay, &payer_));
    add(endpoints.quote, std::bind_front(&Payer::quote, &payer_));
    add(endpoints.open_account, std::bind_front(&Payer::open_account, &payer_));
    add(endpoints.payment, std::bind_front(&Payer::find, &payer_));
    add(endpoints.refund, std::bind_front(&Shop::refund, this, false));
    add(endpoints.return_payment, std::bind_front(&Shop::refund, this, true));
    add(endpoints.accounts,
        [this](const rest::Request&, const Token&, Reply reply) { scope_.spawn(list_accounts(std::move(reply))); });
    add(endpoints.deposit_address, [this](const rest::Request& request, const Token& token, Reply reply) {
      reply.send(invoices_.deposit_address(request, token.invoices));
    });
    add_deferred_query(endpoints.transactions, std::bind_front(&TransactionApi::list, &transactions_));
    add_deferred_query(endpoints.transaction, std::bind_front(&TransactionApi::get, &transactions_));
    add_deferred_change(endpoints.receipt, [this](const rest::Request& request, Reply reply) {
      scope_.spawn(accept_receipt(request.body, std::move(reply)));
    });
    add_deferred_change(endpoints.add_invoice, [this](const rest::Request& request, Reply reply) {
      invoices_.create(request, std::move(reply));
      incoming_.expect_invoiced();
    });
    add_query(endpoints.invoices, std::bind_front(&InvoiceApi::list, &invoices_));
    add_query(endpoints.invoice, std::bind_front(&InvoiceApi::get, &invoices_));
    add_query(endpoints.qr_code, std::bind_front(&InvoiceApi::qr_code, &invoices_));
    add_change(endpoints.cancel, std::bind_front(&InvoiceApi::cancel, &invoices_));
    add_deferred_change(endpoints.accept, std::bind_front(&InvoiceApi::accept, &invoices_));
    add_deferred_change(endpoints.assign, std::bind_front(&InvoiceApi::assign, &invoices_));
    add_query(endpoints.unmatched, std::bind_front(&InvoiceApi::unmatched, &invoices_));
    add(endpoints.events,
        [this](const rest::Request& request, const Token&, Reply reply) { events_.events(request, std::move(reply)); });
    add_query(endpoints.deliveries, std::bind_front(&EventApi::deliveries, &events_));
    add_change(endpoints.replay, std::bind_front(&EventApi::replay, &events_));
    add_readiness(routes_);
  }

  rest::Router& router() override { return routes_; }

  Task<Result<net::Address>> start() override {
    ZEF_CO_TRY(co_await incoming_.start());
    if (options_.webhooks) ZEF_CO_TRY(events_.start_webhooks(session_.rng, *options_.webhooks));
    ZEF_CO_TRY(payer_.start());
    scope_.spawn(watch_files());
    if (session_.wallet->keys().is_unlocked()) scope_.spawn(find_accounts());
    ZEF_CO_TRY_SET(server_, net::HttpServer::serve(session_.loop, options_.address, routes_.handler(),
                                                   {.connections_max = 1024,
                                                    .body_bytes_max = body_bytes_max,
                                                    .unsent_bytes_max = 16U << 20,
                                                    .door = options_.listener}));
    co_return server_->address();
  }

  Health health() override {
    const Webhooks* webhooks = events_.webhooks();
    const auto counts = file_.counts(webhooks != nullptr);
    const auto lost = std::ranges::count_if(accounts_.all(), [](const auto& one) { return is_lost(one.second); });
    return health_of(
        ShopStatus{.network_reachable = incoming_.network_reachable(),
                   .storage_works = disk_works_ && incoming_.storage_works() && counts,
                   .has_tokens = rights_.is_usable(),
                   .lag = incoming_.lag(),
                   .payments_in_flight = payer_.in_flight(),
                   .webhooks_disabled = webhooks != nullptr && webhooks->state() == Webhooks::State::disabled,
                   .counts = counts.value_or(ShopCounts{}),
                   .accounts_lost = static_cast<std::size_t>(lost),
                   .losses = loss_message(accounts_.all())});
  }

 private:
  using Handler = std::function<void(const rest::Request&, const Token&, Reply)>;
  using Deferred = std::function<void(const rest::Request&, Reply)>;
  using Immediate = std::function<Response(const rest::Request&)>;

  // No handler runs without a known token.
  void add(rest::ApiOperation endpoint, Handler handler) {
    endpoint.needs_token = true;
    routes_.add(std::move(endpoint), [this, handler = std::move(handler)](const rest::Request& request, Reply reply) {
      const Token* token = rights_.find(request.header("authorization"));
      if (token != nullptr) return handler(request, *token, std::move(reply));
      if (!rights_.is_usable()) return reply.send(problem(503, "NotReady", unusable_tokens, 2));
      reply.send(problem(401, "Unauthorized",
                         "send the header 'Authorization: Bearer <token>' with a token that this wallet knows"));
    });
  }
  void add_deferred_query(const rest::ApiOperation& endpoint, Deferred query) {
    add(endpoint, [query = std::move(query)](const rest::Request& request, const Token&, Reply reply) {
      query(request, std::move(reply));
    });
  }
  void add_query(const rest::ApiOperation& endpoint, Immediate query) {
    add_deferred_query(endpoint, [query = std::move(query)](const rest::Request& request, Reply reply) {
      reply.send(query(request));
    });
  }
  void add_deferred_change(const rest::ApiOperation& endpoint, Deferred change) {
    add(endpoint, [change = std::move(change)](const rest::Request& request, const Token& token, Reply reply) {
      if (token.invoices) return change(request, std::move(reply));
      reply.send(problem(403, "Forbidden", "this token may not manage invoices: its 'invoices' field is false"));
    });
  }
  void add_change(const rest::ApiOperation& endpoint, Immediate change) {
    add_deferred_change(endpoint, [change = std::move(change)](const rest::Request& request, Reply reply) {
      reply.send(change(request));
    });
  }

  Task<> watch_files() {
    log::Digest digest(session_.loop, "shop");
    while (true) {
      co_await sleep_for(session_.loop, options_.poll_period);
      const auto written = file_.check_disk();
      disk_works_ = written.has_value();
      if (!written) digest.warning("cannot write the state file", {{"why", written.error().message}});
      const auto changed = rights_.reload();
      if (!changed) digest.warning("cannot reload the tokens, so none is valid", {{"why", changed.error().message}});
      if (changed.value_or(false)) log::info("shop", "reloaded {} tokens", rights_.tokens().size());
      if (changed.value_or(true)) events_.end_revoked_streams(rights_);
    }
  }

  // Adds the accounts that others have opened for the wallet's keys, which Incoming then follows. A search reads each
  // account that it knows already, so it is rarer with more of them.
  Task<> find_accounts() {
    log::Digest digest(session_.loop, "shop");
    while (true) {
      const auto periods = std::clamp<int>(3 * static_cast<int>(accounts_.all().size()), 10, 60);
      co_await sleep_for(session_.loop, periods * options_.poll_period);
      const auto found = co_await session_.wallet->accounts().discover();
      if (!found) digest.warning("cannot search for new accounts; retrying", {{"why", found.error().message}});
    }
  }

  void on_read() {
    events_.publish();
    statements_.wake();
    if (incoming_.caught_up()) returns_.wake();
  }

  void refund(bool is_return, const rest::Request& request, const Token& token, Reply reply) {
    if (incoming_.caught_up()) return payer_.refund(request, token, std::move(reply), is_return);
    reply.send(problem(503, "NoAnswer", "the shop has not read its incoming payments yet: retry with the same key", 2));
  }

  Task<> accept_receipt(std::string text, Reply reply) {
    if (const auto sized = rest::check_json_size(text); !sized) co_return reply.send(std::unexpected(sized.error()));
    const auto request = co_await incoming_.accept_receipt(std::move(text));
    if (request)
      co_return reply.send(rest::json_page(
          {{"from", request->account.text()}, {"sequence_number", std::to_string(request->sequence_number.value())}}));
    const bool may_pass = request.error().kind == client::FailureKind::unavailable;
    reply.send(may_pass ? problem(503, "NoAnswer", request.error().message, 2) : problem_of(request.error()));
  }

  Task<> list_accounts(Reply reply) {
    auto views = session_.wallet->accounts().all();
    if (!views) co_return reply.send(problem_of(views.error()));
    std::erase_if(*views, [&](const wallet::AccountView& view) { return !accounts_.custody(view.uid); });
    Json accounts(views->size(), Json());
    const ItemFlow flow = [&](std::size_t i) { return describe((*views)[i], accounts[i]); };
    co_await in_parallel(session_.loop, views->size(), balances_at_once, flow);
    reply.send(rest::json_page({{"accounts", std::move(accounts)}}));
  }

  Task<> describe(const wallet::AccountView& view, Json& out) {
    const auto summary = co_await session_.quorum->query_account(view.uid);
    // The balance of a new owner is not the shop's, so it must not be shown before the next periodic check.
    if (summary && (summary->closed || summary->owner != view.chain.owner)) co_await accounts_.check(view.uid);
    const Custody custody = accounts_.custody(view.uid).value();
    out = {{"account", view.uid.text()},
           {"address", protocol::format_address(session_.network.id, view.uid)},
           {"name", view.label},
           {"status", name_of(custody)},
           {"balance", summary && !is_lost(custody) ? Json(codec::to_decimal(summary->balance)) : Json(nullptr)}};
    file_.currency().add_displays(out);
  }

  wallet::Session& session_;
  ShopFile& file_;
  Rights rights_;
  ShopOptions options_;
  bool disk_works_ = true;
  rest::Router routes_{shop_service(options_.version)};
  std::unique_ptr<net::HttpServer> server_;  // outlives the replies and streams below
  RefundIndex refunds_{session_, file_};
  ServedAccounts accounts_{session_, file_, refunds_, options_.ignored};
  InvoiceApi invoices_{session_, file_, accounts_, options_.checkout};
  EventApi events_{session_.loop, file_};
  ExcessReturns returns_{session_, file_, refunds_};
  Statements statements_{session_, file_, accounts_, std::bind_front(&EventApi::publish, &events_)};
  TransactionApi transactions_{session_, file_, accounts_, statements_};
  Incoming incoming_{
      session_, file_, accounts_, refunds_, statements_, options_.poll_period, std::bind_front(&Shop::on_read, this)};
  Payer payer_{session_, file_, refunds_, returns_, accounts_, statements_, rights_, options_.batch};
  TaskScope scope_;  // last: its tasks use all of the above
};

}  // namespace

Result<std::unique_ptr<ShopFile>> open_state_file(wallet::Session& session, const std::filesystem::path& path) {
  wallet::WalletFile& ours = session.wallet->file();
  ZEF_TRY_ASSIGN(const auto& served, ours.read_setting(wallet::setting::served));
  if (std::error_code ignored; served && !std::filesystem::exists(path, ignored))
    return fail(ErrorKind::not_found,
                fmt::format("this wallet has been served before, but the state file {0} is missing: check --state, or "
                            "restore the file from any backup. To start without invoices, and without events for the "
                            "payments so far, run 'install -m 600 /dev/null {0}'",
                            path.string()));
  ZEF_TRY_ASSIGN(auto& file, ShopFile::open(path, session.network.id));
  ZEF_TRY(session.wallet->set_shop_file(path));
  if (!served) ZEF_TRY(ours.put_setting(wallet::setting::served, "1"));
  return std::move(file);
}

std::unique_ptr<WalletService> make_shop(wallet::Session& session, ShopFile& file, Rights rights, ShopOptions options) {
  return std::make_unique<Shop>(session, file, std::move(rights), std::move(options));
}

}  // namespace zef::shop
