#include "worker/health.h"

#include <fmt/core.h>

#include <utility>

#include "base/log.h"
#include "crypto/batch_signer.h"
#include "crypto/verify.h"
#include "protocol/signing.h"
#include "store/advice.h"
#include "worker/state/lost_votes_record.h"

namespace zef::worker {

HealthWatch::Signed HealthWatch::timed(Signed then) const {
  const auto asked = signatures_->asked.insert(parts_.executor.now());
  return [&clock = parts_.executor, weak = std::weak_ptr(signatures_), asked,
          then = std::move(then)](Result<crypto::Signature> signature) mutable {
    if (const auto state = weak.lock()) {
      state->asked.erase(asked);
      state->failure = signature ? "" : signature.error().message;
      if (signature) state->succeeded = clock.now();
    }
    then(std::move(signature));
  };
}

void HealthWatch::request(ByteView message, Signed then) const { parts_.key.request(message, timed(std::move(then))); }

void HealthWatch::request_node(ByteView prefix, const crypto::Hash& left, const crypto::Hash& right,
                               Signed then) const {
  ZEF_CHECK(needs_nodes());
  external_->request_node(prefix, left, right, timed(std::move(then)));
}

// A signer that refuses one permission still signs everything else, so the outcome is no test of the key.
void HealthWatch::request_vote(ByteView prefix, const crypto::Hash& leaf, const ledger::VotePermission& permission,
                               Signed then) const {
  if (external_ == nullptr) return ExternalKey::request_vote(prefix, leaf, permission, std::move(then));
  external_->request_vote(prefix, leaf, permission, std::move(then));
}

void HealthWatch::start() {
  if (external_ != nullptr) scope_.spawn(ping());
}

Task<> HealthWatch::ping() {
  for (;;) {
    co_await sleep_for(parts_.executor, ping_period);
    auto answered = co_await ledger::check_key(parts_.key);
    if (!answered)
      answered = co_await ledger::check_key(parts_.key);  // one broken connection, or a pause of ours, is no fault
    const bool failed_before = !std::exchange(ping_failure_, answered ? "" : answered.error().message).empty();
    if (!answered && !failed_before) log::error("worker", "the key cannot sign: {}", ping_failure_);
    if (!answered || !failed_before) continue;
    log::info("worker", "the key can sign again");
    if (!signatures_->failure.empty() && !testing_key_) scope_.spawn(run_key_test());
  }
}

void HealthWatch::wrote() {
  const MonotonicTime now = parts_.executor.now();
  const std::optional<MonotonicTime> previous = std::exchange(wrote_, now);
  if (!store_failure_.starts_with(store::advice::of_anchor)) return store_failure_.clear();
  // A WAL write says nothing about the anchor, so the first one in each second repeats the test.
  const bool is_first = !previous || *previous < std::chrono::floor<std::chrono::seconds>(now);
  if (is_first && !testing_store_) scope_.spawn(run_store_test());
}

Task<Result<void>> HealthWatch::test_signature() {
  protocol::Hash leaf;
  parts_.rng.fill(leaf.bytes);
  const crypto::MerkleTree tree = ledger::batch_tree(*this, {leaf});
  const Bytes prefix = protocol::batch_root_prefix(parts_.network);
  const Bytes message = crypto::root_message(prefix, tree.root());
  ZEF_CO_TRY_ASSIGN(const auto& signature, co_await from_callback<Result<crypto::Signature>>([&](auto done) {
                      ledger::request_batch(*this, prefix, tree, std::move(done));
                    }));
  const bool valid = crypto::verify(public_key(), message, signature);
  wrong_signature_ = valid ? "" : "the signer's signature does not match the validator's key " + public_key().hex();
  if (!valid) co_return fail(ErrorKind::refused, wrong_signature_);
  co_return Result<void>{};
}

void HealthWatch::begin_test(bool& running) {
  ZEF_CHECK(!running);  // callers share a test, because each costs a request or a signature
  running = true;
}

void HealthWatch::end_test(bool& running) {
  running = false;
  test_ended_.set();
  test_ended_.reset();
}

Task<> HealthWatch::run_key_test() {
  begin_test(testing_key_);
  (void)co_await test_signature();  // key_fault() has the outcome
  end_test(testing_key_);
}

Task<> HealthWatch::run_store_test() {
  begin_test(testing_store_);
  store_failure_ = co_await parts_.test_store();
  if (store_failure_.empty()) wrote();
  end_test(testing_store_);
}

Task<> HealthWatch::probe_lost_votes() {
  begin_test(probing_votes_);
  votes_probed_ = parts_.executor.now();
  (void)co_await parts_.lost_votes.refresh();  // a store that fails is a fault of its own
  end_test(probing_votes_);
}

Task<> HealthWatch::check(Duration fresh_for) {
  const MonotonicTime began = parts_.executor.now();
  const auto stale = [&](std::optional<MonotonicTime> done) { return !done || began - *done >= fresh_for; };
  // An external key keeps a real signature fresh itself, at a rate that a KMS's bill allows, and pings report it.
  const bool pinged = external_ != nullptr && signatures_->succeeded && fresh_for > Duration::zero();
  if (!testing_key_ && ((!pinged && stale(signatures_->succeeded)) || !key_fault().empty()))
    scope_.spawn(run_key_test());
  if (!testing_store_ && parts_.test_store && (stale(wrote_) || !store_fault().empty())) scope_.spawn(run_store_test());
  if (!probing_votes_ && !parts_.lost_votes.confirmed() && stale(votes_probed_)) scope_.spawn(probe_lost_votes());
  const MonotonicTime give_up = began + check_time_max;
  while ((testing_key_ || testing_store_ || probing_votes_) && parts_.executor.now() < give_up)
    co_await test_ended_.wait_for(give_up - parts_.executor.now());
}

std::string HealthWatch::key_fault() const {
  if (!wrong_signature_.empty()) return wrong_signature_;
  if (!ping_failure_.empty()) return ping_failure_;
  if (!signatures_->failure.empty()) return "the last signature failed: " + signatures_->failure;
  if (signatures_->asked.empty()) return "";
  const Duration waited = parts_.executor.now() - *signatures_->asked.begin();
  if (waited < signature_time_max) return "";
  return fmt::format("the signer has not returned a signature for {} s", waited / std::chrono::seconds(1));
}

std::string HealthWatch::store_fault() const {
  if (std::string known = parts_.known_store_error ? parts_.known_store_error() : ""; !known.empty()) return known;
  // The store may accept other writes, and refuse only those of the WAL.
  if (const Duration writing = parts_.log_writing(); writing >= slot_time_max)
    return fmt::format("the store has not confirmed a WAL write for {} s", writing / std::chrono::seconds(1));
  return store_failure_;
}

std::vector<ledger::peer::WorkerFault> HealthWatch::faults() const {
  namespace cause = ledger::peer::cause;
  std::vector<ledger::peer::WorkerFault> faults;
  if (parts_.lost_votes.confirmed()) faults.push_back({cause::lost_votes, lost_votes_detail});
  if (std::string detail = store_fault(); !detail.empty()) faults.push_back({cause::store, std::move(detail)});
  if (std::string detail = key_fault(); !detail.empty()) faults.push_back({cause::signer, std::move(detail)});
  if (const std::string why = parts_.publication_failure(); !why.empty())
    faults.push_back({cause::publication, "the last publication failed: " + why});
  return faults;
}

}  // namespace zef::worker
