// The verdict on one source, from its last review.
#include <fmt/format.h>

#include <algorithm>

#include "audit/source.h"

namespace zef::audit {

using namespace protocol;

namespace {

// One entry for each member with weight.
std::vector<VoteShare> shares_of(const std::vector<Votes>& by_epoch, const Network& network) {
  std::vector<VoteShare> shares;
  for (std::uint64_t epoch = 0; epoch < by_epoch.size(); ++epoch) {
    const Votes& votes = by_epoch[epoch];
    for (std::size_t i = 0; i < votes.by_validator.size(); ++i)
      if (const ValidatorInfo& voter = network.in(Epoch(epoch)).committee.validators().at(i); voter.weight > 0)
        shares.push_back({epoch, voter.name, votes.by_validator[i], votes.certificates});
  }
  return shares;
}

// A retired key never goes by a name that another key has now.
std::string name_of_key(const Network& network, ValidatorIndex seat, const PublicKey& key) {
  const std::string& name = last_epoch_of(network, seat, key).committee.validators().at(seat.value()).name;
  const auto is_namesake = [&](const ValidatorInfo& it) { return it.name == name && it.public_key != key; };
  return std::ranges::any_of(network.newest().committee.validators(), is_namesake) ? name + " (retired)" : name;
}

// No head names its epochs, so a copy with a forged epoch makes real certificates and fees look wrong.
bool depends_on_epochs(const AuditFault& fault) {
  return fault.rule == "certificate" || fault.rule == "state" || fault.rule == "supply";
}

}  // namespace

bool Source::is_proven(const AuditFault& fault) const {
  return fault.is_signed &&
         (!depends_on_epochs(fault) || work_.has_all_epochs || work_.network.newest().epoch == first_epoch);
}

// The signed faults that were found at this URL, or else those that other URLs prove against the same key.
Faults Source::key_faults() const {
  if (state_ == nullptr) return {};
  Faults faults = state_->faults;
  if (faults.count > 0 || !state_->chain.key) return faults;
  // Otherwise this source could not contradict an epoch that the other URL has forged.
  const bool publishes_all_epochs = own_network_.newest().epoch == work_.network.newest().epoch;
  for (const SourceState& other : work_.sources) {
    if (!may_link_with(other)) continue;
    for (AuditFault fault : other.faults.listed) {
      fault.what += fmt::format(" (found at {})", other.url);
      if (is_proven(fault) && (publishes_all_epochs || !depends_on_epochs(fault))) faults.add(std::move(fault));
    }
  }
  return faults;
}

bool Source::has_lasting_fault() const {
  return std::ranges::any_of(key_faults().listed, [this](const AuditFault& it) { return is_proven(it); });
}

// A validator that lost its store under load can never answer its last claims.
bool Source::has_ended(const Statistics& newest) const {
  return is_retired() && corroborated_ &&
         newest.overdrawn + newest.unconfirmed + newest.unpublished + newest.without_row == 0;
}

bool Source::is_stalled(const Statistics& newest) const {
  if (has_ended(newest)) return false;
  return proven_->next_read_at && *proven_->next_read_at + await_seconds_max <= unix_seconds(work_.executor);
}

std::vector<std::string> Source::gaps(const Statistics& newest) const {
  if (has_unknown_key())
    return {
        "no key of a known epoch has signed these public heads; if this is a newcomer, audit it after its adoption"};
  const bool is_young = proven_ && proven_->age <= clean_age_max;
  const bool stalled = is_young && is_stalled(newest);
  Statistics lasting;  // what no later head explains
  for (const auto count : {&Statistics::evidence, &Statistics::oversized, &Statistics::unconfirmed})
    lasting.*count = newest.*count;
  std::vector<std::string> all = gaps_of(is_young && !stalled ? lasting : newest);
  if (!is_young)
    all.push_back(fmt::format("no public head of the last {} publication rounds is proven", clean_age_max));
  if (stalled)
    all.push_back(fmt::format("the head after {} has been unproven for over an hour", proven_->record.number));
  if (const auto& head = unlinked_ ? unlinked_ : missing_link_)
    all.push_back(fmt::format("heads are missing, so head {} cannot be linked to {}", newest.head, *head));
  if (exceeds_share_)
    all.emplace_back(
        "the source has too many credits or accounts without a published cause, so the rest is not read yet");
  if (work_.only && newest.unproven_fees > 0) all.emplace_back("only an audit of all accounts proves fee income");
  for (const SourceState& other : work_.sources)
    if (work_.witnesses.are_trusted(other.equivocation))
      all.push_back(other.url + " has shown a conflicting certificate, so the ledger is in doubt");
  return all;
}

SourceReport Source::report() const {
  SourceReport report{.url = url(), .error = error_};
  Statistics& statistics = report.statistics =
      statistics_of(work_, state_ != nullptr ? state_->replay.last : HeadRecord());
  for (const auto count : {&Statistics::under_way, &Statistics::late, &Statistics::open, &Statistics::overdrawn,
                           &Statistics::unproven_fees, &Statistics::unconfirmed})
    statistics.*count = waiting_.*count;
  for (const Faults& faults : {key_faults(), damage_}) {
    statistics.faults += faults.count;
    report.faults.insert(report.faults.end(), faults.listed.begin(), faults.listed.end());
  }
  for (AuditFault& fault : report.faults) fault.is_signed = is_proven(fault);
  if (newest_.stray && is_damage(*newest_.stray)) {
    ++statistics.faults;
    report.faults.push_back(fault_of(*newest_.stray));
  } else if (!report.error) {
    report.error = newest_.stray;
  }
  if (statistics.faults == 0 && !report.error) report.gaps = gaps(statistics);
  if (statistics.faults == 0 && proven_) {
    report.has_ended = has_ended(statistics);
    if (report.gaps.empty() && !report.error) statistics = statistics_of(work_, proven_->record);
    statistics.proven_head = proven_->record.number;
    statistics.age = proven_->age;
    if (error_) statistics.age += state_->chain.newest.number - state_->replay.last.number;  // unread heads
    report.proven_read_at = proven_->record.read_at;
  }
  if (certified_) {
    statistics.bytes = certified_->bytes() + states_->bytes();
    statistics.gets = certified_->gets() + states_->gets();
  }
  if (state_ == nullptr || !state_->chain.key) return report;
  const ReplayState& replay = state_->replay;
  statistics.books = replay.books;
  statistics.newest_head = state_->chain.newest.number;
  statistics.behind = work_.header.ledger.requests - (replay.last.counts.requests - withdrawn_);
  if (!work_.only) statistics.superseded = work_.accounts.superseded(replay.id);
  report.key = state_->chain.key;
  report.name = name_of_key(work_.network, state_->chain.validator, *report.key);
  report.retired = is_retired();
  report.votes = shares_of(replay.votes, work_.network);
  return report;
}

}  // namespace zef::audit
