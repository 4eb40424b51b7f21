// Fetches verified proofs, from whichever validator has them.
#include <fmt/core.h>

#include "client/quorum/quorum_impl.h"
#include "protocol/effects.h"

namespace zef::client {

std::vector<Proof> QuorumDriver::Impl::verify_page(std::vector<Proof> proofs, const Uid& account, SequenceNumber from,
                                                   SequenceNumber to) {
  VerificationBatch batch(network, caches);
  std::vector<std::size_t> indexes;
  for (const Proof& proof : proofs) indexes.push_back(batch.add(proof));
  batch.run();
  SequenceNumber next = from;
  std::size_t good = 0;
  for (; good < proofs.size() && next < to && proofs[good].account == account; ++good) {
    const auto verified = batch.take_proof(indexes[good]);
    if (!verified || verified->requests().empty()) break;
    const SequenceNumber last = verified->requests().back().request->sequence_number;
    if (verified->requests().front().request->sequence_number > next || last < next) break;
    next = SequenceNumber(last.value() + 1);
  }
  proofs.erase(proofs.begin() + static_cast<std::ptrdiff_t>(good), proofs.end());
  return proofs;
}

namespace {

// One page of proofs, from the first validator that has it.
struct PageQuery : Broadcast {
  using Broadcast::Broadcast;
  std::vector<Proof> proofs;
  Duration time_max{};
  Weight awaited = 0;  // of the validators that were asked, and have not responded

