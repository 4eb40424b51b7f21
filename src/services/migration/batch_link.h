// Queries about many accounts of one shard, for catch-ups and sweeps. Responses are not verified here.
//
// Thread rule: the executor's thread. The driver and the connections outlive the links, and the links their tasks.
#pragma once

#include <map>

#include "client/quorum_driver.h"

namespace zef::migration {

using namespace client;

class Credentials;

// Where a catch-up reads proofs. It need not be honest.
class HistorySource {
 public:
  virtual ~HistorySource() = default;
  // As QueryHistories, with at most batch_queries_max accounts. Returns within a bounded time.
  [[nodiscard]] virtual Task<Result<std::vector<Proof>>> read(ShardId shard, std::vector<HistoryCursor> accounts) = 0;
};

using OnAvoided = std::function<void(const HistorySource&, const std::string& why)>;

// How long to wait for a quorum's responses to a batch. An overloaded validator can take minutes.
inline constexpr Duration batch_time_max = std::chrono::minutes(10);

// Any number of queries, encoded once for all validators.
struct Batch {
  Batch(ShardId shard_in, std::vector<BatchedQuery> queries_in);
  ShardId shard;
  std::vector<BatchedQuery> queries;
  std::vector<Bytes> encoded;
};

// The shards in an order in which successive ones lie far apart, and so belong to different workers.
[[nodiscard]] ShardId spread_shard(std::size_t position);

class BatchLink final : public HistorySource {
 public:
  // `credentials`: those of a healer, or null.
  BatchLink(QuorumDriver& quorum, ValidatorConnection& validator, Credentials* credentials = nullptr)
      : quorum_(quorum), validator_(validator), credentials_(credentials) {}

  [[nodiscard]] ValidatorConnection& validator() const { return validator_; }
  // One response for each query. Waits out an overload for as long as the validator makes progress. The batch must
  // outlive the task. Errors: unavailable.
  [[nodiscard]] Task<Result<std::vector<BatchedAnswer>>> ask(const Batch& batch);
  [[nodiscard]] Task<Result<std::vector<Proof>>> read(ShardId shard, std::vector<HistoryCursor> accounts) override;
  // One page of changes for each of some of the cursors, at least one. Their signatures, shards and order are verified.
  // Nothing verifies the pages of a validator whose key is unknown, which zeros stand for.
  // Errors: unavailable; refused (the validator's release lacks the query); corrupt (the response is invalid).
  [[nodiscard]] Task<Result<std::vector<ShardChanges>>> read_changes(std::vector<ShardCursor> cursors);
  // Sends the query with the credential, if there is one. Waits out a spent budget for up to `operation_time_max`.
  // `timeout` applies to each attempt.
  [[nodiscard]] Task<Result<Answer>> ask_bulk(BulkQuery query, Duration timeout);

  // Whether this validator has signed the value.
  template <class T>
  [[nodiscard]] bool has_signed(const T& value, const BatchSignature& signature) {
    return verify_signed(quorum_.network(), roots_, validator_.info().public_key, value, signature);
  }

 private:
  using Answers = std::vector<BatchedAnswer>;
  Task<Result<Answers>> ask_part(const Batch& batch, std::vector<std::size_t> positions);
  Task<std::optional<Credential>> credential();
  [[nodiscard]] std::unexpected<Error> failure(const Result<Answer>& answer) const;

  QuorumDriver& quorum_;
  ValidatorConnection& validator_;
  Credentials* credentials_;
  crypto::RootCache roots_{256};
  MonotonicTime progressed_{};
};

// One link for each connection.
class BatchLinks {
 public:
  explicit BatchLinks(QuorumDriver& quorum, Credentials* credentials = nullptr)
      : quorum_(quorum), credentials_(credentials) {}

  [[nodiscard]] QuorumDriver& quorum() const { return quorum_; }
  [[nodiscard]] BatchLink& to(ValidatorConnection& validator) {
    return links_.try_emplace(&validator, quorum_, validator, credentials_).first->second;
  }
  // The validators with weight, by index.
  [[nodiscard]] std::vector<BatchLink*> members(Epoch epoch);

 private:
  QuorumDriver& quorum_;
  Credentials* credentials_;
  std::map<const ValidatorConnection*, BatchLink> links_;
};

}  // namespace zef::migration
