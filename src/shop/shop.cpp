#include "shop/shop.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <set>

#include "base/log.h"
#include "base/log_digest.h"
#include "base/parallel.h"
#include "client/tags.h"
#include "shop/requests.h"

namespace zef::shop {

using codec::Json;
using gateway::Problem;
using protocol::Amount;
using protocol::Uid;

namespace {

constexpr std::uint64_t body_bytes_max = 1U << 20;
constexpr std::size_t key_length_max = 200;
constexpr std::size_t page_length = 100;
constexpr std::size_t page_length_max = 1000;
constexpr Duration finish_every = std::chrono::seconds(5);
constexpr Duration sign_of_life = std::chrono::seconds(15);

struct PaymentOrder {
  Uid from;
  protocol::Payment payment;
  bool new_account = false;
};
std::expected<PaymentOrder, Problem> order_in(const net::HttpRequest& request) {
  const auto json = object_of(request, {"from", "to", "amount", "memo", "new_account"});
  if (!json) return std::unexpected(json.error());
  auto from = account_in(*json, "from");
  if (!from) return std::unexpected(from.error());
  auto to = account_in(*json, "to");
  if (!to) return std::unexpected(to.error());
  const auto amount = amount_in(*json);
  if (!amount) return std::unexpected(amount.error());
  PaymentOrder order{
      .from = std::move(*from), .payment = {}, .new_account = json->value("new_account", Json()) == true};
  order.payment.recipient = protocol::Account{std::move(*to)};
  order.payment.amount = *amount;
  if (json->contains("memo")) {
    const auto memo = text_in(*json, "memo");
    if (!memo) return std::unexpected(memo.error());
    if (memo->size() > decltype(order.payment.memo)::max_size_allowed)
      return wrong(fmt::format("the memo has {} bytes: at most {} are possible", memo->size(),
                               decltype(order.payment.memo)::max_size_allowed));
    for (const char c : *memo) order.payment.memo.push_back(static_cast<std::uint8_t>(c));
  }
  return order;
}

Json json_of(std::string_view key, const protocol::Request& request, bool done) {
  Json json{{"key", key},
            {"status", done ? "done" : "pending"},
            {"from", request.account.text()},
            {"sequence_number", std::to_string(request.sequence_number.value())}};
  if (const auto* transfer = std::get_if<protocol::Transfer>(&request.operation); transfer != nullptr) {
    const protocol::Payment& payment = transfer->payments.front();
    if (const auto* account = std::get_if<protocol::Account>(&payment.recipient)) json["to"] = account->uid.text();
    json["amount"] = std::to_string(payment.amount.value());
  }
  return json;
}
Json json_of(const Invoice& invoice) {
  return {{"reference", invoice.reference},
          {"account", invoice.account.text()},
          {"amount", std::to_string(invoice.amount.value())},
          {"paid", codec::to_decimal(invoice.paid)},
          {"settled", invoice.settled()}};
}

}  // namespace

struct Shop::State {
  State(wallet::Session& s, ShopFile& f, Rights r, ShopOptions o)
      : session(s), file(f), rights(std::move(r)), options(std::move(o)) {}

  struct Reader {
    std::unique_ptr<net::HttpStream> stream;
    std::uint64_t known = 0;
    MonotonicTime spoken{};
  };

  wallet::Session& session;
  ShopFile& file;
  Rights rights;
  ShopOptions options;
  std::unique_ptr<client::Arrivals> arrivals;
  std::unique_ptr<http::Client> http;
  std::unique_ptr<Webhooks> webhooks;
  std::vector<Reader> readers;
  std::set<std::string> paying;  // references
  log::Digest digest{session.loop, "shop"};
  std::unique_ptr<net::HttpServer> server;
  TaskScope scope;  // last: what runs in it uses all of the above

