// What a validator that was away costs to bring up to date from the public books of another one: processor time for each
// operation, of the follower and the worker together, connections between them and the log in memory. Accounts pay each
// other round and round; a certificate vouches for so many requests.
#include <benchmark/benchmark.h>

#include <ctime>

#include "audit/follower.h"
#include "base/log.h"
#include "books/publisher.h"
#include "worker/testing/test_validator.h"

namespace zef::worker {
namespace {

using namespace protocol;
using protocol::testing::TestNetwork;

constexpr std::size_t requests = 100'000;
constexpr std::size_t requests_of_each = 512;
constexpr std::size_t signed_at_once = 64;

std::vector<books::AccountSegment> past_of(const TestNetwork& net, std::size_t chain_length) {
  std::vector<books::AccountSegment> segments(requests / requests_of_each);
  std::vector<Value> values;
  std::vector<std::pair<std::size_t, std::vector<Request>>> chains;
  for (std::size_t i = 0; i < segments.size(); ++i) {
    protocol::testing::Chain chain(net, i);
    segments[i].account = net.uid(i);
    for (std::size_t n = 0; n < requests_of_each; ++n) {
      if (n % proof_requests_max % chain_length == 0) chains.emplace_back(i, std::vector<Request>());
      chains.back().second.push_back(chain.next(protocol::testing::pay(net.uid((i + n) % segments.size()), 1 + n)));
    }
  }
  for (const auto& chain : chains) values.push_back({Confirm{chain.second.back()}});
  const auto certificates = net.certificates(values, signed_at_once);
  for (std::size_t i = 0; i < chains.size(); ++i) {
    auto& [account, its] = chains[i];
    its.pop_back();
    Proof proof{.account = net.uid(account), .earlier = {}, .certificate = certificates[i], .lock = {}};
    proof.earlier.assign(its.begin(), its.end());
    segments[account].executed.push_back(books::certified_of(proof, {}));
  }
  std::ranges::sort(segments, {}, [](const auto& it) { return std::pair(shard_of(it.account), it.account); });
  return segments;
}

Task<Result<store::Content>> give(store::Content bytes) { co_return bytes; }

void publish(const TestNetwork& net, const std::vector<books::AccountSegment>& past,
             zef::testing::ManualExecutor& executor, store::ObjectStore& certified) {
  const auto states = store::make_memory_store(executor);
  books::Publisher publisher({.executor = executor,
                              .certified = certified,
                              .states = *states,
                              .network = net.network(),
                              .validator = {},
                              .key = net.validator_key(0)});
  std::map<Hash, store::Content> written;
  std::vector<books::Publisher::Part> parts;
  for (std::uint32_t group = 0; group < ledger::group_count; ++group) {
    books::BookWriter writer({.network = net.id(), .validator = {}, .group = group, .tier = 0, .merged = {}});
    for (const books::AccountSegment& segment : past)
      if (ledger::group_of(shard_of(segment.account)) == group) writer.add(segment);
    if (writer.empty()) continue;
    books::Publisher::Part part{.group = group, .book_set = {.shards = {}, .seen = 0, .books = {}, .table = {}}};
    for (std::size_t i = 0; i < books::group_shards; ++i)
      part.book_set.shards.emplace_back(static_cast<std::uint16_t>(group * books::group_shards + i));
    books::WrittenBook book = std::move(writer).finish();
    part.book_set.books.push_back({book.hash, book.index_bytes, book.bytes.size(), 0});
    written.emplace(book.hash, store::content(std::move(book.bytes)));
    parts.push_back(std::move(part));
  }
  ZEF_CHECK(executor.run_until(
      publisher.publish(std::move(parts), [&](const books::PublicBook& book) { return give(written.at(book.hash)); })));
}

void follow(benchmark::State& state) {
  log::set_level(log::Level::error);
  const TestNetwork net({.accounts = requests / requests_of_each, .balance = 1'000'000'000});
  const auto past = past_of(net, static_cast<std::size_t>(state.range(0)));
  const auto bucket = std::make_shared<store::MemoryState>();
  std::uint64_t executed = 0;
  double seconds = 0;
  for (auto _ : state) {
    testing::TestValidator validator(net, {"w0"});
    const auto certified = store::make_memory_store(validator.executor(), bucket);
    if (executed == 0) publish(net, past, validator.executor(), *certified);
    validator.start_all();
    const auto transport = validator.transport().transport();
    net::RpcClient worker(validator.executor(), *transport, validator.find("w0")->client_address());
    const auto submit = [&worker](Proof proof) -> Task<Result<Answer>> {
      return [](net::RpcClient& to, Bytes query) -> Task<Result<Answer>> {
        const auto bytes = co_await to.call(std::move(query), std::chrono::seconds(60));
        if (!bytes) co_return std::unexpected(bytes.error());
        auto answer = codec::decode<Answer>(*bytes);
        ZEF_CHECK(answer);
        co_return std::move(*answer);
      }(worker, codec::encode(Query(SubmitProof{std::move(proof)})));
    };
    audit::Follower follower({validator.executor(), net.network(), submit});
    const std::clock_t began = std::clock();
    ZEF_CHECK(validator.executor().run_until(follower.follow(*certified)).has_value());
    const double took = static_cast<double>(std::clock() - began) / CLOCKS_PER_SEC;
    state.SetIterationTime(took);
    seconds += took;
    executed += validator.totals().executed;
    ZEF_CHECK(validator.totals().executed == past.size() * requests_of_each);
  }
  state.counters["us_an_operation"] = seconds * 1e6 / static_cast<double>(executed);
}
BENCHMARK(follow)->ArgName("chain")->Arg(10)->Arg(64)->Arg(256)->Iterations(3)->UseManualTime()->Unit(
    benchmark::kMillisecond);

}  // namespace
}  // namespace zef::worker
