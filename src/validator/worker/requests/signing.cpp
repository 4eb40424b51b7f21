#include "worker/requests/signing.h"

#include <algorithm>
#include <iterator>

#include "base/log.h"
#include "base/mutant.h"
#include "crypto/batch_signer.h"
#include "ledger/external_key.h"
#include "protocol/votes.h"

namespace zef::worker {

using namespace protocol;

struct Signing::Batch {
  std::vector<Part> parts;
  crypto::MerkleTree tree;
  bool has_vote = false;
};

Signing::Signing(const Parts& parts)
    : parts_(parts), prefix_(batch_root_prefix(parts.network.id)), leaves_(parts.network.id) {}

void Signing::end_tick(ledger::RecordNumber after, bool hold) {
  ZEF_CHECK(after >= logged_);  // a response waits for every record before it
  constexpr std::size_t part_max = crypto::BatchSignature::batch_size_max;
  if (after > std::exchange(logged_, after) && !current_.empty() && !std::exchange(paid_, true))
    parts_.executor.cancel(std::exchange(timer_, TimerId::none));  // it may wait for the budget
  gathered_count_ += current_.size();
  while (current_.size() > part_max) {  // more than one signature can cover
    const auto first = std::make_move_iterator(current_.begin());
    std::vector<Item> items(first, first + part_max);
    current_.erase(current_.begin(), current_.begin() + part_max);
    gathered_.push_back({std::move(items), parts_.releases.reserve(after, part_max)});
  }
  if (!current_.empty()) {
    const std::size_t count = current_.size();
    gathered_.push_back({std::exchange(current_, std::exchange(spare_, {})), parts_.releases.reserve(after, count)});
  }
  held_ = hold && !gathered_.empty();
  if (held_) return;
  in_tick_ = true;
  sign_gathered();
  if (!paid_ && !gathered_.empty() && parts_.executor.now() < free_spent_) shed_free_queries();
  in_tick_ = false;
}

void Signing::sign_held() {
  if (!std::exchange(held_, false)) return;
  parts_.executor.at_turn_end([this, &executor = parts_.executor, alive = std::weak_ptr(alive_)] {
    executor.post([this, alive] {
      if (alive.expired()) return;
      const Stage before = parts_.stages.enter(Stage::sign);
      sign_gathered();
      parts_.stages.enter(before);
    });
  });
}

void Signing::sign_gathered() {
  while (!batch_ && !gathered_.empty() && timer_ == TimerId::none) {
    const ledger::SigningPace pace = ledger::pace_of(parts_.key);
    const Duration period = std::max(parts_.period, pace.period);
    if (period > Duration::zero() || pace.free_period > Duration::zero()) {
      const MonotonicTime now = parts_.executor.now();
      const MonotonicTime due = paid_ ? next_ : std::max(next_, free_spent_);
      if (now < due) {
        timer_ = parts_.executor.after(due - now, [this] {
          timer_ = TimerId::none;
          sign_gathered();
        });
        return;
      }
      next_ = now + period;
      if (!paid_) free_spent_ = std::max(free_spent_, now - (free_burst - 1) * pace.free_period) + pace.free_period;
    }
    sign_next();
  }
}

void Signing::shed_free_queries() {
  ZEF_CHECK(!paid_);  // a new vote is never refused for the budget
  const std::size_t limit = mutant("short_signing_queue") ? 16 : free_waiting_max;
  if (gathered_count_ <= limit) return;
  const auto retry_ms = std::chrono::ceil<std::chrono::milliseconds>(free_spent_ - parts_.executor.now()).count();
  const Bytes refusal = codec::encode(Answer(Refused{Overloaded{static_cast<std::uint32_t>(retry_ms)}}));
  while (gathered_count_ > limit) {
    const Part& part = gathered_.back();
    std::vector<ClientAnswer> answers;
    answers.reserve(part.items.size());
    for (const Item& item : part.items) answers.push_back({item.caller, refusal});
    parts_.releases.fill(part.reservation, std::move(answers));
    gathered_count_ -= part.items.size();
    gathered_.pop_back();
  }
}

void Signing::sign_next() {
  ZEF_CHECK(!batch_);  // at most one signature is in flight
  std::size_t count = 0;
  auto end = gathered_.begin();
  while (end != gathered_.end() && count + end->items.size() <= crypto::BatchSignature::batch_size_max)
    count += (end++)->items.size();
  ZEF_CHECK(count > 0);  // end_tick() keeps each part within one batch
  std::vector<Part> parts(std::make_move_iterator(gathered_.begin()), std::make_move_iterator(end));
  gathered_.erase(gathered_.begin(), end);
  gathered_count_ -= count;
  ZEF_CHECK(gathered_.empty() == (gathered_count_ == 0));
  if (gathered_.empty()) paid_ = false;

  leaves_.clear();
  for (const Part& part : parts) {
    for (const Item& item : part.items) {
      const auto* vote = std::get_if<shard::VoteToSign>(&item.what);
      if (const auto* state = std::get_if<AccountState>(&item.what)) leaves_.add_leaf(*state);
      if (const auto* standing = std::get_if<Standing>(&item.what)) leaves_.add_leaf(*standing);
      if (const auto* testimony = std::get_if<Testimony>(&item.what)) leaves_.add_leaf(*testimony);
      if (const auto* round = std::get_if<RoundVote>(&item.what)) leaves_.add_leaf(*round);
      if (const auto* locked = std::get_if<shard::StandingToSign>(&item.what)) leaves_.add_leaf(locked->to_sign());
      if (const auto* page = std::get_if<ChangesPage>(&item.what)) leaves_.add_leaf(*page);
      if (vote != nullptr && !vote->leaf) leaves_.add_leaf(vote->value);
    }
  }
  leaves_.run();
  std::vector<Hash> leaves;
  leaves.reserve(count);
  TickHashes::Index next = 0;
  bool has_vote = false;
  for (const Part& part : parts) {
    for (const Item& item : part.items) {
      const auto* vote = std::get_if<shard::VoteToSign>(&item.what);
      has_vote |= vote != nullptr || std::holds_alternative<RoundVote>(item.what);
      leaves.push_back(vote != nullptr && vote->leaf ? *vote->leaf : leaves_[next++]);
    }
  }
  batch_ =
      std::make_shared<Batch>(Batch{std::move(parts), ledger::batch_tree(parts_.key, std::move(leaves)), has_vote});
  ledger::request_batch(parts_.key, prefix_, batch_->tree,
                        [this, weak = std::weak_ptr(batch_)](const Result<Signature>& signature) {
                          const auto batch = weak.lock();
                          if (!batch) return;          // this worker is gone
                          ZEF_CHECK(batch == batch_);  // the signer responds once to each request
                          batch_.reset();
                          finish(*batch, signature);
                          if (in_tick_) return;
                          sign_gathered();
                          parts_.on_late();
                        });
}

void Signing::finish(Batch& batch, const Result<Signature>& signature) {
  const Stage before = parts_.stages.enter(Stage::sign);
  if (!signature && !std::exchange(failing_, true))
    log::error("worker", "cannot sign votes and responses: {}", signature.error().message);
  if (signature && std::exchange(failing_, false)) log::info("worker", "signing of votes and responses has resumed");
  std::vector<crypto::BatchSignature> signatures;
  if (signature) signatures = crypto::batch_of(batch.tree, *signature);
  if (signature && batch.has_vote && parts_.own_roots != nullptr)
    parts_.own_roots->insert(parts_.key.public_key(), batch.tree.root(), *signature);
  std::size_t next = 0;
  const ReleaseQueue::Reservation& last = batch.parts.back().reservation;
  std::vector<ClientAnswer> answers;
  answers.reserve(signatures.size());
  for (Part& part : batch.parts) {
    for (Item& item : part.items) {
      if (signature) {
        answers.push_back(answer(item, std::move(signatures[next++])));
      } else {
        // The vote stays in the WAL, so a retry gets the same vote once signing works.
        answers.push_back({item.caller, codec::encode(Answer(Refused{Unavailable{"the signing key is unavailable"}}))});
      }
    }
    if (part.reservation == last || mutant("signature_before_durable"))
      parts_.releases.fill(part.reservation, std::exchange(answers, {}));
    else
      parts_.releases.postpone(part.reservation, last);
    part.items.clear();
    if (spare_.capacity() < part.items.capacity()) spare_ = std::move(part.items);
  }
  parts_.stages.enter(before);
}

ClientAnswer Signing::answer(Item& item, crypto::BatchSignature signature) {
  const auto encode = [&](const Answer& answer) {
    const Stage before = parts_.stages.enter(Stage::send);
    ClientAnswer out{item.caller, codec::encode(answer)};
    parts_.stages.enter(before);
    return out;
  };
  if (auto* state = std::get_if<AccountState>(&item.what))
    return encode(SignedAccountState{std::move(*state), parts_.validator, std::move(signature)});
  if (auto* standing = std::get_if<Standing>(&item.what))
    return encode(SignedStanding{std::move(*standing), parts_.validator, std::move(signature)});
  if (auto* testimony = std::get_if<Testimony>(&item.what))
    return encode(SignedTestimony{std::move(*testimony), parts_.validator, std::move(signature)});
  if (const auto* round = std::get_if<RoundVote>(&item.what))
    return encode(SignedRoundVote{*round, parts_.validator, std::move(signature)});
  if (auto* locked = std::get_if<shard::StandingToSign>(&item.what))
    return encode(
        StandingWithLock{{std::move(locked->standing), parts_.validator, std::move(signature)}, *locked->lock});
  if (auto* page = std::get_if<ChangesPage>(&item.what))
    return encode(ChangesPages{{SignedChangesPage{std::move(*page), std::move(signature)}}});
  auto& vote = std::get<shard::VoteToSign>(item.what);
  // Votes of instances are signed afresh each time: what is signed is the same.
  const Request* request = request_in(vote.value);
  ServedShard* owned = request != nullptr ? parts_.shards.find(item.shard) : nullptr;
  if (owned != nullptr)
    owned->shard.attach_signature(request->account, vote.request, epoch_of(vote.value), parts_.validator, signature);
  return encode(Voted{{std::move(vote.value), parts_.validator, std::move(signature)}});
}

}  // namespace zef::worker
