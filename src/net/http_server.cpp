#include "net/http_server.h"

#include <unistd.h>

#include <exception>
#include <list>
#include <variant>

#include "base/log.h"
#include "net/asio_acceptor.h"
#include "net/http_request_parser.h"
#include "net/http_socket.h"
#include "net/loop_impl.h"
// Beast after Asio, which this room compiles once.
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>

namespace zef::net {

namespace beast = boost::beast;
namespace http = beast::http;

namespace {

constexpr Duration accept_retry_delay = std::chrono::milliseconds(100);
constexpr Duration linger_max = std::chrono::seconds(2);
constexpr std::uint64_t small_body = 64U << 10;
// Of input that is not parsed yet, unless heads may be longer. A chunk's first line and the trailers are parsed whole.
constexpr std::size_t unparsed_bytes_max = 64U << 10;

Page plain_refusal(unsigned status, std::string_view why) {
  return {.status = status, .body = std::string(why) + "\n"};
}

// Pages for everybody who asks by GET or HEAD.
HttpServer::Handler handler_of(HttpServer::Pages pages) {
  return {.on_request =
              [pages = std::move(pages)](const HttpRequest& request, const std::unique_ptr<HttpAnswer>& answer) {
                if (request.method == "GET" || request.method == "HEAD")
                  return answer->send(pages(std::string_view(request.target).substr(0, request.target.find('?'))));
                Page page = plain_refusal(405, "only GET and HEAD are answered here");
                page.headers.emplace_back("Allow", "GET, HEAD");
                answer->send(std::move(page));
              },
          .refuse = plain_refusal};
}

void fill(http::fields& fields, const Page& page) {
  fields.set(http::field::content_type, page.content_type);
  fields.set(http::field::cache_control, "no-store");
  fields.set("X-Content-Type-Options", "nosniff");
  fields.set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'");
  for (const auto& [name, value] : page.headers) fields.set(name, value);
}

// Nothing if HTTP cannot express the page. Beast throws on a field of 64 KiB, a status above 999, or a body with 204.
std::optional<http::response<http::string_body>> response_of(Page page, unsigned version, bool keep_alive) try {
  const auto breaks_line = [](const auto& field) { return field.second.find_first_of("\r\n") != std::string::npos; };
  if (std::ranges::any_of(page.headers, breaks_line)) {
    log::error("net", "an HTTP response cannot be sent: a header field contains a line break");
    return std::nullopt;
  }
  http::response<http::string_body> response;
  response.result(page.status);
  response.version(version);
  fill(response, page);
  response.keep_alive(keep_alive);
  response.body() = std::move(page.body);
  response.prepare_payload();
  return response;
} catch (const std::exception& problem) {
  log::error("net", "an HTTP response cannot be sent: {}", problem.what());
  return std::nullopt;
}

std::string peer_of(const Tcp::socket& socket) {
  ErrorCode error;
  const Tcp::endpoint endpoint = socket.remote_endpoint(error);
  return error ? std::string() : to_string(to_address(endpoint));
}
std::string peer_of(const Local::socket& /*socket*/) { return {}; }

struct Refusal {
  unsigned status;
  std::string_view why;
};

// Nothing: the peer is gone, or said nothing in time.
std::optional<Refusal> refusal_of(const ErrorCode& error) {
  if (error == http::error::body_limit) return Refusal{413, "the body is too long"};
  if (error == http::error::header_limit || error == http::error::buffer_overflow)
    return Refusal{431, "the head of the request is too long, counting trailers and chunk extensions"};
  if (error == http::error::end_of_stream || error == http::error::partial_message) return std::nullopt;
  if (error.category() == http::make_error_code(http::error::bad_method).category())
    return Refusal{400, "this is no HTTP request"};
  return std::nullopt;
}

// One connection. Operations under way keep it alive.
class Visitor : public std::enable_shared_from_this<Visitor> {
 public:
  Visitor(HttpSocket::Protocol::socket socket, std::string peer, std::shared_ptr<const HttpServer::Handler> handler,
          const HttpServer::Options& options, std::shared_ptr<std::uint64_t> bodies)
      : stream_(std::move(socket), options.door.tls ? options.door.tls->current()->new_server_session() : nullptr),
        peer_(std::move(peer)),
        handler_(std::move(handler)),
        options_(options),
        bodies_(std::move(bodies)),
        buffer_(std::max<std::size_t>(unparsed_bytes_max, options.head_bytes_max)) {}
  ~Visitor() { give_back_body(); }
  Visitor(const Visitor&) = delete;
  Visitor& operator=(const Visitor&) = delete;

