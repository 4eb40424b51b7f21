// The base of the store wrappers in tests.
#pragma once

#include "store/forwarding_store.h"

namespace zef::store::testing {

using store::ForwardingStore;

}  // namespace zef::store::testing
