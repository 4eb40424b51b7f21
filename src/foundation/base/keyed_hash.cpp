#include "base/keyed_hash.h"

#include "base/check.h"

namespace zef {
namespace detail {

constinit ProcessHashKey process_hash_key{.key = {0x0706050403020100, 0x0f0e0d0c0b0a0908}, .fixed = false};

}  // namespace detail

void set_hash_key(const HashKey& key) {
  ZEF_CHECK(!detail::process_hash_key.fixed.exchange(true));
  detail::process_hash_key.key = key;
}

}  // namespace zef
