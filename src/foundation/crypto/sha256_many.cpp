// Eight lanes of AVX2 would take as long as the SHA instructions do one by one, so there are only the sixteen of
// AVX-512.
#include "crypto/sha256_many.h"

#include <algorithm>

#include "base/check.h"
#include "crypto/sha256.h"
#include "crypto/sha256_lanes.h"

namespace zef::crypto {
#if defined(__x86_64__)
namespace sha256_lanes {

ZEF_SHA256_LANES_BEGIN

namespace {

constexpr std::size_t block_size = 64;
using Block = std::array<std::uint8_t, block_size>;

// Bits 0 to count - 1: all for 64 and more, none for 0 and less.
std::uint64_t first_bits(std::int64_t count) {
  return _bzhi_u64(~std::uint64_t{0}, static_cast<std::uint32_t>(std::clamp<std::int64_t>(count, 0, block_size)));
}

// The bytes of `piece` from `offset` on that `mask` names, and zeros for the others. Only the former are read, so the
// others may lie outside.
__m512i load_bytes(ByteView piece, std::int64_t offset, std::uint64_t mask) {
  const auto address = reinterpret_cast<std::uintptr_t>(piece.data()) + static_cast<std::uintptr_t>(offset);
  return _mm512_maskz_loadu_epi8(mask, reinterpret_cast<const void*>(address));
}

// A message on its way through a lane.
class Feed {
 public:
  Feed() = default;
  explicit Feed(const HashInput& input)
      : input_(&input),
        size_(static_cast<std::int64_t>(input.first.size() + input.second.size())),
        first_size_(static_cast<std::int64_t>(input.first.size())) {}

  // The next block: of the message, then the bit that ends it, zeros, and its length in the last 8 bytes. Returns
  // whether there are more.
  bool next(Block& block) {
    const std::uint64_t of_first = first_bits(first_size_ - begin_);
    const std::uint64_t of_both = first_bits(size_ - begin_);
    __m512i bytes = _mm512_or_si512(load_bytes(input_->first, begin_, of_first),
                                    load_bytes(input_->second, begin_ - first_size_, of_both & ~of_first));
    const std::uint64_t end = begin_ <= size_ ? ~of_both & (of_both + 1) : 0;
    bytes = _mm512_mask_mov_epi8(bytes, end, _mm512_set1_epi8(static_cast<char>(0x80)));
    begin_ += block_size;
    const bool is_last = size_ + 9 <= begin_;
    const std::uint64_t bits = __builtin_bswap64(static_cast<std::uint64_t>(size_) * 8);
    bytes = _mm512_mask_set1_epi64(bytes, static_cast<__mmask8>(is_last << 7), static_cast<long long>(bits));
    _mm512_store_si512(block.data(), bytes);
    return !is_last;
  }

 private:
  const HashInput* input_ = nullptr;
  std::int64_t size_ = 0;
  std::int64_t first_size_ = 0;
  std::int64_t begin_ = 0;  // of the next block
};

// A lane takes the next message as soon as it has finished one, so that long ones do not keep short ones waiting.
// Returns how many messages it has hashed: all but a few at the end for which this does not pay.
std::size_t hash(std::span<const HashInput> inputs, std::span<Hash> hashes) {
  alignas(64) std::array<Block, lane_count> blocks{};
  std::array<Feed, lane_count> feeds;
  std::array<Hash*, lane_count> results;
  Hash unused;
  Rows rows;
  for (std::size_t lane = 0; lane < lane_count; ++lane) rows[lane] = blocks[lane].data();

  const Words initial = initial_words();
  Words state = initial;
  Mask busy = 0;
  std::size_t taken = 0;
  while (busy != 0 || inputs.size() - taken >= worthwhile_count) {
    Mask started = 0;
    Mask finished = 0;
    WritableRows finished_rows;
    for (std::size_t lane = 0; lane < lane_count; ++lane) {
      const Mask bit = static_cast<Mask>(1U << lane);
      finished_rows[lane] = unused.bytes.data();
      if ((busy & bit) == 0) {
        if (taken == inputs.size()) continue;
        feeds[lane] = Feed(inputs[taken]);
        results[lane] = &hashes[taken];
        ++taken;
        started |= bit;
      }
      if (!feeds[lane].next(blocks[lane])) {
        finished |= bit;
        finished_rows[lane] = results[lane]->bytes.data();
      }
    }
    state = compress(choose(started, initial, state), load<16>(rows));
    if (finished != 0) store(state, finished_rows);
    busy = (busy | started) & static_cast<Mask>(~finished);
  }
  return taken;
}

}  // namespace

ZEF_SHA256_LANES_END

}  // namespace sha256_lanes
#endif

void sha256_many(std::span<const HashInput> inputs, std::span<Hash> hashes) {
  ZEF_CHECK(inputs.size() == hashes.size());
  std::size_t done = 0;
#if defined(__x86_64__)
  if (inputs.size() >= sha256_lanes::worthwhile_count && sha256_lanes::is_supported())
    done = sha256_lanes::hash(inputs, hashes);
#endif
  for (; done < inputs.size(); ++done) hashes[done] = sha256(inputs[done].first, inputs[done].second);
}

}  // namespace zef::crypto
