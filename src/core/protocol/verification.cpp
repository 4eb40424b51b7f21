// Enforces C1 and R3 cheaply. Checks that need no signature come first, in order of cost. A tick's hashes are computed
// together, cached roots cost one lookup, and each remaining (key, root, signature) is verified once, in a batch.
#include "protocol/verification.h"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>

#include "base/mutant.h"
#include "base/result.h"
#include "base/reuse.h"
#include "crypto/batch_signer.h"
#include "crypto/merkle.h"
#include "protocol/approval_checks.h"
#include "protocol/instance_rules.h"
#include "protocol/proof_reader.h"
#include "protocol/root_checks.h"
#include "protocol/tick_hashes.h"
#include "protocol/votes.h"

namespace zef::protocol {
namespace {

// The votes of either kind of certificate, and the epoch whose committee has cast them.
struct Signatures {
  Signatures(const Certificate& certificate) : votes(&certificate.votes), epoch(epoch_of(certificate.value)) {}
  Signatures(const RoundCertificate& certificate) : votes(&certificate.votes), epoch(certificate.vote.epoch) {}
  const decltype(Certificate::votes)* votes;
  Epoch epoch;
};

// C1: distinct known signers and a quorum of weight.
RuleResult<> check_quorum(const Network& network, const Signatures& signatures) {
  if (!signatures.votes->in_bounds()) return invalid("too many votes");
  const Network* of = network.find(signatures.epoch);
  if (of == nullptr) return refuse(WrongEpoch{network.newest().epoch});
  const Committee& committee = of->committee;
  unsigned __int128 weight = 0;
  std::optional<ValidatorIndex> before;
  for (const auto& [index, signature] : *signatures.votes) {
    if (before && index == *before && !mutant("repeated_signer"))
      return invalid(fmt::format("validator {} signed twice", index.value()));
    if (before && index < *before) return invalid("the signers are not in ascending order");
    before = index;
    const ValidatorInfo* validator = committee.find(index);
    if (!validator) return invalid(fmt::format("validator {} does not exist", index.value()));
    if (validator->weight == 0) return invalid(fmt::format("validator {} has no weight", index.value()));
    weight += validator->weight;
  }
  if (weight + (mutant("quorum_minus_one") ? 1 : 0) < committee.quorum())
    return invalid("the signers do not form a quorum");
  return {};
}

// The request of a verified proof that starts the instance.
RuleResult<std::optional<Request>> shown_start(const codec::Rare<Proof>& proof, const Uid& instance) {
  if (!proof) return std::optional<Request>();
  const Request* start = find_start(*proof, instance);
  if (start == nullptr)
    return invalid(fmt::format("the proof does not contain the request that started instance {}", instance.text()));
  return *start;
}

// A slice of a list that all messages of the tick share.
struct Range {
  std::size_t first = 0;
  std::size_t count = 0;
  [[nodiscard]] auto of(auto& list) const { return std::span(list).subspan(first, count); }
};

// A message and what it needs to be valid: perhaps its client's signature, a proof that is linked, certificates.
struct Pending {
  const PublicKey* client = nullptr;  // the message's signer; nullptr if it has none
  const BatchSignature* signature = nullptr;
  TickHashes::Index client_leaf = 0;
  std::optional<std::size_t> client_root;  // index in the root checks; nullopt if the batch signature is malformed

  ProofReader proof;  // proof.proof is nullptr: there is none
  TickHashes::Index proof_hashes = 0;
  Range certificates;
  Range votes;
  std::unique_ptr<Refusal> problem;  // of all but the client's signature
  std::size_t takers = 1;

