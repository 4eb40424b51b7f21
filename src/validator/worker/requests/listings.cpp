#include "worker/requests/listings.h"

#include <set>

#include "base/mutant.h"
#include "ledger/objects/objects.h"
#include "net/flow_tag.h"
#include "protocol/owned_pages.h"
#include "shard/owner_search.h"
#include "shard/waiting_openings.h"
#include "worker/requests/cold_reads.h"
#include "worker/state/slices.h"

namespace zef::worker {
namespace {

using namespace protocol;

constexpr std::size_t listed_accounts_max = 4096;  // in one page, and working rows that it looks at
constexpr std::uint64_t listings_max = 256;        // of each kind, in progress
constexpr std::size_t scans_max = 16;              // likewise
constexpr std::size_t listing_read_bytes = 512U << 10;
constexpr Overloaded too_many_listings{.retry_after_ms = 50};

std::size_t page_size(const SweepListing& query) { return query.as_behind ? 1024 : listed_accounts_max; }

Answer answer_of(const SweepListing& query, ListingPage page) {
  if (!query.as_behind) return page;
  return Behind{.accounts = std::move(page.accounts), .more = page.more_after.has_value()};
}

// Selects rows and blocks by their summaries.
struct Selection {
  Selection(const shard::Shard& shard, const SweepListing& query)
      : lists_bound(query.listing == list_bound),
        epoch(query.epoch),
        idle_from(query.listing == list_unswept ? shard.idle_from(epoch) : epoch) {}

  [[nodiscard]] bool may_list(shard::RowSummary block) const {
    if (lists_bound) return block.is_bound();
    return block.is_behind(block.is_bound() ? epoch : idle_from);
  }
  [[nodiscard]] bool lists(shard::RowSummary row) const { return lists_bound ? row.is_bound_in(epoch) : may_list(row); }

