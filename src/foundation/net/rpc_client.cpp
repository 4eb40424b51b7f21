#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "net/call_table.h"
#include "net/flow_tag.h"
#include "net/rpc.h"
#include "net/rpc_frame.h"

namespace zef::net {

// Callbacks of the connection and of the executor hold a weak pointer: destroying the client is enough to stop them.
struct RpcClient::Impl : std::enable_shared_from_this<RpcClient::Impl> {
  struct Call {
    Done done;
    MonotonicTime deadline;
    Bytes frame;  // while there is no connection
  };
  enum class State { idle, waiting, connecting, connected };

  Impl(Executor& e, Transport& t, Address a, RpcClientOptions o)
      : executor(e),
        transport(t),
        address(std::move(a)),
        options(std::move(o)),
        name(to_string(address)),
        delays(options.reconnect_delay_min, options.reconnect_delay_max) {}

  void call(std::uint32_t tag, ByteView body, Duration timeout, Done done);
  void need_connection();
  void connect();
  void on_connected(Result<std::unique_ptr<Connection>> result);
  void on_frame(ByteView frame);
  void lost(const Error& why);
  void fail_all(const Error& why);
  void add_deadline(MonotonicTime deadline, std::uint64_t id);
  std::uint64_t pop_deadline();
  void arm_timer();
  void expire();
  void fail_later(Done done, Error why);

  Executor& executor;
  Transport& transport;
  Address address;
  RpcClientOptions options;
  std::string name;

  bool closed = false;
  State state = State::idle;
  std::unique_ptr<Connection> connection;
  std::optional<Error> refusal;
  Backoff delays;
  Duration delay = Duration::zero();  // after the next loss of a connection
  MonotonicTime attempt_not_before{};
  TimerId attempt_timer = TimerId::none;

  std::uint64_t last_id = 0;
  CallTable<Call> calls;
  std::uint64_t unsent_bytes = 0;
  std::uint64_t answers = 0;
  std::uint64_t late = 0;
  Bytes scratch;

  // A min-heap. The entry of a call that was answered stays until it comes to the top or the heap is rebuilt.
  std::vector<std::pair<MonotonicTime, std::uint64_t>> deadlines;
  TimerId deadline_timer = TimerId::none;
  MonotonicTime armed_for = MonotonicTime::max();
};

RpcClient::RpcClient(Executor& executor, Transport& transport, Address address, RpcClientOptions options)
    : impl_(std::make_shared<Impl>(executor, transport, std::move(address), std::move(options))) {}

RpcClient::~RpcClient() {
  impl_->executor.cancel(impl_->deadline_timer);
  impl_->executor.cancel(impl_->attempt_timer);
  impl_->connection.reset();
  impl_->deadlines.clear();
  impl_->closed = true;  // for a method of impl_ that may be on the stack
  const auto forgotten = std::exchange(impl_->calls, {});
}

void RpcClient::call(ByteView body, Duration timeout, Done done) { impl_->call(0, body, timeout, std::move(done)); }
Task<Result<Bytes>> RpcClient::call(Bytes body, Duration timeout) { return call_tagged(0, std::move(body), timeout); }

void RpcClient::call_tagged(std::uint32_t tag, ByteView body, Duration timeout, Done done) {
  impl_->call(tag, body, timeout, std::move(done));
}
Task<Result<Bytes>> RpcClient::call_tagged(std::uint32_t tag, Bytes body, Duration timeout) {
  co_return co_await from_callback<Result<Bytes>>([&](auto done) { impl_->call(tag, body, timeout, std::move(done)); });
}

void RpcClient::abandon(Error why) {
  impl_->executor.cancel(std::exchange(impl_->attempt_timer, TimerId::none));
  impl_->executor.post([weak = std::weak_ptr(impl_), why = std::move(why)] {
    const auto self = weak.lock();
    if (!self) return;
    if (self->connection) return self->lost(why);
    if (self->state == Impl::State::waiting) self->state = Impl::State::idle;
    self->fail_all(why);
  });
}

void RpcClient::set_address(Address address) {
  impl_->name = to_string(address);
  impl_->address = std::move(address);
}

const Address& RpcClient::address() const { return impl_->address; }
bool RpcClient::connected() const { return impl_->state == Impl::State::connected; }
std::size_t RpcClient::outstanding() const { return impl_->calls.size(); }
std::uint64_t RpcClient::answers() const { return impl_->answers; }
std::uint64_t RpcClient::late_answers() const { return impl_->late; }

void RpcClient::Impl::fail_later(Done done, Error why) {
  executor.post([weak = weak_from_this(), done = std::move(done), why = std::move(why)]() mutable {
    if (!weak.expired()) done(std::unexpected(std::move(why)));
  });
}

void RpcClient::Impl::call(std::uint32_t tag, ByteView body, Duration timeout, Done done) {
  if (body.size() + request_id_bytes > options.limits.frame_bytes_max) {
    return fail_later(std::move(done), {ErrorKind::invalid_input,
                                        fmt::format("a request of {} bytes is too long for {}: at most {}", body.size(),
                                                    name, options.limits.frame_bytes_max - request_id_bytes)});
  }
  const std::uint64_t queued = connection ? connection->queued_bytes() : unsent_bytes;
  if (calls.size() >= options.calls_max || queued + body.size() > options.queued_bytes_max) {
    return fail_later(std::move(done), {ErrorKind::unavailable,
                                        fmt::format("{} is overloaded: {} calls and {} unsent bytes are queued for it",
                                                    name, calls.size(), queued)});
  }
  const std::uint64_t id = ++last_id;
  const MonotonicTime now = executor.now();  // once: the sum must not overflow
  const MonotonicTime deadline = now + std::min(timeout, MonotonicTime::max() - now);
  add_deadline(deadline, id);
  calls.add(id, Call{std::move(done), deadline, {}});
  arm_timer();

  if (state == State::connected) {
    write_rpc_frame(scratch, tagged_request_id(tag, id), body);
    connection->send(scratch);
    return;
  }
  Bytes& frame = calls.find(id)->frame;
  write_rpc_frame(frame, tagged_request_id(tag, id), body);
  unsent_bytes += frame.size();
  need_connection();
}

void RpcClient::Impl::need_connection() {
  if (state != State::idle) return;
  const MonotonicTime now = executor.now();
  if (now >= attempt_not_before) return connect();
  state = State::waiting;
  attempt_timer = executor.after(attempt_not_before - now, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->state = State::idle;
    if (!self->calls.empty()) self->connect();
  });
}