  void fail(Refusal why) { problem = std::make_unique<Refusal>(std::move(why)); }
};
struct QueuedOrder : Pending {
  RequestOrder order;
  bool proof_too = false;
  TickHashes::Index hash = 0;
  TickHashes::Index vote_leaf = 0;
};
struct QueuedAttempt : Pending {
  SubmitAttempt attempt;
  TickHashes::Index hash = 0;
};
struct QueuedRelease : Pending {
  Release release;
  TickHashes::Index hash = 0;
  TickHashes::Index vote_leaf = 0;
};
struct PendingProof : Pending {
  std::shared_ptr<const Proof> held;
};
struct PendingMessage : Pending {
  InstanceMessage message;
};

}  // namespace

RootCaches make_caches(const Committee& committee, std::size_t validator_roots, std::size_t client_roots,
                       std::size_t busy_keys) {
  return {crypto::RootCache(validator_roots), crypto::RootCache(client_roots), make_key_tables(committee, busy_keys)};
}

crypto::KeyTables make_key_tables(const Committee& committee, std::size_t busy_keys) {
  std::vector<PublicKey> keys;
  for (const ValidatorInfo& validator : committee.validators()) keys.push_back(validator.public_key);
  return crypto::KeyTables(keys, busy_keys);
}

struct VerificationBatch::State {
  struct WantedCertificate {
    Signatures signatures;
    TickHashes::Index leaf;
  };
  struct GroupOrder {
    Pending* pending;
    const RequestOrder* order;
    std::variant<TickHashes::Index, Hash> approved;  // the hash of its request, or of its attempt
  };
  struct Vote {
    std::size_t root;  // index in the root checks
    ValidatorIndex signer;
  };

  State(const Network& the_network, RootCaches& the_caches)
      : network(the_network), caches(the_caches), hashes(the_network.id), roots(the_network.id, the_caches) {}

  // ---- first: forms, and what is to be hashed

  void read(QueuedOrder& pending) {
    const RequestOrder& order = pending.order;
    hashes.set(order.request);
    pending.hash = hashes.add_request_hash();
    pending.vote_leaf = hashes.add_vote_leaf();
    if (order.approved) [[unlikely]]
      group_orders.push_back({&pending, &order, pending.hash});
    else
      signed_by(pending, order.owner, order.signature, hashes.add_request_leaf());
    if (order.proof && pending.proof_too) want(pending, *order.proof);
  }
  void read(QueuedAttempt& pending) {
    const auto& [order, carried] = pending.attempt;
    hashes.set(order.order.request);
    pending.hash = hashes.add_request_hash();
    want_round_order(pending, order);
    if (!carried || pending.problem) return;
    if (carried->vote.attempt.request != order.attempt.request && !mutant("any_certificate_unlocks"))
      return pending.fail(InvalidCertificate{"the carried certificate is for another request"});
    want(pending, *carried);
  }
  void read(QueuedRelease& pending) {
    const auto& [order, secret, certificate] = pending.release;
    hashes.set(order.order.request);
    pending.hash = hashes.add_request_hash();
    pending.vote_leaf = hashes.add_vote_leaf();
    if (commitment_to(secret) != order.attempt.commitment && !mutant("no_secret"))
      return pending.fail(InvalidSignature{});
    if (certificate.vote.attempt != order.attempt && !mutant("release_of_other_attempt"))
      return pending.fail(InvalidCertificate{"the certificate is for another attempt"});
    want_round_order(pending, order);
    if (!pending.problem) want(pending, certificate);
  }
  void want_round_order(Pending& pending, const RoundOrder& round_order) {
    const auto& [order, attempt] = round_order;
    if (order.approved) [[unlikely]]
      group_orders.push_back({&pending, &order, hash_of(network.id, attempt)});
    else
      signed_by(pending, order.owner, order.signature, hashes.add_leaf(attempt));
    if (order.proof) want(pending, *order.proof);
  }
  void read(PendingProof& pending) { want(pending, *pending.held); }
  void read(PendingMessage& pending) {
    std::visit([&](const auto& message) { want_parts(pending, message); }, pending.message);
    if (const auto& start = start_of(pending.message); start && !pending.problem) want(pending, *start);
  }

  static void signed_by(Pending& pending, const PublicKey& key, const BatchSignature& signature,
                        TickHashes::Index leaf) {
    pending.client = &key;
    pending.signature = &signature;
    pending.client_leaf = leaf;
  }

