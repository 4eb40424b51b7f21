// The oracle for rules P3 to P5. It compares the votes that one validator has sent for one sequence number, together with
// the queries that earned them. Responses can overtake each other, so no check depends on their order.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <unordered_map>
#include <vector>

#include "protocol/messages.h"
#include "sim/epoch_entry.h"
#include "sim/journal.h"
#include "sim/request_key.h"

namespace zef::sim {

class VoteJudge {
 public:
  VoteJudge(const protocol::Network& rules, Journal& journal) : rules_(rules), journal_(journal) {}

  void fast_vote(std::size_t validator, const protocol::Request& request, protocol::Epoch epoch);
  // `entry`: how the account entered the vote's epoch, or null if it did not at this number.
  void prepare_vote(std::size_t validator, const protocol::SubmitAttempt& query, const protocol::RoundVote& vote,
                    const EpochEntry* entry);
  // An Accept vote or a final vote.
  void release_vote(std::size_t validator, const protocol::Release& release, protocol::Epoch epoch, bool is_final);

 private:
  struct Prepared {
    protocol::RoundVote vote;
    std::optional<protocol::Rank> carried;
    friend bool operator==(const Prepared&, const Prepared&) = default;
  };
  struct Votes {
    std::map<protocol::Epoch, protocol::Hash> fast;
    std::vector<Prepared> prepared;
    std::vector<protocol::RoundVote> locks;  // the certified votes of its releases
  };
  Votes& votes_of(std::size_t validator, const protocol::Request& request) {
    return votes_[validator][{request.account, request.sequence_number}];
  }
  // What is wrong with these votes, or nothing.
  [[nodiscard]] static std::string_view contradiction_in(const Votes& votes);
  [[nodiscard]] bool has_quorum(const protocol::RoundCertificate& certificate) const;
  // Ignores an empty `what`.
  void report(const char* rule, std::size_t validator, const protocol::Request& request, std::string_view what);

  const protocol::Network& rules_;
  Journal& journal_;
  std::map<std::size_t, std::unordered_map<RequestKey, Votes, RequestKeyHash>> votes_;  // by validator
};

}  // namespace zef::sim
