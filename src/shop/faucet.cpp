#include "shop/faucet.h"

#include <fmt/format.h>

#include <ranges>
#include <set>

#include "base/log_digest.h"
#include "client/tags.h"
#include "gateway/any_page.h"
#include "net/crowds.h"
#include "shop/grants.h"
#include "shop/puzzles.h"
#include "shop/requests.h"

namespace zef::shop {

using codec::Json;
using gateway::Problem;
using protocol::Amount;
using protocol::Uid;

namespace {

constexpr std::uint64_t body_bytes_max = 4096;
constexpr std::size_t history_max = 100'000;  // operations of one day

// Who is to get money: exactly one of the two.
struct Target {
  std::optional<Uid> account;
  std::optional<protocol::PublicKey> key;  // of a new account
  [[nodiscard]] std::string text() const { return account ? account->text() : key->hex(); }
};
struct Ask {
  Target target;
  std::string puzzle;
  std::string solution;
};

std::expected<Ask, Problem> ask_in(const net::HttpRequest& request) {
  const auto json = object_of(request, {"challenge", "solution", "account", "public_key"});
  if (!json) return std::unexpected(json.error());
  const auto puzzle = text_in(*json, "challenge");
  if (!puzzle) return std::unexpected(puzzle.error());
  const auto solution = text_in(*json, "solution");
  if (!solution) return std::unexpected(solution.error());
  if (json->contains("account") == json->contains("public_key"))
    return wrong("name who gets the money: an 'account', or the 'public_key' of a new one");
  Ask ask{.target = {}, .puzzle = *puzzle, .solution = *solution};
  if (json->contains("account")) {
    auto account = account_in(*json, "account");
    if (!account) return std::unexpected(account.error());
    ask.target.account = std::move(*account);
    return ask;
  }
  const auto text = text_in(*json, "public_key");
  if (!text) return std::unexpected(text.error());
  ask.target.key = protocol::PublicKey::parse_hex(*text);
  if (!ask.target.key) return wrong("'public_key' has 64 hexadecimal digits");
  return ask;
}

// What the faucet did with one operation; nothing: something else than giving money.
std::optional<Grant> grant_of(const protocol::Request& request, WallTime at) {
  Grant grant{.target = {}, .account = {}, .number = request.sequence_number, .amount = {}, .at = at};
  if (const auto* opens = std::get_if<protocol::OpenAccount>(&request.operation)) {
    grant.target = opens->new_owner.hex();
    grant.account = opens->new_id;
    grant.amount = opens->funding;
    return grant;
  }
  const protocol::Operation operation = client::without_tag(request.operation);
  const auto* transfer = std::get_if<protocol::Transfer>(&operation);
  if (transfer == nullptr || transfer->payments.size() != 1) return std::nullopt;
  const auto* account = std::get_if<protocol::Account>(&transfer->payments.front().recipient);
  if (account == nullptr) return std::nullopt;
  grant.target = account->uid.text();
  grant.account = account->uid;
  grant.amount = transfer->payments.front().amount;
  return grant;
}

Json json_of(const Grant& grant, bool repeated) {
  return {{"account", grant.account.text()},
          {"amount", std::to_string(grant.amount.value())},
          {"sequence_number", std::to_string(grant.number.value())},
          {"repeated", repeated}};
}

}  // namespace

struct Faucet::State {
  State(wallet::Session& s, FaucetOptions o)
      : session(s), options(std::move(o)), puzzles(s.rng, {.bits = options.bits}) {}

  wallet::Session& session;
  FaucetOptions options;
  Puzzles puzzles;
  Grants grants;
  std::set<std::string> under_way;  // targets
  std::size_t paying = 0;           // of these
  bool unsure = true;               // something may have been given that `grants` does not have
  log::Digest digest{session.loop, "faucet"};
  std::unique_ptr<net::HttpServer> server;
  TaskScope scope;  // last: what runs in it uses all of the above