  Task<Result<void>> prepare() {
    const auto accounts = session.wallet->accounts();
    if (!accounts) co_return std::unexpected(accounts.error());
    std::vector<Uid> owned;
    for (const wallet::AccountView& view : *accounts)
      if (view.owned && !view.chain.closed) owned.push_back(view.uid);
    arrivals = std::make_unique<client::Arrivals>(*session.quorum, std::move(owned));
    const auto state = file.arrivals_state();
    if (!state) co_return std::unexpected(state.error());
    if (!state->empty())
      if (auto resumed = arrivals->resume(*state, client::Arrivals::Others::are_told_whole); !resumed)
        co_return resumed;
    while (state->empty()) {
      const auto begun = co_await arrivals->next();
      if (!begun) {
        digest.warning("waits for the network, which says from where on payments are told",
                       {{"why", begun.error().message}});
        co_await sleep_for(session.loop, options.look_every);
        continue;
      }
      if (auto added = file.add(*begun, arrivals->state(), session.loop.wall_now()); !added)
        co_return std::unexpected(added.error());
      break;
    }
    if (!options.webhooks) co_return Result<void>();
    auto made = http::Client::make(session.loop);
    if (!made) co_return std::unexpected(made.error());
    http = std::move(*made);
    webhooks = std::make_unique<Webhooks>(session.loop, session.rng, file, *http, *options.webhooks);
    webhooks->look();
    co_return Result<void>();
  }

  // What was signed, and whose quorum was away.
  Task<> finish_pending() {
    while (true) {
      const auto done = co_await session.wallet->finish_pending();
      if (!done) digest.warning("what was signed is not finished yet", {{"why", done.error().message}});
      co_await sleep_for(session.loop, finish_every);
    }
  }

  // ---- what arrives

  Task<> follow() {
    std::string saved;
    std::vector<client::Arrival> unsaved;  // as on a full disk
    while (true) {
      auto found = co_await arrivals->next();
      if (!found) digest.warning("what arrives is told later", {{"why", found.error().message}});
      if (found) std::ranges::move(*found, std::back_inserter(unsaved));
      if (std::string state = arrivals->state(); found && state != saved) {
        const auto added = file.add(unsaved, state, session.loop.wall_now());
        if (added) {
          saved = std::move(state);
          unsaved.clear();
          if (*added && webhooks) webhooks->look();
        } else {
          digest.warning("payments cannot be kept, and are told later", {{"why", added.error().message}});
        }
      }
      tell_readers();
      co_await sleep_for(session.loop, options.look_every);
    }
  }

  void tell_readers() {
    const MonotonicTime now = session.loop.now();
    for (Reader& reader : readers) {
      const auto events = file.events(reader.known, page_length_max);
      if (!events) continue;
      for (const ShopEvent& event : *events) {
        reader.stream->send(fmt::format("id: {}\ndata: {}\n\n", event.id, event.json));
        reader.known = event.id;
      }
      if (events->empty() && now - reader.spoken < sign_of_life) continue;
      if (events->empty()) reader.stream->send(":\n\n");
      reader.spoken = now;
    }
    std::erase_if(readers, [](const Reader& reader) { return !reader.stream->open(); });
  }

  // ---- what is asked

  static void send(net::HttpAnswer& answer, std::expected<net::Page, Problem> page) {
    answer.send(page ? std::move(*page) : gateway::page_of(page.error()));
  }

  void on_request(net::HttpRequest request, std::unique_ptr<net::HttpAnswer> answer) {
    const Token* token = rights.find(request.header("authorization"));
    if (token == nullptr) {
      net::Page page = gateway::page_of(problem(
          401, "Unauthorized", "send the header 'Authorization: Bearer <token>' with a token that this wallet knows"));
      page.headers.emplace_back("WWW-Authenticate", "Bearer");
      return answer->send(std::move(page));
    }
    const std::size_t end = std::min(request.target.find('?'), request.target.size());
    const std::string path = gateway::percent_decode(std::string_view(request.target).substr(0, end)).value_or("");
    const bool get = request.method == "GET" || request.method == "HEAD";
    constexpr std::string_view payments = "/v1/payments/";
    constexpr std::string_view invoices = "/v1/invoices/";
    if (path == "/v1/payments" && request.method == "POST")
      return scope.spawn(pay(std::move(request), *token, std::move(answer)));
    if (path == "/v1/accounts" && get) return scope.spawn(tell_accounts(std::move(answer)));
    if (path == "/v1/events" && get) return tell_events(request, std::string_view(request.target).substr(end), *answer);
    if (path == "/v1/invoices" && request.method == "POST")
      return send(*answer, token->invoices
                               ? add_invoice(request)
                               : std::unexpected(problem(403, "Forbidden", "this token may make no invoices")));
    if (path.starts_with(payments) && get) return send(*answer, payment(*token, path.substr(payments.size())));
    if (path.starts_with(invoices) && get) return send(*answer, invoice(path.substr(invoices.size())));
    send(*answer, std::unexpected(problem(404, "NoSuchPath",
                                          fmt::format("there is no {} {}: see docs/shop.md", request.method, path))));
  }

