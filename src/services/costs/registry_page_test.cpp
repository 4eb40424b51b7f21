#include "costs/registry_page.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "codec/bcs.h"

namespace zef::costs {
namespace {

using std::chrono::hours;
using std::chrono::minutes;

const WallTime noon{hours(24 * 20'000 + 12)};

ProcessInfo worker(std::uint8_t id, WallTime seen, std::uint64_t puts) {
  ProcessInfo process{.role = "worker", .name = "w0", .began = noon, .seen = seen, .used = {.puts = puts}};
  process.id.bytes.fill(id);
  return process;
}

std::uint64_t puts_of(const std::vector<UsagePeriod>& history) {
  std::uint64_t sum = 0;
  for (const UsagePeriod& period : history) sum += period.used.puts;
  return sum;
}

TEST(RegistryPage, adds_what_is_new_to_the_hour_in_which_it_is_told) {
  RegistryPage page;
  page.note(worker(1, noon + minutes(5), 10), {});
  page.note(worker(1, noon + minutes(15), 12), {});
  page.note(worker(1, noon + minutes(65), 20), {});
  const auto history = page.history();
  ASSERT_EQ(history.size(), 2U);
  EXPECT_EQ(history[0].used.puts, 12U);
  EXPECT_EQ(history[1].used.puts, 8U);
  EXPECT_EQ(history[1].from, noon + hours(1));
}

TEST(RegistryPage, counts_nothing_twice_when_the_same_is_told_again) {
  RegistryPage page;
  const ProcessInfo same = worker(1, noon, 10);
  page.note(same, {});
  page.note(same, {});  // whoever told it did not learn that it had got through
  EXPECT_EQ(puts_of(page.history()), 10U);
}

TEST(RegistryPage, goes_on_where_a_process_was_that_it_has_forgotten) {
  RegistryPage page;
  page.note(worker(1, noon, 15), {.puts = 10});
  EXPECT_EQ(puts_of(page.history()), 5U);
}

TEST(RegistryPage, joins_hours_into_days_and_forgets_days_without_losing_any_between) {
  RegistryPage page;
  std::uint64_t puts = 0;
  for (int hour = 0; hour < 24 * 30; ++hour) page.note(worker(1, noon + hours(hour), ++puts), {});
  EXPECT_EQ(puts_of(page.history()), puts);
  EXPECT_LT(page.history().size(), 24U * 4 + 31);
  const auto days = std::ranges::count(page.history(), hours(24), &UsagePeriod::length);
  EXPECT_GT(days, 20);
  page.note(worker(1, noon + hours(24 * 500), ++puts), {});
  EXPECT_EQ(puts_of(page.history()), 1U);
}

TEST(RegistryPage, forgets_processes_that_have_long_been_silent_and_never_holds_too_many) {
  RegistryPage page;
  page.note(worker(1, noon, 1), {});
  page.note(worker(2, noon + hours(24 * 8), 1), {});
  ASSERT_EQ(page.processes().size(), 1U);
  for (int i = 0; i < 1000; ++i) {
    ProcessInfo crashing = worker(0, noon + hours(24 * 8) + minutes(i), 1);
    crashing.id.bytes[0] = static_cast<std::uint8_t>(i);
    crashing.id.bytes[1] = static_cast<std::uint8_t>(i >> 8);
    page.note(crashing, {});
  }
  EXPECT_EQ(page.processes().size(), RegistryPage::processes_max);
  EXPECT_EQ(puts_of(page.history()), 1002U);
}

TEST(RegistryPage, keeps_quantities_and_facts_of_later_releases) {
  // Written by a release that knows one quantity more, and not all of ours.
  Bytes bytes = codec::encode(std::uint32_t{1});
  const auto append = [&bytes](const Bytes& more) { bytes.insert(bytes.end(), more.begin(), more.end()); };
  append(Bytes(16, 7));
  append(codec::encode(std::vector<std::string>{"puts", "carbon_g"}));
  append(codec::encode(std::vector<std::uint8_t>{}));  // no processes
  append(Bytes{1});                                    // one period
  append(codec::encode(std::string("worker")));
  append(codec::encode(static_cast<std::uint64_t>(24 * 20'000 + 12) * 3'600'000));
  append(codec::encode(std::uint32_t{1}));
  append(codec::encode(std::vector<std::uint64_t>{3, 44}));
  auto page = RegistryPage::decode("processes/0", bytes);
  ASSERT_TRUE(page) << page.error().message;
  page->note(worker(1, noon, 2), {});
  EXPECT_EQ(puts_of(page->history()), 5U);
  const Bytes again = page->encode({});
  const Bytes value = codec::encode(std::uint64_t{44});
  EXPECT_FALSE(std::ranges::search(again, value).empty());
}

// What a store may hold: a page that a release wrote which knew these quantities.
TEST(RegistryPage, keeps_its_format) {
  const auto bytes = from_hex(
      "01000000"                          // version
      "000102030405060708090a0b0c0d0e0f"  // of the last write
      "02"
      "0470757473"
      "0466656573"  // quantities: puts, fees
      "01"          // one process
      "01010101010101010101010101010101"
      "06776f726b6572"
      "027730"
      "00ae665792010000"
      "00ae665792010000"
      "00"
      "01"
      "076d657472696373"
      "0b3132372e302e302e313a39"  // metrics: 127.0.0.1:9
      "02"
      "0300000000000000"
      "0700000000000000"
      "01"  // one hour
      "06776f726b6572"
      "00ae665792010000"
      "01000000"
      "02"
      "0300000000000000"
      "0700000000000000");
  ASSERT_TRUE(bytes);
  const auto page = RegistryPage::decode("processes/0", *bytes);
  ASSERT_TRUE(page) << page.error().message;
  ASSERT_EQ(page->processes().size(), 1U);
  const ProcessInfo process = page->processes()[0];
  EXPECT_EQ(process.role + process.name, "workerw0");
  EXPECT_EQ(process.seen, noon);
  EXPECT_EQ(process.facts.at("metrics"), "127.0.0.1:9");
  EXPECT_EQ(process.used, (Usage{.puts = 3, .fees = 7}));
  ASSERT_EQ(page->history().size(), 1U);
  EXPECT_EQ(page->history()[0].used, (Usage{.puts = 3, .fees = 7}));
}

TEST(RegistryPage, tells_a_later_release_from_damage) {
  Bytes bytes = RegistryPage().encode({});
  const auto kind = [](const Bytes& of) { return RegistryPage::decode("processes/0", of).error().kind; };
  bytes[0] = 2;
  EXPECT_EQ(kind(bytes), ErrorKind::refused);
  bytes[0] = 1;
  bytes.pop_back();
  EXPECT_EQ(kind(bytes), ErrorKind::corrupt);
  EXPECT_EQ(kind({}), ErrorKind::corrupt);
}

}  // namespace
}  // namespace zef::costs
