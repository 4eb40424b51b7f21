#include "shop/health.h"

namespace zef::shop {
namespace {

constexpr const char* no_quorum =
    "no quorum of validators responds: check the network and the addresses in network.json";

template <class T>
Gauge gauge(std::string_view name, std::string_view help, T value) {
  return {name, help, static_cast<double>(value)};
}

}  // namespace

Health health_of(const ShopStatus& status) {
  std::string obstacle;
  if (!status.network_reachable) obstacle = no_quorum;
  if (!status.storage_works) obstacle = "the state file cannot be used: check the disk and the service log";
  if (!status.has_tokens) obstacle = unusable_tokens;
  if (!status.losses.empty()) obstacle = status.losses;
  const ShopCounts& counts = status.counts;
  return {
      obstacle,
      {gauge("zef_shop_ready", "1 while the shop's /readyz succeeds, else 0", obstacle.empty()),
       gauge("zef_shop_network_reachable", "1 while a quorum of validators responds to the shop, else 0",
             status.network_reachable),
       gauge("zef_shop_incoming_lag_seconds", "Age of the last complete read of incoming payments",
             std::chrono::duration<double>(status.lag).count()),
       gauge("zef_shop_accounts_lost", "Accounts of the shop that another wallet has taken or closed",
             status.accounts_lost),
       gauge("zef_shop_held_transfers",
             "Incoming transfers that do not count because their account is lost or unverified", counts.held_transfers),
       gauge("zef_shop_payments_in_flight", "Outgoing payments and refunds in progress", status.payments_in_flight),
       gauge("zef_shop_open_invoices", "Invoices that await payment", counts.open_invoices),
       gauge("zef_shop_unmatched_payments", "Incoming payments that belong to no invoice", counts.unmatched_payments),
       gauge("zef_shop_webhooks_pending", "Events queued for the webhook receiver; 0 without --webhook",
             counts.pending_webhooks),
       gauge("zef_shop_webhooks_retrying", "Events whose webhook was rejected and will be retried",
             counts.retrying_webhooks),
       gauge("zef_shop_webhooks_failed", "Events whose webhook used up its attempts and needs a replay",
             counts.failed_webhooks),
       gauge("zef_shop_webhooks_disabled", "1 after the webhook receiver responded with status 410, else 0",
             status.webhooks_disabled)}};
}

Health health_of(const FaucetStatus& status) {
  std::string obstacle;
  if (status.left_today < status.grant_cost)
    obstacle = "the faucet has reached its daily limit: wait, or raise --a-day";
  if (status.balance < status.grant_cost) obstacle = "the faucet's account is empty: transfer funds to it";
  if (!status.network_reachable) obstacle = no_quorum;
  if (status.account_lost)
    obstacle = "another wallet has taken or closed the faucet's account: do not refill it, and pass another --account";
  return {
      obstacle,
      {gauge("zef_faucet_ready", "1 while the faucet's /readyz succeeds, else 0", obstacle.empty()),
       gauge("zef_faucet_network_reachable", "1 while a quorum of validators responds to the faucet, else 0",
             status.network_reachable),
       gauge("zef_faucet_balance", "Last known balance of the faucet's account, in units", status.balance),
       gauge("zef_faucet_grants_left", "Grants that the faucet's balance still covers, with their fees",
             protocol::Balance{status.balance / status.grant_cost}),
       gauge("zef_faucet_daily_limit_left", "Units that the faucet may still spend under --a-day", status.left_today)}};
}

}  // namespace zef::shop
