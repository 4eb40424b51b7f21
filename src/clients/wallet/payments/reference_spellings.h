// The spellings of a reference that name one payment. The shop pays its key R under "/R", so one leading slash makes no
// difference. Nor does it whether accents are composed (NFC) or decomposed (NFD). Internal; pure; any thread.
#pragma once

#include <string>
#include <vector>

namespace zef::wallet {

// Each once, and the reference itself first. A payment is tagged with the spelling that its payer has used.
[[nodiscard]] std::vector<std::string> spellings_of(const std::string& reference);
// The same for all spellings of a reference.
[[nodiscard]] std::string plain_spelling(const std::string& reference);

}  // namespace zef::wallet
