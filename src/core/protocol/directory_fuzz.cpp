// Whatever a user pastes as a network's ID, or a server sends as a directory: an accepted ID reads back the same, and
// without the validators' keys no directory teaches an epoch or a contact.
#include <cstddef>
#include <cstdint>

#include "protocol/directory.h"
#include "protocol/testing/fixture.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace zef;
  using namespace zef::protocol;
  static const protocol::testing::TestNetwork net;
  if (const auto id = PinnedId::parse(as_text({data, size})))
    ZEF_CHECK(PinnedId::parse(id->text()).value().text() == id->text());
  auto directory = codec::decode<CommitteeDirectory>({data, size});
  if (!directory) return 0;
  directory->network = net.id();
  for (SignedContact& one : directory->contacts)
    one.contact.validator = net.validator_key(one.contact.validator.bytes[0] % 4).public_key();
  Contacts known;
  (void)learn_directory(net.network(), known, *directory);
  ZEF_CHECK(known.empty() && net.network().newest().epoch == first_epoch);
  return 0;
}
