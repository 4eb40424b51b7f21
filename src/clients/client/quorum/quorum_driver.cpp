#include "client/quorum_driver.h"

#include "base/mutant.h"
#include "client/quorum/standings.h"
#include "protocol/votes.h"

namespace zef::client {

QuorumDriver::Impl::Impl(Executor& executor_in, Rng& rng_in, net::Transport& transport_in, const Network& network_in,
                         const std::vector<net::Address>& addresses, DriverOptions options_in)
    : executor(executor_in),
      rng(rng_in),
      network(network_in),
      options(std::move(options_in)),
      caches(make_caches(network.committee, options.root_cache_entries, 4, 0)),
      roots(network.id, caches),
      semaphore(executor, options.operations_max),
      signer(executor, network.id),
      behind(network.committee.size()),
      quiet(executor),
      transport(transport_in) {
  ZEF_CHECK(addresses.size() == network.committee.size());
  for (std::size_t i = 0; i < addresses.size(); ++i)
    validators.push_back(std::make_unique<ValidatorConnection>(executor, transport, network, caches,
                                                               ValidatorIndex(static_cast<std::uint16_t>(i)),
                                                               addresses[i], options.rpc));
}

QuorumDriver::QuorumDriver(Executor& executor, Rng& rng, net::Transport& transport, const Network& network,
                           const std::vector<net::Address>& addresses, DriverOptions options)
    : owned_(std::make_unique<Impl>(executor, rng, transport, network, addresses, std::move(options))),
      impl_(owned_.get()) {
  impl_->follow();
}
QuorumDriver::QuorumDriver(Impl& pinned) : impl_(&pinned), pinned_(true) {}
QuorumDriver::~QuorumDriver() = default;

QuorumDriver::Impl& QuorumDriver::now() const { return pinned_ ? *impl_ : impl_->newest(); }

void QuorumDriver::set_proof_source(ProofSource* source) {
  for (Impl* one = impl_; one != nullptr; one = one->following.get()) one->source = source;
}
Executor& QuorumDriver::executor() const { return impl_->executor; }
Rng& QuorumDriver::rng() const { return impl_->rng; }
const Network& QuorumDriver::network() const { return now().network; }
const DriverOptions& QuorumDriver::options() const { return impl_->options; }
const DriverCounters& QuorumDriver::counters() const { return now().counters; }
std::size_t QuorumDriver::size() const { return now().validators.size(); }
std::size_t QuorumDriver::voters() const { return now().voters(); }
ValidatorConnection& QuorumDriver::validator(std::size_t index) { return *now().validators.at(index); }

namespace {

// Such a lock is offered to its own committee first: in a later epoch it only skips its number.
// Only the committee of its own epoch can certify it as a lock.
bool is_earlier_lock(const SavedOrder& order, const Network& network) {
  if (order.released && order.released->certificate.vote.epoch != order.request.epoch) return false;
  return std::holds_alternative<LockInto>(order.request.operation) && order.request.epoch < network.epoch;
}

// What failed with a committee is tried again with the next one, if there is one by then. A read overlaps the first query
// for epochs, and is repeated if that finds one or had to outlast a cold start.
template <class Ask>
auto with_newest(QuorumDriver::Impl& driver, bool pinned, Ask ask, bool only_reads = false) -> decltype(ask(driver)) {
  const auto now = [&]() -> QuorumDriver::Impl& { return pinned ? driver : driver.newest(); };
  for (;;) {
    now().start_first_refresh();
    if (!only_reads && !now().first_refresh->is_set()) co_await now().learn_at_first();
    auto& committee = now();
    const bool is_tentative = only_reads && !committee.first_refresh->is_set();
    auto answer = co_await ask(committee);
    if (is_tentative) co_await committee.learn_at_first();
    if (is_tentative && (&now() != &committee || (!answer && answer.error().kind == FailureKind::unavailable)))
      continue;
    if (answer || is_contended(answer.error())) co_return answer;
    co_await committee.learn_epochs();
    if (&now() == &committee) co_return answer;
  }
}

}  // namespace

Task<BatchSignature> QuorumDriver::sign(const crypto::SigningKey& key, const Request& request) {
  return impl_->signer.sign(key, signing_leaf(impl_->network.id, request));
}
Task<BatchSignature> QuorumDriver::sign(const crypto::SigningKey& key, const Attempt& attempt) {
  return impl_->signer.sign(key, signing_leaf(impl_->network.id, attempt));
}
Task<Outcome<Certificate>> QuorumDriver::submit(SavedOrder order) {
  Poll poll;
  co_return co_await submit(std::move(order), poll);
}
Task<Outcome<Certificate>> QuorumDriver::submit(SavedOrder order, Poll& poll) {
  const auto submit_to = [&](Impl& it) {
    return order.released ? it.certify(order.release(), poll) : it.submit(order, poll);
  };
  if (!pinned_ && is_earlier_lock(order, network()))
    if (auto lock = co_await submit_to(*in(order.request.epoch).impl_)) co_return lock;
  auto certificate = co_await with_newest(*impl_, pinned_, submit_to);
  if (!certificate && !order.released && co_await supply_signature(now(), order))
    certificate = co_await with_newest(*impl_, pinned_, submit_to);
  co_return certificate;
}
Task<Outcome<RoundCertificate>> QuorumDriver::prepare(SubmitAttempt attempt, Poll& poll) {
  now().start_first_refresh();
  co_return co_await now().prepare(attempt, poll);
}
Task<Outcome<ExecutionSummary>> QuorumDriver::execute(Proof proof) {
  return with_newest(*impl_, pinned_, [shared = std::make_shared<const Proof>(std::move(proof))](Impl& it) {
    return it.execute(shared);
  });
}
Task<Outcome<ExecutionSummary>> QuorumDriver::execute(Certificate certificate) {
  const Request* request = request_in(certificate.value);
  ZEF_CHECK(request != nullptr && !std::holds_alternative<Lock>(certificate.value.kind));
  Uid account = request->account;
  return execute(Proof{std::move(account), {}, std::move(certificate), std::nullopt});
}
Task<Outcome<AccountSummary>> QuorumDriver::read_account(Uid account, Fresh fresh) {
  const auto ask = [&](Impl& it) { return it.read_account(account, fresh); };
  const bool only_reads = !mutant("reads_in_sequence");
  auto found = co_await with_newest(*impl_, pinned_, ask, only_reads);
  if (!found || pinned_ || now().has_confirmed_epochs) co_return found;
  // The first query for epochs has failed, and the caller may sign for the epoch of this read.
  if (!co_await learn_epochs(options().query_time_max))
    co_return failed(FailureKind::unavailable, "too few validators responded about the current epoch: try again");
  co_return co_await with_newest(*impl_, pinned_, ask, only_reads);
}
Task<Outcome<AccountSummary>> QuorumDriver::query_account(Uid account) {
  return read_account(std::move(account), Fresh::owner);
}
Task<std::set<ValidatorIndex>> QuorumDriver::find_deniers(Uid account, SequenceNumber at) {
  return now().find_deniers(std::move(account), at);
}
Task<Outcome<std::vector<Proof>>> QuorumDriver::fetch_executed(Uid account, SequenceNumber from, SequenceNumber to) {
  co_await now().learn_at_first();
  co_return co_await now().fetch_executed(std::move(account), from, to);
}
Task<void> QuorumDriver::bring_credits(Uid account) { return now().bring_credits(std::move(account)); }

Task<Outcome<Proof>> QuorumDriver::fetch_proof(Uid account, SequenceNumber at) {
  co_return co_await with_newest(*impl_, pinned_, [&](Impl& it) { return it.fetch_proof(account, at); });
}
Task<std::optional<Proof>> QuorumDriver::demand_proof(ValidatorConnection& validator, Uid account, SequenceNumber at) {
  return now().demand_proof(validator, std::move(account), at);
}
Task<Outcome<CertifiedCredit>> QuorumDriver::certify_credit(Uid recipient, ReceivedCredit credit) {
  co_await now().learn_at_first();
  co_return co_await now().certify_credit(std::move(recipient), std::move(credit));
}
Task<Outcome<std::size_t>> QuorumDriver::catch_up(Uid account) {
  co_await now().learn_at_first();
  co_return co_await now().catch_up_all(std::move(account));
}
Task<bool> QuorumDriver::finish_background(Duration limit, Stragglers stragglers) {
  const MonotonicTime deadline = executor().now() + limit;
  bool finished = true;
  for (Impl* one = &now(); one != nullptr && finished; one = pinned_ ? nullptr : one->previous)
    finished = co_await one->finish_background(std::max(deadline - executor().now(), Duration::zero()), stragglers);
  co_return finished;
}
std::size_t QuorumDriver::background_accounts() const {
  std::size_t count = 0;
  for (const auto& waiting : now().behind) count += waiting.proofs.size() + waiting.in_work;
  return count;
}

Task<void> QuorumDriver::learn_epochs() { return now().learn_epochs(); }
Task<bool> QuorumDriver::learn_epochs(Duration timeout) { return now().learn_epochs(timeout); }
Task<bool> QuorumDriver::confirm_committee() { return now().confirm_committee(); }
void QuorumDriver::follow_epochs() { impl_->follow(); }
void QuorumDriver::on_epochs(std::function<void()> callback) { impl_->on_epochs = std::move(callback); }
void QuorumDriver::on_no_quorum(std::function<Task<bool>(Duration)> search) { impl_->on_no_quorum = std::move(search); }
QuorumDriver& QuorumDriver::in(Epoch epoch) {
  Impl* one = impl_;
  while (one->network.epoch < epoch && one->following) one = one->following.get();
  if (!one->pinned) one->pinned.reset(new QuorumDriver(*one));
  return *one->pinned;
}
Task<Outcome<std::size_t>> QuorumDriver::migrate_to_newest(Uid account, std::optional<Certificate> aborted,
                                                           bool insist) {
  return now().migrate_all(std::move(account), std::move(aborted), insist);
}
Task<std::vector<Refusal>> QuorumDriver::holds_on(Uid account) { return now().holds_on(std::move(account)); }
Task<Outcome<bool>> QuorumDriver::finish_bound(Uid account) { return now().finish_bound(std::move(account)); }
Task<Outcome<Testimonies>> QuorumDriver::gather_testimonies(Proof proof, Epoch from) {
  const auto shared = std::make_shared<const Proof>(std::move(proof));
  co_return co_await with_newest(*impl_, pinned_, [&](Impl& it) { return it.gather_testimonies(shared, from); });
}
Task<Outcome<void>> QuorumDriver::bear_out(Proof proof) { return now().bear_out(std::move(proof)); }
Task<bool> QuorumDriver::catch_up_validator(ValidatorConnection& validator, Uid account, SequenceNumber up_to) {
  const CatchUpResult caught_up = co_await now().catch_up_account(validator, std::move(account), up_to,
                                                                  executor().now() + options().operation_time_max);
  co_return !is_behind(caught_up);
}
Task<bool> QuorumDriver::teach(ValidatorConnection& validator) { return now().teach(validator); }
Task<std::vector<std::string>> QuorumDriver::teach_all() {
  std::vector<std::string> silent;
  for (Impl* one : {&now(), now().previous}) {
    for (std::size_t i = 0; one != nullptr && i < one->validators.size(); ++i) {
      one->validators[i]->set_knows(first_epoch);  // whatever it knows
      if (!co_await one->teach(*one->validators[i])) {
        const std::string& name = one->validators[i]->info().name;
        if (std::ranges::find(silent, name) == silent.end()) silent.push_back(name);
      }
    }
  }
  co_return silent;
}

}  // namespace zef::client
