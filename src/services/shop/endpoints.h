// The HTTP interfaces of the shop (docs/reference/merchant-api.md) and the faucet (docs/integrate/gateway.md#run-a-faucet). Pure; any thread.
#pragma once

#include "rest/endpoint.h"

namespace zef::shop {

struct ShopEndpoints {
  rest::ApiOperation pay, quote, payment, refund, receipt;
  rest::ApiOperation accounts, open_account, deposit_address, transactions, transaction;
  rest::ApiOperation add_invoice, invoices, invoice, qr_code, cancel, accept, assign, unmatched, return_payment;
  rest::ApiOperation events, deliveries, replay;
};
[[nodiscard]] ShopEndpoints shop_endpoints();
[[nodiscard]] rest::Service shop_service(std::string version);

struct FaucetEndpoints {
  rest::ApiOperation challenge, grant;
};
[[nodiscard]] FaucetEndpoints faucet_endpoints();
[[nodiscard]] rest::Service faucet_service(std::string version);

}  // namespace zef::shop
