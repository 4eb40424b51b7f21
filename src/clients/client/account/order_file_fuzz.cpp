// Any text as an order file: an error, or an order that survives being written and read again.
#include "client/account/order_file.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace zef;
  // The network of the seeds, whose approvals are valid.
  static const auto network =
      protocol::NetworkId::parse_hex("0ca9371b436b376cf2c10ec6920fda4abc92aef173eddd603cb1b2d28cdd55c5").value();
  const auto order = client::parse_order_file(as_text(ByteView(data, size)), network);
  if (!order) return 0;
  const std::string text = client::order_file_text(*order, network);
  if (text.size() <= client::order_file_bytes_max) ZEF_CHECK(client::parse_order_file(text, network).value() == *order);
  return 0;
}
