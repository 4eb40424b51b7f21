#include "client/connection/transport.h"

#include <bit>

#include "base/backoff.h"
#include "base/log_digest.h"
#include "client/connection/gateway_connection.h"
#include "client/connection/relayed_end.h"
#include "net/asio_transport.h"
#include "net/call_table.h"
#include "net/http_address.h"
#include "net/rpc.h"
#include "net/rpc_frame.h"

namespace zef::client {
namespace {

// A key that grows from call to call. A request id does not, because its upper half is a flow's tag (net/flow_tag.h).
constexpr std::uint64_t in_call_order(std::uint64_t request_id) { return std::rotl(request_id, 32); }

using Connected = Result<std::unique_ptr<net::Connection>>;

// Makes single connections of either kind.
class Dialler : public std::enable_shared_from_this<Dialler> {
 public:
  Dialler(Executor& its_executor, std::unique_ptr<net::Transport> its_frames, AllowedHosts its_hosts)
      : executor(its_executor), frames(std::move(its_frames)), hosts(its_hosts) {}

  void dial(const net::Address& address, net::Limits limits, std::move_only_function<void(Connected)> done) {
    limits.public_only = hosts == AllowedHosts::public_only;
    if (!net::is_http(address) && !address.host.empty()) return frames->connect(address, limits, std::move(done));
    executor.post([weak = weak_from_this(), address, limits, done = std::move(done)]() mutable {
      const auto self = weak.lock();
      if (!self) return;
      if (address.host.empty())
        return done(fail(ErrorKind::unavailable, "the directory has no address of this validator"));
      done(connect_to_gateway(self->executor, address, limits));
    });
  }

  Executor& executor;
  std::unique_ptr<net::Transport> frames;
  AllowedHosts hosts;
  log::Digest digest{executor, "net"};
};

// Keeps each query until its response, and sends it again on the next connection.
class ResumingEnd final : public RelayedEnd {
 public:
  ResumingEnd(Dialler& dialler, const net::Limits& limits, net::Address address)
      : RelayedEnd(dialler.executor, limits, address),
        dialler_(dialler.weak_from_this()),
        address_(std::move(address)) {}

  void use(std::unique_ptr<net::Connection> connection) {
    inner_ = std::move(connection);
    inner_->start({.on_frame = [this](ByteView frame) { on_frame(frame); },
                   .on_batch_end = {},
                   .on_drained = [this] { report_drained(); },
                   .on_protocol_error = {},
                   .on_closed = [this](Error why) { on_lost(std::move(why)); }});
    unanswered_.for_each([this](std::uint64_t /*id*/, const Bytes& frame) { inner_->send(frame); });
  }

  void send(ByteView frame) override {
    if (ended()) return;
    if (inner_) inner_->send(frame);
    const auto call = net::read_rpc_frame(frame);
    if (!call || !unanswered_.add(in_call_order(call->request_id), to_bytes(frame))) return;
    bytes_ += frame.size();
    // The oldest are not resent: their callers have most likely stopped waiting.
    constexpr std::size_t kept_max = 65536;
    while (unanswered_.size() > kept_max || bytes_ > limits().queued_bytes_max / 2)
      bytes_ -= unanswered_.take_oldest().size();
  }
  [[nodiscard]] std::uint64_t queued_bytes() const override { return inner_ ? inner_->queued_bytes() : bytes_; }

 private:
  void tell_other_of_end() override { inner_.reset(); }

  void on_frame(ByteView frame) {
    const auto response = net::read_rpc_frame(frame);
    refused_ |= !response || response->request_id == net::refusal_request_id;
    if (const auto query = refused_ ? std::nullopt : unanswered_.take(in_call_order(response->request_id))) {
      bytes_ -= query->size();
      responded_ = true;
      give_up_.reset();
      delays_.reset();
    }
    receive(frame);
  }

  void on_lost(Error why) {
    inner_.reset();
    // A caller that asks several validators continues with the others, and may never report why one was silent.
    if (const auto dialler = dialler_.lock(); dialler && why.kind == ErrorKind::refused && net::is_http(address_))
      dialler->digest.warning("server refused", {{"why", why.message}});
    const MonotonicTime now = executor().now();
    if (refused_ || why.kind != ErrorKind::unavailable || (give_up_ && now >= *give_up_)) return end(std::move(why));
    if (!give_up_) give_up_ = responded_ ? now + resume_time_max : now;
    executor().after(delays_.take(), if_alive([this, why = std::move(why)] { resume(why); }));
  }

  // Without a query there is no reason to connect, but one may come while the balancer is still restarting.
  void resume(const Error& why) {
    const auto dialler = dialler_.lock();
    if (!dialler || ended()) return end(why);
    if (unanswered_.empty()) return on_lost(why);
    dialler->dial(address_, limits(), if_alive([this](Connected made) {
                    if (ended()) return;
                    made ? use(std::move(*made)) : on_lost(std::move(made.error()));
                  }));
  }

  std::weak_ptr<Dialler> dialler_;
  net::Address address_;
  std::unique_ptr<net::Connection> inner_;  // nullptr: between two connections
  net::CallTable<Bytes> unanswered_;        // frames by in_call_order()
  std::uint64_t bytes_ = 0;                 // of those frames
  Backoff delays_{std::chrono::milliseconds(10), std::chrono::milliseconds(200)};
  std::optional<MonotonicTime> give_up_;  // set from a loss until the next response
  bool responded_ = false;
  bool refused_ = false;  // the server has explained why it closes the connection
};

class ClientTransport final : public net::Transport {
 public:
  explicit ClientTransport(std::shared_ptr<Dialler> dialler) : dialler_(std::move(dialler)) {}

  Result<std::unique_ptr<net::Listener>> listen(
      const net::Address& address, const net::Limits& limits,
      std::function<void(std::unique_ptr<net::Connection>)> on_accept) override {
    return dialler_->frames->listen(address, limits, std::move(on_accept));
  }
  void connect(const net::Address& address, const net::Limits& limits,
               std::move_only_function<void(Connected)> done) override {
    dialler_->dial(address, limits,
                   [dialler = dialler_.get(), address, limits, done = std::move(done)](Connected made) mutable {
                     if (!made) return done(std::move(made));
                     auto end = std::make_shared<ResumingEnd>(*dialler, limits, address);
                     end->use(std::move(*made));
                     done(std::make_unique<net::MemoryConnection>(std::move(end)));
                   });
  }

 private:
  std::shared_ptr<Dialler> dialler_;  // shared only so that connections can tell when it is gone
};

}  // namespace

std::unique_ptr<net::Transport> make_transport(Executor& executor, std::unique_ptr<net::Transport> frames,
                                               AllowedHosts hosts) {
  return std::make_unique<ClientTransport>(std::make_shared<Dialler>(executor, std::move(frames), hosts));
}

std::unique_ptr<net::Transport> make_transport(net::Loop& loop, AllowedHosts hosts) {
  return make_transport(loop, net::make_tcp_transport(loop), hosts);
}

}  // namespace zef::client
