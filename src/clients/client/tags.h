// Tags keep the equal transfers of two copies of a key apart (docs/develop/wallet.md). Without one, both copies sign the same
// request, both see its certificate, and the recipient is paid once.
//
// A tag is the last payment of a transfer that has others: a burn of one unit whose memo is 8 random bytes. Validators and
// recipients treat it as any other burn. A batch has several payments, each followed by the tag of its reference. Any thread.
#pragma once

#include "base/executor.h"
#include "client/outcome.h"
#include "protocol/messages.h"

namespace zef::client {

inline constexpr std::size_t tag_bytes = 8;
inline constexpr Amount tag_amount{1};
inline constexpr std::size_t tagged_payments_max = decltype(Transfer::payments)::max_size_allowed - 1;

// Appends a new tag to a transfer, and leaves other operations unchanged. invalid: more than `tagged_payments_max` payments.
[[nodiscard]] Outcome<void> add_tag(Operation& operation, Rng& rng);
// nullptr: the operation has no tag.
[[nodiscard]] const Payment* tag_of(const Operation& operation);
[[nodiscard]] bool is_batch(const Operation& operation);
[[nodiscard]] std::vector<const Payment*> tags_of(const Operation& operation);
[[nodiscard]] Operation without_tag(Operation operation);  // removes all tags of a batch
// Whether `signed_operation` is `wanted`, with or without an added tag.
[[nodiscard]] bool is_signed_for(const Operation& signed_operation, const Operation& wanted);
// What the account pays beyond the amounts that its owner named: the validators' fee and the tag's unit.
[[nodiscard]] Amount fee_with_tag(Amount fee, const Operation& operation);

}  // namespace zef::client
