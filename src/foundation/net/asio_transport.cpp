#include "net/asio_transport.h"

#include <fmt/core.h>

#include <algorithm>
#include <exception>
#include <map>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/log_digest.h"
#include "base/private_address.h"
#include "net/asio_acceptor.h"
#include "net/asio_connection.h"
#include "net/crowds.h"
#include "net/descriptor_limit.h"
#include "net/tls_keys.h"

namespace zef::net {
namespace {

// Accepted connections whose TLS handshake is not done. Beyond, one gives way: of the address that has the most of them, or
// else the oldest.
constexpr std::size_t handshakes_max = 512;

class ListenerCore : public std::enable_shared_from_this<ListenerCore> {
 public:
  using OnAccept = std::function<void(std::unique_ptr<Connection>)>;

  ListenerCore(Loop& loop, const Limits& limits, std::shared_ptr<TlsKeys> tls, OnAccept on_accept)
      : loop_(loop),
        limits_(limits),
        tls_(std::move(tls)),
        acceptor_(loop.impl().io),
        on_accept_(std::move(on_accept)) {}

  Result<Address> open(const Address& address) {
    ZEF_TRY_SET(acceptor_, open_acceptor(loop_, address));
    accept();
    return address_of(acceptor_);
  }

  void close() {
    closed_ = true;
    digest_.finish();
    loop_.cancel(retry_);
    ErrorCode ignored;
    acceptor_.close(ignored);
    for (const auto& [id, core] : std::exchange(handshakes_, {})) core->abandon();
  }

 private:
  void accept() {
    if (closed_ || accepting_) return;
    accepting_ = true;
    acceptor_.async_accept([self = shared_from_this()](ErrorCode error, Tcp::socket socket) {
      self->accepting_ = false;
      if (self->closed_) return;
      if (!error) {
        self->take(std::move(socket));
      } else if (error != asio::error::connection_aborted && error != asio::error::interrupted) {
        return self->retry_later(error);
      }
      self->accept();
    });
  }

  void retry_later(const ErrorCode& error) {
    digest_.warning("cannot accept a connection, retrying shortly", {{"why", error.message()}});
    retry_ = loop_.after(accept_retry_delay, [self = shared_from_this()] { self->accept(); });
  }

  void take(Tcp::socket socket) {
    std::string peer = peer_of(socket);
    auto session = tls_ ? std::make_unique<TlsSession>(*tls_->current(), TlsSession::Role::server) : nullptr;
    const auto core =
        std::make_shared<ConnectionCore>(loop_, std::move(socket), limits_, std::move(session), std::move(peer));
    if (!tls_) return deliver(core);
    if (handshakes_.size() >= handshakes_allowed_) {
      const ConnectionId other = eviction_.who_gives_way_to(core->peer()).value_or(handshakes_.begin()->first);
      take_from_handshakes(other)->abandon();
    }
    const auto id = static_cast<ConnectionId>(++last_id_);
    handshakes_.emplace(id, core);
    peers_.emplace(id, core->peer());
    eviction_.add(core->peer(), id);
    core->handshake(limits_.connect_time_max, [weak = weak_from_this(), id](Result<void> result) {
      if (const auto self = weak.lock()) self->on_handshake(id, result);
    });
  }

  std::shared_ptr<ConnectionCore> take_from_handshakes(ConnectionId id) {
    const auto taken = handshakes_.extract(id);
    eviction_.remove(peers_.extract(id).mapped(), id);
    return taken.mapped();
  }

  void on_handshake(ConnectionId id, const Result<void>& result) {
    if (closed_) return;
    const std::shared_ptr<ConnectionCore> core = take_from_handshakes(id);
    if (result)
      deliver(core);
    else if (core->heard())  // otherwise it was only a port probe
      digest_.warning("peer refused", {{"peer", core->peer()}, {"why", result.error().message}});
    accept();
  }

  // The listener may be destroyed in there; every caller holds a reference to this core.
  void deliver(const std::shared_ptr<ConnectionCore>& core) { on_accept_(std::make_unique<AsioConnection>(core)); }

  Loop& loop_;
  const Limits limits_;
  const std::size_t handshakes_allowed_ = std::clamp<std::size_t>(descriptor_limit() / 8, 1, handshakes_max);
  std::shared_ptr<TlsKeys> tls_;
  Tcp::acceptor acceptor_;
  OnAccept on_accept_;
  std::map<ConnectionId, std::shared_ptr<ConnectionCore>> handshakes_;  // in the order in which they came
  std::map<ConnectionId, std::string> peers_;                           // of them: their names grow with the handshake
  EvictionPolicy eviction_;
  std::uint64_t last_id_ = 0;
  log::Digest digest_{loop_, "net"};  // for events that untrusted peers can cause
  TimerId retry_ = TimerId::none;
  bool accepting_ = false;
  bool closed_ = false;
};

class AsioListener final : public Listener {
 public:
  AsioListener(std::shared_ptr<ListenerCore> core, Address address)
      : core_(std::move(core)), address_(std::move(address)) {}
  ~AsioListener() override { core_->close(); }
  [[nodiscard]] Address address() const override { return address_; }

