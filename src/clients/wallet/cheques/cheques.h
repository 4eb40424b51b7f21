// Cheques: payments to a person who may have no account, refundable until they are claimed (docs/pay/cheques.md).
//
// A cheque is a funded child account whose key is in a link (cheque_link.h) and follows from the writer's recovery phrase
// (phrase_keys.h). It is open while it has executed no request. A claim and a cancellation both sign its request 0, and
// only that one, so at most one of them is certified (I1). Both claim the sequence number as copies of a key do
// (client/account_driver.h), so their race cannot split the votes. Every result is read from the certified request.
//
// Both give the cheque to a key of their wallet, after which the link controls nothing. Release 0.5.0 cancelled with a
// transfer instead, and a holder of the link can sign anything. The link's key then still owns the account, which can still
// be paid. cancel() recovers such a *leftover* with a later request; claim() never signs one.
//
// A cheque is not an account of the wallet and its key is not stored, so no other operation can spend it.
//
// Thread rule: the executor's thread. One operation per cheque at a time. Tasks must not outlive this object, nor this
// object the wallet. All tasks need a connected wallet; all but quote() need it unlocked.
#pragma once

#include "wallet/cheques/cheque_link.h"
#include "wallet/wallet.h"

namespace zef::wallet {

enum class ChequeState {
  open = 0,
  claimed = 1,
  cancelled = 2,
  spent = 3,    // by a request that is neither a claim nor a cancellation
  pending = 4,  // more than f weight has voted at number 0: for an unfinished claim or cancellation, or a lock
};
[[nodiscard]] constexpr bool has_ended(ChequeState state) {
  return state != ChequeState::open && state != ChequeState::pending;
}
[[nodiscard]] std::string_view to_string(ChequeState state);

// A cheque that this wallet, or another one with its phrase, has written.
struct Cheque {
  Uid uid;
  PublicKey owner;  // the key of its link
  Amount amount;    // what a claim yields at the fees of the epoch in which it was written
  ChequeState state = ChequeState::open;
  std::uint64_t at_ms = 0;  // when this wallet wrote or found it
  Balance leftover = 0;     // set by refresh() only; see ChequeEnd
};

struct ChequeQuote {
  Balance balance = 0;    // of the writing account
  Balance fee = 0;        // for writing, and for the stub if the account needs one
  Balance claim_fee = 0;  // added to the funding
};

struct WrittenCheque {
  ChequeLink link;
  Amount amount;
  Request request;       // that opened it
  Amount fee;            // with that of a stub which this call has opened
  bool resumed = false;  // an earlier call wrote it, and its link was never delivered
};

// What the certified request 0 of a cheque did, or the later request that was to recover its leftover.
struct ChequeEnd {
  enum class Kind {
    ours,      // the cheque is an account of this wallet
    refunded,  // a transfer took its money back to the writing account, as in release 0.5.0
    taken,     // by a holder of the link other than this wallet
    spent,     // a holder of the link made another request, such as a payment, or a lock that was aborted
  };
  Kind kind = Kind::taken;
  Request request;
  Amount amount;  // ours: the account's balance after the request, with all payments into it. refunded: the refund
  Amount fee;
  // This wallet file signed the request, and acknowledge() has not been called. Only then is a claim a new payment.
  bool is_new = false;
  // The balance that the link's key still controls, if it exceeds the fee for recovering it.
  Balance leftover = 0;
  // The account to which the cancellation has moved `amount`. `fee` then includes that of the transfer.
  std::optional<Uid> returned_to{};
};
// As the writer sees it: a cheque that became the writer's own account counts as cancelled.
[[nodiscard]] constexpr ChequeState state_after(ChequeEnd::Kind end) {
  if (end == ChequeEnd::Kind::spent) return ChequeState::spent;
  return end == ChequeEnd::Kind::taken ? ChequeState::claimed : ChequeState::cancelled;
}

class Cheques {
 public:
  explicit Cheques(Wallet& wallet)
      : file_(wallet.file()),
        keys_(wallet.keys()),
        drivers_(wallet.drivers()),
        accounts_(wallet.accounts()),
        payments_(wallet.payments()),
        references_(wallet.references()) {}

