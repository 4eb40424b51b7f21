#include "gateway/gateway.h"

#include <fmt/format.h>

#include "base/log_digest.h"
#include "gateway/batch_requests.h"
#include "gateway/descriptions.h"
#include "gateway/directory_cache.h"
#include "gateway/events.h"
#include "gateway/routes.h"
#include "gateway/upstream.h"
#include "protocol/address.h"

namespace zef::gateway {

using namespace protocol;

namespace {

constexpr std::uint64_t body_bytes_max = 9ULL << 20;  // the longest frame in hexadecimal
constexpr std::size_t kept_query_bytes_max = 1024;

rest::Service service_of(const Options& options) {
  return {.title = "Zefchain gateway",
          .version = options.version,
          .description =
              "The HTTP API of one validator. A client that needs certainty queries several validators and trusts only "
              "what a quorum signed. Numbers go up to 2^64 - 1: parse them without rounding, or use "
              "application/octet-stream.",
          .any_origin = true,
          .describe = describe_schemas};
}

std::unexpected<Problem> no_answer() {
  return rest::problem(
      504, "NoAnswer",
      "the validator does not respond. The request may have been executed; it is idempotent, so retry it", 2);
}

bool is_step_of_payment(const Query& query) {
  return std::holds_alternative<SubmitAttempt>(query) || std::holds_alternative<SubmitRelease>(query) ||
         std::holds_alternative<SubmitProof>(query);
}

std::unexpected<Problem> too_many_streams() {
  return rest::problem(503, "Overloaded", "too many event streams are open: try again later", 5);
}

}  // namespace

struct Gateway::State {
  State(net::Loop& l, net::Transport& transport, Options o)
      : loop(l),
        options(std::move(o)),
        router(service_of(options)),
        upstream(l, transport, options.balancers,
                 {.queries_max = options.queries_max, .response_time_max = options.answer_time_max}),
        events(l, [this](const Query& query) { return decoded(upstream.poll(codec::encode(query))); },
               {.period = options.events_period, .streams_max = options.events_max}),
        directory(l, [this](const Query& query) { return decoded(upstream.poll(codec::encode(query))); }),
        operator_view(l, options.operator_view),
        batches(l, [this](const std::string& peer, Bytes query) { return upstream.ask(peer, std::move(query)); }) {
    for (const ApiRoute& route : routes())
      add_endpoint(route.endpoint, std::bind_front(&State::on_query, this, std::cref(route)));
    add_endpoint(batch_endpoint(), std::bind_front(&State::on_batch, this));
    add_endpoint(events_endpoint(), std::bind_front(&State::on_events, this));
    router.add(directory_endpoint(), [this](const rest::Request& request, rest::Reply reply) {
      scope.spawn(serve_directory(form_wanted(request), std::move(reply)));
    });
    router.add(genesis_endpoint(),
               [this](const rest::Request& request, rest::Reply reply) { reply.send(genesis(request)); });
    router.add({.method = "GET",
                .path = "/v1/operator",
                .summary = "The validator's status, for its operator",
                .needs_token = true},
               [this](const rest::Request& request, rest::Reply reply) {
                 scope.spawn(serve_operator(request.header("authorization"), std::move(reply)));
               });
    router.serve_files([this](std::string_view path) { return page_at(path, options.page); });
  }

  net::Loop& loop;
  Options options;
  rest::Router router;
  Upstream upstream;
  Metrics metrics;
  log::Digest digest{loop, "gateway"};
  Events events;
  DirectoryCache directory;
  OperatorView operator_view;
  std::unique_ptr<net::HttpServer> server;
  BatchRequests batches;
  TaskScope scope;  // last: what runs in it uses all of the above

  using Handler = rest::Router::Handler;

  // The handler sees a bare UID in place of a checked address.
  void add_endpoint(const rest::ApiOperation& endpoint, Handler handler) {
    const bool takes_account = endpoint.path.contains("{account}");
    router.add(endpoint,
               [this, takes_account, handler = std::move(handler)](const rest::Request& request, rest::Reply reply) {
                 if (!takes_account || !request.argument.contains('-')) return handler(request, std::move(reply));
                 if (const auto written = split_address(request.argument); !written)
                   return reply.send(rest::bad_request(written.error().message));
                 rest::Request kept = request;
                 std::string().swap(kept.body);  // these endpoints read none
                 scope.spawn(verify_address(std::move(kept), handler, std::move(reply)));
               });
  }

  // The gateway has no state, so it asks the validator for the network.
  Task<> verify_address(rest::Request request, Handler handler, rest::Reply reply) {
    const auto answer = co_await ask(request.peer, QueryNetwork{});
    if (const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr)
      co_return reply.send(std::unexpected(problem_of(refused->why)));
    const auto* info = answer ? std::get_if<NetworkInfo>(&*answer) : nullptr;
    if (info == nullptr) co_return reply.send(no_answer());
    const auto account = parse_address(info->network, request.argument);
    if (!account) co_return reply.send(rest::bad_request(account.error().message));
    request.argument = account->text();
    handler(request, std::move(reply));
  }

  Task<> serve_directory(Form form, rest::Reply reply) {
    const CommitteeDirectory* known = co_await directory.get();
    reply.send(known != nullptr ? rest::Response(page_of(*known, form)) : no_answer());
  }

  [[nodiscard]] rest::Response genesis(const rest::Request& request) const {
    if (options.page.genesis.empty())
      return rest::problem(
          404, "NotFound",
          "this gateway serves no genesis: it was started without --genesis, or the genesis is over 8 MiB");
    const std::string tag = '"' + options.page.network + '"';
    const bool is_known = request.header("if-none-match").contains(tag);
    return net::Page{.status = is_known ? 304U : 200U,
                     .content_type = "application/octet-stream",
                     .body = is_known ? "" : options.page.genesis,
                     .headers = {{"ETag", tag}, {"Cache-Control", "no-cache"}}};
  }

