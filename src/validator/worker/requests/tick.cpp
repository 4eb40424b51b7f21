#include "worker/requests/tick.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/overload.h"
#include "ledger/blocked_refusal.h"
#include "protocol/probes.h"
#include "protocol/votes.h"

namespace zef::worker {
namespace {

using namespace protocol;

// The version of the protocol that a worker reports in NetworkInfo. It does not change with releases.
constexpr const char* protocol_version = "zef/0.1";

Refused refused(Refusal why) { return Refused{std::move(why)}; }

template <class Q>
concept ToInstance = OneOf<Q, SubmitProposal, SubmitInstanceCertificate, AskTimeout, ShowLocks, EndInstance>;

// Empty if the query is about a whole shard or validator.
std::optional<shard::RowId> row_asked(const Query& query) {
  using Row = std::optional<shard::RowId>;
  const auto account = [](const Uid& uid) { return Row({shard::RowKind::account, &uid}); };
  const auto instance = [](const Uid& uid) { return Row({shard::RowKind::instance, &uid}); };
  return std::visit(
      Overload{[&](const SubmitOrder& q) { return account(q.order.request.account); },
               [&](const SubmitAttempt& q) { return account(q.order.order.request.account); },
               [&](const SubmitRelease& q) { return account(q.release.request().account); },
               [&](const OneOf<SubmitProof, SubmitTestified> auto& q) { return account(q.proof.account); },
               [&](const OneOf<QueryAccount, QueryExecuted, QueryReceived, AwaitReceived, AskStanding, ShowStandings,
                               ShowLockedStandings, AskTestimony> auto& q) { return account(q.account); },
               [&](const AskPending& q) { return account(q.asking.account); },
               [&](const OneOf<SubmitProposal, EndInstance> auto& q) { return instance(q.proposal.instance); },
               [&](const OneOf<SubmitInstanceCertificate, AskTimeout, QueryInstance, QueryTimeout, ShowLocks> auto& q) {
                 return instance(q.instance);
               },
               [](const OneOf<QueryBehind, QueryBound, QueryNetwork, QueryTotals, AskEpochs, ShowEpochs, QueryOwned,
                              QueryBatch, QueryListing, QueryHistories, QueryChanges, QueryAsPeer, QueryReport,
                              QueryContacts> auto&) { return Row(); }},
      query);
}

std::optional<ShardId> shard_listed(const Query& query) {
  if (const auto* behind = std::get_if<QueryBehind>(&query)) return behind->shard;
  if (const auto* bound = std::get_if<QueryBound>(&query)) return bound->shard;
  if (const auto* listing = std::get_if<QueryListing>(&query)) return listing->shard;
  if (std::holds_alternative<QueryReport>(query) || std::holds_alternative<QueryContacts>(query)) return report_shard;
  return std::nullopt;
}

// Whether the response depends on the validator's earlier votes.
bool asks_for_vote(const Query& query) {
  return std::visit(
      Overload{[](const OneOf<SubmitOrder, SubmitAttempt, SubmitRelease, SubmitProposal, SubmitInstanceCertificate,
                              AskTimeout, AskStanding, EndInstance> auto&) { return true; },
               [](const OneOf<SubmitProof, SubmitTestified, QueryAccount, QueryExecuted, QueryReceived, AwaitReceived,
                              QueryNetwork, QueryTotals, QueryInstance, ShowLocks, AskEpochs, ShowEpochs, ShowStandings,
                              ShowLockedStandings, QueryBehind, QueryBound, AskTestimony, QueryOwned, AskPending,
                              QueryTimeout, QueryBatch, QueryListing, QueryHistories, QueryChanges, QueryAsPeer,
                              QueryReport, QueryContacts> auto&) { return false; }},
      query);
}

// Whether the query can make a record of store format 6.
bool needs_rounds(const Query& query) {
  return std::holds_alternative<SubmitAttempt>(query) || std::holds_alternative<SubmitRelease>(query) ||
         std::holds_alternative<ShowLockedStandings>(query);
}

// Fee totals and acknowledgements: they follow every payment, are cheap to replay, and are in no book.
bool is_routine(const shard::Record& record) {
  if (const auto* received = std::get_if<shard::EffectsReceived>(&record))
    return std::ranges::all_of(received->effects,
                               [](const Effect& it) { return std::holds_alternative<FeeTotal>(it); });
  return std::holds_alternative<shard::FeeTotalsQueued>(record) ||
         std::holds_alternative<shard::EffectsAcknowledged>(record);
}

// E9: a member's message to an instance names no new epoch, but is refused until this worker knows one.
bool may_depend_on_next_epoch(const shard::ShardOutput& outcome, Epoch newest) {
  const auto* refusal = std::get_if<Refusal>(&outcome.answer);
  if (refusal == nullptr || mutant("instance_worker_misses_epoch")) return false;
  if (const auto* why = std::get_if<InstanceRefused>(refusal))
    return why->retry_after_ms == 0 && why->state.start.epoch == newest;
  return std::holds_alternative<InvalidOwner>(*refusal);
}

}  // namespace

Tick::Tick(Parts parts)
    : parts_(parts),
      batch_(parts.network, parts.caches),
      signing_({.executor = parts.executor,
                .network = parts.network,
                .validator = parts.validator,
                .key = parts.key,
                .shards = parts.shards,
                .releases = parts.releases,
                .stages = parts.stages,
                .on_late = parts.on_signed_late,
                .period = parts.signing_period,
                .own_roots = parts.key_in_process ? &parts.caches.validators : nullptr}) {}

void Tick::run(MonotonicTime now) {
  ZEF_CHECK(!running_);
  running_ = true;
  now_ = now;
  wall_now_ = parts_.executor.wall_now();
  ++metrics_.ticks;
  StageClock& stages = parts_.stages;
  const Stage before = stages.enter(Stage::verify);
  std::swap(current_, messages_);
  batch_.clear();
  for (Message& message : current_) prepared_.push_back(prepare(message));
  batch_.run();
  metrics_.signatures_verified += batch_.signatures_verified();
  stages.enter(Stage::execute);
  for (std::size_t i = 0; i < current_.size(); ++i) handle(current_[i], prepared_[i]);
  current_.clear();
  prepared_.clear();
  stages.enter(Stage::sign);
  signing_.end_tick(parts_.log.appended(), parts_.key_in_process && parts_.log.slots_in_flight() > 0);
  stages.enter(Stage::execute);
  deliver();
  stages.enter(before);
  running_ = false;
}

ServedShard& Tick::served(ShardId id) {
  ServedShard* owned = parts_.shards.find(id);
  ZEF_CHECK(owned != nullptr);  // shards leave only between ticks
  return *owned;
}

Tick::Prepared Tick::prepare(Message& message) {
  if (auto* client = std::get_if<FromClient>(&message)) return prepare_query(*client);
  Prepared prepared;
  if (const auto* peer = std::get_if<FromPeer>(&message)) {
    for (const shard::EffectBatch& effects : peer->effects.batches) {
      std::vector<std::size_t>& indexes = prepared.batches.emplace_back();
      for (const codec::Shared<Proof>& proof : effects.proofs) indexes.push_back(batch_.add(proof.pointer()));
    }
  }
  return prepared;
}

// For a mutant: L2 lets a lock be made whatever is known of its instance here, as others know less.
bool Tick::decided_here(const RequestOrder& order) const {
  const auto* lock = std::get_if<LockInto>(&order.request.operation);
  const ServedShard* owned = lock ? parts_.shards.find(shard_of(lock->instance)) : nullptr;
  const auto state = owned ? owned->shard.instance(lock->instance) : std::nullopt;
  return state && state->decided;
}

Tick::Prepared Tick::prepare_query(FromClient& message) {
  Query& query = message.query;
  Prepared prepared;
  const auto row = row_asked(query);
  const auto shard = row ? shard_of(*row->uid) : shard_listed(query);
  if (!shard) return prepared;
  prepared.shard = *shard;
  const auto refuse = [&prepared](Refusal why) {
    prepared.settle(std::move(why));
    return std::move(prepared);
  };
  ServedShard* owned = parts_.shards.find(prepared.shard);
  if (!owned && parts_.shards.blocked().contains(prepared.shard))
    return refuse(Unavailable{ledger::blocked_shard_refusal(parts_.shards.blocked().at(prepared.shard).message)});
  stale_route_ |= owned == nullptr;
  if (!owned) return refuse(Moved{prepared.shard});
  ++owned->work;  // reads and refusals cost time too
  if (!parts_.format.has_rounds() && needs_rounds(query)) return refuse(NotSupportedYet{"attempts"});
  if (asks_for_vote(query) && parts_.lost_votes.any())  // unconfirmed: a successor may have voted, and can answer
    return refuse(
        Unavailable{parts_.lost_votes.confirmed()
                        ? std::string(protocol::permanent_refusal_prefix) +
                              "this validator has lost votes and no longer votes: its operator must replace its key"
                        : "this worker is checking whether it was replaced"});
  if (asks_for_vote(query) || (!row && !mutant("listing_before_epoch_logged"))) end_earlier_epochs(*owned);
  if (row && owned->shard.needs_read(*row)) {  // T1: a row that is not in memory may be in the tables
    if (parts_.is_full(owned->shard) && asks_for_vote(query)) return refuse(Overloaded{.retry_after_ms = 500});
    if (auto problem = pin_needed_row(message, *row, prepared, *owned)) return refuse(std::move(*problem));
    if (prepared.waits) return prepared;
  }
  prepare_with_row(prepared, message, *owned);
  if (prepared.cold) owned->shard.unpin_row();
  return prepared;
}

// H10. The record precedes the response to every vote, standing and listing, so none needs to wait for a timer, and a
// shard that is taken over or moved needs no special care.
void Tick::end_earlier_epochs(ServedShard& owned) {
  const Epoch newest = parts_.network.newest().epoch;
  if (owned.shard.learned() < newest && parts_.format.has_rounds())
    log_records(owned.shard.id(), owned, owned.shard.learn(newest).records);
}

// The certificate of the previous request may come earlier in this tick, so the shard judges a message that is one ahead.
void Tick::prepare_round_message(Prepared& prepared, const RoundOrder& order, auto& message, const ServedShard& owned) {
  if (auto refusal = owned.shard.look_up(order)) {  // R1 to R4
    const auto* position = std::get_if<UnexpectedSequenceNumber>(&*refusal);
    if (position == nullptr || position->expected.value() + 1 != order.order.request.sequence_number.value())
      return prepared.settle(std::move(*refusal));
  }
  prepared.index = batch_.add(std::move(message));
}

void Tick::prepare_with_row(Prepared& prepared, FromClient& message, const ServedShard& owned) {
  Query& query = message.query;
  if (auto problem = seat_problem(query, owned.shard)) return prepared.settle(std::move(*problem));
  std::visit(
      Overload{[&](SubmitOrder& q) { prepare_order(prepared, q.order, owned); },
               [&](SubmitAttempt& q) { prepare_round_message(prepared, q.order, q, owned); },
               [&](SubmitRelease& q) { prepare_round_message(prepared, q.release.order, q.release, owned); },
               [&](OneOf<SubmitProof, SubmitTestified> auto& q) {
                 prepare_proof(prepared, q.proof, message.follows, owned);
               },
               [&](ToInstance auto& q) { prepare_instance_message(prepared, std::move(q), owned); },
               // These queries have nothing to verify in the batch.
               [](OneOf<QueryAccount, QueryExecuted, QueryReceived, AwaitReceived, QueryNetwork, QueryTotals,
                        QueryInstance, AskEpochs, ShowEpochs, AskStanding, ShowStandings, ShowLockedStandings,
                        QueryBehind, QueryBound, AskTestimony, QueryOwned, AskPending, QueryTimeout, QueryBatch,
                        QueryListing, QueryHistories, QueryChanges, QueryAsPeer, QueryReport, QueryContacts> auto&) {}},
      query);
}

void Tick::prepare_proof(Prepared& prepared, Proof& proof, bool follows, const ServedShard& owned) {
  if (auto early =
          follows ? std::nullopt : owned.shard.look_up(proof))  // C1, C2: a repeat or a gap needs no verification
    return std::visit([&](auto& result) { prepared.settle(std::move(result)); }, *early);
  prepared.index = batch_.add(std::move(proof));
}

void Tick::prepare_instance_message(Prepared& prepared, InstanceMessage message, const ServedShard& owned) {
  if (auto refusal = owned.shard.look_up(message)) return prepared.settle(std::move(*refusal));
  prepared.index = batch_.add(std::move(message));
}

bool Tick::has_seat(Epoch epoch) const {
  const Network* network = parts_.network.find(epoch);
  return network != nullptr && network->committee.index_of(parts_.key.public_key()) == parts_.validator;
}

std::optional<Refusal> Tick::seat_problem(const Query& query, const shard::Shard& shard) const {
  std::optional<Epoch> epoch;
  if (std::holds_alternative<SubmitOrder>(query) || std::holds_alternative<SubmitAttempt>(query) ||
      std::holds_alternative<SubmitRelease>(query)) {
    const Uid& account = *row_asked(query).value().uid;
    if (!shard.is_open(account)) return std::nullopt;  // the shard refuses it
    epoch = std::max(shard.votes_in(account), shard.has_left(account) ? shard.learned() : first_epoch);
  }
  if (const auto* ask = std::get_if<AskStanding>(&query)) epoch = ask->epoch;
  if (const auto* shown = std::get_if<ShowStandings>(&query))
    epoch = Epoch(shown->standings.front().standing.epoch.value() + 1);
  if (const auto* shown = std::get_if<ShowLockedStandings>(&query))
    epoch = Epoch(shown->standings.front().signed_standing.standing.epoch.value() + 1);
  if (!epoch || has_seat(*epoch)) return std::nullopt;
  // The client must first bring the account into an epoch in which this validator has a seat.
  return WrongEpoch{parts_.network.newest().epoch};
}

void Tick::prepare_order(Prepared& prepared, RequestOrder& order, const ServedShard& owned) {
  if (mutant("lock_looks_at_instance") && decided_here(order))
    return prepared.settle(Refusal(InvalidOperation{"the instance is already decided"}));
  if (auto early = owned.shard.look_up(order))  // R1 to R5, no signature needed
    return std::visit([&](auto& result) { prepared.settle(std::move(result)); }, *early);
  const bool proof_too = owned.shard.affordable(order);
  prepared.index = batch_.add(std::move(order), proof_too);
}

void Tick::handle(Message& message, Prepared& prepared) {
  if (auto* client = std::get_if<FromClient>(&message)) {
    if (!prepared.waits) handle_client(*client, prepared);
  } else if (auto* peer = std::get_if<FromPeer>(&message)) {
    ++metrics_.peer_messages;
    DeliveryResults results;
    for (std::size_t i = 0; i < peer->effects.batches.size(); ++i)
      results.results.push_back(apply_batch(peer->effects.batches[i], peer->effects.learned, prepared.batches[i]));
    parts_.releases.push(parts_.log.appended(), PeerAnswer{peer->caller, codec::encode(results)});
  } else if (auto* result = std::get_if<DeliveryResult>(&message)) {
    apply_result(*result);
  } else if (auto* evidence = std::get_if<Evidence>(&message)) {
    record_equivocation(*evidence);
  } else if (auto* effects = std::get_if<Effects>(&message)) {
    resume_effects(std::move(*effects));
  } else if (auto* read = std::get_if<FromHistory>(&message)) {
    std::visit([&](auto& what) { signing_.add(read->caller, {}, std::move(what)); }, read->confirmed);
  } else {
    parts_.shards.for_each([&](ShardId id, ServedShard& owned) {
      if (!owned.shard.fee_totals_changed()) return;
      log_records(id, owned, owned.shard.queue_fee_totals().records);
      parts_.delivery.touch(id);
    });
  }
}

// No row cools within a tick, but an earlier message may have fetched this one.
void Tick::handle_client(FromClient& message, Prepared& prepared) {
  if (!prepared.cold || prepared.early) return handle_query(message, prepared);
  shard::Shard& shard = served(prepared.shard).shard;
  ZEF_CHECK(message.cold->tables == shard.tables());  // T1: a row from replaced tables may be outdated
  const bool visible =
      !shard.needs_read({prepared.cold->first, &prepared.cold->second}) || shard.pin_row(message.cold->found.front());
  // prepare() has pinned the same row, so this fails only if the checkpoint counts too few cold accounts.
  if (!visible) prepared.settle(Refusal(Unavailable{"the account's row contradicts this validator's checkpoint"}));
  handle_query(message, prepared);
  shard.unpin_row();
}

void Tick::list_accounts(Caller caller, SweepListing query) {
  const Epoch newest = parts_.network.newest().epoch;
  if ((query.listing == list_unswept || query.listing == list_opening) && query.epoch > newest)
    return answer(caller, refused(WrongEpoch{newest}));
  // Before a sweep, wallets ask whether a shard has any account left. Afterwards that needs no read, unless the sweep has
  // left idle accounts behind (H12).
  query.is_bulk = !query.as_behind || query.after || query.epoch > newest ||
                  (query.listing == list_behind && same_seats_since(parts_.network, query.epoch) < query.epoch);
  if (query.listing != list_bound) query.epoch = std::min(query.epoch, Epoch(newest.value() + 1));
  if (const auto page = parts_.listings.ask(caller, std::move(query))) answer(caller, *page);
}

void Tick::handle_query(FromClient& message, Prepared& prepared) {
  ++metrics_.queries;
  if (!is_probe(message.query)) ++metrics_.client_queries;
  const Caller caller = message.caller;
  const ShardId id = prepared.shard;
  if (prepared.early)
    return std::visit(
        Overload{[&](Refusal& why) { answer(caller, refused(std::move(why)), false); },
                 [&](Vote& vote) { answer(caller, Voted{std::move(vote)}, false); },
                 [&](OneOf<shard::VoteToSign, AccountState> auto& it) { signing_.add(caller, id, std::move(it)); }},
        *prepared.early);

  const auto shard = [&]() -> shard::Shard& { return served(id).shard; };
  std::visit(
      Overload{
          [&](SubmitOrder&) {
            const auto order = batch_.take_order(prepared.batch_index());
            if (!order) return answer(caller, refused(order.error()));
            finish_client(caller, id, shard().handle(*order));
          },
          [&](SubmitAttempt&) {
            const auto attempt = batch_.take_attempt(prepared.batch_index());
            if (!attempt) return answer(caller, refused(attempt.error()));
            finish_client(caller, id, shard().handle(*attempt, wall_now_));
          },
          [&](SubmitRelease&) { handle_release(caller, prepared); },
          [&](OneOf<SubmitProof, SubmitTestified> auto&) { handle_proof(message, prepared); },
          [&](ToInstance auto&) {
            const auto verified = batch_.take_instance_message(prepared.batch_index());
            if (!verified) return answer(caller, refused(verified.error()));
            shard::ShardOutput outcome = shard().handle(*verified, now_);
            if (may_depend_on_next_epoch(outcome, parts_.network.newest().epoch)) parts_.epochs.refresh_soon();
            finish_client(caller, id, std::move(outcome));
          },
          [&](AskTestimony& ask) { testify(caller, id, ask); },
          [&](AskStanding& ask) {
            const auto* aborted = ask.aborted ? std::get_if<Commit>(&ask.aborted->value.kind) : nullptr;
            if (aborted != nullptr && !verify_certificate(parts_.network, parts_.caches, *ask.aborted))
              return answer(caller, refused(InvalidCertificate{"the abort certificate is not valid"}));
            finish_client(caller, id, shard().leave(ask.account, ask.epoch, aborted));
          },
          [&](ShowStandings& shown) {
            show_standings(caller, id,
                           VerifiedStandings::check(parts_.network, parts_.caches, shown.account, shown.standings));
          },
          [&](ShowLockedStandings& shown) {
            show_standings(
                caller, id,
                VerifiedStandings::check(parts_.network, parts_.caches, shown.account, shown.standings, shown.highest));
          },
          [&](AskPending& ask) { answer(caller, shard().pending_order(ask, parts_.caches.clients)); },
          [&](QueryBehind& query) { list_accounts(caller, {{id, list_behind, query.epoch, query.after}, true}); },
          [&](QueryBound& query) { list_accounts(caller, {{id, list_bound, query.epoch, query.after}, true}); },
          [&](QueryListing& query) { list_accounts(caller, {std::move(query)}); },
          [&](QueryInstance& query) {
            auto state = shard().instance(query.instance);
            if (!state) return answer(caller, refused(NotFound{}));
            answer(caller, std::move(*state));
          },
          [&](QueryTimeout& query) { answer(caller, shard().last_timeout(query.instance)); },
          [&](QueryAccount& query) {
            auto state = shard().account(query.account);
            if (!state) return answer(caller, refused(NotFound{}));
            state->nonce = query.nonce;
            signing_.add(caller, id, std::move(*state));
          },
          [&](QueryExecuted& query) { read_history({caller, query}, shard().next(query.account).value()); },
          [&](QueryReceived& query) { read_history({caller, query}, shard().received_count(query.account)); },
          [&](AwaitReceived& query) {
            if (const auto page = parts_.waiters.add(caller, query, shard().received_count(query.account)))
              answer(caller, *page);
          },
          [&](QueryNetwork&) { answer(caller, NetworkInfo{parts_.network.id, parts_.validator, protocol_version}); },
          [&](QueryTotals&) { answer(caller, parts_.shards.totals()); },
          [&](AskEpochs& query) { answer(caller, parts_.epochs.known(query.from)); },
          [&](QueryReport& query) { parts_.on_report(caller, query, served(id).epoch); },
          [&](QueryContacts& query) { parts_.on_contacts(caller, std::move(query), served(id).epoch); },
          [](OneOf<ShowEpochs, QueryOwned, QueryBatch, QueryHistories, QueryChanges, QueryAsPeer> auto&) {
            ZEF_CHECK(false);
          }},  // see RequestServer::on_client_call
      message.query);
}

void Tick::show_standings(Caller caller, ShardId id, const RuleResult<VerifiedStandings>& standings) {
  if (!standings) return answer(caller, refused(standings.error()));
  finish_client(caller, id, served(id).shard.enter(*standings));
}

void Tick::handle_release(Caller caller, const Prepared& prepared) {
  const auto verified = batch_.take_release(prepared.batch_index());
  if (!verified) return answer(caller, refused(verified.error()));
  shard::Shard& shard = served(prepared.shard).shard;
  const Request& request = verified->release()->request();
  // R7. A lock would hide the loss from detect_lost_vote(). The keys of an earlier epoch may have leaked.
  if (const auto& [vote, votes] = verified->release()->certificate;
      !shard.may_have_voted(request, vote) && has_seat(vote.epoch) && vote.epoch >= shard.votes_in(request.account) &&
      has_signed(votes)) {
    parts_.lost_votes.report(request.account, request.sequence_number);
    return answer(caller, refused(Unavailable{"this worker is checking whether it was replaced"}));
  }
  finish_client(caller, prepared.shard, shard.handle(*verified, wall_now_));
}

void Tick::handle_proof(const FromClient& message, const Prepared& prepared) {
  const auto proof = batch_.take_proof(prepared.batch_index());
  if (!proof) return answer(message.caller, refused(proof.error()));
  ServedShard& owned = served(prepared.shard);
  detect_lost_vote(*proof, owned);
  const auto* testified = std::get_if<SubmitTestified>(&message.query);
  const Reliance reliance = reliance_on(parts_.network, parts_.caches, parts_.key.public_key(), *proof,
                                        testified != nullptr ? &testified->testimonies : nullptr);
  if (parts_.format.has_rounds()) log_records(prepared.shard, owned, owned.shard.begin_stamping().records);
  shard::ShardOutput outcome = owned.shard.execute(*proof, reliance);
  if (outcome.unconfirmed) {             // C1: retired keys may have forged the proof, so the history must confirm it
    ZEF_CHECK(outcome.records.empty());  // this branch logs none
    const auto& last = proof->requests().back();
    const auto& state = std::get<AccountState>(outcome.answer);
    const QueryExecuted query{state.account, last.request->sequence_number, 1};
    auto acknowledges = std::make_shared<const HistoryRead::Acknowledgement>(last.hash, state);
    return read_history({.caller = message.caller, .query = query, .acknowledges = std::move(acknowledges)},
                        state.next.value());
  }
  if (outcome.forgotten) parts_.on_forgotten(proof->shared_proof());
  finish_client(message.caller, prepared.shard, std::move(outcome));
}

void Tick::answer_totals(Caller caller) {
  ZEF_CHECK(!running_);  // local effects may be half applied during a tick
  ++metrics_.queries;
  answer(caller, parts_.shards.totals());
}

// The shard knows the hash of the newest request; the others are read.
void Tick::testify(Caller caller, ShardId id, const AskTestimony& query) {
  const auto state = served(id).shard.account(query.account);
  if (!state || query.sequence_number >= state->next) return answer(caller, refused(NotFound{}));
  if (query.sequence_number.value() + 1 == state->next.value())
    return signing_.add(caller, id, Testimony{query.account, query.sequence_number, state->head});
  read_history({.caller = caller, .query = QueryExecuted{query.account, query.sequence_number, 1}, .testifies = true},
               state->next.value());
}

void Tick::read_history(HistoryRead read, std::uint64_t count) {
  read.end = parts_.log.appended();
  read.count = count;
  parts_.releases.push(parts_.log.appended(), std::move(read));
}

void Tick::finish_client(Caller caller, ShardId id, shard::ShardOutput outcome) {
  ServedShard& owned = served(id);
  const bool executed = !outcome.records.empty() && std::holds_alternative<AccountState>(outcome.answer);
  log_records(id, owned, std::move(outcome.records), outcome.executed_from);
  if (executed) {
    ++metrics_.executions;
    parts_.delivery.touch(id);
  }
  if (auto* refusal = std::get_if<Refusal>(&outcome.answer)) {
    answer(caller, refused(std::move(*refusal)));
  } else if (auto* vote = std::get_if<Vote>(&outcome.answer)) {
    answer(caller, Voted{std::move(*vote)});
  } else if (auto* fresh = std::get_if<shard::VoteToSign>(&outcome.answer)) {
    if (const Epoch epoch = epoch_of(fresh->value); !has_seat(epoch))
      return answer(caller, refused(InvalidOperation{"this validator has no seat in the committee of that epoch"}));
    ++metrics_.votes;
    signing_.add(caller, id, std::move(*fresh));
  } else if (const auto* round = std::get_if<RoundVote>(&outcome.answer)) {
    if (!has_seat(round->epoch))  // the account has entered that epoch within this tick
      return answer(caller, refused(WrongEpoch{parts_.network.newest().epoch}));
    signing_.add(caller, id, *round);
  } else if (auto* locked = std::get_if<shard::StandingToSign>(&outcome.answer)) {
    signing_.add(caller, id, std::move(*locked));
  } else if (auto* instance = std::get_if<InstanceState>(&outcome.answer)) {
    answer(caller, std::move(*instance));
  } else if (auto* standing = std::get_if<Standing>(&outcome.answer)) {
    signing_.add(caller, id, std::move(*standing));
  } else {
    signing_.add(caller, id, std::get<AccountState>(std::move(outcome.answer)));
  }
}

void Tick::detect_lost_vote(const VerifiedProof& proof, const ServedShard& owned) {
  const Certificate& certificate = proof.proof().certificate;
  const auto* confirm = std::get_if<Confirm>(&certificate.value.kind);
  if (confirm == nullptr || parts_.lost_votes.any()) return;
  // Votes of an epoch that the account has left are forgotten, and its keys may have leaked.
  const Epoch certified = confirm->request.epoch;
  if (!has_seat(certified) || certified < owned.shard.votes_in(confirm->request.account)) return;
  if (!has_signed(certificate.votes)) return;
  const Request& request = confirm->request;
  if (!owned.shard.may_have_voted(request.account, request.sequence_number, proof.requests().back().hash))
    parts_.lost_votes.report(request.account, request.sequence_number);
}

bool Tick::has_signed(const decltype(Certificate::votes)& votes) const {
  return std::ranges::binary_search(votes, parts_.validator, {}, [](const auto& vote) { return vote.first; });
}

void Tick::commit(ServedShard& owned, std::vector<shard::Record> records) {
  ZEF_CHECK(!running_);  // prepare() relies on no row cooling during a tick
  log_records(owned.shard.id(), owned, std::move(records));
  parts_.delivery.touch(owned.shard.id());
}

void Tick::log_records(ShardId id, ServedShard& owned, std::vector<shard::Record> records,
                       SequenceNumber executed_from) {
  ++owned.work;
  if (records.empty()) return;
  ZEF_CHECK(parts_.shards.find(id) == &owned);  // no record may follow a hand-over
  const Stage before = parts_.stages.enter(Stage::log);
  log_pinned_row(owned);
  for (shard::Record& record : records) {
    record_.clear();
    codec::encode_into(record_, record);
    owned.worth_saving |= !is_routine(record);
    if (mutant("effect_before_cause") && std::holds_alternative<shard::Executed>(record)) {
      late_causes_.push_back({id, owned.epoch, record_});
      continue;
    }
    const auto number = parts_.log.append(id, owned.epoch, record_);
    if (const auto* received = std::get_if<shard::EffectsReceived>(&record); received && parts_.waiters.size() > 0)
      parts_.waiters.notify(received->effects, [this](Caller caller, const Answer& page) { answer(caller, page); });
    owned.journal.note(number, record, executed_from, owned.shard);
  }
  parts_.stages.enter(before);
}

void Tick::answer(Caller caller, const Answer& answer, bool made_record) {
  if (const auto* refusal = std::get_if<Refused>(&answer)) {
    ++metrics_.refusals;
    const auto* epoch = std::get_if<WrongEpoch>(&refusal->why);
    if (epoch != nullptr && epoch->current == parts_.network.newest().epoch) parts_.epochs.refresh_soon();
  }
  const bool early = !made_record && mutant("repeat_before_durable");
  const Stage before = parts_.stages.enter(Stage::send);
  Bytes body = codec::encode(answer);
  if (!parts_.releases.has_space_for(body.size()))
    body = codec::encode(Answer(refused(Overloaded{.retry_after_ms = 100})));
  parts_.releases.push(early ? 0 : parts_.log.appended(), ClientAnswer{caller, std::move(body)});
  parts_.stages.enter(before);
}

}  // namespace zef::worker
