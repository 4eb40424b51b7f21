#include "shop/webhooks.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/backoff.h"
#include "base/check.h"
#include "base/log.h"
#include "crypto/sha256.h"
#include "store/signing.h"

namespace zef::shop {
namespace {

constexpr Duration webhook_tick = std::chrono::milliseconds(250);
constexpr std::string_view receiver_gone = "gone";

// The receiver's state is stored per URL, so a new URL starts as active. The URL itself may hold a secret.
std::string receiver_setting(const std::string& url) { return "webhook " + crypto::sha256(as_bytes(url)).hex(); }

}  // namespace

Result<void> Webhooks::start() {
  ZEF_TRY_ASSIGN(const auto& saved, file_.setting(receiver_setting(options_.url)));
  disabled_ = saved == receiver_gone;
  paused_until_ = WallTime(std::chrono::seconds(static_cast<std::int64_t>(codec::parse_decimal(saved).value_or(0))));
  if (disabled_) log::warning("shop", "webhooks are disabled since status 410: POST /v1/webhooks/replay enables them");
  wake();
  scope_.spawn(retry_set_aside());
  return {};
}

Result<void> Webhooks::save_state() {
  return file_.set(receiver_setting(options_.url),
                   disabled_ ? std::string(receiver_gone) : std::to_string(unix_seconds(paused_until_) + 1));
}

Result<void> Webhooks::resume() {
  disabled_ = false;
  paused_until_ = {};
  return save_state();
}

Webhooks::State Webhooks::state() const {
  if (disabled_) return State::disabled;
  return executor_.wall_now() < paused_until_ ? State::paused : State::active;
}

void Webhooks::wake() {
  const auto accounts = file_.accounts_with_pending();
  if (!accounts) return digest_.warning("cannot read the pending webhooks", {{"why", accounts.error().message}});
  for (const std::string& account : *accounts)
    if (delivering_.insert(account).second) scope_.spawn(deliver_in_order(account));
}

Task<> Webhooks::deliver_in_order(std::string account) {
  Backoff delays(options_.retries.delay_min, options_.retries.queue_delay_max);
  while (true) {
    while (state() != State::active) co_await sleep_for(executor_, webhook_tick);
    auto next = file_.first_pending(account);
    if (next && !*next) break;
    if (next && co_await attempt(std::move(**next)))
      delays.reset();
    else
      co_await sleep_for(executor_, delays.take(rng_));
  }
  delivering_.erase(account);
}

Task<> Webhooks::retry_set_aside() {
  while (true) {
    const WallTime now = executor_.wall_now();
    // No pause is that long, even as save_state() rounds it up, so the clock was set back.
    if (paused_until_ > now + retry_after_max + std::chrono::seconds(1)) {
      paused_until_ = {};
      static_cast<void>(save_state());  // otherwise the next start ends the pause again
    }
    auto next = file_.first_due_retry(now, std::max(options_.retries.delay_max, retry_after_max));
    if (state() != State::active || !next || !*next || !co_await attempt(std::move(**next)))
      co_await sleep_for(executor_, webhook_tick);
  }
}

Task<bool> Webhooks::attempt(WebhookDelivery delivery) {
  const http::TransferResult outcome = co_await client_.send(request_for(delivery.event));
  const WallTime now = executor_.wall_now();
  const WebhookAttempt result = judge_attempt(outcome);
  record_attempt(delivery, result, options_.retries, now);
  Result<void> saved = file_.save(delivery);
  if (result.kind == WebhookAttempt::Kind::gone ||
      (result.kind == WebhookAttempt::Kind::busy && result.retry_after > Duration())) {
    disabled_ |= result.kind == WebhookAttempt::Kind::gone;
    paused_until_ = std::max(paused_until_, now + result.retry_after);
    if (saved) saved = save_state();
  }
  const std::vector<log::Field> fields{{"event", delivery.event.id}, {"why", result.error}};
  if (!saved)
    digest_.warning("cannot store the result of a webhook", {{"why", saved.error().message}});
  else if (result.kind == WebhookAttempt::Kind::gone)
    digest_.warning("the receiver is gone, so webhooks are disabled: POST /v1/webhooks/replay enables them", fields);
  else if (delivery.status == DeliveryStatus::failed)
    digest_.warning("a webhook failed its last attempt: POST /v1/webhooks/replay sends it again", fields);
  else if (delivery.status == DeliveryStatus::retrying)
    digest_.warning("a webhook is set aside and will be retried: GET /v1/webhooks lists it", fields);
  else if (delivery.status == DeliveryStatus::pending)
    digest_.warning("the webhook receiver is unavailable; events wait", fields);
  co_return saved&& delivery.status != DeliveryStatus::pending&& result.kind != WebhookAttempt::Kind::unreachable;
}

http::Request Webhooks::request_for(const ShopEvent& event) const {
  const std::string timestamp = std::to_string(unix_seconds(executor_.wall_now()));
  return {.method = http::Method::post,
          .url = options_.url,
          .headers = {{"Content-Type", "application/json"},
                      {"webhook-id", event.key},
                      {"webhook-timestamp", timestamp},
                      {"webhook-signature", webhook_signature(options_.secrets, event.key, timestamp, event.json)}},
          .body = std::make_shared<const Bytes>(to_bytes(event.json))};
}

Result<Bytes> parse_webhook_secret(std::string_view text) {
  constexpr std::string_view prefix = "whsec_";
  if (text.starts_with(prefix)) text.remove_prefix(prefix.size());
  auto secret = store::from_base64(text);
  if (secret && secret->size() >= 24) return std::move(*secret);
  return fail(ErrorKind::invalid_input,
              "a webhook secret is 'whsec_' followed by Base64 of at least 24 random bytes: generate them with "
              "'openssl rand -base64 32'");
}

std::string webhook_signature(std::span<const Bytes> secrets, std::string_view id, std::string_view timestamp,
                              std::string_view body) {
  ZEF_CHECK(!secrets.empty());
  const std::string content = fmt::format("{}.{}.{}", id, timestamp, body);
  std::string header;
  for (const Bytes& secret : secrets)
    header += (header.empty() ? "v1," : " v1,") + store::base64(store::hmac_sha256(secret, content));
  return header;
}

}  // namespace zef::shop
