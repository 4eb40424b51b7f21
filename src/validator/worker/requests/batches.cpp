#include "worker/requests/batches.h"

#include "net/flow_tag.h"
#include "worker/requests/cold_reads.h"
#include "worker/state/slices.h"

namespace zef::worker {
namespace {

using namespace protocol;

constexpr std::size_t held_kib_max = 8U << 10;
constexpr std::size_t query_bytes_min = 256;  // what a short query costs, as bytes of work and of memory
constexpr std::uint64_t effects_waiting_max = 1U << 17;
constexpr Duration effects_wait_max = std::chrono::seconds(2);
constexpr Overloaded too_many_batches{.retry_after_ms = 200};

template <class Kind>
bool retag(Bytes& answer) {
  if (answer.front() != Answer(std::in_place_type<Kind>).index()) return false;
  answer.front() = static_cast<std::uint8_t>(BatchedAnswer(std::in_place_type<Kind>).index());
  return true;
}

// Encodes Answer(BatchAnswers) without decoding its parts.
Bytes combined(std::vector<Bytes>& answers, std::size_t answer_bytes) {
  Bytes all;
  all.reserve(answer_bytes + 8);
  {
    codec::Writer writer(all);
    writer.length(Answer(std::in_place_type<BatchAnswers>).index());
    writer.length(answers.size());
    for (Bytes& it : answers) {
      const bool known = retag<SignedAccountState>(it) || retag<SignedStanding>(it) || retag<SignedTestimony>(it) ||
                         retag<Refused>(it);
      ZEF_CHECK(known);  // no BatchedQuery has another kind of response
      writer.raw(it);
    }
  }
  return all;
}

bool has_proofs(const QueryBatch& batch) {
  return std::ranges::any_of(batch.queries, [](const BatchedQuery& it) {
    return std::holds_alternative<SubmitProof>(it) || std::holds_alternative<SubmitTestified>(it);
  });
}

}  // namespace

Batches::Batches(Parts parts) : parts_(std::move(parts)), work_(parts_.reader.executor(), work_per_iteration) {}

void Batches::ask(Caller caller, QueryBatch batch, std::size_t bytes) {
  ZEF_CHECK(caller.part == 0);  // batches do not nest
  const auto refuse = [&](Refusal why) { parts_.respond(caller, encoded_refusal(std::move(why))); };
  const std::size_t count = batch.queries.size();
  if (parts_.shards.find(batch.shard) == nullptr && !parts_.shards.blocked().contains(batch.shard))
    return refuse(Moved{batch.shard});
  if (std::ranges::any_of(batch.queries,
                          [&](const BatchedQuery& it) { return shard_of(account_in(it)) != batch.shard; }))
    return refuse(Malformed{"a batch names an account of another shard"});
  bytes += count * query_bytes_min;
  const std::size_t weight = 1 + bytes / 1024;
  const net::FlowId flow = net::flow_of_request(caller.request_id);
  if (!held_.admits(flow, held_kib_max, weight)) return refuse(too_many_batches);
  held_.take(flow, weight);
  open_.emplace(++last_number_, Open{caller, weight, std::vector<Bytes>(count), count});
  scope_.spawn(feed(last_number_, std::move(batch), bytes));
}

Task<> Batches::feed(std::uint64_t number, QueryBatch batch, std::size_t bytes) {
  Caller caller = open_.at(number).caller;
  if (has_proofs(batch) && !co_await wait_for_memory())
    co_return finish(open_.find(number), encoded_refusal(too_many_batches));
  if (!co_await prefetch_rows(caller, batch))
    co_return finish(open_.find(number), encoded_refusal(Overloaded{BulkBudget::retry_after_ms}));
  caller.asked = MonotonicTime::max();  // yielding is no reason to log a slow response
  const std::size_t count = batch.queries.size();
  const std::size_t slice = std::max<std::size_t>(count * work_per_iteration / bytes, 1);
  std::optional<Uid> previous;
  for (std::size_t i = 0; i < count; ++i) {
    if (i % slice == 0) co_await work_.take(number, std::min(slice, count - i) * bytes / count);
    caller.part = number * batch_queries_max + i;
    const bool follows = std::exchange(previous, account_in(batch.queries[i])) == account_in(batch.queries[i]);
    parts_.add(caller, unbatched(std::move(batch.queries[i])), follows);
  }
}

Task<bool> Batches::wait_for_memory() {
  Executor& executor = parts_.reader.executor();
  const MonotonicTime give_up = executor.now() + effects_wait_max;
  while (parts_.shards.totals().effects_waiting > effects_waiting_max || !parts_.admits_proofs()) {
    if (executor.now() >= give_up) co_return false;
    co_await sleep_for(executor, std::chrono::milliseconds(50));
  }
  co_return true;
}

// False if the client has spent its share of the budget.
Task<bool> Batches::prefetch_rows(Caller caller, const QueryBatch& batch) {
  const net::FlowId flow = net::flow_of_request(caller.request_id);
  BulkBudget& budget = parts_.budget.of(caller);
  const ServedShard* owned = parts_.shards.find(batch.shard);
  if (owned == nullptr) co_return true;
  std::vector<std::string> keys;
  for (const BatchedQuery& query : batch.queries)
    if (const shard::RowId id{shard::RowKind::account, &account_in(query)}; owned->shard.needs_read(id))
      keys.push_back(shard::row_key(id));
  if (keys.empty() && budget.has_spare_bytes(flow)) co_return true;
  std::ranges::sort(keys);
  const shard::Tables tables = owned->shard.tables();
  if (!co_await budget.enter(flow)) co_return false;
  if (!keys.empty()) budget.spend_reads(flow, co_await parts_.reader.prefetch(batch.shard, *tables, keys));
  budget.leave();
  co_return true;
}

// A refusal or a standing may repeat large stored values. Those beyond a page are left for another try.
void Batches::collect(Caller caller, ByteView answer) {
  constexpr std::size_t short_bytes_max = 1024;
  const auto found = open_.find(caller.part / batch_queries_max);
  ZEF_CHECK(found != open_.end());
  Open& batch = found->second;
  Bytes& slot = batch.answers.at(caller.part % batch_queries_max);
  ZEF_CHECK(slot.empty());  // each query gets one response
  ZEF_CHECK(!answer.empty());
  const bool fits = answer.size() <= short_bytes_max || batch.answer_bytes <= page_bytes_max / 2;
  if (answer.front() == Answer(std::in_place_type<StandingWithLock>).index())  // P6
    slot = encoded_refusal(Malformed{"this account has a lock: ask for its standing outside a batch"});
  else
    slot = fits ? to_bytes(answer) : encoded_refusal(Overloaded{});
  batch.answer_bytes += slot.size();
  if (--batch.missing == 0) finish(found, combined(batch.answers, batch.answer_bytes));
}

void Batches::finish(OpenBatches::iterator batch, const Bytes& answer) {
  // The tick holds none of its queries, whose responses would find no batch.
  ZEF_CHECK(batch->second.missing == 0 || batch->second.missing == batch->second.answers.size());
  const Caller caller = batch->second.caller;
  const net::FlowId flow = net::flow_of_request(caller.request_id);
  held_.release(flow, batch->second.weight);
  if (BulkBudget& budget = parts_.budget.of(caller); answer.size() > budget.free_bytes())
    budget.spend_bytes(flow, answer.size());
  open_.erase(batch);
  parts_.respond(caller, answer);
}

}  // namespace zef::worker
