#include "net/http_server.h"

#include <unistd.h>

#include <variant>

#include "net/asio_acceptor.h"
#include "net/descriptor_limit.h"
#include "net/http_connection.h"
#include "net/loop_impl.h"
// After Asio, which this module compiles once.
#include <boost/asio/post.hpp>

namespace zef::net {
namespace {

constexpr std::uint64_t cost_between_polls = 16U << 10;  // see HttpTurns; a request that costs more is long
constexpr Duration pause_max = std::chrono::milliseconds(50);
constexpr std::size_t accepts_at_once = 512;
constexpr std::size_t refusals_max = 64;  // connections beyond the limit that wait for their 503

// A handler that serves `pages` for GET and HEAD.
HttpServer::Handler handler_of(HttpServer::Pages pages) {
  return {.on_request =
              [pages = std::move(pages)](const HttpRequest& request, const std::unique_ptr<HttpAnswer>& answer) {
                if (request.method == "GET" || request.method == "HEAD")
                  return answer->send(pages(std::string_view(request.target).substr(0, request.target.find('?'))));
                Page page = plain_refusal(405, "only GET and HEAD are supported here");
                page.headers.emplace_back("Allow", "GET, HEAD");
                answer->send(std::move(page));
              },
          .refuse = plain_refusal};
}

std::string peer_of(const Local::socket& /*socket*/) { return {}; }

// Serves a few requests, and lets the loop accept, read and write before the next ones. After a long request, other long
// ones pause for as long as it took: a short request needs several polls, and would wait for a long one at each.
void serve_turns(const std::shared_ptr<HttpShared>& shared) {
  std::uint64_t cost = 0;
  while (cost < cost_between_polls && !shared->turns.empty()) {
    const bool is_long = shared->turns.next().cost > cost_between_polls;
    const MonotonicTime start = is_long ? shared->loop.now() : MonotonicTime();
    if (is_long && start < shared->pause_ends) break;
    const HttpTurns::Turn turn = shared->turns.take();
    cost += turn.cost;
    shared->open.at(turn.connection)->take_turn();
    if (is_long) shared->pause_ends = shared->loop.now() + std::min<Duration>(shared->loop.now() - start, pause_max);
  }
  shared->turns_posted = false;
  if (cost > 0 || shared->turns.empty()) return serve_turns_soon(shared);
  if (std::exchange(shared->pause_timed, true)) return;
  shared->loop.after(shared->pause_ends - shared->loop.now(), [weak = std::weak_ptr(shared)] {
    const auto alive = weak.lock();
    if (!alive) return;
    alive->pause_timed = false;
    serve_turns_soon(alive);
  });
}

}  // namespace

void serve_turns_soon(const std::shared_ptr<HttpShared>& shared) {
  if (shared->turns.empty() || std::exchange(shared->turns_posted, true)) return;
  asio::post(shared->loop.impl().io, [shared] { serve_turns(shared); });
}

struct HttpServer::State : std::enable_shared_from_this<State> {
  using Acceptor = std::variant<Tcp::acceptor, Local::acceptor>;
  State(Loop& l, Acceptor a, Handler h, const Options& o)
      : loop(l), acceptor(std::move(a)), shared(std::make_shared<HttpShared>(HttpShared{l, std::move(h), o})) {}

  void accept() {
    std::visit(
        [this](auto& from) {
          from.async_accept([&from, weak = weak_from_this()](const ErrorCode& error, auto socket) {
            const auto self = weak.lock();
            if (!self || !self->shared->listening || error == asio::error::operation_aborted) return;
            if (error) {  // no descriptor is left, for example
              if (error == asio::error::no_descriptors && self->make_room_for("unknown:0")) return self->accept();
              return self->accept_later();
            }
            self->take(std::move(socket));
            self->accept_backlog(from);
            self->accept();
          });
        },
        acceptor);
  }

  // One connection for each turn of the loop would be too few while the turns are long.
  void accept_backlog(auto& from) {
    ErrorCode error;
    if (!from.non_blocking()) from.non_blocking(true, error);
    for (std::size_t i = 0; i < accepts_at_once && !error; ++i)
      if (auto socket = from.accept(error); !error) take(std::move(socket));
  }

  void accept_later() {
    loop.after(accept_retry_delay, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->accept();
    });
  }

  template <class Socket>
  void take(Socket socket) {
    std::string peer = peer_of(socket);
    const bool admitted = shared->clients.size() < shared->options.connections_max || make_room_for(peer);
    // With TLS, a refusal would cost more than it is worth.
    if (admitted || (!shared->options.door.tls && shared->open.size() - shared->clients.size() < refusals_max))
      start_http_connection(shared, asio::generic::stream_protocol::socket(std::move(socket)), std::move(peer),
                            admitted);
  }

  [[nodiscard]] bool make_room_for(const std::string& peer) const {
    const auto id = shared->clients.who_gives_way_to(peer);
    if (id) shared->open.at(*id)->close();
    return id.has_value();
  }

  void stop_listening() {
    if (!std::exchange(shared->listening, false)) return;
    ErrorCode ignored;
    const std::filesystem::path& socket = shared->options.door.socket;
    if (!socket.empty()) ::unlink(socket.c_str());  // before a successor can bind it
    std::visit([&ignored](auto& from) { from.close(ignored); }, acceptor);
  }

  void close() {
    stop_listening();
    while (!shared->open.empty()) shared->open.begin()->second->close();
  }

  Loop& loop;
  Acceptor acceptor;
  std::shared_ptr<HttpShared> shared;
};

Page event_stream_page(Duration retry) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(retry).count();
  return {.content_type = "text/event-stream",
          .body = "retry: " + std::to_string(ms) + "\n\n",
          .headers = {{"X-Accel-Buffering", "no"}}};  // nginx buffers responses otherwise
}

bool wants_event_stream(const HttpRequest& request) {
  return request.method == "GET" && request.header("accept").contains("text/event-stream");
}

HttpServer::HttpServer(std::shared_ptr<State> state) : state_(std::move(state)) {}
HttpServer::~HttpServer() { state_->close(); }

Result<std::unique_ptr<HttpServer>> HttpServer::listen(Loop& loop, const Address& address, Pages pages,
                                                       const Options& options) {
  return serve(loop, address, handler_of(std::move(pages)), options);
}

Result<std::unique_ptr<HttpServer>> HttpServer::serve(Loop& loop, const Address& address, Handler handler,
                                                      const Options& options) {
  std::optional<State::Acceptor> acceptor;
  if (options.door.socket.empty())
    ZEF_TRY_SET(acceptor, open_acceptor(loop, address));
  else
    ZEF_TRY_SET(acceptor, open_local_acceptor(loop, options.door.socket));
  auto state = std::make_shared<State>(loop, std::move(*acceptor), std::move(handler), options);
  state->shared->options.connections_max = connections_that_fit(options.connections_max);
  state->accept();
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(state)));
}

void HttpServer::stop_listening() { state_->stop_listening(); }

Address HttpServer::address() const {
  const auto* tcp = std::get_if<Tcp::acceptor>(&state_->acceptor);
  return tcp != nullptr ? address_of(*tcp) : Address();
}

}  // namespace zef::net
