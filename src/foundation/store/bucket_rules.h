// Finds the settings of a bucket that harm a validator's objects (docs/operate/object-stores.md): rules that delete or
// archive them, retention locks and soft deletion. The parsers are pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/task.h"
#include "http/client.h"

namespace zef::store {

struct BucketHazard {
  enum class Harm {
    cost,     // the bill grows
    loss,     // objects become unreadable, or writes fail
    unknown,  // the credentials may not read the lifecycle rules
    unread,   // the provider has failed to report them
  };
  Harm harm;
  std::string what;  // a sentence about "the bucket"
};
using BucketHazards = std::vector<BucketHazard>;

[[nodiscard]] inline BucketHazard unread_rules() {
  return {BucketHazard::Harm::unread,
          "the bucket's lifecycle rules could not be read, so one that deletes objects would go unnoticed: try again"};
}

// A provider whose API reports such settings.
class RuleReader {
 public:
  // Omits other settings that the credentials may not read.
  virtual Task<BucketHazards> hazards() = 0;

 protected:
  ~RuleReader() = default;
};

// The responses to GET ?lifecycle, ?object-lock and ?versioning. Each is empty if the setting could not be read. Only
// rules that can match keys below `prefix` count.
struct S3Settings {
  std::optional<std::string> lifecycle, object_lock, versioning;
};
[[nodiscard]] BucketHazards s3_hazards(const S3Settings& settings, std::string_view prefix);
// `lifecycle`: of the XML API. `bucket`: the resource of the JSON API. Either may be empty.
[[nodiscard]] BucketHazards google_hazards(std::string_view lifecycle, std::string_view bucket,
                                           std::string_view prefix);
// `container`: the response to Get Container Properties. `service`: the body of Get Blob Service Properties, or empty.
[[nodiscard]] BucketHazards azure_hazards(const http::Response& container, std::string_view service);

}  // namespace zef::store
