#include "net/http_connection.h"

#include <bit>
#include <exception>

#include "base/log.h"
#include "net/http_request_parser.h"
#include "net/http_response.h"
#include "net/http_socket.h"
// Beast after Asio, which this module compiles once.
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/read_size.hpp>

namespace zef::net {

namespace beast = boost::beast;
namespace http = beast::http;

namespace {

constexpr Duration linger_max = std::chrono::seconds(2);
constexpr Duration overload_retry_delay = std::chrono::seconds(5);
// Of input that is not parsed yet, unless heads may be longer. A chunk's first line and the trailers are parsed whole.
constexpr std::size_t unparsed_bytes_max = 64U << 10;
constexpr std::size_t first_read_bytes = 1U << 10;     // enough for most requests
constexpr std::size_t long_read_bytes = 32U << 10;     // at a time, once a request has shown to be long
constexpr std::size_t short_request_bytes = 4U << 10;  // also the most that a client may send during a stream

// Operations in progress keep it alive, and so does its wait for a turn.
class Visitor final : public HttpConnection, public std::enable_shared_from_this<Visitor> {
 public:
  Visitor(std::shared_ptr<HttpShared> shared, HttpSocket::Protocol::socket socket, std::string peer, bool admitted)
      : shared_(std::move(shared)),
        options_(shared_->options),
        id_(++shared_->last_id),
        peer_(std::move(peer)),
        admitted_(admitted),
        stream_(std::move(socket), options_.door.tls ? options_.door.tls->current().get() : nullptr,
                /*has_time_limit=*/false),
        buffer_(std::max<std::size_t>(unparsed_bytes_max, options_.head_bytes_max)) {
    ErrorCode ignored;  // the first read reports it
    stream_.plain().socket().non_blocking(true, ignored);
    shared_->open.emplace(id_, this);
    if (admitted_) shared_->clients.add(id_, peer_);
  }
  ~Visitor() override {
    working_ = false;
    forget();
  }
  Visitor(const Visitor&) = delete;
  Visitor& operator=(const Visitor&) = delete;

  void begin() { read(/*follows_response=*/false); }
  void take_turn() override;
  void close() override {
    const auto self = std::exchange(queued_, nullptr);
    if (self) shared_->turns.remove(turn_);
    closed_ = true;
    forget();
    shared_->loop.cancel(timer_);
    stream_.plain().close();
  }

  void answer(Page page) {
    working_ = false;
    parser_.reset();
    if (closed_) return forget();
    if (!hold(page.body.size())) {
      page = shared_->handler.refuse(503, "too many long responses are in progress: try again later");
      if (!hold(page.body.size())) return close();
    }
    keep_alive_ &= shared_->listening;
    if (wants_events_ && (page.status == 503 || page.status == 504)) page = retry_later(page);
    const ResponseForm form{.version = version_, .keep_alive = keep_alive_, .head_only = head_only_};
    auto text = encode_response(page, form);
    if (!text) text = encode_response(plain_refusal(500, "the response cannot be sent"), form);
    if (!text || !stream_.seal(*text)) return close();
    send_response(std::move(*text));
  }

  // ---- streamed responses

  void begin(const Page& page) {
    working_ = false;
    const auto head = encode_response(page, {.version = version_, .head_only = true, .streamed = true});
    if (closed_ || !head) return close();
    queue(*head);
    push(page.body);
    watch();
  }
  void push(std::string_view text) {
    if (!head_only_) queue(text);
  }
  void end() {
    finishing_ = true;
    if (sending_.empty()) finish();
  }
  [[nodiscard]] bool open() const { return !closed_; }

 private:
  // ---- limits

  void wait_for_client() {
    shared_->clients.set_waiting(id_, true);
    if (!admitted_) return close_after(linger_max);
    close_after(between_requests_ ? options_.keep_alive_max : options_.idle_max);
  }
  // Each request postpones the deadline, so the timer is moved only when it fires too early.
  void close_after(Duration time) {
    deadline_ = shared_->loop.now() + time;
    if (deadline_ < timer_due_) arm_timer();
  }
  void arm_timer() {
    Loop& loop = shared_->loop;
    loop.cancel(timer_);
    timer_due_ = deadline_;
    timer_ = loop.after(deadline_ - loop.now(), [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->on_timer();
    });
  }
  void on_timer() {
    timer_due_ = MonotonicTime::max();
    if (shared_->loop.now() >= deadline_) return close();
    if (deadline_ < MonotonicTime::max()) arm_timer();
  }
  void count(std::uint64_t bytes) {
    shared_->held_bytes += bytes - std::exchange(held_, bytes);
    shared_->clients.set_bytes(id_, working_ ? 0 : bytes);
  }
  // Counts the input buffers and so many bytes more, and closes others to make room. False: this one has to give way.
  [[nodiscard]] bool hold(std::uint64_t bytes) {
    if (closed_) return false;
    count(bytes + buffer_.capacity() + stream_.memory());
    while (shared_->held_bytes > options_.bodies_bytes_max) {
      const auto largest = shared_->clients.who_holds_most();
      if (!largest || *largest == id_) {
        count(0);
        return false;
      }
      shared_->open.at(*largest)->close();
    }
    return true;
  }
  // A request that a handler works on stays counted until it is answered.
  void forget() {
    if (!working_) count(0);
    shared_->clients.remove(id_);
    shared_->open.erase(id_);
  }

