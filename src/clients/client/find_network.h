// Finds a network from one gateway's URL and the network's ID (docs/reference/epoch-rules.md, H14). Only the ID must come
// from a trusted source. Pass the result to wallet::Wallet::create(), and the wallet needs no other file.
#pragma once

#include <string>

#include "protocol/contacts.h"

namespace zef::client {

// Where a client last found the committee.
struct SavedDirectory {
  std::string url;          // the gateway that the user named
  bool is_private = false;  // that gateway has a private address, so validators may have such addresses too
  protocol::CommitteeDirectory directory;
  static constexpr auto fields =
      codec::fields<&SavedDirectory::url, &SavedDirectory::is_private, &SavedDirectory::directory>;
};

struct FoundNetwork {
  protocol::Genesis genesis;
  SavedDirectory saved;
};

// Downloads and verifies the genesis and the directories, and returns once a quorum of the newest committee has signed a
// fresh state. `known` is an earlier result for the same network, which the directory must not contradict, or null. The call
// blocks, and runs an event loop of its own. Fails with:
// - `invalid_input` if the URL is malformed, or does not lead to a gateway;
// - `refused` if the gateway serves another network or a forged directory, or the epochs do not reach the ID's;
// - `unavailable` if the gateway or a quorum does not respond, or the directory lists too few validators.
[[nodiscard]] Result<FoundNetwork> find_network(std::string_view url, const protocol::PinnedId& id,
                                                const FoundNetwork* known = nullptr);

}  // namespace zef::client
