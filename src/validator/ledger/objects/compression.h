// The zstd calls of segments and packed objects. Any thread.
#pragma once

#include "base/bytes.h"
#include "base/result.h"

namespace zef::ledger {

// The dominant content, which selects the compressor's settings. Both kinds produce an ordinary zstd frame.
enum class ContentKind {
  structured,
  signatures,  // and hashes: they repeat, but entropy coding of long runs of them costs time and saves nothing
};

// Empty if compression saves less than a sixteenth. `buffer` holds the result, and grows as needed.
[[nodiscard]] std::optional<ByteView> compress_if_it_pays(ByteView bytes, Bytes& buffer,
                                                          ContentKind content = ContentKind::structured);
// The caller has bounded `length`.
[[nodiscard]] Result<Bytes> decompress(ByteView compressed, std::size_t length);

}  // namespace zef::ledger
