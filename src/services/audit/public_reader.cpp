#include "audit/public_reader.h"

#include <algorithm>

#include "base/parallel.h"
#include "crypto/sha256.h"
#include "store/errors.h"
#include "store/public_store.h"

namespace zef::audit {
namespace {

constexpr std::uint64_t cached_bytes_max = 8U << 20;  // before a prefetch
constexpr std::uint64_t cache_entry_bytes = 512;

}  // namespace

Task<> PublicReader::wait_for_turn() {
  while (may_read_ != nullptr && !may_read_->is_set()) co_await may_read_->wait();
}

Task<Result<Bytes>> PublicReader::fetch(std::string key, store::Range range) {
  ++gets_;
  auto object = co_await store_.get(key, range);
  co_await wait_for_turn();
  if (!object) co_return about(key, store::to_error(std::move(object.error())));
  if (!*object) co_return about(key, {ErrorKind::not_found, "the object is missing"});
  if (range.from == 0 && store::is_web_page((*object)->bytes) && !key.ends_with(crypto::sha256((*object)->bytes).hex()))
    co_return about(key, {ErrorKind::io, "the server sent a web page instead of the file"});
  bytes_ += (*object)->bytes.size();
  co_return std::move((*object)->bytes);
}

Task<Result<Bytes>> PublicReader::get(std::string key, store::Range range) {
  if (const auto found = cache_.find(key); found != cache_.end()) {
    const auto& [asked, bytes] = found->second;
    if (!bytes) co_return bytes;
    if (bytes->size() < asked || range.from + range.length <= asked) {
      const ByteView rest = ByteView(*bytes).subspan(std::min(range.from, bytes->size()));
      co_return to_bytes(rest.first(std::min(range.length, rest.size())));
    }
  }
  co_return co_await fetch(std::move(key), range);
}

Task<Result<std::optional<Bytes>>> PublicReader::probe(std::string key, std::uint64_t bytes_max) {
  denial_.reset();
  auto bytes = co_await fetch(std::move(key), {0, bytes_max});
  if (bytes) co_return std::move(*bytes);
  if (!is_absence(bytes.error())) co_return std::unexpected(std::move(bytes.error()));
  if (bytes.error().kind == ErrorKind::io) denial_ = std::move(bytes.error());
  co_return std::nullopt;
}

Task<> PublicReader::fetch_into_cache(Beginning object) {
  const std::uint64_t asked = std::clamp<std::uint64_t>(object.length, 1, prefetch_bytes_max);
  auto bytes = co_await fetch(object.key, {0, asked});
  cached_bytes_ += cache_entry_bytes + (bytes ? bytes->capacity() : 0);
  cache_[object.key] = {asked, std::move(bytes)};
}

Task<> PublicReader::prefetch(std::vector<Beginning> objects) {
  const auto is_cached = [this](const Beginning& object) { return cache_.contains(object.key); };
  if (objects.size() > prefetch_count_max) objects.resize(prefetch_count_max);
  if (cached_bytes_ > cached_bytes_max && !std::ranges::all_of(objects, is_cached)) clear_cache();
  std::erase_if(objects, is_cached);
  co_await in_parallel(executor_, objects.size(), objects.size(),
                       [&](std::size_t i) { return fetch_into_cache(objects[i]); });
  co_await wait_for_turn();
}

void PublicReader::clear_cache() {
  cache_.clear();
  cached_bytes_ = 0;
}

}  // namespace zef::audit
