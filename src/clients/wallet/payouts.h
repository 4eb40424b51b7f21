// Pays many references from one account in batches (client/tags.h), each once. All references of a batch are saved with
// its order, and may_sign() holds for each. Internal: this header is not installed. Thread rule: the executor's thread.
#pragma once

#include <deque>
#include <map>
#include <span>

#include "wallet/known_references.h"

namespace zef::wallet {

struct Payout {
  Payment payment;  // to an account
  std::string reference;
  bool must_be_open = false;  // even if unopened recipients are allowed: its ID may be a date that a spreadsheet wrote
};

inline constexpr std::size_t batch_payouts_max = decltype(Transfer::payments)::max_size_allowed / 2;
// A tag depends on its account, so only the wallet that paid knows that another account has used a reference. A copy
// searches this many other accounts instead, each at the cost of the history that it lacks, and warns of the rest.
// An unmarked wallet searches only the history in its file, which adds no round trip to a payment.
inline constexpr std::size_t searched_accounts_max = 16;
void warn_of_unsearched_accounts(std::size_t count);
// wallet_transfer.cpp: the account's certified payment in the file that has the reference's tag, in either spelling.
[[nodiscard]] Result<std::optional<Request>> find_tagged_payment(Wallet::Impl& impl, const Uid& account,
                                                                 const std::string& reference);

// The request for the longest prefix of `payouts` that is valid and costs at most `funds`. It may have no payments.
[[nodiscard]] Request next_batch(const Network& network, const Uid& from, std::span<const Payout> payouts,
                                 Balance funds);
// Why validators would refuse this payment, however much the account holds.
[[nodiscard]] std::optional<Refusal> broken_rule(const Network& network, const Uid& from, const Payment& payment);
// The payment's part of the fee and the tags. A batch divides them equally, and its first payment takes the remainder.
[[nodiscard]] Amount fee_share(const Network& network, const ReferencedPayment& payment);

class Payouts {
 public:
  Payouts(Wallet& wallet, Uid from) : wallet_(wallet), impl_(*wallet.impl_), from_(std::move(from)) {}

  struct Step {
    std::size_t count = 0;  // of the payouts that `outcome` is about; at least 1
    Outcome<Completed> outcome;
  };
  // Wallet::transfer_once() for a prefix of `payouts`, which is not empty.
  [[nodiscard]] Task<Step> pay_some(std::span<const Payout> payouts);
  // The same for one payout. Those that wait together share a batch.
  [[nodiscard]] Task<Outcome<void>> pay(Payout payout);
  // Completes the pending operation of the account, if any.
  [[nodiscard]] Task<Outcome<void>> finish_pending();
  [[nodiscard]] Result<KnownReferences> known_references();
  // The transfers that other accounts, also former ones, have made under these references, by index. Changes nothing.
  using Found = std::map<std::size_t, ReferencedPayment>;
  [[nodiscard]] Task<Outcome<Found>> find_in_other_accounts(std::vector<std::string> references);
  // Visits each request of the account below `end`, from the file or else from the validators, and then the one that the
  // wallet has signed and not completed. Changes nothing.
  [[nodiscard]] Task<Outcome<void>> visit_history(SequenceNumber end, std::function<void(const Request&)> visit);

 private:
  // Empty if the first payout must be made alone. Sets `count` once the batch is chosen.
  Task<Outcome<std::optional<Completed>>> pay_batch(std::span<const Payout> payouts, std::size_t& count);
  Result<std::size_t> count_unused(std::span<const Payout> payouts);
  Task<void> pay_waiting();

  struct Waiting {
    Payout payout;
    std::move_only_function<void(Outcome<void>)> done;
  };
  Wallet& wallet_;
  Wallet::Impl& impl_;
  Uid from_;
  std::deque<Waiting> waiting_;
  TaskScope scope_;
};

}  // namespace zef::wallet
