// What a durable write, a compare-and-set and a read cost on the directory of TMPDIR: the floor under the worker's log.

#include "store/file_store.h"

#include <benchmark/benchmark.h>
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "base/check.h"
#include "base/testing/manual_executor.h"
#include "base/testing/temp_directory.h"

namespace zef::store {
namespace {

struct Setup {
  testing::TempDirectory directory;
  testing::ManualExecutor executor;
  std::unique_ptr<ObjectStore> store;

  explicit Setup(bool fsync) {
    FileOptions options;
    options.fsync = fsync;
    store = std::move(*make_file_store(executor, directory / "bucket", options));
  }
};

Task<void> create(ObjectStore& store, std::string key, Content bytes, int& done) {
  const auto outcome = co_await store.put_if_absent(std::move(key), std::move(bytes));
  ZEF_CHECK(outcome.has_value());
  ++done;
}

// Arguments: bytes of an object, writes in flight, fsync.
void put_if_absent(benchmark::State& state) {
  Setup setup(state.range(2) != 0);
  const Content bytes = content(Bytes(static_cast<std::size_t>(state.range(0)), 7));
  const int in_flight = static_cast<int>(state.range(1));
  std::uint64_t slot = 0;
  for (auto _ : state) {
    int done = 0;
    TaskScope scope;
    for (int i = 0; i < in_flight; ++i) scope.spawn(create(*setup.store, fmt::format("log/{}", slot++), bytes, done));
    setup.executor.run_while_not([&] { return done == in_flight; });
  }
  state.SetItemsProcessed(state.iterations() * in_flight);
}
BENCHMARK(put_if_absent)->ArgsProduct({{4096, 1 << 20}, {1, 8}, {0, 1}})->UseRealTime()->Unit(benchmark::kMicrosecond);

void put_if_match(benchmark::State& state) {
  Setup setup(true);
  Bytes bytes(1024, 7);
  auto created = setup.executor.run_until(setup.store->put_if_absent("head", content(bytes)));
  Tag tag = std::get<Created>(*created).tag;
  std::uint64_t version = 0;
  for (auto _ : state) {
    const std::string text = fmt::format("{}", ++version);
    std::copy(text.begin(), text.end(), bytes.begin());
    auto outcome = setup.executor.run_until(setup.store->put_if_match("head", content(bytes), tag));
    tag = std::get<Updated>(*outcome).tag;
  }
}
BENCHMARK(put_if_match)->MeasureProcessCPUTime()->UseRealTime()->Unit(benchmark::kMicrosecond);

// Argument: whether the objects are in packs.
void del(benchmark::State& state) {
  Setup setup(false);  // deletions are never synced
  const Content bytes = content(Bytes(1024, 7));
  const auto key = [](std::int64_t slot) { return fmt::format("log/{:016x}", slot); };
  const auto put = state.range(0) != 0 ? &ObjectStore::append : &ObjectStore::put_if_absent;
  for (std::int64_t slot = 0; slot < state.max_iterations; ++slot)
    ZEF_CHECK(setup.executor.run_until((*setup.store.*put)(key(slot), bytes)).has_value());
  std::int64_t slot = 0;
  for (auto _ : state) {
    ZEF_CHECK(setup.executor.run_until(setup.store->del(key(slot))).has_value());
    ++slot;
  }
}
BENCHMARK(del)->Arg(0)->Arg(1)->Iterations(2048)->MeasureProcessCPUTime()->UseRealTime()->Unit(benchmark::kMicrosecond);

void get(benchmark::State& state) {
  Setup setup(true);
  const Content bytes = content(Bytes(static_cast<std::size_t>(state.range(0)), 7));
  ZEF_CHECK(setup.executor.run_until(setup.store->put_if_absent("object", bytes)).has_value());
  for (auto _ : state) benchmark::DoNotOptimize(setup.executor.run_until(setup.store->get("object")));
}
BENCHMARK(get)->Arg(4096)->Arg(1 << 20)->UseRealTime()->Unit(benchmark::kMicrosecond);

// ---- A log of a million slots.

constexpr std::uint64_t slots_in_log = 1'000'000;

std::string slot_key(std::uint64_t slot) { return fmt::format("workers/w/log/{:016x}", slot); }

struct LargeLog {
  testing::TempDirectory directory;
  testing::ManualExecutor executor;
  std::unique_ptr<ObjectStore> store;
  std::uint64_t begin = 0;
  std::uint64_t end = slots_in_log;

  LargeLog() {
    FileOptions hasty;
    hasty.fsync = false;
    store = std::move(*make_file_store(executor, directory / "bucket", hasty));
    const Content nothing = content({});  // its place in the directory is what costs
    constexpr int at_once = 1000;
    for (std::uint64_t slot = 0; slot < slots_in_log; slot += at_once) {
      int done = 0;
      TaskScope scope;
      for (std::uint64_t i = 0; i < at_once; ++i) scope.spawn(create(*store, slot_key(slot + i), nothing, done));
      executor.run_while_not([&] { return done == at_once; });
    }
    store = std::move(*make_file_store(executor, directory / "bucket", {}));
  }
  // Made when the first benchmark asks for it, and removed at the end of the process.
  static LargeLog& shared() {
    static LargeLog log;
    return log;
  }
  std::vector<std::string> list(const std::string& after, std::size_t limit) {
    return executor.run_until(store->list("workers/w/log/", after, limit)).value();
  }
};

void large_log_put(benchmark::State& state) {
  LargeLog& log = LargeLog::shared();
  const Content bytes = content(Bytes(4096, 7));
  for (auto _ : state) {
    const auto outcome = log.executor.run_until(log.store->put_if_absent(slot_key(log.end++), bytes));
    ZEF_CHECK(outcome && std::holds_alternative<Created>(*outcome));
  }
}
BENCHMARK(large_log_put)->Iterations(200)->UseRealTime()->Unit(benchmark::kMicrosecond);

void large_log_list_1000(benchmark::State& state) {
  LargeLog& log = LargeLog::shared();
  std::uint64_t after = log.begin + 500'000;
  for (auto _ : state) {
    const auto page = log.list(slot_key(after), 1000);
    ZEF_CHECK(page.size() == 1000 && page.front() == slot_key(after + 1));
    after += 1000;
  }
}
BENCHMARK(large_log_list_1000)->Iterations(5)->UseRealTime()->Unit(benchmark::kMillisecond);

void large_log_delete_1000(benchmark::State& state) {
  LargeLog& log = LargeLog::shared();
  for (auto _ : state) {
    for (std::uint64_t i = 0; i < 1000; ++i, ++log.begin)
      ZEF_CHECK(log.executor.run_until(log.store->del(slot_key(log.begin))).has_value());
  }
}
BENCHMARK(large_log_delete_1000)->Iterations(1)->UseRealTime()->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace zef::store
