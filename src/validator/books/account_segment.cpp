#include "books/account_segment.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "protocol/signing.h"
#include "protocol/verification.h"

namespace zef::books {
namespace {

using namespace protocol;

// Requests of one certificate, as a client gets them in one message.
constexpr std::size_t chain_bytes_max = 256U << 10;

// At most. Only payments in large numbers and instances make a request long.
std::size_t operation_bytes(const Operation& operation) {
  constexpr std::size_t short_bytes = 400;  // with the deepest UID, an amount and a memo
  if (std::holds_alternative<StartInstance>(operation)) return request_bytes_max;
  const auto* transfer = std::get_if<Transfer>(&operation);
  return transfer == nullptr ? short_bytes : std::min(transfer->payments.size() * short_bytes, request_bytes_max);
}

std::size_t operation_bytes(const Chain& chain) {
  std::size_t bytes = 0;
  for (const Operation& operation : chain.operations) bytes += operation_bytes(operation);
  return bytes;
}

bool fits(const Chain& chain, const Chain& next) {
  const std::uint64_t first = chain.first.value();
  const std::uint64_t last = next.first.value() + next.operations.size() - 1;
  return chain.epoch == next.epoch && first + chain.operations.size() == next.first.value() &&
         first / proof_requests_max == last / proof_requests_max &&
         operation_bytes(chain) + operation_bytes(next) <= chain_bytes_max;
}

}  // namespace

Proof proof_from(const Proof& proof, SequenceNumber from) {
  Proof result{.account = proof.account, .certificate = proof.certificate, .lock = proof.lock};
  const auto first = std::ranges::lower_bound(proof.earlier, from, {}, &Request::sequence_number);
  result.earlier.assign(first, proof.earlier.end());
  return result;
}

Certified certified_of(const Proof& proof, SequenceNumber from) {
  const auto* confirm = std::get_if<Confirm>(&proof.certificate.value.kind);
  if (confirm == nullptr) return proof_from(proof, from);
  const Request& last = confirm->request;
  const auto first = std::ranges::lower_bound(proof.earlier, from, {}, &Request::sequence_number);
  const bool same_epoch =
      std::all_of(first, proof.earlier.end(), [&](const Request& request) { return request.epoch == last.epoch; });
  if (!same_epoch) return proof_from(proof, from);
  Chain chain;
  chain.epoch = last.epoch;
  chain.first = first == proof.earlier.end() ? last.sequence_number : first->sequence_number;
  chain.previous = first == proof.earlier.end() ? last.previous : first->previous;
  for (auto request = first; request != proof.earlier.end(); ++request) chain.operations.push_back(request->operation);
  chain.operations.push_back(last.operation);
  chain.votes = proof.certificate.votes;
  return chain;
}

Proof proof_of(const NetworkId& network, const Uid& account, const Certified& certified) {
  if (const auto* proof = std::get_if<Proof>(&certified)) return *proof;
  const auto& chain = std::get<Chain>(certified);
  Proof proof{.account = account, .certificate = {.votes = chain.votes}};
  Request request{chain.epoch, account, chain.first, chain.previous, chain.operations.front()};
  proof.earlier.reserve(chain.operations.size() - 1);
  for (std::size_t i = 1; i < chain.operations.size(); ++i) {
    const SequenceNumber number(std::min(request.sequence_number.value() + 1, SequenceNumber::max));
    Request next{chain.epoch, account, number, hash_of(network, request), chain.operations[i]};
    proof.earlier.push_back(std::exchange(request, std::move(next)));
  }
  proof.certificate.value.kind = Confirm{std::move(request)};
  return proof;
}

std::optional<Numbers> numbers_of(const Certified& certified) {
  const auto* chain = std::get_if<Chain>(&certified);
  if (chain == nullptr) return numbers_of(std::get<Proof>(certified));
  const auto end = chain->first.checked_add(std::uint64_t{chain->operations.size()});
  if (!end) return std::nullopt;
  return Numbers{chain->first, *end};
}

std::optional<Numbers> numbers_of(const Proof& proof) {
  const auto form = form_of(proof);
  if (!form) return std::nullopt;
  return Numbers{form->front().request->sequence_number,
                 SequenceNumber(form->back().request->sequence_number.value() + 1)};
}

void add(std::vector<Certified>& executed, Certified next) {
  auto* chain = executed.empty() ? nullptr : std::get_if<Chain>(&executed.back());
  auto* more = std::get_if<Chain>(&next);
  if (chain == nullptr || more == nullptr || !fits(*chain, *more)) {
    executed.push_back(std::move(next));
    return;
  }
  std::ranges::move(more->operations, std::back_inserter(chain->operations));
  chain->votes = std::move(more->votes);
}

SequenceNumber AccountSegment::executed_end() const {
  if (executed.empty()) return executed_from;
  const auto numbers = numbers_of(executed.back());
  return numbers ? numbers->end : executed_from;
}

}  // namespace zef::books
