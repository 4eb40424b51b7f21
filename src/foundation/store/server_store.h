// The store of a URL as servers use it, and whoever looks after them: metered, watched,
// with retries; over a network also with hedged reads.
//
// Thread rule: the executor's thread.
#pragma once

#include <memory>
#include <string>

#include "base/executor.h"
#include "store/exposure.h"
#include "store/file_store.h"
#include "store/hedging_store.h"
#include "store/metered_store.h"
#include "store/object_store.h"
#include "store/renewed_keys.h"
#include "store/watched_store.h"

namespace zef::store {

class ServerStore {
 public:
  // `threads`: for disk calls. The directory of a file:// store is created by the first write, never by reads.
  [[nodiscard]] static Result<std::unique_ptr<ServerStore>> open(Executor& executor, Rng& rng, const std::string& url,
                                                                 std::size_t threads = FileOptions{}.threads);
  [[nodiscard]] ObjectStore& store() { return joined_ ? *joined_ : *top_; }
  [[nodiscard]] const std::string& url() const { return url_; }
  [[nodiscard]] ObjectStore& without_retries() { return *watched_; }
  [[nodiscard]] const StoreMetrics& metrics() const { return metered_->metrics(); }
  // Zeros if nothing is hedged.
  [[nodiscard]] HedgeMetrics hedges() const { return hedging_ ? hedging_->metrics() : HedgeMetrics{}; }

  // From now on store() is `joined`, which keeps some of its keys in `companion`. Everything else here is about this
  // store alone.
  void join(std::unique_ptr<ServerStore> companion, std::unique_ptr<ObjectStore> joined) {
    companion_ = std::move(companion);
    joined_ = std::move(joined);
  }
  [[nodiscard]] ServerStore* companion() { return companion_.get(); }
  [[nodiscard]] ObjectStore& without_companion() { return *top_; }

  // When the keys that a service lent expire, unless it renews them; nothing: they do not.
  [[nodiscard]] std::optional<WallTime> keys_end() const { return keys_ ? keys_->keys_end() : std::nullopt; }

  // "" unless this is a file:// store to which nothing was ever written: then a line that says so.
  [[nodiscard]] std::string missing_directory() const;

  // Servers tell in their logs when the store is away, and when it is back.
  void log_outages();
  // Ends the requests of that watch, until the next log_outages().
  void stop_watching() { watched_->stop_watching(); }
  // What is wrong with the store at this moment, "" if nothing; see watched_store.h.
  [[nodiscard]] Task<std::string> outage();
  [[nodiscard]] std::string known_outage() const { return watched_->outage(); }  // without asking it
  // For commands, whose user may have mistyped the address: tries for some seconds. What the store says of itself when
  // it is there is no error. Errors: unavailable, io, with what to do.
  [[nodiscard]] Task<Result<void>> reach();
  // Whether everybody may read it, which a validator's own store must not allow: asked about an object that is there.
  [[nodiscard]] Task<Exposure> exposure(std::string key = "network") {
    return exposure_of(*executor_, url_, std::move(key));
  }
  // "" unless everybody may read it: then what to do about that.
  [[nodiscard]] Task<std::string> leak() {
    co_return co_await exposure() == Exposure::open ? too_open(url_) : std::string();
  }

 private:
  std::string url_;
  Executor* executor_ = nullptr;
  MeteredStore* metered_ = nullptr;
  WatchedStore* watched_ = nullptr;
  KeyHolder* keys_ = nullptr;
  HedgingStore* hedging_ = nullptr;  // over a network only
  std::unique_ptr<ObjectStore> top_;
  std::unique_ptr<ServerStore> companion_;
  std::unique_ptr<ObjectStore> joined_;
};

}  // namespace zef::store
