#include "worker/requests/history_queue.h"

#include "base/overload.h"
#include "net/flow_tag.h"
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
  if (std::holds_alternative<QueryHistories>(query.query)) {
    BulkBudget& budget = parts_.budget.of(query.caller);
    return scope_.spawn(serve_within(budget, std::move(query)));
  }
  std::deque<WaitingQuery>& waiting = query.acknowledges || query.caller.part != 0 ? proofs_ : pages_;
  if (waiting.size() >= options_.queries_max)
    return (void)parts_.answer(query.caller, Refused{Overloaded{history_retry_after_ms}});
  waiting.push_back({std::move(query), parts_.executor.now()});
  begin_next();
}

void HistoryQueue::begin_next() {
  if (std::exchange(beginning_, true)) return;  // a page that had nothing to wait for has ended inside the loop below
  while (reading_ < options_.reads_max && (!pages_.empty() || !proofs_.empty())) {
    const bool takes_proof = pages_.empty() || (!proofs_.empty() && proofs_are_next_);
    proofs_are_next_ = !proofs_are_next_;
    std::deque<WaitingQuery>& waiting = takes_proof ? proofs_ : pages_;
    WaitingQuery next = std::move(waiting.front());
    waiting.pop_front();
    ++reading_;
    scope_.spawn(serve(std::move(next), ++last_number_));
  }
  beginning_ = false;
}

Task<> HistoryQueue::serve(WaitingQuery request, std::uint64_t number) {
  const net::FlowId flow = net::flow_of_request(request.read.caller.request_id);
  const bool is_funded = page_budget_.has_spare_bytes(flow);
  std::size_t gets = 0;
  const Answer answer = co_await read_page(request, number, is_funded, gets);
  const auto* page = std::get_if<ExecutedPage>(&answer);
  if (page != nullptr && (request.read.testifies || request.read.acknowledges))
    confirm(request.read, *page);
  else if (!is_funded && page != nullptr && page->proofs.size() == 1 &&
           codec::encode(page->proofs[0]).size() > page_budget_.free_bytes())
    scope_.spawn(serve_within(page_budget_, std::move(request.read)));
  else if (const std::size_t bytes = parts_.answer(request.read.caller, answer);
           is_funded && bytes > page_budget_.free_bytes())
    page_budget_.spend_bytes(flow, bytes);
  --reading_;
  begin_next();
}

Task<> HistoryQueue::serve_within(BulkBudget& budget, HistoryRead read) {
  const Caller caller = read.caller;
  const net::FlowId flow = net::flow_of_request(caller.request_id);
  if (!co_await budget.enter(flow))
    co_return (void) parts_.answer(caller, Refused{Overloaded{BulkBudget::retry_after_ms}});
  std::size_t gets = 0;
  const Answer answer = co_await read_page({std::move(read), parts_.executor.now()}, ++last_number_, true, gets);
  budget.spend_reads(flow, gets);
  budget.spend_bytes(flow, parts_.answer(caller, answer));
  budget.leave();
}

Task<Answer> HistoryQueue::read_page(WaitingQuery request, std::uint64_t number, bool is_funded, std::size_t& gets) {
  const HistoryRead& read = request.read;
  const ShardId shard = shard_of(read);
  const Refused overloaded{Overloaded{history_retry_after_ms}};
  co_await work_.take(number, 0);  // a reader starts by copying up to a page
  const auto found = co_await parts_.books.find_list(shard);
  const ServedShard* owned = parts_.shards.find(shard);
  if (owned == nullptr) co_return Refused{Moved{shard}};
  if (!found) co_return Refused{Unavailable{"cannot read the history from the store"}};
  if (parts_.executor.now() - request.asked >= options_.wait_max) co_return overloaded;  // the client times out
  const bool is_bulk = std::holds_alternative<QueryHistories>(read.query);
  const std::size_t bytes_max =
      is_funded ? options_.page_bytes : std::min(options_.page_bytes, page_budget_.free_bytes());
  const PageReader reader{*owned,         parts_.books.library(),
                          parts_.network, work_,
                          number,         is_bulk ? parts_.durable() : read.end,
                          read.count,     bytes_max};
  Answer answer = co_await std::visit(Overload{[&](const QueryHistories& query) { return reader.read(query, gets); },
                                               [&](const auto& query) { return reader.read(query); }},
                                      read.query);
  if (!co_await wait_for_space(read.caller.connection)) co_return overloaded;
  co_return answer;
}

void HistoryQueue::confirm(const HistoryRead& read, const ExecutedPage& page) {
  ZEF_CHECK(read.testifies != (read.acknowledges != nullptr));
  const auto& asked = std::get<QueryExecuted>(read.query);
  const auto executed = hash_at(parts_.network, page, asked.from);
  if (!executed) return (void)parts_.answer(read.caller, Refused{NotFound{}});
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