  // ---- responses

  // Most responses fit into the socket's buffer, and need no asynchronous operation.
  void send_response(std::string bytes) {
    auto& socket = stream_.plain().socket();
    ErrorCode blocked;  // other errors recur below
    const std::size_t sent = socket.write_some(asio::buffer(bytes), blocked);
    if (sent == bytes.size()) return on_response_sent();
    sending_ = std::move(bytes);
    wait_for_client();
    asio::async_write(socket, asio::buffer(sending_) + sent,
                      [self = shared_from_this()](const ErrorCode& error, std::size_t) {
                        std::string().swap(self->sending_);
                        if (error || self->closed_) return self->close();
                        self->on_response_sent();
                      });
  }
  // The read follows the other responses of this iteration. On a busy connection it then finds the next request, where
  // it would otherwise cost a system call that finds nothing.
  void on_response_sent() {
    if (!keep_alive_) return finish();
    shared_->loop.post([self = shared_from_this()] {
      if (!self->closed_) self->read(/*follows_response=*/true);
    });
  }

  // ---- requests

  void read(bool follows_response) {
    parser_.emplace(options_.head_bytes_max, options_.body_bytes_max);
    request_bytes_ = 0;
    head_only_ = keep_alive_ = wants_events_ = false;
    if (buffer_.size() == 0 && buffer_.capacity() > first_read_bytes) buffer_.shrink_to_fit();
    between_requests_ = follows_response && buffer_.size() == 0;
    wait_for_client();
    parse();
  }
  void read_more() {
    // Doubling keeps the copying linear while a long line arrives in small pieces.
    const std::size_t wanted =
        request_bytes_ > short_request_bytes ? long_read_bytes : std::max(2 * buffer_.size(), first_read_bytes);
    if (buffer_.capacity() < wanted) buffer_.reserve(std::min(std::bit_ceil(wanted), buffer_.max_size()));
    if (!hold(parser_->memory())) return refuse(503, "too many long requests are in progress: try again later");
    const std::size_t room = beast::read_size(buffer_, long_read_bytes);
    if (room == 0) return refuse(http::error::buffer_overflow);
    stream_.read(buffer_.prepare(room), [self = shared_from_this()](const ErrorCode& error, std::size_t size) {
      if (error) return self->close();
      self->buffer_.commit(size);
      if (std::exchange(self->between_requests_, false) && !self->closed_) self->wait_for_client();
      self->parse();
    });
  }
  void on_head() {
    version_ = parser_->http_version();
    wants_events_ = wants_event_stream(parser_->request());
    if (!admitted_) return refuse(503, "too many connections are open: try again later");
    if (parser_->is_done() || parser_->request().header("expect") != "100-continue") return parse();
    static constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";
    asio::async_write(stream_, asio::buffer(go_on.data(), go_on.size()),
                      [self = shared_from_this()](const ErrorCode& error, std::size_t) {
                        if (error) return self->close();
                        self->parse();
                      });
  }
  // Parses what is buffered, up to the end of the head or of the request.
  void parse() {
    if (closed_) return;
    while (!parser_->is_done() && buffer_.size() > 0) {
      const bool had_head = parser_->is_header_done();
      ErrorCode error;
      const std::size_t used = parser_->put(buffer_.data(), error);
      buffer_.consume(used);
      request_bytes_ += used;
      // Chunked encoding has an overhead, and a client chooses how large.
      if (request_bytes_ > buffer_.max_size() + options_.head_bytes_max + 2 * options_.body_bytes_max)
        error = http::error::body_limit;
      if (error == http::error::need_more) break;
      if (error) return refuse(error);
      if (!had_head && parser_->is_header_done()) return on_head();
    }
    if (parser_->is_done()) return wait_for_turn();
    read_more();
  }
  void wait_for_turn() {
    if (!hold(parser_->memory())) return refuse(503, "too many long requests are in progress: try again later");
    shared_->clients.set_waiting(id_, false);
    deadline_ = MonotonicTime::max();  // the handler bounds the time that it takes
    turn_ = shared_->turns.add(id_, request_bytes_);
    queued_ = shared_from_this();
    serve_turns_soon(shared_);
  }
  void refuse(const ErrorCode& error) {
    if (error == http::error::body_limit) return refuse(413, "the body is too long");
    if (error == http::error::header_limit || error == http::error::buffer_overflow)
      return refuse(431,
                    "the request header is too long, counting trailers and chunk extensions, or has over 100 fields");
    if (error == http::error::end_of_stream || error == http::error::partial_message) return close();
    if (error.category() != http::make_error_code(http::error::bad_method).category()) return close();
    refuse(400, "not an HTTP request");
  }
  // What follows on this connection cannot be understood any more.
  void refuse(unsigned status, std::string_view why) {
    if (closed_) return;
    buffer_.clear();
    buffer_.shrink_to_fit();
    answer(shared_->handler.refuse(status, why));
  }
  // Keeps the header fields that let a page of another origin read the response.
  static Page retry_later(const Page& refusal) {
    Page page = event_stream_page(overload_retry_delay);
    page.headers.insert(page.headers.end(), refusal.headers.begin(), refusal.headers.end());
    return page;
  }

