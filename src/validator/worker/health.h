// Detects a worker's faults by observing its work: every signature passes through this class, and every confirmed slot
// is reported to it. check() tests whatever has not succeeded recently. Otherwise the class makes no store request and
// no signature, and only pings an external key (ledger::check_key).
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/task.h"
#include "ledger/external_key.h"
#include "ledger/peer_messages.h"
#include "worker/state/lost_votes.h"

namespace zef::worker {

class HealthWatch final : public ledger::ExternalKey {
 public:
  static constexpr Duration signature_time_max = std::chrono::seconds(3);  // a signer that takes longer hangs
  static constexpr Duration slot_time_max = std::chrono::seconds(5);
  static constexpr Duration ping_period = std::chrono::seconds(2);
  static constexpr Duration check_time_max = std::chrono::seconds(4);

  // All must outlive it. The first two functions may be empty.
  struct Parts {
    Executor& executor;
    Rng& rng;
    const protocol::NetworkId& network;
    const crypto::Signer& key;
    LostVotes& lost_votes;
    std::function<Task<std::string>()> test_store;  // writes; returns the error, or ""
    std::function<std::string()> known_store_error;
    std::function<Duration()> log_writing;  // Wal::writing()
    std::function<std::string()> publication_failure;
  };
  explicit HealthWatch(Parts parts) : parts_(std::move(parts)) {}

  [[nodiscard]] const crypto::PublicKey& public_key() const override { return parts_.key.public_key(); }
  void request(ByteView message, Signed then) const override;
  [[nodiscard]] bool needs_nodes() const override { return external_ != nullptr && external_->needs_nodes(); }
  void request_node(ByteView prefix, const crypto::Hash& left, const crypto::Hash& right, Signed then) const override;
  [[nodiscard]] Task<Result<void>> check_permission(std::optional<ledger::VotePermission> permission) const override {
    return external_ != nullptr ? external_->check_permission(permission) : ExternalKey::check_permission(permission);
  }
  void request_vote(ByteView prefix, const crypto::Hash& leaf, const ledger::VotePermission& permission,
                    Signed then) const override;
  [[nodiscard]] Task<Result<void>> check() const override { return ledger::check_key(parts_.key); }
  [[nodiscard]] ledger::SigningPace pace() const override { return ledger::pace_of(parts_.key); }
  // Counts from this worker's construction, because successive workers may share a key.
  [[nodiscard]] std::uint64_t billed() const override { return ledger::billed_signatures(parts_.key) - billed_before_; }

  // Begins to ping the signer.
  void start();
  // The store has confirmed a slot.
  void wrote();
  // Tests the store and the key, each unless it has worked within `fresh_for` and has no fault. Callers share the tests
  // that are in flight. Returns after `check_time_max` at the latest; a later outcome still counts.
  Task<> check(Duration fresh_for);
  // Signs a batch root over a random leaf, and verifies the signature.
  Task<Result<void>> test_signature();
  [[nodiscard]] std::vector<ledger::peer::WorkerFault> faults() const;

 private:
  // Shared with signature callbacks, which may outlive this object.
  struct Signatures {
    std::multiset<MonotonicTime> asked;  // of those in flight
    std::optional<MonotonicTime> succeeded;
    std::string failure;  // of the last one
  };
  [[nodiscard]] Signed timed(Signed then) const;
  Task<> ping();
  Task<> run_key_test();
  Task<> run_store_test();
  Task<> probe_lost_votes();
  static void begin_test(bool& running);
  void end_test(bool& running);
  [[nodiscard]] std::string key_fault() const;
  [[nodiscard]] std::string store_fault() const;

  Parts parts_;
  const ledger::ExternalKey* external_ = ledger::as_external(parts_.key);
  std::uint64_t billed_before_ = ledger::billed_signatures(parts_.key);
  std::shared_ptr<Signatures> signatures_ = std::make_shared<Signatures>();
  std::string ping_failure_;
  std::string wrong_signature_;  // of the last test: signatures of responses are not verified here
  std::optional<MonotonicTime> wrote_;
  std::string store_failure_;  // of the last test
  std::optional<MonotonicTime> votes_probed_;
  bool testing_key_ = false;
  bool testing_store_ = false;
  bool probing_votes_ = false;
  Event test_ended_{parts_.executor};
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::worker
