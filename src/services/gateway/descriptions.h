// The descriptions and examples of the protocol's types, for the gateway's OpenAPI document. Pure; any thread.
#pragma once

#include "codec/json.h"

namespace zef::gateway {

// Completes the schemas of codec::Schemas, by name. tests/e2e/openapi.py fails for a field that stays without a description.
void describe_schemas(codec::Json& schemas);

}  // namespace zef::gateway
