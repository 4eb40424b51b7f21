#include "shop/faucet.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "base/log_digest.h"
#include "client/tags.h"
#include "net/fair_shares.h"
#include "protocol/address.h"
#include "protocol/effects.h"
#include "shop/custody.h"
#include "shop/endpoints.h"
#include "shop/grants.h"
#include "shop/puzzles.h"
#include "shop/requests.h"

namespace zef::shop {

using codec::Json;
using protocol::Balance;
using rest::json_page;
using rest::problem;
using rest::Reply;
using rest::Response;

namespace {

constexpr std::uint64_t grant_body_bytes_max = 4096;
constexpr std::size_t grants_in_progress_max = 1024;  // however many addresses claim a share
constexpr std::size_t grants_a_day_max = 100'000;
constexpr std::size_t history_max = 2 * grants_a_day_max;  // entries that are read back after a restart
constexpr Duration balance_interval = std::chrono::seconds(5);

// What the faucet did with one operation; nothing: something else than giving money.
std::optional<Grant> grant_of(const protocol::Request& request, protocol::Amount fee, WallTime at) {
  if (const auto* opens = std::get_if<protocol::OpenAccount>(&request.operation))
    return Grant{opens->new_owner.hex(), opens->new_id, request.sequence_number, opens->funding, at, fee};
  const protocol::Operation operation = client::without_tag(request.operation);
  const auto* transfer = std::get_if<protocol::Transfer>(&operation);
  if (transfer == nullptr || transfer->payments.size() != 1) return std::nullopt;
  const auto* account = std::get_if<protocol::Account>(&transfer->payments.front().recipient);
  if (account == nullptr) return std::nullopt;
  return Grant{account->uid.text(), account->uid, request.sequence_number, transfer->payments.front().amount, at, fee};
}

Json json_of_grant(const Grant& grant, const protocol::NetworkId& network, bool repeated) {
  return {{"account", grant.account.text()},
          {"address", protocol::format_address(network, grant.account)},
          {"amount", std::to_string(grant.amount.value())},
          {"sequence_number", std::to_string(grant.number.value())},
          {"repeated", repeated}};
}

struct Faucet final : WalletService {
  Faucet(wallet::Session& s, FaucetOptions o)
      : session(s),
        options(std::move(o)),
        routes(faucet_service(options.version)),
        puzzles(s.rng, {.bits = options.bits}) {
    const FaucetEndpoints endpoints = faucet_endpoints();
    routes.add(endpoints.challenge, [this](const rest::Request&, Reply reply) {
      reply.send(json_page({{"challenge", puzzles.make(session.loop.wall_now())},
                            {"bits", options.bits},
                            {"gives", std::to_string(options.gives.value())}}));
    });
    routes.add(endpoints.grant, std::bind_front(&Faucet::on_grant, this));
    add_readiness(routes);
  }

  wallet::Session& session;
  FaucetOptions options;
  rest::Router routes;
  Puzzles puzzles;
  Grants grants;
  std::set<std::string> under_way;  // targets
  net::FairShares shares;           // of those, by client address
  Balance reserved = 0;             // by those that are being paid, fees included
  std::size_t opening = 0;          // of those, the ones that open an account
  bool unsure = true;               // something may have been given that `grants` does not have
  FaucetStatus status;              // as of the last query of the balance
  CustodyCheck custody{session};
  log::Digest digest{session.loop, "faucet"};
  std::unique_ptr<net::HttpServer> server;
  TaskScope scope;  // last: what runs in it uses all of the above

  // Reads from the wallet what was given in the last day.
  Task<Result<void>> recall() {
    const auto finished = co_await session.wallet->finish_pending();
    ZEF_CO_TRY_ASSIGN(const auto& own, session.wallet->account(options.account));
    if (!finished && own.pending) co_return fail(ErrorKind::unavailable, finished.error().message);
    ZEF_CO_TRY_ASSIGN(const auto& history, session.wallet->history(options.account, history_max));
    std::deque<Grant> given;
    for (const wallet::HistoryEntry& entry : std::views::reverse(history)) {
      const WallTime at{std::chrono::milliseconds(entry.at_ms)};
      if (!entry.request || at + Grants::period <= session.loop.wall_now()) continue;
      if (auto grant = grant_of(*entry.request, entry.fee, at)) given.push_back(std::move(*grant));
    }
    grants.replace(std::move(given));
    unsure = false;
    co_return Result<void>();
  }

