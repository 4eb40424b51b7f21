// How many requests a second one core audits: everything that `zef audit` does but for the network. Accounts pay each
// other round and round; certificates vouch for 10 requests or for 1, and validators sign 25 votes at once.
//
// With ZEF_BENCH_PUBLIC=/folder the last past stays there, to be audited by the program.
#include <benchmark/benchmark.h>

#include <cstdlib>
#include <fstream>

#include "audit/testing/local_audit.h"
#include "books/publisher.h"
#include "store/file_store.h"

namespace zef::audit {
namespace {

using namespace protocol;
using protocol::testing::TestNetwork;

constexpr std::size_t requests_of_each = 50;
constexpr std::size_t signed_at_once = 25;

struct Public {
  std::shared_ptr<store::MemoryState> certified = std::make_shared<store::MemoryState>();
  std::shared_ptr<store::MemoryState> states = std::make_shared<store::MemoryState>();
};

std::vector<books::Chapter> past_of(const TestNetwork& net, std::size_t chain_length) {
  const std::size_t accounts = net.genesis().accounts.size();
  std::vector<books::Chapter> chapters(accounts);
  std::vector<Value> values;
  std::vector<std::pair<std::size_t, std::vector<Request>>> chains;
  for (std::size_t i = 0; i < accounts; ++i) {
    protocol::testing::Chain chain(net, i);
    chapters[i].account = net.uid(i);
    books::Chapter& next = chapters[(i + 1) % accounts];
    for (std::size_t n = 0; n < requests_of_each; ++n) {
      if (n % chain_length == 0) chains.emplace_back(i, std::vector<Request>());
      chains.back().second.push_back(chain.next(protocol::testing::pay(net.uid((i + 1) % accounts), 1 + n)));
      if (chains.back().second.size() == chain_length) values.push_back({Confirm{chains.back().second.back()}});
      next.received.push_back({net.uid(i), SequenceNumber(n), Amount(1 + n)});
    }
  }
  const auto certificates = net.certificates(values, signed_at_once);
  for (std::size_t i = 0; i < chains.size(); ++i) {
    auto& requests = chains[i].second;
    requests.pop_back();
    Proof proof{.account = net.uid(chains[i].first), .earlier = {}, .certificate = certificates[i], .lock = {}};
    proof.earlier.assign(requests.begin(), requests.end());
    chapters[chains[i].first].executed.push_back(books::certified_of(proof, {}));
  }
  std::ranges::sort(chapters, {}, [](const auto& it) { return std::pair(shard_of(it.account), it.account); });
  return chapters;
}

Task<Result<store::Content>> give(store::Content bytes) { co_return bytes; }

void publish(const TestNetwork& net, const std::vector<books::Chapter>& past, Executor& executor,
             store::ObjectStore& certified, store::ObjectStore& states,
             const std::function<bool(Task<Result<books::Publisher::Published>>)>& run) {
  books::Publisher publisher({.executor = executor,
                              .certified = certified,
                              .states = states,
                              .network = net.network(),
                              .validator = {},
                              .key = net.validator_key(0)});
  std::map<Hash, store::Content> written;
  std::vector<books::Publisher::Part> parts;
  for (std::uint32_t group = 0; group < ledger::group_count; ++group) {
    books::BookWriter writer({.network = net.id(), .validator = {}, .group = group, .tier = 0, .merged = {}});
    for (const books::Chapter& chapter : past)
      if (shard_of(chapter.account).value() / books::group_shards == group) writer.add(chapter);
    books::Publisher::Part part{.group = group, .shelf = {.shards = {}, .seen = 0, .books = {}, .table = {}}};
    for (std::size_t i = 0; i < books::group_shards; ++i)
      part.shelf.shards.emplace_back(static_cast<std::uint16_t>(group * books::group_shards + i));
    books::WrittenBook book = std::move(writer).finish();
    part.shelf.books.push_back({book.hash, book.index_bytes, book.bytes.size(), 0});
    written.emplace(book.hash, store::content(std::move(book.bytes)));
    parts.push_back(std::move(part));
  }
  ZEF_CHECK(run(
      publisher.publish(std::move(parts), [&](const books::PublicBook& book) { return give(written.at(book.hash)); })));
}

// Arguments: requests for each certificate; accounts.
void audit_a_validator(benchmark::State& state) {
  const TestNetwork net({.accounts = static_cast<std::size_t>(state.range(1))});
  const auto past = past_of(net, static_cast<std::size_t>(state.range(0)));
  zef::testing::ManualExecutor executor;
  const Public buckets;
  const auto run = [&](auto task) { return executor.run_until(std::move(task)).has_value(); };
  publish(net, past, executor, *store::make_memory_store(executor, buckets.certified),
          *store::make_memory_store(executor, buckets.states), run);
  if (const char* folder = std::getenv("ZEF_BENCH_PUBLIC")) {
    const std::string path(folder);
    const auto certified = store::make_file_store(executor, path + "/certified").value();
    const auto states = store::make_file_store(executor, path + "/states").value();
    publish(net, past, executor, *certified, *states, run);
    const Bytes genesis = codec::encode(net.genesis());
    std::ofstream(path + "/genesis.bcs", std::ios::binary) << as_text(genesis);
  }
  std::uint64_t requests = 0;
  for (auto _ : state) {
    testing::LocalAudit audit(net, buckets.certified, buckets.states);
    ZEF_CHECK(audit.advance().has_value() && audit.auditor.faults().empty());
    requests += audit.auditor.figures().requests;
  }
  state.SetItemsProcessed(static_cast<std::int64_t>(requests));
}
BENCHMARK(audit_a_validator)->Args({10, 2000})->Args({1, 2000})->Args({10, 20'000})->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace zef::audit
