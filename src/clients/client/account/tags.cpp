#include "client/tags.h"

#include <fmt/core.h>

#include "base/mutant.h"
#include "base/unix_time.h"

namespace zef::client {
namespace {

constexpr std::array<std::uint8_t, 3> stamp_prefix{0, 0, 1};

bool has_tag_shape(const Payment& payment) {
  return std::holds_alternative<Burn>(payment.recipient) && payment.amount == tag_amount &&
         payment.memo.size() == tag_bytes;
}

Payment stamp_for(WallTime now) {
  Payment stamp{.recipient = Burn{}, .amount = tag_amount, .memo = {stamp_prefix.begin(), stamp_prefix.end()}};
  const std::uint64_t seconds = to_unix_ms(now) / 1000;
  while (stamp.memo.size() < tag_bytes)
    stamp.memo.push_back(static_cast<std::uint8_t>(seconds >> (8 * (tag_bytes - 1 - stamp.memo.size()))));
  return stamp;
}

// The last payment, if it is a tag or the stamp of a batch.
const Payment* last_burn_of(const Operation& operation) {
  const auto* transfer = std::get_if<Transfer>(&operation);
  if (transfer == nullptr || transfer->payments.size() < 2) return nullptr;
  const Payment& last = transfer->payments.back();
  // An owner's burn has the memo of the other payments.
  return has_tag_shape(last) && (last.memo != transfer->payments.front().memo || is_batch(operation)) ? &last : nullptr;
}

const Payment* stamp_of(const Operation& operation) {
  const Payment* last = last_burn_of(operation);
  if (last == nullptr) return nullptr;
  const bool in_batch = is_batch(operation);
  if (std::get<Transfer>(operation).payments.size() < (in_batch ? 6U : 3U)) return nullptr;
  const Payment* stamp = in_batch ? last : last - 1;
  return has_tag_shape(*stamp) && std::ranges::equal(std::span(stamp->memo).first(stamp_prefix.size()), stamp_prefix)
             ? stamp
             : nullptr;
}

}  // namespace

Payment random_tag(Rng& rng) {
  Payment tag{.recipient = Burn{}, .amount = tag_amount, .memo = {}};
  tag.memo.resize(tag_bytes);
  if (!mutant("tags_are_equal")) rng.fill(tag.memo);
  return tag;
}

Outcome<Transfer> tagged(std::span<const Payment> payments, Payment tag, WallTime now) {
  ZEF_CHECK(has_tag_shape(tag));
  if (payments.empty() || payments.size() > tagged_payments_max)
    return failed(FailureKind::invalid,
                  fmt::format("a transfer carries 1 to {} payments, not {}", tagged_payments_max, payments.size()));
  if (tag.memo == payments.front().memo)  // no search would find this tag
    return failed(FailureKind::invalid, "the memo equals the tag of the reference; change either");
  Transfer transfer{.payments = {payments.begin(), payments.end()}};
  if (mutant("copies_untagged")) return transfer;
  transfer.payments.push_back(stamp_for(now));
  transfer.payments.push_back(std::move(tag));
  return transfer;
}

Transfer batch_of(std::span<const Payment> payments, std::span<const Payment> tags, const Uid& payer, Amount min_credit,
                  WallTime now) {
  ZEF_CHECK(payments.size() >= 2 && payments.size() <= batch_payments_max && tags.size() == payments.size());
  Transfer batch;
  for (std::size_t i = 0; i < payments.size(); ++i) batch.payments.insert(batch.payments.end(), {payments[i], tags[i]});
  batch.payments.push_back({Account{payer}, std::max(min_credit, Amount(1)), {}});
  batch.payments.push_back(stamp_for(now));
  return batch;
}

bool is_batch(const Operation& operation) {
  const auto* transfer = std::get_if<Transfer>(&operation);
  if (transfer == nullptr || transfer->payments.size() < 4 || transfer->payments.size() % 2 != 0) return false;
  const auto& payments = transfer->payments;
  for (std::size_t i = 0; i < payments.size(); i += 2)
    if (!std::holds_alternative<Account>(payments[i].recipient) || !has_tag_shape(payments[i + 1])) return false;
  return payments[1].memo != payments[0].memo && payments[1].memo != payments[3].memo;
}

const Payment* tag_of(const Operation& operation) {
  const Payment* last = last_burn_of(operation);
  return last != nullptr && last == stamp_of(operation) ? last - 2 : last;
}

std::vector<const Payment*> tags_of(const Operation& operation) {
  const Payment* last = tag_of(operation);
  if (last == nullptr) return {};
  if (!is_batch(operation) || mutant("batch_last_tag_only")) return {last};
  std::vector<const Payment*> tags;
  for (const Payment* tag = &std::get<Transfer>(operation).payments[1]; tag != last; tag += 2) tags.push_back(tag);
  tags.push_back(last);
  return tags;
}

std::optional<std::uint64_t> time_of(const Operation& operation) {
  const Payment* stamp = stamp_of(operation);
  if (stamp == nullptr) return std::nullopt;
  std::uint64_t seconds = 0;
  for (const std::uint8_t byte : std::span(stamp->memo).subspan(stamp_prefix.size())) seconds = seconds << 8U | byte;
  return seconds;
}

Operation without_tag(Operation operation) {
  if (tag_of(operation) == nullptr) return operation;
  auto& payments = std::get<Transfer>(operation).payments;
  if (is_batch(operation))
    std::erase_if(payments, has_tag_shape);
  else
    payments.resize(payments.size() - (stamp_of(operation) != nullptr ? 2 : 1));
  return operation;
}

Operation without_tag(const Request& request) {
  Operation operation = without_tag(request.operation);
  if (!is_batch(request.operation) || stamp_of(request.operation) == nullptr) return operation;
  auto& payments = std::get<Transfer>(operation).payments;
  if (payments.back().recipient == Address(Account{request.account})) payments.pop_back();
  return operation;
}

bool is_signed_for(const Operation& signed_operation, const Operation& wanted) {
  return signed_operation == wanted || (tag_of(signed_operation) != nullptr && !is_batch(signed_operation) &&
                                        without_tag(signed_operation) == wanted);
}

Amount fee_with_tag(Amount fee, const Operation& operation) {
  const std::size_t burns = tags_of(operation).size() + (stamp_of(operation) != nullptr ? 1 : 0);
  return fee.checked_add(Amount(burns * tag_amount.value())).value_or(fee);
}

std::vector<Payment> payments_of(const Request* request, const Uid& recipient) {
  std::vector<Payment> payments;
  if (request == nullptr) return payments;
  const Operation& operation = request->account == recipient ? without_tag(*request) : request->operation;
  if (const auto* transfer = std::get_if<Transfer>(&operation))
    for (const Payment& payment : transfer->payments)
      if (payment.recipient == Address(Account{recipient})) payments.push_back(payment);
  return payments;
}

std::vector<PaymentId> payment_ids(const Request& request) {
  const auto* open = std::get_if<OpenAccount>(&request.operation);
  std::size_t count = open != nullptr && open->funding != Amount(0) ? 1 : 0;
  if (std::holds_alternative<Transfer>(request.operation))
    count = std::get<Transfer>(without_tag(request)).payments.size();
  const std::size_t step = is_batch(request.operation) ? 2 : 1;
  std::vector<PaymentId> ids;
  for (std::size_t i = 0; i < count; ++i)
    ids.push_back({request.account, request.sequence_number, static_cast<std::uint8_t>(i * step)});
  return ids;
}

std::vector<PaymentId> payment_ids(const Request* request, const Uid& recipient) {
  if (request == nullptr) return {};
  std::vector<PaymentId> ids = payment_ids(*request);
  const auto* transfer = std::get_if<Transfer>(&request->operation);
  if (const auto* open = std::get_if<OpenAccount>(&request->operation); open != nullptr && open->new_id == recipient)
    return ids;
  if (transfer == nullptr) return {};
  std::erase_if(
      ids, [&](const PaymentId& id) { return transfer->payments[id.index].recipient != Address(Account{recipient}); });
  return ids;
}

Amount amount_paid(const Request* request, const Uid& recipient, Amount amount) {
  if (request == nullptr || request->account != recipient || !is_batch(request->operation)) return amount;
  std::uint64_t sum = 0;  // at most `amount`
  for (const Payment& payment : payments_of(request, recipient)) sum += payment.amount.value();
  return Amount(sum);
}

}  // namespace zef::client
