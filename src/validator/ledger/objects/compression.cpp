#include "ledger/objects/compression.h"

#include <fmt/format.h>
#include <zstd.h>

#include <memory>

#include "base/check.h"
#include "ledger/objects/corrupt.h"

namespace zef::ledger {

std::optional<ByteView> compress_if_it_pays(ByteView bytes, Bytes& buffer, ContentKind content) {
  constexpr std::size_t long_from = 16U << 10;
  // Contexts are large; one for each thread that ever compresses.
  thread_local const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  ZEF_CHECK(context);
  const auto set = [](ZSTD_cParameter parameter, int value) {
    const std::size_t result = ZSTD_CCtx_setParameter(context.get(), parameter, value);
    ZEF_CHECK(ZSTD_isError(result) == 0);
  };
  ZSTD_CCtx_reset(context.get(), ZSTD_reset_session_and_parameters);
  if (content == ContentKind::signatures && bytes.size() >= long_from) {
    set(ZSTD_c_compressionLevel, -1);  // negative levels store literals as they are
    set(ZSTD_c_minMatch, 7);
    set(ZSTD_c_hashLog, 13);
  } else {
    set(ZSTD_c_compressionLevel, 1);
  }
  const std::size_t capacity = bytes.size() - bytes.size() / 16;
  if (buffer.size() < capacity) buffer.resize(capacity);
  const std::size_t size = ZSTD_compress2(context.get(), buffer.data(), capacity, bytes.data(), bytes.size());
  if (ZSTD_isError(size) != 0) return std::nullopt;  // it does not fit, so it does not pay
  return ByteView(buffer).first(size);
}

Result<Bytes> decompress(ByteView compressed, std::size_t length) {
  thread_local const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(ZSTD_createDCtx(), ZSTD_freeDCtx);
  ZEF_CHECK(context);
  Bytes out(length);
  const std::size_t size = ZSTD_decompressDCtx(context.get(), out.data(), length, compressed.data(), compressed.size());
  if (ZSTD_isError(size) != 0) return corrupt(fmt::format("decompression failed: {}", ZSTD_getErrorName(size)));
  if (size != length) return corrupt("decompressed length differs from the header");
  return out;
}

}  // namespace zef::ledger
