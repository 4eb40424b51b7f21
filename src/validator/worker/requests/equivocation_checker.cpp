#include "worker/requests/equivocation_checker.h"

#include "protocol/verification.h"

namespace zef::worker {

using namespace protocol;

void EquivocationChecker::compare(std::shared_ptr<const Proof> proof, ledger::RecordNumber end) {
  if (waiting_.size() >= proofs_max) return;
  const ServedShard* owned = parts_.shards.find(shard_of(proof->account));
  ZEF_CHECK(owned != nullptr);  // the tick has just handled this proof
  ZEF_CHECK(!owned->shard.needs_read({shard::RowKind::account, &proof->account}));  // T1: a cold row has no count
  const SequenceNumber next = owned->shard.next(proof->account);
  waiting_.push_back({std::move(proof), end, next.value()});
  if (!std::exchange(running_, true)) scope_.spawn(run());
}

Task<> EquivocationChecker::run() {
  while (!waiting_.empty()) {
    co_await sleep_for(parts_.executor, Duration::zero());  // not inside the tick
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    co_await compare_with_history(std::move(next));
  }
  running_ = false;
}

Task<> EquivocationChecker::compare_with_history(Waiting waiting) {
  const Uid& account = waiting.proof->account;
  const auto items = requests_of(parts_.network, *waiting.proof);
  if (!items) co_return;
  for (std::size_t i = 0; i < items->size();) {
    if (!co_await parts_.books.find_list(shard_of(account))) co_return;
    const ServedShard* owned = parts_.shards.find(shard_of(account));
    if (owned == nullptr) co_return;
    const SequenceNumber from = (*items)[i].request->sequence_number;
    const PageReader reader{*owned, parts_.books.library(), parts_.network.id, work_, 0, waiting.end, waiting.executed};
    const Answer answer = co_await reader.read(QueryExecuted{account, from, 1});
    const auto* page = std::get_if<ExecutedPage>(&answer);
    if (page == nullptr || page->proofs.empty()) co_return;  // best effort
    const auto executed = requests_of(parts_.network, page->proofs.front());
    if (!executed) co_return;
    const std::size_t before = i;
    for (const auto& item : *executed) {
      if (i == items->size() || item.request->sequence_number != (*items)[i].request->sequence_number) continue;
      if (item.hash != (*items)[i].hash) co_return parts_.on_equivocation(waiting.proof, item.request->sequence_number);
      ++i;
    }
    if (i == before) co_return;
  }
}

}  // namespace zef::worker
