// Checks a list of payouts as a whole, then pays those that are not paid yet. Idempotent. Thread rule: the executor's thread.
#pragma once

#include "wallet/payouts/payouts.h"

namespace zef::wallet {

struct PayoutPlan {
  std::vector<Payout> unpaid;
  std::vector<std::size_t> positions;           // of `unpaid` in the list
  std::map<std::size_t, PaymentId> paid_by;     // each payout that was paid earlier, by position
  std::map<std::size_t, std::string> problems;  // by position in the list
  std::size_t paid = 0;                         // earlier; a dry run also counts those that are only signed
  std::size_t transfers = 0;
  Balance amount = 0;
  Balance fees = 0;
  Balance balance = 0;
};

class PayoutRun {
 public:
  struct Options {
    bool dry_run = false;             // neither the wallet nor the account changes
    bool by_order = false;            // other keys must approve
    std::optional<Amount> fee_max{};  // for all transfers together
  };
  using OnPaid = std::function<void(std::size_t, Amount)>;
  PayoutRun(Wallet& wallet, QuorumDriver& quorum, const Uid& from, Options options)
      : wallet_(wallet), quorum_(quorum), from_(from), options_(options), payouts_(wallet, from) {}

  // Completes what the account has pending, unless a payout has a problem. Signs nothing new.
  [[nodiscard]] Task<Outcome<PayoutPlan>> plan(std::vector<Payout> payouts);
  // Pays `plan.unpaid` in order, and stops at the first failure. After each step, `on_paid` receives the number of payouts
  // made now and their fee. Those that another copy has made since the plan move to its `paid` and `paid_by`, and leave
  // its `amount`.
  [[nodiscard]] Task<Outcome<void>> pay(PayoutPlan& plan, OnPaid on_paid);

 private:
  Task<Outcome<PayoutPlan>> check(std::span<const Payout> payouts);  // changes nothing
  // The recipients that must not be paid, with the reasons.
  Task<Outcome<std::map<Uid, Failure>>> refused_recipients(std::span<const Payout> payouts);
  Task<Outcome<void>> find_rewritten(std::span<const Payout> payouts, SequenceNumber end, PayoutPlan& plan);
  // Waits for the execution of a batch, and then reports its `count` payouts.
  Task<Outcome<void>> confirm(Paid paid, std::size_t count, bool is_followed, const OnPaid& on_paid);

  Wallet& wallet_;
  QuorumDriver& quorum_;
  Uid from_;
  Options options_;
  Payouts payouts_;
};

}  // namespace zef::wallet
