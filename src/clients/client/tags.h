// Tags distinguish equal transfers made by two copies of a key (docs/develop/wallet.md). Without a tag, both copies
// would sign the same request and see its certificate, but the recipient would be paid only once.
//
// A tag is an extra last payment of a transfer: a burn of one unit with a memo of 8 bytes, which are random or derived
// from a payment's reference. Validators and recipients treat it as any other burn. A batch is a transfer of several
// payments, each followed by the tag of its reference. These functions may be called from any thread.
#pragma once

#include "base/executor.h"
#include "client/connection/outcome.h"
#include "protocol/messages.h"

namespace zef::client {

inline constexpr std::size_t tag_bytes = 8;
inline constexpr Amount tag_amount{1};
inline constexpr std::size_t tagged_payments_max = decltype(Transfer::payments)::max_size_allowed - 1;

// Appends a random tag to a transfer, and leaves other operations unchanged. Fails with `invalid` if the transfer has
// more than `tagged_payments_max` payments.
[[nodiscard]] Outcome<void> add_tag(Operation& operation, Rng& rng);
// Returns the operation's tag, which is the last one of a batch, or null if it has none.
[[nodiscard]] const Payment* tag_of(const Operation& operation);
[[nodiscard]] bool is_batch(const Operation& operation);
// Returns all tags of the operation. The pointers refer into `operation`.
[[nodiscard]] std::vector<const Payment*> tags_of(const Operation& operation);
// Returns the operation without any of its tags.
[[nodiscard]] Operation without_tag(Operation operation);
// Returns whether `signed_operation` equals `wanted`, or is `wanted` with one added tag.
[[nodiscard]] bool is_signed_for(const Operation& signed_operation, const Operation& wanted);
// Returns what the account pays beyond the amounts that its owner named: `fee` plus one unit for each tag.
[[nodiscard]] Amount fee_with_tag(Amount fee, const Operation& operation);

}  // namespace zef::client
