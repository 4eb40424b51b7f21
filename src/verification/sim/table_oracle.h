// Replays one validator's durable records twice: as they are, and into shards that never cool. Every fetched row, every
// working row and every table must agree with the second replay. It reads tables without the product's index or scan.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>

#include "shard/shard.h"
#include "sim/journal.h"

namespace zef::sim {

class TableOracle {
 public:
  TableOracle(std::string name, const protocol::Genesis& genesis, const protocol::Network& rules, Journal& journal)
      : name_(std::move(name)), genesis_(genesis), rules_(rules), journal_(journal) {}

  void created(const std::string& key, ByteView bytes);
  void take(protocol::ShardId id, const shard::Record& record);

  // Whether a shard that never cools leaves the record out.
  [[nodiscard]] static bool skips(const shard::Record& record) {
    return std::holds_alternative<shard::Fetched>(record) || std::holds_alternative<shard::Cooled>(record) ||
           shard::is_hand_over(record);
  }

 private:
  using Rows = std::map<std::string, Bytes>;
  struct Twins {
    shard::Shard cooling;
    shard::Shard whole;
    Rows cold{};
  };
  Twins& twins_of(protocol::ShardId id);
  void read_tables(Twins& twins);
  void compare(const Twins& twins);
  void check_owner_entries(const Twins& twins);
  void violation(const Twins& twins, std::string_view what);

  std::string name_;
  const protocol::Genesis& genesis_;
  const protocol::Network& rules_;
  Journal& journal_;
  std::vector<std::vector<std::uint64_t>> genesis_accounts_ = shard::genesis_by_shard(genesis_);
  std::map<std::string, Bytes> objects_;  // as they were first stored
  std::map<protocol::ShardId, Twins> shards_;
};

}  // namespace zef::sim
