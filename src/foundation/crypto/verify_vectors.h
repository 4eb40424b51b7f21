// Signatures that distinguish the accept set of docs/reference/protocol.md ("One predicate") from its neighbours: with
// cofactor, with other encodings, with a challenge that is not reduced, with points of small order. Each result follows
// from the rule alone, and was computed from it with exact arithmetic; no library was asked.
#pragma once

#include <span>
#include <string_view>

namespace zef::crypto {

struct VerifyVector {
  bool valid;
  std::string_view message, key, r, s;  // hexadecimal; r and s are the halves of the signature
};

struct VerifyVectors {
  std::string_view what;  // they have: "an R of small order"
  std::span<const VerifyVector> vectors;
};

[[nodiscard]] std::span<const VerifyVectors> verify_vectors();

}  // namespace zef::crypto
