#include "inspection/inner_balancer.h"

#include "net/asio_transport.h"

namespace zef::inspection {

// Listens in memory, and connects over TCP.
class InnerBalancer::Bridge final : public net::Transport {
 public:
  Bridge(net::Loop& loop, net::Transport& inside) : inside_(inside), outside_(net::make_tcp_transport(loop)) {}

  Result<std::unique_ptr<net::Listener>> listen(
      const net::Address& address, const net::Limits& limits,
      std::function<void(std::unique_ptr<net::Connection>)> on_accept) override {
    return inside_.listen(address, limits, std::move(on_accept));
  }
  void connect(const net::Address& address, const net::Limits& limits,
               std::move_only_function<void(Result<std::unique_ptr<net::Connection>>)> done) override {
    outside_->connect(address, limits, std::move(done));
  }

 private:
  net::Transport& inside_;
  std::unique_ptr<net::Transport> outside_;
};

InnerBalancer::InnerBalancer(net::Loop& loop, Rng& rng, store::ObjectStore& store, net::Transport& internal,
                             const controller::Fleet& fleet)
    : loop_(loop),
      internal_(internal),
      fleet_(fleet),
      bridge_(std::make_unique<Bridge>(loop, *inside_)),
      balancer_(loop, rng, store, *bridge_, {.address = {net::MemoryNetwork::inside_host, 0}}) {
  const auto listening = balancer_.start();
  ZEF_CHECK(listening);  // a port in memory is always free
  address_ = *listening;
}

InnerBalancer::~InnerBalancer() = default;

OwnAccess InnerBalancer::access() {
  return {*inside_, address_, [this](ledger::peer::PeerRequest request) { return call_worker(std::move(request)); }};
}

Task<Result<Bytes>> InnerBalancer::call_worker(ledger::peer::PeerRequest request) {
  constexpr Duration call_time_max = std::chrono::seconds(15);
  const auto& entries = fleet_.map().entries;
  for (const controller::FleetMember& member : fleet_.members()) {
    if (entries.empty() || member.head.worker != entries.front().owner) continue;
    ZEF_CO_TRY_ASSIGN(const auto& address, net::parse_address(member.head.internal_address));
    net::RpcClient link(loop_, internal_, address);
    co_return co_await link.call(codec::encode(request), call_time_max);
  }
  co_return fail(ErrorKind::unavailable, "no worker is serving shard 0");
}

}  // namespace zef::inspection
