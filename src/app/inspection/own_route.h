// The transport of a healer's quorum driver. It reaches the healer's own seat through the validator's private balancer,
// because the public address may be unreachable from inside, and a sweep must migrate accounts there too.
//
// Thread rule: the loop's thread. What it is given outlives it.
#pragma once

#include "client/connection/endpoints.h"
#include "net/transport.h"

namespace zef::inspection {

class OwnRoute final : public net::Transport {
 public:
  struct Parts {
    net::Transport& outer;
    net::Transport& inner;
    net::Address balancer;  // of `inner`
    const protocol::Network& network;
    const client::NetworkFile& file;
    protocol::PublicKey key;
  };
  explicit OwnRoute(Parts parts) : parts_(std::move(parts)) {}

  Result<std::unique_ptr<net::Listener>> listen(
      const net::Address& address, const net::Limits& limits,
      std::function<void(std::unique_ptr<net::Connection>)> on_accept) override {
    return parts_.outer.listen(address, limits, std::move(on_accept));
  }
  void connect(const net::Address& address, const net::Limits& limits,
               std::move_only_function<void(Result<std::unique_ptr<net::Connection>>)> done) override {
    if (is_own(address)) return parts_.inner.connect(parts_.balancer, limits, std::move(done));
    parts_.outer.connect(address, limits, std::move(done));
  }

 private:
  [[nodiscard]] bool is_own(const net::Address& address) const {
    const protocol::NewEpoch current = client::current_seats(parts_.network, parts_.file);
    for (const protocol::Seat& seat : current.seats)
      if (seat.validator.public_key == parts_.key && seat.validator.weight > 0)
        return net::to_string(client::address_of(seat)) == net::to_string(address);
    return false;
  }

  Parts parts_;
};

}  // namespace zef::inspection
