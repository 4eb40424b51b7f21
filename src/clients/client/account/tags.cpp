#include "client/tags.h"

#include <fmt/core.h>

#include "base/mutant.h"

namespace zef::client {

namespace {

bool has_tag_shape(const Payment& payment) {
  return std::holds_alternative<Burn>(payment.recipient) && payment.amount == tag_amount &&
         payment.memo.size() == tag_bytes;
}

}  // namespace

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
  // An owner's burn has the memo of the other payments.
  return has_tag_shape(last) && (last.memo != transfer->payments.front().memo || is_batch(operation)) ? &last : nullptr;
}

bool is_batch(const Operation& operation) {
  const auto* transfer = std::get_if<Transfer>(&operation);
  if (transfer == nullptr || transfer->payments.size() < 4 || transfer->payments.size() % 2 != 0) return false;
  const auto& payments = transfer->payments;
  for (std::size_t i = 0; i < payments.size(); i += 2)
    if (!std::holds_alternative<Account>(payments[i].recipient) || !has_tag_shape(payments[i + 1])) return false;
  return payments[1].memo != payments[0].memo && payments[1].memo != payments[3].memo;
}

std::vector<const Payment*> tags_of(const Operation& operation) {
  std::vector<const Payment*> tags;
  if (is_batch(operation) && !mutant("batch_last_tag_only")) {
    for (const Payment& payment : std::get<Transfer>(operation).payments)
      if (has_tag_shape(payment)) tags.push_back(&payment);
  } else if (const Payment* tag = tag_of(operation)) {
    tags.push_back(tag);
  }
  return tags;
}

Operation without_tag(Operation operation) {
  if (is_batch(operation))
    std::erase_if(std::get<Transfer>(operation).payments, has_tag_shape);
  else if (tag_of(operation) != nullptr)
    std::get<Transfer>(operation).payments.pop_back();
  return operation;
}

bool is_signed_for(const Operation& signed_operation, const Operation& wanted) {
  return signed_operation == wanted || (tag_of(signed_operation) != nullptr && !is_batch(signed_operation) &&
                                        without_tag(signed_operation) == wanted);
}

Amount fee_with_tag(Amount fee, const Operation& operation) {
  return fee.checked_add(Amount(tags_of(operation).size() * tag_amount.value())).value_or(fee);
}

}  // namespace zef::client
