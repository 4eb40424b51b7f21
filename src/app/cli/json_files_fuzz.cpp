// Any text, through every reader of a JSON file that people or other programs write: a value or an error.
#include <fstream>

#include "base/testing/temp_directory.h"
#include "client/epochs_file.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "client/receipt.h"
#include "costs/price_sheet.h"
#include "protocol/testing/fixture.h"
#include "reconfig/descriptor.h"
#include "reconfig/proposal.h"
#include "shop/rights.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace zef;
  static const zef::testing::TempDirectory directory;
  static const protocol::testing::TestNetwork net;
  const std::string_view text = as_text(ByteView(data, size));
  (void)client::parse_network_file(text, net.network());
  (void)client::check_receipt(net.network(), text);
  (void)reconfig::parse_descriptor(text);
  (void)costs::parse_price_sheet("fuzzed", text);
  const std::string file = directory / "input.json";
  std::ofstream(file, std::ios::binary) << text;
  std::filesystem::permissions(file, std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
  (void)client::read_genesis(file);
  (void)client::read_epochs_file(file, protocol::Network(net.genesis()));
  (void)reconfig::read_proposal(file, net.network());
  (void)shop::Rights::read(file, net.network().id);
  return 0;
}
