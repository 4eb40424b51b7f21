// A batch of n messages: its tree, all its paths, and the way from one leaf to the root.
#include "crypto/merkle.h"

#include <benchmark/benchmark.h>

#include "crypto/batch_signer.h"

namespace zef::crypto {
namespace {

std::vector<Hash> leaves_of(std::size_t count) {
  std::vector<Hash> leaves(count);
  for (std::size_t i = 0; i < count; ++i) leaves[i].bytes = {static_cast<std::uint8_t>(i), 1, 2, 3};
  return leaves;
}

void build_tree(benchmark::State& state) {
  const auto leaves = leaves_of(static_cast<std::size_t>(state.range(0)));
  for (auto _ : state) benchmark::DoNotOptimize(MerkleTree(leaves).root());
  state.SetItemsProcessed(state.iterations() * state.range(0));
}
BENCHMARK(build_tree)->Arg(1)->Arg(64)->Arg(1024);

void follow_path(benchmark::State& state) {
  const auto size = static_cast<std::uint32_t>(state.range(0));
  const auto leaves = leaves_of(size);
  const auto path = MerkleTree(leaves).path(size / 2);
  for (auto _ : state) benchmark::DoNotOptimize(root_of(leaves[size / 2], size / 2, size, path));
}
BENCHMARK(follow_path)->Arg(1)->Arg(64)->Arg(1024);

// The ways of 64 leaves, each from another tree of the size given, as in the certificates of a turn.
class ManyClimbs {
 public:
  explicit ManyClimbs(const benchmark::State& state) {
    const auto size = static_cast<std::uint32_t>(state.range(0));
    const std::vector<Hash> leaves = leaves_of(size);
    const MerkleTree tree(leaves);
    for (std::uint32_t i = 0; i < 64; ++i) {
      const std::uint32_t index = i * 7 % size;
      batches_.push_back({.index = index, .size = size, .path = tree.path(index)});
      nodes += batches_.back().path.size();
    }
    for (const BatchSignature& batch : batches_) climbs.push_back({leaves[batch.index], &batch});
  }

  std::vector<Climb> climbs;
  std::vector<std::optional<Hash>> roots = std::vector<std::optional<Hash>>(64);
  std::size_t nodes = 0;

 private:
  std::vector<BatchSignature> batches_;
};

void set_nodes(benchmark::State& state, const ManyClimbs& many) {
  state.SetItemsProcessed(state.iterations() * static_cast<std::int64_t>(many.nodes));
}

void follow_paths_one_by_one(benchmark::State& state) {
  ManyClimbs many(state);
  for (auto _ : state) {
    for (std::size_t i = 0; i < many.climbs.size(); ++i) {
      const BatchSignature& batch = *many.climbs[i].batch;
      many.roots[i] = root_of(many.climbs[i].leaf, batch.index, batch.size, batch.path);
    }
    benchmark::ClobberMemory();
  }
  set_nodes(state, many);
}
BENCHMARK(follow_paths_one_by_one)->Arg(16)->Arg(50)->Arg(1024);

void follow_paths_side_by_side(benchmark::State& state) {
  ManyClimbs many(state);
  for (auto _ : state) {
    roots_of(many.climbs, many.roots);
    benchmark::ClobberMemory();
  }
  set_nodes(state, many);
}
BENCHMARK(follow_paths_side_by_side)->Arg(16)->Arg(50)->Arg(1024);

void sign_whole_batch(benchmark::State& state) {
  const auto leaves = leaves_of(static_cast<std::size_t>(state.range(0)));
  const SigningKey key = SigningKey::from_seed(Bytes(32, 7));
  for (auto _ : state) benchmark::DoNotOptimize(sign_batch(key, leaves, as_bytes("prefix")));
  state.SetItemsProcessed(state.iterations() * state.range(0));
}
BENCHMARK(sign_whole_batch)->Arg(1)->Arg(64)->Arg(1024);

}  // namespace
}  // namespace zef::crypto
