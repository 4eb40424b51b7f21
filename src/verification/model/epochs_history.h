// An account's history after the keys of retired committees have leaked: testimony (rule E11), and acknowledgements of
// certificates for sequence numbers that a validator has forgotten (docs/internals/testing.md#the-model-of-epochs).
//
// Epoch 0 has certified one true request, a payment or a closing. The owner signs any other request, and leaked keys sign any
// certificate, standing or testimony.
//
// Two more epochs follow. The previous committee's retired keys may leak once every honest current member is swept, and
// older keys at any time. Validators may forget a number as soon as they execute it. The search checks:
// - No validator with an unleaked key executes a forgery, even before it has a seat.
// - No validator acknowledges a forgery.
// - The true certificate is still executed and acknowledged.
//
// Every validator knows the newest epoch. Clients are omitted. So is E11's exception for a quorum that kept its keys,
// which leaked keys cannot use when weights are equal.
#pragma once

#include "model/epochs_committees.h"
#include "model/epochs_rules.h"
#include "model/epochs_search.h"

namespace zef::model::epochs::history {

struct Scope {
  Committees committees;
};

[[nodiscard]] SearchResult search(const Scope& scope, Rule rule, int steps_max);

}  // namespace zef::model::epochs::history
