#include "client/connection/endpoints.h"

#include <fmt/core.h>

namespace zef::client {

net::Address address_of(const protocol::Seat& seat) {
  return net::parse_public_address(seat.address).value_or(net::Address{seat.address, 0});
}

std::vector<net::Address> addresses_of(const protocol::NewEpoch& epoch) {
  std::vector<net::Address> addresses;
  for (const protocol::Seat& seat : epoch.seats) addresses.push_back(address_of(seat));
  return addresses;
}

protocol::NewEpoch current_seats(const protocol::Network& network, const NetworkFile& file) {
  std::vector<std::string> first_addresses;
  first_addresses.reserve(file.validators.size());
  for (const Endpoint& endpoint : file.validators) first_addresses.push_back(endpoint.address);
  return protocol::same_again(network.newest(), first_addresses);
}

Result<protocol::ValidatorIndex> find_validator(const protocol::NewEpoch& epoch, std::string_view name) {
  std::string known;
  for (std::size_t i = 0; i < epoch.seats.size(); ++i) {
    const std::string& its = epoch.seats[i].validator.name;
    if (its == name) return protocol::ValidatorIndex(static_cast<std::uint16_t>(i));
    known += (known.empty() ? "" : ", ") + its;
  }
  return fail(ErrorKind::invalid_input, fmt::format("unknown validator '{}'; the validators are: {}", name, known));
}

}  // namespace zef::client
