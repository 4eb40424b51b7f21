// A connection to a validator that need not be in any committee: a newcomer, or a healer's own validator.
//
// Thread rule: the executor's thread. The transport and the network outlive it.
#pragma once

#include "client/connection/validator_connection.h"

namespace zef::migration {

class SeatLink {
 public:
  // Responses are verified against `info`'s key. The validator is assumed to know no epoch.
  SeatLink(Executor& executor, net::Transport& transport, const protocol::Network& network,
           protocol::ValidatorIndex index, const protocol::ValidatorInfo& info, net::Address address)
      : network_(with_only(network, index, info)),
        caches_(protocol::make_caches(network_.committee, 1024, 1, 0)),
        connection_(executor, transport, network_, caches_, index, std::move(address)) {
    connection_.set_knows(protocol::first_epoch);
  }

  [[nodiscard]] client::ValidatorConnection& connection() { return connection_; }

 private:
  static protocol::Network with_only(protocol::Network network, protocol::ValidatorIndex index,
                                     protocol::ValidatorInfo info) {
    std::vector<protocol::ValidatorInfo> seats = network.committee.validators();
    seats.resize(std::max<std::size_t>(seats.size(), index.value() + 1U), seats.front());
    info.weight = 1;
    seats[index.value()] = std::move(info);
    network.committee = protocol::Committee(std::move(seats));
    return network;
  }

  protocol::Network network_;
  protocol::RootCaches caches_;
  client::ValidatorConnection connection_;
};

}  // namespace zef::migration
