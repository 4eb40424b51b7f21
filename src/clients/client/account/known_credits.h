// The credits of one account that need not be reported again, in memory proportional to the number of senders.
//
// A validator executes a sender's requests in order and applies their credits in order. So an honest list that contains a
// credit contains all earlier credits of that sender before it, and one watermark per sender can replace them.
//
// Pure; any thread.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "client/quorum/credit_reader.h"

namespace zef::client {

class KnownCredits {
 public:
  using Watermarks = std::map<Uid, SequenceNumber>;  // the highest sequence number of each sender

  struct Saved {
    std::vector<CreditId> watermarks;
    std::vector<CreditId> reported;  // above the watermarks
    std::vector<CreditId> owed;      // at or below the watermarks, and not reported
    static constexpr auto fields = codec::fields<&Saved::watermarks, &Saved::reported, &Saved::owed>;
  };

  KnownCredits() = default;
  explicit KnownCredits(const Saved& saved);
  [[nodiscard]] Saved save() const;

  [[nodiscard]] bool contains(const CreditId& id) const;
  void add(const CreditId& id);
  // This credit and all before it in that validator's list are known. The watermark rises once that is true of a quorum.
  void passed(const CreditId& id, ValidatorIndex validator, const Committee& committee);
  // After a change of the committee.
  void forget_validators();

 private:
  Watermarks watermarks_;
  std::map<CreditId, std::set<ValidatorIndex>> reported_;  // and the validators whose lists were read past it
  std::set<CreditId> owed_;
};

[[nodiscard]] bool covers(const KnownCredits::Watermarks& watermarks, const CreditId& id);

}  // namespace zef::client
