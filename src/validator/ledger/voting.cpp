#include "ledger/voting.h"

#include <fmt/core.h>

#include "base/mutant.h"
#include "base/unix_time.h"
#include "crypto/batch_signer.h"
#include "ledger/anchor/ballot_store.h"
#include "ledger/identity/seat.h"
#include "ledger/map/shard_map.h"
#include "ledger/reports.h"

namespace zef::ledger {
namespace {

Task<Result<protocol::ValidatorIndex>> store_vote(EpochVoter voter, CastVote cast) {
  const protocol::Network& newest = voter.newest;
  if (!newest.committee.is_member(voter.key.public_key()))
    co_return fail(ErrorKind::refused,
                   fmt::format("the key {} has no vote in epoch {}: specify the validator's current signing key",
                               voter.key.public_key().hex(), newest.epoch.value()));
  ZEF_CO_TRY_ASSIGN(const FoundSeat found, co_await find_seat(voter.store, newest, voter.key.public_key(), false));
  if (found.needs_binding) ZEF_CO_TRY(co_await bind_store(voter.store, voter.key.public_key()));
  const protocol::ValidatorIndex seat = found.index;
  if (auto kept = co_await cast_vote(voter.store, std::move(cast)); !kept)
    co_return with_context(newest.committee.find(seat)->name, kept.error());
  co_return seat;
}

Task<Result<protocol::BatchSignature>> sign_vote(EpochVoter voter, protocol::Hash leaf,
                                                 std::optional<VotePermission> permission = std::nullopt) {
  const Bytes prefix = protocol::batch_root_prefix(voter.newest.id);
  const Bytes message = crypto::root_message(prefix, leaf);
  const ExternalKey* external = as_external(voter.key);
  ZEF_CO_TRY_ASSIGN(const auto& signature, co_await from_callback<Result<crypto::Signature>>([&](auto done) {
                      if (external != nullptr && permission)
                        return external->request_vote(prefix, leaf, *permission, std::move(done));
                      voter.key.request(message, std::move(done));
                    }));
  co_return protocol::BatchSignature{.signature = signature, .index = 0, .size = 1};
}

protocol::Hash adoption_leaf(const protocol::Network& newest, const protocol::Approve& what) {
  return protocol::signing_leaf(newest.id, protocol::Adopt{what.round, what.next});
}

Task<Result<EpochVote>> adopt_permitted(EpochVoter voter, protocol::Approval approval,
                                        std::optional<VotePermission> permission) {
  const auto cast = [&](protocol::Ballot ballot) { return protocol::adopt(voter.newest, std::move(ballot), approval); };
  ZEF_CO_TRY_ASSIGN(const auto& seat, co_await store_vote(voter, cast));
  ZEF_CO_TRY_ASSIGN(auto& signature, co_await sign_vote(voter, adoption_leaf(voter.newest, approval.what), permission));
  co_return EpochVote{seat, std::move(signature)};
}

}  // namespace

Task<Result<EpochVote>> approve_epoch(EpochVoter voter, protocol::Approve what,
                                      std::optional<protocol::Approval> carried) {
  const auto cast = [&](protocol::Ballot ballot) {
    return protocol::approve(voter.newest, std::move(ballot), what, carried);
  };
  ZEF_CO_TRY_ASSIGN(const auto& seat, co_await store_vote(voter, cast));
  ZEF_CO_TRY_ASSIGN(auto& signature, co_await sign_vote(voter, protocol::signing_leaf(voter.newest.id, what)));
  co_return EpochVote{seat, std::move(signature)};
}

Task<Result<EpochVote>> adopt_epoch(EpochVoter voter, protocol::Approval approval) {
  return adopt_permitted(voter, std::move(approval), std::nullopt);
}

Task<Result<protocol::Consent>> give_consent(EpochVoter voter, protocol::Consent consent,
                                             std::optional<protocol::Approval> carried,
                                             std::function<VotePermission(const crypto::Hash&)> permit) {
  ZEF_CHECK(!consent.approved && !consent.adopted);
  bool all_approve = true;  // the store's ballot and the anchor's copy must both record the vote (A9)
  const auto cast = [&](protocol::Ballot ballot) {
    auto next = protocol::enter_consent(voter.newest, std::move(ballot), consent.what, carried);
    all_approve &= next && next->approved;
    return next;
  };
  ZEF_CO_TRY(co_await store_vote(voter, cast));
  if (all_approve)
    ZEF_CO_TRY_SET(consent.approved, co_await sign_vote(voter, protocol::signing_leaf(voter.newest.id, consent.what)));
  StoredConsent stored{consent, std::nullopt};
  const protocol::Hash leaf = adoption_leaf(voter.newest, consent.what);
  if (const ExternalKey* external = as_external(voter.key)) stored.permission = external->permit(leaf);
  if (permit) stored.permission = permit(leaf);
  ZEF_CO_TRY(co_await write_consent(voter.store, std::move(stored)));
  co_return consent;
}

Task<Result<void>> adopt_consented(EpochVoter voter, protocol::Approval approval, WallTime now) {
  ZEF_CO_TRY_ASSIGN(auto& stored, co_await read_consent(voter.store));
  if (!stored || stored->consent.what != approval.what)
    co_return fail(ErrorKind::refused, "the operator has not consented to this proposal and round");
  if (stored->consent.adopted) co_return Result<void>{};
  if (to_unix_ms(now) >= stored->consent.expires_ms && !mutant("consent_never_expires"))
    co_return fail(ErrorKind::refused, "the consent has expired");
  // Before the ballot takes a lock for a vote that nobody would sign.
  if (const ExternalKey* external = as_external(voter.key))
    ZEF_CO_TRY(co_await external->check_permission(stored->permission));
  ZEF_CO_TRY_ASSIGN(auto& vote, co_await adopt_permitted(voter, std::move(approval), stored->permission));
  stored->consent.adopted = std::move(vote.second);
  co_return co_await write_consent(voter.store, std::move(*stored));
}

Task<Result<std::optional<protocol::Approve>>> withdraw_consent(store::ObjectStore& store, protocol::Epoch newest) {
  ZEF_CO_TRY_ASSIGN(const auto& stored, co_await read_consent(store));
  if (!stored || stored->consent.what.next.number <= newest) co_return std::nullopt;
  const protocol::Approve& what = stored->consent.what;
  const auto cast = [&](protocol::Ballot ballot) { return protocol::leave_consent(std::move(ballot), what); };
  ZEF_CO_TRY(co_await cast_vote(store, cast));
  co_return what;
}

}  // namespace zef::ledger
