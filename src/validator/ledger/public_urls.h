// Where a validator publishes its books, if it does (docs/operate/auditing.md): kept in its own store, so that all its workers
// know, and a store of any age can gain it.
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
