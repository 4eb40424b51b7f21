// Makes the shop's payments and refunds, each once per idempotency key.
//
// A key names a wallet reference, and the wallet derives a tag from the reference (Wallet::transfer_once). So the ledger
// records which keys have paid, and no restore forgets one. The reference of a key is:
//
//   /KEY       as a rule. It has no token in it, so the key outlives any token. The wallet treats it as the
//              same payment as the reference KEY of a command, a payout file or the SDK.
//   NAME/KEY   if a token of another name has used the key for a different payment. Earlier releases always used this
//              form, and kept the quotes of a quoted key.
//
// Thread rule: the loop's thread.
#pragma once

#include <map>
#include <set>

#include "client/connection/priority_semaphore.h"
#include "rest/router.h"
#include "shop/key_uses.h"
#include "shop/refund_index.h"
#include "shop/requests.h"
#include "shop/rights.h"
#include "wallet/payouts.h"

namespace zef::shop {

class Payer {
 public:
  Payer(wallet::Session& session, ShopFile& file, RefundIndex& refunds, const Rights& rights, bool batches)
      : session_(session), file_(file), refunds_(refunds), rights_(rights), batches_(batches) {
    session_.wallet->on_certified(std::bind_front(&Payer::respond_early, this));
  }
  ~Payer() { session_.wallet->on_certified(nullptr); }

  // Finishes signed operations in the background from now on.
  [[nodiscard]] Result<void> start();

  void pay(const rest::Request& request, const Token& token, rest::Reply reply);
  // `is_return`: the request names an unmatched payment, and not an invoice.
  void refund(const rest::Request& request, const Token& token, rest::Reply reply, bool is_return);
  // Status 404 only if the ledger has no payment with the key, and none is in flight.
  void find(const rest::Request& request, const Token& token, rest::Reply reply);

  [[nodiscard]] std::size_t in_flight() const { return in_flight_.size(); }

 private:
  using Paid = std::expected<codec::Json, Problem>;
  using Uses = std::expected<std::vector<KeyUse>, Problem>;
  struct Call {
    std::optional<rest::Reply> reply;  // until it is sent
    bool early = false;                // the caller waits only for the certificate
    std::string reference{};           // once it is known
  };
  struct Lookup {
    std::string reference;
    std::optional<wallet::ReferencedPayment> payment{};  // Empty if the reference is unused.
  };

  std::expected<void, Problem> admit(const std::string& key, const std::optional<protocol::Uid>& from,
                                     const Token& token);
  Task<> respond(std::string key, Task<Paid> work, rest::Reply reply, bool early = false);
  void respond_early(const client::Completed& certified);
  codec::Json result_of(const std::string& key, const wallet::ReferencedPayment& payment);
  Task<Paid> pay_once(PaymentOrder order, const Token& token);
  Task<Paid> refund_once(RefundOrder order, protocol::Uid account, const Token& token);
  Task<std::expected<void, Problem>> check_same_owner(const RefundOrder& order, protocol::Uid payer);
  Task<client::Outcome<void>> recheck_refund(const RefundOrder& order, protocol::Uid account,
                                             std::optional<rest::Problem>& obstacle);
  // For an invoice that the state file lacks, as after a restore.
  Task<Paid> repeat_refund(RefundOrder order, const Token& token, Problem otherwise);
  std::expected<PaymentOrder, Problem> plan_refund(const RefundOrder& order);
  std::expected<PaymentOrder, Problem> plan_return(const RefundOrder& order);
  Result<protocol::Uid> account_of(const RefundOrder& order);
  // The recipient has been checked.
  Task<Paid> pay_new(const PaymentOrder& order, const std::string& reference, const Token& token,
                     wallet::Wallet::HistoryCheck check = {});
  Task<Paid> repeat(const std::string& key, const Lookup& earlier, const PaymentMatcher& matches);
  Task<Paid> transfer(const std::string& key, protocol::Uid from, protocol::Payment payment, std::string reference,
                      wallet::Wallet::HistoryCheck check = {});

  Uses uses_in_wallet(const std::string& key);
  // Also searches the ledger: the token's own payments in `accounts`, and those of other names if the key is in use.
  Task<Uses> uses_on_ledger(const std::string& key, const Token& token, std::vector<protocol::Uid> accounts);
  Task<std::expected<void, Problem>> recall(std::vector<protocol::Uid> accounts, std::vector<std::string> references);
  // Has the wallet record the reference if it has paid from one of the token's first accounts, other than `recalled`.
  Task<std::expected<void, Problem>> recall_elsewhere(const Token& token, const std::vector<protocol::Uid>& recalled,
                                                      const std::string& reference);
  Task<std::expected<Lookup, Problem>> look_up(const std::string& key, const Token& token,
                                               std::vector<protocol::Uid> accounts, const PaymentMatcher& matches);
  // Those that tokens of this name can pay from; for a name that has been removed, those of all tokens.
  [[nodiscard]] std::vector<protocol::Uid> accounts_of(const std::string& name) const;
  Task<> report(std::string key, const Token& token, rest::Reply reply);
  Task<> finish_pending();
  Task<> reconcile(protocol::Uid account);

  wallet::Session& session_;
  ShopFile& file_;
  RefundIndex& refunds_;
  const Rights& rights_;
  bool batches_;
  std::map<protocol::Uid, wallet::Payouts> payouts_;
  std::set<std::string> token_names_;      // present and earlier ones
  std::map<std::string, Call> in_flight_;  // by key
  std::set<protocol::Uid> caught_up_;      // by recall_elsewhere()
  std::set<std::string> warned_;           // the tokens with more accounts than it searches
  // The accounts that have had a pending operation, with the references that were reported as pending.
  std::map<protocol::Uid, std::set<std::string>> undecided_;
  std::size_t reports_ = 0;
  std::map<protocol::Uid, client::PrioritySemaphore> refunding_;  // one refund at a time per account
  TaskScope scope_;                                               // last: its tasks use all of the above
};

}  // namespace zef::shop
