// The audited ledger: the largest set of confirmed requests (witnesses.h), from all sources, with gapless chains,
// opened accounts and no overdraft. The union of two such sets is another, so the largest is unique, and does not
// depend on the order in which requests are read.
//
// New requests enter on trial. settle() applies their effects, then withdraws the last request of an account that breaks a
// rule until none is left. Withdrawn requests are tried again when others arrive.
//
// Thread rule: that of the state file.
#pragma once

#include "audit/pace.h"
#include "audit/state/sorter.h"
#include "audit/witnesses.h"
#include "books/table.h"
#include "protocol/verification.h"

namespace zef::audit {

// What a request does to another account: it credits it, opens it, or both.
struct CausedEffect {
  AccountKey recipient;
  std::optional<protocol::Amount> amount;
  std::optional<Opening> opening;
};
[[nodiscard]] std::vector<CausedEffect> deliveries_of(const protocol::Request& request, const protocol::Hash& hash);

// All that the audit needs of a certified request. Pure, so it can be computed beside the verification.
struct Consequences {
  std::vector<CausedEffect> deliveries;
  protocol::Balance fee = 0;
};
[[nodiscard]] Consequences consequences_of(const protocol::Network& network, const protocol::Request& request,
                                           const protocol::Hash& hash);

// The fees that a set of requests has paid.
struct Fees {
  std::vector<protocol::Balance> by_epoch;
  static constexpr auto fields = codec::fields<&Fees::by_epoch>;

  void add(protocol::Epoch epoch, protocol::Balance amount);
  [[nodiscard]] protocol::Balance share_of(const protocol::Network& network, const protocol::Uid& account) const;
};
// Of all known epochs, without repetitions.
[[nodiscard]] std::vector<protocol::Uid> reward_accounts(const protocol::Network& network);

// Why a history cannot be true. `rule`: one word, for programs.
struct Inconsistency {
  std::string_view rule;
  std::string what;
  bool is_signed = true;  // AuditFault::is_signed
};

// Whether the request can follow those that `last` describes.
[[nodiscard]] std::optional<Inconsistency> check_next(const AuditedAccount& record, const AccountTotals& last,
                                                      const protocol::Request& request);

class Ledger {
 public:
  struct Sums {
    std::uint64_t requests = 0;
    Fees fees;
    static constexpr auto fields = codec::fields<&Sums::requests, &Sums::fees>;
  };
  // All must outlive this.
  Ledger(StateFile& file, Accounts& accounts, Witnesses& witnesses, const protocol::Network& network, Sums& sums);
  // For the audit of one account, which sees neither its funds nor its effects.
  void ignore_effects() { has_effects_ = false; }

  // Adds a certified request that has passed check_next() to one of the account's chains.
  void append(AuditedAccount& record, AuditedChain& chain, const protocol::VerifiedProof::Item& item,
              const Consequences& consequences);
  // After a view has gained requests. The caller stores the record.
  void reconsider(const AuditedAccount& record);
  // After the witnesses have changed.
  Task<> reconsider_all(ProgressMeter& pace);
  Task<Result<void>> settle(ProgressMeter& pace);

  // After settle(): the accounts with requests that are not in the ledger, in their order.
  [[nodiscard]] std::optional<AuditedAccount> next_waiting(const AuditedAccount* after = nullptr);
  [[nodiscard]] std::uint64_t waiting_accounts() { return withdrawn_.size(); }
  // After settle(): the account with all effects of the ledger's requests, fee income included.
  [[nodiscard]] books::AccountRow state_of(const AuditedAccount& record);

 private:
  void enter(protocol::Epoch epoch, const Consequences& consequences);
  void doubt(const AccountKey& key);
  [[nodiscard]] const AuditedChain& best_chain(const AuditedAccount& record);
  void follow_best_chain(const AccountKey& key);
  void reinstate(AuditedAccount record);
  Task<Result<void>> deliver_all(ProgressMeter& pace);
  void withdraw_last(AuditedAccount record);
  void store_and_check(AuditedAccount& record);
  [[nodiscard]] bool keeps_rules(const AuditedAccount& record);

  Accounts& accounts_;
  Witnesses& witnesses_;
  const protocol::Network& network_;
  Sums& sums_;
  bool has_effects_ = true;
  StateTable<> withdrawn_;  // accounts with requests that wait
  StateTable<> unfunded_;   // the work list of settle()
  // Credits to one account are added up before they are sorted, as long as no other account of its shard gets one.
  struct Credits {
    AccountKey recipient;
    std::uint64_t count = 0;
    protocol::Amount sum;
  };
  void pass_on(Credits& credits);
  std::vector<Credits> credits_ = std::vector<Credits>(protocol::shard_count);
  Sorter deliveries_;                  // account key, the number of credits, their sum, the opening if any
  std::optional<AccountKey> doubted_;  // last
  bool has_grown_ = false;
};

// The state after so many requests, given the sum of all that the account has received.
[[nodiscard]] books::AccountRow state_after(Accounts& accounts, const AuditedAccount& record, Counters counters,
                                            protocol::Balance income);

}  // namespace zef::audit
