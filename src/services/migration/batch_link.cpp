#include "migration/batch_link.h"

#include <fmt/core.h>

#include <deque>

#include "base/mutant.h"
#include "client/quorum/quorum_impl.h"
#include "migration/own_worker.h"

namespace zef::migration {
namespace {

constexpr std::size_t batch_bytes_max = 1U << 20;
constexpr std::size_t query_bytes_max = 7U << 19;  // more than any valid proof, and less than a frame

// The encoding of Query(QueryBatch) with these of its queries, inside a QueryAsPeer if there is a credential.
Bytes encode_part(const Batch& batch, std::span<const std::size_t> positions,
                  const std::optional<Credential>& credential) {
  std::size_t size = 256;
  for (const std::size_t position : positions) size += batch.encoded[position].size();
  Bytes bytes;
  bytes.reserve(size);
  {
    codec::Writer writer(bytes);
    if (credential) writer.length(Query(std::in_place_type<QueryAsPeer>).index());
    writer.length(credential ? BulkQuery(std::in_place_type<QueryBatch>).index()
                             : Query(std::in_place_type<QueryBatch>).index());
    codec::write(writer, batch.shard);
    writer.length(positions.size());
    for (const std::size_t position : positions) writer.raw(batch.encoded[position]);
    if (credential) codec::write(writer, *credential);
  }
  return bytes;
}

// The delay before another try; nothing if the response is final.
std::optional<Duration> retry_delay(const BatchedAnswer& answer) {
  const auto* refused = std::get_if<Refused>(&answer);
  if (refused == nullptr || !holds_any<Overloaded, Moved>(refused->why)) return std::nullopt;
  return asked_delay(refused->why);
}

// Whether the page is sorted, within its shard, and advances. Otherwise a validator could send one page endlessly.
bool continues(const ShardChanges& changes, const ShardCursor& cursor) {
  const Uid* last = cursor.after ? &*cursor.after : nullptr;
  for (const ChangedAccount& entry : changes.accounts) {
    if (shard_of(entry.account) != cursor.shard || (last != nullptr && entry.account <= *last)) return false;
    last = &entry.account;
  }
  return !changes.more_after ||
         (cursor.after < changes.more_after && (last == nullptr || *last <= *changes.more_after));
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
  auto query = std::make_shared<const Bytes>(encode_part(batch, positions, co_await credential()));
  auto answer = co_await validator_.ask_encoded(std::move(query), quorum_.options().operation_time_max);
  if (auto* all = answer ? std::get_if<BatchAnswers>(&*answer) : nullptr;
      all && all->answers.size() == positions.size())
    co_return std::move(static_cast<Answers&>(all->answers));
  if (const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr; refused && retry_delay(*refused))
    co_return Answers(positions.size(), *refused);
  co_return failure(answer);
}

Task<std::optional<Credential>> BatchLink::credential() {
  if (credentials_ == nullptr) co_return std::nullopt;
  co_return co_await credentials_->get(validator_.info().public_key);
}

Task<Result<Answer>> BatchLink::ask_bulk(BulkQuery query, Duration timeout) {
  auto own = co_await credential();
  const Query sent = own ? Query(QueryAsPeer{std::move(query), std::move(*own)}) : plain(std::move(query));
  Executor& executor = quorum_.executor();
  const MonotonicTime give_up = executor.now() + quorum_.options().operation_time_max;
  for (;;) {
    auto answer = co_await validator_.ask(sent, timeout);
    const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
    if (refused == nullptr || !std::holds_alternative<Overloaded>(refused->why) || executor.now() >= give_up)
      co_return answer;
    co_await sleep_for(executor, std::max(asked_delay(refused->why), quorum_.options().retry_delay_min));
  }
}

Task<Result<std::vector<Proof>>> BatchLink::read(ShardId shard, std::vector<HistoryCursor> accounts) {
  QueryHistories query{shard, {}};
  query.accounts.assign(accounts.begin(), accounts.end());
  auto answer = co_await ask_bulk(std::move(query), quorum_.options().answer_time_max);
  if (auto* page = answer ? std::get_if<Histories>(&*answer) : nullptr) co_return std::move(page->proofs);
  co_return failure(answer);
}

Task<Result<std::vector<ShardChanges>>> BatchLink::read_changes(std::vector<ShardCursor> cursors) {
  QueryChanges query;
  quorum_.rng().fill(query.nonce.bytes);
  query.cursors.assign(cursors.begin(), cursors.end());
  const Hash asked = hash_of(query);
  auto answer = co_await ask_bulk(std::move(query), quorum_.options().operation_time_max);
  const auto reject = [this](ErrorKind kind, std::string_view why) {
    return fail(kind, fmt::format("{}: {}", validator_.info().name, why));
  };
  if (const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
      refused != nullptr && std::holds_alternative<Malformed>(refused->why))
    co_return reject(ErrorKind::refused, "it does not list its changes, as releases before 0.6.0 do not");
  auto* all = answer ? std::get_if<ChangesPages>(&*answer) : nullptr;
  if (all == nullptr) co_return failure(answer);

  std::vector<const ShardCursor*> unanswered(shard_count);
  for (const ShardCursor& cursor : cursors) unanswered[cursor.shard.value()] = &cursor;
  const bool has_key = validator_.info().public_key != PublicKey{};
  std::vector<ShardChanges> found;
  for (auto& [page, signature] : all->pages) {
    if (page.query != asked || (has_key && !has_signed(page, signature) && !mutant("changes_of_another_key")))
      co_return reject(ErrorKind::corrupt, "its changes are not signed with its key for this query");
    for (ShardChanges& changes : page.shards) {
      // Two workers may both list a shard that moves.
      const ShardCursor* cursor = std::exchange(unanswered[changes.shard.value()], nullptr);
      if (cursor == nullptr) continue;
      if (!continues(changes, *cursor)) co_return reject(ErrorKind::corrupt, "its changes are out of order");
      found.push_back(std::move(changes));
    }
  }
  if (found.empty()) co_return reject(ErrorKind::unavailable, "no worker lists the changes of some shards");
  co_return found;
}

std::vector<BatchLink*> BatchLinks::members(Epoch epoch) {
  QuorumDriver& committee = quorum_.in(epoch);
  std::vector<BatchLink*> links;
  for (std::size_t i = 0; i < committee.size(); ++i)
    if (committee.validator(i).weight() > 0) links.push_back(&to(committee.validator(i)));
  return links;
}

}  // namespace zef::migration
