#include "protocol/log_facts.h"

#include <algorithm>

#include "base/overload.h"
#include "protocol/signing.h"
#include "protocol/votes.h"

namespace zef::protocol {
namespace {

template <class Variant>
std::string_view alternative_of(const Variant& variant) {
  return std::visit([]<class A>(const A&) { return codec::type_name<A>; }, variant);
}

struct Facts {
  const NetworkId* network;
  LogFacts found;

  void add(std::string_view name, const Uid& uid) { found.emplace_back(name, uid.text()); }
  // Whether the message is known by this request.
  bool add_request(const Request& request) {
    add("account", request.account);
    found.emplace_back("sequence_number", request.sequence_number.value());
    if (network != nullptr) found.emplace_back("request", log_id(hash_of(*network, request)));
    return true;
  }

  bool add_attempt(const RoundOrder& order) {
    add_request(order.order.request);
    found.emplace_back("round", std::uint64_t{order.attempt.round.value()});
    return true;
  }

  // The last request that it proves.
  bool add_proof(const Proof& proof) {
    const Value& value = proof.certificate.value;
    const Request* last = std::holds_alternative<Lock>(value.kind) ? nullptr : request_in(value);
    if (const auto* commit = std::get_if<Commit>(&value.kind);
        commit != nullptr && std::holds_alternative<Confirmed>(commit->proposal.decision)) {
      const auto own = std::ranges::find(commit->requests, proof.account, &Request::account);
      if (own != commit->requests.end()) last = &*own;
    } else if (last == nullptr && !proof.earlier.empty()) {
      last = &proof.earlier.back();
    }
    return last != nullptr ? add_request(*last) : about("account", proof.account);
  }

  bool operator()(const SubmitOrder& query) { return add_request(query.order.request); }
  bool operator()(const SubmitAttempt& query) { return add_attempt(query.order); }
  bool operator()(const SubmitRelease& query) { return add_attempt(query.release.order); }
  bool operator()(const OneOf<SubmitProof, SubmitTestified> auto& query) { return add_proof(query.proof); }
  bool operator()(const OneOf<SubmitProposal, EndInstance> auto& query) {
    return about("instance", query.proposal.instance);
  }
  bool operator()(
      const OneOf<SubmitInstanceCertificate, AskTimeout, QueryInstance, QueryTimeout, ShowLocks> auto& query) {
    return about("instance", query.instance);
  }
  template <OneOf<QueryAccount, QueryExecuted, QueryReceived, AwaitReceived, AskStanding, ShowStandings,
                  ShowLockedStandings, AskTestimony>
                T>
  bool operator()(const T& query) {
    return about("account", query.account);
  }
  bool operator()(const AskPending& query) { return about("account", query.asking.account); }
  bool operator()(
      const OneOf<AskEpochs, ShowEpochs, QueryBehind, QueryBound, QueryOwned, QueryNetwork, QueryTotals, QueryBatch,
                  QueryListing, QueryHistories, QueryChanges, QueryAsPeer, QueryReport, QueryContacts> auto&) {
    return false;
  }

  bool about(std::string_view name, const Uid& uid) {
    add(name, uid);
    return false;
  }
};

}  // namespace

std::string log_id(const Hash& hash) { return hash.hex().substr(0, 16); }

LogFacts facts_of_query(const NetworkId* network, ByteView query) {
  Facts facts{network, {}};
  const auto decoded = codec::decode<Query>(query);
  facts.found.emplace_back("query", decoded ? alternative_of(*decoded) : "Malformed");
  if (!decoded || !std::visit(facts, *decoded)) facts.found.emplace_back("request", log_id(crypto::sha256(query)));
  return std::move(facts.found);
}

LogFacts facts_of_answer(const NetworkId& network, const Answer& answer) {
  Facts facts{&network, {}};
  if (const auto* voted = std::get_if<Voted>(&answer)) {
    const auto& value = voted->vote.value.kind;
    if (const Request* request = request_in(voted->vote.value)) facts.add_request(*request);
    if (const auto* lock = std::get_if<PreCommit>(&value)) facts.add("instance", lock->proposal.instance);
    if (const auto* commit = std::get_if<Commit>(&value)) facts.add("instance", commit->proposal.instance);
    if (const auto* timeout = std::get_if<Timeout>(&value)) facts.add("instance", timeout->instance);
  } else if (const auto* round = std::get_if<SignedRoundVote>(&answer)) {
    facts.found.emplace_back("request", log_id(round->vote.attempt.request));
    facts.found.emplace_back("round", std::uint64_t{round->vote.attempt.round.value()});
  } else if (const auto* executed = std::get_if<SignedAccountState>(&answer)) {
    const AccountState& state = executed->state;
    facts.add("account", state.account);
    // A query has a nonce; without one it is what the newest request made of the account.
    if (state.nonce == decltype(state.nonce){} && state.next.value() > 0) {
      facts.found.emplace_back("sequence_number", state.next.value() - 1);
      facts.found.emplace_back("request", log_id(state.head));
    }
  } else if (const auto* instance = std::get_if<InstanceState>(&answer)) {
    if (const auto* start = std::get_if<StartInstance>(&instance->start.operation))
      facts.add("instance", start->new_id);
  }
  return std::move(facts.found);
}

std::string_view name_of(const Refusal& refusal) { return alternative_of(refusal); }
std::string_view name_of(const Answer& answer) { return alternative_of(answer); }

}  // namespace zef::protocol