  void begin() {
    stream_.plain().expires_after(options_.idle_max);
    stream_.begin([self = shared_from_this()](const ErrorCode& error) {
      if (error) return self->close();
      self->read();
    });
  }
  void read() {
    idle_ = true;
    parser_.emplace(options_.head_bytes_max, options_.body_bytes_max);
    stream_.plain().expires_after(options_.idle_max);
    http::async_read_header(stream_, buffer_, *parser_,
                            [self = shared_from_this()](const ErrorCode& error, std::size_t) {
                              if (error) return self->refuse(error);
                              self->on_head();
                            });
  }
  void close() {
    closed_ = true;
    stream_.plain().close();
  }
  [[nodiscard]] bool idle() const { return idle_; }
  // Before anything is read. TLS would cost more than the answer is worth.
  void send_away() {
    if (options_.door.tls) return close();
    idle_ = false;
    answer(handler_->refuse(503, "too many connections are open: try again later"));
  }

  void answer(Page page) {
    give_back_body();
    if (closed_) return;
    if (page.body.size() > small_body) {
      if (*bodies_ + page.body.size() > options_.bodies_bytes_max)
        page = handler_->refuse(503, "too many long answers are under way: try again later");
      else
        *bodies_ += held_ = page.body.size();
    }
    serializer_.reset();
    response_ = response_of(std::move(page), version_, keep_alive_);
    if (!response_) response_ = response_of(plain_refusal(500, "the response cannot be sent"), version_, keep_alive_);
    if (!response_) return close();
    serializer_.emplace(*response_);
    serializer_->split(head_only_);
    const auto written = [self = shared_from_this()](const ErrorCode& error, std::size_t) {
      self->give_back_body();
      if (error || self->closed_) return;
      if (self->keep_alive_) return self->read();
      self->finish();
    };
    stream_.plain().expires_after(options_.idle_max);
    if (head_only_)
      http::async_write_header(stream_, *serializer_, written);
    else
      http::async_write(stream_, *serializer_, written);
  }

  // ---- answers that go on

  void begin(const Page& page) {
    if (closed_) return;
    auto head = response_of(page, version_, false);
    if (!head) return close();
    head->content_length(boost::none);
    std::ostringstream text;
    text << head->base();
    stream_.plain().expires_never();
    queue(std::move(text).str());
    push(page.body);
    watch();
  }
  void push(std::string_view text) {
    if (!head_only_) queue(text);
  }
  void queue(std::string_view text) {
    if (closed_ || finishing_ || text.empty()) return;
    if (waiting_.size() + text.size() > options_.unsent_bytes_max) return close();
    waiting_ += text;
    if (sending_.empty()) send_waiting();
  }
  void end() {
    finishing_ = true;
    if (sending_.empty()) finish();
  }
  [[nodiscard]] bool open() const { return !closed_; }

