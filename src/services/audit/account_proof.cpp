#include "audit/account_proof.h"

namespace zef::audit {

using namespace protocol;

Task<std::optional<Fact>> AccountAudit::find_anywhere(Uid account, std::uint64_t number, const Source* except) {
  for (Source& source : sources_)
    if (&source != except)
      if (auto fact = co_await source.find_request(other_finder_, account, number)) co_return fact;
  co_return std::nullopt;
}

Task<Knowledge> AccountAudit::knowledge_of(const Claim& claim, Source& claimant) {
  Knowledge known;
  if (claim.kind == Claim::Kind::fees || claimant.has_faults() || claimant.is_futile(claim)) co_return known;
  co_await work_.pace.report("looking up requests", answered_.bytes_added() + 1, 0);
  known.cause = co_await claimant.find_request(own_finder_, claim.sender, claim.number);
  known.published = known.cause.has_value();
  if (!known.cause) known.cause = co_await find_anywhere(claim.sender, claim.number, &claimant);
  known.impossible = !known.cause && !work_.accounts.is_genesis(Uid::genesis(claim.sender.parts()[0]));
  // If the request contradicts the claim, the source has a fault and none of its credits counts.
  if (known.published && claim.kind == Claim::Kind::received)
    answered_.add(claim.sender, claim.number, static_cast<std::uint64_t>(claim.amount), claim.source, claim.since);
  co_return known;
}

Task<Result<AccountProof>> AccountAudit::prove() {
  AccountRecord record = work_.accounts.load(work_.only.value());
  const Uid& account = record.key.account;
  if (const auto parent = account.parent()) {
    const auto fact = co_await find_anywhere(*parent, account.parts().back(), nullptr);
    const auto* open = fact ? std::get_if<OpenAccount>(&fact->operation) : nullptr;
    if (open != nullptr && open->new_id == account) record.opening = {fact->after.head, open->new_owner};
  }
  Counters counters;
  bool is_known = record.opening || !record.views.empty();
  std::map<SourceId, std::uint64_t> heads;  // that the verdicts describe
  for (const Source& source : sources_) {
    if (source.state() == nullptr || source.has_faults()) continue;
    const Statistics statistics = source.report().statistics;
    heads[source.state()->replay.id] = statistics.head;
    is_known |= source.state()->replay.last.coverage.rows > 0;
    counters.requests = std::max(counters.requests, statistics.requests);
  }
  Balance income = work_.accounts.genesis_balance(account);
  std::optional<std::pair<Uid, std::uint64_t>> counted;
  for (ByteView next = answered_.next(); !next.empty(); next = answered_.next()) {
    KeyReader credit(next);
    const std::pair<Uid, std::uint64_t> cause{credit.uid(), credit.number()};
    const std::uint64_t amount = credit.number();
    const std::uint64_t head = heads[credit.number()];
    if (credit.number() > head || std::exchange(counted, cause) == cause) continue;
    ++counters.credits;
    income += amount;
  }
  AccountProof proof{.state = state_after(work_.accounts, record, counters, income), .is_known = is_known};
  const Balance left = income - work_.accounts.totals_after(record, counters.requests).spent;
  if (left < 0) proof.gaps.emplace_back("the account has spent more than these sources show it to have received");
  if (left > work_.supply)
    proof.gaps.emplace_back("the balance exceeds the supply, so these sources lack some of the account's requests");
  ZEF_CO_TRY(answered_.status());
  ZEF_CO_TRY(work_.file.status());
  co_return proof;
}

}  // namespace zef::audit
