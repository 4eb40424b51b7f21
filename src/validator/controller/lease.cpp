#include "controller/lease.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "codec/bcs.h"
#include "ledger/objects/objects.h"

namespace zef::controller {
namespace {

constexpr std::array<std::uint8_t, 4> knock_mark = {'k', 'n', 'c', 'k'};
constexpr int lease_tries_max = 3;  // in one tick

// Follows a slower store at once, and a faster one by and by. A request that was paused counts for no more than `limit`.
void note_request_time(Duration& slowest, Duration took, Duration limit) {
  slowest = std::max(std::min(took, limit), slowest * 3 / 4);
}

}  // namespace

LeaseObject knock_on(LeaseObject lease, Rng& rng) {
  rng.fill(lease.nonce.bytes);
  std::ranges::copy(knock_mark, lease.nonce.bytes.begin());
  return lease;
}

bool is_knock(const LeaseObject& lease) {
  return std::equal(knock_mark.begin(), knock_mark.end(), lease.nonce.bytes.begin());
}

Lease::Lease(Executor& executor, Rng& rng, store::ObjectStore& store, LeaseOptions options)
    : executor_(executor),
      rng_(rng),
      store_(store),
      options_(std::move(options)),
      me_(ledger::random_id<decltype(LeaseObject::holder)>(rng)) {}

bool Lease::held() const { return confirmed_ && executor_.now() - *confirmed_ < options_.expires - options_.margin; }

// A knock does not count as a renewal.
void Lease::observe(const LeaseObject& object) {
  const bool another = !changed_ || object.holder != seen_.holder;
  if (another) {
    log::info("controller", "the lease is {}", object.name.empty() ? "free" : "held by " + object.name);
    if (!mutant("knock_at_former_holder")) knocked_.reset();
  }
  if (another && object.holder == me_) {
    ++terms_;
    if (seen_.holder != decltype(seen_.holder){}) ++takeovers_;
    if (changed_ && !mutant("knock_at_former_holder")) watched_ = executor_.now();
  }
  if (another || object.counter != seen_.counter) changed_ = executor_.now();
  seen_ = object;
}

// Over the version that was read, or where nothing was.
Task<Result<bool>> Lease::put(std::optional<store::Tag> over, LeaseObject object) {
  const MonotonicTime begun = executor_.now();
  auto written = co_await ledger::write_object(store_, lease_key, ledger::encode_object(object), over);
  if (written) note_request_time(put_time_, executor_.now() - begun, options_.expires / 2);
  co_return written;
}

// The next read resolves an ambiguous write.
Task<bool> Lease::write(std::optional<store::Tag> over, LeaseObject object) {
  const MonotonicTime begun = executor_.now();
  object.nonce = ledger::random_id<Nonce>(rng_);
  tried_ = object.nonce;
  const auto written = co_await put(std::move(over), object);
  if (!written || !*written) co_return !written;
  observe(object);
  written_ = object.nonce;
  confirmed_ = object.holder == me_ ? std::optional(begun) : std::nullopt;
  co_return true;
}

LeaseObject Lease::mine_after(const LeaseObject& previous) const {
  LeaseObject mine{.holder = me_, .name = options_.name, .counter = previous.counter + 1};
  if (options_.heals) mine.version = healing_lease_version;
  return mine;
}

// Handles a lease that this process holds.
Task<bool> Lease::keep(store::Tag over, const LeaseObject& found, MonotonicTime read) {
  if (found.nonce != written_ && found.nonce != tried_) watched_ = read;
  if (!watched_ || read - *watched_ >= options_.watched_for) {
    confirmed_ = read;
    co_return true;
  }
  co_return co_await write(std::move(over), mine_after(found));
}

bool Lease::holder_must_write() const { return knocked_ && executor_.now() - *knocked_ < options_.watched_for * 3 / 4; }

// The request that made the knock, or found it, has just ended.
void Lease::note_knock(MonotonicTime begun) {
  if (!holder_must_write()) watching_since_ = executor_.now();
  knocked_ = begun;
}

// Handles a lease that is free, or held by another process.
Task<void> Lease::watch(store::Tag over, LeaseObject found, MonotonicTime read) {
  if (is_knock(found)) note_knock(read);
  const Duration timeout = options_.expires + 3 * renewal_time();
  const bool expired = holder_must_write() && read - std::max(*changed_, watching_since_) >= timeout;
  if (expired || found.holder == decltype(found.holder){}) {
    co_await write(std::move(over), mine_after(found));
  } else if (!is_knock(found) && (!knocked_ || read - *knocked_ >= options_.watched_for / 2)) {
    const MonotonicTime begun = executor_.now();
    const auto written = co_await put(std::move(over), knock_on(std::move(found), rng_));
    if (written && *written) note_knock(begun);
  }
}

Task<bool> Lease::poll() {
  const MonotonicTime read = executor_.now();
  auto got = co_await store_.get(lease_key);
  if (!got) co_return true;
  note_request_time(get_time_, executor_.now() - read, options_.expires / 2);
  if (!*got) co_return co_await write(std::nullopt, mine_after(seen_));
  // An undecodable lease is free.
  const LeaseObject found = codec::decode<LeaseObject>((*got)->bytes).value_or(LeaseObject{});
  observe(found);
  if (found.holder == me_) co_return co_await keep(std::move((*got)->tag), found, read);
  confirmed_.reset();
  co_await watch(std::move((*got)->tag), found, read);
  co_return true;
}

Task<void> Lease::tick() {
  // Slightly more than twice per validity period.
  const Duration renew_after = (options_.expires - options_.margin) * 9 / 20 - renewal_time();
  if (confirmed_ && executor_.now() - *confirmed_ < renew_after) co_return;
  for (int i = 0; i < lease_tries_max; ++i)
    if (co_await poll()) break;
}

Task<void> Lease::give_up() {
  if (seen_.holder != me_) co_return;
  for (int i = 0; i < lease_tries_max; ++i) {
    confirmed_.reset();
    auto got = co_await store_.get(lease_key);
    if (!got || !*got) co_return;
    const auto found = codec::decode<LeaseObject>((*got)->bytes);
    if (!found || found->holder != me_) co_return;
    LeaseObject released{.counter = found->counter + 1};
    if (co_await write(std::move((*got)->tag), std::move(released))) co_return;
  }
}

}  // namespace zef::controller
