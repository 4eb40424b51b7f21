#include "client/quorum/epoch_tally.h"

#include <algorithm>

namespace zef::client {

void EpochTally::add(Weight weight, std::vector<Adoption> decisions) {
  if (decisions.empty()) return;
  const Adoption& first = decisions.front();
  const auto is_same = [&](const List& it) { return it.decisions.front().what.next == first.what.next; };
  if (std::ranges::any_of(lists_, is_same) || (check_next(known_, first.what.next) && check_signed(known_, first)))
    lists_.push_back({weight, std::move(decisions)});
}

void EpochTally::choose(bool is_complete) {
  const auto teaches_next = [&](const List& list) {
    const std::size_t at = known_.newest().epoch.value() - known_.epoch.value();
    if (at >= list.decisions.size()) return false;
    Weight weight = 0;
    bool is_unanimous = is_complete;
    for (const List& other : lists_)
      if (at < other.decisions.size() && other.decisions[at].what.next == list.decisions[at].what.next)
        weight += other.weight;
      else
        is_unanimous = false;
    return (is_unanimous || weight > asked_.committee.faulty_max()) && learn(known_, list.decisions[at]) == true;
  };
  while (std::ranges::any_of(lists_, teaches_next)) {  // each step takes a further decision of some list
  }
}

}  // namespace zef::client
