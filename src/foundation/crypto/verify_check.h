// Whether this process verifies signatures as docs/reference/protocol.md specifies ("One predicate"). All validators
// must agree about every signature, and what verifies depends on the CPU and on libraries that are installed: so
// servers check before they serve.
#pragma once

#include <functional>
#include <span>
#include <string_view>

#include "base/result.h"
#include "crypto/verify.h"

namespace zef::crypto {

// Asks for the vectors of verify_vectors.h in all ways in which this process verifies: many at a time in changing
// lanes, few, alone, and with tables of keys. The error names the path and the vector. Fails as well if ZEF_VERIFY cannot be
// had.
[[nodiscard]] Result<void> check_verification();
// The same for any path that this CPU supports.
[[nodiscard]] Result<void> check_verification(VerifyPath path);

using Verifier = std::function<void(std::span<const SignedItem> items, std::span<std::uint8_t> valid)>;
// The same for one way: each turn asks for all vectors, or every third and so on, and begins with another one.
[[nodiscard]] Result<void> check_verifier(std::string_view name, const Verifier& verifier, std::size_t turns,
                                          std::size_t every = 1);

}  // namespace zef::crypto
