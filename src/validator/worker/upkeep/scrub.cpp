#include "worker/upkeep/scrub.h"

#include "books/book.h"
#include "ledger/anchor/anchor.h"
#include "ledger/anchor/ballot_store.h"
#include "ledger/identity/seat.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/copies.h"
#include "ledger/ownership/fencing.h"
#include "ledger/ownership/ownership.h"
#include "ledger/ownership/wal_comparison.h"
#include "ledger/public_urls.h"
#include "shard/shard.h"
#include "tables/scrub.h"
#include "worker/state/slices.h"

namespace zef::worker {
namespace {

// Adds damage to the findings, one for each object, and returns any other error.
template <class T>
Result<void> note_finding(std::set<std::string>& found, const Result<T>& step) {
  if (step) return {};
  if (!ledger::is_damage(step.error())) return std::unexpected(step.error());
  const std::string& line = step.error().message;
  const std::string key = line.substr(0, line.find_first_of(":, "));
  if (const auto next = found.lower_bound(key); next == found.end() || !next->starts_with(key)) found.insert(line);
  return {};
}

Task<Result<void>> scrub_copied(store::ObjectStore& store, std::set<std::string>& found) {
  constexpr std::size_t keys_max = 100'000;
  // These two come first, for their own advice.
  ZEF_CO_TRY(note_finding(found, co_await ledger::read_public_urls(store)));
  ZEF_CO_TRY_ASSIGN(const auto& newcomer, co_await ledger::find_repair(store, ledger::newcomer_key));
  if (newcomer)
    found.insert(fmt::format("{}: damaged or missing; the workers rewrite it from its copy", ledger::newcomer_key));
  ZEF_CO_TRY_ASSIGN(const auto& keys,
                    co_await ledger::list_objects(store, std::string(ledger::copies_prefix), "", keys_max));
  for (const std::string& key : keys)
    ZEF_CO_TRY(
        note_finding(found, co_await ledger::get_copied(nullptr, store, key.substr(ledger::copies_prefix.size()))));
  co_return Result<void>{};
}

Task<Result<void>> scrub_ballots(store::ObjectStore& store, std::set<std::string>& found) {
  const auto compared = co_await ledger::compare_ballots(store);
  if (compared && !compared->damage.empty())
    found.insert(compared->damage + "; the workers rewrite it from the other ballot");
  co_return note_finding(found, compared);
}

Task<Result<std::monostate>> scrub_tables_of(tables::TableReader& reader, protocol::ShardId id, ScrubReport& report) {
  if (report.tables.contains(id))
    for (const shard::Table& table : *report.tables.at(id))
      if (const auto read = co_await tables::scrub(reader, id, table, tables::OnDamage::report); !read)
        ZEF_CO_TRY(ledger::block(&report.blocked, id, read.error()));
  co_return std::monostate{};
}

// Adds the shards with a damaged table to `blocked`.
Task<Result<void>> scrub_listed_tables(Executor& executor, store::ObjectStore& store, ScrubReport& report) {
  tables::TableReader reader(executor, store, 0);
  ZEF_CO_TRY(co_await ledger::gather<std::monostate>(executor, protocol::shard_count, 16, [&](std::size_t i) {
    return scrub_tables_of(reader, protocol::ShardId(static_cast<std::uint16_t>(i)), report);
  }));
  co_return Result<void>{};
}

// An object may have been collected since the map was read, so a finding must recur with a fresh entry.
Task<Result<void>> confirm_findings(Executor& executor, store::ObjectStore& store, ledger::BlockedShards blocked,
                                    const std::map<ledger::WorkerId, ledger::Slot>& ends,
                                    std::set<std::string>& found) {
  std::vector<protocol::ShardId> suspects;
  for (const auto& [shard, why] : blocked) suspects.push_back(shard);
  ZEF_CO_TRY_ASSIGN(auto& fresh, co_await ledger::read_entries(executor, store, std::move(suspects)));
  ZEF_CO_TRY_ASSIGN(auto& again, co_await scrub_shards(executor, store, std::move(fresh), ends));
  ZEF_CO_TRY(co_await scrub_listed_tables(executor, store, again));
  for (const auto& [shard, why] : again.blocked) ZEF_CO_TRY(note_finding(found, Result<void>(std::unexpected(why))));
  co_return Result<void>{};
}

}  // namespace

void ScrubReport::add_books(protocol::ShardId shard, const ledger::BookList& list) {
  for (const ledger::BookName& book : list) {
    const std::string key = ledger::book_key(ledger::group_of(shard), book.worker, book.number);
    books.emplace(key, book);
    book_shards[key].push_back(shard);
  }
}

Task<Result<ScrubReport>> scrub_shards(Executor& executor, store::ObjectStore& store,
                                       std::vector<ledger::OwnedShard> shards,
                                       std::map<ledger::WorkerId, ledger::Slot> open_ends) {
  ScrubReport report;
  const auto list = std::bind_front(&ScrubReport::add_books, &report);
  const auto load = [&](protocol::ShardId id, const ledger::Checkpoint::Part& part) -> Result<void> {
    ZEF_TRY_ASSIGN(auto& tables, part.whole ? shard::tables_in_snapshot(part.state) : nullptr);
    if (tables) report.tables[id] = std::move(tables);
    return {};
  };
  const auto replay = [&](protocol::ShardId id, const ledger::ReadPosition& /*place*/, ByteView body) -> Result<void> {
    static const std::size_t cooled = shard::Record(shard::Cooled{}).index();
    if (body.empty() || body[0] != cooled) return {};
    ZEF_TRY_SET(report.tables[id],
                shard::decode_tables(codec::decode<shard::Cooled>(body.subspan(1)).value_or(shard::Cooled{}).tables));
    return {};
  };
  // One group at a time, which bounds the memory.
  for (std::size_t group = 0; group < ledger::group_count; ++group) {
    std::vector<ledger::OwnedShard> part;
    std::ranges::copy_if(shards, std::back_inserter(part),
                         [&](const auto& one) { return ledger::group_of(one.shard) == group; });
    ZEF_CO_TRY(co_await ledger::load_checkpoints(executor, store, part, load, list, &report.blocked));
  }
  ledger::WalComparison wals(executor, store, shards);
  ZEF_CO_TRY(co_await ledger::replay_lineage(executor, store, std::move(shards), replay,
                                             {&report.blocked, std::move(open_ends)}));
  ZEF_CO_TRY(co_await wals.finish(report.blocked));
  co_return report;
}

Task<Result<void>> scrub_book(Executor& executor, store::ObjectStore& store, std::string key, ledger::BookName book) {
  ZEF_CO_TRY_ASSIGN(auto& bytes, co_await ledger::get_book(store, key, std::nullopt));
  co_return co_await verify_book(executor, std::move(key), std::move(bytes), book.hash);
}

Task<Result<void>> verify_book(Executor& executor, std::string key, Bytes bytes, protocol::Hash hash) {
  constexpr std::size_t parts_per_iteration = 256;
  auto reader = books::BookReader::open(std::move(bytes), hash);
  if (!reader) co_return ledger::corrupt_object(key, reader.error().message);
  for (std::size_t parts = 1;; ++parts) {
    const auto part = reader->next_part();
    if (!part) co_return ledger::corrupt_object(key, part.error().message);
    if (!*part) co_return Result<void>{};
    if (parts % parts_per_iteration == 0) co_await next_iteration(executor);
  }
}

Task<Result<void>> scrub_store(Executor& executor, store::ObjectStore& store, Rng& rng, std::set<std::string>& found) {
  using namespace ledger;
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await read_owners(store));  // A1: before the map
  if (!owners.intact) found.insert(fmt::format("{}: damaged or missing; the workers rebuild it", owners_key));
  ZEF_CO_TRY(co_await scrub_ballots(store, found));
  ZEF_CO_TRY(co_await scrub_copied(store, found));
  ZEF_CO_TRY_ASSIGN(const auto& survey, co_await survey_map(executor, store));
  for (const auto& [shard, why] : survey.unreadable) found.insert(why.message);
  std::map<WorkerId, Slot> ends;
  for (const WorkerHead& owner : survey.owners) {
    const auto head = co_await read_head(store, owner.worker);
    ZEF_CO_TRY(note_finding(found, head));
    if (!head) continue;
    ZEF_CO_TRY_SET(ends[owner.worker], co_await measure_log({&executor, store, rng, {}}, head->value));
  }
  std::vector<ledger::OwnedShard> shards;
  for (const ShardGroup& group : survey.groups) {
    for (std::size_t i = 0; i < group_size; ++i) {
      const auto follows = check_follows(owners.value, shard_in(group.group, i), group.entries[i]);
      ZEF_CO_TRY(note_finding(found, follows));
      if (follows) shards.push_back({shard_in(group.group, i), group.entries[i]});
    }
  }
  ZEF_CO_TRY_ASSIGN(auto& report, co_await scrub_shards(executor, store, std::move(shards), ends));
  ZEF_CO_TRY(co_await confirm_findings(executor, store, std::exchange(report.blocked, {}), ends, found));
  ZEF_CO_TRY(co_await scrub_listed_tables(executor, store, report));
  ZEF_CO_TRY(co_await confirm_findings(executor, store, report.blocked, ends, found));
  for (const auto& [key, book] : report.books)
    ZEF_CO_TRY(note_finding(found, co_await scrub_book(executor, store, key, book)));
  co_return Result<void>{};
}

}  // namespace zef::worker
