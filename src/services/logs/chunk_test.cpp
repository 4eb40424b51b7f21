#include "logs/chunk.h"

#include <gtest/gtest.h>

namespace zef::logs {
namespace {

const ChunkName w0{"worker", "w0", "0123456789abcdef", 7};

TEST(Chunk, its_key_tells_time_and_name) {
  const std::string key = key_of({"2026-12-24T03:05:07.123456Z", w0});
  EXPECT_EQ(key, "logs/2026-12-24/03.05.07.123456.worker.w0.0123456789abcdef.7.jsonl.zst");
  const auto back = parse_key(key);
  ASSERT_TRUE(back);
  EXPECT_EQ(back->newest, "2026-12-24T03:05:07.123456Z");
  EXPECT_EQ(back->name, w0);
  EXPECT_LT(key_before("2026-12-24T03:05:07.123456Z"), key);
  EXPECT_GT(key_before("2026-12-24T03:05:07.123457Z"), key);
}

TEST(Chunk, other_objects_are_none) {
  for (const char* key : {"logs/", "logs/readme", "logs/2026-12-24/03.05.07.123456.jsonl.zst", "workers/x",
                          "logs/2026-12-24/03.05.07.123456.worker.w0.0123.7.jsonl.zst",
                          "logs/2026-12-24/03.05.07.123456.worker.w0.0123456789abcdef.07.jsonl.zst",
                          "logs/2026-12-24/03.05.07.12345x.worker.w0.0123456789abcdef.7.jsonl.zst"})
    EXPECT_FALSE(parse_key(key)) << key;
}

TEST(Chunk, names_of_people_make_valid_keys) {
  EXPECT_EQ(plain_name("../a b.c"), "___a_b_c");
  EXPECT_EQ(plain_name(""), "_");
  EXPECT_EQ(plain_name(std::string(1000, 'x')).size(), 64U);
}

TEST(Chunk, unpacks_what_was_packed_and_nothing_else) {
  const std::string lines(100'000, 'x');
  const Bytes packed = pack(lines);
  EXPECT_LT(packed.size(), 1000U);
  EXPECT_EQ(unpack(packed).value(), lines);
  EXPECT_EQ(unpack(pack("")).value(), "");
  Bytes cut = packed;
  cut.pop_back();
  EXPECT_EQ(unpack(cut).error().kind, ErrorKind::corrupt);
  EXPECT_EQ(unpack(to_bytes("no frame")).error().kind, ErrorKind::corrupt);
  EXPECT_EQ(unpack({}).error().kind, ErrorKind::corrupt);
}

TEST(Chunk, times_go_both_ways) {
  const std::string text = "2028-02-29T23:59:59.000001Z";
  EXPECT_EQ(log::to_text(parse_time(text).value()), text);
  EXPECT_FALSE(parse_time("2026-02-29T00:00:00.000000Z")) << "no such day";
  EXPECT_FALSE(parse_time("2026-02-28"));
  EXPECT_EQ(time_of(R"({"time":"2028-02-29T23:59:59.000001Z","level":"info"})"), text);
  EXPECT_EQ(time_of("{}"), "");
}

}  // namespace
}  // namespace zef::logs
