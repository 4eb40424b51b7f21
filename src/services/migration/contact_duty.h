// The healer's duty to publish its validator contact, and to exchange validator contacts with its peers
// (docs/reference/epoch-rules.md, H14). Thread rule: the executor's thread.
#pragma once

#include "migration/healer.h"

namespace zef::migration {

// Where a validator's HTTP API is, as far as its operator and its process know.
struct GatewayHints {
  std::string configured;  // a URL, "none" or ""
  std::string listener;    // the URL at which this process serves the API, such as "http://0.0.0.0:8080", or ""
};

// The gateway URL for the contact of a validator at this address. Empty if clients could reach none.
[[nodiscard]] std::string gateway_to_publish(const GatewayHints& hints, const net::Address& address);

void add_contact_duty(Healer& healer, GatewayHints hints);

}  // namespace zef::migration
