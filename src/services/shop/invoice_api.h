// The handlers of invoices, deposit addresses and unmatched payments. The caller has checked the token.
//
// Thread rule: the loop's thread.
#pragma once

#include <functional>

#include "rest/router.h"
#include "shop/served_accounts.h"

namespace zef::shop {

class InvoiceApi {
 public:
  InvoiceApi(wallet::Session& session, ShopFile& file, ServedAccounts& accounts, Checkout checkout)
      : session_(session), file_(file), accounts_(accounts), checkout_(std::move(checkout)) {
    checkout_.network = session.network.id;
  }

  // These can settle an invoice, and then wait for the validators.
  void create(const rest::Request& request, rest::Reply reply);
  void accept(const rest::Request& request, rest::Reply reply);
  void assign(const rest::Request& request, rest::Reply reply);

  // With `may_serve`, a watch-only account is served from now on.
  [[nodiscard]] rest::Response deposit_address(const rest::Request& request, bool may_serve);
  [[nodiscard]] rest::Response list(const rest::Request& request);
  [[nodiscard]] rest::Response get(const rest::Request& request);
  [[nodiscard]] rest::Response qr_code(const rest::Request& request);
  [[nodiscard]] rest::Response cancel(const rest::Request& request);
  [[nodiscard]] rest::Response unmatched(const rest::Request& request);

 private:
  [[nodiscard]] net::Page page_of(codec::Json json) const;
  using Change = std::function<Result<Invoice>()>;
  // Applies a change that may settle an invoice, once the invoice's account is verified.
  Task<> settle(protocol::Uid account, Change change, rest::Reply reply);
  // Succeeds if customers may be asked to pay the account.
  [[nodiscard]] std::expected<void, rest::Problem> check_payable(const protocol::Uid& account) const;
  [[nodiscard]] codec::Json present(const Invoice& invoice) const;
  // With its newest payments and refunds.
  rest::Response details_of(const Result<Invoice>& invoice);

  wallet::Session& session_;
  ShopFile& file_;
  ServedAccounts& accounts_;
  Checkout checkout_;
  std::size_t verifying_ = 0;
  TaskScope scope_;  // last: its tasks use all of the above
};

}  // namespace zef::shop
