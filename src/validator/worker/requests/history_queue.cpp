#include "worker/requests/history_queue.h"

#include "base/overload.h"
#include "protocol/verification.h"

namespace zef::worker {
namespace {

using namespace protocol;

constexpr std::uint32_t history_retry_after_ms = 500;
constexpr Duration page_gap_max = std::chrono::milliseconds(100);  // on a full connection

ShardId shard_of(const HistoryRead& read) {
  return std::visit(Overload{[](const QueryHistories& query) { return query.shard; },
                             [](const auto& query) { return protocol::shard_of(query.account); }},
                    read.query);
}

// The hash of the request with this number, in the page's first proof.
std::optional<Hash> hash_at(const NetworkId& network, const ExecutedPage& page, SequenceNumber number) {
  if (page.proofs.empty()) return std::nullopt;
  if (const auto requests = form_of(page.proofs.front()))
    for (const auto& item : *requests)
      if (item.request->sequence_number == number) return hash_of(network, *item.request);
  return std::nullopt;
}

}  // namespace

void HistoryQueue::ask(HistoryRead query) {
  std::deque<WaitingQuery>& waiting = query.acknowledges || query.caller.part != 0 ? proofs_ : pages_;
  if (waiting.size() >= options_.queries_max)
    return parts_.answer(query.caller, Refused{Overloaded{history_retry_after_ms}});
  waiting.push_back({std::move(query), parts_.executor.now()});
  begin_next();
}

void HistoryQueue::begin_next() {
  if (std::exchange(beginning_, true)) return;  // a page that had nothing to wait for has ended inside the loop below
  while (reading_ < options_.reads_max && (!pages_.empty() || !proofs_.empty())) {
    const bool takes_proof = pages_.empty() || (!proofs_.empty() && last_number_ % 2 == 0);
    std::deque<WaitingQuery>& waiting = takes_proof ? proofs_ : pages_;
    WaitingQuery next = std::move(waiting.front());
    waiting.pop_front();
    ++reading_;
    scope_.spawn(serve(std::move(next), ++last_number_));
  }
  beginning_ = false;
}

Task<> HistoryQueue::serve(WaitingQuery request, std::uint64_t number) {
  const Caller caller = request.read.caller;
  const ShardId shard = shard_of(request.read);
  Answer answer = Refused{Overloaded{history_retry_after_ms}};
  co_await work_.take(number, 0);  // a reader starts by copying up to a page
  const auto found = co_await parts_.books.find_list(shard);
  if (const ServedShard* owned = parts_.shards.find(shard); owned == nullptr) {
    answer = Refused{Moved{shard}};
  } else if (!found) {
    answer = Refused{Unavailable{"cannot read the history from the store"}};
  } else if (parts_.executor.now() - request.asked < options_.wait_max) {  // otherwise the client is about to time out
    const HistoryRead& read = request.read;
    const ledger::RecordNumber end = std::holds_alternative<QueryHistories>(read.query) ? parts_.durable() : read.end;
    const PageReader reader{*owned,     parts_.books.library(), parts_.network, work_, number, end,
                            read.count, options_.page_bytes};
    answer = co_await std::visit([&](const auto& query) { return reader.read(query); }, request.read.query);
    if (!co_await wait_for_space(caller.connection)) answer = Refused{Overloaded{history_retry_after_ms}};
  }
  const auto* page = std::get_if<ExecutedPage>(&answer);
  if (page != nullptr && (request.read.testifies || request.read.acknowledges))
    confirm(request.read, *page);
  else
    parts_.answer(caller, answer);
  --reading_;
  begin_next();
}

void HistoryQueue::confirm(const HistoryRead& read, const ExecutedPage& page) {
  ZEF_CHECK(read.testifies != (read.acknowledges != nullptr));
  const auto& asked = std::get<QueryExecuted>(read.query);
  const auto executed = hash_at(parts_.network, page, asked.from);
  if (!executed) return parts_.answer(read.caller, Refused{NotFound{}});
  if (read.testifies) return parts_.sign(read.caller, Testimony{asked.account, asked.from, *executed});
  if (*executed == read.acknowledges->request) return parts_.sign(read.caller, read.acknowledges->state);
  // This is no evidence of equivocation (C5), because retired keys may have signed the proof.
  parts_.answer(read.caller,
                Refused{InvalidCertificate{"the account executed a different request at this sequence number"}});
}

// Waits until a page may leave on this connection; false if it should not any more.
Task<bool> HistoryQueue::wait_for_space(net::ConnectionId connection) {
  const MonotonicTime give_up = parts_.executor.now() + options_.wait_max;
  while (parts_.unsent_bytes(connection) > options_.unsent_bytes_max) {
    const MonotonicTime now = parts_.executor.now();
    if (now >= next_page_) break;  // a flood of other responses may never let the connection drain
    if (now >= give_up) co_return false;
    drained_.reset();
    co_await drained_.wait_for(std::min(give_up, next_page_) - now);
  }
  next_page_ = parts_.executor.now() + page_gap_max;
  co_return true;
}

}  // namespace zef::worker
