// What one old request costs a worker whose account has made a hundred a second for a year: books, as many and as long as
// a worker leaves them, of which only those are written that the search looks into. Nothing is in memory before.
//
// Counters: how many books there are and their bytes, GETs and bytes read for one request.
#include "books/library.h"

#include <benchmark/benchmark.h>

#include <random>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "ledger/objects/objects.h"
#include "protocol/testing/fixture.h"
#include "store/memory_store.h"
#include "store/metered_store.h"

namespace zef::books {
namespace {

using namespace protocol;
using protocol::testing::TestNetwork;

constexpr std::uint64_t requests_a_second = 100;
constexpr std::uint64_t requests_of_a_checkpoint = requests_a_second * 30;
constexpr std::uint64_t merged = 8 * 8 * 8;  // 8 more of them do not fit into 64 MiB

class LongPast {
 public:
  LongPast() : net_({.accounts = 1}) {
    const std::uint64_t all = requests_a_second * 86'400 * 365;
    for (std::uint64_t of_each = requests_of_a_checkpoint * merged; of_each >= requests_of_a_checkpoint; of_each /= 8)
      while (begins_.back() + of_each <= all) begins_.push_back(begins_.back() + of_each);
    const Request request{.epoch = {},
                          .account = account(),
                          .sequence_number = {},
                          .previous = {},
                          .operation = protocol::testing::pay(account(), 1)};
    const std::vector<Value> values(64, Value{Confirm{request}});
    votes_ = net_.certificates(values, 64).front().votes;
    const std::uint64_t bytes = write(0).bytes.size();
    for (std::size_t i = 0; i + 1 < begins_.size(); ++i)
      list_.push_back({.worker = {},
                       .number = static_cast<std::uint32_t>(i),
                       .tier = 0,
                       .bytes = bytes * (begins_[i + 1] - begins_[i]) / begins_[1],
                       .index_bytes = 0,
                       .hash = {}});
  }

  [[nodiscard]] static Uid account() { return Uid::genesis(0); }
  [[nodiscard]] std::uint64_t end() const { return begins_.back(); }
  [[nodiscard]] const ledger::BookList& list() const { return list_; }
  // The books that a search for this request looks into.
  void write_for(std::uint64_t number, zef::testing::ManualExecutor& executor, store::ObjectStore& store) {
    std::vector<std::uint64_t> lengths;
    for (const ledger::BookName& book : list_) lengths.push_back(book.bytes);
    Search search(lengths);
    while (const auto index = search.next()) {
      ledger::BookName& book = list_[*index];
      if (book.index_bytes == 0) {
        WrittenBook written = write(*index);
        book.index_bytes = written.index_bytes;
        book.hash = written.hash;
        const std::string key = ledger::book_key(ledger::group_of(shard_of(account())), book.worker, book.number);
        ZEF_CHECK(executor.run_until(store.put_if_absent(key, store::content(std::move(written.bytes)))).has_value());
      }
      if (number >= begins_[*index] && number < begins_[*index + 1]) return;
      search.is_not_there(number < begins_[*index] ? std::strong_ordering::less : std::strong_ordering::greater);
    }
  }

 private:
  // Votes that nobody can verify, and as long as others.
  [[nodiscard]] WrittenBook write(std::size_t index) {
    BookWriter writer({.network = net_.id(), .validator = {}, .group = 0, .tier = 0, .merged = {}});
    writer.begin(account());
    std::uint64_t next = begins_[index];
    while (next < begins_[index + 1]) {
      const std::uint64_t end = std::min(begins_[index + 1], next - next % proof_requests_max + proof_requests_max);
      Chain chain;
      chain.first = SequenceNumber(next);
      rng_.fill(chain.previous.bytes);
      for (; next < end; ++next)
        chain.operations.push_back(
            protocol::testing::pay(Uid::genesis(rng_.next_u64() % 100'000), rng_.next_u64() % 100'000 + 1));
      chain.votes = votes_;
      for (auto& [validator, signature] : chain.votes) {
        rng_.fill(signature.signature.bytes);
        for (Hash& hash : signature.path) rng_.fill(hash.bytes);
      }
      writer.put(chain);
    }
    writer.end();
    return std::move(writer).finish();
  }

  TestNetwork net_;
  zef::testing::SeededRng rng_{1};
  decltype(Certificate::votes) votes_;
  std::vector<std::uint64_t> begins_{0};
  ledger::BookList list_;
};

void find_an_old_request(benchmark::State& state) {
  LongPast past;
  zef::testing::ManualExecutor executor;
  const auto bucket = std::make_shared<store::MemoryState>();
  store::MeteredStore store(store::make_memory_store(executor, bucket), executor);
  std::mt19937_64 random(1);
  std::uint64_t gets = 0, bytes = 0, found = 0;
  for (auto _ : state) {
    state.PauseTiming();
    const std::uint64_t number = random() % past.end();
    past.write_for(number, executor, store);
    const store::StoreMetrics before = store.metrics();
    Library library(executor, store, 64U << 20);
    state.ResumeTiming();
    const auto segment = executor.run_until(library.find(ledger::group_of(shard_of(LongPast::account())), past.list(),
                                                         {LongPast::account(), true, number}));
    ZEF_CHECK(segment && *segment);
    gets += store.metrics().get.requests - before.get.requests;
    bytes += store.metrics().bytes_read - before.bytes_read;
    ++found;
  }
  std::uint64_t all = 0;
  for (const ledger::BookName& book : past.list()) all += book.bytes;
  state.counters["books"] = static_cast<double>(past.list().size());
  state.counters["GB"] = static_cast<double>(all) / 1e9;
  state.counters["gets"] = static_cast<double>(gets) / static_cast<double>(found);
  state.counters["KB_read"] = static_cast<double>(bytes) / static_cast<double>(found) / 1e3;
}
BENCHMARK(find_an_old_request)->Iterations(2)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace zef::books
