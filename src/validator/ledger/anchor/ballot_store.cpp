#include "ledger/anchor/ballot_store.h"

#include "base/mutant.h"
#include "ledger/anchor/anchor.h"
#include "ledger/objects/checksummed.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {
namespace {

using protocol::Ballot;

Task<Result<Anchored<Ballot>>> read_ballot_at(store::ObjectStore& store, std::string key) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store, key));
  if (!got) co_return Anchored<Ballot>{};
  if (auto ballot = decode_checksummed<Ballot>(got->bytes))
    co_return Anchored<Ballot>{std::move(*ballot), got->tag, true};
  if (auto plain = codec::decode<Ballot>(got->bytes); plain && key == ballot_key())
    co_return Anchored<Ballot>{std::move(*plain), got->tag, true};
  co_return Anchored<Ballot>{.tag = got->tag};
}

Result<void> check_one_intact(const Anchored<Ballot>& own, const Anchored<Ballot>& copy) {
  if (own.intact || copy.intact || (!own.tag && !copy.tag && mutant("missing_ballots_are_empty"))) return {};
  return corrupt_object(ballot_key(), "damaged or missing, and the anchor has no intact copy");
}

// Adds to a ballot the votes that only `other` records. After a rollback and an interrupted vote, one ballot can have
// the later round and the other the later lock, so neither may simply replace the other.
Ballot merge_ballots(Ballot ballot, const Ballot& other) {
  if (ballot.number != other.number) return ballot.number < other.number ? other : ballot;
  if (ballot.round < other.round || (ballot.round == other.round && !ballot.approved)) {
    ballot.round = other.round;
    ballot.approved = other.approved;
  }
  if (other.lock && (!ballot.lock || ballot.lock->what.round < other.lock->what.round)) ballot.lock = other.lock;
  return ballot;
}

bool lacks_votes_of(const Ballot& ballot, const Ballot& other) { return merge_ballots(ballot, other) != ballot; }

// Merges this ballot into the one at the key, with a checksum. The compare-and-set keeps a concurrent vote.
Task<Result<void>> advance_ballot(store::ObjectStore& store, std::string key, Ballot ballot) {
  for (;;) {
    ZEF_CO_TRY_ASSIGN(const auto& stored, co_await read_ballot_at(store, key));
    const store::Content merged = encode_checksummed(merge_ballots(stored.value, ballot));
    ZEF_CO_TRY_ASSIGN(const bool written, co_await write_object(store, key, merged, stored.tag));
    if (written) co_return Result<void>{};
  }
}

// False: another vote was stored meanwhile.
Task<Result<bool>> try_cast_vote(store::ObjectStore& store, const CastVote& vote) {
  ZEF_CO_TRY_ASSIGN(const auto& copy, co_await read_ballot_at(store, anchored_ballot_key));
  ZEF_CO_TRY_ASSIGN(const auto& own, co_await read_ballot_at(store, ballot_key()));
  ZEF_CO_TRY(check_one_intact(own, copy));
  // Both ballots must allow the vote before either is written, because a signer signs what the store's ballot records.
  const auto next_own = vote(own.intact ? own.value : copy.value);
  const auto next_copy = vote(copy.intact ? copy.value : own.value);
  if (!next_own || !next_copy) co_return fail(ErrorKind::refused, (next_own ? next_copy : next_own).error());
  if (!own.intact || *next_own != own.value) {
    const auto written = co_await write_object(store, ballot_key(), encode_checksummed(*next_own), own.tag);
    if (!written || !*written) co_return written;
  }
  if ((copy.intact && *next_copy == copy.value) || mutant("ballot_not_anchored")) co_return true;
  co_return co_await write_object(store, anchored_ballot_key, encode_checksummed(*next_copy), copy.tag);
}

}  // namespace

Task<Result<void>> create_ballot(store::ObjectStore& store) {
  ZEF_CO_TRY(co_await create_object(store, ballot_key(), encode_checksummed(Ballot{})));
  co_return Result<void>{};
}

Task<Result<Ballot>> read_ballot(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(auto& ballot, co_await read_ballot_at(store, ballot_key()));
  if (ballot.tag && !ballot.intact) co_return corrupt_object(ballot_key(), "damaged");
  co_return std::move(ballot.value);
}

Task<Result<BallotComparison>> compare_ballots(store::ObjectStore& store) {
  // The copy is written last and read first, so a concurrent vote cannot make the store's ballot look stale.
  ZEF_CO_TRY_ASSIGN(const auto& copy, co_await read_ballot_at(store, anchored_ballot_key));
  ZEF_CO_TRY_ASSIGN(const auto& own, co_await read_ballot_at(store, ballot_key()));
  ZEF_CO_TRY(check_one_intact(own, copy));
  BallotComparison compared;
  compared.copy_lags = lacks_votes_of(copy.value, own.value);
  if (own.intact != copy.intact)
    compared.damage = fmt::format("{}: damaged or missing", own.intact ? anchored_ballot_key : ballot_key());
  else if (lacks_votes_of(own.value, copy.value))
    compared.damage = fmt::format("{}: older than {}", ballot_key(), anchored_ballot_key);
  co_return compared;
}

Task<Result<void>> cast_vote(store::ObjectStore& store, CastVote vote) {
  ZEF_CO_TRY(co_await read_owners(store));  // refuses an enrolled store without its external anchor
  for (;;) {
    ZEF_CO_TRY_ASSIGN(const bool cast, co_await try_cast_vote(store, vote));
    if (cast) co_return Result<void>{};
  }
}

Task<Result<void>> copy_ballot(store::ObjectStore& store, store::ObjectStore& anchor) {
  ZEF_CO_TRY_ASSIGN(const auto& own, co_await read_ballot_at(store, ballot_key()));
  ZEF_CO_TRY_ASSIGN(const auto& copy, co_await read_ballot_at(store, anchored_ballot_key));
  ZEF_CO_TRY(check_one_intact(own, copy));
  const Ballot latest = merge_ballots(own.value, copy.value);
  ZEF_CO_TRY(co_await advance_ballot(store, ballot_key(), latest));
  co_return co_await advance_ballot(anchor, anchored_ballot_key, latest);
}

}  // namespace zef::ledger
