// Pays many references from one account in batches (client/tags.h), each once. Internal: this header is not installed.
// Thread rule: the executor's thread.
#pragma once

#include <deque>
#include <span>

#include "wallet/payments.h"
#include "wallet/payments/known_references.h"
#include "wallet/wallet.h"

namespace zef::wallet {

struct Payout {
  Payment payment;  // to an account
  std::string reference;
};

// The request that pays these payouts in one transfer.
[[nodiscard]] PaymentRequest request_for(const Uid& from, std::span<const Payout> payouts);
// The transfer of the longest prefix of `payouts` that is valid and costs at most `funds`, or else of the first one. It has
// one tag for each payout.
[[nodiscard]] Request next_batch(const Network& network, const Uid& from, std::span<const Payout> payouts,
                                 Balance funds);
// The payment's part of the fee and the tags. A batch divides them equally, and its first payment takes the remainder.
[[nodiscard]] Amount fee_share(const Network& network, const ReferencedPayment& payment);

class Payouts {
 public:
  Payouts(Wallet& wallet, Uid from)
      : file_(wallet.file()),
        drivers_(wallet.drivers()),
        accounts_(wallet.accounts()),
        payments_(wallet.payments()),
        references_(wallet.references()),
        from_(std::move(from)) {}

  struct Step {
    std::size_t count = 0;  // of the payouts that `outcome` is about; at least 1
    Outcome<PaymentResult> outcome;
  };
  // Pays a prefix of `payouts`, which is not empty, in one transfer.
  [[nodiscard]] Task<Step> pay_some(std::span<const Payout> payouts, std::optional<Amount> fee_max = std::nullopt,
                                    Until until = Until::executed);
  // Pays one payout. Those that wait together share a batch, which is delivered without Accounts::finish_own().
  [[nodiscard]] Task<Outcome<PaymentResult>> pay(Payout payout, Until until = Until::executed);
  // Fails while one of the payouts equals an unfinished order without its reference.
  [[nodiscard]] Task<Outcome<void>> refuse_twin(std::span<const Payout> payouts);
  [[nodiscard]] Result<KnownReferences> known_references();
  // Visits each request of the account below `end`, from the file or else from the validators, and then the one that the
  // wallet has signed and not completed. Changes nothing.
  [[nodiscard]] Task<Outcome<void>> visit_history(SequenceNumber end, std::function<void(const Request&)> visit);

 private:
  Result<std::size_t> count_unused(std::span<const Payout> payouts);

  struct Waiting {
    Payout payout;
    Until until;
    std::move_only_function<void(Outcome<PaymentResult>)> done;
  };
  Task<void> pay_waiting();
  Task<void> answer(std::vector<Waiting> served, Outcome<PaymentResult> outcome);

  WalletFile& file_;
  Drivers& drivers_;
  Accounts& accounts_;
  Payments& payments_;
  References& references_;
  Uid from_;
  std::deque<Waiting> waiting_;
  bool is_paying_ = false;  // pay_waiting() is running
  TaskScope scope_;
};

}  // namespace zef::wallet
