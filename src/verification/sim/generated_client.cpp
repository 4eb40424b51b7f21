#include "sim/generated_client.h"

#include <algorithm>

#include "protocol/instance_rules.h"
#include "protocol/votes.h"

namespace zef::sim {

using namespace protocol;
using std::chrono::milliseconds;

namespace {

constexpr std::size_t flows_of_queries = 6;
constexpr std::uint64_t queries_of_a_burst = 80;
constexpr std::uint64_t chance_between_bursts = 60'000;  // of each flow, every 200 ms: two queries per second in all
constexpr std::uint64_t follow_up_chance = 950'000;

// Kinds that get signatures from validators, or hand them in, lead furthest. Every other kind has the weight 1.
std::uint64_t weight_of_kind(const Shape* kind) {
  if (kind == &shape_of<SubmitOrder>()) return 25;
  if (kind == &shape_of<SubmitAttempt>()) return 15;
  return kind == &shape_of<SubmitProof>() || kind == &shape_of<AskStanding>() ? 10 : 1;
}

}  // namespace

GeneratedClient::GeneratedClient(World world, const Keyring& keys, const std::vector<Uid>& accounts, SimRng rng)
    : world_(world),
      rng_(rng),
      key_(*keys.owner),
      generator_(rules(), world.pool, keys, rng_.fork()),
      process_(world.schedule.make_process()),
      client_(process_, world.network, world.validators),
      archive_(rules(), {}, rng_.fork()),
      pauses_(rng_.chance(300'000)),
      burst_left_(queries_of_a_burst) {
  for (const Uid& account : accounts) generator_.accounts()[account].head.bytes = rules().id.bytes;
}
GeneratedClient::~GeneratedClient() { process_.kill(); }

void GeneratedClient::start() {
  for (std::size_t i = 0; i < flows_of_queries; ++i) scope_.spawn(live());
}

std::uint64_t GeneratedClient::phase() const { return rules().newest().epoch.value() + world_.workload.swept.value(); }

Task<void> GeneratedClient::live() {
  while (true) {
    co_await sleep_for(process_, rng_.between(milliseconds(1), milliseconds(burst_left_ > 0 ? 100 : 400)));
    if (std::exchange(phase_, phase()) != phase()) burst_left_ = queries_of_a_burst;
    if (burst_left_ == 0) {
      if (!pauses_ && rng_.chance(chance_between_bursts)) co_await act();
      continue;
    }
    --burst_left_;
    ++acting_;
    co_await act();
    --acting_;
  }
}

const Shape& GeneratedClient::some_kind() {
  std::vector<const Shape*> kinds;
  for (const Shape::Field& kind : shape_of<Query>().fields)
    kinds.insert(kinds.end(), weight_of_kind(kind.shape), kind.shape);
  return *rng_.one_of(kinds);
}

Task<void> GeneratedClient::act() {
  const Shape& kind = some_kind();
  const bool signs = &kind == &shape_of<SubmitOrder>() || &kind == &shape_of<SubmitAttempt>();
  const Uid subject = generator_.some_subject(signs ? 950'000 : 500'000);
  if (signs && generator_.accounts().contains(subject)) co_await look_up(subject);
  const Bytes made = generator_.make(kind, subject);
  Bytes bytes = join(shape_of<Query>(), {{"", &kind, made}});
  Agenda agenda;
  for (std::size_t step = 0; step == 0 || rng_.chance(follow_up_chance); ++step) {
    auto query = codec::decode<Query>(bytes);
    ZEF_CHECK(query);
    if (const auto* shown = std::get_if<SubmitProof>(&*query); shown && step == 0)
      world_.workload.receipts.push_back(shown->proof);
    if (const auto* attempt = std::get_if<SubmitAttempt>(&*query)) archive_.add(attempt->order);
    const Uid about = subject_of(shape_of<Query>(), bytes).value_or(subject);
    world_.journal.event("the generated client sends a query of kind {} about account {} ", query->index(),
                         about.text());
    world_.journal.count("generated queries");
    const Answers answers = co_await client_.ask(std::move(*query), audience());
    follow(about, answers, agenda);
    if (agenda.empty()) break;
    bytes = codec::encode(agenda.front());
    agenda.pop_front();
    if (rng_.chance(80'000)) bytes = generator_.change(shape_of<Query>(), bytes, subject, rng_);
  }
}

Task<void> GeneratedClient::look_up(Uid account) {
  const std::vector<std::size_t> members = world_.committees.members(rules().newest().epoch);
  std::vector<std::size_t> asked{rng_.one_of(members)};
  for (const auto& [validator, answer] : co_await client_.ask(QueryAccount{account, {}}, std::move(asked)))
    if (const auto* reported = std::get_if<SignedAccountState>(&answer);
        reported && reported->state.owner == key_.public_key())
      generator_.accounts()[account] = reported->state;
}

std::vector<std::size_t> GeneratedClient::audience() {
  std::vector<std::size_t> validators = world_.committees.recent();
  if (rng_.chance(150'000)) std::erase_if(validators, [this](std::size_t) { return rng_.chance(400'000); });
  return validators;
}

// ---- following through

void GeneratedClient::follow(const Uid& subject, const Answers& answers, Agenda& agenda) {
  std::vector<Value> values;
  std::optional<Epoch> left;
  std::vector<const Refusal*> refusals;
  for (const auto& [validator, answer] : answers) {
    if (const auto* voted = std::get_if<Voted>(&answer); voted && verify_vote(rules(), caches_, voted->vote)) {
      follow_vote(voted->vote);
      if (std::ranges::count(values, voted->vote.value) == 0) values.push_back(voted->vote.value);
    }
    if (const auto* standing = std::get_if<SignedStanding>(&answer)) left = standing->standing.epoch;
    if (const auto* locked = std::get_if<StandingWithLock>(&answer)) left = locked->signed_standing.standing.epoch;
    if (const auto* refused = std::get_if<Refused>(&answer)) refusals.push_back(&refused->why);
  }
  for (const Value& value : values) {
    const auto& votes = votes_[codec::encode(value)];
    const Committee& committee = rules().in(epoch_of(value)).committee;
    unsigned __int128 weight = 0;
    for (const auto& [seat, signature] : votes) weight += committee.find(seat)->weight;
    if (weight < committee.quorum()) continue;
    world_.journal.count("generated certificates");
    const auto chosen = some_signers(votes, committee, rng_);
    use(Certificate{value, {chosen.begin(), chosen.end()}}, agenda);
  }
  for (Query& possible : archive_.learn(answers))
    if (std::holds_alternative<SubmitRelease>(possible) && rng_.chance(900'000)) agenda.push_front(std::move(possible));
  for (std::uint64_t count = rng_.between(0, 2); count > 0 && left; --count)
    if (auto shown = some_standings(rules(), *left, answers, rng_)) agenda.push_back(std::move(*shown));
  if (agenda.empty() && !refusals.empty()) follow_refusal(subject, *rng_.one_of(refusals), agenda);
}

void GeneratedClient::follow_vote(const Vote& vote) {
  votes_[codec::encode(vote.value)].emplace(vote.validator, vote.signature);
}

void GeneratedClient::follow_refusal(const Uid& subject, const Refusal& refusal, Agenda& agenda) {
  if (!generator_.accounts().contains(subject) || rng_.chance(300'000)) return;
  if (std::holds_alternative<AccountClosed>(refusal)) generator_.accounts().erase(subject);
  if (const auto* pending = std::get_if<PreviousRequestPending>(&refusal))
    agenda.emplace_back(order_of(pending->pending));
  if (auto replay = std::holds_alternative<Contended>(refusal) ? archive_.some_replay(subject) : std::nullopt)
    agenda.push_back(std::move(*replay));
  if (const Epoch newest = rules().newest().epoch; std::holds_alternative<WrongEpoch>(refusal) && newest > first_epoch)
    agenda.emplace_back(AskStanding{subject, Epoch(newest.value() - 1), {}});
  if (const auto* number = std::get_if<UnexpectedSequenceNumber>(&refusal))
    if (const auto proof = released_.find({subject, number->expected}); proof != released_.end())
      agenda.emplace_back(SubmitProof{proof->second});
}

void GeneratedClient::use(Certificate certificate, Agenda& agenda) {
  const Uid subject = *subject_of(shape_of<Value>(), codec::encode(certificate.value));
  const Request* request = request_in(certificate.value);
  Query next = SubmitInstanceCertificate{subject, certificate, {}};
  const Proof proof{subject, {}, certificate, {}};
  const bool locks = std::holds_alternative<Lock>(certificate.value.kind);
  if (locks) {
    next = ShowLocks{std::get<LockInto>(request->operation).instance, {certificate}, {}};
  } else if (request) {
    next = SubmitProof{proof};
    use(*request, proof, agenda);
  }
  if (rng_.chance(200'000)) {
    world_.journal.count("generated certificates withheld");
    if (rng_.chance(500'000)) world_.pool.add_query(codec::encode(next));  // chance may release it later
    return;
  }
  if (request && !locks) released_.emplace(std::pair(subject, request->sequence_number), proof);
  agenda.push_front(std::move(next));
}

// What a certified request makes possible.
void GeneratedClient::use(const Request& request, const Proof& proof, Agenda& agenda) {
  auto& accounts = generator_.accounts();
  if (const auto own = accounts.find(request.account); own != accounts.end()) {
    own->second.next = SequenceNumber(request.sequence_number.value() + 1);
    own->second.head = hash_of(rules().id, request);
  }
  if (const auto* open = std::get_if<OpenAccount>(&request.operation); open && open->new_owner == key_.public_key())
    accounts.try_emplace(open->new_id, AccountState{.head = hash_of(rules().id, request)});
  const auto* start = std::get_if<StartInstance>(&request.operation);
  if (start == nullptr) return;
  for (const Participant& participant : start->accounts) {
    const auto own = accounts.find(participant.account);
    if (own == accounts.end() || own->second.next != participant.sequence_number || rng_.chance(300'000)) continue;
    SubmitOrder lock = order_of(
        {request.epoch, own->first, own->second.next, own->second.head, LockInto{start->new_id, key_.public_key()}});
    lock.order.proof = proof;
    agenda.emplace_back(std::move(lock));
  }
}

SubmitOrder GeneratedClient::order_of(const Request& request) const {
  return {{request, key_.public_key(), sign_value(rules().id, key_, request), {}}};
}

}  // namespace zef::sim
