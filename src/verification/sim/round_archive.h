// All that an adversary knows of accounts' rounds (rules P): attempts, secrets, votes and locks. It combines them into
// every query that they allow, and adds the votes of its accomplices. It holds no owner's key.
//
// Thread rule: the simulation's thread.
#pragma once

#include <deque>
#include <map>
#include <vector>

#include "protocol/verification.h"
#include "sim/committees.h"
#include "sim/generator.h"
#include "sim/hostile_client.h"

namespace zef::sim {

class RoundArchive {
 public:
  using Accomplices = std::vector<Keyring::Seat>;  // Byzantine validators
  // The rules outlive it.
  RoundArchive(const protocol::Network& rules, Accomplices accomplices, SimRng rng)
      : rules_(rules), accomplices_(std::move(accomplices)), rng_(rng) {}

  void add(const protocol::RoundOrder& order);
  void add(const protocol::Secret& secret) { secrets_.emplace(protocol::commitment_to(secret), secret); }
  void add(const protocol::Release& release);
  // Takes the votes and locks in these responses. Returns the releases and proofs that the votes have made possible. A
  // release has a guessed secret if the true one is unknown.
  [[nodiscard]] std::vector<protocol::Query> learn(const HostileClient::Answers& answers);

  // The order with no certificate, or with one of its request, or now and then with one of a rival.
  [[nodiscard]] protocol::SubmitAttempt attempt_with(const protocol::RoundOrder& order);
  // One of the account's latest attempts, or a release of it. Empty if none is known.
  [[nodiscard]] std::optional<protocol::Query> some_replay(const protocol::Uid& account);

 private:
  using Signatures = std::map<protocol::ValidatorIndex, protocol::BatchSignature>;
  // Adds the accomplices' votes. Returns the certificate's votes, or nothing without a quorum.
  template <class Voted>
  [[nodiscard]] std::optional<decltype(protocol::Certificate::votes)> quorum_for(const Voted& voted,
                                                                                 protocol::Epoch epoch);
  void add(const protocol::RoundCertificate& certificate);
  [[nodiscard]] bool is_valid(const protocol::SignedRoundVote& vote);
  [[nodiscard]] protocol::Release release_of(const protocol::RoundOrder& order,
                                             const protocol::RoundCertificate& certificate) const;

  const protocol::Network& rules_;
  Accomplices accomplices_;
  SimRng rng_;
  protocol::RootCaches caches_{crypto::RootCache(512), crypto::RootCache(16)};
  std::map<Bytes, protocol::RoundOrder> orders_;  // by encoded attempt
  std::map<protocol::Uid, std::deque<const protocol::RoundOrder*>> latest_;
  std::map<protocol::Hash, protocol::Secret> secrets_;                              // by commitment
  std::map<Bytes, Signatures> votes_;                                               // by signed message
  std::map<protocol::Hash, std::vector<protocol::RoundCertificate>> certificates_;  // by request
};

// Sends the query, and then each query that its responses make possible, to random validators. Each validator is left out
// with the chance `omitted`, in millionths. Returns the last proof that it has made.
Task<std::optional<protocol::Proof>> pursue(HostileClient& client, RoundArchive& archive, const Committees& committees,
                                            protocol::Query query, std::uint64_t omitted, SimRng rng);

// A query with the standings of some members among these responses: all, just a quorum, or too few. It mostly attaches
// their highest lock, and otherwise another one or none. Empty if there is no standing for this epoch.
[[nodiscard]] std::optional<protocol::Query> some_standings(const protocol::Network& rules, protocol::Epoch epoch,
                                                            const HostileClient::Answers& answers, SimRng& rng);

}  // namespace zef::sim