  Task<bool> ask(QuorumDriver::Impl& driver, ValidatorConnection& validator, Uid account, SequenceNumber from,
                 SequenceNumber to, std::uint32_t limit) {
    awaited += validator.weight();
    auto page = co_await validator.executed(account, from, limit, time_max);
    awaited -= validator.weight();
    if (!page || !proofs.empty()) co_return false;
    if (page->proofs.size() > limit) page->proofs.erase(page->proofs.begin() + limit, page->proofs.end());
    proofs = driver.verify_page(std::move(page->proofs), account, from, to);
    if (proofs.empty()) co_return false;
    // A source of short pages would set the pace of a long history.
    const bool is_short = proofs.size() < limit && last_number(driver.network, proofs.back())->value() + 1 < to.value();
    driver.preferred = (validator.index().value() + (is_short ? 1 : 0)) % driver.validators.size();
    co_return true;
  }
};

}  // namespace

Task<std::vector<Proof>> QuorumDriver::Impl::fetch_page(Uid account, SequenceNumber from, SequenceNumber to,
                                                        std::uint32_t limit, const ValidatorConnection* not_this,
                                                        bool asks_for_next, Duration extra_time) {
  std::vector<Proof> local;
  if (from >= to || limit == 0) co_return local;
  if (source) {
    SequenceNumber next = from;
    while (next < to && local.size() < limit) {
      auto proof = source->find_proof(account, next);
      const auto last = proof ? last_number(network, *proof) : std::nullopt;
      if (!last || *last < next) break;
      next = SequenceNumber(last->value() + 1);
      local.push_back(std::move(*proof));
    }
    local = verify_page(std::move(local), account, from, to);
    if (!local.empty()) co_return local;
  }
  // One validator after the other, the last good one first. If one is slow, the next is asked as well.
  const auto query = std::make_shared<PageQuery>(executor);
  query->time_max = options.query_time_max + extra_time;
  std::vector<ValidatorConnection*> order;
  for (const bool late : {false, true})
    for (std::size_t i = 0; i < validators.size(); ++i)
      if (ValidatorConnection* it = validators[(preferred + i) % validators.size()].get();
          it != not_this && it->is_late() == late)
        order.push_back(it);
  for (std::size_t i = 0; i < order.size() && query->count() == 0; ++i) {
    query->start(scope, *order[i], query->ask(*this, *order[i], account, from, to, limit));
    co_await query->wait_for_next(options.straggler_time);
  }
  co_await query->wait(executor.now() + options.query_time_max, [&] { return query->count() > 0; });
  // All copies of a large proof share the client's link, and a retry would start from nothing. Faulty validators alone
  // cannot cause this wait.
  const auto is_over = [&] { return query->count() > 0 || query->awaited <= network.committee.faulty_max(); };
  if (extra_time > Duration::zero() && !is_over()) co_await query->wait(executor.now() + extra_time, is_over);
  // What was certified last may be with members that have left since.
  if (query->count() == 0 && previous != nullptr && !asks_for_next)
    co_return co_await previous->fetch_page(account, from, to, limit, not_this, true);
  co_return std::move(query->proofs);
}

// A query limits the number of proofs, and a proof has 1 to 256 requests. So that little beyond `to` is downloaded, each
// limit follows from the size of the last page's proofs. A range that ends between multiples of 256 usually ends with the
// history, so it needs no such care.
Task<Outcome<std::vector<Proof>>> QuorumDriver::Impl::fetch_executed(Uid account, SequenceNumber from,
                                                                     SequenceNumber to) {
  std::vector<Proof> proofs;
  SequenceNumber next = from;
  const bool may_overshoot = to.value() % proof_requests_max == 0;
  std::uint64_t requests_per_proof = may_overshoot ? proof_requests_max : 1;
  while (next < to) {
    const std::uint64_t needed = (to.value() - next.value() - 1) / requests_per_proof + 1;
    const auto limit = static_cast<std::uint32_t>(std::min<std::uint64_t>(needed, options.page_limit));
    auto page = co_await fetch_reliable(account, next, to, limit);
    if (page.empty()) break;
    const SequenceNumber reached(last_number(network, page.back())->value() + 1);
    if (may_overshoot) requests_per_proof = std::max<std::uint64_t>((reached.value() - next.value()) / limit, 1);
    next = reached;
    std::ranges::move(page, std::back_inserter(proofs));
  }
  co_return proofs;
}

Task<Outcome<Proof>> QuorumDriver::Impl::fetch_proof(Uid account, SequenceNumber at) {
  if (at.value() < SequenceNumber::max) {
    auto page = co_await fetch_reliable(account, at, SequenceNumber(at.value() + 1), 1);
    if (!page.empty()) co_return std::move(page.front());
  }
  co_return failed(
      FailureKind::not_found,
      fmt::format("no reachable validator has a certificate of account {}, operation {}", account.text(), at.value()));
}

Task<std::optional<Proof>> QuorumDriver::Impl::demand_proof(ValidatorConnection& validator, Uid account,
                                                            SequenceNumber at) {
  if (at > sequence_number_last) co_return std::nullopt;
  auto page = co_await validator.executed(account, at, 1, hint_time());
  if (!page || page->proofs.empty()) co_return std::nullopt;
  auto proofs = verify_page({std::move(page->proofs.front())}, account, at, SequenceNumber(at.value() + 1));
  if (proofs.empty()) co_return std::nullopt;
  co_return std::move(proofs.front());
}

Task<Outcome<CertifiedCredit>> QuorumDriver::Impl::certify_credit(Uid recipient, ReceivedCredit credit) {
  ZEF_CO_TRY_ASSIGN(auto& proof, co_await fetch_proof(credit.sender, credit.sequence_number));
  const auto requests = requests_of(network, proof);
  ZEF_CHECK(requests);  // fetch_proof verified it
  for (const auto& item : *requests) {
    if (item.request->sequence_number != credit.sequence_number) continue;
    for (const Effect& effect : effects_of(*item.request, item.hash))
      if (target_of(effect) == recipient && amount_of(effect) == credit.amount &&
          !std::holds_alternative<Start>(effect))
        co_return CertifiedCredit{std::move(credit), std::move(proof)};
  }
  co_return failed(
      FailureKind::invalid,
      fmt::format("the certificate of account {}, operation {} does not credit {} to account {}", credit.sender.text(),
                  credit.sequence_number.value(), credit.amount.value(), recipient.text()));
}

}  // namespace zef::client
