#include "worker/upkeep/new_objects.h"

#include <algorithm>
#include <vector>

#include "ledger/objects/objects.h"
#include "tables/block.h"
#include "tables/scan.h"

namespace zef::worker {
namespace {

Task<Result<void>> look_for(Executor& executor, store::ObjectStore& store, std::size_t group, std::string key,
                            std::set<std::string>& lost) {
  const auto get = [&] { return ledger::get_object(store, key, store::Range{0, 1}); };
  const auto got = co_await ledger::patiently(&executor, get);
  if (!got) ZEF_CO_TRY(co_await ledger::get_object(store, ledger::group_key(group)));
  if (!got || !*got) lost.insert(std::move(key));
  co_return Result<void>{};
}

}  // namespace

void NewObjects::add_checkpoint(std::size_t group, const ledger::CheckpointName& name, const ledger::BookLists& lists,
                                std::uint32_t first_book) {
  checkpoint_ = ledger::checkpoint_key(group, name.worker, name.number);
  keys_.insert(checkpoint_);
  for (const auto& [shard, list] : lists)
    for (const ledger::BookName& book : list)
      if (book.worker == name.worker && book.number >= first_book)
        keys_.insert(ledger::book_key(group, book.worker, book.number));
}

void NewObjects::add_tables(protocol::ShardId shard, const shard::Tables& tables,
                            std::span<const shard::TableName> saved) {
  for (const shard::Table& table : tables::all_of(tables)) {
    if (std::ranges::count(saved, table.name()) > 0) continue;
    for (const shard::Table::Block& block : table.blocks())
      if (block.offset == 0) keys_.insert(tables::object_key({shard, table.name()}, block.part, 0));
  }
}

Task<Result<std::optional<NewObjects::Loss>>> NewObjects::find_loss(Executor& executor, store::ObjectStore& store,
                                                                    std::size_t group) const {
  const std::vector<std::string> keys(keys_.begin(), keys_.end());
  std::set<std::string> lost;
  const auto look_for_one = [&](std::size_t i) { return look_for(executor, store, group, keys[i], lost); };
  ZEF_CO_TRY(co_await ledger::run_until_error(executor, keys.size(), ledger::requests_in_flight, look_for_one));
  if (lost.empty()) co_return std::nullopt;
  co_return lost.contains(checkpoint_) ? Loss{checkpoint_, true} : Loss{*lost.begin(), false};
}

}  // namespace zef::worker
