#include "migration/batch_link.h"

#include <fmt/core.h>

#include <deque>

#include "client/quorum/quorum_impl.h"

namespace zef::migration {
namespace {

constexpr std::size_t batch_bytes_max = 1U << 20;
constexpr std::size_t query_bytes_max = 7U << 19;  // more than any valid proof, and less than a frame

// The encoding of Query(QueryBatch) with these of its queries.
Bytes encode_part(const Batch& batch, std::span<const std::size_t> positions) {
  std::size_t size = 8;
  for (const std::size_t position : positions) size += batch.encoded[position].size();
  Bytes bytes;
  bytes.reserve(size);
  {
    codec::Writer writer(bytes);
    writer.length(Query(std::in_place_type<QueryBatch>).index());
    codec::write(writer, batch.shard);
    writer.length(positions.size());
    for (const std::size_t position : positions) writer.raw(batch.encoded[position]);
  }
  return bytes;
}

// The delay before another try; nothing if the response is final.
std::optional<Duration> retry_delay(const BatchedAnswer& answer) {
  const auto* refused = std::get_if<Refused>(&answer);
  if (refused == nullptr || !holds_any<Overloaded, Moved>(refused->why)) return std::nullopt;
  return asked_delay(refused->why);
}

}  // namespace

Batch::Batch(ShardId shard_in, std::vector<BatchedQuery> queries_in) : shard(shard_in), queries(std::move(queries_in)) {
  encoded.reserve(queries.size());
  for (const BatchedQuery& query : queries) encoded.push_back(codec::encode(query));
}

ShardId spread_shard(std::size_t position) {
  constexpr std::size_t stride = 65;  // coprime to the number of shards
  return ShardId(static_cast<std::uint16_t>(position * stride % shard_count));
}

std::unexpected<Error> BatchLink::failure(const Result<Answer>& answer) const {
  const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
  const std::string why = !answer   ? answer.error().message
                          : refused ? describe(refused->why)
                                    : "it returned a response to another query";
  return fail(ErrorKind::unavailable, fmt::format("{}: {}", validator_.info().name, why));
}

Task<Result<std::vector<BatchedAnswer>>> BatchLink::ask(const Batch& batch) {
  Executor& executor = quorum_.executor();
  const MonotonicTime began = executor.now();
  Answers answers(batch.queries.size(), Refused{Malformed{"the query is too long"}});
  std::deque<std::size_t> waiting;
  for (std::size_t i = 0; i < answers.size(); ++i)
    if (batch.encoded[i].size() <= query_bytes_max) waiting.push_back(i);
  Backoff delays(quorum_.options().retry_delay_min, quorum_.options().retry_delay_max);
  while (!waiting.empty()) {
    std::vector<std::size_t> part;
    for (std::size_t bytes = 0; !waiting.empty() && part.size() < batch_queries_max; waiting.pop_front()) {
      bytes += batch.encoded[waiting.front()].size();
      if (bytes > batch_bytes_max && !part.empty()) break;
      part.push_back(waiting.front());
    }
    ZEF_CO_TRY_ASSIGN(Answers & received, co_await ask_part(batch, part));
    std::optional<Duration> delay;
    for (std::size_t i = part.size(); i-- > 0;) {
      if (const auto stated = retry_delay(received[i])) {
        delay = std::max(*stated, delay.value_or(Duration::zero()));
        waiting.push_front(part[i]);
      } else {
        progressed_ = executor.now();
        answers[part[i]] = std::move(received[i]);
      }
    }
    if (!delay) continue;
    if (executor.now() > std::max(began, progressed_) + quorum_.options().operation_time_max)
      co_return fail(ErrorKind::unavailable, validator_.info().name + " is overloaded: retry later");
    co_await sleep_for(executor, std::max(*delay, delays.take(quorum_.rng())));
  }
  co_return answers;
}

Task<Result<BatchLink::Answers>> BatchLink::ask_part(const Batch& batch, std::vector<std::size_t> positions) {
  auto answer = co_await validator_.ask_encoded(std::make_shared<const Bytes>(encode_part(batch, positions)),
                                                quorum_.options().operation_time_max);
  if (auto* all = answer ? std::get_if<BatchAnswers>(&*answer) : nullptr;
      all && all->answers.size() == positions.size())
    co_return std::move(static_cast<Answers&>(all->answers));
  if (const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr; refused && retry_delay(*refused))
    co_return Answers(positions.size(), *refused);
  co_return failure(answer);
}

Task<Result<std::vector<Proof>>> BatchLink::read(ShardId shard, std::vector<HistoryCursor> accounts) {
  QueryHistories query{shard, {}};
  query.accounts.assign(accounts.begin(), accounts.end());
  Executor& executor = quorum_.executor();
  const MonotonicTime give_up = executor.now() + quorum_.options().operation_time_max;
  for (;;) {
    auto answer = co_await validator_.ask(query, quorum_.options().answer_time_max);
    if (auto* page = answer ? std::get_if<Histories>(&*answer) : nullptr) co_return std::move(page->proofs);
    const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
    if (refused == nullptr || !std::holds_alternative<Overloaded>(refused->why) || executor.now() >= give_up)
      co_return failure(answer);
    // The validator's budget for bulk queries paces the catch-up.
    co_await sleep_for(executor, std::max(asked_delay(refused->why), quorum_.options().retry_delay_min));
  }
}

std::vector<BatchLink*> BatchLinks::members(Epoch epoch) {
  QuorumDriver& committee = quorum_.in(epoch);
  std::vector<BatchLink*> links;
  for (std::size_t i = 0; i < committee.size(); ++i)
    if (committee.validator(i).weight() > 0) links.push_back(&to(committee.validator(i)));
  return links;
}

}  // namespace zef::migration
