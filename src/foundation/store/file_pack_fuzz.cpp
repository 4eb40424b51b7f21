// Any changes to a valid pack: each object is returned unchanged, missing or corrupt, and listing agrees with reading.
#include "store/file_pack.h"

#include <sys/mman.h>

#include <algorithm>

#include "base/check.h"
#include "codec/bcs.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace zef;
  using namespace zef::store;
  constexpr std::uint32_t first = 250;
  const auto object_at = [](std::uint32_t index) {
    return Bytes((index - first) * 1500, static_cast<std::uint8_t>(index));
  };
  codec::Reader input(ByteView(data, size));
  files::Descriptor file(::memfd_create("pack", MFD_CLOEXEC));
  PackNonce nonce;
  nonce.bytes.fill(1);
  ZEF_CHECK(files::write_all(file, PackWriter::empty_pack(nonce, first)));
  PackWriter writer(files::Descriptor(::dup(file.get())), nonce, first);
  for (int objects = input.fixed<std::uint8_t>() % 7; objects > 0; --objects) {
    const bool written = writer.write(std::vector{content(object_at(writer.next()))}) && writer.commit();
    ZEF_CHECK(written);
  }
  // The rest: pairs of an offset and a byte. The byte 0xff truncates the file there.
  while (!input.rest().empty()) {
    const auto offset = input.fixed<std::uint16_t>();
    const auto byte = input.fixed<std::uint8_t>();
    ZEF_CHECK(byte == 0xff ? ::ftruncate(file.get(), offset) == 0 : ::pwrite(file.get(), &byte, 1, offset) == 1);
  }
  PackOffsets offsets;
  auto reader = PackReader::open(std::move(file), "pack", offsets);
  if (!reader || reader->is_unreadable()) return 0;
  const auto listed = reader->indexes().value();
  for (std::uint32_t index = 0; index < pack_objects_max; ++index) {
    const auto object = reader->read(index);
    ZEF_CHECK(std::ranges::binary_search(listed, index) == (!object || *object));
    ZEF_CHECK(object ? !*object || (*object)->bytes == object_at(index)
                     : object.error().kind == StoreErrorKind::corrupt);
  }
  return 0;
}
