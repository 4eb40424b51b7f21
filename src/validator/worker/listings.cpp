#include "worker/listings.h"

#include <set>

#include "base/mutant.h"
#include "ledger/objects.h"
#include "net/flow_tag.h"
#include "protocol/owned_pages.h"
#include "shard/owner_search.h"
#include "worker/cold_reads.h"
#include "worker/slices.h"

namespace zef::worker {
namespace {

using namespace protocol;

constexpr std::size_t listed_accounts_max = 1024;  // in one page
constexpr std::uint64_t listings_max = 256;        // of each kind, in progress
constexpr std::size_t scans_max = 16;              // likewise
constexpr std::size_t listing_read_bytes = 256U << 10;
constexpr Overloaded too_many_listings{.retry_after_ms = 50};

Behind page_of(std::vector<Uid> accounts) {
  const bool more = accounts.size() == listed_accounts_max;
  return {.accounts = std::move(accounts), .more = more};
}

bool may_list(const SweepListing& query, shard::RowSummary block) {
  return query.bound ? block.is_bound() : block.is_behind(query.epoch);
}

// The response, unless the index shows that a cold row may belong in it.
std::optional<Answer> list_from_memory(const ShardTable& shards, const SweepListing& query) {
  const OwnedShard* owned = shards.find(query.shard);
  if (owned == nullptr) return Refused{Moved{query.shard}};
  for (const shard::Table& table : tables::all_of(owned->shard.tables()))
    for (const shard::Table::Block& block : table.blocks())
      if (may_list(query, block.summary) && !mutant("empty_behind_page")) return std::nullopt;
  return page_of(query.bound ? owned->shard.bound_in(query.epoch, query.after, listed_accounts_max)
                             : owned->shard.behind(query.epoch, query.after, listed_accounts_max));
}

}  // namespace

Listings::Listings(tables::Reader& reader, const ShardTable& shards, Respond respond)
    : reader_(reader), shards_(shards), respond_(std::move(respond)), owner_work_(reader.executor(), 4 * shard_count) {
  owner_scans_.set_slots(scans_max);
  sweep_scans_.set_slots(scans_max);
}

// ---- for sweeps

std::optional<Answer> Listings::ask(Caller caller, SweepListing query) {
  if (auto known = list_from_memory(shards_, query)) return known;
  if (!sweeps_waiting_.admits(net::flow_of_request(caller.request_id), listings_max)) return Refused{too_many_listings};
  scope_.spawn(list_in_turn(caller, std::move(query)));
  return std::nullopt;
}

Task<> Listings::list_in_turn(Caller caller, SweepListing query) {
  const net::FlowId flow = net::flow_of_request(caller.request_id);
  sweeps_waiting_.take(flow);
  co_await wait_for_turn(sweep_scans_, flow);
  co_await next_iteration(reader_.executor());  // not inside the tick
  respond_(caller, co_await scan_for(query));
  sweeps_waiting_.release(flow);
  sweep_scans_.finish();
}

Task<Answer> Listings::scan_for(const SweepListing& query) {
  if (auto known = list_from_memory(shards_, query)) co_return std::move(*known);
  const std::vector<shard::Row> working = shards_.find(query.shard)->shard.account_rows();
  const shard::Tables cold = shards_.find(query.shard)->shard.tables();
  tables::Scan scan(
      reader_, query.shard, working, *cold,
      {.prefix = shard::key_prefix(shard::RowKind::account),
       .from = query.after ? shard::key_after(shard::row_key({shard::RowKind::account, &*query.after})) : "",
       .read_bytes = listing_read_bytes,
       .wants_block = [&](shard::RowSummary block) { return may_list(query, block); }});
  std::vector<Uid> accounts;
  const auto scanned = co_await scan.run([&](tables::RowView row) {
    const auto summary = shard::RowSummary::of(row.value);
    if (query.bound ? summary.is_bound_in(query.epoch) : summary.is_behind(query.epoch))
      if (auto uid = shard::uid_in(row.key)) accounts.push_back(std::move(*uid));
    return accounts.size() < listed_accounts_max;
  });
  if (!scanned) co_return Refused{refusal_for_read(scanned.error())};
  co_return page_of(std::move(accounts));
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
    shards_.for_each([&](ShardId /*id*/, const OwnedShard& owned) { shards.push_back(&owned.shard); });
    response.shards = std::min(response.shards, static_cast<std::uint16_t>(shards.size()));
    const std::string prefix = shard::owner_prefix(owner);
    OwnerSearch search{shard::search_owned(shards, {owner, after}, size),
                       shard::shard_of_owner(owner),
                       {prefix, after ? shard::key_after(shard::owner_key(owner, *after)) : prefix, 0}};
    if (const OwnedShard* home = shards_.find(search.home)) {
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