  void on_grant(const rest::Request& request, Reply reply) {
    auto ask = grant_request_in(request, session.network.id);
    if (!ask) return reply.send(std::unexpected(std::move(ask.error())));
    std::string address = client_address_of(request, options.behind_proxy);
    const net::FlowId flow{.address = std::hash<std::string>()(address)};
    if (auto admitted = admit(*ask, flow); !admitted) return reply.send(std::unexpected(std::move(admitted.error())));
    scope.spawn(serve(std::move(*ask), std::move(address), flow, std::move(reply)));
  }

  Task<> serve(GrantRequest ask, std::string address, net::FlowId flow, Reply reply) {
    under_way.insert(ask.target());
    shares.take(flow);
    Response response = co_await give(ask, address);
    shares.release(flow);
    under_way.erase(ask.target());
    reply.send(std::move(response));
  }

  std::expected<void, Problem> admit(const GrantRequest& ask, net::FlowId flow) {
    const std::string target = ask.target();
    // The work may be done for the bare UID, or for the checked address as it was sent.
    const bool as_written = solves(ask.puzzle, ask.written, ask.solution, options.bits);
    switch (puzzles.judge(ask.puzzle, as_written ? ask.written : target, ask.solution, session.loop.wall_now())) {
      case Puzzles::Verdict::expired:
        return problem(409, "Expired", "this challenge has expired: get a new one from /v1/challenge");
      case Puzzles::Verdict::wrong:
        return problem(
            403, "NotSolved",
            fmt::format("SHA-256 of '<challenge>:{}:<solution>' must begin with {} zero bits", target, options.bits));
      case Puzzles::Verdict::solved: break;
    }
    if (under_way.contains(target))
      return problem(503, "UnderWay", "this grant is in progress: retry the same request shortly", 1);
    // A solution can be posted again, so the proof of work does not bound what one address occupies.
    if (!shares.admits(flow, options.waiting_max) || shares.held() >= grants_in_progress_max)
      return problem(503, "Overloaded", "the faucet is busy: retry the same request shortly", 2);
    return {};
  }

  // What a grant takes from the faucet's account. The fee depends on the size of the request, not on its numbers.
  Balance cost_of(const GrantRequest& ask) {
    protocol::Request request{session.network.newest().epoch, options.account, {}, {}, protocol::Transfer()};
    if (ask.account)
      std::get<protocol::Transfer>(request.operation).payments.push_back(payment_to(*ask.account));
    else if (options.account.depth() < protocol::Uid::depth_max)
      request.operation = protocol::OpenAccount{options.account.child({}), {}, options.gives};
    if (session.wallet->is_copy()) static_cast<void>(client::add_tag(request.operation, session.rng));
    return Balance{options.gives.value()} +
           client::fee_with_tag(protocol::fee_of(session.network, request), request.operation).value();
  }
  [[nodiscard]] protocol::Payment payment_to(const protocol::Uid& account) const {
    return {.recipient = protocol::Account{account}, .amount = options.gives, .memo = {}};
  }

  Task<Response> give(const GrantRequest& ask, const std::string& address) {
    if (unsure)
      if (const auto recalled = co_await recall(); !recalled)
        co_return problem(503, "NoAnswer", "the validators do not respond: retry the same request shortly", 2);
    const auto earlier = [&] { return grants.find(ask.target(), session.loop.wall_now()); };
    if (ask.account && earlier() == nullptr) {
      ZEF_CO_TRY(co_await check_recipient(*session.quorum, *ask.account, false));
      // It may be an account that a grant in progress has just opened.
      if (earlier() == nullptr && (opening > 0 || unsure) && ask.account->parent() == options.account)
        co_return problem(503, "UnderWay", "a new account is being opened: retry the same request shortly", 1);
    }
    if (const Grant* before = earlier()) co_return json_page(json_of_grant(*before, session.network.id, true));
    const WallTime now = session.loop.wall_now();
    const Balance cost = cost_of(ask);
    if (grants.sum(now) + reserved + cost > options.a_day.value() || grants.size() >= grants_a_day_max)
      co_return problem(429, "EmptyForToday", "this faucet has reached its daily limit, fees included", 3600);
    if (const auto wait = grants.count(address, options.an_address, now))
      co_return problem(429, "LimitReached", "your address has reached its daily limit of funded accounts",
                        static_cast<unsigned>(std::chrono::duration_cast<std::chrono::seconds>(*wait).count() + 1));
    reserved += cost;
    opening += ask.key ? 1 : 0;
    auto page = co_await pay(ask);
    opening -= ask.key ? 1 : 0;
    reserved -= cost;
    if (!page && !may_be_pending(ask)) grants.take_back(address);
    co_return page;
  }