  // C1 up to the signatures.
  void want(Pending& pending, const Proof& proof) {
    pending.proof.proof = &proof;
    if (auto ok = pending.proof.check_form(); !ok) return pending.fail(std::move(ok.error()));
    if (!signed_by_quorum(pending, proof.certificate)) return;
    if (proof.lock && !signed_by_quorum(pending, *proof.lock)) return;
    pending.proof_hashes = 0;
    for (std::size_t i = 0; i < pending.proof.result.size(); ++i) {
      hashes.set(*pending.proof.result[i].request);
      const TickHashes::Index index = hashes.add_request_hash();
      if (i == 0) pending.proof_hashes = index;
    }
    // The last one is the request of a Confirm value.
    const Certificate& certificate = proof.certificate;
    const bool confirm = std::holds_alternative<Confirm>(certificate.value.kind);
    add(pending, certificate, confirm ? hashes.add_vote_leaf() : hashes.add_leaf(certificate.value));
    if (proof.lock) add(pending, *proof.lock, hashes.add_leaf(proof.lock->value));
  }
  void want(Pending& pending, const Certificate& certificate) {
    if (signed_by_quorum(pending, certificate)) add(pending, certificate, hashes.add_leaf(certificate.value));
  }
  void want(Pending& pending, const RoundCertificate& certificate) {
    if (signed_by_quorum(pending, certificate)) add(pending, certificate, hashes.add_leaf(certificate.vote));
  }
  // Before anything is hashed.
  bool signed_by_quorum(Pending& pending, const Signatures& signatures) {
    RuleResult<> ok = check_quorum(network, signatures);
    if (!ok) pending.fail(std::move(ok.error()));
    return ok.has_value();
  }
  void add(Pending& pending, const Signatures& signatures, TickHashes::Index leaf) {
    if (pending.certificates.count++ == 0) pending.certificates.first = certificates.size();
    certificates.push_back({signatures, leaf});
  }

  // Messages to instances: the signature and the certificates that each kind carries.
  void want_parts(Pending& pending, const SubmitProposal& it) {
    signed_by(pending, it.delegate, it.signature, hashes.add_leaf(it.proposal));
    want_locks(pending, it.locks);
    if (it.carried && !pending.problem) want_agreement(pending, *it.carried);
  }
  void want_parts(Pending& pending, const SubmitInstanceCertificate& it) { want_agreement(pending, it.certificate); }
  void want_parts(Pending& pending, const AskTimeout& it) {
    const auto* lock = std::get_if<Lock>(&it.lock.value.kind);  // of the instance's epoch, else it is refused
    const Epoch epoch = lock != nullptr ? lock->request.epoch : first_epoch;
    signed_by(pending, it.delegate, it.signature, hashes.add_leaf(AskedTimeout{epoch, it.instance, it.round}));
    want_lock(pending, it.lock);
  }
  void want_parts(Pending& pending, const ShowLocks& it) { want_locks(pending, it.locks); }
  void want_parts(Pending& pending, const EndInstance& it) {
    signed_by(pending, it.member, it.signature, hashes.add_leaf(it.proposal));
  }
  void want_locks(Pending& pending, const codec::Bounded<Certificate, 1, 16>& locks) {
    if (!locks.in_bounds()) return pending.fail(InvalidCertificate{"1 to 16 Lock certificates are required"});
    for (const Certificate& lock : locks)
      if (!pending.problem) want_lock(pending, lock);
  }
  void want_lock(Pending& pending, const Certificate& certificate) {
    const auto* lock = std::get_if<Lock>(&certificate.value.kind);
    if (lock == nullptr) return pending.fail(InvalidCertificate{"not a Lock certificate"});
    want(pending, certificate);
  }
  void want_agreement(Pending& pending, const Certificate& certificate) {
    const auto& kind = certificate.value.kind;
    RuleResult<> form = invalid("not a PreCommit, Commit or Timeout certificate");
    if (const auto* precommit = std::get_if<PreCommit>(&kind)) form = check_agreement(*precommit);
    if (const auto* commit = std::get_if<Commit>(&kind)) form = check_agreement(*commit);
    if (std::holds_alternative<Timeout>(kind)) form = {};
    if (!form) return pending.fail(std::move(form.error()));
    want(pending, certificate);
  }

  // ---- then: approvals, links, and the way from each leaf to its root

  // S2. An order that fails is done, so its proof costs nothing.
  void verify_approvals() {
    std::vector<ApprovalCheck> checks;
    for (const auto& [pending, order, approved] : group_orders) {
      const auto* index = std::get_if<TickHashes::Index>(&approved);
      checks.push_back({order, index != nullptr ? hashes[*index] : std::get<Hash>(approved)});
    }
    run_approval_checks(network.id, roots, caches.clients, checks);
    for (std::size_t i = 0; i < checks.size(); ++i)
      if (!checks[i].result) group_orders[i].pending->fail(std::move(checks[i].result.error()));
    group_orders.clear();
  }

