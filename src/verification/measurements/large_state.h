// Millions of accounts for a benchmark, written straight into a new store as tables and checkpoints, and transfers between
// them. The accounts have no history, and their money is not part of the supply, so no audit would accept them.
//
// Thread rule: one executor.
#pragma once

#include <unordered_map>

#include "measurements/made_transfers.h"
#include "shard/row.h"
#include "store/object_store.h"

namespace zef::measurements {

class LargeState {
 public:
  // `voters`: as in MadeTransfers::Keys. The network and the genesis must outlive it.
  LargeState(const protocol::Network& network, const protocol::Genesis& genesis, std::vector<crypto::SigningKey> voters,
             std::uint32_t accounts);

  struct Target {
    Executor& executor;
    Rng& rng;
    store::ObjectStore& store;   // of validator 0, for the workers w0 and w1
    store::ObjectStore& tables;  // may be the same
    std::function<void(std::size_t shards)> progress;
  };
  // Returns the size of the tables.
  Task<Result<std::uint64_t>> write(Target target) const;

  [[nodiscard]] static protocol::Uid uid(std::uint32_t account) {
    return protocol::Uid().child(protocol::SequenceNumber(account));
  }
  // One to two million accounts can pay, evenly spread; all of them if there are fewer. Successive ones lie far apart.
  [[nodiscard]] std::uint32_t payer(std::uint64_t number) const;
  [[nodiscard]] std::uint32_t random_account();
  // At least one account of every block.
  [[nodiscard]] std::vector<std::uint32_t> sample() const;
  // The next transfer of each payer, to its recipient.
  [[nodiscard]] MadeTransfers::Part transfers(std::span<const std::pair<std::uint32_t, std::uint32_t>> pairs);

 private:
  [[nodiscard]] const crypto::SigningKey& key_of(std::uint32_t payer) const {
    return keys_[payer / stride_ % keys_.size()];
  }
  [[nodiscard]] protocol::PublicKey owner_of(std::uint32_t account) const;
  [[nodiscard]] std::vector<shard::Row> rows_of(protocol::ShardId id) const;
  Task<Result<Bytes>> write_shard(const Target& target, protocol::ShardId id, std::uint64_t& bytes) const;

  const protocol::Network& network_;
  const protocol::Genesis& genesis_;
  MadeTransfers certifier_;
  std::uint32_t accounts_;
  std::uint32_t stride_;  // between payers
  std::uint64_t draws_ = 0;
  std::vector<crypto::SigningKey> keys_;
  std::vector<std::vector<std::uint32_t>> by_shard_{protocol::shard_count}, by_owner_{protocol::shard_count};
  std::vector<std::vector<std::uint32_t>> entries_sent_;  // by source and destination
  std::unordered_map<std::uint32_t, TransferChain> chains_;
};

}  // namespace zef::measurements
