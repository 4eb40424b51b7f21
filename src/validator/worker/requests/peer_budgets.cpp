#include "worker/requests/peer_budgets.h"

#include "base/unix_time.h"
#include "ledger/reports.h"
#include "protocol/verification.h"

namespace zef::worker {
namespace {

using namespace protocol;

constexpr double seconds_per_day = 86'400;
constexpr double passes_per_day = 2;
constexpr double own_passes_per_day = 1e6;
// What a full pass costs at most, for ordinary payments. It reads every row, and every request with its certificate.
constexpr double pass_reads_per_shard = 64, pass_reads_per_item = 1.0 / 32;
constexpr double pass_bytes_per_shard = 128U << 10, pass_bytes_per_item = 2048;
constexpr std::size_t peer_queries_running_max = 16;
constexpr Duration budget_resize_period = std::chrono::minutes(1);
constexpr Duration consent_read_period = std::chrono::seconds(10);

// A day's worth may be spent at once, from any address. resize() sets the rates.
constexpr BulkOptions daily_budget{.reads_per_second = 1,
                                   .reads_burst = seconds_per_day,
                                   .bytes_per_second = 1,
                                   .bytes_burst = seconds_per_day,
                                   .addresses_max = 0,
                                   .running_max = peer_queries_running_max};

}  // namespace

BulkBudget* PeerBudgets::find(const Credential& credential) {
  const auto& [sender, recipient, time_ms] = credential.introduction;
  const std::uint64_t now_ms = to_unix_ms(parts_.executor.wall_now());
  if (recipient != parts_.key.public_key() ||
      std::max(now_ms, time_ms) - std::min(now_ms, time_ms) > introduction_lasts_ms || !is_entitled(sender) ||
      !verify_signed(parts_.network, parts_.roots, sender, credential.introduction, credential.signature))
    return nullptr;
  std::unique_ptr<Entry>& entry = entries_[sender];
  if (!entry) entry = std::make_unique<Entry>(BulkBudget(parts_.executor, daily_budget, reads_max_));
  if (entry->sized_at + budget_resize_period <= parts_.executor.now()) resize(*entry, sender == recipient);
  return entry->budget.is_funded({}) ? &entry->budget : nullptr;
}

bool PeerBudgets::is_entitled(const PublicKey& key) {
  const Network& newest = parts_.network.newest();
  const Network& previous = parts_.network.in(Epoch(std::max<std::uint64_t>(newest.epoch.value(), 1) - 1));
  if (key == parts_.key.public_key() || newest.committee.is_member(key) || previous.committee.is_member(key))
    return true;
  if (parts_.executor.now() >= next_consent_read_) scope_.spawn(read_invited());
  return std::ranges::count(invited_, key) > 0;
}

Task<> PeerBudgets::read_invited() {
  next_consent_read_ = MonotonicTime::max();
  const auto report =
      co_await ledger::read_report(parts_.store, parts_.network.newest().epoch, parts_.executor.wall_now());
  next_consent_read_ = parts_.executor.now() + consent_read_period;
  if (!report) co_return;
  invited_.clear();
  if (!report->consent) co_return;
  for (const Seat& seat : report->consent->what.next.seats)
    if (seat.validator.weight > 0) invited_.push_back(seat.validator.public_key);
}

void PeerBudgets::resize(Entry& entry, bool is_own) {
  const Totals totals = parts_.shards.totals();
  const auto items = static_cast<double>(totals.accounts) + static_cast<double>(totals.executed);
  const auto shards = static_cast<double>(std::max<std::size_t>(parts_.shards.size(), 1));
  const double passes_per_second = (is_own ? own_passes_per_day : passes_per_day) / seconds_per_day;
  entry.budget.set_rates(passes_per_second * (pass_reads_per_shard * shards + pass_reads_per_item * items),
                         passes_per_second * (pass_bytes_per_shard * shards + pass_bytes_per_item * items));
  entry.sized_at = parts_.executor.now();
}

}  // namespace zef::worker
