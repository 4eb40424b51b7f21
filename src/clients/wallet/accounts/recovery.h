// Finds the accounts of a recovery phrase in a network, for a wallet that knows nothing but the phrase.
//
// It begins with the genesis accounts whose keys follow from the phrase, and walks through certified histories: of
// every account that belongs to the phrase or once did, each account that it opened for a key of the phrase, and each
// that came to such a key by a swap. The validators' owner indexes add the accounts that others opened for the phrase or
// gave to it. An account that the index omits must be named, or all accounts searched.
// No index lists the shared accounts of a member, so those that the walk does not reach must be named too.
//
// Thread rule: the executor's thread.
#pragma once

#include <functional>
#include <set>
#include <vector>

#include "client/account_driver.h"
#include "client/owned_accounts.h"
#include "wallet/file/phrase_keys.h"

namespace zef::wallet {

using namespace client;  // chains, operations and what becomes of them

struct RecoveryOptions {
  KeyNumber gap = usual_key_gap;
  std::vector<Uid> accounts;  // to be examined too
  bool everywhere = false;    // all accounts of the network
  std::function<void(std::uint64_t looked_at, std::uint64_t known)> progress;
  bool all = false;  // without the limit on nearly empty accounts (wallet/accounts/discovery.h)
};

struct Recovery {
  struct Account {
    ChainState chain;  // to be synchronised
    KeyNumber number;  // of its owner's key, or of the highest member key
    std::optional<Group> group{};
  };
  std::vector<Account> accounts;  // that belong to the phrase, by their numbers
  std::vector<Uid> gone;          // that once did, and are closed or have another owner
  std::set<Uid> cheque_writers;   // the parents of the phrase's stubs (cheque_stubs.h)
  std::vector<Uid> not_open;      // that were named, or opened a moment ago, and that no quorum knows
  std::uint64_t looked_at = 0;
  Coverage coverage = Coverage::complete;  // of the owner indexes
  std::size_t left_out = 0;                // nearly empty accounts beyond the limit per key
  bool truncated = false;                  // a key owns further accounts, none richer than those that were examined
};

// Of an open account, as validators report it. Not synced: a key that comes from elsewhere may have signed already.
[[nodiscard]] ChainState unsynced_chain(const Uid& account, const AccountSummary& summary);

// Fails if no quorum responds about an account, so that an outage cannot leave the wallet incomplete.
[[nodiscard]] Task<Outcome<Recovery>> recover(QuorumDriver& quorum, const Genesis& genesis, const PhraseKeys& keys,
                                              RecoveryOptions options);

}  // namespace zef::wallet