  // ---- the end

  // A peer that still sends would lose the response if the connection were closed at once.
  void finish() {
    if (closed_) return;
    count(0);
    shared_->clients.set_waiting(id_, true);
    close_after(linger_max);
    stream_.end([self = shared_from_this()](const ErrorCode&, std::size_t) {
      ErrorCode ignored;
      self->stream_.plain().socket().shutdown(Tcp::socket::shutdown_send, ignored);
      if (self->watching_) return self->close();
      self->discard();
    });
  }
  void discard() {
    // Large, so that a refused body of many MiB ends within the time to linger. Nobody reads it, so connections share it.
    thread_local std::array<char, long_read_bytes> discarded;
    stream_.plain().async_read_some(asio::buffer(discarded),
                                    [self = shared_from_this()](const ErrorCode& error, std::size_t) {
                                      if (error) return self->close();
                                      self->discard();
                                    });
  }

  // ---- streams

  // Reads during a streamed response, to notice when the peer disconnects.
  void watch() {
    if (closed_) return;
    if (!std::exchange(watching_, true)) request_bytes_ = 0;
    if (!hold(waiting_.size() + sending_.size())) return close();
    stream_.read(asio::buffer(unread_), [self = shared_from_this()](const ErrorCode& error, std::size_t size) {
      self->request_bytes_ += size;
      if (error || self->request_bytes_ > short_request_bytes) return self->close();
      self->watch();
    });
  }
  void queue(std::string_view text) {
    if (closed_ || finishing_ || text.empty()) return;
    const std::size_t unsent = waiting_.size() + text.size();
    if (unsent > options_.unsent_bytes_max || !hold(unsent + sending_.size())) return close();
    waiting_ += text;
    if (sending_.empty()) send_waiting();
  }
  void send_waiting() {
    sending_ = std::exchange(waiting_, {});
    asio::async_write(stream_, asio::buffer(sending_),
                      [self = shared_from_this()](const ErrorCode& error, std::size_t) {
                        std::string().swap(self->sending_);
                        if (error || self->closed_) {
                          std::string().swap(self->waiting_);
                          return self->close();
                        }
                        self->count(self->waiting_.size() + self->buffer_.capacity() + self->stream_.memory());
                        if (!self->waiting_.empty()) return self->send_waiting();
                        if (self->finishing_) self->finish();
                      });
  }

  std::shared_ptr<HttpShared> shared_;
  const HttpServer::Options& options_;
  const HttpClients::Id id_;
  const std::string peer_;
  const bool admitted_;
  HttpSocket stream_;
  beast::flat_buffer buffer_;
  std::optional<HttpRequestParser> parser_;
  MonotonicTime deadline_ = MonotonicTime::max();  // for the client to send or to read
  MonotonicTime timer_due_ = MonotonicTime::max();
  TimerId timer_ = TimerId::none;
  std::shared_ptr<Visitor> queued_;  // itself, while it waits for turn_
  HttpTurns::Turn turn_;
  std::uint64_t held_ = 0;           // its part of HttpShared::held_bytes
  std::uint64_t request_bytes_ = 0;  // read of this request, as they were sent
  bool working_ = false;             // a handler has the request
  bool between_requests_ = false;    // a response is sent, and no byte of the next request has arrived
  bool closed_ = false;
  // Of the current request:
  unsigned version_ = 11;
  bool head_only_ = false;
  bool keep_alive_ = false;
  bool wants_events_ = false;
  std::string sending_;
  // Of a streamed response:
  std::string waiting_;
  bool finishing_ = false;
  bool watching_ = false;
  std::array<char, 1024> unread_{};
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
  std::shared_ptr<Visitor> visitor_;  // until the response is sent
};

void Visitor::take_turn() {
  const auto self = std::exchange(queued_, nullptr);
  HttpRequest request = std::move(parser_->request());
  request.peer = peer_;
  head_only_ = request.method == "HEAD";
  keep_alive_ = parser_->keep_alive();
  parser_.reset();
  working_ = true;
  count(held_);
  try {
    shared_->handler.on_request(std::move(request), std::make_unique<AnswerOf>(self));
  } catch (const std::exception& problem) {  // of a library that the handler gave the request to
    log::error("net", "an HTTP request was dropped: {}", problem.what());
    close();
  }
}

}  // namespace

Page plain_refusal(unsigned status, std::string_view why) {
  return {.status = status, .body = std::string(why) + "\n"};
}

void start_http_connection(std::shared_ptr<HttpShared> shared, asio::generic::stream_protocol::socket socket,
                           std::string peer, bool admitted) {
  std::make_shared<Visitor>(std::move(shared), std::move(socket), std::move(peer), admitted)->begin();
}

}  // namespace zef::net
