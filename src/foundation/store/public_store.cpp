#include "store/public_store.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include "base/text.h"
#include "files/descriptor.h"
#include "http/client.h"
#include "store/errors.h"
#include "store/file_layout.h"
#include "store/file_markers.h"
#include "store/forwarding_store.h"
#include "store/http_errors.h"
#include "store/http_store.h"
#include "store/open_store.h"
#include "store/retrying_store.h"

namespace zef::store {
namespace {

template <class T>
Task<StoreResult<T>> read_only() {
  co_return store_fail(StoreErrorKind::denied, "this store is read-only");
}

class ReadOnlyStore : public ObjectStore {
 public:
  Task<StoreResult<PutIfAbsent>> put_if_absent(std::string /*key*/, Content /*bytes*/) override {
    return read_only<PutIfAbsent>();
  }
  Task<StoreResult<PutIfMatch>> put_if_match(std::string /*key*/, Content /*bytes*/, Tag /*tag*/) override {
    return read_only<PutIfMatch>();
  }
  Task<StoreResult<std::monostate>> del(std::string /*key*/) override { return read_only<std::monostate>(); }
  Task<StoreResult<std::vector<std::string>>> list(std::string /*prefix*/, std::string /*start_after*/,
                                                   std::size_t /*limit*/) override {
    return read_only<std::vector<std::string>>();
  }
};

// Its own path first, as buckets have it.
std::vector<std::string> locations(const std::string& key) {
  auto all = locations_of(key);
  std::ranges::reverse(all);
  return all;
}

using Read = StoreResult<std::optional<Object>>;

// ---- directories

class ReadDirectory final : public ReadOnlyStore {
 public:
  explicit ReadDirectory(std::filesystem::path root) : root_(std::move(root)) {}

  Task<Read> get(std::string key, std::optional<Range> range) override {
    for (const std::string& location : locations(key)) {
      auto object = read(root_ / location, range);
      if (!object || *object) co_return object;
    }
    co_return std::nullopt;
  }

 private:
  static std::unexpected<StoreError> failed(const std::filesystem::path& path) {
    const int error = errno;
    return store_fail(StoreErrorKind::denied, fmt::format("{}: {}", path.string(), std::strerror(error)));
  }
  static Read read(const std::filesystem::path& path, const std::optional<Range>& range) {
    // Without O_NONBLOCK, opening a FIFO waits for a writer.
    const files::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
    if (!file.valid()) {
      if (errno == ENOENT || errno == ENOTDIR) return std::nullopt;
      return failed(path);
    }
    struct ::stat about{};
    if (::fstat(file.get(), &about) != 0) return failed(path);
    if (!S_ISREG(about.st_mode)) return std::nullopt;
    const auto size = static_cast<std::uint64_t>(about.st_size);
    const std::uint64_t from = std::min(range ? range->from : 0, size);
    const std::uint64_t length = std::min(range ? range->length : size, size - from);
    if (length > object_size_max)
      return store_fail(StoreErrorKind::corrupt, path.string() + ": the object is too long");
    Object object{.bytes = Bytes(length), .tag = {}};
    if (::lseek(file.get(), static_cast<::off_t>(from), SEEK_SET) < 0) return failed(path);
    const auto count = files::read_up_to(file, object.bytes);
    if (!count) return failed(path);
    if (*count < length) return store_fail(StoreErrorKind::corrupt, path.string() + ": the object was truncated");
    return object;
  }

  std::filesystem::path root_;
};

// ---- web servers

// Whether a 206 response ends before both the range and the file, whose size is in "Content-Range: bytes 0-255/1000".
bool is_cut_short(const http::Response& response, const Range& range) {
  const std::string_view header = response.header("Content-Range");
  const auto size = parse_integer<std::uint64_t>(header.substr(header.rfind('/') + 1));
  return size && response.body.size() < std::min(range.length, *size - std::min(range.from, *size));
}

class WebStore final : public ReadOnlyStore {
 public:
  WebStore(std::unique_ptr<http::Client> client, std::string url) : client_(std::move(client)), url_(std::move(url)) {}

  Task<Read> get(std::string location, std::optional<Range> range) override {
    const HttpCall call = HttpCall::read(location, range);
    auto answer = co_await client_->send({.url = url_ + location, .headers = call.headers, .window = call.window});
    if (!answer && answer.error().kind == http::TransferErrorKind::untrusted)  // without the advice for store URLs
      co_return store_fail(StoreErrorKind::denied, std::move(answer.error().message));
    if (!answer) co_return std::unexpected(to_store_error(answer.error()));
    const int status = answer->status;
    if (status == 200 || status == 206) {
      // The middle of a file may hold any text, such as a memo.
      const bool from_start = status == 200 || !range || range->from == 0;
      if (from_start && is_web_page(answer->beginning))
        co_return store_fail(StoreErrorKind::denied,
                             url_ + location + ": the server sent a web page instead of the file");
      if (status == 206 && range && is_cut_short(*answer, *range))
        co_return store_fail(StoreErrorKind::unavailable,
                             url_ + location + ": the server sent only a part of the requested range");
      co_return Object{.bytes = std::move(answer->body), .tag = {}};
    }
    if (status == 404 || status == 410) co_return std::nullopt;
    if (status == 416) co_return Object{};  // the range begins beyond its end
    std::string message = fmt::format("{}{}: the server returned {}", url_, location, shown(refusal_of(*answer)));
    if (status == 429) co_return store_fail(StoreErrorKind::throttled, std::move(message));
    if (status >= 500 || status == 408 || status == 425)
      co_return store_fail(StoreErrorKind::unavailable, std::move(message));
    if (status / 100 == 3) message += "; redirects are not followed, so give the final URL";
    co_return store_fail(StoreErrorKind::denied, std::move(message));
  }

