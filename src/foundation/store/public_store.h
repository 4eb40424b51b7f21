// Buckets and directories of others, which are read by GET alone: no LIST, no probe, nothing is written.
//
//   https://host/path                     any web server, and public buckets
//   /path, file:///path                   a directory, which may be read-only
//   s3://..., azure://..., gcs://...      as in open_store.h, with credentials
//
// A directory may be one that a local store wrote (file_layout.h), also behind a web server or uploaded to a bucket.
//
// Thread rule: the store belongs to `executor`, which must outlive it. Directories are read on its thread.
#pragma once

#include <memory>

#include "base/executor.h"
#include "base/result.h"
#include "store/object_store.h"

namespace zef::store {

// Whether an object's first bytes are markup, which some hosts and proxies send with status 200 in place of a file. The
// content decides, because some hosts label every file without an extension as HTML.
[[nodiscard]] bool is_web_page(ByteView beginning);

// Bucket `part` of the URL. Temporary failures are retried for `timeout`. Many hosts respond to a missing object with a
// denial, a redirect or a web page. All three are `denied`; only the caller knows whether the object has to exist. A
// ranged GET keeps only its range in memory, whatever the server sends.
[[nodiscard]] Result<std::unique_ptr<ObjectStore>> open_public_store(Executor& executor, Rng& rng, std::string_view url,
                                                                     std::string_view part,
                                                                     Duration timeout = std::chrono::minutes(1));

// Bucket `part` of a mirror's destination, for writing: a directory or a store URL. Validators read a bucket only at the
// keys' own paths, so an object of an uploaded directory is copied to its own path when it is read.
[[nodiscard]] Result<std::unique_ptr<ObjectStore>> open_mirror_store(Executor& executor, Rng& rng, std::string url,
                                                                     std::string_view part);

}  // namespace zef::store
