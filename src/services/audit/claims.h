// Published claims: what public heads assert beyond certified requests, until the same source answers it. A request and
// the credit that it causes answer each other: each pass sorts them on disk and cancels the pairs. What remains is
// compared with the facts (claim_rules.h), and waits in the state file.
//
// Thread rule: that of the state file.
#pragma once

#include <set>

#include "audit/accounts.h"
#include "audit/pace.h"
#include "audit/state/sorter.h"

namespace zef::audit {

struct AccountClaim {
  enum class Kind : std::uint8_t {
    sent,        // request `number` of `sender` credits the account `amount`, which must arrive
    received,    // the account received `amount` by that request
    opened,      // that request opened the account; with this hash and for this owner, if given
    not_opened,  // that request credited the account without opening it
    fees,        // the account has earned `amount` in fees
  };
  Kind kind = Kind::sent;
  SourceId source = 0;
  std::uint64_t since = 0;  // the head in which it was first read
  protocol::Uid account;
  protocol::Uid sender;
  std::uint64_t number = 0;
  protocol::Balance amount = 0;
  std::optional<protocol::Hash> origin;
  std::optional<protocol::PublicKey> owner;
  // Set by a review:
  bool repeated = false;   // the source has received this credit twice
  bool overtaken = false;  // a later credit of the sender has reached the same shard
};

class Claims {
 public:
  explicit Claims(StateFile& file) : unanswered_(file, "claim") {}

  // `kind`: sent or received.
  void add_credit(AccountClaim::Kind kind, SourceId source, std::uint64_t since, const AccountKey& recipient,
                  const protocol::ReceivedCredit& credit);
  // Any other kind; `sender` and `number` follow from the account.
  void add(const AccountClaim& claim);

  // Calls `keep` with every claim that no other cancels, and forgets those for which it returns false. The saved
  // claims of the `dormant` sources stay as they are, and cost no time.
  using Keep = std::function<Task<bool>(const AccountClaim&)>;
  Task<Result<void>> review(ProgressMeter& pace, std::set<SourceId> dormant, Keep keep);
  [[nodiscard]] std::uint64_t stored() { return unanswered_.size(); }

 private:
  StateTable<> unanswered_;
  Sorter added_;
};

}  // namespace zef::audit
