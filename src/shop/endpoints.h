// The HTTP interfaces of the shop (docs/shop.md) and the faucet (docs/faucet.md). Pure; any thread.
#pragma once

#include "web/endpoint.h"

namespace zef::shop {

struct ShopEndpoints {
  web::Endpoint pay, payment, accounts, add_invoice, invoice, events;
};
[[nodiscard]] ShopEndpoints shop_endpoints();
[[nodiscard]] web::Service shop_service(std::string version);

struct FaucetEndpoints {
  web::Endpoint challenge, grant;
};
[[nodiscard]] FaucetEndpoints faucet_endpoints();
[[nodiscard]] web::Service faucet_service(std::string version);

}  // namespace zef::shop
