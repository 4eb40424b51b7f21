// The ledger: the largest set of certified requests, from all sources, with gapless chains, opened accounts and no
// overdraft. The union of two such sets is another, so the largest is unique, and it only grows.
//
// New requests enter on trial. settle() applies their effects, then withdraws the last request of an overdrawn or unopened
// account until none is left. Withdrawn requests are tried again when others arrive.
//
// Thread rule: that of the state file.
#pragma once

#include "audit/accounts.h"
#include "audit/pace.h"
#include "audit/state/sorter.h"
#include "books/table.h"
#include "protocol/verification.h"

namespace zef::audit {

// What a request does to another account: it credits it, opens it, or both.
struct Delivery {
  AccountKey recipient;
  std::optional<protocol::Amount> amount;
  std::optional<Opening> opening;
};
[[nodiscard]] std::vector<Delivery> deliveries_of(const protocol::Request& request, const protocol::Hash& hash);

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
struct Problem {
  std::string_view rule;
  std::string what;
};

class Ledger {
 public:
  struct Sums {
    std::uint64_t requests = 0;
    Fees fees;
    static constexpr auto fields = codec::fields<&Sums::requests, &Sums::fees>;
  };
  // All must outlive this.
  Ledger(StateFile& file, Accounts& accounts, const protocol::Network& network, Sums& sums);

  // Adds the account's next certified request; the caller stores the record.
  [[nodiscard]] std::optional<Problem> append(AccountRecord& record, const protocol::VerifiedProof::Item& item,
                                              const std::vector<Delivery>& deliveries, SourceId source);
  Task<Result<void>> settle(Pace& pace);

  // After settle(): a source's requests that are not in the ledger.
  struct Waiting {
    std::uint64_t requests = 0;
    std::uint64_t overdrawn = 0;       // accounts
    std::uint64_t since = UINT64_MAX;  // the first head that has one
  };
  [[nodiscard]] std::map<SourceId, Waiting> waiting();
  [[nodiscard]] std::uint64_t waiting_accounts() { return withdrawn_.size(); }
  // After settle(): the account with all effects of the ledger's requests, fee income included.
  [[nodiscard]] books::AccountRow state_of(const AccountRecord& record);

 private:
  void enter(const protocol::Request& request, const std::vector<Delivery>& deliveries);
  void doubt(const AccountKey& key);
  void reinstate_all();
  Task<Result<void>> deliver_all(Pace& pace);
  void withdraw_last(AccountRecord record);
  void store_and_check(AccountRecord& record);
  [[nodiscard]] bool is_funded(const AccountRecord& record);

  Accounts& accounts_;
  const protocol::Network& network_;
  Sums& sums_;
  Table<> withdrawn_;                  // accounts with requests that wait
  Table<> unfunded_;                   // the work list of settle()
  Sorter deliveries_;                  // account key, whether it credits, amount, the opening if any
  std::optional<AccountKey> doubted_;  // last
  bool has_grown_ = false;
};

// The state after so many requests, given the sum of all that the account has received.
[[nodiscard]] books::AccountRow state_after(Accounts& accounts, const AccountRecord& record, Counters counters,
                                            protocol::Balance income);

}  // namespace zef::audit