 private:
  void on_head() {
    if (closed_) return;
    idle_ = false;
    stream_.plain().expires_after(options_.idle_max);  // for the body
    const std::uint64_t length = parser_->content_length().value_or(parser_->chunked() ? options_.body_bytes_max : 0);
    if (length > small_body) {
      if (*bodies_ + length > options_.bodies_bytes_max) {
        head_only_ = keep_alive_ = false;
        return answer(handler_->refuse(503, "too many long bodies are under way: try again later"));
      }
      *bodies_ += held_ = length;
    }
    if (parser_->request().header("expect") == "100-continue") return ask_for_body();
    read_body();
  }
  void give_back_body() { *bodies_ -= std::exchange(held_, 0); }
  void ask_for_body() {
    static constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";
    asio::async_write(stream_, asio::buffer(go_on.data(), go_on.size()),
                      [self = shared_from_this()](const ErrorCode& error, std::size_t) {
                        if (!error) self->read_body();
                      });
  }
  void read_body() {
    http::async_read(stream_, buffer_, *parser_, [self = shared_from_this()](const ErrorCode& error, std::size_t) {
      if (error) return self->refuse(error);
      self->handle();
    });
  }
  void handle();
  // What follows on this connection cannot be understood any more.
  void refuse(const ErrorCode& error) {
    const auto refusal = refusal_of(error);
    if (!refusal || closed_) return;
    idle_ = head_only_ = keep_alive_ = false;
    answer(handler_->refuse(refusal->status, refusal->why));
  }
  // A peer that still sends would lose the answer if the connection were closed at once.
  void finish() {
    if (closed_) return;
    stream_.plain().expires_after(linger_max);
    stream_.end([self = shared_from_this()](const ErrorCode&) {
      ErrorCode ignored;
      self->stream_.plain().socket().shutdown(Tcp::socket::shutdown_send, ignored);
      if (!self->watching_) self->discard();
    });
  }
  void discard() {
    stream_.plain().async_read_some(asio::buffer(unread_),
                                    [self = shared_from_this()](const ErrorCode& error, std::size_t) {
                                      if (error) return self->close();
                                      self->discard();
                                    });
  }
  // While an answer goes on: the peer goes away one day.
  void watch() {
    watching_ = true;
    stream_.async_read_some(asio::buffer(unread_), [self = shared_from_this()](const ErrorCode& error, std::size_t) {
      if (error) return self->close();
      self->watch();
    });
  }
  void send_waiting() {
    sending_ = std::exchange(waiting_, {});
    asio::async_write(stream_, asio::buffer(sending_),
                      [self = shared_from_this()](const ErrorCode& error, std::size_t) {
                        self->sending_.clear();
                        if (error) return self->close();
                        if (!self->waiting_.empty()) return self->send_waiting();
                        if (self->finishing_) self->finish();
                      });
  }

  HttpSocket stream_;
  const std::string peer_;
  std::shared_ptr<const HttpServer::Handler> handler_;
  const HttpServer::Options options_;
  std::shared_ptr<std::uint64_t> bodies_;  // bytes of all long bodies under way
  std::uint64_t held_ = 0;                 // of these, for this one
  beast::flat_buffer buffer_;
  std::optional<HttpRequestParser> parser_;
  std::optional<http::response<http::string_body>> response_;
  std::optional<http::response_serializer<http::string_body>> serializer_;
  bool idle_ = true;  // no request has begun
  bool closed_ = false;
  // Of the request that is answered:
  unsigned version_ = 11;
  bool head_only_ = false;
  bool keep_alive_ = false;
  // Of an answer that goes on:
  std::string waiting_;
  std::string sending_;
  bool finishing_ = false;
  bool watching_ = false;
  std::array<char, 512> unread_{};
};

class StreamOf final : public HttpStream {
 public:
  explicit StreamOf(std::shared_ptr<Visitor> visitor) : visitor_(std::move(visitor)) {}
  ~StreamOf() override { visitor_->end(); }
  void send(std::string_view text) override { visitor_->push(text); }
  [[nodiscard]] bool open() const override { return visitor_->open(); }

 private:
  std::shared_ptr<Visitor> visitor_;
};

class AnswerOf final : public HttpAnswer {
 public:
  explicit AnswerOf(std::shared_ptr<Visitor> visitor) : visitor_(std::move(visitor)) {}
  ~AnswerOf() override {
    if (visitor_) visitor_->close();
  }
  void send(Page page) override { std::exchange(visitor_, nullptr)->answer(std::move(page)); }
  std::unique_ptr<HttpStream> begin(Page page) override {
    visitor_->begin(page);
    return std::make_unique<StreamOf>(std::exchange(visitor_, nullptr));
  }

