#include "client/tags.h"

#include <fmt/core.h>

#include "base/mutant.h"

namespace zef::client {

Outcome<void> add_tag(Operation& operation, Rng& rng) {
  auto* transfer = std::get_if<Transfer>(&operation);
  if (transfer == nullptr || mutant("copies_untagged")) return {};
  if (transfer->payments.size() > tagged_payments_max)
    return failed(FailureKind::invalid,
                  fmt::format("a transfer of a wallet copy carries at most {} payments, not {}: split it in two",
                              tagged_payments_max, transfer->payments.size()));
  Payment tag{.recipient = Burn{}, .amount = tag_amount, .memo = {}};
  tag.memo.resize(tag_bytes);
  rng.fill(tag.memo);
  transfer->payments.push_back(std::move(tag));
  return {};
}

const Payment* tag_of(const Operation& operation) {
  const auto* transfer = std::get_if<Transfer>(&operation);
  if (transfer == nullptr || transfer->payments.size() < 2) return nullptr;
  const Payment& last = transfer->payments.back();
  const bool is_tag =
      std::holds_alternative<Burn>(last.recipient) && last.amount == tag_amount && last.memo.size() == tag_bytes &&
      last.memo != transfer->payments.front().memo;  // an owner's burn has the memo of the other payments
  return is_tag ? &last : nullptr;
}

Operation without_tag(Operation operation) {
  if (tag_of(operation) != nullptr) std::get<Transfer>(operation).payments.pop_back();
  return operation;
}

bool is_signed_for(const Operation& signed_operation, const Operation& wanted) {
  return signed_operation == wanted || (tag_of(signed_operation) != nullptr && without_tag(signed_operation) == wanted);
}

Amount fee_with_tag(Amount fee, const Operation& operation) {
  return tag_of(operation) != nullptr ? fee.checked_add(tag_amount).value_or(fee) : fee;
}

}  // namespace zef::client
