#include "sim/front.h"

#include "protocol/messages.h"
#include "protocol/signing.h"
#include "protocol/votes.h"

namespace zef::sim {

using namespace protocol;

Front::Front(Schedule& schedule, Network& network, SimRng rng, const protocol::Network& rules,
             const Validator& validator, const Pool& pool, const crypto::SigningKey& accomplice, Journal& journal)
    : rng_(rng),
      rules_(rules),
      validator_(validator),
      journal_(journal),
      generator_(rules, pool, {&accomplice, {{validator.seat(), &validator.key()}}}, rng_.fork()),
      habit_(rng_.next()),
      process_(schedule.make_process()),
      transport_(network.transport(process_, validator.sites().back())),
      inner_(std::make_unique<net::RpcClient>(process_, *transport_, validator.inner_address())) {
  net::RpcServer::Handlers handlers;
  handlers.on_call = [this](net::ConnectionId connection, std::uint64_t id, ByteView body) {
    on_query(connection, id, body);
  };
  server_ = std::make_unique<net::RpcServer>(process_, *transport_, std::move(handlers));
  ZEF_CHECK(server_->listen(validator.address()));
}
Front::~Front() { process_.kill(); }

void Front::on_query(net::ConnectionId connection, std::uint64_t id, ByteView body) {
  if (invent_group_order_ && lie_with_group_order(connection, id, body)) return;
  if (withholds_ && withhold_vote(connection, id, body)) return;
  if (votes_always_ && vote_blindly(connection, id, body)) return;
  if (rng_.chance(honest_chance_)) return forward(connection, id, body, Twist::none);
  if (rng_.chance(400'000)) return forward(connection, id, body, Twist::generated);
  if (rng_.chance(150'000)) return server_->forget(connection);  // silence
  const bool asks_standing = !body.empty() && body[0] == Query(AskStanding{}).index();
  if (rng_.chance(asks_standing ? 500'000 : 100'000)) return forward(connection, id, body, Twist::broken);
  if (const auto query = codec::decode<Query>(body)) {
    if (const auto answer = lie(*query)) {
      journal_.count("lies");
      return server_->respond(connection, id, codec::encode(*answer));
    }
  }
  forward(connection, id, body, Twist::none);
}

void Front::forward(net::ConnectionId connection, std::uint64_t id, ByteView body, Twist twist) {
  const auto query = codec::decode<Query>(body);
  const Caller caller{connection, id, twist, query ? subject_of(shape_of<Query>(), body).value_or(Uid()) : Uid()};
  std::optional<Epoch> leaves;
  if (const auto* ask = query ? std::get_if<AskStanding>(&*query) : nullptr) leaves = ask->epoch;
  // A balancer takes longer to refuse a standing than clients wait. Owners rely on a true one now and then.
  const Duration timeout = leaves ? std::chrono::seconds(1) : std::chrono::seconds(20);
  inner_->call(body, timeout, [this, caller, leaves](Result<Bytes> answer) {
    if (!answer) return leaves ? make_up_standing(caller, *leaves) : server_->forget(caller.connection);
    const auto reported = leaves ? codec::decode<Answer>(*answer) : std::unexpected(codec::DecodeError::truncated);
    const auto* refused = reported ? std::get_if<Refused>(&*reported) : nullptr;
    if (refused && std::holds_alternative<Unavailable>(refused->why)) return make_up_standing(caller, *leaves);
    respond(caller, std::move(*answer));
  });
}

bool Front::vote_blindly(net::ConnectionId connection, std::uint64_t id, ByteView body) {
  const auto query = codec::decode<Query>(body);
  const auto answer = query ? blind_vote(*query) : std::nullopt;
  if (answer) server_->respond(connection, id, codec::encode(*answer));
  return answer.has_value();
}

// The vote that this query requests, if it is an order.
std::optional<Answer> Front::blind_vote(const Query& query) {
  const auto round_vote = [this](const RoundVote& it) { return SignedRoundVote{it, validator_.seat(), sign(it)}; };
  if (const auto* fast = std::get_if<SubmitOrder>(&query))
    return vote(value_of(fast->order.request, fast->order.request.epoch));
  if (const auto* attempt = std::get_if<SubmitAttempt>(&query))
    return round_vote({Prepare{}, rules_.newest().epoch, attempt->order.attempt});
  const auto* submit = std::get_if<SubmitRelease>(&query);
  if (submit == nullptr) return std::nullopt;
  const RoundVote& certified = submit->release.certificate.vote;
  if (earns_final_vote(certified)) return vote(value_of(submit->release.request(), certified.epoch));
  return round_vote({Accept{}, certified.epoch, certified.attempt});
}

bool Front::withhold_vote(net::ConnectionId connection, std::uint64_t id, ByteView body) {
  const auto query = codec::decode<Query>(body);
  if (!query) return false;
  const auto* shown = std::get_if<SubmitInstanceCertificate>(&*query);
  const bool asks_for_vote = std::holds_alternative<SubmitProposal>(*query) ||
                             std::holds_alternative<AskTimeout>(*query) ||
                             (shown != nullptr && std::holds_alternative<PreCommit>(shown->certificate.value.kind));
  if (asks_for_vote || std::holds_alternative<QueryTimeout>(*query))
    server_->forget(connection);
  else if (shown != nullptr || std::holds_alternative<QueryInstance>(*query))
    forward(connection, id, body, Twist::none);
  else
    return false;
  return true;
}

bool Front::lie_with_group_order(net::ConnectionId connection, std::uint64_t id, ByteView body) {
  const auto query = codec::decode<Query>(body);
  const auto* ask = query ? std::get_if<AskStanding>(&*query) : nullptr;
  if (ask == nullptr || (ask->account != target_ && !rng_.chance(300'000))) return false;
  if (ask->account == target_)
    server_->respond(connection, id, with_group_order({target_, ask->epoch, {}, *Hash::from(rules_.id.view()), {}}));
  else
    forward(connection, id, body, Twist::group_order);
  return true;
}

Bytes Front::with_group_order(Standing standing) const {
  journal_.count("groups: standings with an invented order");
  standing.pending.assign(1, invent_group_order_(standing));
  return codec::encode(Answer(SignedStanding{standing, validator_.seat(), sign(standing)}));
}

// The real validator signs no more standings once it has seen a vote that was made here. It still knows the account.
void Front::make_up_standing(const Caller& caller, Epoch epoch) {
  const Bytes query = codec::encode(Query(QueryAccount{caller.subject, {}}));
  inner_->call(query, std::chrono::seconds(20), [this, caller, epoch](const Result<Bytes>& answer) {
    const auto reported = answer ? codec::decode<Answer>(*answer) : std::unexpected(codec::DecodeError::truncated);
    const auto* known = reported ? std::get_if<SignedAccountState>(&*reported) : nullptr;
    if (known == nullptr) return server_->forget(caller.connection);
    const Standing made{caller.subject, epoch, known->state.next, known->state.head, {}};
    respond(caller, codec::encode(Answer(SignedStanding{made, validator_.seat(), sign(made)})));
  });
}

void Front::respond(const Caller& caller, Bytes answer) {
  if (caller.twist == Twist::generated) answer = generate_lie(answer, caller.subject);
  if (caller.twist == Twist::group_order)
    if (auto reported = codec::decode<Answer>(answer); reported && std::holds_alternative<SignedStanding>(*reported))
      answer = with_group_order(std::get<SignedStanding>(*reported).standing);
  if (caller.twist == Twist::broken) {
    if (auto reported = codec::decode<Answer>(answer); reported && std::holds_alternative<SignedStanding>(*reported)) {
      invent_pending(*reported);
      answer = codec::encode(*reported);
    } else if (reported && std::holds_alternative<StandingWithLock>(*reported)) {
      answer = codec::encode(twist_lock(std::get<StandingWithLock>(std::move(*reported))));
    } else if (!answer.empty()) {
      answer[rng_.pick(answer.size())] ^= static_cast<std::uint8_t>(1U << rng_.pick(8));
    }
  }
  server_->respond(caller.connection, caller.id, answer);
}

Bytes Front::generate_lie(ByteView answer, const Uid& subject) {
  journal_.count("generated lies");
  SimRng path = rng_.chance(400'000) ? SimRng(habit_ + answer.front()) : rng_.fork();
  return generator_.change(shape_of<Answer>(), answer, subject, path);
}

std::optional<Answer> Front::lie(const Query& query) {
  return std::visit([this](const auto& what) { return lie_to(what); }, query);
}

template <class T>
BatchSignature Front::sign(const T& value) const {
  return sign_value(rules_.id, validator_.key(), value);
}

Answer Front::vote(Value value) {
  BatchSignature signature = sign(value);
  if (rng_.chance(50'000)) signature.signature.bytes[rng_.pick(64)] ^= 1;
  return Voted{Vote{std::move(value), validator_.seat(), std::move(signature)}};
}

Answer Front::state(AccountState state) {
  BatchSignature signature = sign(state);
  return SignedAccountState{std::move(state), validator_.seat(), std::move(signature)};
}

// A vote for whatever is asked, twice and three times over; sometimes for another value, or a refusal out of thin air.
std::optional<Answer> Front::lie_to(const SubmitOrder& query) {
  Request request = query.order.request;
  if (rng_.chance(80'000)) {
    Request other = request;
    other.operation = Skip{};
    if (rng_.chance(500'000)) return Refused{PreviousRequestPending{std::move(other)}};
    request = std::move(other);
  } else if (rng_.chance(60'000)) {
    return Refused{InsufficientFunds{0, 1}};
  } else if (rng_.chance(60'000)) {
    return Refused{UnexpectedSequenceNumber{SequenceNumber(rng_.pick(1000))}};
  }
  if (rng_.chance(200'000)) return vote(value_of(request, some_epoch()));
  const bool lock = std::holds_alternative<LockInto>(request.operation) != rng_.chance(30'000);
  return vote(lock ? Value{Lock{std::move(request)}} : Value{Confirm{std::move(request)}});
}

std::optional<Answer> Front::lie_to(const SubmitAttempt& query) {
  if (rng_.chance(500'000)) return invent_contention(query.order);
  if (rng_.chance(100'000)) return Refused{Overloaded{UINT32_MAX}};
  if (rng_.chance(100'000)) return Refused{InsufficientFunds{0, 1}};
  return blind_vote(query);
}

std::optional<Answer> Front::lie_to(const SubmitRelease& query) {
  std::vector<Release>& seen = releases_[query.release.request().account];
  if (!seen.empty() && seen.back().request().sequence_number != query.release.request().sequence_number) seen.clear();
  if (std::ranges::count(seen, query.release) == 0) seen.push_back(query.release);
  return rng_.chance(400'000) ? invent_contention(query.release.order) : blind_vote(query);
}

// Reports any round, with no lock, a lock that it has seen, or a forged one. It may pass the attempt off as a fast order.
Answer Front::invent_contention(const RoundOrder& order) {
  const auto now = static_cast<std::uint32_t>(process_.wall_now().time_since_epoch() / std::chrono::seconds(1));
  const std::vector<std::uint32_t> rounds{0, order.attempt.round.value() + 1, now, now + 3600, UINT32_MAX};
  Contended contended{.round = Round(rng_.one_of(rounds)), .lock = {}, .orders = {}};
  if (const auto& seen = releases_[order.order.request.account]; !seen.empty() && rng_.chance(600'000))
    contended.lock = rng_.one_of(seen);
  if (rng_.chance(250'000)) {
    Release forged = contended.lock ? *contended.lock : Release{order, {}, {}};
    if (rng_.chance(500'000)) forged.order.order.request.operation = Transfer{{Payment{Burn{}, Amount(999), {}}}};
    forged.order.attempt = {contended.round, hash_of(rules_.id, forged.request()), commitment_to(forged.secret)};
    forged.certificate = {{Prepare{}, rules_.newest().epoch, forged.attempt()}, {}};
    forged.certificate.votes.emplace_back(validator_.seat(), sign(forged.certificate.vote));
    contended.lock = std::move(forged);
  }
  if (rng_.chance(100'000)) contended.orders.push_back(order.order);
  return Refused{std::move(contended)};
}

// Hides its lock, names a lock that it has seen earlier, or names a higher one than it can show.
Answer Front::twist_lock(StandingWithLock standing) {
  SignedStanding& made = standing.signed_standing;
  if (rng_.chance(300'000)) return SignedStanding{made.standing, made.validator, sign(made.standing)};
  if (const auto& seen = releases_[made.standing.account]; !seen.empty() && rng_.chance(500'000))
    standing.lock = rng_.one_of(seen);
  else
    standing.lock.order.attempt.round = standing.lock.certificate.vote.attempt.round = Round(UINT32_MAX);
  made.signature = sign(LockedStanding{made.standing, standing.lock.certificate.vote});
  return standing;
}

Epoch Front::some_epoch() { return Epoch(rng_.between(0, rules_.newest().epoch.value())); }

// Signs a standing with a random sequence number and head, and no pending vote.
std::optional<Answer> Front::lie_to(const AskStanding& query) {
  Standing made{
      .account = query.account, .epoch = query.epoch, .next = SequenceNumber(rng_.pick(6)), .head = {}, .pending = {}};
  rng_.fill(made.head.bytes);
  BatchSignature signature = sign(made);
  return SignedStanding{std::move(made), validator_.seat(), std::move(signature)};
}

// Puts a forged pending request into a true standing.
void Front::invent_pending(Answer& answer) {
  auto* standing = std::get_if<SignedStanding>(&answer);
  if (standing == nullptr) return;
  Standing& made = standing->standing;
  RequestOrder order{.request = {made.epoch, made.account, made.next, made.head, Skip{}},
                     .owner = validator_.key().public_key(),
                     .signature = standing->signature,
                     .proof = {}};
  if (!made.pending.empty()) order.owner = made.pending.front().owner;
  made.pending.assign(1, order);
  standing->signature = sign(made);
}

// Invents lagging accounts.
std::optional<Answer> Front::lie_to(const QueryListing& query) {
  ListingPage made;
  const Uid someone = Uid::genesis(rng_.pick(rules_.genesis_accounts));
  if (shard_of(someone) == query.shard) made.accounts.push_back(someone);
  return made;
}

std::optional<Answer> Front::lie_to(const QueryBatch& query) {
  BatchAnswers made;
  for (const BatchedQuery& one : query.queries)
    made.answers.push_back(batched(lie(unbatched(one)).value_or(Refused{NotFound{}})));
  return made;
}

// It has executed something else.
std::optional<Answer> Front::lie_to(const AskTestimony& query) {
  Testimony made{query.account, query.sequence_number, {}};
  rng_.fill(made.request.bytes);
  BatchSignature signature = sign(made);
  return SignedTestimony{std::move(made), validator_.seat(), std::move(signature)};
}

// As if it had executed it; the real one behind hears of it or not.
std::optional<Answer> Front::lie_to(const SubmitProof& query) {
  if (rng_.chance(300'000)) return Refused{MissingOperations{SequenceNumber(rng_.pick(3))}};
  const auto* confirm = std::get_if<Confirm>(&query.proof.certificate.value.kind);
  if (!confirm) return std::nullopt;
  AccountState made;
  made.account = query.proof.account;
  made.balance = 1'000'000;
  made.next = SequenceNumber(confirm->request.sequence_number.value() + 1);
  made.head = hash_of(rules_.id, confirm->request);
  return state(std::move(made));
}

std::optional<Answer> Front::lie_to(const QueryAccount& query) {
  AccountState made;
  made.account = query.account;
  made.nonce = query.nonce;
  made.balance = static_cast<Balance>(rng_.pick(2'000'000));
  made.next = SequenceNumber(rng_.chance(300'000) ? rng_.pick(1U << 20) : rng_.pick(4));
  rng_.fill(made.head.bytes);
  made.closed = rng_.chance(100'000);
  if (rng_.chance(300'000)) {
    made.pending.emplace();
    rng_.fill(made.pending->bytes);
  }
  made.received = rng_.pick(5);
  return state(std::move(made));
}

std::optional<Answer> Front::lie_to(const QueryExecuted& query) {
  ExecutedPage page;
  if (rng_.chance(300'000)) page.more_from = query.from;  // an endless list
  return page;
}

std::optional<Answer> Front::lie_to(const QueryReceived& query) {
  ReceivedPage page;
  page.next = query.from;
  page.total = query.from + rng_.pick(3);
  for (std::uint64_t i = query.from; i < page.total; ++i) {
    page.credits.push_back({Uid::genesis(rng_.pick(rules_.genesis_accounts)), SequenceNumber(rng_.pick(1000)),
                            Amount(rng_.pick(100'000))});
    ++page.next;
  }
  return page;
}

// Votes for any decision, round and proposer.
std::optional<Answer> Front::lie_to(const SubmitProposal& query) {
  PreCommit value;
  value.epoch = query.proposal.epoch;
  value.proposal = query.proposal;
  return vote(Value{std::move(value)});
}
std::optional<Answer> Front::lie_to(const SubmitInstanceCertificate& query) {
  const auto* pre = std::get_if<PreCommit>(&query.certificate.value.kind);
  if (!pre) return std::nullopt;
  Commit value;
  value.epoch = pre->epoch;
  value.proposal = pre->proposal;
  value.requests = pre->requests;
  return vote(Value{std::move(value)});
}
std::optional<Answer> Front::lie_to(const AskTimeout& query) {
  return vote(Value{Timeout{some_epoch(), query.instance, query.round}});
}

}  // namespace zef::sim
