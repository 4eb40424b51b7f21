#include "worker/requests/change_listings.h"

#include "base/parallel.h"
#include "net/flow_tag.h"
#include "worker/requests/cold_reads.h"
#include "worker/state/slices.h"

namespace zef::worker {
namespace {

using namespace protocol;

constexpr std::size_t changed_shards_at_once = 8;
constexpr std::size_t changes_read_bytes = 512U << 10;  // of one shard's rows in one page
constexpr std::size_t changes_gets_max = 32;
constexpr std::size_t examined_rows_per_iteration = 16'384;
constexpr Duration changes_time_max = std::chrono::seconds(1);  // no further shard is begun afterwards

// UIDs take up to 257 bytes, so the number of entries alone does not bound a page.
std::size_t entry_bytes(const ChangedAccount& entry) { return 9 + 8 * entry.account.depth(); }
constexpr std::size_t usual_entry_bytes = 32;

// Merges the cold accounts, which are complete up to `cold_end`, into the working ones. A working row is the newer one.
void merge_changes(ShardChanges& changes, std::vector<ChangedAccount> cold, const std::optional<Uid>& cold_end) {
  std::vector<ChangedAccount> all;
  std::ranges::set_union(changes.accounts, cold, std::back_inserter(all), {}, &ChangedAccount::account,
                         &ChangedAccount::account);
  if (cold_end && (!changes.more_after || *cold_end < *changes.more_after)) changes.more_after = cold_end;
  while (changes.more_after && !all.empty() && *changes.more_after < all.back().account) all.pop_back();
  changes.accounts = std::move(all);
}

// Returns the size of the entries that remain.
std::size_t cut_changes(ShardChanges& changes, std::size_t bytes_max) {
  std::size_t bytes = 0, count = 0;
  while (count < changes.accounts.size() && bytes < bytes_max) bytes += entry_bytes(changes.accounts[count++]);
  if (count == changes.accounts.size()) return bytes;
  changes.accounts.resize(count);
  changes.more_after = changes.accounts.back().account;
  return bytes;
}

}  // namespace

struct ChangeListings::Page {
  ChangesPage page;
  MonotonicTime deadline;
  std::size_t bytes = 0;  // of its entries
  std::size_t gets = 0;
  std::size_t examined = 0;  // working rows
  std::size_t examined_at_pause = 0;
  std::optional<Error> failure{};
};

ChangeListings::ChangeListings(Parts parts, std::size_t page_bytes)
    : parts_(std::move(parts)), accounts_max_(std::max<std::size_t>(page_bytes / 8 / usual_entry_bytes, 1)) {}

Task<> ChangeListings::serve(Caller caller, QueryChanges query) {
  Executor& executor = parts_.reader.executor();
  BulkBudget& budget = parts_.budget.of(caller);
  const net::FlowId flow = net::flow_of_request(caller.request_id);
  if (!co_await budget.enter(flow)) co_return parts_.respond(caller, Refused{Overloaded{BulkBudget::retry_after_ms}});
  Page page{{hash_of(query), {}}, executor.now() + changes_time_max};
  std::vector<const ShardCursor*> changed;
  for (const ShardCursor& cursor : query.cursors) {
    const ServedShard* owned = parts_.shards.find(cursor.shard);
    if (owned == nullptr) continue;
    if (const std::uint64_t count = owned->shard.totals().executed; count <= cursor.since)
      page.page.shards.push_back({cursor.shard, count, {}, {}});
    else
      changed.push_back(&cursor);
  }
  co_await in_parallel(executor, changed.size(), changed_shards_at_once,
                       [&](std::size_t i) { return add_shard(page, *changed[i]); });
  constexpr std::size_t shard_bytes = 12;
  budget.spend_reads(flow, page.gets);
  budget.spend_bytes(flow, page.bytes + shard_bytes * page.page.shards.size() + page.examined);
  budget.leave();
  if (page.failure && page.page.shards.empty())
    co_return parts_.respond(caller, Refused{refusal_for_read(*page.failure)});
  parts_.sign(caller, std::move(page.page));
}

// The count, the working rows and the tables are taken at one moment, so the shard may change or leave during the scan.
Task<> ChangeListings::add_shard(Page& page, const ShardCursor& cursor) {
  Executor& executor = parts_.reader.executor();
  if (page.examined >= page.examined_at_pause + examined_rows_per_iteration) {
    co_await next_iteration(executor);
    page.examined_at_pause = page.examined;
  }
  const std::size_t shard_bytes_max = accounts_max_ * usual_entry_bytes;
  const ServedShard* owned = parts_.shards.find(cursor.shard);
  if (owned == nullptr || page.bytes >= 2 * shard_bytes_max || page.gets >= changes_gets_max ||
      executor.now() >= page.deadline)
    co_return;
  const shard::Shard& shard = owned->shard;
  ShardChanges changes = shard.working_changes(cursor.since, cursor.after, accounts_max_, &page.examined);
  if (shard.has_cold_accounts()) {
    const auto read = co_await add_cold_accounts(shard.tables(), shard.stamp_floor(), cursor, changes, page.gets);
    if (!read) co_return (void)(page.failure = read.error());
  }
  page.bytes += cut_changes(changes, shard_bytes_max);
  page.page.shards.push_back(std::move(changes));
}

// A row that a working one hides has no higher stamp than that one, so the scan need not know the working rows.
Task<Result<void>> ChangeListings::add_cold_accounts(shard::Tables tables, std::uint64_t floor,
                                                     const ShardCursor& cursor, ShardChanges& changes,
                                                     std::size_t& gets) {
  const auto is_wanted = [&](shard::RowSummary summary) { return std::max(summary.stamp, floor) > cursor.since; };
  const auto has_wanted_block = [&](const shard::Table& table) {
    return std::ranges::any_of(table.blocks(), is_wanted, &shard::Table::Block::summary);
  };
  if (std::ranges::none_of(*tables, has_wanted_block)) co_return Result<void>{};
  tables::Scan scan(
      parts_.reader, cursor.shard, {}, *tables,
      {.prefix = shard::key_prefix(shard::RowKind::account),
       .from = cursor.after ? shard::key_after(shard::row_key({shard::RowKind::account, &*cursor.after})) : "",
       .read_bytes = changes_read_bytes,
       .wants_block = is_wanted,
       .wants_newest_first = true,
       .gets = &gets});
  std::vector<ChangedAccount> cold;
  std::optional<Uid> end;
  Result<void> decoded;
  std::size_t bytes = 0;
  ZEF_CO_TRY(co_await scan.run([&](tables::RowView row) {
    if (is_wanted(shard::RowSummary::of(row.value))) {
      auto state = shard::account_in(row.key, row.value);
      if (!state) decoded = std::unexpected(std::move(state.error()));
      if (state && state->next.value() > 0) cold.push_back({std::move(state->account), state->next});
    }
    bytes += row.key.size() + row.value.size();
    // Rows have a few bytes of framing, so this stays within one GET of consecutive blocks.
    if (cold.size() == accounts_max_ || bytes >= changes_read_bytes / 8 * 7) end = shard::uid_in(row.key);
    return decoded && !end;
  }));
  ZEF_CO_TRY(decoded);
  merge_changes(changes, std::move(cold), end);
  co_return Result<void>{};
}

}  // namespace zef::worker
