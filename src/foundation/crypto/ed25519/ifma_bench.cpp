// Verification with AVX-512 IFMA beside libsodium's of the same signatures, in turns, so that what else the machine
// does slows down both: counter `ratio` is how many times faster a signature is verified, `us` its time. Messages of
// 100 bytes, each from another key.
#include <benchmark/benchmark.h>
#include <sodium.h>

#include <ctime>

#include "crypto/ed25519/ifma_target.h"
#include "crypto/ed25519/key_table.h"
#include "crypto/ed25519/paths.h"
#include "crypto/keys.h"

namespace zef::crypto::ed25519 {
namespace {

double processor_seconds() {
  timespec time;
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) * 1e-9;
}

struct Signed {
  explicit Signed(std::size_t count) : message(100, 2), tables(count), valid(count) {
    for (KeyTable& table : tables) {
      const SigningKey key = SigningKey::generate();
      items.push_back({key.public_key(), message, key.sign(message)});
      keys.push_back(key.public_key());
      writable_tables.push_back(&table);
      known_tables.push_back(&table);
    }
  }

  Bytes message;
  std::vector<SignedItem> items;
  std::vector<PublicKey> keys;
  std::vector<KeyTable> tables;
  std::vector<KeyTable*> writable_tables;
  std::vector<const KeyTable*> known_tables;
  std::vector<std::uint8_t> valid;
};

template <class Run>
void compare(benchmark::State& state, const Signed& data, Run run) {
  constexpr std::size_t compared = 8;  // as many are verified by libsodium each time
  double ours = 0;
  double theirs = 0;
  std::size_t next = 0;
  for (auto _ : state) {
    const double begin = processor_seconds();
    run();
    const double end = processor_seconds();
    state.PauseTiming();
    for (std::size_t i = 0; i < compared; ++i) {
      const SignedItem& item = data.items[next++ % data.items.size()];
      benchmark::DoNotOptimize(crypto_sign_verify_detached(item.signature.bytes.data(), item.message.data(),
                                                           item.message.size(), item.key.bytes.data()));
    }
    ours += end - begin;
    theirs += processor_seconds() - end;
    state.ResumeTiming();
  }
  const double count = static_cast<double>(state.iterations()) * static_cast<double>(data.items.size());
  state.counters["us"] = ours / count * 1e6;
  state.counters["ratio"] = theirs / static_cast<double>(state.iterations() * compared) / (ours / count);
}

void ifma_any_keys(benchmark::State& state) {
  if (!ifma::is_supported()) return state.SkipWithError("no AVX-512 IFMA");
  Signed data(static_cast<std::size_t>(state.range(0)));
  compare(state, data, [&] { verify_ifma(data.items, data.valid); });
}
BENCHMARK(ifma_any_keys)->Arg(1)->Arg(8)->Arg(64)->Arg(512)->MinTime(0.1);

void ifma_known_keys(benchmark::State& state) {
  if (!ifma::is_supported()) return state.SkipWithError("no AVX-512 IFMA");
  Signed data(static_cast<std::size_t>(state.range(0)));
  make_key_tables_ifma(data.keys, data.writable_tables);
  compare(state, data, [&] { verify_known_ifma(data.items, data.known_tables, data.valid); });
}
BENCHMARK(ifma_known_keys)->Arg(1)->Arg(8)->Arg(64)->Arg(512)->MinTime(0.1);

void ifma_make_key_tables(benchmark::State& state) {
  if (!ifma::is_supported()) return state.SkipWithError("no AVX-512 IFMA");
  Signed data(static_cast<std::size_t>(state.range(0)));
  compare(state, data, [&] { make_key_tables_ifma(data.keys, data.writable_tables); });
}
BENCHMARK(ifma_make_key_tables)->Arg(8)->Arg(64)->MinTime(0.1);

}  // namespace
}  // namespace zef::crypto::ed25519