  // Reads from the wallet what was given in the last day.
  Task<Result<void>> recall() {
    const auto finished = co_await session.wallet->finish_pending();
    const auto own = session.wallet->account(options.account);
    if (!own) co_return std::unexpected(own.error());
    if (!finished && own->pending) co_return fail(ErrorKind::unavailable, finished.error().message);
    const auto history = session.wallet->history(options.account, history_max);
    if (!history) co_return std::unexpected(history.error());
    std::deque<Grant> given;
    for (const wallet::HistoryEntry& entry : std::views::reverse(*history)) {
      const WallTime at{std::chrono::milliseconds(entry.at_ms)};
      if (!entry.request || at + Grants::period <= session.loop.wall_now()) continue;
      if (auto grant = grant_of(*entry.request, at)) given.push_back(std::move(*grant));
    }
    grants.replace(std::move(given));
    unsure = false;
    co_return Result<void>();
  }

  void on_request(net::HttpRequest request, std::unique_ptr<net::HttpAnswer> answer) {
    const std::string_view path = std::string_view(request.target).substr(0, request.target.find('?'));
    const bool get = request.method == "GET" || request.method == "HEAD";
    if (request.method == "OPTIONS") return send(*answer, gateway::preflight());
    if (path == "/healthz" && get) return send(*answer, net::Page{.body = "ok\n"});
    if (path == "/v1/challenge" && get)
      return send(*answer, json_page({{"challenge", puzzles.make(session.loop.wall_now())},
                                      {"bits", options.bits},
                                      {"gives", std::to_string(options.gives.value())}}));
    if (path == "/v1/grants" && request.method == "POST")
      return scope.spawn(serve(std::move(request), std::move(answer)));
    send(*answer,
         std::unexpected(
             problem(404, "NoSuchPath", "this is a faucet: GET /v1/challenge, then POST /v1/grants (docs/faucet.md)")));
  }

  static void send(net::HttpAnswer& answer, std::expected<net::Page, Problem> result) {
    net::Page page = result ? std::move(*result) : gateway::page_of(result.error());
    gateway::allow_pages(page);
    answer.send(std::move(page));
  }

  Task<> serve(net::HttpRequest request, std::unique_ptr<net::HttpAnswer> answer) {
    const auto ask = ask_in(request);
    if (!ask) co_return send(*answer, std::unexpected(ask.error()));
    const std::string target = ask->target.text();
    if (auto objection = objection_to(*ask, target)) co_return send(*answer, std::unexpected(std::move(*objection)));
    under_way.insert(target);
    auto page = co_await give(ask->target, target, address_of(request));
    under_way.erase(target);
    send(*answer, std::move(page));
  }

  std::optional<Problem> objection_to(const Ask& ask, const std::string& target) {
    switch (puzzles.judge(ask.puzzle, target, ask.solution, session.loop.wall_now())) {
      case Puzzles::Verdict::expired:
        return problem(409, "Expired", "this challenge is too old: get a new one from /v1/challenge");
      case Puzzles::Verdict::wrong:
        return problem(
            403, "NotSolved",
            fmt::format("SHA-256 of '<challenge>:{}:<solution>' must begin with {} zero bits", target, options.bits));
      case Puzzles::Verdict::solved: break;
    }
    if (under_way.contains(target))
      return problem(503, "UnderWay", "this is under way: ask for the same again in a moment", 1);
    if (under_way.size() >= options.waiting_max)
      return problem(503, "Overloaded", "many people want money now: ask for the same again in a moment", 2);
    return std::nullopt;
  }

  [[nodiscard]] std::string address_of(const net::HttpRequest& request) const {
    if (!options.behind_proxy) return net::crowd_of(request.peer);
    std::string address = request.header("x-forwarded-for");
    address.erase(0, address.find_last_of(", ") + 1);  // the last one is the proxy's own word
    if (std::ranges::count(address, ':') > 1 && !address.starts_with('[')) address = "[" + address + "]";
    const std::size_t end = std::min(address.rfind(':'), address.rfind(']'));  // some add a port
    return net::crowd_of(!address.starts_with('[') && end != std::string::npos ? address : address + ":0");
  }