 private:
  std::shared_ptr<ListenerCore> core_;
  Address address_;
};

// One call of connect(): name look-up, TCP, TLS, all before one deadline.
class Attempt : public std::enable_shared_from_this<Attempt> {
 public:
  using Done = std::move_only_function<void(Result<std::unique_ptr<Connection>>)>;

  Attempt(Loop& loop, Address address, const Limits& limits, std::shared_ptr<TlsContext> tls, Done done)
      : loop_(loop),
        name_(to_string(address)),
        address_(std::move(address)),
        limits_(limits),
        tls_(std::move(tls)),
        resolver_(loop.impl().io),
        socket_(loop.impl().io),
        done_(std::move(done)) {}

  void start() {
    deadline_ = loop_.now() + limits_.connect_time_max;
    timer_ = loop_.after(limits_.connect_time_max, [self = shared_from_this()] {
      self->end(fail(ErrorKind::unavailable, fmt::format("{} did not accept a connection in time", self->name_)));
    });
    ErrorCode error;
    const auto ip = asio::ip::make_address(address_.host, error);
    if (!error) return connect({Tcp::endpoint(ip, address_.port)});
    try {  // Asio starts a thread for the look-up, and throws if it cannot.
      resolver_.async_resolve(address_.host, std::to_string(address_.port),
                              [self = shared_from_this()](ErrorCode failed, const Tcp::resolver::results_type& found) {
                                self->on_resolved(failed, found);
                              });
    } catch (const std::exception& problem) {
      end_later({ErrorKind::io, fmt::format("cannot resolve {}: {}", address_.host, problem.what())});
    }
  }

  // Stops without calling back.
  void abandon() {
    done_ = nullptr;
    stop();
  }
  [[nodiscard]] bool over() const { return !done_; }

 private:
  void on_resolved(const ErrorCode& failed, const Tcp::resolver::results_type& found) {
    if (over()) return;
    if (failed) {
      return end(fail(ErrorKind::unavailable,
                      fmt::format("cannot resolve the host name {}: {}", address_.host, failed.message())));
    }
    connect(std::vector<Tcp::endpoint>(found.begin(), found.end()));
  }

  void connect(std::vector<Tcp::endpoint> endpoints) {
    if (limits_.public_only) {
      std::erase_if(endpoints, [](const Tcp::endpoint& it) { return is_private_address(*it.data()); });
      if (endpoints.empty())
        return end_later({ErrorKind::refused, fmt::format("not connecting to {}: {}", name_, private_address_refused)});
    }
    asio::async_connect(socket_, endpoints, [self = shared_from_this()](ErrorCode failed, const Tcp::endpoint&) {
      self->on_connected(failed);
    });
  }

  void on_connected(const ErrorCode& failed) {
    if (over()) return;
    if (failed == asio::error::connection_refused)
      return end(
          fail(ErrorKind::unavailable, ErrorCause::connection_refused, fmt::format("{}{}", nothing_listens_at, name_)));
    if (failed)
      return end(fail(ErrorKind::unavailable, fmt::format("cannot connect to {}: {}", name_, failed.message())));
    auto session = tls_ ? std::make_unique<TlsSession>(*tls_, TlsSession::Role::client,
                                                       address_.tls ? address_.host : std::string())
                        : nullptr;
    if (session && address_.tls) session->resume(name_);
    core_ = std::make_shared<ConnectionCore>(loop_, std::move(socket_), limits_, std::move(session), name_);
    if (!tls_) return end(std::make_unique<AsioConnection>(std::exchange(core_, nullptr)));
    core_->handshake(std::max(deadline_ - loop_.now(), Duration::zero()), [weak = weak_from_this()](Result<void> done) {
      if (const auto self = weak.lock()) self->on_handshake(std::move(done));
    });
  }

  void on_handshake(Result<void> result) {
    if (over()) return;
    if (result) return end(std::make_unique<AsioConnection>(std::exchange(core_, nullptr)));
    end(with_context("cannot connect to " + name_, std::move(result.error())));
  }

  void end(Result<std::unique_ptr<Connection>> result) {
    if (over()) return;
    const auto self = shared_from_this();
    Done done = std::exchange(done_, nullptr);
    stop();
    done(std::move(result));
  }

  void end_later(Error why) {
    loop_.post([self = shared_from_this(), why = std::move(why)] { self->end(std::unexpected(why)); });
  }

  void stop() {
    loop_.cancel(timer_);
    resolver_.cancel();
    ErrorCode ignored;
    socket_.close(ignored);
    if (const auto core = std::exchange(core_, nullptr)) core->abandon();
  }

