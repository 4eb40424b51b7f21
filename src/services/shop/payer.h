// Makes the shop's payments, openings and refunds (payer_refunds.cpp), each once per idempotency key (key_lookup.h). A task
// keeps a copy of its token, because the tokens may be reloaded meanwhile.
//
// Thread rule: the loop's thread.
#pragma once

#include <map>
#include <set>

#include "rest/router.h"
#include "shop/excess_returns.h"
#include "shop/key_lookup.h"
#include "shop/orders.h"
#include "shop/refund_index.h"
#include "shop/rights.h"
#include "shop/statements.h"
#include "wallet/payouts/payouts.h"

namespace zef::shop {

class Payer {
 public:
  Payer(wallet::Session& session, ShopFile& file, RefundIndex& refunds, ExcessReturns& returns,
        ServedAccounts& accounts, Statements& statements, const Rights& rights, bool batches)
      : session_(session),
        file_(file),
        refunds_(refunds),
        returns_(returns),
        accounts_(accounts),
        statements_(statements),
        rights_(rights),
        batches_(batches) {}

  // Finishes signed operations in the background from now on.
  [[nodiscard]] Result<void> start();

  void pay(const rest::Request& request, const Token& token, rest::Reply reply);
  void open_account(const rest::Request& request, const Token& token, rest::Reply reply);
  void quote(const rest::Request& request, const Token& token, rest::Reply reply);
  // `is_return`: the request names an unmatched payment, and not an invoice.
  void refund(const rest::Request& request, const Token& token, rest::Reply reply, bool is_return);
  // Status 404 only if the ledger has no payment with the key, and none is in flight.
  void find(const rest::Request& request, const Token& token, rest::Reply reply);

  [[nodiscard]] std::size_t in_flight() const { return in_flight_.size(); }

 private:
  using Paid = std::expected<codec::Json, Problem>;
  using HistoryCheck = decltype(wallet::PaymentRequest::check);
  struct RefundPlan {
    PaymentOrder payment;
    IncomingPayment first_payment;  // of the payer that gets the refund unless the order names a recipient
  };

  std::expected<void, Problem> admit(const std::string& key, const std::optional<protocol::Uid>& from,
                                     const Token& token);
  Task<> respond(std::string key, Task<Paid> work, rest::Reply reply);
  codec::Json result_of(const PaymentOrder& order, const wallet::ReferencedPayment& payment);
  Task<Paid> pay_once(PaymentOrder order, Token token);
  Task<Paid> open_once(PaymentOrder order, Token token);
  // Counts the sum against the token's daily limit, in place of what the reference has counted so far.
  std::expected<void, Problem> reserve(const std::string& reference, const Token& token, protocol::Balance sum);
  Task<client::Outcome<void>> reserve_balance(const PaymentOrder& order, const std::string& reference,
                                              const Token& token, std::expected<void, Problem>& result);
  Task<Paid> refund_once(RefundOrder order, protocol::Uid account, Token token);
  // Returns the number of the newest payment that the refund of an invoice takes into account.
  Task<std::expected<std::uint64_t, Problem>> recheck_refund(const RefundOrder& order, protocol::Uid account);
  // For an invoice that the state file lacks, as after a restore.
  Task<Paid> repeat_refund(RefundOrder order, Token token, Problem otherwise);
  std::expected<RefundPlan, Problem> plan_refund(const RefundOrder& order);
  std::expected<RefundPlan, Problem> plan_return(const RefundOrder& order);
  Result<protocol::Uid> account_of(const RefundOrder& order);
  Task<Paid> pay_new(const PaymentOrder& order, const std::string& reference, const Token& token,
                     HistoryCheck check = {});
  Task<Paid> repeat(const std::string& key, const KeyLookup::Found& earlier, const PaymentMatcher& matches,
                    bool early = false);
  Task<Paid> transfer(PaymentOrder order, std::string reference, HistoryCheck check = {});
  Task<client::Outcome<wallet::PaymentResult>> submit(const PaymentOrder& order, const std::string& reference,
                                                      HistoryCheck check);
  Task<> deliver(wallet::Paid paid);

  Task<> report(std::string key, Token token, rest::Reply reply);
  Task<> send_quote(PaymentOrder order, rest::Reply reply);
  Task<> finish_pending();
  Task<> reconcile(protocol::Uid account);

  wallet::Session& session_;
  ShopFile& file_;
  RefundIndex& refunds_;
  ExcessReturns& returns_;
  ServedAccounts& accounts_;
  Statements& statements_;
  const Rights& rights_;
  bool batches_;
  KeyLookup keys_{session_, file_, refunds_, rights_};
  std::map<protocol::Uid, wallet::Payouts> payouts_;
  std::set<std::string> in_flight_;  // keys
  // The accounts that have had a pending operation, with the references that were reported as pending.
  std::map<protocol::Uid, std::set<std::string>> undecided_;
  std::size_t reports_ = 0;
  TaskScope scope_;  // last: its tasks use all of the above
};

}  // namespace zef::shop
