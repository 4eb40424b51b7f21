// Keys or tokens that may expire or be replaced while the process runs: asked for anew in time, and when the store
// refuses them.
//
// Temporary credentials are renewed in the background, five minutes before they expire. If the issuer does not respond,
// the old ones stay in use even after expiry: the issuer may have extended them, and the store decides.
//
// Thread rule: the executor's thread. Tasks must end, or be dropped, before it.
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "base/executor.h"
#include "store/object_store.h"

namespace zef::store {

// Credential services are nearby, or on the same machine.
inline constexpr Duration renew_before = std::chrono::minutes(5);
inline constexpr Duration ask_again_after = std::chrono::minutes(1);  // for what expires soon, or has expired
// A role that lacks a permission is refused in every request, which must not flood its issuer.
inline constexpr Duration reissue_interval_min = std::chrono::seconds(5);

template <class Keys>
struct TemporaryCredentials {
  Keys keys;
  std::optional<WallTime> expires;
};

// A store that may use temporary credentials.
class KeyHolder {
 public:
  virtual ~KeyHolder() = default;
  [[nodiscard]] virtual std::optional<WallTime> keys_end() = 0;  // see RenewedKeys::end()
};

template <class Keys>
class RenewedKeys {
 public:
  using Fetch = std::function<Task<StoreResult<TemporaryCredentials<Keys>>>()>;

  RenewedKeys(Executor& executor, Fetch fetch) : executor_(executor), fetch_(std::move(fetch)), fetched_(executor) {}

  // The error of the fetch, if there never were any keys.
  [[nodiscard]] Task<StoreResult<Keys>> get() {
    if (!credentials_ || is_due()) begin_fetch();
    if (!credentials_ || (fetching_ && !failed_ && expires_within(Duration::zero()))) co_await fetched_.wait();
    if (credentials_) co_return credentials_->keys;
    co_return std::unexpected(*error_);
  }

  // The store refused these. Whether there are others now: then the request is worth another try.
  [[nodiscard]] Task<bool> replaced(Keys refused) {
    if (!credentials_ || credentials_->keys != refused) co_return true;
    if (credentials_->expires && !fetching_ && executor_.now() < next_reissue_) co_return false;
    begin_fetch();
    co_await fetched_.wait();
    next_reissue_ = executor_.now() + reissue_interval_min;
    co_return credentials_->keys != refused;
  }

  // When the keys expire. Empty if they do not, or if there are none yet. It starts a renewal that is due, so that the
  // keys of a monitored process without requests come near their end only if they cannot be renewed.
  [[nodiscard]] std::optional<WallTime> end() {
    if (credentials_ && is_due()) begin_fetch();
    return credentials_ ? credentials_->expires : std::nullopt;
  }

 private:
  [[nodiscard]] bool is_due() const { return expires_within(renew_before) && executor_.now() >= ask_again_; }
  [[nodiscard]] bool expires_within(Duration time) const {
    return credentials_->expires && executor_.wall_now() + time >= *credentials_->expires;
  }
  void begin_fetch() {
    if (std::exchange(fetching_, true)) return;
    fetched_.reset();
    scope_.spawn(fetch());
  }
  Task<> fetch() {
    auto found = co_await fetch_();
    failed_ = !found;
    if (found)
      credentials_ = std::move(*found);
    else
      error_ = std::move(found.error());
    ask_again_ = executor_.now() + ask_again_after;
    fetching_ = false;
    fetched_.set();
  }

  Executor& executor_;
  const Fetch fetch_;
  std::optional<TemporaryCredentials<Keys>> credentials_;
  std::optional<StoreError> error_;  // of the last fetch that failed
  MonotonicTime ask_again_{};
  MonotonicTime next_reissue_{};  // of temporary credentials that the store refuses
  bool fetching_ = false;
  bool failed_ = false;  // the last fetch
  Event fetched_;
  TaskScope scope_;  // last: what runs in it uses all of the above
};

}  // namespace zef::store
