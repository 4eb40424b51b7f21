#include "drills/distant_transport.h"

namespace zef::drills {
namespace {

class DistantConnection final : public net::Connection {
 public:
  DistantConnection(Executor& executor, std::unique_ptr<net::Connection> near, Duration delay)
      : executor_(executor), near_(std::move(near)), delay_(delay) {}

  void send(ByteView frame) override {
    executor_.after(delay_, [weak = std::weak_ptr(near_), kept = to_bytes(frame)] {
      if (const auto near = weak.lock()) near->send(kept);
    });
  }
  void start(Handlers handlers) override { near_->start(std::move(handlers)); }
  [[nodiscard]] std::uint64_t queued_bytes() const override { return near_->queued_bytes(); }
  void pause_reading() override { near_->pause_reading(); }
  void resume_reading() override { near_->resume_reading(); }
  void finish() override { near_->finish(); }
  [[nodiscard]] const std::string& peer() const override { return near_->peer(); }

 private:
  Executor& executor_;
  std::shared_ptr<net::Connection> near_;
  Duration delay_;
};

class DistantTransport final : public net::Transport {
 public:
  using Connected = Result<std::unique_ptr<net::Connection>>;
  DistantTransport(Executor& executor, std::unique_ptr<net::Transport> near, Duration delay)
      : executor_(executor), near_(std::move(near)), delay_(delay) {}

  Result<std::unique_ptr<net::Listener>> listen(
      const net::Address& address, const net::Limits& limits,
      std::function<void(std::unique_ptr<net::Connection>)> on_accept) override {
    return near_->listen(address, limits, std::move(on_accept));
  }
  void connect(const net::Address& address, const net::Limits& limits,
               std::move_only_function<void(Connected)> done) override {
    near_->connect(address, limits, [this, done = std::move(done)](Connected made) mutable {
      if (made) *made = std::make_unique<DistantConnection>(executor_, std::move(*made), delay_);
      done(std::move(made));
    });
  }

 private:
  Executor& executor_;
  std::unique_ptr<net::Transport> near_;
  Duration delay_;
};

}  // namespace

std::unique_ptr<net::Transport> make_distant(Executor& executor, std::unique_ptr<net::Transport> near,
                                             Duration round_trip) {
  if (round_trip == Duration::zero()) return near;
  return std::make_unique<DistantTransport>(executor, std::move(near), round_trip);
}

}  // namespace zef::drills
