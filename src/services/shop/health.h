// The readiness and the metrics of the shop and the faucet. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "shop/shop_file.h"

namespace zef::shop {

struct Gauge {
  std::string_view name;
  std::string_view help;
  double value = 0;
};

struct Health {
  std::string obstacle;  // why the service is not ready; empty: it is ready
  std::vector<Gauge> gauges;
};

// Any client may read this, so it must not quote the file.
inline constexpr const char* unusable_tokens = "the tokens file cannot be used: check the service log";

struct ShopStatus {
  bool network_reachable = false;
  bool storage_works = true;
  bool has_tokens = true;
  Duration lag{};  // since the last complete read of incoming payments started
  std::size_t payments_in_flight = 0;
  bool webhooks_disabled = false;
  ShopCounts counts{};
  std::size_t accounts_lost = 0;
  std::string losses{};  // names the lost accounts
};
[[nodiscard]] Health health_of(const ShopStatus& status);

struct FaucetStatus {
  bool network_reachable = false;
  protocol::Balance balance = 0;
  protocol::Balance grant_cost = 1;  // of the dearer kind of grant, with its fee
  protocol::Balance left_today = 0;
  bool account_lost = false;
};
[[nodiscard]] Health health_of(const FaucetStatus& status);

}  // namespace zef::shop
