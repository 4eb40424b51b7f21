#include "sim/witness.h"

#include <algorithm>

#include "net/rpc.h"
#include "protocol/messages.h"
#include "protocol/signing.h"
#include "protocol/verification.h"
#include "protocol/votes.h"

namespace zef::sim {

using namespace protocol;

namespace {

constexpr std::uint64_t other_kinds_one_in = 8;  // reads would otherwise crowd out orders and proofs among the replays

// Without the flow tag, which depends on the key of hash tables.
std::uint64_t request_id_of(ByteView frame) {
  std::uint64_t id = 0;
  for (std::size_t i = 0; i < net::request_id_bytes / 2; ++i) id |= static_cast<std::uint64_t>(frame[i]) << (8 * i);
  return id;
}

const Proof* proof_in(const Query& query) {
  if (const auto* submit = std::get_if<SubmitProof>(&query)) return &submit->proof;
  const auto* testified = std::get_if<SubmitTestified>(&query);
  return testified ? &testified->proof : nullptr;
}

// The account that an order or proof is about.
const Uid* account_of(const Query& query) {
  if (const auto* order = std::get_if<SubmitOrder>(&query)) return &order->order.request.account;
  if (const auto* attempt = std::get_if<SubmitAttempt>(&query)) return &attempt->order.order.request.account;
  if (const auto* release = std::get_if<SubmitRelease>(&query)) return &release->release.request().account;
  const Proof* proof = proof_in(query);
  return proof ? &proof->account : nullptr;
}

template <class... Kinds>
bool is_query_of(ByteView body) {
  static const std::array indexes{Query(std::in_place_type<Kinds>).index()...};
  return std::ranges::count(indexes, body[0]) > 0;
}

template <class Kind>
std::optional<Kind> query_as(const std::shared_ptr<const Bytes>& query) {
  if (!query || !is_query_of<Kind>(*query)) return std::nullopt;
  auto decoded = codec::decode<Query>(*query);
  return decoded ? std::optional(std::get<Kind>(std::move(*decoded))) : std::nullopt;
}

}  // namespace

void Witness::watch(const std::string& host, std::size_t validator, const Chronicle& chronicle) {
  watched_.emplace(host, Watched{validator, &chronicle});
}

void Witness::sent(const Sent& sent) {
  if (sent.frame.size() <= net::request_id_bytes) return;
  const auto found = watched_.find(sent.listening.host);
  if (found == watched_.end()) return;
  const std::uint64_t id = request_id_of(sent.frame);
  const ByteView body = sent.frame.subspan(net::request_id_bytes);
  if (sent.to_listener) {
    const bool is_order_or_proof =
        is_query_of<SubmitOrder, SubmitAttempt, SubmitRelease, SubmitProof, SubmitTestified>(body);
    if (!is_order_or_proof) hears(found->second, body);
    if (!is_order_or_proof && id % other_kinds_one_in != 0) return;
    const auto query = std::make_shared<const Bytes>(to_bytes(body));
    if (is_order_or_proof) asked_[sent.connection][id] = query;
    if (overheard_.size() < overheard_max)
      overheard_.push_back(query);
    else
      overheard_[(id * 0x9e3779b97f4a7c15U + sent.connection) >> 55] = query;
    return;
  }
  std::shared_ptr<const Bytes> query;
  if (const auto connection = asked_.find(sent.connection); connection != asked_.end())
    if (auto node = connection->second.extract(id)) query = std::move(node.mapped());
  answered(found->second, body, query);
}

void Witness::hears(const Watched& watched, ByteView body) {
  const auto query = codec::decode<Query>(body);
  if (!query) return;
  const auto hear = [&](const auto& message) {
    if constexpr (requires { InstanceMessage(message); })
      heard_.try_emplace({watched.validator, instance_of(InstanceMessage(message))}, journal_.now());
  };
  std::visit(hear, *query);
}

void Witness::answered(const Watched& watched, ByteView body, const std::shared_ptr<const Bytes>& query) {
  const auto answer = codec::decode<Answer>(body);
  if (!answer)
    return journal_.violation("I5", fmt::format("validator {}", watched.validator),
                              fmt::format("a worker's answer does not decode: {}: {}", codec::to_string(answer.error()),
                                          to_hex(body.first(std::min<std::size_t>(body.size(), 200)))));
  if (const auto* batch = std::get_if<BatchAnswers>(&*answer)) {
    const auto asked = query ? codec::decode<Query>(*query) : std::unexpected(codec::DecodeError::truncated);
    for (std::size_t i = 0; i < batch->answers.size(); ++i) {
      const Answer one = std::visit([](const auto& it) { return Answer(it); }, batch->answers[i]);
      const auto own =
          asked ? std::make_shared<const Bytes>(codec::encode(unbatched(std::get<QueryBatch>(*asked).queries.at(i))))
                : nullptr;
      answered(watched, codec::encode(one), own);
    }
  }
  const auto note_signature = [&](const auto& it) {
    if constexpr (requires { it.signature.path; }) reveal(watched, it.signature);
    if constexpr (requires { it.vote.signature.path; }) reveal(watched, it.vote.signature);
  };
  std::visit(note_signature, *answer);
  if (const auto* voted = std::get_if<protocol::Voted>(&*answer)) return check_vote(watched, voted->vote, query);
  if (const auto* vote = std::get_if<SignedRoundVote>(&*answer)) return check_round_vote(watched, vote->vote, query);
  if (const auto* state = std::get_if<SignedAccountState>(&*answer)) {
    check_state(watched, state->state);
    if (query) check_acknowledgement(watched, *query);
  }
  if (const auto* refused = std::get_if<Refused>(&*answer)) return check_refusal(watched, refused->why, query);
}

std::size_t Witness::reveal(const Watched& watched, const crypto::BatchSignature& signature) {
  return revealed_.try_emplace({watched.validator, signature.signature}, watched.chronicle->fast_votes()).first->second;
}

void Witness::not_durable(const Watched& watched, const Uid& account, std::string_view what) {
  journal_.violation("I5", account.text(),
                     fmt::format("validator {} lets {} about account {} leave before it is durable", watched.validator,
                                 what, account.text()));
}

void Witness::check_vote(const Watched& watched, const Vote& vote, const std::shared_ptr<const Bytes>& query) {
  const Request* request = request_in(vote.value);
  if (!request) {
    if (const auto* timeout = std::get_if<Timeout>(&vote.value.kind)) check_timeout(watched, *timeout);
    if (const auto* pre = std::get_if<PreCommit>(&vote.value.kind)) {
      const auto [known, added] = precommits_.try_emplace(
          {watched.validator, pre->proposal.instance, pre->proposal.round}, pre->proposal.decision);
      if (!added && known->second != pre->proposal.decision)
        journal_.violation("votes", pre->proposal.instance.text(),
                           fmt::format("validator {} votes for both decisions of instance {} in round {}",
                                       watched.validator, pre->proposal.instance.text(), pre->proposal.round.value()));
      const auto* instance = watched.chronicle->instance(pre->proposal.instance);
      if (!instance || instance->round < pre->proposal.round)
        not_durable(watched, pre->proposal.instance, "a PreCommit vote");
    }
    if (const auto* commit = std::get_if<Commit>(&vote.value.kind)) {
      const auto* instance = watched.chronicle->instance(commit->proposal.instance);
      if (!instance || !instance->lock) not_durable(watched, commit->proposal.instance, "a Commit vote");
    }
    return;
  }
  const Hash hash = hash_of(rules_.id, *request);
  journal_.event("validator {} votes in epoch {} for {:02x}{:02x} (operation {}, epoch {}), number {} of account {}",
                 watched.validator, epoch_of(vote.value).value(), hash.bytes[0], hash.bytes[1],
                 request->operation.index(), request->epoch.value(), request->sequence_number.value(),
                 request->account.text());
  const Epoch epoch = epoch_of(vote.value);
  std::optional<Round> round;
  if (const auto submit = query_as<SubmitRelease>(query)) {
    round = submit->release.attempt().round;
    if (submit->release.request() != *request)
      journal_.violation(
          "P4", request->account.text(),
          fmt::format("validator {} votes for another request than the released one", watched.validator));
    check_lock(watched, submit->release, epoch, true);
  } else {
    if (query && !is_query_of<SubmitOrder>(*query))
      journal_.violation("P4", request->account.text(),
                         fmt::format("validator {} casts a final vote without a release", watched.validator));
    vote_judge_.fast_vote(watched.validator, *request, epoch);
    if (!watched.chronicle->has_vote(request->account, request->sequence_number, hash))
      not_durable(watched, request->account, "a vote");
    if (watched.chronicle->has_fast_vote_since(hash, reveal(watched, vote.signature)))
      not_durable(watched, request->account, "the signature of a vote");
  }
  if (!final_votes_.emplace(watched.validator, epoch, hash).second) return;
  if (on_vote_) on_vote_(watched.validator, *request, epoch);
  if (query) voted_.push_back({watched.validator, query, request->account, request->sequence_number, hash, round});
}

void Witness::check_round_vote(const Watched& watched, const RoundVote& vote,
                               const std::shared_ptr<const Bytes>& query) {
  const bool prepares = std::holds_alternative<Prepare>(vote.kind);
  if (const auto submit = prepares ? query_as<SubmitAttempt>(query) : std::nullopt) {
    const RequestKey key{submit->order.order.request.account, submit->order.order.request.sequence_number};
    if (submit->carried) journal_.count("attempts: prepared with a carried certificate");
    vote_judge_.prepare_vote(watched.validator, *submit, vote, watched.chronicle->entry(key, vote.epoch));
    if (!watched.chronicle->has_prepared(key, vote.attempt)) not_durable(watched, key.account, "a Prepare vote");
    return;
  }
  const auto submit = prepares ? std::nullopt : query_as<SubmitRelease>(query);
  if (submit && submit->release.attempt() == vote.attempt)
    return check_lock(watched, submit->release, vote.epoch, false);
  const std::string validator = fmt::format("validator {}", watched.validator);
  journal_.violation("P4", validator, validator + " casts a round vote that its query does not request");
}

void Witness::check_lock(const Watched& watched, const Release& release, Epoch epoch, bool is_final) {
  const Request& request = release.request();
  vote_judge_.release_vote(watched.validator, release, epoch, is_final);
  if (watched.chronicle->highest_lock({request.account, request.sequence_number}) < release.rank())
    not_durable(watched, request.account, "a vote");
}

// L5: round 0 ends 1 s after the first message about the instance, at the earliest.
void Witness::check_timeout(const Watched& watched, const Timeout& timeout) {
  if (timeout.round != Round(0)) return;
  const auto* instance = watched.chronicle->instance(timeout.instance);
  if (instance && instance->round > Round(0)) return;  // over, by a certificate
  const auto heard = heard_.find({watched.validator, timeout.instance});
  if (heard != heard_.end() && journal_.now() - heard->second >= std::chrono::seconds(1)) return;
  journal_.violation("L5", timeout.instance.text(),
                     fmt::format("validator {} votes for the end of round 0 of instance {} before its time",
                                 watched.validator, timeout.instance.text()));
}

void Witness::check_state(const Watched& watched, const AccountState& state) {
  journal_.event("validator {} says next is {} for account {}", watched.validator, state.next.value(),
                 state.account.text());
  if (state.next.value() > 0) {
    const Hash* durable = watched.chronicle->executed_at(state.account, SequenceNumber(state.next.value() - 1));
    if (!durable || *durable != state.head) not_durable(watched, state.account, "an account's state");
  }
  if (state.pending && !watched.chronicle->has_vote(state.account, state.next, *state.pending) &&
      !watched.chronicle->is_bound(state.account, *state.pending))
    not_durable(watched, state.account, "a pending vote");
}

void Witness::check_acknowledgement(const Watched& watched, ByteView query) {
  const auto asked = codec::decode<Query>(query);
  const Proof* proof = asked ? proof_in(*asked) : nullptr;
  if (proof == nullptr) return;
  const auto is_executed = [&](const ProvenRequests::Item& item) {
    const Hash* executed = watched.chronicle->executed_at(proof->account, item.request->sequence_number);
    return executed != nullptr && *executed == item.hash;
  };
  if (const auto requests = requests_of(rules_, *proof); !requests || !std::ranges::all_of(*requests, is_executed))
    journal_.violation("acknowledged", proof->account.text(),
                       fmt::format("validator {} acknowledges a request of account {} that it has not executed",
                                   watched.validator, proof->account.text()));
}

void Witness::check_refusal(const Watched& watched, const Refusal& refusal, const std::shared_ptr<const Bytes>& query) {
  if (const auto* pending = std::get_if<PreviousRequestPending>(&refusal)) {
    const Request& request = pending->pending;
    const Hash hash = hash_of(rules_.id, request);
    if (!watched.chronicle->has_vote(request.account, request.sequence_number, hash) &&
        !watched.chronicle->is_bound(request.account, hash))
      not_durable(watched, request.account, "a pending request");
    return;
  }
  if (const auto* contended = std::get_if<Contended>(&refusal); contended != nullptr && contended->lock) {
    const Request& request = contended->lock->request();
    if (watched.chronicle->highest_lock({request.account, request.sequence_number}) < contended->lock->rank())
      not_durable(watched, request.account, "a lock");
  }
  if (const auto* unknown = std::get_if<InactiveAccount>(&refusal);
      unknown && watched.chronicle->always_knows(unknown->account))
    journal_.violation(
        "tables", unknown->account.text(),
        fmt::format("validator {} takes the cold account {} for absent", watched.validator, unknown->account.text()));
  std::optional<SequenceNumber> next;
  if (const auto* number = std::get_if<UnexpectedSequenceNumber>(&refusal)) next = number->expected;
  if (const auto* missing = std::get_if<MissingOperations>(&refusal)) next = missing->next;
  if (const auto* closed = std::get_if<AccountClosed>(&refusal)) next = closed->next;
  if (!next || !query) return;
  const auto asked = codec::decode<Query>(*query);
  const Uid* account = asked ? account_of(*asked) : nullptr;
  if (account && watched.chronicle->next_of(*account) < next->value())
    not_durable(watched, *account, "a refusal that knows the account's next number");
}

void Witness::judge_again(const Voted& voted, ByteView body) {
  const auto answer = codec::decode<Answer>(body);
  const auto wrong = [&](std::string what) {
    journal_.violation("I5", voted.account.text(),
                       fmt::format("validator {} voted for request {} of account {} and, asked again, {}",
                                   voted.validator, voted.at.value(), voted.account.text(), what));
  };
  if (!answer) return wrong("answers nonsense");
  if (const auto* again = std::get_if<protocol::Voted>(&*answer)) {
    const Request* request = request_in(again->vote.value);
    if (!request || hash_of(rules_.id, *request) != voted.request) wrong("votes for another one");
    return;
  }
  const auto* refused = std::get_if<Refused>(&*answer);
  if (!refused) return wrong("answers something else");
  const auto is = [&]<class... T>(std::variant<T...>*) { return (std::holds_alternative<T>(refused->why) || ...); };
  // The house is busy, or the account has moved on: then its number is used.
  if (is(static_cast<std::variant<Overloaded, Unavailable, Moved>*>(nullptr))) return;
  if (is(static_cast<std::variant<UnexpectedSequenceNumber, AccountClosed, InvalidOwner, WrongEpoch>*>(nullptr))) {
    for (const auto& [host, watched] : watched_)
      if (watched.validator == voted.validator && watched.chronicle->next_of(voted.account) > voted.at.value()) return;
  }
  // It has left the epoch of that vote, or come into one where another request may have been certified.
  if (is(static_cast<std::variant<WrongEpoch, PreviousRequestPending>*>(nullptr)))
    for (const auto& [host, watched] : watched_)
      if (watched.validator == voted.validator && watched.chronicle->has_left(voted.account)) return;
  // H10: its whole shard has left that epoch.
  if (const auto* epoch = std::get_if<WrongEpoch>(&refused->why); epoch != nullptr && epoch->current > first_epoch)
    for (const auto& [host, watched] : watched_)
      if (watched.validator == voted.validator && watched.chronicle->learned_by(voted.account) >= epoch->current)
        return;
  if (!is_superseded(voted, refused->why)) wrong("says: " + describe(refused->why));
}

// P2: a lock voids a fast vote. P4: a later round ends the votes for a Prepare certificate.
bool Witness::is_superseded(const Voted& voted, const Refusal& refusal) const {
  const RequestKey key{voted.account, voted.at};
  return std::ranges::any_of(watched_, [&](const auto& entry) {
    const auto& [validator, chronicle] = entry.second;
    if (validator != voted.validator) return false;
    if (voted.round) return std::holds_alternative<Contended>(refusal) && chronicle->has_round_above(key, *voted.round);
    return std::holds_alternative<PreviousRequestPending>(refusal) && chronicle->highest_lock(key).has_value();
  });
}

}  // namespace zef::sim
