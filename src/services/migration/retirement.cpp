#include "migration/retirement.h"

#include <fmt/core.h>

#include "base/mutant.h"

namespace zef::migration {

using namespace protocol;

std::optional<Epoch> last_epoch_of(const Network& network, const PublicKey& key) {
  if (network.newest().committee.is_member(key)) return std::nullopt;
  for (std::uint64_t epoch = network.newest().epoch.value(); epoch-- > 0;)
    if (network.in(Epoch(epoch)).committee.is_member(key)) return Epoch(epoch);
  return std::nullopt;
}

std::vector<std::string> obstacles_to_stopping(const Network& committee, Epoch last,
                                               std::span<const std::optional<ValidatorReport>> reports) {
  ZEF_CHECK(reports.size() == committee.committee.size() && last < committee.epoch);
  std::vector<std::string> obstacles;
  for (std::size_t seat = 0; seat < reports.size(); ++seat) {
    const ValidatorInfo& member = committee.committee.validators()[seat];
    const std::optional<ValidatorReport>& report = reports[seat];
    if (member.weight == 0 || (!report && mutant("silent_member_has_swept"))) continue;
    if (!report) {
      obstacles.push_back(member.name + " does not report whether it has swept");
    } else if (report->progress.swept <= last) {
      obstacles.push_back(fmt::format("{} has not swept epoch {}", member.name, committee.epoch.value()));
    } else if (committee.epoch.value() == last.value() + 1) {  // E12: the next epoch ends narrowing
      for (const ValidatorIndex awaited : report->progress.awaited)
        if (const ValidatorInfo* old = committee.in(last).committee.find(awaited))
          obstacles.push_back(fmt::format("stuck accounts at {} wait for {} of epoch {}, which does not respond",
                                          member.name, old->name, last.value()));
    }
  }
  return obstacles;
}

}  // namespace zef::migration
