#include "audit/claim_knowledge.h"

namespace zef::audit {

using namespace protocol;

// The source's own requests, and the confirmed ones that continue them.
ClaimKnowledge::Prefix ClaimKnowledge::binding(const AuditedAccount& record, SourceId source) {
  const std::uint64_t trusted = work_.witnesses.undisputed(record);
  const View* view = record.view_of(source);
  if (view == nullptr ||
      (view->requests < trusted && work_.accounts.common(record, record.chain, *view) == view->requests))
    return {&record.chain, trusted};
  return {&record.chain_of(*view), view->requests};
}

// Whether the requests that bind the source rule out any further one of this account.
bool ClaimKnowledge::has_ended(const AuditedAccount& record, SourceId source) {
  const Prefix own = binding(record, source);
  if (work_.accounts.totals_after(record.key, *own.chain, own.length).closed) return true;
  if (record.opening) return false;
  const auto parent = record.key.account.parent();
  if (!parent) return true;
  const AuditedAccount creator = work_.accounts.load(account_key_of(*parent));
  const Prefix creators = binding(creator, source);
  const std::uint64_t number = record.key.account.parts().back();
  if (number >= creators.length) return has_ended(creator, source);
  return !std::holds_alternative<OpenAccount>(work_.accounts.fact(creator.key, *creators.chain, number).operation);
}

Knowledge ClaimKnowledge::of(const AccountClaim& claim, const SourceState& claimant) {
  if (claim.kind == AccountClaim::Kind::sent) return {};
  if (claim.kind == AccountClaim::Kind::fees)
    return {.fees = claimant.replay.fees.share_of(work_.network, claim.account),
            .ledger_fees = work_.header.ledger.fees.share_of(work_.network, claim.account),
            .supply = work_.supply};
  if (!sender_ || sender_->key.account != claim.sender) sender_ = work_.accounts.load(account_key_of(claim.sender));
  const AuditedAccount& sender = *sender_;
  if (const View* view = sender.view_of(claim.source); view != nullptr && claim.number < view->requests)
    return {.cause = work_.accounts.fact(sender.key, sender.chain_of(*view), claim.number),
            .published = true,
            .paired = true};
  const Prefix confirmed = binding(sender, claim.source);
  if (claim.number >= confirmed.length) return {.impossible = has_ended(sender, claim.source)};
  return {.cause = work_.accounts.fact(sender.key, *confirmed.chain, claim.number)};
}

}  // namespace zef::audit