  // ---- writing (cheques.cpp)
  // What a cheque from this account costs besides its amount, which it checks as write() does. Signs nothing.
  [[nodiscard]] Task<Outcome<ChequeQuote>> quote(Uid from, Amount amount);
  // Returns once a quorum has executed the opening. Until delivered() is called, writing the same amount from the same
  // account returns the same cheque while that is open, so a caller that crashed can repeat the call.
  [[nodiscard]] Task<Outcome<WrittenCheque>> write(Uid from, Amount amount);
  // Records that the user has the link.
  [[nodiscard]] Result<void> delivered(const Uid& cheque);
  // The link of a cheque of this wallet. not_found: no phrase of the wallet derives its key.
  [[nodiscard]] Outcome<ChequeLink> link_of(const Uid& cheque, const PublicKey& owner);

  // ---- finding (cheques_search.cpp)
  // The cheques in the file, oldest first, as last seen. Needs neither the network nor the passphrase.
  [[nodiscard]] Result<std::vector<Cheque>> known();
  // Searches the new history of the wallet's accounts and of its stubs' parents for cheques, and reads their states and leftovers from a quorum.
  [[nodiscard]] Task<Outcome<std::vector<Cheque>>> refresh();
  // Makes the next refresh() also search these accounts, whose cheques may be older than stubs.
  [[nodiscard]] Result<void> add_writers(const std::vector<Uid>& accounts);

  // ---- ending (cheques_end.cpp)
  // Gives the cheque to a key of this wallet, and adds it as an account. Signs nothing if the link does not match the
  // cheque (invalid, not_found) or the cheque has ended. Losing a race is a result, not a failure. Repeating the call
  // resumes it.
  [[nodiscard]] Task<Outcome<ChequeEnd>> claim(ChequeLink link, std::string label = {});
  // Takes a cheque of this wallet, or its leftover, as claim() would. It then moves the balance to the writing account, or
  // else to the richest one, and archives the cheque. The recipient must be the wallet's alone, and not locked. Without
  // one, or if the balance does not cover the fee, the cheque stays an account.
  [[nodiscard]] Task<Outcome<ChequeEnd>> cancel(Uid cheque);
  // Records that the user knows the result, so that one link is not reported as two payments.
  [[nodiscard]] Result<void> acknowledge(const Uid& cheque);
  // Completes the claims and cancellations that were signed and interrupted, and moves the balances of cancelled cheques.
  // All are tried, and one failure is reported: `unavailable` if there is such a one. Those that need a new signature are
  // added to `contended`.
  [[nodiscard]] Task<Outcome<std::vector<ChequeEnd>>> finish_pending(std::vector<AccountFailure>* contended = nullptr);
  // Those of `cheques` that a retired phrase wrote, and that have not ended or have a leftover.
  [[nodiscard]] Result<std::vector<Cheque>> exposed(std::vector<Cheque> cheques);

 private:
  class Search;
  class Ending;

  [[nodiscard]] Outcome<void> check_ready() const;
  // The request with this number in a verified proof. Unlike vouched_request(), it finds the Skip of an aborted lock.
  [[nodiscard]] Outcome<Request> request_in(const Proof& proof, SequenceNumber at) const;
  // Whether the owner is a key of this wallet decides between `ours` and `taken`.
  [[nodiscard]] Outcome<ChequeEnd::Kind> kind_of_end(const Request& request, const PublicKey& link_key);
  [[nodiscard]] Balance leftover_of(const AccountSummary& summary, const PublicKey& link_key) const;
  // Puts the cheque that this certified request opened into the file.
  [[nodiscard]] Outcome<Cheque> record(const Request& opening);
  // The cheque with the state and the leftover that a quorum shows.
  [[nodiscard]] Task<Outcome<Cheque>> fetch_state(Cheque cheque);
  [[nodiscard]] Task<Outcome<std::optional<WrittenCheque>>> resume_writing(Uid from, Amount amount);
  // The current phrase's stub key, if the account is not known to have a stub for it.
  [[nodiscard]] Task<Outcome<std::optional<PublicKey>>> missing_stub(Uid account);
  // Opens the next child as a cheque, or else the next two as a stub and a cheque.
  [[nodiscard]] Task<Outcome<WrittenCheque>> sign_cheque(Uid from, Amount amount, SequenceNumber next);
  // cheques_refund.cpp
  [[nodiscard]] Task<Outcome<ChequeEnd>> move_balance(ChequeEnd end);
  Task<Outcome<void>> refund(Uid cheque, SequenceNumber at, std::string reference);
  [[nodiscard]] Task<Outcome<std::optional<Uid>>> refund_recipient(Uid cheque);

  WalletFile& file_;
  Keys& keys_;
  Drivers& drivers_;
  Accounts& accounts_;
  Payments& payments_;
  References& references_;
};

}  // namespace zef::wallet
