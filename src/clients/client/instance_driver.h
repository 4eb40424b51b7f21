// Drives a one-shot consensus instance for its participants (docs/reference/protocol.md, sections 6 and 7): reads it,
// collects Lock certificates and leads it to a decision. It holds no keys and keeps no progress between calls, so a
// repeated call with the same keys resumes from the network's state (wallet.h).
//
// Only verified certificates are trusted; reported rounds and votes merely select the next step. If a quorum is
// reachable, drive() reaches a decision whatever other participants do. It broadcasts the highest PreCommit
// certificate, proposes when its account may, and otherwise ends the round with a Timeout certificate (L5).
//
// Thread rule: the executor's thread. Tasks must not outlive this driver, nor this driver the quorum driver.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "client/quorum_driver.h"
#include "crypto/keys.h"

namespace zef::client {

// An instance's verified certificates, and the positions that validators report.
struct InstanceView {
  Uid instance;
  Proof start;  // vouches for the request that started it
  StartInstance terms;
  std::vector<std::optional<Certificate>> locks;  // Lock certificates by participant index
  std::optional<Certificate> precommit;           // of the highest round seen
  std::optional<Certificate> decided;             // the Commit certificate
  // A validator's last report. Only liveness depends on it.
  struct Position {
    Round round;
    std::optional<Decision> voted;  // in that round
  };
  std::map<ValidatorIndex, Position> positions;

  [[nodiscard]] bool all_locked() const;
  [[nodiscard]] std::optional<Decision> decision() const;
  // The account's participant index, if it takes part.
  [[nodiscard]] std::optional<std::size_t> index_of(const Uid& account) const;
  [[nodiscard]] auto place_of(const Uid& account) const { return index_of(account); }  // the released name
  // The round that more than f weight has reached.
  [[nodiscard]] Round round(const Network& network) const;
};

// The request that a decision executes in place of a lock, with its proof: Commit(Confirmed), or Commit(Aborted) with
// the account's Lock certificate. Nothing while undecided, or aborted without a known lock of that account.
[[nodiscard]] std::optional<Proof> decided_proof(const InstanceView& view, std::size_t index);
// The index of the account that participant `index` receives when a swap is confirmed.
[[nodiscard]] std::size_t received_index(const StartInstance& terms, std::size_t index);

enum class DesiredDecision { confirm, abort };

// The right to act for one account of an instance: its delegate key.
struct Delegate {
  Uid account;
  const crypto::SigningKey* key = nullptr;
};

class InstanceDriver {
 public:
  explicit InstanceDriver(QuorumDriver& quorum);
  ~InstanceDriver();
  InstanceDriver(const InstanceDriver&) = delete;
  InstanceDriver& operator=(const InstanceDriver&) = delete;

  // A verified proof of the creator's request that starts the instance. not_found: no reachable validator has one.
  [[nodiscard]] Task<Outcome<Proof>> start_proof(Uid instance);
  // Queries all validators. unavailable: no quorum responds. A response that the instance is unknown counts.
  [[nodiscard]] Task<Outcome<InstanceView>> query(Uid instance);
  // A Lock certificate for this order of LockInto, which carries the start's proof.
  [[nodiscard]] Task<Outcome<Certificate>> lock(RequestOrder order);
  // Broadcasts Lock certificates, which creates the instance where it is unknown. Returns once a quorum has them, and
  // continues in the background.
  [[nodiscard]] Task<Outcome<void>> show_locks(Uid instance, std::vector<Certificate> locks);

  // Leads the instance to a decision for one or more locked accounts. Validators need not have seen `locks`, their
  // certificates. Returns a decided view once the decision is broadcast. After `time`, fails with `unavailable` and
  // names what is missing. Idempotent.
  [[nodiscard]] Task<Outcome<InstanceView>> drive(Uid instance, std::vector<Delegate> delegates,
                                                  std::vector<Certificate> locks, DesiredDecision desired,
                                                  Duration time);

  // Ends an undecided instance of an earlier epoch, with the key of a validator of that epoch or the newest one. Aborts
  // it unless a quorum may have confirmed it (docs/reference/epoch-rules.md). While rounds advance, the call continues
  // until the member has had a round of its own; `time` is how long one round may be overdue.
  [[nodiscard]] Task<Outcome<InstanceView>> end(Uid instance, const crypto::SigningKey& member, Duration time);

  // Executes the decision on all accounts whose locks are known, since their owners may be offline. Returns the number
  // of accounts on which a quorum has executed it within `time`.
  [[nodiscard]] Task<std::size_t> execute_all(InstanceView decided, Duration time);

  struct Impl;

 private:
  std::unique_ptr<Impl> impl_;
};

// Released names.
using Wish = DesiredDecision;
[[nodiscard]] inline std::size_t received_place(const StartInstance& terms, std::size_t index) {
  return received_index(terms, index);
}

}  // namespace zef::client