  void link_and_climb(Pending& pending) {
    if (pending.client != nullptr) climbs.push_back({hashes[pending.client_leaf], pending.signature});
    if (pending.problem) return;
    if (pending.proof.proof != nullptr) {
      if (auto ok = pending.proof.link(hashes.from(pending.proof_hashes, pending.proof.result.size())); !ok)
        return pending.fail(std::move(ok.error()));
    }
    for (const WantedCertificate& wanted : pending.certificates.of(certificates))
      for (const auto& [index, signature] : *wanted.signatures.votes)
        climbs.push_back({hashes[wanted.leaf], &signature});
  }

  // In the same order. All paths of a message before any of its roots is put on the list: a certificate of a wrong form
  // must not cost verifications.
  void take_roots(Pending& pending, std::size_t& next) {
    if (pending.client != nullptr) {
      if (const auto& root = reached[next++])
        pending.client_root = roots.index_of(
            caches.clients, {.key = *pending.client, .root = *root, .signature = pending.signature->signature});
    }
    if (pending.problem) return;
    const std::size_t begin = next;
    for (const WantedCertificate& wanted : pending.certificates.of(certificates)) {
      for (const auto& [index, signature] : *wanted.signatures.votes)
        if (!reached[next++] && !pending.problem)
          pending.fail(
              InvalidCertificate{fmt::format("the batch signature of validator {} is malformed", index.value())});
    }
    if (pending.problem) return;
    next = begin;
    pending.votes.first = votes.size();
    for (const WantedCertificate& wanted : pending.certificates.of(certificates)) {
      const Committee& committee = network.find(wanted.signatures.epoch)->committee;
      for (const auto& [index, signature] : *wanted.signatures.votes)
        votes.push_back({roots.index_of(caches.validators, {.key = committee.find(index)->public_key,
                                                            .root = *reached[next++],
                                                            .signature = signature.signature}),
                         index});
    }
    pending.votes.count = votes.size() - pending.votes.first;
  }

  // ---- last: signatures

  // Each step runs only if the previous one passed: the client's signature, if any; one unknown root; all votes. A
  // forged certificate thus costs one verification however many signers it names (C1). This holds for signed messages
  // too, since any key can sign a message to an instance.
  static constexpr std::size_t steps = 3;
  void collect(const Pending& pending, std::size_t step) {
    if (pending.client != nullptr) {
      if (step == 0) {
        if (pending.client_root) indexes.push_back(*pending.client_root);
        return;
      }
      if (!signature_valid(pending)) return;
      --step;
    }
    const Vote* vote = first_unknown(pending);
    if (vote == nullptr) return;
    if (step == 0) {
      indexes.push_back(vote->root);
    } else if (roots.valid(vote->root)) {
      for (const Vote& each : pending.votes.of(votes)) indexes.push_back(each.root);
    }
  }
  const Vote* first_unknown(const Pending& pending) const {
    if (pending.problem) return nullptr;
    const auto all = pending.votes.of(votes);
    const auto found = std::ranges::find_if(all, [](const Vote& vote) { return vote.root != RootChecks::known; });
    return found == all.end() ? nullptr : &*found;
  }
  bool signature_valid(const Pending& pending) const {
    return pending.client_root.has_value() && roots.valid(*pending.client_root);
  }
  // The outcome of all checks of one message.
  RuleResult<> verdict(const Pending& pending) const {
    if (pending.client != nullptr && !signature_valid(pending) && !mutant("skip_order_signature"))
      return refuse(InvalidSignature{});
    if (pending.problem) return refuse(*pending.problem);
    for (const Vote& vote : pending.votes.of(votes))
      if (!roots.valid(vote.root))
        return invalid(fmt::format("the signature of validator {} is not valid", vote.signer.value()));
    return {};
  }

  // P1: the signature covers the request only through its hash.
  RuleResult<> verdict(const Pending& pending, const RoundOrder& order, TickHashes::Index hash) const {
    ZEF_TRY(verdict(pending));
    if (hashes[hash] != order.attempt.request && !mutant("attempt_of_other_request")) return refuse(InvalidSignature{});
    return {};
  }

