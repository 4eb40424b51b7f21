// The starting point of an account that Arrivals follows: which of its credits are old. They are read once from the
// validators' lists, up to the present or up to the positions in a cursor of format 1 or 2. From then on, Arrivals does not
// depend on any particular validator.
//
// Thread rule: the executor's thread.
#pragma once

#include <optional>
#include <vector>

#include "client/account/known_credits.h"

namespace zef::client {

// A credit that some validators had listed, and others had not.
struct ListedCredit {
  ReceivedCredit credit;
  std::vector<ValidatorIndex> by;
  bool told = false;
  static constexpr auto fields = codec::fields<&ListedCredit::credit, &ListedCredit::by, &ListedCredit::told>;
};

struct StartingPoint {
  bool now = true;  // all credits that are listed at present are old, and the other fields are unused
  // Per validator, the position before which credits are old, unless `listed` has them as unreported. Empty for a
  // validator that never responded or was replaced.
  std::vector<std::optional<std::uint64_t>> places;
  std::vector<ListedCredit> listed;
  static constexpr auto fields = codec::fields<&StartingPoint::now, &StartingPoint::places, &StartingPoint::listed>;
};

// How far an account has been followed.
struct ArrivalProgress {
  std::vector<std::uint64_t> positions;  // per validator; all credits before it are known
  KnownCredits known;
};

// `start.places` has one entry per validator of `epoch`. Returns nothing if no quorum responds. With a `shared` reader
// of that epoch, a slow validator delays only the first of many accounts.
[[nodiscard]] Task<std::optional<ArrivalProgress>> read_old_credits(QuorumDriver& quorum, Epoch epoch, Uid account,
                                                                    StartingPoint start,
                                                                    CreditReader* shared = nullptr);

}  // namespace zef::client
