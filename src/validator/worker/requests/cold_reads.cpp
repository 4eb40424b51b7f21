#include "worker/requests/cold_reads.h"

#include "base/mutant.h"
#include "base/parallel.h"
#include "ledger/blocked_refusal.h"
#include "ledger/objects/blocked.h"

namespace zef::worker {
namespace {

constexpr std::size_t waiting_per_read = 32;
constexpr Duration cold_wait_max = std::chrono::seconds(3);  // its balancer is about to send the query again
constexpr protocol::Overloaded too_many_cold_reads{.retry_after_ms = 200};

}  // namespace

Task<> wait_for_turn(net::FairQueue& queue, net::FlowId flow) {
  co_await from_callback<bool>([&](auto done) { queue.add(flow, [done = std::move(done)]() mutable { done(true); }); });
}

protocol::Refusal refusal_for_read(const Error& error) {
  return protocol::Unavailable{ledger::is_damage(error) ? ledger::blocked_shard_refusal(error.message)
                                                        : "this validator cannot read its store"};
}

ColdReads::ColdReads(tables::TableReader& reader, std::size_t reads_max)
    : reader_(reader), waiting_max_(waiting_per_read * reads_max) {
  queries_.set_slots(reads_max);
  effects_.set_slots(reads_max);
}

void ColdReads::look_up(std::unique_ptr<ColdRows>& rows, const shard::Shard& shard, shard::RowId id) {
  ZEF_CHECK(shard.tables() != nullptr);  // without tables, no row is cold
  if (!rows || (rows->tables != shard.tables() && !mutant("search_old_tables")))
    rows = std::make_unique<ColdRows>(ColdRows{shard.id(), shard.tables()});
  ZEF_CHECK(rows->shard == shard.id());
  std::string key = shard::row_key(id);
  if (rows->failure || rows->find(key) != nullptr || std::ranges::count(rows->missing, key) > 0) return;
  auto value = reader_.find_cached(rows->shard, *rows->tables, key);
  ++(value ? metrics_.hits : metrics_.misses);
  if (value)
    rows->found.push_back({std::move(key), std::move(*value)});
  else
    rows->missing.push_back(std::move(key));
}

void ColdReads::read(std::optional<net::FlowId> client, ColdRows& rows, Callback done) {
  ZEF_CHECK(!rows.missing.empty());  // the message would otherwise return to the tick endlessly
  ZEF_CHECK(!rows.failure);
  scope_.spawn(client ? read_for_client(*client, rows, std::move(done)) : read_for_effects(rows, std::move(done)));
}

Task<> ColdReads::read_for_client(net::FlowId client, ColdRows& rows, Callback done) {
  ZEF_CHECK(rows.missing.size() == 1);
  if (mutant("cold_reads_in_arrival_order")) client = {};
  if (waiting_.admits(client, waiting_max_)) {
    waiting_.take(client);
    co_await read_row(queries_, client, rows, 0, reader_.executor().now() + cold_wait_max);
    waiting_.release(client);
  } else {
    ++metrics_.shed;
    rows.failure = too_many_cold_reads;
  }
  ZEF_CHECK(rows.failure || rows.found.size() == 1);  // T1: a row that was not read must not pass for absent
  rows.missing.clear();
  done();
}

Task<> ColdReads::read_for_effects(ColdRows& rows, Callback done) {
  const auto read_one = [&](std::size_t i) {
    return read_row(effects_, {.address = rows.shard.value()}, rows, i, MonotonicTime::max());
  };
  const std::size_t count = rows.missing.size();
  co_await (count == 1 ? read_one(0) : in_parallel(reader_.executor(), count, count, read_one));
  rows.missing.clear();
  done();
}

Task<> ColdReads::read_row(net::FairQueue& queue, net::FlowId flow, ColdRows& rows, std::size_t index,
                           MonotonicTime deadline) {
  co_await wait_for_turn(queue, flow);
  if (reader_.executor().now() > deadline) {
    ++metrics_.shed;
    rows.failure = too_many_cold_reads;
  }
  if (!rows.failure) {
    auto value = co_await reader_.find(rows.shard, *rows.tables, rows.missing[index]);
    if (value)
      rows.found.push_back({std::move(rows.missing[index]), std::move(*value)});
    else
      rows.failure = refusal_for_read(value.error());
  }
  queue.finish();
}

}  // namespace zef::worker