  Task<std::expected<net::Page, Problem>> give(const Target& target, const std::string& name,
                                               const std::string& address) {
    if (unsure)
      if (const auto recalled = co_await recall(); !recalled)
        co_return std::unexpected(
            problem(503, "NoAnswer", "the validators do not answer now: ask for the same again in a moment", 2));
    const WallTime now = session.loop.wall_now();
    if (const Grant* before = grants.find(name, now)) co_return json_page(json_of(*before, true));
    if (target.account)
      if (auto objection = co_await objection_to_paying(*session.quorum, *target.account, false))
        co_return std::unexpected(std::move(*objection));
    const auto wanted =
        static_cast<protocol::Balance>(options.gives.value()) * static_cast<protocol::Balance>(paying + 1);
    if (grants.sum(now) + wanted > static_cast<protocol::Balance>(options.a_day.value()))
      co_return std::unexpected(problem(429, "EmptyForToday", "this faucet has given all that it may in a day", 3600));
    if (const auto wait = grants.count(address, options.an_address, now))
      co_return std::unexpected(
          problem(429, "LimitReached", "too many accounts got money from your address today",
                  static_cast<unsigned>(std::chrono::duration_cast<std::chrono::seconds>(*wait).count() + 1)));
    ++paying;
    auto page = co_await pay(target);
    --paying;
    if (!page && !unsure) grants.take_back(address);
    co_return page;
  }

  Task<std::expected<net::Page, Problem>> pay(const Target& target) {
    client::Outcome<client::Completed> done = std::unexpected(client::Failure{});
    if (target.account) {
      const protocol::Payment payment{
          .recipient = protocol::Account{*target.account}, .amount = options.gives, .memo = {}};
      done = co_await session.wallet->transfer(options.account, {payment});
    } else {
      auto opened = co_await session.wallet->open_account(options.account, options.gives, {}, target.key);
      if (opened)
        done = std::move(opened->completed);
      else
        done = std::unexpected(std::move(opened.error()));
    }
    if (!done) {
      unsure |=
          done.error().kind == client::FailureKind::unavailable || done.error().kind == client::FailureKind::storage;
      digest.warning("money was not given, or not yet", {{"why", done.error().message}});
      if (done.error().kind == client::FailureKind::insufficient_funds)
        co_return std::unexpected(problem(409, "Empty", "the faucet's account is empty"));
      if (done.error().kind == client::FailureKind::unavailable)
        co_return std::unexpected(problem(503, "NotConfirmedYet",
                                          "a quorum has not confirmed it yet: ask for the same again in a moment", 2));
      co_return std::unexpected(problem_of(done.error()));
    }
    auto grant = grant_of(done->request, session.loop.wall_now());
    ZEF_CHECK(grant);
    auto page = json_page(json_of(*grant, false));
    grants.add(std::move(*grant));
    co_return page;
  }
};

Faucet::Faucet(wallet::Session& session, FaucetOptions options)
    : state_(std::make_unique<State>(session, std::move(options))) {}
Faucet::~Faucet() = default;

Task<Result<net::Address>> Faucet::start() {
  if (auto recalled = co_await state_->recall(); !recalled) co_return std::unexpected(recalled.error());
  auto server = net::HttpServer::serve(
      state_->session.loop, state_->options.address,
      {.on_request =
           [state = state_.get()](net::HttpRequest request, std::unique_ptr<net::HttpAnswer> answer) {
             state->on_request(std::move(request), std::move(answer));
           },
       .refuse =
           [](unsigned status, std::string_view why) {
             return gateway::page_of(problem(status, "BadRequest", std::string(why)));
           }},
      {.connections_max = 1024, .body_bytes_max = body_bytes_max, .door = state_->options.door});
  if (!server) co_return std::unexpected(std::move(server.error()));
  state_->server = std::move(*server);
  co_return state_->server->address();
}

}  // namespace zef::shop
