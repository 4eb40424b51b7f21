// From a URL of the configuration to a store.
//
//   file:///absolute/path                a local directory (file_store.h)
//   slow:///absolute/path                the same; as a ServerStore it has the latency of a cloud store, for drills
//   memory:                              a bucket that ends with the process (memory_store.h)
//   s3://bucket/prefix?settings          Amazon S3 and those who speak its protocol (s3_store.h)
//   azure://container/prefix?settings    Azure blobs (azure_store.h)
//   gcs://bucket/prefix?settings         Google Cloud Storage (s3_store.h)
//
// Thread rule: the store belongs to `executor`, which must outlive it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/executor.h"
#include "base/result.h"
#include "store/file_store.h"
#include "store/memory_store.h"
#include "store/object_store.h"

namespace zef::store {

struct OpenOptions {
  FileOptions file;
};

[[nodiscard]] Result<std::unique_ptr<ObjectStore>> open_store(Executor& executor, std::string_view url,
                                                              const OpenOptions& options = {});

// Without opening anything: nothing if the URL is well-formed, else the error that open_store would give.
[[nodiscard]] Result<void> check_store_url(std::string_view url);

// The URL of a part of the store: "s3://bucket/all?region=x" and "one" make "s3://bucket/all/one?region=x".
[[nodiscard]] std::string part_of_store(std::string_view url, std::string_view part);

// Over a network: worth hedging.
[[nodiscard]] bool is_remote_store(std::string_view url);

// The provider allows one write per second and object.
[[nodiscard]] bool limits_writes_per_object(std::string_view url);

// slow://, whose latency is added by ServerStore.
[[nodiscard]] bool is_slow_store(std::string_view url);
// Each request takes tens of milliseconds.
[[nodiscard]] inline bool has_latency(std::string_view url) { return is_remote_store(url) || is_slow_store(url); }

// The directory of a file:// or slow:// store; nothing for any other.
[[nodiscard]] std::optional<std::string_view> directory_of_store(std::string_view url);

}  // namespace zef::store