  // References of the wallet: a key belongs to its token.
  static std::string reference_of(const Token& token, std::string_view key) {
    return fmt::format("{}/{}", token.name, key);
  }

  Task<> pay(net::HttpRequest request, const Token& token, std::unique_ptr<net::HttpAnswer> answer) {
    send(*answer, co_await paid(request, token));
  }

  Task<std::expected<net::Page, Problem>> paid(const net::HttpRequest& request, const Token& token) {
    const std::string key = request.header("idempotency-key");
    if (key.empty() || key.size() > key_length_max)
      co_return wrong(
          fmt::format("send the header 'Idempotency-Key' with a name of this payment, at most {} characters: with "
                      "the same one it is paid once, however often you ask",
                      key_length_max));
    auto order = order_in(request);
    if (!order) co_return std::unexpected(order.error());
    if (std::ranges::find(token.pay_from, order->from) == token.pay_from.end())
      co_return std::unexpected(
          problem(403, "Forbidden", fmt::format("this token may not pay from account {}", order->from.text())));

    const std::string reference = reference_of(token, key);
    if (!paying.insert(reference).second)
      co_return std::unexpected(problem(503, "UnderWay", "this payment is under way: ask for it again in a moment", 1));
    auto page = co_await paid_once(token, key, reference, *order);
    paying.erase(reference);
    co_return page;
  }

  // One at a time for each reference.
  Task<std::expected<net::Page, Problem>> paid_once(const Token& token, const std::string& key,
                                                    const std::string& reference, const PaymentOrder& order) {
    const auto before = session.wallet->find_reference(reference);
    if (!before) co_return std::unexpected(problem_of(before.error()));
    if (!*before) {
      const Uid& to = std::get<protocol::Account>(order.payment.recipient).uid;
      auto objection = co_await objection_to_paying(*session.quorum, to, order.new_account);
      if (objection) co_return std::unexpected(std::move(*objection));
      const auto day = std::chrono::floor<std::chrono::days>(session.loop.wall_now()).time_since_epoch().count();
      const auto reserved = file.reserve(reference, token.name, day, order.payment.amount, token.a_day);
      if (!reserved) co_return std::unexpected(problem_of(reserved.error()));
      if (!*reserved)
        co_return std::unexpected(
            problem(403, "LimitReached",
                    fmt::format("this token may pay {} a day, and that would be more", token.a_day.value())));
    }
    auto done = co_await session.wallet->transfer_once(order.from, {order.payment}, reference);
    if (done) {
      Json json = json_of(key, done->request, true);
      json["fee"] = std::to_string(client::fee_with_tag(done->fee, done->request.operation).value());
      co_return json_page(json);
    }
    // What was never signed is not spent.
    if (const auto now = session.wallet->find_reference(reference); now && !*now)
      static_cast<void>(file.release(reference));
    co_return std::unexpected(problem_of(done.error()));
  }

  std::expected<net::Page, Problem> payment(const Token& token, const std::string& key) {
    const auto found = session.wallet->find_reference(reference_of(token, key));
    if (!found) return std::unexpected(problem_of(found.error()));
    if (!*found) return std::unexpected(problem(404, "NotFound", "nothing was paid with this key"));
    return json_page(json_of(key, (*found)->request, (*found)->done));
  }

  Task<> tell_accounts(std::unique_ptr<net::HttpAnswer> answer) {
    auto views = session.wallet->accounts();
    if (!views) co_return send(*answer, std::unexpected(problem_of(views.error())));
    std::erase_if(*views, [](const wallet::AccountView& view) { return !view.owned; });
    Json accounts(views->size(), Json());
    const ItemFlow flow = [&](std::size_t i) { return look_at((*views)[i], accounts[i]); };
    co_await in_parallel(session.loop, views->size(), 64, flow);
    send(*answer, json_page({{"accounts", std::move(accounts)}}));
  }

