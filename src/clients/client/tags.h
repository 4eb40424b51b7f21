// What a wallet adds to the payments of a transfer (docs/pay/wallet.md). Both additions burn one unit and have a memo
// of 8 bytes, so validators treat them as any other burn.
//
// The *tag* identifies the transfer. Without it, two copies of a key that make equal payments would sign one request, and
// both would see its certificate. It is random, or derived from the payment's reference. The *stamp* is the time that the
// payer states: the bytes 00 00 01, then the Unix seconds in 5 big-endian bytes.
//
//   transfer = payment+ stamp tag
//   batch    = (payment tag){2,} carrier stamp
//
// Release 0.5.0 finds the tags of a batch only if payments and burns alternate. The *carrier* keeps that shape: it pays
// the least possible amount to the paying account itself. Transfers of that release have no stamp, and may have no tag.
// These functions may be called from any thread.
#pragma once

#include <span>

#include "base/executor.h"
#include "client/connection/outcome.h"
#include "protocol/messages.h"
#include "protocol/payment_id.h"

namespace zef::client {

inline constexpr std::size_t tag_bytes = 8;
inline constexpr Amount tag_amount{1};
inline constexpr std::size_t tagged_payments_max = decltype(Transfer::payments)::max_size_allowed - 2;
inline constexpr std::size_t batch_payments_max = tagged_payments_max / 2;
// The random tag of an order file begins with these bytes, so that every member can tell it from that of a reference.
inline constexpr std::array<std::uint8_t, 3> unreferenced_prefix{};

[[nodiscard]] Payment random_tag(Rng& rng);
// Returns the transfer of these payments with its stamp and tag. Fails with `invalid` unless there are 1 to
// `tagged_payments_max` payments.
[[nodiscard]] Outcome<Transfer> tagged(std::span<const Payment> payments, Payment tag, WallTime now);
// Returns the batch of 2 to `batch_payments_max` payments to accounts, which have one tag each.
[[nodiscard]] Transfer batch_of(std::span<const Payment> payments, std::span<const Payment> tags, const Uid& payer,
                                Amount min_credit, WallTime now);

[[nodiscard]] bool is_batch(const Operation& operation);
// Returns the operation's tag, which is the last one of a batch, or null if it has none.
[[nodiscard]] const Payment* tag_of(const Operation& operation);
// Returns all tags of the operation. The pointers refer into `operation`.
[[nodiscard]] std::vector<const Payment*> tags_of(const Operation& operation);
// Returns the time that the payer has stated, in Unix seconds. Nothing verifies it.
[[nodiscard]] std::optional<std::uint64_t> time_of(const Operation& operation);
// Returns the operation without its tags and its stamp.
[[nodiscard]] Operation without_tag(Operation operation);
// This overload also omits the carrier of a batch, which only the request's account tells from another payment.
[[nodiscard]] Operation without_tag(const Request& request);
// Returns whether `signed_operation` equals `wanted`, or is `wanted` with one tag.
[[nodiscard]] bool is_signed_for(const Operation& signed_operation, const Operation& wanted);
// Returns what the account pays beyond the amounts that its owner named: `fee` plus the burns of the tags and the stamp.
[[nodiscard]] Amount fee_with_tag(Amount fee, const Operation& operation);
// Returns the request's payments to this account, without a carrier. Empty if `request` is null or is not a transfer.
[[nodiscard]] std::vector<Payment> payments_of(const Request* request, const Uid& recipient);
// Returns the IDs of the payments that without_tag(request) has, in their order, or the ID of an opening's funding.
// Empty if the request pays nothing.
[[nodiscard]] std::vector<PaymentId> payment_ids(const Request& request);
// Returns the IDs of payments_of(request, recipient), in their order, or the ID of the funding that opened the recipient.
[[nodiscard]] std::vector<PaymentId> payment_ids(const Request* request, const Uid& recipient);
// Returns what the request's credit of `amount` pays the recipient, which is less if it includes a carrier.
[[nodiscard]] Amount amount_paid(const Request* request, const Uid& recipient, Amount amount);

}  // namespace zef::client
