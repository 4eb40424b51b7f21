#include "upgrade/history_check.h"

#include <algorithm>

#include "books/book.h"
#include "ledger/objects/objects.h"
#include "shard/snapshot.h"

namespace zef::upgrade {
namespace {

using protocol::ShardId;
using protocol::Uid;

struct Counts {
  std::uint64_t requests = 0;
  std::uint64_t credits = 0;
  friend bool operator==(const Counts&, const Counts&) = default;
};
using AccountCounts = std::map<Uid, Counts>;

// No account of a shard with a history index is cold, so its snapshots list them all.
Result<void> count_in_state(const ledger::CheckpointPart& part, AccountCounts& counts) {
  Bytes state;
  for (const ledger::PackedSection& packed : part.state) {
    ZEF_TRY_ASSIGN(const auto& bytes, ledger::unpack(packed.section, packed.bytes));
    append(state, bytes);
  }
  ZEF_TRY_ASSIGN(const auto& snapshot, ledger::decode_stored<shard::VersionedSnapshot>(state));
  for (const shard::AccountSnapshot& account : snapshot.shard.accounts)
    counts[account.uid] = {account.next.value(), account.received.count};
  return {};
}

// Extends the counts of the accounts in `shards` by the entries that continue them.
Result<void> count_in_book(Bytes bytes, const ledger::BookName& book, const std::set<ShardId>& shards,
                           AccountCounts& counts) {
  ZEF_TRY_ASSIGN(auto& reader, books::BookReader::open(std::move(bytes), book.hash));
  for (;;) {
    ZEF_TRY_ASSIGN(const auto& segment, reader.next_part());
    if (!segment) return {};
    if (!shards.contains(protocol::shard_of(segment->account))) continue;
    Counts& known = counts[segment->account];
    if (!segment->executed.empty() && segment->executed_from.value() <= known.requests)
      known.requests = std::max(known.requests, segment->executed_end().value());
    if (!segment->received.empty() && segment->received_from <= known.credits)
      known.credits = std::max(known.credits, segment->received_end());
  }
}

}  // namespace

Task<Result<void>> check_history(store::ObjectStore& store, std::size_t group, const OldChains& chains) {
  AccountCounts in_states, in_books;
  std::map<std::vector<std::string>, std::set<ShardId>> shards_by_list;  // most shards share their list
  for (const auto& [shard, chain] : chains) {
    for (const ledger::CheckpointPart& part : chain.parts)
      if (const auto counted = count_in_state(part, in_states); !counted)
        co_return with_context(fmt::format("the checkpoint of shard {}", shard.value()), counted.error());
    std::vector<std::string> keys;
    for (const ledger::BookName& book : chain.books) keys.push_back(ledger::book_key(group, book.worker, book.number));
    shards_by_list[keys].insert(shard);
  }
  for (const auto& [keys, shards] : shards_by_list) {
    for (std::size_t i = 0; i < keys.size(); ++i) {
      ZEF_CO_TRY_ASSIGN(auto& bytes, co_await ledger::get_book(store, keys[i], std::nullopt));
      const ledger::BookName& book = chains.at(*shards.begin()).books[i];
      ZEF_CO_TRY(ledger::in_object(keys[i], count_in_book(std::move(bytes), book, shards, in_books)));
    }
  }
  for (const auto& [account, expected] : in_states) {
    if (const Counts found = in_books[account]; found != expected)
      co_return fail(
          ErrorKind::corrupt,
          fmt::format("account {} has {} requests and {} credits, but its stored history has {} and {}. Its checkpoint "
                      "was kept; see docs/incidents/alerts.md#store-damaged",
                      account.text(), expected.requests, expected.credits, found.requests, found.credits));
  }
  co_return Result<void>{};
}

}  // namespace zef::upgrade
