// The names and addresses of a network's validators. network.json lists those of the genesis; every later epoch lists its
// own. Pure; any thread.
#pragma once

#include "client/network_file.h"
#include "protocol/epochs.h"

namespace zef::client {

// An address that does not parse leads nowhere.
[[nodiscard]] net::Address address_of(const protocol::Seat& seat);
[[nodiscard]] std::vector<net::Address> addresses_of(const protocol::NewEpoch& epoch);

// The seats of the newest known epoch, as a next epoch that changes nothing.
[[nodiscard]] protocol::NewEpoch current_seats(const protocol::Network& network, const NetworkFile& file);

// Errors: invalid_input, which lists the names.
[[nodiscard]] Result<protocol::ValidatorIndex> find_validator(const protocol::NewEpoch& epoch, std::string_view name);

}  // namespace zef::client
