// Sends each event to the shop's web server as a POST, signed as Standard Webhooks specifies (standardwebhooks.com).
//
// First attempts leave in order, per account. An event that the receiver rejects is set aside and retried on its own
// schedule, so it delays no other event. An event may be delivered again after a crash or a restore, with the same
// `webhook-id`.
//
// Thread rule: the executor's thread.
#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/log_digest.h"
#include "shop/delivery.h"

namespace zef::shop {

class Webhooks {
 public:
  struct Options {
    std::string url;
    std::vector<Bytes> secrets;  // each signs every event, so that a receiver can change from one to another
    WebhookRetryPolicy retries{};
  };
  enum class State { active, paused, disabled };  // paused: by Retry-After; disabled: by status 410

  Webhooks(Executor& executor, Rng& rng, ShopFile& file, http::Client& client, Options options)
      : executor_(executor), rng_(rng), file_(file), client_(client), options_(std::move(options)) {}

  [[nodiscard]] Result<void> start();
  // There may be new events.
  void wake();
  // Ends a pause, and enables a disabled receiver.
  [[nodiscard]] Result<void> resume();
  [[nodiscard]] State state() const;

 private:
  Task<> deliver_in_order(std::string account);
  Task<> retry_set_aside();
  // Sends the event once and stores the result. False: the caller should back off.
  Task<bool> attempt(WebhookDelivery delivery);
  [[nodiscard]] http::Request request_for(const ShopEvent& event) const;
  [[nodiscard]] Result<void> save_state();

  Executor& executor_;
  Rng& rng_;
  ShopFile& file_;
  http::Client& client_;
  Options options_;
  bool disabled_ = false;
  WallTime paused_until_{};
  std::set<std::string> delivering_;  // accounts
  log::Digest digest_{executor_, "shop"};
  TaskScope scope_;  // last: its tasks use all of the above
};

// "whsec_..." or plain Base64.
[[nodiscard]] Result<Bytes> parse_webhook_secret(std::string_view text);

// The value of the header `webhook-signature`: one signature per secret, separated by spaces.
[[nodiscard]] std::string webhook_signature(std::span<const Bytes> secrets, std::string_view id,
                                            std::string_view timestamp, std::string_view body);

}  // namespace zef::shop
