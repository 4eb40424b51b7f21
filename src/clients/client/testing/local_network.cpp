#include "client/testing/local_network.h"

#include "crypto/batch_signer.h"
#include "protocol/owned_pages.h"
#include "shard/owner_search.h"
#include "shard/waiting_openings.h"

namespace zef::client::testing {

using shard::EffectBatch;
using shard::EffectsReceived;
using shard::Executed;
using shard::OutgoingEffect;
using shard::Record;
using shard::Shard;
using shard::VerifiedEffects;
using shard::VoteToSign;

TestValidator::TestValidator(Executor& executor, net::Transport& transport, const TestNetwork& network,
                             std::size_t index, Epoch from)
    : executor_(executor),
      network_(&network),
      rules_(network.genesis()),
      index_(index),
      from_(from),
      caches_(protocol::testing::test_caches()),
      genesis_(shard::genesis_by_shard(network.genesis())) {
  net::RpcServer::Handlers handlers;
  handlers.on_call = [this](net::ConnectionId connection, std::uint64_t id, ByteView body) {
    if (!delays_) return on_call(connection, id, body);
    executor_.after(delays_(), [this, connection, id, kept = to_bytes(body)] { on_call(connection, id, kept); });
  };
  server_ = std::make_unique<net::RpcServer>(executor, transport, std::move(handlers));
  const auto listening = server_->listen({"127.0.0.1", 0});
  ZEF_CHECK(listening);
  address_ = *listening;
}

void TestValidator::on_call(net::ConnectionId connection, std::uint64_t id, ByteView body) {
  ++answered_;
  if (fault_ == Fault::silent) return server_->forget(connection);
  if (fault_ == Fault::garbage) return server_->respond(connection, id, as_bytes("garbage"));
  const auto query = codec::decode<Query>(body);
  const auto is_held = [this](const AwaitReceived& it) { return received_[it.account].size() == it.from; };
  if (const auto* await = query ? std::get_if<AwaitReceived>(&*query) : nullptr; await && is_held(*await))
    return held_.push_back({connection, id, *await});
  const auto said = query ? answer(*query) : Answer(Refused{Malformed{"no query"}});
  if (!said) return server_->forget(connection);
  server_->respond(connection, id, codec::encode(*said));
  std::erase_if(held_, [&](const auto& held) {
    const auto& [caller, call, await] = held;
    if (!is_held(await)) server_->respond(caller, call, codec::encode(on(await)));
    return !is_held(await);
  });
}

void TestValidator::hold_effects(bool hold) {
  hold_ = hold;
  deliver_effects();
}

Shard& TestValidator::shard_at(ShardId id) {
  const auto [found, is_new] = shards_.try_emplace(id, id, rules_);
  if (is_new) found->second.apply_genesis(network_->genesis(), genesis_[id.value()]);
  static_cast<void>(found->second.learn(rules_.newest().epoch));  // H10
  return found->second;
}

std::optional<AccountState> TestValidator::account(const Uid& uid) { return shard_of_account(uid).account(uid); }

Totals TestValidator::totals() const {
  Totals sum;
  for (const auto& [id, shard] : shards_) {
    const Totals one = shard.totals();
    sum.accounts += one.accounts;
    sum.balances += one.balances;
    sum.burned += one.burned;
    sum.caused += one.caused;
    sum.received += one.received;
    sum.fees += one.fees;
    sum.fees_credited += one.fees_credited;
    sum.executed += one.executed;
    sum.effects_waiting += one.effects_waiting;
    sum.conflicts += one.conflicts;
  }
  return sum;
}

std::map<Uid, Hash> TestValidator::digests() {
  for (std::uint16_t id = 0; id < shard_count; ++id)
    if (!genesis_[id].empty()) static_cast<void>(shard_at(ShardId(id)));
  std::map<Uid, Hash> digests;
  for (const auto& [id, shard] : shards_)
    for (const Uid& uid : shard.accounts()) digests.emplace(uid, *shard.account_digest(uid));
  return digests;
}

void TestValidator::took(const std::vector<Record>& records) {
  for (const Record& record : records) {
    if (const auto* executed = std::get_if<Executed>(&record)) {
      const auto proof = std::make_shared<const Proof>(executed->proof);
      const auto requests = requests_of(rules_, *proof);
      for (const auto& item : *requests) executed_[proof->account].try_emplace(item.request->sequence_number, proof);
    }
    if (const auto* received = std::get_if<EffectsReceived>(&record))
      for (const Effect& effect : received->effects)
        if (const auto* credit = std::get_if<Credit>(&effect))
          received_[credit->recipient].push_back({credit->sender, credit->sequence_number, credit->amount});
  }
}

void TestValidator::deliver_effects() {
  if (hold_) return;
  std::vector<ShardId> sources;
  for (const auto& [id, shard] : shards_) sources.push_back(id);
  for (const ShardId source : sources)
    for (const ShardId destination : shard_at(source).destinations()) {
      EffectBatch batch{.source = source, .destination = destination, .first = 0, .effects = {}, .proofs = {}};
      std::vector<VerifiedProof> verified;
      std::uint64_t up_to = 0;
      for (const OutgoingEffect& outgoing : shard_at(source).outgoing(destination, 0, 1000)) {
        if (batch.effects.empty()) batch.first = outgoing.index;
        up_to = outgoing.index + 1;
        if (const auto* total = std::get_if<FeeTotal>(&outgoing.effect)) {
          batch.effects.emplace_back(*total);
          continue;
        }
        auto effect = std::get<shard::CertifiedEffect>(outgoing.effect);
        effect.proof = static_cast<std::uint32_t>(batch.proofs.size());
        batch.proofs.push_back(*outgoing.proof);
        verified.push_back(network_->verified(*outgoing.proof));
        batch.effects.push_back(shard::sent(effect, outgoing.position));
      }
      const auto effects = VerifiedEffects::derive(rules_, batch, verified, shard_at(source).learned());
      ZEF_CHECK(effects);
      took(shard_at(destination).receive(*effects).records);
      static_cast<void>(shard_at(source).acknowledge(destination, up_to));
    }
}

void TestValidator::spoil(BatchSignature& signature) const {
  if (fault_ == Fault::bad_signature) signature.signature.bytes[0] ^= 1;
  if (fault_ == Fault::bad_path) signature.size = 4;
}

Vote TestValidator::make_vote(const Value& value) {
  Vote vote = network_->vote(value, index_);
  spoil(vote.signature);
  if (fault_ == Fault::other_validator)
    vote.validator = ValidatorIndex(static_cast<std::uint16_t>((index_ + 1) % network_->genesis().validators.size()));
  return vote;
}

Answer TestValidator::signed_state(AccountState state) {
  if (fault_ == Fault::old_states) {
    state.next = SequenceNumber(0);
    state.balance = 1'000'000'000;
    state.head.bytes = network_->id().bytes;
  }
  if (fault_ == Fault::usurping) {
    state.next = SequenceNumber(state.next.value() + 1);
    state.owner = key().public_key();
  }
  if (fault_ == Fault::generous) state.balance = 1'000'000'000;
  if (fault_ == Fault::inventing) state.next = SequenceNumber(state.next.value() + 1'000'000);
  BatchSignature signature = network_->sign(state, key());
  spoil(signature);
  return SignedAccountState{std::move(state), ValidatorIndex(static_cast<std::uint16_t>(index_)), std::move(signature)};
}

std::optional<Answer> TestValidator::answer(const Query& query) {
  if (auto intercepted = interceptor_ ? interceptor_(query) : std::nullopt) return intercepted;
  if (fault_ == Fault::ahead && std::holds_alternative<QueryExecuted>(query)) return std::nullopt;
  return std::visit([this](const auto& one) { return this->on(one); }, query);
}

std::optional<Answer> TestValidator::before_voting(const Request& request) {
  if (fault_ == Fault::busy) return Refused{Overloaded{10}};
  if (fault_ == Fault::poor) return Refused{InsufficientFunds{0, 1}};
  if (fault_ == Fault::wrong_value) {
    Request other = request;
    other.operation = Skip{};
    return Voted{network_->vote(Value{Confirm{other}}, index_)};
  }
  if (const Epoch epoch = shard_of_account(request.account).votes_in(request.account); !has_seat(epoch))
    return Refused{WrongEpoch{rules_.newest().epoch}};
  return std::nullopt;
}

Answer TestValidator::round_answer(const shard::ShardOutput& outcome) {
  if (const auto* refusal = std::get_if<Refusal>(&outcome.answer)) return Refused{*refusal};
  if (const auto* vote = std::get_if<shard::VoteToSign>(&outcome.answer)) return Voted{make_vote(vote->value)};
  const auto& vote = std::get<RoundVote>(outcome.answer);
  const std::size_t claimed =
      fault_ == Fault::other_validator ? (index_ + 1) % network_->genesis().validators.size() : index_;
  SignedRoundVote signed_vote{vote, ValidatorIndex(static_cast<std::uint16_t>(claimed)), network_->sign(vote, key())};
  spoil(signed_vote.signature);
  return signed_vote;
}

Answer TestValidator::on(const SubmitAttempt& query) {
  const Request& request = query.order.order.request;
  if (auto early = before_voting(request)) return std::move(*early);
  VerificationBatch batch(rules_, caches_);
  const std::size_t index = batch.add(query);
  batch.run();
  const auto verified = batch.take_attempt(index);
  if (!verified) return Refused{verified.error()};
  return round_answer(shard_of_account(request.account).handle(*verified, executor_.wall_now()));
}

Answer TestValidator::on(const SubmitRelease& query) {
  const Request& request = query.release.request();
  seen_[{request.account, request.sequence_number}].insert(hash_of(network_->id(), request));
  if (auto early = before_voting(request)) return std::move(*early);
  VerificationBatch batch(rules_, caches_);
  const std::size_t index = batch.add(query.release);
  batch.run();
  const auto verified = batch.take_release(index);
  if (!verified) return Refused{verified.error()};
  return round_answer(shard_of_account(request.account).handle(*verified, executor_.wall_now()));
}

Answer TestValidator::on(const SubmitOrder& query) {
  const Request& request = query.order.request;
  seen_[{request.account, request.sequence_number}].insert(hash_of(network_->id(), request));
  if (auto early = before_voting(request)) return std::move(*early);
  VerificationBatch batch(rules_, caches_);
  const std::size_t index = batch.add(query.order);
  batch.run();
  const auto verified = batch.take_order(index);
  if (!verified) return Refused{verified.error()};
  Shard& shard = shard_of_account(request.account);
  if (early_) {
    ZEF_CHECK(shard.replay(shard::VoteMade{request}));
    return Voted{make_vote(value_of(request))};
  }
  const auto outcome = shard.handle(*verified);
  if (const auto* refusal = std::get_if<Refusal>(&outcome.answer)) return Refused{*refusal};
  if (const auto* vote = std::get_if<Vote>(&outcome.answer)) return Voted{make_vote(vote->value)};
  const Value value = std::get<VoteToSign>(outcome.answer).value;
  voted_[{request.account, request.sequence_number}].insert(hash_of(network_->id(), request));
  took(outcome.records);
  shard.attach_signature(request.account, request.sequence_number, network_->vote(value, index_));
  return Voted{make_vote(value)};
}

Answer TestValidator::execute(const Proof& proof, const Testimonies* testimonies) {
  if (fault_ == Fault::busy) return Refused{Overloaded{10}};
  VerificationBatch batch(rules_, caches_);
  const std::size_t index = batch.add(proof);
  batch.run();
  const auto verified = batch.take_proof(index);
  if (!verified) return Refused{verified.error()};
  static_cast<void>(shard_of_account(proof.account).begin_stamping());
  const auto outcome =
      shard_of_account(proof.account)
          .execute(*verified, reliance_on(rules_, caches_, key().public_key(), *verified, testimonies));
  took(outcome.records);
  if (const auto* refusal = std::get_if<Refusal>(&outcome.answer)) return Refused{*refusal};
  deliver_effects();
  return signed_state(std::get<AccountState>(outcome.answer));
}

Answer TestValidator::on(const QueryAccount& query) {
  auto state = account(query.account);
  if (!state) return Refused{NotFound{}};
  state->nonce = query.nonce;
  return signed_state(std::move(*state));
}

Answer TestValidator::on(const QueryExecuted& query) {
  ExecutedPage page;
  if (fault_ == Fault::forgetful) return page;
  SequenceNumber next = query.from;
  const auto& history = executed_[query.account];
  constexpr std::size_t page_max = 4;  // small, so that tests turn pages
  for (auto at = history.find(next); at != history.end(); at = history.find(next)) {
    if (page.proofs.size() == std::min<std::size_t>(query.limit, page_max)) {
      page.more_from = next;
      break;
    }
    page.proofs.push_back(*at->second);
    const auto requests = requests_of(rules_, *at->second);
    next = SequenceNumber(requests->back().request->sequence_number.value() + 1);
  }
  if (fault_ == Fault::inventing && page.proofs.empty() && !history.empty())
    page.proofs.push_back(*history.begin()->second);
  return page;
}

Answer TestValidator::on(const QueryReceived& query) {
  std::vector<ReceivedCredit> all = received_[query.account];
  if (fault_ == Fault::forgetful) all.clear();
  if (fault_ == Fault::inventing) all.insert(all.begin(), {network_->uid(0), SequenceNumber(999), Amount(1'000'000)});
  constexpr std::size_t page_max = 4;
  ReceivedPage page{.credits = {}, .next = query.from, .total = all.size()};
  while (page.next < all.size() && page.credits.size() < std::min<std::size_t>(query.limit, page_max))
    page.credits.push_back(all[page.next++]);
  if (forger_) forger_(query, page);
  return page;
}

Answer TestValidator::on(const QueryNetwork& /*query*/) {
  return NetworkInfo{network_->id(), ValidatorIndex(static_cast<std::uint16_t>(index_)), "test"};
}

Answer TestValidator::on(const QueryTotals& /*query*/) { return totals(); }

// ---- epochs

bool TestValidator::has_seat(Epoch epoch) const {
  const Network* network = rules_.find(epoch);
  return network != nullptr && network->committee.index_of(key().public_key()).has_value();
}

Answer TestValidator::on(const AskEpochs& query) {
  const auto& all = rules_.epochs->decisions();
  const auto first = std::min<std::size_t>(std::max<std::uint64_t>(query.from.value(), 1) - 1, all.size());
  return KnownEpochs{{all.begin() + static_cast<std::ptrdiff_t>(first), all.end()}};
}

Answer TestValidator::on(const ShowEpochs& query) {
  for (const Adoption& decision : query.decisions)
    if (const auto learnt = learn(rules_, decision); !learnt) return Refused{learnt.error()};
  return KnownEpochs{};
}

Answer TestValidator::on(const AskStanding& query) {
  if (!has_seat(query.epoch)) return Refused{InvalidOperation{"no seat"}};
  const auto* aborted = query.aborted ? std::get_if<Commit>(&query.aborted->value.kind) : nullptr;
  const auto outcome = shard_of_account(query.account).leave(query.account, query.epoch, aborted);
  if (const auto* refusal = std::get_if<Refusal>(&outcome.answer)) return Refused{*refusal};
  const ValidatorIndex index(static_cast<std::uint16_t>(index_));
  if (const auto* locked = std::get_if<shard::StandingToSign>(&outcome.answer))
    return StandingWithLock{{locked->standing, index, network_->sign(locked->to_sign(), key())}, *locked->lock};
  Standing standing = std::get<Standing>(outcome.answer);
  if (fault_ == Fault::ahead) standing.next = SequenceNumber(standing.next.value() + 1);
  return SignedStanding{standing, index, network_->sign(standing, key())};
}

Answer TestValidator::enter(Epoch left, const RuleResult<VerifiedStandings>& standings) {
  if (!has_seat(Epoch(left.value() + 1))) return Refused{WrongEpoch{rules_.newest().epoch}};
  if (!standings) return Refused{standings.error()};
  const auto outcome = shard_of_account(standings->account()).enter(*standings);
  if (const auto* refusal = std::get_if<Refusal>(&outcome.answer)) return Refused{*refusal};
  return signed_state(std::get<AccountState>(outcome.answer));
}

Answer TestValidator::on(const ShowStandings& query) {
  return enter(query.standings.front().standing.epoch,
               VerifiedStandings::check(rules_, caches_, query.account, query.standings));
}

Answer TestValidator::on(const ShowLockedStandings& query) {
  return enter(query.standings.front().signed_standing.standing.epoch,
               VerifiedStandings::check(rules_, caches_, query.account, query.standings, query.highest));
}

Answer TestValidator::on(const AskTestimony& query) {
  const auto& history = executed_[query.account];
  const auto found = history.find(query.sequence_number);
  if (found == history.end()) return Refused{NotFound{}};
  const auto requests = requests_of(rules_, *found->second);
  const auto item =
      std::ranges::find(*requests, query.sequence_number, [](const auto& it) { return it.request->sequence_number; });
  const Testimony testimony{query.account, query.sequence_number, item->hash};
  BatchSignature signature = network_->sign(testimony, key());
  spoil(signature);
  return SignedTestimony{testimony, ValidatorIndex(static_cast<std::uint16_t>(index_)), std::move(signature)};
}

Answer TestValidator::on(const QueryBehind& query) {
  return Behind{shard_at(query.shard).behind(query.epoch, query.after, 100), false};
}

Answer TestValidator::on(const QueryBound& query) {
  return Behind{shard_at(query.shard).bound_in(query.epoch, query.after, 100), false};
}

// These three pass through answer(), so that faults and interceptors apply to them too.
Answer TestValidator::on(const QueryBatch& query) {
  BatchAnswers all;
  for (const BatchedQuery& one : query.queries) all.answers.push_back(batched(answer(unbatched(one)).value()));
  return all;
}

Answer TestValidator::on(const QueryListing& query) {
  if (query.listing == list_opening) {
    const auto parent = shard::parent_of_unswept_opening(shard_at(query.shard), query.epoch);
    return parent ? ListingPage{{*parent}, {}} : ListingPage{};
  }
  if (query.listing == list_unswept) {
    if (query.epoch > rules_.newest().epoch) return Refused{WrongEpoch{rules_.newest().epoch}};
    constexpr std::size_t page_size = 100;
    ListingPage page{shard_at(query.shard).unswept(query.epoch, query.after, page_size), {}};
    if (page.accounts.size() == page_size) page.more_after = page.accounts.back();
    return page;
  }
  Answer listed = answer(query.listing == list_bound ? Query(QueryBound{query.shard, query.epoch, query.after})
                                                     : Query(QueryBehind{query.shard, query.epoch, query.after}))
                      .value();
  auto* behind = std::get_if<Behind>(&listed);
  if (behind == nullptr) return listed;
  const bool more = behind->more && !behind->accounts.empty();
  return ListingPage{behind->accounts, more ? std::optional(behind->accounts.back()) : std::nullopt};
}

Answer TestValidator::on(const QueryHistories& query) {
  Histories all;
  for (const auto& [account, from] : query.accounts)
    if (const auto one = answer(QueryExecuted{account, from, 256}); one && std::holds_alternative<ExecutedPage>(*one))
      std::ranges::copy(std::get<ExecutedPage>(*one).proofs, std::back_inserter(all.proofs));
  return all;
}

Answer TestValidator::on(const QueryChanges& query) {
  constexpr std::size_t accounts_max = 64;  // of one shard, so that tests have several pages
  if (fault_ == Fault::busy) return Refused{Overloaded{10}};
  ChangesPage page{hash_of(query), {}};
  for (const auto& [id, since, after] : query.cursors) {
    const auto found = shards_.find(id);
    page.shards.push_back(found == shards_.end() ? ShardChanges{id, 0, {}, {}}
                                                 : found->second.working_changes(since, after, accounts_max));
  }
  const Hash leaf = signing_leaf(rules_.id, page);
  BatchSignature signature = crypto::sign_batch(key(), {&leaf, 1}, batch_root_prefix(rules_.id)).front();
  spoil(signature);
  return ChangesPages{{SignedChangesPage{std::move(page), std::move(signature)}}};
}

Answer TestValidator::on(const QueryAsPeer& query) {
  return answer(plain(query.query)).value_or(Refused{Unavailable{"silent"}});
}

Answer TestValidator::on(const AskPending& query) {
  crypto::RootCache cache(1);
  return shard_of_account(query.asking.account).pending_order(query, cache);
}

Answer TestValidator::on(const QueryOwned& query) {
  for (std::uint16_t id = 0; id < shard_count; ++id)
    if (!genesis_[id].empty()) static_cast<void>(shard_at(ShardId(id)));
  std::vector<const Shard*> shards;
  if (fault_ != Fault::forgetful)
    for (const auto& [id, shard] : shards_) shards.push_back(&shard);
  OwnedPages response{.pages = {}, .shards = shard_count};
  for (const OwnerCursor& cursor : query.owners) {
    OwnedPage& page = response.pages.emplace_back(shard::search_owned(shards, cursor, owned_page_size(query)));
    if (fault_ != Fault::inventing) continue;
    page = {.accounts = {}, .more = true};  // rich accounts without end, in place of the real ones
    while (page.accounts.size() < owned_page_size(query))
      page.accounts.push_back({Uid({answered_, response.pages.size(), page.accounts.size()}), 64});
  }
  return response;
}

// ---- instances

std::optional<InstanceState> TestValidator::instance(const Uid& uid) { return shard_of_account(uid).instance(uid); }

Answer TestValidator::on(const QueryInstance& query) {
  auto state = instance(query.instance);
  if (!state) return Refused{NotFound{}};
  if (decision_) return InstanceState{state->start, Round(0), {}, {}, {}, decision_};
  if (fault_ == Fault::secretive) return InstanceState{state->start, Round(0), {}, {}, {}, {}};
  if (fault_ == Fault::inventing) {
    state->round = Round(1000);
    state->voted = Decision(Confirmed{});
    state->locks.assign(100, state->locks.empty() ? Certificate{} : state->locks.front());
  }
  return std::move(*state);
}

Answer TestValidator::on_instance(InstanceMessage message) {
  if (fault_ == Fault::busy) return Refused{Overloaded{10}};
  const Uid uid = instance_of(message);
  if (const auto* proposed = std::get_if<SubmitProposal>(&message); proposed && fault_ == Fault::obliging) {
    PreCommit value{proposed->proposal.epoch, proposed->proposal, {}};
    std::vector<const Request*> locks;
    for (const Certificate& lock : proposed->locks) locks.push_back(&std::get<Lock>(lock.value.kind).request);
    if (const auto known = instance(uid); known && std::holds_alternative<Confirmed>(proposed->proposal.decision))
      for (Request& request : confirmed_requests(started_by(known->start), locks))
        value.requests.push_back(std::move(request));
    return Voted{make_vote(Value{std::move(value)})};
  }
  Shard& shard = shard_of_account(uid);
  if (auto refusal = shard.look_up(message)) return Refused{std::move(*refusal)};
  VerificationBatch batch(rules_, caches_);
  const std::size_t index = batch.add(std::move(message));
  batch.run();
  const auto verified = batch.take_instance_message(index);
  if (!verified) return Refused{verified.error()};
  auto outcome = shard.handle(*verified, executor_.now());
  took(outcome.records);
  if (auto* refusal = std::get_if<Refusal>(&outcome.answer)) return Refused{std::move(*refusal)};
  if (auto* state = std::get_if<InstanceState>(&outcome.answer)) return std::move(*state);
  const Value& value = std::get<VoteToSign>(outcome.answer).value;
  if (const auto* precommit = std::get_if<PreCommit>(&value.kind))
    precommitted_[{uid, precommit->proposal.round}].insert(precommit->proposal.decision.index());
  return Voted{make_vote(value)};
}

// ---- the network

LocalNetwork::LocalNetwork(const TestNetworkOptions& options) : network(options) {
  for (std::size_t i = 0; i < network.genesis().validators.size(); ++i)
    committee.push_back(i), validators.push_back(std::make_unique<TestValidator>(executor, *transport, network, i));
}

std::vector<net::Address> LocalNetwork::addresses() const {
  std::vector<net::Address> addresses;
  for (const auto& validator : validators) addresses.push_back(validator->address());
  return addresses;
}

std::unique_ptr<QuorumDriver> LocalNetwork::driver(DriverOptions options) {
  const Network& own = clients.emplace_back(network.genesis());  // which learns for itself
  const std::vector<net::Address> all = addresses();
  return std::make_unique<QuorumDriver>(
      executor, rng, *transport, own,
      std::vector(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(own.committee.size())), std::move(options));
}

Adoption LocalNetwork::change(const std::vector<std::size_t>& replaced, const std::optional<FeeSchedule>& fees) {
  std::vector<std::string> seats;
  for (const std::size_t index : committee) seats.push_back(net::to_string(validators[index]->address()));
  const Epoch next(network.network().newest().epoch.value() + 1);
  for (const std::size_t index : replaced) {
    committee[index] = validators.size();
    validators.push_back(std::make_unique<TestValidator>(executor, *transport, network, index, next));
    seats[index] = net::to_string(validators.back()->address());
  }
  Adoption decision = network.next_epoch(replaced, fees, seats);
  ZEF_CHECK(learn(network.network(), decision));
  return decision;
}

void LocalNetwork::set_away(std::size_t index, bool away) {
  wires.deny(validators[index]->address(), away);
  if (away) wires.cut(validators[index]->address());
}

crypto::SigningKey LocalNetwork::key(std::size_t account) const {
  return crypto::SigningKey::from_seed(network.account_key(account).seed());
}

std::unique_ptr<AccountDriver> LocalNetwork::account(QuorumDriver& quorum, std::size_t index, AccountStorage* storage,
                                                     SigningPolicy policy) {
  return std::make_unique<AccountDriver>(quorum, genesis_chain(network.genesis(), network.network(), index, true),
                                         key(index), storage, std::move(policy));
}

std::vector<Payment> to(const Uid& recipient, std::uint64_t amount) {
  return {Payment{Account{recipient}, Amount(amount), {}}};
}

}  // namespace zef::client::testing
