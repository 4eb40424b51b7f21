#include "model/skipping/searches.h"

namespace zef::model::skipping {
namespace {

constexpr std::uint8_t founders = 0b0111, replaced = 0b1110;

}  // namespace

std::span<const Search> passing_searches() {
  using enum Orders;
  static const std::vector<Search> searches = {
      {"fast", {founders, founders, founders}, fast},
      {"attempts", {founders, founders, founders}, attempts},
      {"opening", {founders, founders, founders}, opening},
      {"fast-replaced-first", {founders, replaced, replaced}, fast},
      {"attempts-replaced-first", {founders, replaced, replaced}, attempts},
      {"rival-fast", {founders, founders}, fast, 2},
      {"rival-attempts", {founders, founders}, attempts, 2},
  };
  return searches;
}

std::span<const Search> long_searches() {
  using enum Orders;
  static const std::vector<Search> searches = {
      {"fast-replaced-last", {founders, founders, replaced}, fast},
      {"attempts-replaced-last", {founders, founders, replaced}, attempts},
      {"opening-replaced-first", {founders, replaced, replaced}, opening},
      {"opening-replaced-last", {founders, founders, replaced}, opening},
      {"both", {founders, founders, founders}, both},
      {"rival-both", {founders, founders}, both, 2},
      {"rival-attempts-three-epochs", {founders, founders, founders}, attempts, 2},
  };
  return searches;
}

std::span<const Search> failing_searches() {
  using enum Orders;
  using enum Rule;
  static const std::vector<Search> searches = {
      {"votes_in_ended_epoch", {founders, founders}, fast, 1, votes_in_ended_epoch},
      {"skips_before_epoch_is_logged", {founders, founders}, fast, 1, skips_before_epoch_is_logged},
      {"skips_with_vote", {founders, founders}, fast, 1, skips_with_vote},
      {"skips_with_bound", {founders, founders, founders}, fast, 1, skips_with_bound},
      {"skips_with_lock", {founders, founders}, attempts, 1, skips_with_lock},
      {"skips_new_seats", {founders, replaced}, fast, 1, skips_new_seats},
      {"child_votes_in_ended_epoch", {founders, founders, founders}, opening, 1, child_votes_in_ended_epoch},
  };
  return searches;
}

}  // namespace zef::model::skipping
