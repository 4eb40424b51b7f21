// The one way to send a validator the history of many accounts: it reads pages of proofs from sources that need not be
// honest, and submits them in batches. The validator verifies them, and keeps the progress. Balances are never copied.
//
// A source that fails, lies or is slow is avoided for a while, and the others take over its accounts.
//
// Thread rule: the executor's thread. Calls may overlap. The links, the sources and the counts outlive it.
#pragma once

#include "migration/batch_link.h"

namespace zef::migration {

// How far one account is to be caught up.
struct HistoryGoal {
  Uid account;
  SequenceNumber end;
  // The validator's last response, unverified. Empty if it lacks the account.
  std::optional<SignedAccountState> known{};
  std::optional<Refusal> refusal{};  // of the last proof that did not advance it
  bool advanced = false;

  [[nodiscard]] bool is_open() const { return known && (known->state.owner || known->state.closed); }
  [[nodiscard]] bool is_reached() const { return is_open() && known->state.next >= end; }
};

// What any number of uploads have done so far.
struct UploadCounts {
  std::uint64_t proofs = 0;    // submitted
  std::uint64_t requests = 0;  // by which accounts have advanced
};

class HistoryUpload {
 public:
  // Others are asked only for what the `preferred` sources do not supply.
  HistoryUpload(BatchLinks& links, ValidatorConnection& target, const std::vector<HistorySource*>& preferred,
                const std::vector<HistorySource*>& others, UploadCounts& counts, OnAvoided on_avoided = {});

  // Goals ascend by account and belong to the shard. Each call fails only if the validator does not respond.
  // Sets `known`.
  [[nodiscard]] Task<Result<void>> read_states(ShardId shard, std::span<HistoryGoal> goals);
  // After read_states(): advances the open accounts until they reach their goals, or no source has more.
  [[nodiscard]] Task<Result<void>> upload(ShardId shard, std::span<HistoryGoal> goals);
  // Waits for as long as the validator's backlog of effects keeps shrinking, since those open accounts. Returns the least
  // backlog, or nothing if it does not respond. A busy member always has some effects in flight.
  [[nodiscard]] Task<std::optional<std::uint64_t>> wait_for_openings();

  // The last failure of any source.
  [[nodiscard]] const std::optional<Error>& source_error() const { return source_error_; }

 private:
  struct Source {
    HistorySource* history;
    bool preferred = false;
    std::size_t reads = 0;  // in progress
    std::uint64_t last_turn = 0;
    MonotonicTime avoided_until{};
    Duration avoided_for{};
  };
  struct Page;
  [[nodiscard]] std::optional<Page> next_page(std::span<HistoryGoal> goals, std::vector<std::vector<bool>>& tried);
  Task<void> read(ShardId shard, Page& page);
  Task<Result<void>> submit(ShardId shard, Page& page);
  Task<bool> learn_from(const Refusal& refusal, Epoch trusted_from);
  void avoid(Source& source, const std::string& why);

  BatchLinks& links_;
  BatchLink& target_;
  UploadCounts& counts_;
  OnAvoided on_avoided_;  // for preferred sources
  std::vector<Source> sources_;
  Epoch trusted_from_ = first_epoch;  // older certificates need testimony (E11)
  std::uint64_t turns_ = 0;
  std::optional<Error> source_error_;
};

}  // namespace zef::migration
