#include "worker/upkeep/scrub_schedule.h"

#include "base/mutant.h"
#include "ledger/objects/checksummed.h"
#include "ledger/objects/objects.h"

namespace zef::worker {
namespace {

constexpr const char* scrub_note_key = "scrubbed";

}  // namespace

std::uint64_t ScrubSchedule::hour() const {
  return static_cast<std::uint64_t>(clock_.wall_now().time_since_epoch() / period_);
}

Task<> ScrubSchedule::write_note(std::uint64_t hour) {
  (void)co_await ledger::put_unless(*store_, scrub_note_key, ledger::encode_checksummed(hour),
                                    [](ByteView) { return false; });
}

// Without a usable note, the count starts now.
Task<Result<bool>> ScrubSchedule::resume() {
  if (store_ == nullptr || mutant("rester_never_scrubs")) co_return false;
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await ledger::get_object(*store_, scrub_note_key));
  const auto noted = got ? ledger::decode_checksummed<std::uint64_t>(got->bytes) : std::nullopt;
  if (!noted || *noted > hour() + 1) {
    co_await write_note(hour());
    co_return false;
  }
  next_ = *noted + 1;
  co_return *noted + table_cycle <= hour();
}

Task<> ScrubSchedule::begin() {
  last_ = hour();
  next_ = std::min(next_, last_);
  if (store_ != nullptr) co_await write_note(last_);
}

bool ScrubSchedule::is_due(std::uint64_t random, std::uint64_t cycle) const {
  ZEF_CHECK(next_ <= last_);  // only between begin() and end(); the difference below would wrap
  return (random % cycle + cycle - next_ % cycle) % cycle <= last_ - next_;
}

}  // namespace zef::worker
