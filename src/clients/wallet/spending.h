// Rules for spending from one account: fee quotes, sending the whole balance, and emptying the account before it is
// closed. Nothing here signs a new request. Internal: this header is not installed. Thread rule: the executor's thread.
#pragma once

#include "wallet/wallet.h"

namespace zef::wallet {

// invalid: there are no payments, or more than a transfer carries.
[[nodiscard]] Outcome<Transfer> transfer_of(const std::vector<Payment>& payments);

// check_recipient() for several accounts. An account of the wallet may be unopened once its opening is certified.
[[nodiscard]] Task<Outcome<void>> check_recipients(Wallet& wallet, QuorumDriver& quorum, std::vector<Uid> recipients,
                                                   bool allow_unopened);

// The verified proofs of one page of history, from `from` towards `to`. unavailable, with `advice`: there are none.
[[nodiscard]] Task<Outcome<std::vector<Proof>>> fetch_history_page(QuorumDriver& quorum, Uid account,
                                                                   SequenceNumber from, SequenceNumber to,
                                                                   const char* advice);

// The account's certified requests from `from` on and before `to`: at least one, and at most 256. unavailable: no
// validator has the first one.
[[nodiscard]] Task<Outcome<std::vector<Request>>> fetch_operations(QuorumDriver& quorum, Uid account,
                                                                   SequenceNumber from, SequenceNumber to);

// The message for a reference that `other`, a different payment, has used.
[[nodiscard]] std::string reference_conflict(const std::string& reference, const Request& other);

// other_pending: this wallet has signed or approved the same payment without a reference, and has not finished it. Its user may mean
// that payment or a second one.
[[nodiscard]] Outcome<void> refuse_unreferenced_twin(Wallet& wallet, const Uid& from, const Operation& wanted);

// Whether the payment has a certificate. Otherwise another request may still take its sequence number.
[[nodiscard]] bool is_final(Wallet& wallet, const ReferencedPayment& payment);

// Whether Wallet::transfer_all_once() signed the request for this reference.
[[nodiscard]] bool is_tagged_as_everything(const NetworkId& network, const Request& request,
                                           const std::string& reference);

// Balances come from a quorum. Fees are those of the newest known epoch, and include the tag of a wallet copy
// or of a transfer with a reference.
class Spending {
 public:
  struct Options {
    bool referenced = false;  // the transfer has a reference
    bool dry_run = false;     // a pending operation is not completed
  };
  Spending(Wallet& wallet, QuorumDriver& quorum, Uid account, Options options)
      : wallet_(wallet), quorum_(quorum), account_(std::move(account)), options_(options) {}
  Spending(Wallet& wallet, QuorumDriver& quorum, Uid account) : Spending(wallet, quorum, std::move(account), {}) {}

  struct Quote {
    Balance balance = 0;
    Balance fee = 0;
    Balance total = 0;  // amounts and fee
  };
  [[nodiscard]] Task<Outcome<Quote>> quote(Transfer transfer);

  struct Earlier {
    ReferencedPayment payment;
    std::vector<Payment> repeated;  // its payments if they are the requested ones; empty: it is another payment
  };
  // The payment that has the reference, also if only the ledger knows it. An order that has lost its sequence
  // number does not count, so that a payment in its place passes every check again. `everything`: the one requested payment has
  // no amount, and repeats only a payment of the whole balance.
  [[nodiscard]] Task<Outcome<std::optional<Earlier>>> earlier(std::string reference, std::vector<Payment> payments,
                                                              bool everything);

  // The sum of the account's payments with this recipient and memo, including an unfinished one. Call it after earlier()
  // has found nothing, which updates the history.
  [[nodiscard]] Task<Outcome<Balance>> paid_so_far(Payment like);

  struct Remainder {
    Balance balance = 0;
    Balance fee = 0;
    std::optional<Payment> payment;  // Empty if there is no recipient, or less than the minimum credit is left.
  };
  // `payment` with the largest amount that the balance covers. `fee` is that of the transfer. A pending operation is
  // completed first.
  [[nodiscard]] Task<Outcome<Remainder>> everything(Payment payment);
  // The payment that leaves exactly `fee`, the fee for closing. If `balance` exceeds `fee` and there is no payment,
  // closing would destroy money. A pending operation is completed first.
  [[nodiscard]] Task<Outcome<Remainder>> before_closing(std::optional<Uid> recipient);
  // The payments of the reference's request if they are the requested ones; otherwise none.
  [[nodiscard]] Task<Outcome<std::vector<Payment>>> repeated_by(Request request, std::string reference,
                                                                std::vector<Payment> payments, bool everything);

 private:
  Task<Outcome<bool>> is_lost(Request order, std::string reference);
  Task<Outcome<Balance>> settled_balance();
  [[nodiscard]] Balance fee_for(Operation operation) const;
  [[nodiscard]] std::optional<Payment> largest(Payment payment, Balance available) const;

  Wallet& wallet_;
  QuorumDriver& quorum_;
  Uid account_;
  Options options_;
};

}  // namespace zef::wallet
