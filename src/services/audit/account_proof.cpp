#include "audit/account_proof.h"

namespace zef::audit {

using namespace protocol;

Task<std::vector<AccountAudit::Support>> AccountAudit::find_everywhere(Uid account, std::uint64_t number,
                                                                       const Source* except) {
  std::vector<Support> all;
  for (Source& source : sources_) {
    const auto seen = &source == except ? std::nullopt : co_await source.find_request(other_finder_, account, number);
    if (!seen) continue;
    auto same = std::ranges::find(all, seen->fact.after.head, [](const Support& it) { return it.fact.after.head; });
    if (same == all.end()) same = all.insert(same, {seen->fact});
    same->sources.push_back(source.state()->replay.id);
    same->is_trusted |= work_.witnesses.is_trusted(seen->signers);
  }
  co_return all;
}

const AccountAudit::Support* AccountAudit::confirmed_of(const std::vector<Support>& all) const {
  const auto is_confirmed = [this](const Support& it) { return it.is_trusted || work_.witnesses.suffice(it.sources); };
  return std::ranges::count_if(all, is_confirmed) == 1 ? &*std::ranges::find_if(all, is_confirmed) : nullptr;
}

Task<Knowledge> AccountAudit::knowledge_of(const AccountClaim& claim, Source& claimant) {
  if (claim.kind == AccountClaim::Kind::fees || claimant.has_faults() || claimant.is_futile(claim))
    co_return Knowledge();
  co_await work_.pace.report("looking up requests", answered_.bytes_added() + 1, 0);
  if (auto own = co_await claimant.find_request(own_finder_, claim.sender, claim.number)) {
    // If the request contradicts the claim, the source has a fault and none of its credits counts.
    if (claim.kind == AccountClaim::Kind::received)
      answered_.add(claim.sender, claim.number, static_cast<std::uint64_t>(claim.amount), claim.source, claim.since,
                    work_.witnesses.is_trusted(own->signers) ? 1U : 0U);
    co_return Knowledge{.cause = std::move(own->fact), .published = true};
  }
  const std::vector<Support> all = co_await find_everywhere(claim.sender, claim.number, &claimant);
  const Support* cause = confirmed_of(all);
  if (cause == nullptr)
    co_return Knowledge{.impossible = !work_.accounts.is_genesis(Uid::genesis(claim.sender.parts()[0]))};
  co_return Knowledge{.cause = cause->fact};
}

Task<Result<void>> AccountAudit::find_opening() {
  const Uid& account = work_.only.value().account;
  if (const auto parent = account.parent())
    openings_ = co_await find_everywhere(*parent, account.parts().back(), nullptr);
  co_return work_.file.status();
}

// A quorum's proof counts a credit only if a quorum publishes it. One of that quorum is honest and has executed any request
// that was acknowledged before the credit, so the balance cannot mix new income with old spending. More than f of the weight
// would not do: the owner can keep its requests from one honest validator. For a request of an earlier epoch, that argument
// needs a quorum of that epoch's committee. A request of a later epoch rules such a request out, because it would precede it.
Result<AccountProof> AccountAudit::prove(const AuditResult& report) {
  AuditedAccount record = work_.accounts.load(work_.only.value());
  const Uid& account = record.key.account;
  std::uint64_t requests = 0;
  bool is_known = record.opening || !record.views.empty();
  std::map<SourceId, std::uint64_t> heads;  // that the verdicts describe
  std::map<SourceId, PublicKey> keys;
  for (const Source& source : sources_) {
    if (source.state() == nullptr || source.has_faults()) continue;
    const SourceReport its = source.report();
    if (!report.quorum || its.verdict() == AuditVerdict::clean) heads[source.state()->replay.id] = its.statistics.head;
    if (its.key) keys.emplace(source.state()->replay.id, *its.key);
    is_known |= source.state()->replay.last.coverage.rows > 0;
    requests = std::max(requests, std::min(its.statistics.requests, record.accepted()));
  }
  const auto has_origin = [&](const Support& it) { return requests > 0 && it.fact.after.head == record.chain.origin; };
  const auto named = std::ranges::find_if(openings_, has_origin);  // by the account's first request
  const Support* opening = named != openings_.end() ? &*named : confirmed_of(openings_);
  std::uint64_t unconfirmed = opening == nullptr && !openings_.empty() ? 1 : 0;
  if (opening != nullptr)
    if (const auto* open = std::get_if<OpenAccount>(&opening->fact.operation);
        open != nullptr && open->new_id == account)
      record.opening = {opening->fact.after.head, open->new_owner};

  AccountProof proof{.is_known = is_known || record.opening};
  std::uint64_t credits = 0;
  Balance income = work_.accounts.genesis_balance(account);
  Balance awaited = 0;  // confirmed, but not counted
  std::optional<std::pair<Uid, std::uint64_t>> counted;
  std::uint64_t since = report.quorum_since_epoch;
  for (ByteView next = answered_.next(); !next.empty();) {
    KeyReader first(next);
    const std::pair<Uid, std::uint64_t> cause{first.uid(), first.number()};
    const std::uint64_t amount = first.number();
    std::vector<SourceId> sources;
    bool is_trusted = false;
    for (const Bytes key = key_of(cause.first, cause.second, amount); as_text(next).starts_with(as_text(key));
         next = answered_.next()) {
      KeyReader rest(next.subspan(key.size()));
      const SourceId source = rest.number();
      if (rest.number() <= heads[source]) sources.push_back(source);
      is_trusted |= rest.number() != 0;
    }
    const bool is_confirmed = is_trusted || work_.witnesses.suffice(sources);
    std::vector<PublicKey> publishers;
    for (const SourceId source : sources)
      if (const auto found = keys.find(source); found != keys.end()) publishers.push_back(found->second);
    const std::optional<std::uint64_t> its_since = quorum_since(work_.network, publishers);
    const bool has_quorum = its_since.has_value();
    if (!sources.empty() && (report.quorum ? has_quorum : is_confirmed) && std::exchange(counted, cause) != cause) {
      since = std::max(since, its_since.value_or(0));
      ++credits;
      income += amount;
    } else if (!sources.empty()) {
      ++proof.account.unconfirmed_credits;
      proof.account.unconfirmed_amount += amount;
      awaited += is_confirmed ? amount : 0;
      unconfirmed += is_confirmed ? 0 : 1;
    }
  }
  proof.gaps = gaps_of({.unconfirmed = unconfirmed});
  const Epoch reached = requests > 0 ? work_.accounts.fact(record.key, record.chain, requests - 1).epoch : first_epoch;
  if (report.quorum && reached.value() < since) proof.quorum_since_epoch = since;
  books::AccountRow& state = proof.account.state = state_after(work_.accounts, record, {requests, credits}, income);
  const Balance left = income - work_.accounts.totals_after(record.key, record.chain, requests).spent;
  if (left + awaited < 0)
    proof.gaps.emplace_back("the account has spent more than these sources show it to have received");
  else if (left < 0)
    state.balance = 0;
  if (left > work_.supply)
    proof.gaps.emplace_back("the balance exceeds the supply, so these sources lack some of the account's requests");
  ZEF_TRY(answered_.status());
  ZEF_TRY(work_.file.status());
  return proof;
}

}  // namespace zef::audit