  Loop& loop_;
  std::string name_;
  Address address_;
  Limits limits_;
  std::shared_ptr<TlsContext> tls_;
  Tcp::resolver resolver_;
  Tcp::socket socket_;
  std::shared_ptr<ConnectionCore> core_;  // while TLS shakes hands
  Done done_;
  MonotonicTime deadline_{};
  TimerId timer_ = TimerId::none;  // its callback keeps this attempt alive until stop()
};

class AsioTransport final : public Transport {
 public:
  struct Keys {
    std::shared_ptr<TlsKeys> internal{};  // nullptr: plain, but for addresses with `tls`
    std::shared_ptr<TlsKeys> server{};    // for these, where we listen
  };
  AsioTransport(Loop& loop, Keys keys) : loop_(loop), keys_(std::move(keys)) {}
  ~AsioTransport() override {
    for (const auto& weak : attempts_) {
      if (const auto attempt = weak.lock()) attempt->abandon();
    }
  }

  Result<std::unique_ptr<Listener>> listen(const Address& address, const Limits& limits,
                                           std::function<void(std::unique_ptr<Connection>)> on_accept) override {
    ZEF_CHECK(!address.tls || keys_.server);
    const auto core = std::make_shared<ListenerCore>(loop_, limits, address.tls ? keys_.server : keys_.internal,
                                                     std::move(on_accept));
    ZEF_TRY_ASSIGN(auto& real, core->open(address));
    real.tls = address.tls;
    return std::make_unique<AsioListener>(core, std::move(real));
  }

  void connect(const Address& address, const Limits& limits,
               std::move_only_function<void(Result<std::unique_ptr<Connection>>)> done) override {
    if (!address.tls)
      return attempt(address, limits, keys_.internal ? keys_.internal->current() : nullptr, std::move(done));
    if (!for_clients_) for_clients_ = TlsContext::for_clients();
    attempt(address, limits, for_clients_,
            [this, done = std::move(done)](Result<std::unique_ptr<Connection>> made) mutable {
              // A caller that queries several servers continues with the others, and may never report this error.
              if (!made && made.error().kind == ErrorKind::refused)
                digest_.warning("server refused", {{"why", made.error().message}});
              done(std::move(made));
            });
  }

  // The kernel accepts for a process whose loop is in a long turn.
  void reach(const Address& address, Duration time_max, std::move_only_function<void(Result<void>)> done) override {
    attempt(address, {.connect_time_max = time_max}, nullptr,
            [done = std::move(done)](const Result<std::unique_ptr<Connection>>& made) mutable {
              done(made ? Result<void>{} : std::unexpected(made.error()));
            });
  }

 private:
  void attempt(const Address& address, const Limits& limits, std::shared_ptr<TlsContext> tls, Attempt::Done done) {
    std::erase_if(attempts_, [](const std::weak_ptr<Attempt>& weak) {
      const auto attempt = weak.lock();
      return !attempt || attempt->over();
    });
    const auto made = std::make_shared<Attempt>(loop_, address, limits, std::move(tls), std::move(done));
    attempts_.push_back(made);
    made->start();
  }

  Loop& loop_;
  Keys keys_;
  std::shared_ptr<TlsContext> for_clients_;
  log::Digest digest_{loop_, "net"};
  std::vector<std::weak_ptr<Attempt>> attempts_;  // not over yet, or about to be forgotten
};

}  // namespace

// Asio asks the kernel alone what kind of socket it is; options that only TCP has are set as far as they can be.
std::unique_ptr<Connection> adopt_socket(Loop& loop, int descriptor, std::string peer) {
  Tcp::socket socket(loop.impl().io);
  ErrorCode error;
  socket.assign(Tcp::v4(), descriptor, error);
  ZEF_CHECK(!error);
  return std::make_unique<AsioConnection>(
      std::make_shared<ConnectionCore>(loop, std::move(socket), Limits{}, nullptr, std::move(peer)));
}

std::unique_ptr<Transport> make_tcp_transport(Loop& loop) {
  return std::make_unique<AsioTransport>(loop, AsioTransport::Keys{});
}

Result<std::unique_ptr<Transport>> make_tcp_transport(Loop& loop, const PublicTlsFiles& files) {
  ZEF_TRY_ASSIGN(auto& keys, TlsKeys::open(loop, files));
  return std::make_unique<AsioTransport>(loop, AsioTransport::Keys{.server = std::move(keys)});
}

Result<std::unique_ptr<Transport>> make_tls_transport(Loop& loop, const TlsFiles& files) {
  ZEF_TRY_ASSIGN(auto& keys, TlsKeys::open(loop, files));
  return std::make_unique<AsioTransport>(loop, AsioTransport::Keys{.internal = std::move(keys)});
}

}  // namespace zef::net
