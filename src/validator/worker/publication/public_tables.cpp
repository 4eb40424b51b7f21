#include "worker/publication/public_tables.h"

#include "crypto/sha256.h"
#include "ledger/objects/checksummed.h"
#include "ledger/objects/objects.h"
#include "tables/scan.h"
#include "worker/state/slices.h"

namespace zef::worker {
namespace {

struct TableNote {
  std::uint64_t built_s = 0;  // since 1970
  protocol::Hash state;
  static constexpr auto fields = codec::fields<&TableNote::built_s, &TableNote::state>;
};

std::string note_key(const protocol::Hash& table) { return "published/" + table.hex(); }

TableNote note_for(const Clock& clock, const BookSetView& book_set) {
  Bytes digests;
  for (const AccountsView* view : book_set) append(digests, view->digest.view());
  return {static_cast<std::uint64_t>(clock.wall_now().time_since_epoch() / std::chrono::seconds(1)),
          crypto::sha256(digests)};
}

}  // namespace

AccountsView::AccountsView(const shard::Shard& shard)
    : id(shard.id()),
      working(shard.account_rows()),
      tables(shard.tables()),
      fees(shard.fees_received()),
      count(shard.account_count()) {
  // Every change to a cold row passes through the working rows or the table list.
  Bytes state = codec::encode(working);
  codec::encode_into(state, shard::names_of(tables));
  digest = crypto::sha256(state);
}

bool has_cold_rows(const BookSetView& book_set) {
  return std::ranges::any_of(book_set, [](const AccountsView* view) { return view->tables != nullptr; });
}

Task<Result<bool>> is_table_current(tables::TableReader& reader, const BookSetView& book_set,
                                    std::optional<books::PublicTable> table, Duration period) {
  if (!table) co_return false;
  ZEF_CO_TRY_ASSIGN(const auto& got,
                    co_await ledger::allowing_damage(ledger::get_object(reader.store(), note_key(table->hash))));
  const auto note = got && *got ? ledger::decode_checksummed<TableNote>((*got)->bytes) : std::nullopt;
  const TableNote now = note_for(reader.executor(), book_set);
  if (!note) co_return false;
  // A time in the future wraps around, and so counts as old.
  co_return note->state == now.state ||
      now.built_s - note->built_s < static_cast<std::uint64_t>(period / std::chrono::seconds(1));
}

Task<Result<books::WrittenTable>> build_public_table(tables::TableReader& reader, const BookSetView& book_set,
                                                     books::TableTitle title) {
  books::TableWriter writer(title);
  ZEF_COSTLY_CHECK(std::ranges::is_sorted(book_set, {}, &AccountsView::id));  // a table is sorted by shard
  for (const AccountsView* view : book_set) {
    ZEF_CHECK(ledger::group_of(view->id) == title.group);
    Result<protocol::AccountState> state;
    const auto add = [&](tables::RowView row) {
      state = shard::account_in(row.key, row.value);
      if (state)
        writer.add(books::row_of(*state, view->fees.contains(state->account) ? view->fees.at(state->account) : 0));
      return state.has_value();
    };
    tables::Scan scan(reader, view->id, view->working, tables::all_of(view->tables),
                      {shard::key_prefix(shard::RowKind::account)});
    ZEF_CO_TRY(co_await scan.run(add));
    ZEF_CO_TRY(state);
    co_await next_iteration(reader.executor());
  }
  books::WrittenTable table = std::move(writer).finish();
  if (has_cold_rows(book_set))
    ZEF_CO_TRY(co_await ledger::put_unless(reader.store(), note_key(table.hash),
                                           ledger::encode_checksummed(note_for(reader.executor(), book_set)),
                                           [](ByteView) { return false; }));
  co_return table;
}

}  // namespace zef::worker
