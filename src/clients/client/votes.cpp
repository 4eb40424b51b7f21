#include "client/votes.h"

#include <fmt/core.h>

#include <algorithm>

#include "client/groups.h"

namespace zef::client {
namespace {

std::string what_frees(const Votes& votes) {
  if (votes.binding() == 0) return "the account can pay again in the network's next epoch";
  if (votes.binding() == 1) return "the network's next epoch finishes one of them, and then the account can pay again";
  if (votes.silent > 0)
    return "try again when all validators respond: they may show that the next epoch frees the account";
  return "only a wallet that has the certificate of one of them can free the account";
}

}  // namespace

Votes::Votes(const Committee& committee_in, const AccountSummary& found) : committee(committee_in) {
  free = silent = committee.total_weight();
  for (const auto& [index, state] : found.answers) {
    const Weight weight = committee.find(index)->weight;
    silent -= weight;
    if (state.next > found.next) goes_on = true;
    if (state.next != found.next || !state.pending) continue;
    free -= weight;
    by_request[*state.pending] += weight;
  }
}

bool Votes::are_lost() const {
  Weight most = 0;
  for (const auto& [request, weight] : by_request) most = std::max(most, weight);
  return are_split() && most > committee.faulty_max() && most + free < committee.quorum();
}

std::ptrdiff_t Votes::binding() const {
  return std::ranges::count_if(by_request, [this](const auto& one) {
    return one.second + silent >= committee.quorum() - committee.faulty_max();
  });
}

std::optional<std::string> why_frozen(const Committee& committee, const AccountSummary& found, bool is_shared) {
  const Votes votes(committee, found);
  if (!votes.are_lost()) return std::nullopt;
  return fmt::format(
      "account {} is stuck: {} several requests for its operation {}, and validators have voted for each, so that none "
      "can get a quorum; {}",
      found.account.text(), is_shared ? "its members have approved" : "copies of its key have signed",
      found.next.value(), what_frees(votes));
}

}  // namespace zef::client
