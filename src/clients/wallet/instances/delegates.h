// Which key may act for a locked account. Only a lock's delegate can free the account (L3, L5), so it must be a key without
// which the account cannot sign: a sole owner's, or a member's in a group that needs all its members. Any party that
// can sign for the account can then also free it.
#pragma once

#include <fmt/core.h>

#include "client/quorum_driver.h"
#include "protocol/group.h"

namespace zef::wallet {

// Fails with `invalid` if no key may be the delegate of an account that this group owns.
[[nodiscard]] inline client::Outcome<void> check_lockable(const protocol::Uid& account, const protocol::Group& owner) {
  if (owner.threshold == owner.keys.size()) return {};
  return client::failed(
      client::FailureKind::invalid,
      fmt::format("account {} is shared {} of {} and cannot be locked, because one absent member "
                  "could then block it; pay its part to an account with one owner, and settle from there",
                  account.text(), owner.threshold, owner.keys.size()));
}

// Fails with `invalid` unless this key may be the delegate. A sole owner counts as a group of one.
[[nodiscard]] inline client::Outcome<void> check_delegate(const protocol::Uid& account, const protocol::Group& owner,
                                                          const protocol::PublicKey& delegate) {
  ZEF_TRY(check_lockable(account, owner));
  if (protocol::member_index(owner, delegate)) return {};
  return client::failed(
      client::FailureKind::invalid,
      fmt::format("only key {} could unlock account {}, and it is no owner's key", delegate.hex(), account.text()));
}

}  // namespace zef::wallet
