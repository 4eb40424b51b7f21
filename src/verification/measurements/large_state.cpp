#include "measurements/large_state.h"

#include "base/keyed_hash.h"
#include "demo/direct_orders.h"
#include "ledger/checkpoints/checkpoint.h"
#include "ledger/identity/store_id.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/fencing.h"
#include "localnet/network_directory.h"
#include "protocol/owned_pages.h"
#include "shard/synthetic.h"
#include "tables/compaction.h"

namespace zef::measurements {

using namespace demo;

namespace {

using namespace protocol;

constexpr Balance synthetic_balance = 1'000'000'000;
constexpr std::uint32_t payer_keys = 10'000;

std::uint64_t scrambled(std::uint64_t number, std::uint64_t purpose) {
  KeyedHash hash;
  hash.add(number);
  hash.add(purpose);
  return hash.finish();
}

template <class Value>
Value scrambled_bytes(std::uint64_t number, std::uint64_t purpose) {
  Value value;
  for (std::size_t at = 0; at < Value::size; at += 8) {
    const std::uint64_t word = scrambled(number, purpose + at);
    std::memcpy(value.bytes.data() + at, &word, sizeof word);
  }
  return value;
}

Hash first_head(std::uint32_t account) { return scrambled_bytes<Hash>(account, 1); }

}  // namespace

LargeState::LargeState(const Network& network, const Genesis& genesis, std::vector<crypto::SigningKey> voters,
                       std::uint32_t accounts)
    : network_(network),
      genesis_(genesis),
      certifier_(network, {{}, std::move(voters)}, 64),
      accounts_(accounts),
      stride_(std::max(accounts / 1'000'000, 1U)),
      entries_sent_(shard_count, std::vector<std::uint32_t>(shard_count)) {
  for (std::uint32_t i = 0; i < payer_keys; ++i) keys_.push_back(localnet::derive_account_key(network.id.view(), i));
  for (std::uint32_t account = 0; account < accounts; ++account) {
    const std::size_t own = shard_of(uid(account)).value(), owners = shard::shard_of_owner(owner_of(account)).value();
    by_shard_[own].push_back(account);
    by_owner_[owners].push_back(account);
    ++entries_sent_[own][owners];
  }
}

PublicKey LargeState::owner_of(std::uint32_t account) const {
  return account % stride_ == 0 ? key_of(account).public_key() : scrambled_bytes<PublicKey>(account, 0);
}

std::uint32_t LargeState::payer(std::uint64_t number) const {
  constexpr std::uint64_t prime = 2'654'435'761;
  return static_cast<std::uint32_t>(number * prime % (accounts_ / stride_)) * stride_;
}

std::uint32_t LargeState::random_account() { return static_cast<std::uint32_t>(scrambled(++draws_, 2) % accounts_); }

std::vector<std::uint32_t> LargeState::sample() const {
  const std::size_t step = tables::CompactionOptions{}.block_bytes / 160;
  std::vector<std::uint32_t> chosen;
  for (const auto& accounts : by_shard_) {
    for (std::size_t i = 0; i < accounts.size(); i += step) chosen.push_back(accounts[i]);
    if (!accounts.empty()) chosen.push_back(accounts.back());
  }
  return chosen;
}

MadeTransfers::Part LargeState::transfers(std::span<const std::pair<std::uint32_t, std::uint32_t>> pairs) {
  std::vector<Release> releases;
  for (const auto& [from, to] : pairs) {
    TransferChain& chain = chains_.try_emplace(from, TransferChain{first_head(from)}).first->second;
    releases.push_back(sign_attempt(network_, key_of(from), chain.pay(network_, uid(from), uid(to))));
  }
  return certifier_.complete(std::move(releases));
}

std::vector<shard::Row> LargeState::rows_of(ShardId id) const {
  std::vector<shard::Row> rows;
  for (const std::uint32_t account : by_shard_[id.value()])
    rows.push_back(shard::synthetic_row(uid(account), owner_of(account), synthetic_balance, first_head(account)));
  const auto entries_from = std::ssize(rows);
  for (const std::uint32_t account : by_owner_[id.value()])
    rows.push_back({shard::owner_key(owner_of(account), {uid(account), magnitude_of(synthetic_balance)}), Bytes(1)});
  std::ranges::sort(rows.begin() + entries_from, rows.end(), {}, &shard::Row::key);
  return rows;
}

// Returns the shard's snapshot.
Task<Result<Bytes>> LargeState::write_shard(const Target& target, ShardId id, std::uint64_t& bytes) const {
  tables::TableReader reader(target.executor, target.tables, 0);
  const std::vector<shard::Row> rows = rows_of(id);
  ZEF_CO_TRY_ASSIGN(auto& list,
                    co_await tables::compact(reader, {id, {.nonce = target.rng.next_u64()}}, nullptr, rows, {}));
  bytes += list.front().bytes();
  const std::size_t count = by_shard_[id.value()].size();
  shard::SyntheticTables cold{std::move(list), count, count * synthetic_balance, entries_sent_[id.value()]};
  for (const auto& sent : entries_sent_) cold.entries_received.push_back(sent[id.value()]);
  shard::Shard fresh(id, network_);
  fresh.apply_genesis(genesis_, shard::genesis_by_shard(genesis_)[id.value()]);
  target.progress(id.value());
  co_return shard::synthetic_snapshot(std::move(fresh), std::move(cold));
}

// Acts as two workers that each take their shards, checkpoint them and stop.
Task<Result<std::uint64_t>> LargeState::write(Target target) const {
  using namespace ledger;
  const std::vector<std::string> names{"w0", "w1"};
  ZEF_CO_TRY(co_await set_up_store(target.store, target.rng, {network_.id, ValidatorIndex(0)}, names));
  std::uint64_t bytes = 0;
  for (const std::string& name : names) {
    const WorkerIdentity self{.id = random_id<WorkerId>(target.rng), .name = name};
    ZEF_CO_TRY_ASSIGN(const auto& owned, co_await begin_worker(target.executor, target.store, target.rng, self));
    for (std::size_t first = 0; first < owned.size(); first += group_size) {
      const auto write_one = [&](std::size_t i) { return write_shard(target, owned[first + i].shard, bytes); };
      ZEF_CO_TRY_ASSIGN(auto& snapshots, co_await gather<Bytes>(target.executor, group_size, 4, write_one));
      const std::size_t group = group_of(owned[first].shard);
      const CheckpointName object{self.id, static_cast<std::uint32_t>(group)};
      std::vector<CheckpointPart> parts;
      std::vector<NewCheckpoint> entries;
      for (std::size_t i = 0; i < group_size; ++i) {
        const auto& [id, entry] = owned[first + i];
        parts.push_back({.shard = id, .epoch = entry.epoch, .whole = true, .state = {pack(std::move(snapshots[i]))}});
        entries.push_back({id, entry.epoch, {}, {object}});
      }
      ZEF_CO_TRY(co_await put_checkpoint(target.executor, target.store, group, object,
                                         store::content(encode_checkpoint(group, object, parts))));
      ZEF_CO_TRY(
          co_await publish_checkpoint(target.executor, target.store, target.rng, self.id, group, std::move(entries)));
    }
    ZEF_CO_TRY(co_await seal_self(target.store, target.rng, self, 0));
  }
  co_return bytes;
}

}  // namespace zef::measurements