  template <class Each>
  void for_all(Each each) {
    for (QueuedOrder& order : orders) each(order);
    for (QueuedAttempt& attempt : attempts) each(attempt);
    for (QueuedRelease& release : releases) each(release);
    for (PendingProof& proof : proofs) each(proof);
    for (PendingMessage& message : messages) each(message);
  }

  void run() {
    for_all([&](auto& pending) { read(pending); });
    hashes.run();
    if (!group_orders.empty()) verify_approvals();
    for_all([&](Pending& pending) { link_and_climb(pending); });
    reached.resize(climbs.size());
    crypto::roots_of(climbs, reached);
    std::size_t next = 0;
    for_all([&](Pending& pending) { take_roots(pending, next); });
    for (std::size_t step = 0; step < steps; ++step) {
      indexes.clear();
      for_all([&](const Pending& pending) { collect(pending, step); });
      roots.run(indexes);
    }
  }

  template <class P>
  static P& take(std::vector<P>& list, std::size_t index) {
    ZEF_CHECK(index < list.size());
    ZEF_CHECK(list[index].takers > 0);
    --list[index].takers;
    return list[index];
  }

  const Network& network;
  RootCaches& caches;
  TickHashes hashes;
  RootChecks roots;
  std::vector<QueuedOrder> orders;
  std::vector<QueuedAttempt> attempts;
  std::vector<QueuedRelease> releases;
  std::vector<GroupOrder> group_orders;  // of those three lists, during run()
  std::vector<PendingProof> proofs;
  std::vector<PendingMessage> messages;
  std::unordered_map<Uid, std::size_t> newest_proofs;  // of those that were added shared: by account
  std::vector<WantedCertificate> certificates;
  std::vector<crypto::Climb> climbs;
  std::vector<std::optional<Hash>> reached;  // by climb
  std::vector<Vote> votes;
  std::vector<std::size_t> indexes;  // of one step
  bool ran = false;
};

VerificationBatch::VerificationBatch(const Network& network, RootCaches& caches)
    : state_(std::make_unique<State>(network, caches)) {}
VerificationBatch::~VerificationBatch() = default;

std::size_t VerificationBatch::add(RequestOrder order, bool proof_too) {
  ZEF_CHECK(!state_->ran);
  QueuedOrder& added = state_->orders.emplace_back();
  added.order = std::move(order);
  added.proof_too = proof_too;
  return state_->orders.size() - 1;
}

std::size_t VerificationBatch::add(SubmitAttempt attempt) {
  ZEF_CHECK(!state_->ran);
  state_->attempts.emplace_back().attempt = std::move(attempt);
  return state_->attempts.size() - 1;
}

std::size_t VerificationBatch::add(Release release) {
  ZEF_CHECK(!state_->ran);
  state_->releases.emplace_back().release = std::move(release);
  return state_->releases.size() - 1;
}

std::size_t VerificationBatch::add(Proof proof) {
  ZEF_CHECK(!state_->ran);
  state_->proofs.emplace_back().held = std::make_shared<const Proof>(std::move(proof));
  return state_->proofs.size() - 1;
}

std::size_t VerificationBatch::add(std::shared_ptr<const Proof> proof) {
  ZEF_CHECK(!state_->ran && proof);
  const auto [newest, is_first] = state_->newest_proofs.try_emplace(proof->account, state_->proofs.size());
  if (!is_first && *state_->proofs[newest->second].held == *proof) {
    ++state_->proofs[newest->second].takers;
    return newest->second;
  }
  newest->second = state_->proofs.size();
  state_->proofs.emplace_back().held = std::move(proof);
  return state_->proofs.size() - 1;
}

std::size_t VerificationBatch::add(InstanceMessage message) {
  ZEF_CHECK(!state_->ran);
  state_->messages.emplace_back().message = std::move(message);
  return state_->messages.size() - 1;
}

void VerificationBatch::run() {
  ZEF_CHECK(!state_->ran);
  state_->ran = true;
  state_->run();
}

std::size_t VerificationBatch::signatures_verified() const { return state_->roots.verified(); }

void VerificationBatch::clear() {
  state_->hashes.clear();
  state_->roots.clear();
  empty_for_reuse(state_->orders);
  empty_for_reuse(state_->attempts);
  empty_for_reuse(state_->releases);
  empty_for_reuse(state_->proofs);
  empty_for_reuse(state_->messages);
  state_->newest_proofs.clear();
  empty_for_reuse(state_->certificates);
  empty_for_reuse(state_->climbs);
  empty_for_reuse(state_->reached);
  empty_for_reuse(state_->votes);
  state_->ran = false;
}

RuleResult<VerifiedOrder> VerificationBatch::take_order(std::size_t index) {
  ZEF_CHECK(state_->ran);
  QueuedOrder& pending = State::take(state_->orders, index);
  ZEF_TRY(state_->verdict(pending));
  std::optional<Request> start;
  if (const auto* lock = std::get_if<LockInto>(&pending.order.request.operation); lock && pending.proof_too) {
    ZEF_TRY_ASSIGN(auto& shown, shown_start(pending.order.proof, lock->instance));
    start = std::move(shown);
  }
  return VerifiedOrder(std::move(pending.order), state_->hashes[pending.hash], state_->hashes[pending.vote_leaf],
                       std::move(start));
}

RuleResult<VerifiedAttempt> VerificationBatch::take_attempt(std::size_t index) {
  ZEF_CHECK(state_->ran);
  QueuedAttempt& pending = State::take(state_->attempts, index);
  auto& [order, carried] = pending.attempt;
  ZEF_TRY(state_->verdict(pending, order, pending.hash));
  return VerifiedAttempt(std::move(order), carried ? std::optional(carried->vote) : std::nullopt);
}

RuleResult<VerifiedRelease> VerificationBatch::take_release(std::size_t index) {
  ZEF_CHECK(state_->ran);
  QueuedRelease& pending = State::take(state_->releases, index);
  ZEF_TRY(state_->verdict(pending, pending.release.order, pending.hash));
  return VerifiedRelease(std::move(pending.release), state_->hashes[pending.vote_leaf]);
}

RuleResult<VerifiedProof> VerificationBatch::take_proof(std::size_t index) {
  ZEF_CHECK(state_->ran);
  PendingProof& pending = State::take(state_->proofs, index);
  ZEF_TRY(state_->verdict(pending));
  if (pending.takers > 0) return VerifiedProof(pending.held, pending.proof.result);
  return VerifiedProof(std::move(pending.held), std::move(pending.proof.result));
}

RuleResult<VerifiedInstanceMessage> VerificationBatch::take_instance_message(std::size_t index) {
  ZEF_CHECK(state_->ran);
  PendingMessage& pending = State::take(state_->messages, index);
  ZEF_TRY(state_->verdict(pending));
  ZEF_TRY_ASSIGN(auto& start, shown_start(start_of(pending.message), instance_of(pending.message)));
  return VerifiedInstanceMessage(std::move(pending.message), std::move(start));
}

bool verify_certificate(const Network& network, RootCaches& caches, const Certificate& certificate) {
  if (!check_quorum(network, certificate)) return false;
  const Committee& committee = network.find(epoch_of(certificate.value))->committee;
  const Hash leaf = signing_leaf(network.id, certificate.value);
  return std::ranges::all_of(certificate.votes, [&](const auto& vote) {
    const ValidatorInfo* validator = committee.find(vote.first);
    return verify_leaf(network.id, caches.validators, validator->public_key, leaf, vote.second);
  });
}

bool verify_release(const Network& network, RootCaches& caches, Release release) {
  VerificationBatch batch(network, caches);
  const std::size_t index = batch.add(std::move(release));
  batch.run();
  return batch.take_release(index).has_value();
}

bool verify_vote(const Network& network, RootCaches& caches, const Vote& vote) {
  const Network* of = network.find(epoch_of(vote.value));
  const ValidatorInfo* validator = of != nullptr ? of->committee.find(vote.validator) : nullptr;
  if (!validator || validator->weight == 0) return false;
  return verify_signed(network, caches.validators, validator->public_key, vote.value, vote.signature);
}

bool verify_leaf(const NetworkId& network, crypto::RootCache& cache, const PublicKey& key, const Hash& leaf,
                 const BatchSignature& signature) {
  const auto root = crypto::batch_root(leaf, signature);
  if (!root) return false;
  if (cache.contains(key, *root, signature.signature)) return true;
  if (!crypto::verify(key, crypto::root_message(batch_root_prefix(network), *root), signature.signature)) return false;
  cache.insert(key, *root, signature.signature);
  return true;
}

}  // namespace zef::protocol
