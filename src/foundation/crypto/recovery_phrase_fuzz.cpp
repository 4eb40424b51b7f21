// Fuzzes the recovery phrase parser: an input is rejected with a message, or its words round-trip.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/check.h"
#include "crypto/recovery_phrase.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace zef;
  const auto phrase = crypto::RecoveryPhrase::parse({data, size});
  if (!phrase) {
    ZEF_CHECK(phrase.error().kind == ErrorKind::invalid_input && !phrase.error().message.empty());
    return 0;
  }
  const auto again = crypto::RecoveryPhrase::parse(phrase->text().view());
  ZEF_CHECK(again && std::ranges::equal(again->entropy(), phrase->entropy()));
  return 0;
}