 private:
  std::unique_ptr<http::Client> client_;
  std::string url_;  // ends with '/'
};

// Requests to s3://, azure:// and gcs:// URLs are always signed, even if the bucket is public.
template <class E>
E with_anonymous_advice(E error) {
  if (error.cause == ErrorCause::bad_credentials)
    error.message += "; to read a public bucket without credentials, give its https:// URL";
  return error;
}

// ---- uploaded directories

// Looks for a numbered object at both of its locations.
class EitherLayout final : public ReadOnlyStore {
 public:
  explicit EitherLayout(std::unique_ptr<ObjectStore> host) : host_(std::move(host)) {}

  Task<Read> get(std::string key, std::optional<Range> range) override {
    std::vector<std::string> all = locations(key);
    if (grouped_) std::ranges::reverse(all);
    Read absent = std::nullopt;  // the first denial, if there is any
    for (const std::string& location : all) {
      auto object = co_await host_->get(location, range);
      if (!object) object = std::unexpected(with_anonymous_advice(std::move(object.error())));
      if (object && *object) {
        if (all.size() > 1) grouped_ = location != key;
        co_return object;
      }
      if (!object && object.error().kind != StoreErrorKind::denied) co_return object;
      if (absent) absent = std::move(object);
    }
    co_return absent;
  }

 private:
  std::unique_ptr<ObjectStore> host_;
  bool grouped_ = false;  // the layout in which a numbered object was last found; it is tried first
};

// See open_mirror_store().
class MirrorBucket final : public ForwardingStore {
 public:
  using ForwardingStore::ForwardingStore;

  Task<Read> get(std::string key, std::optional<Range> range) override {
    auto object = co_await inner_->get(key, range);
    const std::string grouped = locations(key).back();
    if (!object || *object || grouped == key) co_return object;
    auto uploaded = co_await inner_->get(grouped, std::nullopt);
    if (!uploaded || !*uploaded) co_return uploaded;
    ZEF_CO_TRY(co_await inner_->put_if_absent(key, content(std::move((*uploaded)->bytes))));
    co_return co_await inner_->get(key, range);
  }
};

Result<std::unique_ptr<ObjectStore>> open_plain(Executor& executor, std::string_view url, std::string_view part) {
  if (url.starts_with("https://") || url.starts_with("http://")) {
    if (url.find_first_of("?# ") != std::string_view::npos)
      return fail(ErrorKind::invalid_input, fmt::format("\"{}\": '?', '#' and spaces are not allowed in URLs", url));
    ZEF_TRY_ASSIGN(
        auto& client,
        http::Client::make(executor, {.ca_file = {}, .body_max = object_size_max, .external_url = std::string(url)}));
    return std::make_unique<EitherLayout>(std::make_unique<WebStore>(
        std::move(client), fmt::format("{}{}{}/", url, url.ends_with('/') ? "" : "/", part)));
  }
  if (is_remote_store(url)) {
    auto bucket = open_store(executor, part_of_store(url, part));
    if (!bucket) return std::unexpected(with_anonymous_advice(bucket.error()));
    return std::make_unique<EitherLayout>(std::move(*bucket));
  }
  if (url.starts_with("file://")) url.remove_prefix(std::string_view("file://").size());
  if (url.find("://") != std::string_view::npos)
    return fail(
        ErrorKind::invalid_input,
        fmt::format("\"{}\": not a readable location; use a directory, https://, s3://, azure:// or gcs://", url));
  const std::filesystem::path directory = std::filesystem::path(url) / part;
  std::error_code error;
  const std::filesystem::file_status status = std::filesystem::status(directory, error);
  if (!std::filesystem::status_known(status))
    return fail(ErrorKind::io, fmt::format("cannot read {}: {}", directory.string(), error.message()));
  if (!std::filesystem::is_directory(status))
    return fail(ErrorKind::not_found, fmt::format("{}: there is no such directory", directory.string()));
  return std::make_unique<ReadDirectory>(directory);
}

}  // namespace

// A binary file may start with '<' too, as a number does, but then a zero byte follows soon.
bool is_web_page(ByteView beginning) {
  constexpr std::size_t examined_bytes = 64;
  const std::string_view start = as_text(beginning).substr(0, examined_bytes);
  const std::string_view text = trimmed(start, " \t\r\n\xEF\xBB\xBF");
  return text.empty() ? start.size() == examined_bytes : text.starts_with('<') && !text.contains('\0');
}

Result<std::unique_ptr<ObjectStore>> open_public_store(Executor& executor, Rng& rng, std::string_view url,
                                                       std::string_view part, Duration timeout) {
  ZEF_TRY_ASSIGN(auto& opened, open_plain(executor, url, part));
  return std::make_unique<RetryingStore>(std::move(opened), executor, rng, RetryOptions{.get = {.deadline = timeout}});
}

Result<std::unique_ptr<ObjectStore>> open_mirror_store(Executor& executor, Rng& rng, std::string url,
                                                       std::string_view part) {
  if (!url.contains("://")) url = "file://" + std::filesystem::absolute(url).string();
  ZEF_TRY(upgrade_directory(part_of_store(url, part)));
  ZEF_TRY_ASSIGN(auto& opened, open_store(executor, part_of_store(url, part)));
  std::unique_ptr<ObjectStore> target = std::make_unique<RetryingStore>(std::move(opened), executor, rng);
  if (is_remote_store(url)) target = std::make_unique<MirrorBucket>(std::move(target));
  return target;
}

}  // namespace zef::store
