#include "client/account/votes.h"

#include <fmt/core.h>

#include <algorithm>

#include "client/account/groups.h"
#include "client/quorum/old_bound.h"

namespace zef::client {
namespace {

std::string what_frees(const Votes& votes) {
  if (votes.binding() == 0) return "the account can pay again in the network's next epoch";
  if (votes.binding() == 1) return "the network's next epoch finishes one of them, and then the account can pay again";
  if (votes.silent > 0)
    return "try again when all validators respond: they may show that the next epoch frees the account";
  return "only a wallet that has the certificate of one of them can free the account";
}

std::string split_text(const Votes& votes, const Uid& account, SequenceNumber at, bool is_shared) {
  return fmt::format(
      "account {} is stuck: {} several requests for its operation {}, and validators have voted for each, so that none "
      "can get a quorum; {}",
      account.text(), is_shared ? "its members have approved" : "copies of its key have signed", at.value(),
      what_frees(votes));
}

}  // namespace

Votes::Votes(const Network& network, const std::vector<Commitment>& reports) : committee(network.committee) {
  free = silent = committee.total_weight();
  for (const Commitment& report : reports) {
    silent -= report.weight;
    if (report.orders.empty()) continue;
    free -= report.weight;
    by_request[hash_of(network.id, report.orders.front().request)] += report.weight;
  }
}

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
  return split_text(votes, found.account, found.next, is_shared);
}

std::string why_split(const Network& network, const std::vector<Commitment>& reports, const RequestOrder& order) {
  Weight bound_twice = 0;
  for (const Commitment& report : reports) bound_twice += report.orders.size() > 1 ? report.weight : 0;
  const Request& request = order.request;
  const bool is_shared = order.approved.has_value();
  return bound_twice > network.committee.faulty_max()
             ? pair_bound_text(request.account, request.sequence_number, is_shared)
             : split_text(Votes(network, reports), request.account, request.sequence_number, is_shared);
}

}  // namespace zef::client
