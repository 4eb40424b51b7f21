#include "protocol/messages.h"

#include "base/overload.h"

namespace zef::protocol {

const Uid& instance_of(const InstanceMessage& message) {
  return *std::visit(
      Overload{[](const OneOf<SubmitProposal, EndInstance> auto& it) { return &it.proposal.instance; },
               [](const OneOf<SubmitInstanceCertificate, AskTimeout, ShowLocks> auto& it) { return &it.instance; }},
      message);
}

const codec::Rare<Proof>& start_of(const InstanceMessage& message) {
  return std::visit([](const auto& it) -> const codec::Rare<Proof>& { return it.start; }, message);
}

const Uid& account_in(const BatchedQuery& query) {
  return *std::visit(Overload{[](const OneOf<SubmitProof, SubmitTestified> auto& it) { return &it.proof.account; },
                              [](const auto& it) { return &it.account; }},
                     query);
}

Query unbatched(BatchedQuery query) {
  return std::visit([](auto& it) { return Query(std::move(it)); }, query);
}

Query plain(BulkQuery query) {
  return std::visit([](auto& it) { return Query(std::move(it)); }, query);
}

BatchedAnswer batched(Answer answer) {
  return std::visit(
      Overload{[](OneOf<Refused, SignedAccountState, SignedStanding, SignedTestimony> auto& it) {
                 return BatchedAnswer(std::move(it));
               },
               [](auto&) { return BatchedAnswer(Refused{Malformed{"the response is for another query"}}); }},
      answer);
}

void add_to(Totals& sum, const Totals& more) {
  [&]<auto... Members>(codec::Fields<Members...>) { ((sum.*Members += more.*Members), ...); }(Totals::fields);
}

}  // namespace zef::protocol
