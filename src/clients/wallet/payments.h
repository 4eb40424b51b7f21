// The one way to pay from a wallet. The request holds every choice, and the result says what became of the payment:
//
//   auto result = co_await wallet.payments().pay({.from = from, .payments = {payment}, .references = {"invoice 7"}});
//
// Two calls that return Paid have made two payments. A call with a reference may be repeated by any copy of the wallet,
// and pays once from its account. Another account refuses to repeat it once the file has that payment.
// Use it on the executor's thread. The wallet must be connected.
#pragma once

#include <functional>
#include <set>
#include <variant>

#include "protocol/address.h"
#include "wallet/references.h"

namespace zef::wallet {

struct PaymentRequest {
  Uid from;
  // 1 to 254 payments. Each recipient must be `Burn`, or an account whose opening is certified and that is not closed.
  // payment_to() makes the payment for a deposit address (protocol/address.h).
  std::vector<Payment> payments;
  // If set, an account is opened for this key, and replaces the recipient of the only payment.
  std::optional<PublicKey> key{};
  // Whether the whole balance, less the fees, replaces the amount of the only payment.
  bool everything = false;
  // No reference, or one for the whole request. With one for each of 2 to 127 payments, the request is a batch, which
  // fails with `out_of_date` if any of them is in use. R and "/R", the shop's key R, name the same payment, and so do
  // the composed and decomposed spellings of an accent.
  std::vector<std::string> references{};
  std::optional<Amount> fee_max{};  // for all operations of the payment together
  // With `certified`, the call returns one round trip sooner. The account's next payment delivers this one. If none
  // follows at once, call Payments::deliver() or Accounts::finish_own().
  Until until = Until::executed;
  // Runs before a new payment is signed, while the file holds all of the account's history that precedes the payment.
  // Its failure is the call's.
  std::function<Task<Outcome<void>>()> check{};
};

// This call has made the payment, which is final.
struct Paid {
  Completed completed;      // the operation that carries the amount
  Amount fee;               // of all operations of the payment, with their tags
  bool is_executed = true;  // false only with Until::certified
  bool is_resumed = false;  // an equal payment without a reference was unfinished, and was completed in its place
};
// An earlier call has released the payment under its reference, and a quorum has executed it.
struct AlreadyPaid {
  Completed completed;
  Amount fee;
};
// The payment is saved and may still be made. Repeating the call resumes it, and so does the account's next operation.
struct Pending {
  Request request;
  Failure why;
};
// The account is shared or watch-only, so other keys must approve this operation in an order file. Nothing is saved.
struct NeedsApprovals {
  Operation operation;
  std::optional<SequenceNumber> number;  // the only one that it may use
};
using PaymentResult = std::variant<Paid, AlreadyPaid, Pending, NeedsApprovals>;

// The result of a dry run.
struct Quote {
  Balance balance = 0;
  Balance fee = 0;
  Balance total = 0;                // the amounts and the fee
  std::vector<Payment> payments{};  // as they would be made
  // The payment that the request repeats under its reference. Nothing else is set then.
  std::optional<ReferencedPayment> earlier{};
};

class Payments {
 public:
  Payments(WalletFile& file, Drivers& drivers, Accounts& accounts, References& references)
      : file_(file), drivers_(drivers), accounts_(accounts), references_(references) {}

  // Makes the payment, after the account's unfinished operation. Without a reference, an equal payment that is unfinished
  // is completed instead. Needs unlock(). After a failure, this call will never pay. It fails with:
  // - `closed` or `not_found`, and the refusal InactiveAccount, for a recipient that is not open;
  // - `invalid` if the reference belongs to another payment, the fee exceeds `fee_max`, or a rule forbids the payment;
  // - `other_pending` if the request has a reference, and an equal payment without one is unfinished;
  // - `out_of_date` if it has no reference, and the account has a Skip that the wallet did not know when the call began;
  // - the failures of AccountDriver::run().
  // Calls for one account run in order. If one is waiting, it sends the certificate of its predecessor with its own attempt.
  [[nodiscard]] Task<Outcome<PaymentResult>> pay(PaymentRequest request);
  // Waits until a quorum has executed a payment that pay() has returned at its certificate, and returns Paid or Pending. If
  // the account's next payment is waiting, or `is_followed` announces it, that payment sends the certificate.
  [[nodiscard]] Task<PaymentResult> deliver(Paid paid, bool is_followed = false);
  // Makes the checks of pay(), apart from `check`, `fee_max` and the balance. It changes neither the wallet nor the
  // account, and needs no unlock().
  [[nodiscard]] Task<Outcome<Quote>> quote(PaymentRequest request);

 private:
  struct Call;
  Task<Outcome<PaymentResult>> pay_in_turn(PaymentRequest request);
  Task<Outcome<SequenceNumber>> next_number(Call& call);
  Task<Outcome<PaymentResult>> sign(Call& call, SequenceNumber number);

  WalletFile& file_;
  Drivers& drivers_;
  Accounts& accounts_;
  References& references_;
  std::set<std::string> references_in_flight_;
};

// For callers that need only to know whether the payment is made. Pending becomes its failure, and NeedsApprovals
// `not_owner`.
[[nodiscard]] Outcome<Completed> completed(Outcome<PaymentResult> result);
[[nodiscard]] Task<Outcome<Completed>> completed(Task<Outcome<PaymentResult>> payment);

}  // namespace zef::wallet
