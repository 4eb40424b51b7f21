// Buckets of others are read by GET alone, from directories and from web servers that fail now and then.
#include "store/public_store.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <atomic>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "base/testing/temp_directory.h"
#include "http/testing/fake_server.h"
#include "store/file_layout.h"
#include "store/testing/directory_user.h"

namespace zef::store {
namespace {

using http::testing::FakeReply;
using http::testing::FakeRequest;
using http::testing::FakeServer;
using zef::testing::ManualExecutor;
using zef::testing::SeededRng;
using zef::testing::TempDirectory;

class PublicStoreTest : public ::testing::Test {
 protected:
  std::unique_ptr<ObjectStore> open(const std::string& url) {
    return open_public_store(executor_, rng_, url, "certified").value();
  }
  // The text; "-": there is no such object.
  std::string get(ObjectStore& store, const std::string& key, std::optional<Range> range = std::nullopt) {
    const auto object = executor_.run_until(store.get(key, range)).value();
    return object ? std::string(as_text(object->bytes)) : "-";
  }

  ManualExecutor executor_;
  SeededRng rng_{1};
};

TEST_F(PublicStoreTest, reads_a_folder_that_a_local_store_wrote_and_writes_nothing) {
  const TempDirectory directory;
  testing::DirectoryUser writer(directory / "certified");
  const std::string head = "heads/0000000000000001";  // which a local store keeps in a directory of its own
  ASSERT_TRUE(writer.create(head, "first"));
  ASSERT_TRUE(writer.create("books/b", "0123456789"));
  for (const std::string& url : {directory / "", "file://" + (directory / "")}) {
    const auto store = open(url);
    EXPECT_EQ(get(*store, head), "first");
    EXPECT_EQ(get(*store, "heads/0000000000000002"), "-");
    EXPECT_EQ(get(*store, "books/b", Range{2, 3}), "234");
    EXPECT_EQ(get(*store, "books/b", Range{8, 9}), "89");
    const auto put = executor_.run_until(store->put_if_absent("x", content(Bytes())));
    EXPECT_EQ(put.error().kind, StoreErrorKind::denied);
  }
  EXPECT_EQ(open_public_store(executor_, rng_, directory / "nothing", "certified").error().kind, ErrorKind::not_found);
  std::filesystem::create_symlink("loop", directory / "loop");  // unreadable for root too
  EXPECT_EQ(open_public_store(executor_, rng_, directory / "loop", "certified").error().kind, ErrorKind::io);
}

TEST_F(PublicStoreTest, reads_from_a_web_server_that_is_busy_now_and_then) {
  std::size_t count = 0;
  FakeServer server([&](const FakeRequest& request) -> FakeReply {
    if (++count % 2 == 1) return {.status = 503, .headers = {}, .body = "later"};
    if (request.path() == "/public/certified/head") return {.headers = {}, .body = "0123456789"};
    return {.status = 404, .headers = {}, .body = ""};
  });
  const auto store = open(server.url() + "/public");
  EXPECT_EQ(get(*store, "head"), "0123456789");
  EXPECT_EQ(get(*store, "head", Range{2, 3}), "234") << "though the server knows no ranges";
  EXPECT_EQ(get(*store, "catalogs/x"), "-");
  for (const FakeRequest& request : server.seen()) EXPECT_EQ(request.method, "GET");
}

TEST_F(PublicStoreTest, a_denial_a_redirect_or_a_timeout_never_means_missing) {
  std::atomic<int> status = 0;
  FakeServer server([&](const FakeRequest& request) -> FakeReply {
    if (request.path() == "/certified/head") return {.headers = {}, .body = "x"};
    return {.status = status == 408 ? status.exchange(200) : status.load(), .headers = {}, .body = "y"};
  });
  const auto store = open(server.url());
  EXPECT_EQ(get(*store, "head"), "x");
  for (const int refusal : {403, 302, 401}) {
    status = refusal;
    EXPECT_EQ(executor_.run_until(store->get("books/b", std::nullopt)).error().kind, StoreErrorKind::denied) << refusal;
  }
  status = 408;
  EXPECT_EQ(get(*store, "books/b"), "y");
}

TEST_F(PublicStoreTest, finds_both_layouts_whatever_the_host_returns_for_missing_files) {
  const std::string grouped = "heads/0000000000000001", flat = "heads/0000000000000002";
  for (const int status : {403, 302, 200, 206}) {
    FakeServer server([&](const FakeRequest& request) -> FakeReply {
      if (request.path().ends_with(locations_of(grouped).front())) return {.body = "one"};
      if (request.path().ends_with(flat)) return {.body = "two"};
      return {.status = status, .body = "\n<!-- app --><!DOCTYPE html><title>Not found</title>"};
    });
    const auto store = open(server.url());
    for (int i = 0; i < 5; ++i) EXPECT_EQ(get(*store, grouped, Range{0, 4}), "one") << status;
    EXPECT_EQ(server.seen().size(), 6U);
    EXPECT_EQ(get(*store, flat), "two");
    const auto missing = executor_.run_until(store->get("heads/0000000000000003"));
    ASSERT_FALSE(missing);
    EXPECT_EQ(missing.error().kind, StoreErrorKind::denied);
  }
}

TEST(WebPage, is_any_markup_but_no_binary_file) {
  for (const char* page : {"\xEF\xBB\xBF\n<HTML>", "<!-- app -->\n<!DOCTYPE html>", "<?xml version", "<meta charset>"})
    EXPECT_TRUE(is_web_page(to_bytes(page))) << page;
  EXPECT_TRUE(is_web_page(to_bytes(std::string(100, ' ') + "<html>")));
  for (const Bytes& file : {Bytes(), Bytes{'\n'}, Bytes{1, 0, '<'}, Bytes{'<', 0, 0, 0}, Bytes{'<', 'a', 0, 0}})
    EXPECT_FALSE(is_web_page(file));
}

TEST_F(PublicStoreTest, a_range_that_the_server_cuts_short_is_unavailable) {
  FakeServer server([](const FakeRequest& request) {
    const char* sent = request.header("range").starts_with("bytes=6-") ? "bytes 6-9/10" : "bytes 0-3/10";
    return FakeReply{.status = 206, .headers = {{"Content-Range", sent}}, .body = "abcd"};
  });
  const auto store = open_public_store(executor_, rng_, server.url(), "certified", std::chrono::seconds(1)).value();
  EXPECT_EQ(get(*store, "books/b", Range{0, 4}), "abcd");
  EXPECT_EQ(get(*store, "books/b", Range{6, 100}), "abcd") << "the file ends there";
  const auto cut = executor_.run_until(store->get("books/b", Range{0, 5}));
  ASSERT_FALSE(cut);
  EXPECT_EQ(cut.error().kind, StoreErrorKind::unavailable);
}

TEST_F(PublicStoreTest, keeps_only_the_range_of_a_longer_response) {
  const std::string body = std::string(100'000, 'a') + "needle" + std::string(4U << 20, 'z');
  for (const int status : {200, 206}) {
    FakeServer server([&](const FakeRequest&) { return FakeReply{.status = status, .body = body}; });
    const auto store = open(server.url());
    const auto object = executor_.run_until(store->get("books/b", Range{100'000, 6})).value();
    ASSERT_LT(object->bytes.capacity(), 100U);
    EXPECT_EQ(as_text(object->bytes), status == 200 ? "needle" : "aaaaaa");
    EXPECT_EQ(get(*store, "books/b", Range{0, UINT64_MAX}).size(), body.size());
    EXPECT_EQ(get(*store, "books/b", Range{0, 0}), "");
  }
}

TEST_F(PublicStoreTest, a_fifo_counts_as_missing) {
  const TempDirectory directory;
  ASSERT_EQ(::mkdir((directory / "certified").c_str(), 0700), 0);
  ASSERT_EQ(::mkfifo((directory / "certified/head").c_str(), 0600), 0);
  EXPECT_EQ(get(*open(directory / ""), "head"), "-");
}

TEST_F(PublicStoreTest, retries_only_within_its_patience) {
  FakeServer server([](const FakeRequest&) { return FakeReply{.status = 503}; });
  const auto store = open_public_store(executor_, rng_, server.url(), "certified", std::chrono::seconds(1)).value();
  const MonotonicTime began = executor_.now();
  EXPECT_EQ(executor_.run_until(store->get("head")).error().kind, StoreErrorKind::unavailable);
  EXPECT_LE(executor_.now() - began, std::chrono::seconds(1));
}

}  // namespace
}  // namespace zef::store
