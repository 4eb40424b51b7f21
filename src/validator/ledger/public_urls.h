// The URLs at which a validator publishes its books (docs/operate/auditing.md). They are kept in its private store, so
// that all workers share them and publication can be enabled at any time.
//
// Thread rule: that of the store.
#pragma once

#include <string>

#include "base/result.h"
#include "base/task.h"
#include "codec/bcs.h"
#include "store/object_store.h"

namespace zef::ledger {

inline constexpr const char* public_urls_key = "public";

struct PublicUrls {
  std::string certified;  // "": nothing is published
  std::string states;
  friend bool operator==(const PublicUrls&, const PublicUrls&) = default;
  static constexpr auto fields = codec::fields<&PublicUrls::certified, &PublicUrls::states>;
};

Task<Result<PublicUrls>> read_public_urls(store::ObjectStore& store);
Task<Result<void>> write_public_urls(store::ObjectStore& store, PublicUrls urls);

}  // namespace zef::ledger
