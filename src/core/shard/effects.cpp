// Receives and acknowledges effects between shards (C3, C4; docs/internals/architecture.md). No effect can fail or wait
// for another: each is applied exactly once, by its index.
#include "base/log.h"
#include "base/mutant.h"
#include "shard/caused_effects.h"
#include "shard/received.h"
#include "shard/state.h"

namespace zef::shard {

namespace {

// Far above everything that could ever be paid in fees, far below what a Balance can hold.
constexpr Balance fee_total_max = Balance{1} << 96;

// The request of a verified proof at this sequence number. Null if the proof does not cover it.
const VerifiedProof::Item* find_item(const VerifiedProof& proof, SequenceNumber at) {
  const auto& items = proof.requests();
  const SequenceNumber first = items.front().request->sequence_number;
  if (at < first || at.value() - first.value() >= items.size()) return nullptr;
  return &items[static_cast<std::size_t>(at.value() - first.value())];
}

}  // namespace

std::optional<ReceivedEntry> received_entry(const Effect& effect) {
  if (const auto* credit = std::get_if<Credit>(&effect))
    return ReceivedEntry{credit->recipient, {credit->sender, credit->sequence_number, credit->amount}};
  if (const Open* open = opening(effect); open != nullptr && open->funding > Amount(0)) {
    const auto parent = open->new_id.parent();
    // Readers of old history pass stored records that effect_problem() has not checked.
    if (!parent || open->new_id.parts().back() > SequenceNumber::max) return std::nullopt;
    return ReceivedEntry{open->new_id, {*parent, SequenceNumber(open->new_id.parts().back()), open->funding}};
  }
  return std::nullopt;
}

std::optional<std::string> effect_problem(const Network& network, ShardId destination, const Effect& effect) {
  if (const auto* start = std::get_if<Start>(&effect)) {
    if (!std::holds_alternative<StartInstance>(start->request.operation))
      return "the request in a start effect does not start an instance";
    if (started_by(start->request).new_id.depth() == 1) return "an instance has the UID of a genesis account";
  }
  if (shard_of(target_of(effect)) != destination) return "an effect is addressed to a different shard";
  if (const Open* open = opening(effect)) {
    if (open->new_id.depth() == 1) return "a genesis account cannot be opened";
    if (open->new_id.parts().back() > SequenceNumber::max) return "the UID contains an impossible sequence number";
  }
  if (const auto* total = std::get_if<FeeTotal>(&effect)) {
    const auto is_its = [&](const ValidatorInfo& it) { return it.reward_account == total->reward_account; };
    bool is_known = false;
    for (std::uint64_t epoch = 0; !is_known && epoch <= network.newest().epoch.value(); ++epoch)
      is_known = std::ranges::any_of(network.in(Epoch(epoch)).committee.validators(), is_its);
    if (!is_known) return "a fee total is not addressed to a reward account";
    if (total->total < 0 || total->total > fee_total_max) return "a fee total is out of range";
  }
  return std::nullopt;
}

RuleResult<VerifiedEffects> VerifiedEffects::derive(const Network& network, const EffectBatch& batch,
                                                    const std::vector<VerifiedProof>& proofs, Epoch learned) {
  if (network.find(learned) == nullptr) return refuse(WrongEpoch{network.newest().epoch});
  const auto invalid = [](std::string why) { return refuse(InvalidCertificate{std::move(why)}); };
  if (batch.first > UINT64_MAX - batch.effects.size()) return invalid("the effect indexes overflow");
  for (const VerifiedProof& proof : proofs) {
    if (shard_of(proof.proof().account) != batch.source)
      return invalid("a proof is for an account of a different shard");
  }

  VerifiedEffects result;
  result.source_ = batch.source;
  result.destination_ = batch.destination;
  result.learned_ = learned;
  result.first_ = batch.first;
  result.effects_.reserve(batch.effects.size());
  const VerifiedProof::Item* derived_from = nullptr;  // effects of one request are usually adjacent
  std::vector<Effect> derived;
  for (const SentEffect& sent : batch.effects) {
    if (const auto* entry = std::get_if<Listed>(&sent)) {
      if (shard_of_owner(entry->owner) != batch.destination)
        return invalid("an owner entry belongs to a different shard");
      result.listings_.emplace_back(result.end(), *entry);
      continue;
    }
    if (const auto* total = std::get_if<FeeTotal>(&sent)) {
      result.effects_.emplace_back(*total);
    } else {
      const auto [certified, position] = *shard::certified(sent);
      if (certified.proof >= proofs.size()) return invalid("an effect refers to a missing proof");
      const auto* item = find_item(proofs[certified.proof], certified.sequence_number);
      if (item == nullptr) return invalid("an effect refers to a request that its proof does not cover");
      if (item != derived_from) {
        derived = effects_of(*item->request, item->hash);
        derived_from = item;
      }
      if (certified.ordinal >= derived.size()) return invalid("an effect is not among those that its request causes");
      result.effects_.push_back(with_position(derived[certified.ordinal], position));
    }
    if (auto problem = effect_problem(network, batch.destination, result.effects_.back()))
      return invalid(std::move(*problem));
  }
  return result;
}

VerifiedEffects VerifiedEffects::of_neighbour(const Shard& source, ShardId destination, std::uint64_t end,
                                              std::size_t limit, CausedEffects& caused) {
  const Shard::State& state = *source.state_;
  const OutboxView outbox = state.outboxes.to(destination);
  VerifiedEffects result;
  result.source_ = state.id;
  result.destination_ = destination;
  result.learned_ = state.learned;
  result.first_ = outbox.first();
  end = std::min<std::uint64_t>(end, outbox.first() + std::min<std::uint64_t>(limit, outbox.waiting()));
  for (std::uint64_t index = outbox.first(); index < end; ++index) {
    const WaitingEffect& waiting = outbox.at(index);
    if (const auto* entry = std::get_if<Listed>(&waiting.effect)) {
      result.listings_.emplace_back(index, *entry);
      continue;
    }
    if (const auto* total = std::get_if<FeeTotal>(&waiting.effect)) {
      result.effects_.emplace_back(*total);
      continue;
    }
    const auto& certified = std::get<CertifiedEffect>(waiting.effect);
    const Request* request = vouched_request(*waiting.proof, certified.sequence_number);
    ZEF_CHECK(request != nullptr);  // execution and loading queue only effects that their proof covers
    const Effect* effect = caused.at(*request, certified.ordinal);
    ZEF_CHECK(effect != nullptr);
    result.effects_.push_back(with_position(*effect, waiting.position));
    if (caused.derived() >= derived_at_once_max) break;
  }
  return result;
}

ShardOutput Shard::receive(const VerifiedEffects& effects) {
  ZEF_CHECK(effects.destination() == state_->id);
  const std::uint64_t expected = mutant("forget_inbox_mark") ? effects.first() : watermark(effects.source());
  // A batch after a gap will be resent. One below the watermark is a retry after a lost acknowledgement.
  if (effects.first() > expected || effects.end() <= expected) return {};
  // H10: a new account must not get votes in an epoch for which its parent has given a standing (E8).
  ShardOutput outcome = mutant("child_votes_in_ended_epoch") ? ShardOutput() : learn(effects.learned_);
  const auto& listings = effects.listings_;
  auto listing = std::ranges::lower_bound(listings, expected, {}, [](const auto& it) { return it.first; });
  const std::uint64_t run_end = listing == listings.end() ? effects.end() : listing->first;
  if (run_end == expected) {
    ListingsReceived record{effects.source(), expected, {}};
    for (; listing != listings.end() && listing->first == expected + record.listings.size(); ++listing)
      record.listings.push_back(listing->second);
    state_->apply_listings(record);
    outcome.records.emplace_back(std::move(record));
    return outcome;
  }
  const std::size_t applied = expected - effects.first() - static_cast<std::size_t>(listing - listings.begin());
  ZEF_CHECK(applied + (run_end - expected) <= effects.effects().size());  // both lists share one range of indexes
  const auto fresh = std::span(effects.effects()).subspan(applied, run_end - expected);
  state_->apply_effects(effects.source(), expected, fresh);
  outcome.records.emplace_back(EffectsReceived{effects.source(), expected, {fresh.begin(), fresh.end()}});
  return outcome;
}

ShardOutput Shard::acknowledge(ShardId destination, std::uint64_t up_to) {
  const OutboxView outbox = state_->outboxes.to(destination);
  if (up_to > outbox.end())
    return {.answer = Refusal(Malformed{"the acknowledgement covers effects that were not sent"})};
  if (up_to <= outbox.first()) return {};
  state_->apply_acknowledgement(destination, up_to);
  ShardOutput outcome;
  outcome.records.emplace_back(EffectsAcknowledged{destination, up_to});
  return outcome;
}

void Shard::State::apply_effects(ShardId source, std::uint64_t first, std::span<const Effect> effects) {
  const auto conserved = conserved_sum();
  for (const Effect& effect : effects) apply_effect(source, effect);
  ZEF_CHECK(conserved_sum() == conserved);  // I4: each received amount is credited or burned, once
  advance_watermark(source, first, effects.size());
}

void Shard::State::advance_watermark(ShardId source, std::uint64_t first, std::size_t count) {
  ZEF_CHECK(first == watermarks[source]);  // C3: no effect is skipped or applied twice
  ZEF_CHECK(first + count > first);        // replay refuses a record that is empty or overflows the index
  watermarks.set(source, first + count);
  mark_changed();
  changes.watermarks.insert(source);
}

// Never fails and never waits, whatever the account is: that is what lets effects commute (I3).
void Shard::State::apply_effect(ShardId source, const Effect& effect) {
  if (const auto* start = std::get_if<Start>(&effect)) return apply_start(start->request);
  AccountRecord& account = find_or_add(target_of(effect));
  touch(account);
  if (const auto* total = std::get_if<FeeTotal>(&effect)) {  // C3: only the increase is credited, so a total may repeat
    Balance& known = fee_totals[{total->reward_account, source}];
    if (total->total <= known) return;
    credit(account, total->total - known);
    totals.fees_credited += total->total - known;
    known = total->total;
    return;
  }
  // Certified a second time, by another request: impossible with at most f Byzantine. The first owner stays, and the
  // funding is kept all the same, so that I4 holds.
  if (const Open* open = opening(effect)) {
    if (account.owner || account.closed) {
      log::error("shard",
                 "evidence of equivocation: an account was created twice, so more than f validators are Byzantine",
                 {{"account", open->new_id.text()}});
      ++totals.conflicts;
    } else {
      accounts.set_owner(account, open->new_owner);
      account.head = open->head;
      if (const OpenIn* in = opening_in_epoch(effect)) {  // E8: a new account starts in its parent's epoch
        account.epoch = static_cast<std::uint32_t>(in->epoch.value());
        account.left = in->left;
        if (std::holds_alternative<OpenIn>(effect))
          account.epoch_entry = std::make_unique<EpochEntry>(EpochEntry{account.next, {}});
      }
      if (mutant("child_newest")) {
        account.epoch = static_cast<std::uint32_t>(network->newest().epoch.value());
        account.left = false;
        account.epoch_entry = std::make_unique<EpochEntry>(EpochEntry{account.next, {}});
      }
    }
  }
  const Balance amount = amount_of(effect).value();
  credit(account, mutant("credit_twice") ? 2 * amount : amount);
  totals.received += amount;
  if (const auto entry = received_entry(effect)) account.received.add(*entry);
}

// C4: what reaches a tombstone is burned.
void Shard::State::credit(AccountRecord& account, Balance amount) {
  if (account.closed) {
    if (!mutant("lose_late_credits")) totals.burned += amount;
  } else {
    accounts.set_balance(account, account.balance + amount);
    totals.balances += amount;
  }
}

void Shard::State::apply_acknowledgement(ShardId destination, std::uint64_t up_to) {
  mark_changed();
  outboxes.drop_below(destination, up_to);
}

}  // namespace zef::shard