  // A grant that was not released can never be made.
  [[nodiscard]] bool may_be_pending(const GrantRequest& ask) {
    const auto view = session.wallet->account(options.account);
    if (!view || !view->pending) return !view;
    const auto grant = grant_of(*view->pending, {}, {});
    return grant && grant->target == ask.target();
  }

  Task<client::Outcome<client::Completed>> sign(const GrantRequest& target) {
    if (target.account) co_return co_await session.wallet->transfer(options.account, {payment_to(*target.account)});
    ZEF_CO_TRY_ASSIGN(auto& opened,
                      co_await session.wallet->open_account(options.account, options.gives, {}, target.key));
    co_return std::move(opened.completed);
  }

  Task<Response> pay(const GrantRequest& target) {
    const auto done = co_await sign(target);
    if (!done) {
      const client::FailureKind kind = done.error().kind;
      unsure |= kind == client::FailureKind::unavailable || kind == client::FailureKind::storage;
      if (kind == client::FailureKind::insufficient_funds) co_await read_balance();
      digest.warning("a grant failed, or is not confirmed yet", {{"why", done.error().message}});
      if (kind == client::FailureKind::insufficient_funds)
        co_return problem(409, "Empty", "the faucet's account is empty: ask its operator to refill it");
      if (kind == client::FailureKind::unavailable)
        co_return problem(503, "NotConfirmedYet",
                          "a quorum has not confirmed the grant yet: retry the same request shortly", 2);
      co_return problem_of(done.error());
    }
    auto grant =
        grant_of(done->request, client::fee_with_tag(done->fee, done->request.operation), session.loop.wall_now());
    ZEF_CHECK(grant);
    auto page = json_page(json_of_grant(*grant, session.network.id, false));
    grants.add(std::move(*grant));
    co_return page;
  }

  Task<> read_balance() {
    const auto summary = co_await session.quorum->query_account(options.account);
    status.network_reachable = summary || summary.error().kind != client::FailureKind::unavailable;
    if (status.network_reachable) status.balance = summary ? summary->balance : 0;
    if (!summary) co_return;
    // The faucet signs alone, so a shared account is lost to it too.
    const auto view = session.wallet->account(options.account);
    if (view && view->owned && !summary->closed && summary->owner == view->chain.owner)
      status.account_lost = false;
    else if (const auto holding = co_await custody.read(options.account))
      status.account_lost = holding->custody != Custody::owned;
    if (status.account_lost) status.balance = 0;
  }
  Task<> watch_balance() {
    while (true) {
      co_await sleep_for(session.loop, balance_interval);
      co_await read_balance();
    }
  }

  Health health() override {
    status.grant_cost = std::max(cost_of({.account = options.account}), cost_of({}));
    status.left_today = grants.size() >= grants_a_day_max
                            ? 0
                            : std::max<Balance>(options.a_day.value() - grants.sum(session.loop.wall_now()), 0);
    return health_of(status);
  }

  rest::Router& router() override { return routes; }

  Task<Result<net::Address>> start() override {
    ZEF_CO_TRY(co_await recall());
    co_await read_balance();
    scope.spawn(watch_balance());
    ZEF_CO_TRY_SET(server,
                   net::HttpServer::serve(
                       session.loop, options.address, routes.handler(),
                       {.connections_max = 1024, .body_bytes_max = grant_body_bytes_max, .door = options.listener}));
    co_return server->address();
  }
};

}  // namespace

std::unique_ptr<WalletService> make_faucet(wallet::Session& session, FaucetOptions options) {
  return std::make_unique<Faucet>(session, std::move(options));
}

}  // namespace zef::shop
