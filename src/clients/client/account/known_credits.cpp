#include "client/account/known_credits.h"

#include <iterator>

namespace zef::client {

bool covers(const KnownCredits::Watermarks& watermarks, const CreditId& id) {
  const auto watermark = watermarks.find(id.first);
  return watermark != watermarks.end() && id.second <= watermark->second;
}

KnownCredits::KnownCredits(const Saved& saved)
    : watermarks_(saved.watermarks.begin(), saved.watermarks.end()), owed_(saved.owed.begin(), saved.owed.end()) {
  for (const CreditId& id : saved.reported) add(id);
}

KnownCredits::Saved KnownCredits::save() const {
  Saved saved{{watermarks_.begin(), watermarks_.end()}, {}, {owed_.begin(), owed_.end()}};
  for (const auto& [id, validators] : reported_) saved.reported.push_back(id);
  return saved;
}

bool KnownCredits::contains(const CreditId& id) const {
  return covers(watermarks_, id) ? !owed_.contains(id) : reported_.contains(id);
}

void KnownCredits::add(const CreditId& id) {
  if (covers(watermarks_, id))
    owed_.erase(id);
  else
    reported_.try_emplace(id);
}

void KnownCredits::passed(const CreditId& id, ValidatorIndex validator, const Committee& committee) {
  const auto entry = reported_.find(id);
  if (entry == reported_.end()) return;
  entry->second.insert(validator);
  Weight weight = 0;
  for (const ValidatorIndex index : entry->second) weight += committee.find(index)->weight;
  if (weight < committee.quorum()) return;
  watermarks_[id.first] = id.second;
  reported_.erase(reported_.lower_bound({id.first, SequenceNumber(0)}), std::next(entry));
}

void KnownCredits::forget_validators() {
  for (auto& [id, validators] : reported_) validators.clear();
}

}  // namespace zef::client
