// Sends back the excess that find_excess() assigns to a payment, less the fee, to the account that paid.
//
// The transfer's memo and reference are the payment's excess_memo(). The reference keeps one payment from getting two
// transfers. It cannot keep a restored shop, which may read the payments in another order, from sending the same excess
// to another payer. So the wallet signs only after the excess was found again from the account's complete history.
//
// An outage or a locked account is waited out. Any other obstacle leaves the excess in the invoice's `overpaid`, with a warning.
//
// Thread rule: the loop's thread.
#pragma once

#include "base/log_digest.h"
#include "shop/refund_index.h"
#include "shop/requests.h"

namespace zef::shop {

// The fee of sending the payment's excess back, plus the smallest credit. Empty if the shop cannot sign for its account.
[[nodiscard]] std::optional<protocol::Amount> smallest_return(wallet::Session& session, const IncomingPayment& payment);

// All payments that were made before the shop started must be stored before either method is called.
class ExcessReturns {
 public:
  ExcessReturns(wallet::Session& session, ShopFile& file, RefundIndex& refunds)
      : session_(session), file_(file), refunds_(refunds) {}

  // Sends all excess that is owed, in the background. The next call retries what fails.
  void wake();
  // Succeeds once the invoice owes no excess. Each transfer takes RefundIndex::lock() of its account anew, so that no
  // other refund waits for all of them. Any failure has a status of at least 500.
  [[nodiscard]] Task<std::expected<void, Problem>> send_all(std::string reference);

 private:
  Task<> send_owed();
  Task<> send_for(std::string reference);
  Task<std::expected<void, Problem>> send(const Invoice& invoice, OwedExcess owed,
                                          std::map<std::string, Problem>& changed_owners);
  Task<client::Outcome<void>> index_history(protocol::Uid account);
  Task<client::Outcome<void>> recheck(const Invoice& invoice, const IncomingPayment& payment, const OwedExcess& owed,
                                      protocol::Amount fee);

  wallet::Session& session_;
  ShopFile& file_;
  RefundIndex& refunds_;
  bool sending_ = false;
  log::Digest digest_{session_.loop, "shop"};
  TaskScope scope_;  // last: its tasks use all of the above
};

}  // namespace zef::shop