  Task<> serve_operator(std::string authorization, rest::Reply reply) {
    reply.send(co_await operator_view.fetch(std::move(authorization)));
  }

  void on_query(const ApiRoute& route, const rest::Request& request, rest::Reply reply) {
    auto pending = understand(route, request);
    if (!pending) return reply.send(std::unexpected(std::move(pending.error())));
    Bytes query = codec::encode(pending->query);
    // Only short reads shape their response, and a decoded query takes many times its size.
    if (query.size() > kept_query_bytes_max || is_step_of_payment(pending->query)) pending->query = QueryNetwork{};
    scope.spawn(serve(request.peer, std::move(*pending), std::move(query), std::move(reply)));
  }

  Task<> serve(std::string peer, RoutedQuery request, Bytes query, rest::Reply reply) {
    const MonotonicTime began = loop.now();
    const auto reported = co_await upstream.ask(std::move(peer), std::move(query));
    if (!std::holds_alternative<AwaitReceived>(request.query)) metrics.latency.add(loop.now() - began);
    reply.send(reported ? rest::Response(page_of(request, *reported)) : unanswered(reported.error()));
  }

  void on_batch(const rest::Request& request, rest::Reply reply) {
    auto queries = batch_in(request);
    if (!queries) return reply.send(std::unexpected(std::move(queries.error())));
    batches.serve(request.peer, std::move(*queries),
                  [this, reply = std::move(reply), form = form_wanted(request),
                   began = loop.now()](const Result<EncodedBatch>& responses) mutable {
                    metrics.latency.add(loop.now() - began);
                    reply.send(responses ? rest::Response(page_of(*responses, form)) : unanswered(responses.error()));
                  });
  }

  rest::Response unanswered(const Error& why) {
    ++metrics.unanswered;
    digest.warning("the validator does not respond", {{"why", why.message}});
    if (why.kind != ErrorKind::invalid_input) return no_answer();
    return rest::problem(413, "TooLong", "the query is too long for the validator");
  }

  Task<std::optional<Answer>> ask(const std::string& peer, const Query& query) {
    return decoded(upstream.ask(peer, codec::encode(query)));
  }
  static Task<std::optional<Answer>> decoded(Task<Result<Bytes>> call) {
    const auto reported = co_await std::move(call);
    if (!reported) co_return std::nullopt;
    auto answer = codec::decode<Answer>(*reported);
    co_return answer ? std::optional(std::move(*answer)) : std::nullopt;
  }

  void on_events(const rest::Request& request, rest::Reply reply) {
    auto account = account_in(request);
    if (!account) return reply.send(std::unexpected(std::move(account.error())));
    auto cursor = rest::cursor_in(request, true);
    if (!cursor) return reply.send(std::unexpected(std::move(cursor.error())));
    if (!events.admits(request.peer)) return reply.send(too_many_streams());
    scope.spawn(begin_events(std::move(*account), *cursor, request.peer, request.method == "HEAD", std::move(reply)));
  }

  // The stream starts at the state that is read here, so nothing can arrive unseen before its first event.
  Task<> begin_events(Uid account, std::optional<std::uint64_t> cursor, std::string peer, bool head_only,
                      rest::Reply reply) {
    const auto answer = co_await ask(peer, QueryAccount{account, {}});
    const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
    if (refused != nullptr && problem_of(refused->why).status == 503)
      co_return reply.send(std::unexpected(problem_of(refused->why)));
    if (refused != nullptr)
      co_return reply.send(
          rest::problem(404, "NotFound", fmt::format("this validator does not know account {}", account.text())));
    const auto* now = answer ? std::get_if<SignedAccountState>(&*answer) : nullptr;
    if (now == nullptr) co_return reply.send(no_answer());
    if (cursor.value_or(0) > now->state.received)
      co_return reply.send(rest::problem(
          409, "ForeignCursor",
          fmt::format("the account has {} credits at this validator: event ids are specific to one validator",
                      now->state.received)));
    if (!events.admits(peer)) co_return reply.send(too_many_streams());  // others came meanwhile
    auto stream = reply.begin_events();
    if (!head_only) events.add(*now, cursor, peer, std::move(stream));
  }
};

Gateway::Gateway(net::Loop& loop, net::Transport& transport, Options options)
    : state_(std::make_unique<State>(loop, transport, std::move(options))) {}
Gateway::~Gateway() = default;

rest::Router& Gateway::router() { return state_->router; }

Result<net::Address> Gateway::start() {
  ZEF_TRY_SET(state_->server, net::HttpServer::serve(state_->loop, state_->options.address, state_->router.handler(),
                                                     {.connections_max = state_->options.connections_max,
                                                      .body_bytes_max = body_bytes_max,
                                                      .door = state_->options.listener}));
  return state_->server->address();
}

Task<> Gateway::drain(Duration time_max) {
  constexpr Duration pause = std::chrono::milliseconds(50);  // in which the last responses leave
  state_->server->stop_listening();
  const MonotonicTime give_up = state_->loop.now() + time_max;
  for (bool busy = true; (busy || state_->upstream.in_flight() > 0) && state_->loop.now() < give_up;) {
    busy = state_->upstream.in_flight() > 0;
    co_await sleep_for(state_->loop, pause);
  }
}

Gateway::Metrics Gateway::metrics() const {
  Metrics metrics = state_->metrics;
  metrics.under_way = state_->upstream.in_flight();
  metrics.event_streams = state_->events.streams();
  return metrics;
}

}  // namespace zef::gateway
