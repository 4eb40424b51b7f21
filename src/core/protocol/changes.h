// What healers exchange to find the requests that their validator lacks (docs/internals/healing.md, rules H1, H2 and H4).
// The order of fields is part of the wire format. Pure.
#pragma once

#include "protocol/signing.h"

namespace zef::protocol {

// An account's *stamp* is its shard's count of executed requests just after the account's last one (H1).
struct ShardCursor {
  ShardId shard;
  std::uint64_t since = 0;   // only accounts with a higher stamp are wanted
  std::optional<Uid> after;  // the `more_after` of the previous page
  static constexpr auto fields = codec::fields<&ShardCursor::shard, &ShardCursor::since, &ShardCursor::after>;
};
// Lists the accounts that have executed a request since the cursors, including closed ones. The response is
// ChangesPages. It covers at least one of the shards, so query again for the others.
struct QueryChanges {
  FixedBytes<struct QueryNonceTag, 16> nonce;
  codec::Bounded<ShardCursor, 1, shard_count> cursors;
  static constexpr auto fields = codec::fields<&QueryChanges::nonce, &QueryChanges::cursors>;
};
[[nodiscard]] inline Hash hash_of(const QueryChanges& query) { return crypto::sha256(codec::encode(query)); }

struct ChangedAccount {
  Uid account;
  SequenceNumber next;
  friend bool operator==(const ChangedAccount&, const ChangedAccount&) = default;
  static constexpr auto fields = codec::fields<&ChangedAccount::account, &ChangedAccount::next>;
};
struct ShardChanges {
  ShardId shard;
  std::uint64_t count = 0;               // of the requests that the shard has executed
  std::vector<ChangedAccount> accounts;  // in ascending order
  std::optional<Uid> more_after;         // Empty if this is the shard's last page.
  static constexpr auto fields =
      codec::fields<&ShardChanges::shard, &ShardChanges::count, &ShardChanges::accounts, &ShardChanges::more_after>;
};
// One worker's part of the response.
struct ChangesPage {
  Hash query;  // its hash, which covers the nonce and the cursors
  codec::Bounded<ShardChanges, 0, shard_count> shards;
  static constexpr auto fields = codec::fields<&ChangesPage::query, &ChangesPage::shards>;
};
template <>
inline constexpr std::string_view signing_domain<ChangesPage> = "ChangesPage";

// Pages are signed, because a recovering validator has the address and the index of its predecessor.
struct SignedChangesPage {
  ChangesPage page;
  BatchSignature signature;  // by the validator, over `page`
  static constexpr auto fields = codec::fields<&SignedChangesPage::page, &SignedChangesPage::signature>;
};
struct ChangesPages {
  codec::Bounded<SignedChangesPage, 0, shard_count> pages;
  static constexpr auto fields = codec::fields<&ChangesPages::pages>;
};

// A validator's statement that the bearer is its healer. It only selects a budget at one recipient, for a while (H4).
struct Introduction {
  PublicKey sender;
  PublicKey recipient;
  std::uint64_t time_ms = 0;  // Unix time
  static constexpr auto fields = codec::fields<&Introduction::sender, &Introduction::recipient, &Introduction::time_ms>;
};
template <>
inline constexpr std::string_view signing_domain<Introduction> = "Introduction";
// The most by which `time_ms` may differ from the recipient's clock.
inline constexpr std::uint64_t introduction_lasts_ms = 3'600'000;

struct Credential {
  Introduction introduction;
  BatchSignature signature;  // by the sender, over `introduction`
  static constexpr auto fields = codec::fields<&Credential::introduction, &Credential::signature>;
};

}  // namespace zef::protocol
