// Leader election among controllers, by a lease in the store. The lease only avoids duplicate work: the map's
// compare-and-set provides safety, so two simultaneous holders are harmless.
//
// The holder renews the lease by incrementing its counter. A standby takes it once it is unchanged for `expires` on the
// standby's own monotonic clock. No timestamp is stored or compared between machines.
//
// Writes are billed, and usually no standby exists. So a standby *knocks*: it rewrites the lease with a marked nonce.
// The holder only reads the lease until it sees a knock, and then renews for `watched_for`. A holder that can do
// neither steps down before a standby can take over, provided that their clocks run at similar rates.
//
// Why a live holder keeps the lease (lease_liveness_test.cpp):
// - A standby counts time only while the current holder has had a recent knock, and therefore must renew.
// - A holder that succeeds another renews at once, as a standby that missed the change does not knock again.
// - No standby overwrites a knock, so a renewal loses at most one compare-and-set.
// - A standby extends its timeout by the store's latency, which delays the holder equally.
//
// Thread rule: one executor. Tasks must finish or be destroyed before the lease.
#pragma once

#include <optional>
#include <string>

#include "base/executor.h"
#include "base/result.h"
#include "base/task.h"
#include "codec/fields.h"
#include "ledger/objects/ids.h"
#include "store/object_store.h"

namespace zef::controller {

// The version of a lease describes its holder. Only monitoring reads it.
inline constexpr std::uint32_t outdated_lease_version = 1;  // it cannot read store format 6
inline constexpr std::uint32_t plain_lease_version = 2;
inline constexpr std::uint32_t healing_lease_version = 3;  // it runs a healer

struct LeaseObject {
  std::uint32_t version = plain_lease_version;
  FixedBytes<struct HolderIdTag, 16> holder{};   // random per process; zeros: released
  std::string name{};                            // the holder's display name
  std::uint64_t counter = 0;                     // increments with every write except a knock
  FixedBytes<struct LeaseNonceTag, 16> nonce{};  // of the last write: equal bytes are the same write
  friend bool operator==(const LeaseObject&, const LeaseObject&) = default;
  static constexpr auto fields = codec::fields<&LeaseObject::version, &LeaseObject::holder, &LeaseObject::name,
                                               &LeaseObject::counter, &LeaseObject::nonce>;
};

inline constexpr const char* lease_key = "controller/lease";

// The same lease, with a new nonce that marks a knock.
[[nodiscard]] LeaseObject knock_on(LeaseObject lease, Rng& rng);
[[nodiscard]] bool is_knock(const LeaseObject& lease);

struct LeaseOptions {
  std::string name;    // "w0 at 10.0.0.7"
  bool heals = false;  // the process runs a healer while it leads
  Duration expires = std::chrono::seconds(5);
  Duration margin = std::chrono::seconds(1);        // the holder steps down this much earlier
  Duration watched_for = std::chrono::minutes(10);  // after a knock; a standby knocks twice in this time
};

class Lease {
 public:
  Lease(Executor& executor, Rng& rng, store::ObjectStore& store, LeaseOptions options);
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;

  // Renews the lease when due, takes it if it is free, or watches it. Call about once per second, never concurrently.
  // Store errors are ignored.
  Task<void> tick();
  // Releases the lease, so that the next process need not wait.
  Task<void> give_up();

  [[nodiscard]] bool held() const;
  [[nodiscard]] const std::string& holder_name() const { return seen_.name; }  // as last seen
  // How often this process has acquired the lease: in total, and after an expiry.
  [[nodiscard]] std::uint64_t terms() const { return terms_; }
  [[nodiscard]] std::uint64_t takeovers() const { return takeovers_; }

 private:
  using Nonce = decltype(LeaseObject::nonce);
  // These return false if another process wrote first, and the holder should try again at once.
  Task<bool> poll();
  Task<bool> keep(store::Tag over, const LeaseObject& found, MonotonicTime read);
  Task<bool> write(std::optional<store::Tag> over, LeaseObject object);

  [[nodiscard]] LeaseObject mine_after(const LeaseObject& previous) const;
  Task<void> watch(store::Tag over, LeaseObject found, MonotonicTime read);
  Task<Result<bool>> put(std::optional<store::Tag> over, LeaseObject object);
  void observe(const LeaseObject& object);
  void note_knock(MonotonicTime begun);
  [[nodiscard]] bool holder_must_write() const;
  [[nodiscard]] Duration renewal_time() const { return get_time_ + put_time_; }

  Executor& executor_;
  Rng& rng_;
  store::ObjectStore& store_;
  const LeaseOptions options_;
  const decltype(LeaseObject::holder) me_;
  LeaseObject seen_;                        // as last read or written
  std::optional<MonotonicTime> changed_;    // when its holder was last seen to write
  std::optional<MonotonicTime> confirmed_;  // start of the last request that confirmed this process as the holder
  Nonce written_;                           // of this process's last successful write
  Nonce tried_;                             // of its last attempt
  std::optional<MonotonicTime> watched_;    // when this process, as the holder, last saw a knock
  std::optional<MonotonicTime> knocked_;    // the last knock at the current holder, by any standby
  MonotonicTime watching_since_{};          // since when the holder has continuously had to renew
  Duration get_time_{};                     // of the slowest recent request
  Duration put_time_{};
  std::uint64_t terms_ = 0;
  std::uint64_t takeovers_ = 0;
};

}  // namespace zef::controller
