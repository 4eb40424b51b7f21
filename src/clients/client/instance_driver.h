// An instance is the one-shot consensus that decides a swap or a settlement (docs/reference/protocol.md, sections 6 and
// 7). InstanceDriver acts for its participants: it reads the instance, collects Lock certificates and leads it to a
// decision. It holds no keys and keeps no progress between calls, so a repeated call with the same keys resumes from
// the network's state. Wallet (wallet/wallet.h) adds keys and storage.
//
// The driver trusts only verified certificates; reported rounds and votes merely select the next step. If a quorum is
// reachable, drive() reaches a decision whatever other participants do. It broadcasts the highest PreCommit
// certificate, proposes when its account may, and otherwise ends the round with a Timeout certificate (L5).
//
// Use a driver only on the executor's thread. Tasks must not outlive it, and it must not outlive the quorum driver.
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
  Proof start;  // the proof of the request that started the instance
  StartInstance terms;
  std::vector<std::optional<Certificate>> locks;  // the known Lock certificates, by participant index
  std::optional<Certificate> precommit;           // the PreCommit certificate of the highest round seen
  std::optional<Certificate> decided;             // the Commit certificate; empty if none is known
  // By participant index, if the committee has retired with the Commit certificate, and every account has executed a
  // request that a confirmation can have. Otherwise empty. Owners who change their keys leave the same trace as a swap.
  std::vector<Request> executed{};
  // A validator's last report. It is unverified, so only progress depends on it, never safety.
  struct Position {
    Round round;
    std::optional<Decision> voted;  // the decision that the validator voted for in that round
  };
  std::map<ValidatorIndex, Position> positions;

  [[nodiscard]] bool all_locked() const;
  // Returns the decision. Empty if `decided` is.
  [[nodiscard]] std::optional<Decision> decision() const;
  // Returns the account's participant index. Empty if the account does not take part.
  [[nodiscard]] std::optional<std::size_t> index_of(const Uid& account) const;
  // Returns the highest round that more than f weight has reached.
  [[nodiscard]] Round round(const Network& network) const;
};

// Returns the proof of the request that the decision executes in place of participant `index`'s lock. It consists of
// the Commit certificate and, after an abort, the account's Lock certificate. Empty if the instance is undecided, or is
// aborted and that Lock certificate is unknown.
[[nodiscard]] std::optional<Proof> decided_proof(const InstanceView& view, std::size_t index);
// Returns the index of the account that participant `index` receives when a swap is confirmed.
[[nodiscard]] std::size_t received_index(const StartInstance& terms, std::size_t index);

enum class DesiredDecision { confirm, abort };

// A locked account, and the delegate key that its lock authorises to act for it in the instance.
struct Delegate {
  Uid account;
  const crypto::SigningKey* key = nullptr;
};

// Signs the proposals and timeouts with which a committee member ends an instance (E9).
struct MemberSigner {
  using Remote = std::function<Task<Result<BatchSignature>>(std::variant<Proposal, AskedTimeout>)>;
  // NOLINTNEXTLINE(google-explicit-constructor): the key must outlive the signer
  MemberSigner(const crypto::SigningKey& key_in) : public_key(key_in.public_key()), key(&key_in) {}
  // For a key that another process holds.
  MemberSigner(PublicKey public_key_in, Remote remote_in) : public_key(public_key_in), remote(std::move(remote_in)) {}

  PublicKey public_key;
  const crypto::SigningKey* key = nullptr;
  Remote remote;
};

class InstanceDriver {
 public:
  explicit InstanceDriver(QuorumDriver& quorum);
  ~InstanceDriver();
  InstanceDriver(const InstanceDriver&) = delete;
  InstanceDriver& operator=(const InstanceDriver&) = delete;

  // Returns a verified proof of the request that started the instance. Fails with `not_found` if no reachable validator
  // has one, or if the UID is not an instance. The calls below that take a UID can fail in the same way.
  [[nodiscard]] Task<Outcome<Proof>> start_proof(Uid instance);
  // Reads the instance from all validators. Fails with `unavailable` if no quorum responds and no decision is found. A
  // validator that does not know the instance counts as responding.
  [[nodiscard]] Task<Outcome<InstanceView>> query(Uid instance);
  // Collects the Lock certificate for an order, which must be a LockInto and carry the proof of the instance's start.
  // Fails as QuorumDriver::submit() does.
  [[nodiscard]] Task<Outcome<Certificate>> lock(RequestOrder order);
  // Broadcasts Lock certificates, which creates the instance at validators that do not know it. Returns once a quorum
  // has responded, and continues in the background. Fails with `unavailable` if no quorum responds.
  [[nodiscard]] Task<Outcome<void>> show_locks(Uid instance, std::vector<Certificate> locks);

  // Leads the instance to a decision, which may differ from `desired`. `delegates` must have at least one entry, and
  // `locks` the Lock certificate of each (`invalid` otherwise); validators need not have seen them. Returns a decided
  // view once the decision is broadcast. After `time`, it fails with `unavailable` and names what is missing. The call
  // is idempotent.
  [[nodiscard]] Task<Outcome<InstanceView>> drive(Uid instance, std::vector<Delegate> delegates,
                                                  std::vector<Certificate> locks, DesiredDecision desired,
                                                  Duration time);

  // Ends an undecided instance of an earlier epoch. `member` must be the key of a validator of that epoch or the newest
  // one (`invalid` otherwise). The instance is aborted unless a quorum may have confirmed it
  // (docs/reference/epoch-rules.md, E9). While rounds advance, the call continues until the member has had a round of
  // its own. It fails with `unavailable` if a round is overdue by `time`.
  [[nodiscard]] Task<Outcome<InstanceView>> end(Uid instance, MemberSigner member, Duration time);

  // Executes the decision on all accounts whose locks are known, since their owners may be offline. Returns the number
  // of accounts on which a quorum has executed it within `time`.
  [[nodiscard]] Task<std::size_t> execute_all(InstanceView decided, Duration time);

  struct Impl;

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace zef::client
