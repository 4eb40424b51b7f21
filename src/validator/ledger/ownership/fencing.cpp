// Why fencing is safe. The victim acknowledges slot j only when 0..j are in the store (Wal::slot_is_in_store). The
// worker head leaves Active, by seal_worker's compare-and-set, before the first probe (a LIST is one), so `trim` is
// frozen and no slot that a probe has seen can vanish. find_seal puts a SEAL only at a slot below which it has seen
// every slot taken, and a SEAL is never deleted: the victim's own put_if_absent at k finds it and fences
// (Wal::settle_exists), so slot k is never confirmed, nor any after it.
//
// A slot that is known to have been confirmed counts as taken, even if the store has lost it. The SEAL goes beyond the
// hole, and replay blocks the shards that need the slot until it is restored.
#include "ledger/ownership/fencing.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/text.h"
#include "ledger/anchor/anchor.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"
#include "ledger/objects/read_ahead.h"
#include "ledger/wal/segment.h"

namespace zef::ledger {
namespace {

constexpr std::size_t probes_in_flight = 2 * slots_in_flight_max + 2;  // one round reaches the end of the listing
constexpr std::size_t keys_listed = 100'000;  // per request; some providers scan all earlier keys for each page

// The first slot from `from` on that the listing lacks. One request covers thousands of keys.
Task<Slot> end_of_listing(store::ObjectStore& store, WorkerId victim, Slot from) {
  const std::string prefix = directory_of(slot_key(victim, 0));
  for (Slot slot = from;;) {
    const auto keys = co_await store.list(prefix, slot == 0 ? "" : slot_key(victim, slot - 1), keys_listed);
    if (!keys) co_return slot;
    for (const std::string& key : *keys) {
      if (key != slot_key(victim, slot)) co_return slot;
      ++slot;
    }
    if (keys->size() < keys_listed) co_return slot;
  }
}

// Skips the slots that hold segments. A listed slot far before the last cannot be a SEAL, since the worker wrote beyond
// it; for the rest, headers are read in parallel. This is only an optimisation: find_seal handles doubtful slots.
Task<Slot> skip_segments(Executor& executor, store::ObjectStore& store, WorkerId victim, Slot from) {
  const Slot listed = co_await end_of_listing(store, victim, from);
  from = std::max(from, listed - std::min<Slot>(listed, 2 * slots_in_flight_max));
  ReadAhead headers(
      executor, store, [victim](Slot slot) { return slot_key(victim, slot); }, from, slot_max, probes_in_flight,
      store::Range{0, slot_header_size});
  for (Slot slot = from; slot < slot_max; ++slot) {
    const auto got = co_await headers.next();
    if (!got || !*got) co_return slot;
    const auto seal = is_seal((*got)->bytes);
    if (!seal || *seal) co_return slot;
  }
  co_return slot_max;
}

// The slots that segments beyond `slot` prove to have been confirmed; at least `slot`.
Task<Result<Slot>> confirmed_beyond(Sealer sealer, WorkerId victim, Slot slot) {
  const std::string prefix = directory_of(slot_key(victim, 0));
  ZEF_CO_TRY_ASSIGN(const auto& keys,
                    co_await list_objects(sealer.store, prefix, slot_key(victim, slot), slots_in_flight_max));
  // The count only grows from slot to slot, so the last intact header decides.
  for (const std::string& key : std::views::reverse(keys)) {
    const Slot later = parse_integer<Slot>(key.substr(prefix.size()), 16).value_or(0);
    if (key != slot_key(victim, later)) continue;
    ZEF_CO_TRY_ASSIGN(const auto& got,
                      co_await allowing_damage(get_object(sealer.store, key, store::Range{0, slot_header_size})));
    const ByteView header = got && *got ? ByteView((*got)->bytes) : ByteView();
    const auto seal = is_seal(header);
    slot = std::max(slot, seal.value_or(false) ? later : confirmed_before(later, header));
    if (seal) break;
  }
  co_return slot;
}

// The first slot from `slot` on that may be free or hold a SEAL, and is not known to have been confirmed.
Task<Result<Slot>> skip_confirmed(Sealer sealer, WorkerId victim, Slot slot, bool reads_ahead) {
  for (;; reads_ahead = true) {
    if (reads_ahead && sealer.executor != nullptr)
      slot = co_await skip_segments(*sealer.executor, sealer.store, victim, slot);
    ZEF_CO_TRY_ASSIGN(const Slot confirmed,
                      co_await patiently(sealer.executor, [&] { return confirmed_beyond(sealer, victim, slot); }));
    if (std::exchange(slot, confirmed) == confirmed) co_return slot;
  }
}

// Returns the first slot that holds any sealer's SEAL. If a free slot comes first, this sealer writes its SEAL there.
Task<Result<Slot>> find_seal(Sealer sealer, WorkerId victim, Slot from) {
  ZEF_CO_TRY_ASSIGN(Slot slot, co_await skip_confirmed(sealer, victim, from, true));
  if (mutant("takeover_without_seal")) co_return slot;
  for (RetryBudget retries(sealer.executor);;) {
    if (slot == slot_max)
      co_return corrupt_object(head_key(victim),
                               "this worker head, the watermark or a slot gives the WAL an impossible length");
    ZEF_CHECK(slot >= from);  // an earlier slot may be free only because it was trimmed or lost
    const std::string key = slot_key(victim, slot);
    // This sealer's SEAL for a slot always has the same bytes, so the write is idempotent.
    const auto put = co_await create_object(sealer.store, key, store::content(encode_seal({victim, sealer.id, slot})));
    if (put && *put) co_return slot;
    Result<std::optional<store::Object>> found;
    if (put) found = co_await get_object(sealer.store, key);
    if (!found || !*found) {
      const Error unreadable{ErrorKind::unavailable, key + ": exists, but cannot be read"};
      ZEF_CO_TRY(co_await retries.retry(!put ? put.error() : !found ? found.error() : unreadable));
      continue;
    }
    ZEF_CO_TRY_ASSIGN(const auto& decoded, decode_slot_of(victim, slot, (*found)->bytes));
    const auto* seal = std::get_if<Seal>(&decoded);
    const bool passes = mutant("pass_foreign_seal") && seal && seal->sealer != sealer.id;
    if (seal && !passes) co_return slot;
    ZEF_CO_TRY_SET(slot, co_await skip_confirmed(sealer, victim, slot + 1, false));
  }
}

struct LogState {
  WorkerHead head;
  std::optional<store::Tag> tag;
  StoredWatermark watermark;
  bool damaged = false;  // `head` is a substitute
};

// A damaged head can be replaced only if there is a watermark, which is never below the lost `trim`.
Task<Result<LogState>> read_log_state(Sealer sealer, WorkerId victim) {
  ZEF_CO_TRY_ASSIGN(auto& read, co_await both(sealer.executor, get_object(sealer.store, head_key(victim)),
                                              read_watermark(sealer.store, victim, sealer.parallel)));
  auto& [got, watermark] = read;
  auto head = got ? decode_head(victim, got->bytes)
                  : corrupt_object(head_key(victim), "missing, although the shard map refers to this worker");
  if (!head && (!watermark.intact || mutant("damaged_head_stays"))) co_return std::unexpected(std::move(head.error()));
  WorkerHead substitute = substitute_head(victim);
  if (watermark.rotates) substitute.version = rotating_head_version;
  co_return LogState{head.value_or(substitute), got ? std::optional(got->tag) : std::nullopt, std::move(watermark),
                     !head};
}

// Changes the head's state by compare-and-set. Returns false if another process has changed the head.
Task<Result<bool>> mark_head(Sealer sealer, LogState& log, decltype(WorkerHead::state) state) {
  // The states follow each other in the order Active, Sealing, Sealed.
  ZEF_CHECK(!std::holds_alternative<Sealed>(log.head.state));
  log.head.state = state;
  log.head.nonce = random_id<decltype(log.head.nonce)>(sealer.rng);
  ZEF_CO_TRY_SET(log.tag, co_await write_version(sealer.store, head_key(log.head.worker),
                                                 store::content(encode_head(log.head)), log.tag));
  co_return log.tag.has_value();
}

// Writes the SEAL and closes the watermark. Empty if the watermark has changed: it may now lie beyond that SEAL.
Task<Result<std::optional<Slot>>> close_log(Sealer sealer, LogState& log, Slot known) {
  ZEF_CHECK(std::holds_alternative<Sealing>(log.head.state));  // `trim` is frozen before the first probe
  const WorkerId victim = log.head.worker;
  const Watermark anchored = log.watermark.value;
  if (!mutant("seal_ignores_watermark")) known = std::max(known, anchored.slots);
  ZEF_CO_TRY_ASSIGN(const Slot slot, co_await find_seal(sealer, victim, std::max(log.head.trim, known)));
  ZEF_CHECK(slot >= anchored.slots);  // A2: the SEAL cuts off no anchored slot
  if (!log.watermark.tags[0] && log.head.version == unanchored_head_version) co_return slot;
  if (anchored.closed) co_return slot;  // it is final: what a zombie wrote after losing its SEAL is never anchored
  ZEF_CO_TRY_ASSIGN(const bool closed, co_await patiently(sealer.executor, [&] {
                      return write_watermark(sealer.store, victim, log.watermark, {slot, true, anchored.prefix});
                    }));
  co_return closed ? std::optional(slot) : std::nullopt;
}

}  // namespace

Task<Result<Slot>> seal_worker(Sealer sealer, WorkerId victim, Slot known) {
  for (RetryBudget retries(sealer.executor);;) {
    ZEF_CO_TRY_ASSIGN(auto& log, co_await patiently(sealer.executor, [&] { return read_log_state(sealer, victim); }));
    if (const auto* sealed = std::get_if<Sealed>(&log.head.state)) co_return sealed->at;
    if (mutant("rescue_without_seal") && sealer.executor != nullptr)
      co_return co_await skip_segments(*sealer.executor, sealer.store, victim, log.head.trim);
    if (log.damaged) log::warning("ledger", "{} is damaged or missing, and is being replaced", head_key(victim));
    Result<bool> marked = true;
    if (log.damaged || std::holds_alternative<Active>(log.head.state))
      marked = co_await mark_head(sealer, log, Sealing{});
    if (marked.value_or(false)) {
      ZEF_CO_TRY_ASSIGN(const auto slot, co_await close_log(sealer, log, known));
      if (!slot) continue;
      marked = co_await mark_head(sealer, log, Sealed{*slot});
      if (marked.value_or(false)) co_return *slot;
    }
    if (!marked) ZEF_CO_TRY(co_await retries.retry(marked.error()));  // the next read shows its outcome
  }
}

Task<Result<Slot>> measure_log(Sealer reader, WorkerHead head) {
  if (const auto* sealed = std::get_if<Sealed>(&head.state)) co_return sealed->at;
  ZEF_CO_TRY_ASSIGN(const auto& watermark, co_await read_watermark(reader.store, head.worker, reader.parallel));
  co_return co_await skip_confirmed(reader, head.worker, std::max(head.trim, watermark.value.slots), true);
}

Task<Result<void>> check_active(store::ObjectStore& store, WorkerId self, Executor* executor, StoredWatermark known) {
  const auto fenced_by_head = [&](std::string why) {
    return std::unexpected(Error{.kind = ErrorKind::fenced, .message = std::move(why), .object = head_key(self)});
  };
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store, head_key(self)));
  if (!got)
    co_return fenced_by_head(fmt::format(
        "this worker's head is missing: the store was emptied or replaced, or has lost {}", head_key(self)));
  const auto head = decode_head(self, got->bytes);
  if (head && !std::holds_alternative<Active>(head->state))
    co_return fail(ErrorKind::fenced, "another process has sealed this worker's WAL");
  ZEF_CO_TRY_ASSIGN(const auto& watermark, co_await refresh_watermark(store, self, std::move(known), executor));
  if (watermark.value.closed && !mutant("closed_watermark_ignored"))
    co_return fail(ErrorKind::fenced, "another process has closed this worker's watermark");
  if (!head && watermark.intact)
    co_return fenced_by_head(fmt::format("{} is damaged, and this worker's successor will replace it", head_key(self)));
  ZEF_CO_TRY(head);
  co_return Result<void>{};
}

}  // namespace zef::ledger
