// What really happened: a short seeded history, executed by real shards and published by real publishers.
#pragma once

#include <map>
#include <set>

#include "publication.h"

namespace zef::forgeries {

using protocol::Balance;
using protocol::Uid;

// A set of real requests: the first so many of each account. Accounts without any are left out.
using Cut = std::map<Uid, std::uint64_t>;

template <class Value>
[[nodiscard]] const Value& at_or_empty(const std::map<Uid, Value>& map, const Uid& account) {
  static const Value empty{};
  const auto found = map.find(account);
  return found == map.end() ? empty : found->second;
}

[[nodiscard]] inline bool causes(const Cut& cut, const protocol::ReceivedCredit& credit) {
  return credit.sequence_number.value() < at_or_empty(cut, credit.sender);
}

class RealRun {
 public:
  struct Executed {
    protocol::Request request;
    protocol::Hash hash;
    protocol::Proof proof;  // of this request alone
  };
  struct History {
    std::vector<Executed> requests;
    std::vector<protocol::ReceivedCredit> credits;  // in the order of arrival
  };

  explicit RealRun(std::uint64_t seed);

  [[nodiscard]] const TestNetwork& net() const { return net_; }
  // The heads of validator 0. Most have effects in flight; the last one is at rest.
  [[nodiscard]] const std::vector<Publication>& publications() const { return publications_; }
  [[nodiscard]] const std::map<Uid, History>& accounts() const { return accounts_; }
  [[nodiscard]] const History& of(const Uid& account) const { return at_or_empty(accounts_, account); }
  [[nodiscard]] const Cut& everything() const { return everything_; }
  [[nodiscard]] Balance final_balance(const Uid& account) const { return at_or_empty(balances_, account); }

  // The opened account after `next` of its real requests, with these credits and fees.
  [[nodiscard]] books::AccountRow row(const Uid& account, std::uint64_t next,
                                      std::span<const protocol::ReceivedCredit> credits, Balance fees = 0) const;
  [[nodiscard]] std::vector<protocol::ReceivedCredit> credits(const Uid& account, const Cut& cut) const;
  [[nodiscard]] Balance fees(const Uid& account, const Cut& cut) const;
  [[nodiscard]] static bool is_opened(const Uid& account, const Cut& cut);
  // The largest part of the cut without overdrafts and without requests of unopened accounts.
  [[nodiscard]] Cut ledger(Cut cut) const;
  // The accounts of a fresh validator that was given exactly these certificates.
  [[nodiscard]] const std::map<Uid, protocol::AccountState>& replay(const Cut& cut) const;

 private:
  void record(const books::AccountSegment& segment);

  TestNetwork net_;
  std::vector<Publication> publications_;
  std::map<Uid, History> accounts_;
  std::map<Uid, Balance> balances_;
  Cut everything_;
  mutable std::map<Cut, std::map<Uid, protocol::AccountState>> replays_;
};

}  // namespace zef::forgeries