void RpcClient::Impl::connect() {
  state = State::connecting;
  transport.connect(address, options.limits,
                    [weak = weak_from_this()](Result<std::unique_ptr<Connection>> result) mutable {
                      if (const auto self = weak.lock()) self->on_connected(std::move(result));
                    });
}

void RpcClient::Impl::on_connected(Result<std::unique_ptr<Connection>> result) {
  if (!result) {
    delay = delays.take();
    attempt_not_before = executor.now() + delay;
    state = State::idle;
    return fail_all(result.error());
  }
  state = State::connected;
  refusal.reset();
  connection = std::move(*result);
  Connection::Handlers handlers;
  handlers.on_frame = [weak = weak_from_this()](ByteView frame) {
    if (const auto self = weak.lock()) self->on_frame(frame);
  };
  handlers.on_closed = [weak = weak_from_this()](Error why) {
    if (const auto self = weak.lock()) self->lost(why);
  };
  connection->start(std::move(handlers));
  calls.for_each([this](std::uint64_t /*id*/, Call& call) {
    if (!call.frame.empty()) connection->send(std::exchange(call.frame, {}));
  });
  unsent_bytes = 0;
}

void RpcClient::Impl::on_frame(ByteView frame) {
  const auto parsed = read_rpc_frame(frame);
  if (!parsed) return lost({ErrorKind::invalid_input, "a response without a request id"});
  if (parsed->request_id == refusal_request_id) {
    refusal = options.explain_refusal ? options.explain_refusal(parsed->body)
                                      : Error{ErrorKind::refused, "the server refused the connection"};
    return;  // the server closes; the calls then fail with this
  }
  delay = Duration::zero();  // a response shows that the server works
  delays.reset();
  auto call = calls.take(call_number_of(parsed->request_id, last_id));
  if (!call) {
    ++late;
    return;
  }
  ++answers;
  call->done(to_bytes(parsed->body));
}

void RpcClient::Impl::lost(const Error& why) {
  connection.reset();
  state = State::idle;
  // A server that accepts and closes at once must not be hammered: only a response resets the delay.
  attempt_not_before = executor.now() + delay;
  delay = delays.take();
  if (options.on_lost)
    executor.post([weak = weak_from_this()] {
      if (const auto self = weak.lock(); self && !self->closed) self->options.on_lost();
    });
  if (refusal) return fail_all(*refusal);
  const ErrorKind kind = why.kind == ErrorKind::refused ? ErrorKind::refused : ErrorKind::unavailable;
  fail_all({kind, fmt::format("connection to {} lost: {}", name, why.message), why.cause});
}

void RpcClient::Impl::fail_all(const Error& why) {
  auto failed = std::exchange(calls, {});
  deadlines.clear();
  unsent_bytes = 0;
  // In the order of the calls, so that a simulation repeats itself. A callback may destroy the client: the rest is then
  // forgotten.
  while (!failed.empty() && !closed) failed.take_oldest().done(std::unexpected(why));
}

void RpcClient::Impl::add_deadline(MonotonicTime deadline, std::uint64_t id) {
  constexpr std::size_t answered_kept_min = 64;
  if (deadlines.size() > 4 * calls.size() + answered_kept_min) {
    deadlines.clear();
    calls.for_each([this](std::uint64_t open, const Call& call) { deadlines.emplace_back(call.deadline, open); });
    std::ranges::make_heap(deadlines, std::greater{});
  }
  deadlines.emplace_back(deadline, id);
  std::ranges::push_heap(deadlines, std::greater{});
}

std::uint64_t RpcClient::Impl::pop_deadline() {
  std::ranges::pop_heap(deadlines, std::greater{});
  const std::uint64_t id = deadlines.back().second;
  deadlines.pop_back();
  return id;
}

void RpcClient::Impl::arm_timer() {
  if (deadlines.empty() || deadlines.front().first >= armed_for) return;
  executor.cancel(deadline_timer);
  armed_for = deadlines.front().first;
  deadline_timer = executor.after(std::max(armed_for - executor.now(), Duration::zero()), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->expire();
  });
}

void RpcClient::Impl::expire() {
  armed_for = MonotonicTime::max();
  deadline_timer = TimerId::none;
  const MonotonicTime now = executor.now();
  while (!deadlines.empty() && (deadlines.front().first <= now || calls.find(deadlines.front().second) == nullptr)) {
    auto call = calls.take(pop_deadline());
    if (!call) continue;
    unsent_bytes -= std::min<std::uint64_t>(unsent_bytes, call->frame.size());
    call->done(fail(ErrorKind::unavailable, fmt::format("{} did not respond in time", name)));
  }
  arm_timer();
}

}  // namespace zef::net
