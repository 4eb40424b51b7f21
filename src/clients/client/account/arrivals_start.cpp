#include "client/account/arrivals_start.h"

#include <algorithm>

namespace zef::client {
namespace {

// Reads in which at most f weight advances: these validators may be listing without end.
constexpr std::size_t doubtful_reads_max = 256;

// The part of one validator's list that precedes the starting point.
struct Prefix {
  Weight weight = 0;
  bool counts = false;  // the starting point has a position in this list
  std::optional<std::uint64_t> end;
  std::uint64_t position = 0;
  KnownCredits::Watermarks highest;
  bool complete = false;

  // Whether it advanced, and is still incomplete.
  bool extend(const ListPart& list) {
    if (complete || (!list.answered && list.passed.empty())) return false;
    if (!end) end = list.total;
    for (auto id = list.passed.begin(); id != list.passed.end() && position < *end; ++id, ++position)
      highest[id->first] = std::max(highest[id->first], id->second);
    complete = position == *end || (list.answered && !list.more);
    return !complete;
  }
};

template <class Predicate>
Weight weight_where(const std::vector<Prefix>& prefixes, Predicate predicate) {
  Weight weight = 0;
  for (const Prefix& prefix : prefixes)
    if (predicate(prefix)) weight += prefix.weight;
  return weight;
}

bool is_evidence(const Prefix& prefix) { return prefix.counts && prefix.complete; }

// For each sender, the highest number that prefixes of the `needed` weight reach.
KnownCredits::Watermarks agreed_watermarks(const std::vector<Prefix>& prefixes, Weight needed) {
  KnownCredits::Watermarks agreed;
  for (const Prefix& prefix : prefixes)
    for (const CreditId id : prefix.highest)
      if (!covers(agreed, id) &&
          weight_where(prefixes, [&](const Prefix& other) { return covers(other.highest, id); }) >= needed)
        agreed[id.first] = id.second;
  return agreed;
}

// A credit is old if more than f weight has it before the starting point. If less weight than that remains of the committee
// that an old cursor was written for, those validators are the only evidence.
ArrivalProgress conclude(const std::vector<Prefix>& prefixes, const std::vector<ListedCredit>& listed,
                         const Committee& committee) {
  const Weight evidence = weight_where(prefixes, is_evidence);
  const Weight needed = evidence == 0 || evidence > committee.faulty_max() ? committee.faulty_max() + 1 : evidence;
  const KnownCredits::Watermarks old = agreed_watermarks(prefixes, needed);
  KnownCredits::Saved known{{old.begin(), old.end()}, {}, {}};
  for (const ListedCredit& one : listed) {
    const CreditId id(one.credit.sender, one.credit.sequence_number);
    // A validator that joined late lists old credits as if they were new; the others have them, and are not in `by`.
    Weight earlier = 0;
    for (std::size_t i = 0; i < prefixes.size(); ++i)
      if (covers(prefixes[i].highest, id) && std::ranges::count(one.by, i, &ValidatorIndex::value) == 0)
        earlier += prefixes[i].weight;
    if (one.told)
      known.reported.push_back(id);
    else if (covers(old, id) && earlier < needed)
      known.owed.push_back(id);
  }
  ArrivalProgress progress{{}, KnownCredits(known)};
  for (const Prefix& prefix : prefixes) {
    const bool all_old =
        std::ranges::all_of(prefix.highest, [&](const CreditId& id) { return covers(old, id); }) &&
        std::ranges::none_of(known.owed, [&](const CreditId& id) { return covers(prefix.highest, id); });
    progress.positions.push_back(all_old ? prefix.position : 0);
  }
  return progress;
}

}  // namespace

Task<std::optional<ArrivalProgress>> read_old_credits(QuorumDriver& quorum, Epoch epoch, Uid account,
                                                      StartingPoint start, CreditReader* shared) {
  QuorumDriver& members = quorum.in(epoch);
  const Committee& committee = members.network().committee;
  std::vector<Prefix> prefixes(members.size());
  for (std::size_t i = 0; i < prefixes.size(); ++i) {
    prefixes[i].weight = members.validator(i).weight();
    prefixes[i].counts = start.now || start.places.at(i);
    if (!start.now) prefixes[i].end = start.places[i].value_or(0);
  }
  const Weight counting = weight_where(prefixes, [](const Prefix& prefix) { return prefix.counts; });
  const bool all_count = counting == committee.total_weight();
  CreditReader own(quorum, epoch, all_count ? quorum.options().straggler_time : credit_answer_time_max);
  CreditReader& reader = all_count && shared != nullptr ? *shared : own;
  const auto has_quorum = [&] {
    return weight_where(prefixes, [](const Prefix& prefix) { return prefix.complete; }) >= committee.quorum();
  };
  for (std::size_t doubtful = 0; doubtful < doubtful_reads_max;) {
    std::vector<std::uint64_t> positions;
    for (const Prefix& prefix : prefixes) positions.push_back(prefix.position);
    const CreditsRead read = co_await reader.read(account, std::move(positions), [](const CreditId&) { return true; });
    Weight advancing = 0;
    for (std::size_t i = 0; i < prefixes.size(); ++i)
      if (prefixes[i].extend(read.lists[i])) advancing += prefixes[i].weight;
    const bool enough = weight_where(prefixes, is_evidence) >= std::min<Weight>(counting, committee.quorum());
    if (advancing == 0 || (enough && has_quorum())) break;
    if (advancing <= committee.faulty_max()) ++doubtful;
  }
  if (!has_quorum()) co_return std::nullopt;
  co_return conclude(prefixes, start.listed, committee);
}

}  // namespace zef::client
