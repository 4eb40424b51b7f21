// State shared by the clients of one simulated network.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/task.h"
#include "crypto/keys.h"
#include "protocol/certificate.h"

namespace zef::sim {

using KeySeed = std::array<std::uint8_t, 32>;

// The remaining operations, the possible recipients, and certificates passed out of band.
struct Workload {
  std::uint64_t operations_left = 0;
  std::uint64_t done = 0;
  std::uint64_t poor = 0;  // skipped for lack of funds
  std::vector<protocol::Uid> book;
  std::optional<protocol::Uid> rewards;  // the reward account that copies of a wallet spend from
  std::vector<protocol::Proof> mail;
  std::vector<protocol::Proof> receipts;  // from the generated client, for the shop
  bool epochs_to_come = false;            // another one will be decided
  protocol::Epoch swept;                  // the newest epoch whose sweep is over
  protocol::Epoch decided;                // the newest one
  // Waits until another epoch is decided. False: none will be.
  [[nodiscard]] Task<bool> await_next_epoch(Executor& executor) const;
  std::map<protocol::PublicKey, crypto::SigningKey> dishonest_delegates;
  protocol::PublicKey add_dishonest_delegate(const KeySeed& seed);
  struct Offer {
    protocol::Uid instance;
    protocol::StartInstance terms;
  };
  std::vector<Offer> offers;
  // The agreement before an instance starts: each invitee reports its account's sequence number, and pauses for a
  // while.
  struct Invitation {
    MonotonicTime until;
    std::optional<protocol::SequenceNumber> answer;
  };
  std::map<protocol::Uid, Invitation> invitations;
  std::vector<protocol::Uid> strangers;  // accounts of attackers that can be invited like others
  // Null: it is not invited, or has already replied.
  Invitation* invitation(const protocol::Uid& account, MonotonicTime now) {
    const auto found = invitations.find(account);
    if (found == invitations.end() || found->second.until < now || found->second.answer) return nullptr;
    return &found->second;
  }
  [[nodiscard]] bool offered(const protocol::Uid& account, protocol::SequenceNumber at) const;
  std::size_t accounts_max = 0;  // no account is opened beyond this
  // Reserves an operation until it is done or returned.
  bool take() {
    if (operations_left == 0) return false;
    --operations_left;
    return true;
  }
  void give_back() { ++operations_left; }
};

}  // namespace zef::sim
