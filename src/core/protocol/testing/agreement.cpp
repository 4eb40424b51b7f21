#include "protocol/testing/agreement.h"

namespace zef::protocol::testing {

Agreement::Agreement(const TestNetwork& net, Chain& starter, std::vector<Chain*> participants,
                     Functionality functionality, std::uint64_t delegates, Certify certify)
    : net_(&net), certify_(std::move(certify)), participants_(std::move(participants)) {
  if (!certify_) certify_ = [this](const Value& value) { return net_->certificate(value); };
  std::vector<Participant> accounts;
  for (const Chain* chain : participants_) {
    const std::uint64_t moves = chain == &starter ? 1 : 0;
    accounts.push_back({chain->account(), SequenceNumber(chain->sequence_number().value() + moves)});
  }
  const Uid uid = starter.account().child(starter.sequence_number());
  start_ = starter.next(start_instance(uid, std::move(accounts), std::move(functionality)));
  for (std::size_t index = 0; index < participants_.size(); ++index) {
    delegates_.push_back(test_key(delegates + index));
    owners_.push_back(&participants_[index]->key());
    locks_.push_back(participants_[index]->peek(lock_into(uid, delegate(index).public_key())));
  }
}

Proof Agreement::start_proof() const {
  return {.account = start_.account, .earlier = {}, .certificate = certify_(Value{Confirm{start_}}), .lock = {}};
}

RequestOrder Agreement::lock_order(std::size_t index) const {
  RequestOrder order = net_->order(lock_request(index), *owners_.at(index));
  order.proof = start_proof();
  return order;
}

Certificate Agreement::lock(std::size_t index) const { return certify_(Value{Lock{lock_request(index)}}); }

std::vector<Certificate> Agreement::all_locks() const {
  std::vector<Certificate> locks;
  for (std::size_t index = 0; index < size(); ++index) locks.push_back(lock(index));
  return locks;
}

Request Agreement::derived(std::size_t index, const Decision& decision) const {
  if (std::holds_alternative<Aborted>(decision)) return aborted_request(lock_request(index));
  return std::get<Commit>(commit(Round(0), decision).kind).requests.at(index);
}

Proof Agreement::proof(std::size_t index, const Decision& decision, std::span<const Request> earlier,
                       Round round) const {
  Proof proof{.account = lock_request(index).account,
              .earlier = {},
              .certificate = certify_(commit(round, decision)),
              .lock = {}};
  proof.earlier.assign(earlier.begin(), earlier.end());
  if (std::holds_alternative<Aborted>(decision)) proof.lock = lock(index);
  return proof;
}

Proof Agreement::proof_by_lock(std::size_t index, std::span<const Request> earlier) const {
  Proof proof{.account = lock_request(index).account, .earlier = {}, .certificate = lock(index), .lock = {}};
  proof.earlier.assign(earlier.begin(), earlier.end());
  return proof;
}

void Agreement::execute(const Decision& decision) {
  const bool swapped =
      std::holds_alternative<Confirmed>(decision) && std::holds_alternative<AtomicSwap>(terms().functionality);
  for (std::size_t index = 0; index < size(); ++index) {
    participants_[index]->advance(derived(index, decision));
    if (swapped) participants_[index]->set_key(delegate((index + 1) % size()));
  }
}

Proposal Agreement::proposal(Round round, const Decision& decision) const {
  return {.epoch = first_epoch, .instance = uid(), .round = round, .decision = decision};
}

namespace {

template <class Kind>
Value agreement(const Agreement& instance, Round round, const Decision& decision) {
  Kind kind{.epoch = first_epoch, .proposal = instance.proposal(round, decision), .requests = {}};
  if (std::holds_alternative<Confirmed>(decision)) {
    std::vector<const Request*> locks;
    for (std::size_t index = 0; index < instance.size(); ++index) locks.push_back(&instance.lock_request(index));
    for (Request& request : confirmed_requests(instance.terms(), locks)) kind.requests.push_back(std::move(request));
  }
  return Value{std::move(kind)};
}

}  // namespace

Value Agreement::precommit(Round round, const Decision& decision) const {
  return agreement<PreCommit>(*this, round, decision);
}
Value Agreement::commit(Round round, const Decision& decision) const {
  return agreement<Commit>(*this, round, decision);
}
Value Agreement::timeout(Round round) const { return Value{Timeout{first_epoch, uid(), round}}; }

SubmitProposal Agreement::propose(Round round, const Decision& decision, std::size_t index,
                                  std::optional<Certificate> carried) const {
  const Proposal proposed = proposal(round, decision);
  SubmitProposal message{.proposal = proposed,
                         .delegate = delegate(index).public_key(),
                         .signature = net_->sign(proposed, delegate(index)),
                         .locks = {},
                         .carried = std::move(carried),
                         .start = {}};
  if (std::holds_alternative<Aborted>(decision)) {
    message.locks.push_back(lock(index));
  } else {
    for (Certificate& certificate : all_locks()) message.locks.push_back(std::move(certificate));
  }
  return message;
}

SubmitInstanceCertificate Agreement::show(const Value& value) const {
  return {.instance = uid(), .certificate = certify_(value), .start = {}};
}

AskTimeout Agreement::ask_timeout(Round round, std::size_t index) const {
  return {.instance = uid(),
          .round = round,
          .delegate = delegate(index).public_key(),
          .signature = net_->sign(AskedTimeout{first_epoch, uid(), round}, delegate(index)),
          .lock = lock(index),
          .start = {}};
}

ShowLocks Agreement::show_locks(const std::vector<std::size_t>& indexes) const {
  ShowLocks message{.instance = uid(), .locks = {}, .start = {}};
  for (const std::size_t index : indexes) message.locks.push_back(lock(index));
  return message;
}

InstanceMessage Agreement::with_start(InstanceMessage message) const {
  std::visit([&](auto& kind) { kind.start = start_proof(); }, message);
  return message;
}

Operation start_instance(const Uid& new_id, std::vector<Participant> accounts, Functionality functionality) {
  StartInstance start{.new_id = new_id, .functionality = std::move(functionality), .accounts = {}};
  start.accounts.assign(accounts.begin(), accounts.end());
  return start;
}

Operation lock_into(const Uid& instance, const PublicKey& delegate) { return LockInto{instance, delegate}; }

AtomicPayments payments(const std::vector<Leg>& legs) {
  AtomicPayments result;
  result.legs.assign(legs.begin(), legs.end());
  return result;
}

VerifiedInstanceMessage verified(const TestNetwork& net, InstanceMessage message) {
  RootCaches caches = test_caches();
  VerificationBatch batch(net.network(), caches);
  const std::size_t index = batch.add(std::move(message));
  batch.run();
  auto result = batch.take_instance_message(index);
  ZEF_CHECK(result.has_value());
  return std::move(*result);
}

}  // namespace zef::protocol::testing
