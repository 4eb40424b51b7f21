// Reads the validators' lists of the credits that an account received. The lists are unsigned, so an entry is only a hint
// at a sender and a sequence number: the amount comes from the sender's certificate.
//
// One read() is bounded. It reads all lists concurrently, at most `credit_pages_max` pages of each. It stops reading a list
// at the first entry that no certificate backs, and stops waiting for a slow validator shortly after a quorum has finished.
// A payment that a quorum executed is in the list of an honest member of every quorum, so no validator can hide it.
//
// An honest validator may list a credit that the others can never execute (E7, E11). The reader passes such an entry if a
// quorum of other validators denies it. Should a quorum execute it after all, it includes an honest one of those, whose
// list then gets the entry.
//
// One proof can vouch for 256 requests of a sender. The reader fetches and verifies it once for all the credits in it.
//
// Thread rule: the executor's thread. Tasks must not outlive the reader, nor the reader the driver.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "client/quorum/verdict.h"
#include "client/quorum_driver.h"

namespace zef::client {

inline constexpr std::size_t credit_pages_max = 4;  // per validator and read()
inline constexpr Duration credit_answer_time_max = std::chrono::seconds(2);

// The part of one validator's list that a read() covered.
struct ListPart {
  std::vector<CreditId> passed;  // in list order; each was known or denied, or is in CreditsRead::found
  std::uint64_t position = 0;    // where the next read() starts
  std::uint64_t total = 0;       // the length of the list, according to the validator
  bool answered = false;
  bool more = false;        // the page limit ended the read
  bool unverified = false;  // the entry at `position` has no certificate that could be verified
};

struct FoundCredit {
  ReceivedCredit credit;
  std::shared_ptr<const Proof> proof;  // shared by the credits that it vouches for
};
using FoundCredits = std::map<CreditId, FoundCredit>;

struct CreditsRead {
  FoundCredits found;           // new, verified, and executed by at least one honest validator
  std::vector<ListPart> lists;  // by validator index
  Weight answered = 0;
  bool more = false;  // lists of more than f weight continue
};

// Divides ascending IDs of found credits into runs that share a proof.
[[nodiscard]] std::vector<std::vector<CreditId>> group_by_proof(const FoundCredits& found,
                                                                const std::vector<CreditId>& ids);

class CreditAlerts;

class CreditReader {
 public:
  using Known = std::function<bool(const CreditId&)>;

  // Reads from the committee of `epoch`. A validator that keeps the reader waiting for longer than `timeout` after a
  // quorum is not awaited again.
  CreditReader(QuorumDriver& quorum, Epoch epoch, Duration timeout, CreditAlerts* alerts = nullptr);

  // `positions` has one entry per validator. No certificate is fetched for a credit that is `known`.
  [[nodiscard]] Task<CreditsRead> read(Uid account, std::vector<std::uint64_t> positions, Known known);

 private:
  struct Reading;
  Task<void> read_list(Reading& reading, std::size_t validator);
  Task<bool> pass_page(Reading& reading, ListPart& list, std::vector<ReceivedCredit> page);
  std::vector<ReceivedCredit> choose_lookups(Reading& reading, std::span<const ReceivedCredit> hints);
  bool take_proven(Reading& reading, const CreditId& id);
  void note_proof(Reading& reading, const CreditId& id, Proof fetched);
  Task<void> certify(Reading& reading, ReceivedCredit hint);
  Task<void> ask_for_denials(Reading& reading, CreditId id);
  Task<void> execute_credits(Reading& reading, std::vector<CreditId> ids, std::set<CreditId>& unexecuted);
  Task<void> wait_for_lists(Reading& reading);
  Task<void> keep_executed(Reading& reading);

  QuorumDriver& quorum_;
  QuorumDriver& members_;
  Duration timeout_;
  CreditAlerts* alerts_;  // may have fetched a certificate already
  std::set<std::size_t> slow_;
  std::map<Uid, FoundCredits> proven_;  // by recipient: in a fetched proof, and not met in a list yet
  std::size_t proven_bytes_ = 0;        // of the proofs that were added since it was last emptied
};

}  // namespace zef::client
