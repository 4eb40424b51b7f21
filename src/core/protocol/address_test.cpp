#include "protocol/address.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "protocol/testing/generate.h"

namespace zef::protocol {
namespace {

struct Addresses : ::testing::Test {
  using Kind = AddressError::Kind;
  const NetworkId network = NetworkId::from(Bytes(32, 1)).value();
  const NetworkId other = NetworkId::from(Bytes(32, 2)).value();
  const Uid account{{3, 0, 17}};
  const std::string address = format_address(network, account);

  [[nodiscard]] AddressError error_of(std::string_view text) const {
    const auto parsed = parse_address(network, text);
    EXPECT_FALSE(parsed.has_value()) << text;
    return parsed ? AddressError{} : parsed.error();
  }
};

// The check characters were computed with Python's hashlib.
TEST_F(Addresses, have_the_specified_check_characters) {
  EXPECT_EQ(address, "3/0/17-k45a");
  EXPECT_EQ(format_address(other, account), "3/0/17-w3yj");
  EXPECT_EQ(format_address(network, Uid::genesis(0)), "0-mewg");
}

TEST_F(Addresses, are_read_in_any_case_and_with_look_alike_letters_and_bare) {
  for (std::uint64_t number = 0; number < 200; ++number) {
    const Uid uid({number, UINT64_MAX});
    std::string text = format_address(network, uid);
    EXPECT_EQ(parse_address(network, text).value(), uid);
    for (char& c : std::span(text).last(4))
      c = c == '0' ? "oO"[number % 2] : c == '1' ? "iIlL"[number % 4] : static_cast<char>(std::toupper(c));
    EXPECT_EQ(parse_address(network, text).value(), uid) << text;
    EXPECT_EQ(parse_address(network, uid.text()).value(), uid);
  }
  const Uid longest(std::vector<std::uint64_t>(Uid::depth_max, UINT64_MAX));
  EXPECT_EQ(parse_address(network, format_address(network, longest)).value(), longest);
}

TEST_F(Addresses, malformed_text_is_refused_and_never_quoted_if_it_may_be_a_secret) {
  for (const std::string& text : {std::string(), address + "0", address.substr(0, address.size() - 1), "0" + address,
                                  " " + address, address.substr(6), std::string("3-"), std::string("3-uuuu"),
                                  std::string("3--abc"), std::string("18446744073709551616-0000")})
    EXPECT_EQ(error_of(text).kind, Kind::malformed) << text;
  EXPECT_TRUE(error_of("3-abc").message.starts_with("'3-abc' is not an account: four letters or digits"));
  for (const std::string& text :
       {network.hex(), "3-" + other.hex().substr(0, 20), std::string("legal winner thank"), std::string("3\x1b[2J")})
    EXPECT_TRUE(error_of(text).message.starts_with("the text is not an account")) << text;
}

TEST_F(Addresses, the_error_tells_a_typing_error_from_another_network) {
  const std::string check = address.substr(6);
  std::string wrong_check = address;
  wrong_check.back() = wrong_check.back() == 'x' ? 'y' : 'x';
  for (const std::string& text :
       {"3/0/18" + check, "3/0/71" + check, "3/0/1" + check, "3/0/117" + check, "30/17" + check, wrong_check})
    EXPECT_EQ(error_of(text).kind, Kind::mistyped) << text;

  const std::string foreign = format_address(other, account);
  EXPECT_EQ(error_of(foreign).kind, Kind::mismatch);
  EXPECT_TRUE(error_of(foreign).message.contains("belongs to another network or has typing errors"));
  const std::array known{OtherNetwork{other, "testnet"}};
  const AddressError error = parse_address(network, foreign, known).error();
  EXPECT_EQ(error.kind, Kind::other_network);
  EXPECT_TRUE(error.message.contains("another network, testnet"));
  EXPECT_EQ(parse_address(network, "3/0/18" + check, known).error().kind, Kind::mistyped);
}

// Every text that differs by one substituted, inserted or deleted character, or by two swapped neighbours.
template <class Each>
void for_each_typing_error(const std::string& address, Each each) {
  constexpr std::string_view characters = "0123456789abcdefghijklmnopqrstuvwxyz/-";
  std::string text;
  for (std::size_t at = 0; at <= address.size(); ++at) {
    for (const char c : characters) {
      each((text = address).insert(at, 1, c));
      if (at < address.size() && address[at] != c) each((text = address).replace(at, 1, 1, c));
    }
    if (at < address.size()) each((text = address).erase(at, 1));
    if (at + 1 >= address.size() || address[at] == address[at + 1]) continue;
    text = address;
    std::swap(text[at], text[at + 1]);
    each(text);
  }
}

// docs/reference/protocol.md states the share of missed errors, 0.012 %. The 20 check bits miss one in 1,048,576 wrong
// UIDs. Also, 1 % of checks consist of digits, and become part of a bare UID if the "-" is dropped or replaced by a
// digit or "/". Such a UID rarely names an open account, and wallets refuse recipients that are not open.
// It takes seconds, so tests/CMakeLists.txt runs it with the long tests.
TEST_F(Addresses, DISABLED_miss_the_documented_share_of_all_typing_errors_in_10000_samples) {
  testing::Source source(1);
  std::uint64_t errors = 0;
  std::uint64_t other_uids = 0;
  std::uint64_t collisions = 0;
  std::uint64_t bare = 0;
  for (int sample = 0; sample < 10'000; ++sample) {
    std::vector<std::uint64_t> parts(1 + source.below(3));
    for (std::uint64_t& part : parts) part = source.below(source.below(2) == 0 ? 100 : 10'000);
    const Uid uid(parts);
    const std::string right = format_address(network, uid);
    for_each_typing_error(right, [&](const std::string& text) {
      ++errors;
      const auto written = split_address(text);
      if (!written) return;
      // The check characters of one UID are unique, so a changed check is refused or is a look-alike of the right one.
      if (written->account == uid) return;
      if (!written->check) {
        ++bare;
        ASSERT_EQ(right.find_first_not_of("0123456789", right.size() - 4), std::string::npos) << text;
        return;
      }
      ++other_uids;
      collisions += format_address(network, written->account).ends_with(*written->check) ? 1 : 0;
    });
  }
  EXPECT_EQ(fmt::format("{} errors, {} other UIDs, {} collisions, {} bare", errors, other_uids, collisions, bare),
            "9424512 errors, 1524039 other UIDs, 4 collisions, 1092 bare");
}

// The test above skips the diagnosis, which costs hundreds of hashes for each error.
TEST_F(Addresses, the_parser_refuses_every_typing_error_of_a_sample) {
  for_each_typing_error(address, [&](const std::string& text) {
    const auto parsed = parse_address(network, text);
    if (parsed) {
      EXPECT_TRUE(*parsed == account && split_address(text)->check == address.substr(7)) << "no look-alike: " << text;
      return;
    }
    EXPECT_TRUE(parsed.error().kind == Kind::malformed || parsed.error().kind == Kind::mistyped) << text;
  });
}

}  // namespace
}  // namespace zef::protocol
