#include "migration/member_listing.h"

#include <algorithm>

namespace zef::migration {
namespace {

constexpr int page_attempts_max = 3;  // per page, since a single lost response would hide a member
constexpr Duration listing_pause = std::chrono::milliseconds(200);
constexpr Duration delay_min = std::chrono::seconds(10);       // that the others get after a quorum has finished
constexpr Duration long_delay_min = std::chrono::minutes(10);  // the same, if some of that quorum are silent
constexpr Duration unit_of_delay =
    std::chrono::milliseconds(1);  // the least that a page costs, and what an account earns

// Whether the page is sorted, within the shard, and advances.
bool is_valid_listing(const ListingPage& page, ShardId shard, const std::optional<Uid>& after) {
  const auto fits = [&](const Uid& account) { return shard_of(account) == shard && after < account; };
  if (page.more_after &&
      (!fits(*page.more_after) || (!page.accounts.empty() && *page.more_after < page.accounts.back())))
    return false;
  return std::ranges::all_of(page.accounts, fits) && std::ranges::is_sorted(page.accounts, std::ranges::less_equal());
}

}  // namespace

// Each attempt waits longer, as the member may be busy, or may have to read a large table.
Task<std::optional<ListingPage>> MemberListings::read(Member& member, ShardId shard, Listing listing,
                                                      std::optional<Uid> after) {
  Executor& executor = quorum_.executor();
  const DriverOptions& options = quorum_.options();
  const MonotonicTime began = executor.now();
  for (int attempt = 1; !member.is_silent; ++attempt) {
    if (attempt > 1) co_await sleep_for(executor, listing_pause);
    auto answer = co_await member.link->ask_bulk(QueryListing{shard, listing, epoch_, after},
                                                 options.query_time_max * attempt / page_attempts_max);
    if (auto* page = answer ? std::get_if<ListingPage>(&*answer) : nullptr) {
      if (delay_max_)
        member.delay += std::max<Duration>((executor.now() - began) / std::int64_t(lanes_), unit_of_delay);
      member.is_silent |= !is_valid_listing(*page, shard, after) || (delay_max_ && member.delay > *delay_max_);
      if (member.is_silent) break;
      co_return std::move(*page);
    }
    const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
    if (const auto* wrong = refused != nullptr ? std::get_if<WrongEpoch>(&refused->why) : nullptr) {
      member.link->validator().knows_at_most(wrong->current);
      (void)co_await quorum_.teach(member.link->validator());
    }
    member.is_silent |= attempt == page_attempts_max;
  }
  co_return std::nullopt;
}

Task<void> MemberListings::await_openings(Member& member, ShardId shard) {
  Executor& executor = quorum_.executor();
  const MonotonicTime give_up = executor.now() + quorum_.options().operation_time_max;
  for (;;) {
    const auto page = co_await read(member, shard, list_opening, std::nullopt);
    if (!page || page->accounts.empty()) co_return;
    if (delay_max_) member.delay += listing_pause / std::int64_t(lanes_);
    member.is_silent |= executor.now() > give_up;
    co_await sleep_for(executor, listing_pause);
  }
}

void MemberListings::note_migrated(Member& member, std::size_t accounts) {
  if (delay_max_) member.delay -= unit_of_delay * static_cast<std::int64_t>(accounts);
}

void MemberListings::note_end(const Member& member) {
  const Weight weight = member.link->validator().weight();
  const Weight quorum = quorum_.network().in(epoch_).committee.quorum();
  ended_ += weight;
  finished_ += member.is_silent ? 0 : weight;
  if (ended_ < quorum) return;
  const Duration delay = std::max(quorum_.executor().now() - began_, finished_ >= quorum ? delay_min : long_delay_min);
  delay_max_ = std::min(delay, delay_max_.value_or(delay));
}

}  // namespace zef::migration
