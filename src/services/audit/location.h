// Where an audit reads one validator's public files.
#pragma once

#include <functional>
#include <memory>

#include "base/result.h"
#include "store/object_store.h"

namespace zef::audit {

struct Location {
  std::string url;  // identifies it in reports and in the state file
  // Opens "certified" or "states", with retries (store/retrying_store.h). After a failure, the next pass calls it again.
  std::function<Result<std::shared_ptr<store::ObjectStore>>(std::string_view bucket)> open;
};

[[nodiscard]] inline Location location_of(std::string url, std::shared_ptr<store::ObjectStore> certified,
                                          std::shared_ptr<store::ObjectStore> states) {
  return {std::move(url), [=](std::string_view bucket) { return bucket == "states" ? states : certified; }};
}

}  // namespace zef::audit
