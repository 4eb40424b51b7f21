#include "model/attempts/searches.h"

namespace zef::model::attempts {

std::span<const Search> passing_searches() {
  static const std::vector<Search> searches = {
      {"safety-one-epoch", 3, 3, {3}, Wallet::absent, true}, {"safety-one-change", 2, 2, {2, 2}},
      {"alone-one-epoch", 3, 1, {4}, Wallet::alone},         {"alone-one-change", 2, 0, {3, 3}, Wallet::alone},
      {"alone-three-requests", 3, 0, {3, 2}, Wallet::alone}, {"alone-two-changes", 2, 0, {2, 2, 2}, Wallet::alone},
      {"contested-one-epoch", 3, 1, {2}, Wallet::contested}, {"contested-one-change", 2, 0, {2, 1}, Wallet::contested},
  };
  return searches;
}

std::span<const Search> long_searches() {
  static const std::vector<Search> searches = {
      {"safety-four-rounds", 3, 3, {4}, Wallet::absent, true},
      {"safety-three-rounds-each", 2, 2, {3, 3}},
      {"safety-three-requests", 3, 3, {3, 2}},
      {"safety-leaked-keys", 2, 2, {2, 2}, Wallet::absent, true},
      {"safety-two-changes", 2, 2, {2, 1, 1}, Wallet::absent, true},
  };
  return searches;
}

std::span<const Search> failing_searches() {
  using enum Rule;
  using enum Wallet;
  static const std::vector<Search> searches = {
      {"two_prepares_in_a_round", 2, 0, {3}, absent, false, two_prepares_in_a_round},
      {"prepare_not_durable", 2, 0, {3}, absent, false, prepare_not_durable},
      {"lock_ignored", 2, 0, {3}, absent, false, lock_ignored},
      {"any_certificate_unlocks", 2, 0, {3}, absent, false, any_certificate_unlocks},
      {"fast_vote_ignored", 2, 2, {3}, absent, false, fast_vote_ignored},
      {"bound_ignored", 2, 2, {1, 1}, absent, false, bound_ignored},
      {"retired_certificate_outranks", 2, 2, {2}, absent, true, retired_certificate_outranks},
      {"lock_in_earlier_round", 2, 0, {3}, absent, false, lock_in_earlier_round},
      {"no_accept_step", 2, 0, {4}, absent, false, no_accept_step},
      {"fast_vote_after_prepare", 2, 2, {1}, absent, false, fast_vote_after_prepare},
      {"votes_after_leaving", 2, 0, {1, 1}, absent, false, votes_after_leaving},
      {"lowest_lock_inherited", 2, 0, {2, 1}, absent, false, lowest_lock_inherited},
      {"lagging_lock_counts", 2, 0, {1, 1}, absent, false, lagging_lock_counts},
      {"past_standing_without_lock", 2, 0, {1, 1}, absent, false, past_standing_without_lock},
      {"narrowing_drops_lock", 2, 2, {1, 1}, absent, false, narrowing_drops_lock},
      {"lost_votes_checked_beside_lock", 2, 0, {3}, absent, false, lost_votes_checked_beside_lock},
      {"nothing_carried", 2, 0, {2}, alone, false, nothing_carried},
      {"standing_without_certificate", 2, 0, {2, 1}, alone, false, standing_without_certificate},
      {"lock_keeps_bound", 2, 1, {1, 1}, alone, false, lock_keeps_bound},
      {"no_secret", 1, 0, {1}, contested, false, no_secret},
      {"limit-two-fast-orders", 2, 2, {1}, alone},
      {"limit-fast-order-beside-lock", 2, 1, {1, 1}, alone},
  };
  return searches;
}

}  // namespace zef::model::attempts