 private:
  std::shared_ptr<Visitor> visitor_;  // until it is answered
};

void Visitor::handle() {
  if (closed_) return;
  HttpRequest request = std::move(parser_->request());
  request.peer = peer_;
  version_ = parser_->http_version();
  head_only_ = request.method == "HEAD";
  keep_alive_ = parser_->keep_alive();
  stream_.plain().expires_never();  // whoever answers bounds the time that it takes
  try {
    handler_->on_request(std::move(request), std::make_unique<AnswerOf>(shared_from_this()));
  } catch (const std::exception& problem) {  // of a library that the handler gave the request to
    log::error("net", "an HTTP request was dropped: {}", problem.what());
    close();
  }
}

}  // namespace

struct HttpServer::State : std::enable_shared_from_this<State> {
  using Acceptor = std::variant<Tcp::acceptor, Local::acceptor>;
  State(Loop& l, Acceptor a, Handler h, const Options& o)
      : loop(l), acceptor(std::move(a)), handler(std::make_shared<const Handler>(std::move(h))), options(o) {}

  void accept() {
    std::visit(
        [this](auto& from) {
          from.async_accept([weak = weak_from_this()](const ErrorCode& error, auto socket) {
            const auto self = weak.lock();
            if (!self || error == asio::error::operation_aborted) return;
            if (error) {  // the machine has no descriptor left, for example
              self->close_oldest_idle();
              return self->accept_later();
            }
            std::string peer = peer_of(socket);
            self->take(HttpSocket::Protocol::socket(std::move(socket)), std::move(peer));
            self->accept();
          });
        },
        acceptor);
  }

  void accept_later() {
    loop.after(accept_retry_delay, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->accept();
    });
  }

  void take(HttpSocket::Protocol::socket socket, std::string peer) {
    const bool room = visitors.size() < options.connections_max || make_room();
    const auto visitor = std::make_shared<Visitor>(std::move(socket), std::move(peer), handler, options, bodies);
    if (!room) return visitor->send_away();
    visitors.push_back(visitor);
    visitor->begin();
  }

  // The oldest one that waits for its next request goes. False: all are at work.
  bool make_room() {
    std::erase_if(visitors, [](const std::weak_ptr<Visitor>& visitor) { return visitor.expired(); });
    return visitors.size() < options.connections_max || close_oldest_idle();
  }
  bool close_oldest_idle() {
    const auto oldest = std::ranges::find_if(visitors, [](const std::weak_ptr<Visitor>& visitor) {
      const auto open = visitor.lock();
      return open && open->idle();
    });
    if (oldest == visitors.end()) return false;
    if (const auto open = oldest->lock()) open->close();
    visitors.erase(oldest);
    return true;
  }

  void close() {
    ErrorCode ignored;
    if (!options.door.socket.empty()) ::unlink(options.door.socket.c_str());  // before a successor can bind it
    std::visit([&ignored](auto& from) { from.close(ignored); }, acceptor);
    for (const auto& visitor : visitors)
      if (const auto open = visitor.lock()) open->close();
  }

  Loop& loop;
  Acceptor acceptor;
  std::shared_ptr<const Handler> handler;
  Options options;
  std::shared_ptr<std::uint64_t> bodies = std::make_shared<std::uint64_t>(0);
  std::list<std::weak_ptr<Visitor>> visitors;  // in the order in which they came
};

HttpServer::HttpServer(std::shared_ptr<State> state) : state_(std::move(state)) {}
HttpServer::~HttpServer() { state_->close(); }

Result<std::unique_ptr<HttpServer>> HttpServer::listen(Loop& loop, const Address& address, Pages pages,
                                                       const Options& options) {
  return serve(loop, address, handler_of(std::move(pages)), options);
}

Result<std::unique_ptr<HttpServer>> HttpServer::serve(Loop& loop, const Address& address, Handler handler,
                                                      const Options& options) {
  std::optional<State::Acceptor> acceptor;
  if (options.door.socket.empty()) {
    auto opened = open_acceptor(loop, address);
    if (!opened) return std::unexpected(std::move(opened.error()));
    acceptor.emplace(std::move(*opened));
  } else {
    auto opened = open_local_acceptor(loop, options.door.socket);
    if (!opened) return std::unexpected(std::move(opened.error()));
    acceptor.emplace(std::move(*opened));
  }
  auto state = std::make_shared<State>(loop, std::move(*acceptor), std::move(handler), options);
  state->accept();
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(state)));
}

Address HttpServer::address() const {
  const auto* tcp = std::get_if<Tcp::acceptor>(&state_->acceptor);
  return tcp != nullptr ? address_of(*tcp) : Address();
}

}  // namespace zef::net