  bool lists_bound;
  Epoch epoch;
  Epoch idle_from;
};

// Whether the index shows that a cold row may belong in the listing.
bool needs_tables(const shard::Shard& shard, const SweepListing& query) {
  if (!shard.has_cold_accounts() || mutant("empty_behind_page")) return false;
  const Selection selection(shard, query);
  for (const shard::Table& table : tables::all_of(shard.tables()))
    for (const shard::Table::Block& block : table.blocks())
      if (selection.may_list(block.summary)) return true;
  return false;
}

// The response, unless it needs the tables.
std::optional<Answer> list_from_memory(const ShardTable& shards, const SweepListing& query) {
  const ServedShard* owned = shards.find(query.shard);
  if (owned == nullptr) return Refused{Moved{query.shard}};
  if (query.listing == list_opening) {
    ListingPage page;
    if (auto parent = shard::parent_of_unswept_opening(owned->shard, query.epoch))
      page.accounts.push_back(std::move(*parent));
    return page;
  }
  if (needs_tables(owned->shard, query)) return std::nullopt;
  const auto list = query.listing == list_bound     ? &shard::Shard::bound_in
                    : query.listing == list_unswept ? &shard::Shard::unswept
                                                    : &shard::Shard::behind;
  ListingPage page{(owned->shard.*list)(query.epoch, query.after, page_size(query)), {}};
  if (page.accounts.size() == page_size(query)) page.more_after = page.accounts.back();
  return answer_of(query, std::move(page));
}

}  // namespace

Listings::Listings(tables::TableReader& reader, const ShardTable& shards, BulkBudget& budget, Respond respond,
                   std::size_t reads_max)
    : reader_(reader),
      shards_(shards),
      budget_(budget),
      respond_(std::move(respond)),
      owner_work_(reader.executor(), 4 * shard_count) {
  owner_scans_.set_slots(std::min(reads_max, scans_max));
  sweep_scans_.set_slots(std::min(reads_max, scans_max));
}

// ---- for sweeps

std::optional<Answer> Listings::ask(Caller caller, SweepListing query) {
  const net::FlowId flow = net::flow_of_request(caller.request_id);
  BulkBudget& budget = budget_.of(caller);
  if (auto known = list_from_memory(shards_, query)) {
    const std::size_t bytes = codec::encode(*known).size();
    if (!query.is_bulk || bytes <= budget.free_bytes()) return known;
    if (budget.has_spare_bytes(flow)) {
      budget.spend_bytes(flow, bytes);
      return known;
    }
  }
  if (query.is_bulk) {
    scope_.spawn(list_within_budget(caller, std::move(query)));
    return std::nullopt;
  }
  if (!sweeps_waiting_.admits(flow, listings_max)) return Refused{too_many_listings};
  scope_.spawn(list_in_turn(caller, std::move(query)));
  return std::nullopt;
}

Task<> Listings::list_in_turn(Caller caller, SweepListing query) {
  const net::FlowId flow = net::flow_of_request(caller.request_id);
  sweeps_waiting_.take(flow);
  co_await wait_for_turn(sweep_scans_, flow);
  co_await next_iteration(reader_.executor());  // not inside the tick
  respond_(caller, co_await list_page(std::move(query)));
  sweeps_waiting_.release(flow);
  sweep_scans_.finish();
}

Task<> Listings::list_within_budget(Caller caller, SweepListing query) {
  const net::FlowId flow = net::flow_of_request(caller.request_id);
  BulkBudget& budget = budget_.of(caller);
  const bool has_entered = co_await budget.enter(flow);
  co_await next_iteration(reader_.executor());  // not inside the tick
  if (!has_entered) co_return respond_(caller, Refused{Overloaded{BulkBudget::retry_after_ms}});
  std::size_t gets = 0;
  const Answer page = co_await list_page(std::move(query), &gets);
  budget.spend_reads(flow, gets);
  budget.spend_bytes(flow, codec::encode(page).size());
  respond_(caller, page);
  budget.leave();
}

Task<Answer> Listings::list_page(SweepListing query, std::size_t* gets) {
  constexpr std::size_t read_bytes_max = 2U << 20;
  for (std::size_t read_bytes = listing_read_bytes;; read_bytes = read_bytes_max) {
    if (auto known = list_from_memory(shards_, query)) co_return std::move(*known);
    auto page = co_await scan(shards_.find(query.shard)->shard, query, read_bytes, gets);
    if (!page) co_return Refused{refusal_for_read(page.error())};
    if (!query.as_behind || !page->accounts.empty() || !page->more_after) co_return answer_of(query, std::move(*page));
    query.after = std::move(page->more_after);
  }
}

// Ends after `read_bytes` of rows, whether or not they are listed. Uses the shard only until its first suspension.
Task<Result<ListingPage>> Listings::scan(const shard::Shard& shard, const SweepListing& query, std::size_t read_bytes,
                                         std::size_t* gets) {
  const std::vector<shard::Row> working = shard.account_rows(query.after, listed_accounts_max);
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the shard may replace its tables during the scan
  const shard::Tables cold = shard.tables();
  ZEF_CHECK(cold != nullptr);  // list_from_memory() handles shards without tables
  ZEF_COSTLY_CHECK(std::ranges::is_sorted(working, {}, &shard::Row::key));  // T7: the merge would skip rows
  const Selection selection(shard, query);
  tables::Scan scan(
      reader_, query.shard, working, *cold,
      {.prefix = shard::key_prefix(shard::RowKind::account),
       .from = query.after ? shard::key_after(shard::row_key({shard::RowKind::account, &*query.after})) : "",
       .read_bytes = read_bytes,
       .wants_block = [&](shard::RowSummary block) { return selection.may_list(block); },
       .offers_blocks = true,
       .gets = gets});
  ListingPage page;
  std::size_t bytes = 0, working_seen = 0;
  ZEF_CO_TRY(co_await scan.run([&](tables::RowView row) {
    const bool is_working = working_seen < working.size() && working[working_seen].key == row.key;
    working_seen += is_working ? 1 : 0;
    bytes += row.key.size() + row.value.size();
    if (selection.lists(shard::RowSummary::of(row.value)))
      if (auto uid = shard::uid_in(row.key)) page.accounts.push_back(std::move(*uid));
    // Rows have a few bytes of framing, so this stays within the GET.
    if (page.accounts.size() == page_size(query) || working_seen == listed_accounts_max || bytes >= read_bytes / 8 * 7)
      page.more_after = shard::uid_in(row.key);
    return !page.more_after;
  }));
  ZEF_CHECK(page.accounts.size() <= page_size(query));  // T7: the scan ends at the cursor of a full page
  co_return page;
}

// ---- by owner

// What this worker knew about one key at one moment.
struct Listings::OwnerSearch {
  OwnedPage page;  // from working accounts
  ShardId home;    // of the key's entries
  tables::ScanRange range;
  std::vector<shard::Row> entries{};
  shard::Tables tables{};
};

std::optional<Answer> Listings::ask(Caller caller, QueryOwned query) {
  if (owner_queries_begun_ - owner_queries_ended_ >= listings_max) return Refused{too_many_listings};
  scope_.spawn(list_owned(caller, std::move(query)));
  return std::nullopt;
}

// Searches one key at a time between ticks, so that free queries cannot hold up payments. Shards may move meanwhile: the
// balancer retries unless the workers' counts add up to all shards.
Task<> Listings::list_owned(Caller caller, QueryOwned query) {
  const std::uint64_t number = ++owner_queries_begun_;
  const std::size_t size = owned_page_size(query);
  OwnedPages response{.pages = {}, .shards = shard_count};
  std::vector<const shard::Shard*> shards;
  std::vector<OwnerSearch> searches;
  for (const auto& [owner, after] : query.owners) {
    co_await owner_work_.take(number, shards_.size() + size);
    shards.clear();
    shards_.for_each([&](ShardId /*id*/, const ServedShard& owned) { shards.push_back(&owned.shard); });
    response.shards = std::min(response.shards, static_cast<std::uint16_t>(shards.size()));
    const std::string prefix = shard::owner_prefix(owner);
    OwnerSearch search{shard::search_owned(shards, {owner, after}, size),
                       shard::shard_of_owner(owner),
                       {prefix, after ? shard::key_after(shard::owner_key(owner, *after)) : prefix, 0}};
    if (const ServedShard* home = shards_.find(search.home)) {
      search.entries =
          home->shard.owner_rows(prefix, search.range.from, 3 * size + 1);  // two may repeat each working account
      search.tables = home->shard.tables();
    }
    response.pages.push_back(search.page);
    searches.push_back(std::move(search));
  }
  Result<std::vector<OwnedPage>> pages;
  if (std::ranges::any_of(searches, [](const OwnerSearch& it) { return it.tables || !it.entries.empty(); })) {
    pages = co_await ledger::gather<OwnedPage>(reader_.executor(), searches.size(), searches.size(),
                                               [&](std::size_t i) { return add_entries({number}, searches[i], size); });
    if (pages) response.pages.assign(pages->begin(), pages->end());
  }
  ZEF_CHECK(response.pages.size() == query.owners.size());  // the client matches pages to keys by position
  ++owner_queries_ended_;
  respond_(caller, pages ? Answer(std::move(response)) : Answer(Refused{refusal_for_read(pages.error())}));
}

// A working account's own magnitude is newer than that of its entry.
Task<Result<OwnedPage>> Listings::add_entries(net::FlowId flow, OwnerSearch& search, std::size_t size) {
  OwnedPage& page = search.page;
  std::set<Uid> working;
  for (const OwnedAccount& it : page.accounts) working.insert(it.account);
  co_await wait_for_turn(owner_scans_, flow);
  tables::Scan scan(reader_, search.home, search.entries, tables::all_of(search.tables), search.range);
  const auto scanned = co_await scan.run([&](tables::RowView row) {
    auto entry = row.value.empty() ? std::nullopt : shard::owned_in(row.key);
    if (entry && !working.contains(entry->account)) page.accounts.push_back(std::move(*entry));
    return page.accounts.size() <= working.size() + size;
  });
  owner_scans_.finish();
  ZEF_CO_TRY(scanned);
  std::ranges::sort(page.accounts, listed_before);
  page.more = page.more || page.accounts.size() > size;
  if (page.more) page.accounts.resize(size);
  co_return std::move(page);
}

}  // namespace zef::worker
