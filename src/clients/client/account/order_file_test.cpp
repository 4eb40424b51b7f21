#include "client/account/order_file.h"

#include <gtest/gtest.h>

#include "base/testing/temp_directory.h"
#include "codec/json.h"
#include "protocol/testing/fixture.h"

namespace zef::client {
namespace {

struct OrderFile : ::testing::Test {
  [[nodiscard]] DraftOrder approved_by(std::uint64_t member) const {
    return {request,
            group,
            {*approve(net.id(), group, hash_of(net.id(), request), protocol::testing::test_key(member))},
            {},
            group};
  }
  // The error for the file of member 0 after this edit.
  [[nodiscard]] std::string refusal(const std::function<void(codec::Json&)>& edit) const {
    codec::Json json = codec::parse_json(text).value();
    edit(json);
    const auto order = parse_order_file(json.dump(), net.id());
    return order ? "accepted" : order.error().message;
  }

  protocol::testing::TestNetwork net;
  Group group =
      make_group({protocol::testing::test_key(0).public_key(), protocol::testing::test_key(1).public_key()}, 2).value();
  Request request{first_epoch, Uid::genesis(3), SequenceNumber(2), {}, ChangeOwner{group_key(group)}};
  std::string text = order_file_text(approved_by(0), net.id());
};

TEST_F(OrderFile, is_read_as_editors_save_it) {
  std::string utf16 = "\xff\xfe";
  for (const char c : text) utf16 += c == '\n' ? std::string("\r\0\n\0", 4) : std::string{c, '\0'};
  for (const std::string& saved : {text, "\xef\xbb\xbf" + text, utf16})
    EXPECT_EQ(parse_order_file(saved, net.id()).value(), approved_by(0));
}

TEST_F(OrderFile, is_refused_wherever_it_is_cut) {
  for (std::size_t size = 0; size + 1 < text.size(); ++size)
    ASSERT_EQ(parse_order_file(text.substr(0, size), net.id()).error().kind, ErrorKind::invalid_input) << size;
}

TEST_F(OrderFile, is_refused_on_another_network) {
  EXPECT_EQ(parse_order_file(text, NetworkId{}).error().kind, ErrorKind::refused);
}

TEST_F(OrderFile, is_refused_after_any_edit) {
  using codec::Json;
  const auto hex = [](const auto& value) { return to_hex(codec::encode(value)); };
  Request other = request;
  other.sequence_number = SequenceNumber(3);
  Group without_threshold = group;
  without_threshold.threshold = 0;
  Group weaker = group;
  weaker.threshold = 1;
  const std::vector<std::function<void(Json&)>> edits{
      [](Json& json) { json["note"] = "pays 5"; },
      [](Json& json) { json.erase("group"); },
      [](Json& json) { json["request"] = 5; },
      [](Json& json) { json["request"] = json["request"].get<std::string>() + "00"; },
      [](Json& json) { json["start"] = "00"; },
      [](Json& json) { json["approvals"].push_back(Json(json["approvals"][0])); },
      [](Json& json) { json["approvals"][0]["member"] = 1 - json["approvals"][0]["member"].get<int>(); },
      [](Json& json) { json["approvals"][0]["member"] = 256; },
      [](Json& json) { json["approvals"][0] = "member"; },
      [&](Json& json) { json["request"] = hex(other); },
      [&](Json& json) { json["group"] = hex(without_threshold); },
      [&](Json& json) { json["group"] = hex(weaker); },
      [&](Json& json) { json["new_group"] = hex(weaker); }};
  EXPECT_EQ(refusal([](Json&) {}), "accepted");
  for (std::size_t i = 0; i < edits.size(); ++i) EXPECT_TRUE(refusal(edits[i]).starts_with("not a valid order")) << i;
  EXPECT_FALSE(parse_order_file(R"({"approvals":[],)" + text.substr(1), net.id()));
}

TEST_F(OrderFile, keeps_approvals_that_were_added_meanwhile) {
  const zef::testing::TempDirectory directory;
  DraftOrder first = approved_by(0);
  DraftOrder second = approved_by(1);
  ASSERT_TRUE(write_order_file(directory / "order.json", first, net.id()));
  ASSERT_TRUE(write_order_file(directory / "order.json", second, net.id()));
  EXPECT_TRUE(second.is_complete());
  EXPECT_EQ(read_order_file(directory / "order.json", net.id()).value(), second);
  first.request.operation = Skip{};
  EXPECT_FALSE(first.merge(second));
}

}  // namespace
}  // namespace zef::client
