// Catches up a new or lagging validator from another's public books, by submitting the proofs that it lacks as a wallet
// would. The validator verifies each proof, so the source need not be trusted, and it keeps serving meanwhile.
//
// Use one follower for each source, so that nothing kept from a dishonest source can spoil what an honest one offers.
//
// Thread rule: one executor. One call at a time.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "audit/block_reader.h"
#include "base/executor.h"
#include "protocol/genesis.h"

namespace zef::audit {

class Follower {
 public:
  // Submits a proof to the lagging validator. Fails if there is no response.
  using Submit = std::function<Task<Result<protocol::Answer>>(protocol::Proof)>;
  struct Parts {
    Executor& executor;
    const protocol::Network& network;
    Submit submit;
  };
  struct Metrics {
    std::uint64_t books = 0;     // that were read
    std::uint64_t proofs = 0;    // that it was shown
    std::uint64_t accounts = 0;  // that had something new for it
    std::uint64_t waiting = 0;   // accounts that it does not know yet, or of which something is missing
    static constexpr auto fields =
        codec::fields<&Metrics::books, &Metrics::proofs, &Metrics::accounts, &Metrics::waiting>;
  };
  // `waiting_bytes_max`: of operations that are kept in memory until their account is open. Books with more of them are
  // read again.
  static constexpr std::size_t waiting_bytes_usual = 64U << 20;
  explicit Follower(Parts parts, std::size_t waiting_bytes_max = waiting_bytes_usual)
      : parts_(std::move(parts)), waiting_bytes_max_(waiting_bytes_max) {}

  // All that is new in the public bucket of a validator (books/public_files.h). Errors: the bucket cannot be read, or is
  // of another network; the validator does not answer.
  Task<Result<void>> follow(store::ObjectStore& certified);
  [[nodiscard]] const Metrics& metrics() const { return metrics_; }

 private:
  using Executed = std::vector<books::Certified>;
  // What became of an account.
  enum class Step { done, waits };

  Task<Result<void>> read_all(PublicReader& reader, books::Head head);
  Task<Result<void>> read_book(PublicReader& reader, const books::Catalog& catalog, books::PublicBook book);
  Task<Result<void>> catch_up_all(std::map<protocol::Uid, Executed> accounts);
  Task<Result<void>> catch_up_waiting();
  Task<Result<void>> catch_up_or_keep(protocol::Uid account, Executed executed);
  Task<Result<Step>> catch_up(const protocol::Uid& account, const Executed& executed);

  Parts parts_;
  std::set<protocol::Hash> read_;  // books, including the inputs of compacted ones
  struct Waiting {
    Executed executed;
    std::size_t bytes = 0;
  };
  std::map<protocol::Uid, Waiting> waiting_;  // for the operation that opens the account
  std::size_t waiting_bytes_max_;
  std::size_t waiting_bytes_ = 0;
  std::uint64_t left_out_ = 0;  // accounts beyond the memory limit
  Metrics metrics_;
};

}  // namespace zef::audit
