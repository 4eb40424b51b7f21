// Four signatures at a time against one by one, messages of 100 bytes, each with its own key. The counter `ratio` tells
// how many times faster than libsodium it is; both take turns, so that a busy machine slows both.
#include <benchmark/benchmark.h>

#include <chrono>
#include <vector>

#include "crypto/ed25519/paths.h"
#include "crypto/keys.h"

namespace zef::crypto::ed25519 {
namespace {

double seconds_since(std::chrono::steady_clock::time_point start) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
}

void verify_with_avx2(benchmark::State& state) {
  if (!__builtin_cpu_supports("avx2") || !__builtin_cpu_supports("fma")) {
    state.SkipWithError("this processor lacks AVX2 or FMA");
    return;
  }
  const Bytes message(100, 2);
  std::vector<SignedItem> items;
  for (std::int64_t i = 0; i < state.range(0); ++i) {
    const SigningKey key = SigningKey::from_seed(Bytes(32, static_cast<std::uint8_t>(i)));
    items.push_back({key.public_key(), message, key.sign(message)});
  }
  std::vector<std::uint8_t> valid(items.size());
  verify_avx2(items, valid);  // makes the table of the base point
  double seconds = 0;
  double seconds_libsodium = 0;
  for (auto _ : state) {
    auto start = std::chrono::steady_clock::now();
    verify_avx2(items, valid);
    const double elapsed = seconds_since(start);
    start = std::chrono::steady_clock::now();
    verify_libsodium(items, valid);
    seconds_libsodium += seconds_since(start);
    seconds += elapsed;
    state.SetIterationTime(elapsed);
  }
  state.SetItemsProcessed(state.iterations() * state.range(0));
  state.counters["ratio"] = seconds_libsodium / seconds;
}
BENCHMARK(verify_with_avx2)->Arg(1)->Arg(2)->Arg(4)->Arg(64)->UseManualTime()->Unit(benchmark::kMicrosecond);

}  // namespace
}  // namespace zef::crypto::ed25519
