// The oracle for forgeries. It knows what really happened, and compares a publication with that in memory; it verifies no
// signature and shares no code with the auditor.
//
// A publication is true if it tells a state that an honest validator could be in at rest: for each account a prefix of its
// real requests with their real certificates, exactly the credits that those requests caused, no overdraft, and rows that
// follow from this. Where entries are stored, and the order in which credits arrived, have no meaning.
#pragma once

#include <map>
#include <set>

#include "audit/account_proof.h"
#include "sim/testing/publication.h"

namespace zef::sim::testing {

class Truth {
 public:
  // The network outlives it. `honest` is complete and at rest.
  Truth(const protocol::testing::TestNetwork& net, const Publication& honest);

  // What is false; empty: nothing.
  [[nodiscard]] std::string lie_in(const Publication& publication) const;
  [[nodiscard]] std::string lie_in(const audit::AccountProof& proof) const;
  // Of which the publication says anything else than the honest one; else all accounts.
  [[nodiscard]] std::vector<protocol::Uid> accounts_touched(const Publication& publication) const;

 private:
  struct Story {
    std::map<std::uint64_t, std::set<Bytes>> requests;  // by number
    std::set<Bytes> certificates;
    std::map<std::uint64_t, std::set<Bytes>> credits;  // by arrival
    std::vector<books::AccountRow> rows;
    friend bool operator==(const Story&, const Story&) = default;
  };
  using Stories = std::map<protocol::Uid, Story>;
  struct State {
    std::optional<protocol::PublicKey> owner;
    protocol::Hash head;
    bool closed = false;
    protocol::Balance funds = 0;  // from the genesis, minus spending
  };

  [[nodiscard]] Stories stories_of(const Publication& publication) const;
  // Really, after so many of its requests; nothing: it made fewer.
  [[nodiscard]] std::optional<State> state_after(const protocol::Uid& account, std::uint64_t requests) const;
  [[nodiscard]] std::string lie_in(const protocol::Uid& account, const Stories& told) const;
  [[nodiscard]] std::string lie_in(const books::AccountRow& row, protocol::Balance credited,
                                   bool may_be_unopened) const;
  [[nodiscard]] protocol::Balance fees_earned(const protocol::Uid& account, const Stories& told) const;

  const protocol::testing::TestNetwork& net_;
  Stories real_;
  std::map<protocol::Uid, std::vector<protocol::Request>> requests_;
};

}  // namespace zef::sim::testing