  Task<> look_at(const wallet::AccountView& view, Json& out) {
    const auto summary = co_await session.quorum->query_account(view.uid);
    out = {{"account", view.uid.text()},
           {"name", view.label},
           {"balance", summary ? Json(codec::to_decimal(summary->balance)) : Json(nullptr)}};
  }

  std::expected<net::Page, Problem> add_invoice(const net::HttpRequest& request) {
    const auto json = object_of(request, {"reference", "account", "amount"});
    if (!json) return std::unexpected(json.error());
    const auto reference = text_in(*json, "reference");
    if (!reference) return std::unexpected(reference.error());
    constexpr std::size_t longest = decltype(protocol::Payment::memo)::max_size_allowed;
    if (reference->empty() || reference->size() > longest)
      return wrong(fmt::format("'reference' is the memo by which it is paid: 1 to {} bytes", longest));
    const auto account = account_in(*json, "account");
    if (!account) return std::unexpected(account.error());
    const auto amount = amount_in(*json);
    if (!amount) return std::unexpected(amount.error());
    const auto mine = session.wallet->account(*account);
    if (!mine || !mine->owned)
      return std::unexpected(
          problem(404, "NotFound", fmt::format("account {} is none of this wallet", account->text())));
    const auto added = file.add_invoice({.reference = *reference, .account = *account, .amount = *amount});
    if (!added) return std::unexpected(problem_of(added.error()));
    return json_page(json_of(*added));
  }
  std::expected<net::Page, Problem> invoice(const std::string& reference) {
    const auto found = file.invoice(reference);
    if (!found) return std::unexpected(problem_of(found.error()));
    if (!*found) return std::unexpected(problem(404, "NotFound", "there is no invoice with this reference"));
    return json_page(json_of(**found));
  }

  void tell_events(const net::HttpRequest& request, std::string_view query, net::HttpAnswer& answer) {
    const bool stream = request.header("accept").contains("text/event-stream");
    std::string text = stream ? request.header("last-event-id") : "";
    if (const std::size_t at = query.find("after="); text.empty() && at != std::string_view::npos)
      text = query.substr(at + 6, query.find('&', at) - at - 6);
    std::uint64_t after = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), after);
    if (!text.empty() && (error != std::errc() || end != text.data() + text.size()))
      return send(answer, wrong("after: give the id of the last event that is known, a whole number"));
    const auto newest = file.newest_event();
    if (!newest) return send(answer, std::unexpected(problem_of(newest.error())));
    if (after > *newest)
      return send(
          answer,
          std::unexpected(problem(
              409, "ForeignCursor",
              fmt::format("the newest event is {}: this id is of another file of 'zef wallet serve'", *newest))));
    if (stream) {
      net::Page page{.content_type = "text/event-stream", .body = "retry: 2000\n\n"};
      readers.push_back({.stream = answer.begin(std::move(page)), .known = after, .spoken = session.loop.now()});
      return tell_readers();
    }
    const auto events = file.events(after, page_length);
    if (!events) return send(answer, std::unexpected(problem_of(events.error())));
    std::string body = "{\"events\":[";
    for (const ShopEvent& event : *events) body += (body.back() == '[' ? "" : ",") + event.json;
    body += fmt::format("],\"next\":{}}}\n", events->empty() ? after : events->back().id);
    answer.send({.content_type = "application/json", .body = std::move(body)});
  }
};

Shop::Shop(wallet::Session& session, ShopFile& file, Rights rights, ShopOptions options)
    : state_(std::make_unique<State>(session, file, std::move(rights), std::move(options))) {}
Shop::~Shop() = default;

Task<Result<net::Address>> Shop::start() {
  if (auto prepared = co_await state_->prepare(); !prepared) co_return std::unexpected(prepared.error());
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
      {.connections_max = 1024,
       .body_bytes_max = body_bytes_max,
       .unsent_bytes_max = 16U << 20,
       .door = state_->options.door});
  if (!server) co_return std::unexpected(std::move(server.error()));
  state_->server = std::move(*server);
  state_->scope.spawn(state_->finish_pending());
  state_->scope.spawn(state_->follow());
  co_return state_->server->address();
}

}  // namespace zef::shop
