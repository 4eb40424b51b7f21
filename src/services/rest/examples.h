// Composes the example of a body from the examples in its JSON Schema. Pure; any thread.
#pragma once

#include "codec/json.h"

namespace zef::rest {

// An object shows its required members, and the optional ones that have `examples`. `named` has the schemas that
// references name.
[[nodiscard]] codec::Json example_of(const codec::Json& schema, const codec::Json& named);

}  // namespace zef::rest
