// SHA-256 of messages as long as ours. 150 bytes is a typical signed message, 65 a Merkle node.
#define OPENSSL_SUPPRESS_DEPRECATED
#include "crypto/sha256.h"

#include <benchmark/benchmark.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

#include "crypto/sha256_many.h"

namespace zef::crypto {
namespace {

void hash_message(benchmark::State& state) {
  const Bytes message(static_cast<std::size_t>(state.range(0)), 0x5a);
  for (auto _ : state) benchmark::DoNotOptimize(sha256(message));
  state.SetBytesProcessed(state.iterations() * state.range(0));
}
BENCHMARK(hash_message)->Arg(65)->Arg(150)->Arg(1024)->Arg(65536);

// What sha256.cpp would cost through EVP with a fetched algorithm and a reused context.
void hash_message_by_evp(benchmark::State& state) {
  const Bytes message(static_cast<std::size_t>(state.range(0)), 0x5a);
  EVP_MD* algorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  EVP_MD_CTX* context = EVP_MD_CTX_new();
  EVP_DigestInit_ex2(context, algorithm, nullptr);
  Hash hash;
  for (auto _ : state) {
    EVP_DigestInit_ex2(context, nullptr, nullptr);
    EVP_DigestUpdate(context, message.data(), message.size());
    EVP_DigestFinal_ex(context, hash.bytes.data(), nullptr);
    benchmark::DoNotOptimize(hash);
  }
  EVP_MD_CTX_free(context);
  EVP_MD_free(algorithm);
}
BENCHMARK(hash_message_by_evp)->Arg(65)->Arg(150);

// The second number: how many messages. Time for one of them is 1 / items_per_second.
std::vector<HashInput> inputs_of(const benchmark::State& state, const Bytes& message) {
  const ByteView view = message;
  return {static_cast<std::size_t>(state.range(1)), {view.first(1), view.subspan(1)}};
}

void hash_messages_one_by_one(benchmark::State& state) {
  const Bytes message(static_cast<std::size_t>(state.range(0)), 0x5a);
  const std::vector<HashInput> inputs = inputs_of(state, message);
  std::vector<Hash> hashes(inputs.size());
  for (auto _ : state) {
    for (std::size_t i = 0; i < inputs.size(); ++i) hashes[i] = sha256(inputs[i].first, inputs[i].second);
    benchmark::DoNotOptimize(hashes.data());
    benchmark::ClobberMemory();
  }
  state.SetItemsProcessed(state.iterations() * state.range(1));
}
BENCHMARK(hash_messages_one_by_one)->ArgsProduct({{65, 150, 250}, {64}});

// What sha256.cpp would cost if the context joined the two pieces.
void hash_messages_by_context(benchmark::State& state) {
  const Bytes message(static_cast<std::size_t>(state.range(0)), 0x5a);
  const std::vector<HashInput> inputs = inputs_of(state, message);
  std::vector<Hash> hashes(inputs.size());
  for (auto _ : state) {
    for (std::size_t i = 0; i < inputs.size(); ++i) {
      SHA256_CTX context;
      SHA256_Init(&context);
      SHA256_Update(&context, inputs[i].first.data(), inputs[i].first.size());
      SHA256_Update(&context, inputs[i].second.data(), inputs[i].second.size());
      SHA256_Final(hashes[i].bytes.data(), &context);
    }
    benchmark::ClobberMemory();
  }
  state.SetItemsProcessed(state.iterations() * state.range(1));
}
BENCHMARK(hash_messages_by_context)->ArgsProduct({{65, 150, 250}, {64}});

void hash_messages_side_by_side(benchmark::State& state) {
  const Bytes message(static_cast<std::size_t>(state.range(0)), 0x5a);
  const std::vector<HashInput> inputs = inputs_of(state, message);
  std::vector<Hash> hashes(inputs.size());
  for (auto _ : state) {
    sha256_many(inputs, hashes);
    benchmark::DoNotOptimize(hashes.data());
    benchmark::ClobberMemory();
  }
  state.SetItemsProcessed(state.iterations() * state.range(1));
}
BENCHMARK(hash_messages_side_by_side)->ArgsProduct({{65, 150, 250}, {1, 4, 5, 8, 16, 64}});

}  // namespace
}  // namespace zef::crypto
