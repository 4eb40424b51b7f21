// Recognises the earlier payment that a PaymentRequest repeats: the one with its reference, or, if it has none, an equal
// payment that is unfinished. An order never changes its reference, and a payment without one never resumes an order that
// has one. Thread rule: the executor's thread.
#pragma once

#include "wallet/payments.h"

namespace zef::wallet {

class Repetitions {
 public:
  Repetitions(WalletFile& file, Drivers& drivers, Accounts& accounts, References& references)
      : file_(file), drivers_(drivers), accounts_(accounts), references_(references) {}

  // Completes the earlier payment that the file knows of. Empty if there is none, or it has lost its sequence number.
  // Fails with `invalid` if the reference belongs to another payment, and then sends nothing.
  [[nodiscard]] Task<Outcome<std::optional<PaymentResult>>> resume(const PaymentRequest& request);
  // For a dry run: searches the file and the ledger for the reference, and changes neither.
  [[nodiscard]] Task<Outcome<std::optional<ReferencedPayment>>> peek(const PaymentRequest& request);
  // Fails with `other_pending` if this wallet has signed or approved the same payment without the request's reference, and
  // has not finished it. Its user may mean that payment or a second one.
  [[nodiscard]] Task<Outcome<void>> refuse_twin(const PaymentRequest& request);

 private:
  Outcome<std::optional<ReferencedPayment>> find(const PaymentRequest& request);  // for its only reference
  Task<Outcome<std::optional<PaymentResult>>> resume_referenced(const PaymentRequest& request);
  Task<Outcome<std::optional<PaymentResult>>> resume_equal(const PaymentRequest& request);
  // `empties`: whether `earlier` has paid everything.
  Task<Outcome<bool>> is_same(const PaymentRequest& request, Request earlier, bool empties);
  Task<Outcome<void>> refuse_conflict(const PaymentRequest& request, ReferencedPayment payment);

  WalletFile& file_;
  Drivers& drivers_;
  Accounts& accounts_;
  References& references_;
};

}  // namespace zef::wallet
