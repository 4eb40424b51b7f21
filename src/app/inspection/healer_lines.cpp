#include "inspection/healer_lines.h"

#include <fmt/chrono.h>

#include "base/unix_time.h"
#include "terminal/command.h"

namespace zef::inspection {
namespace {

using terminal::grouped;
using terminal::json_or_null;

std::string time_left_text(std::optional<std::uint64_t> seconds) {
  if (!seconds) return "";
  if (*seconds < 3600) return fmt::format(", about {} min {} s left", *seconds / 60, *seconds % 60);
  return fmt::format(", about {} h {} min left", *seconds / 3600, *seconds / 60 % 60);
}

bool is_sweeping(const migration::SweepStatus& sweep) { return sweep.swept < sweep.epoch; }

void add_lag_lines(const migration::LagStatus& lag, std::vector<std::string>& lines) {
  if (lag.level_ms != 0) {
    const std::time_t level = from_unix_ms(lag.level_ms).time_since_epoch() / std::chrono::seconds(1);
    lines.push_back(fmt::format("level with the committee as of {:%Y-%m-%d %H:%M:%S} UTC", fmt::gmtime(level)));
  }
  if (lag.goal != 0)
    lines.push_back(fmt::format("catching up: {} of {} requests{}", grouped(lag.executed), grouped(lag.goal),
                                time_left_text(lag.seconds_left)));
  else if (lag.behind_ms != 0 || lag.level_ms == 0)
    lines.emplace_back("not level with the committee yet");
  if (lag.skipped != 0)
    lines.push_back(fmt::format("skipped {} changes that no quorum has executed", grouped(lag.skipped)));
}

void add_sweep_lines(const migration::SweepStatus& sweep, std::vector<std::string>& lines) {
  if (sweep.may_stop == true)
    lines.emplace_back(
        "this validator has left the committee, and may stop. Before you destroy its key, take over any account that "
        "the key owns, such as its reward account");
  else if (sweep.may_stop == false)
    lines.emplace_back("this validator has left the committee, but must keep running");
  else if (is_sweeping(sweep))
    lines.push_back(fmt::format("sweeping epoch {}: {} %, {} accounts migrated{}", sweep.epoch.value(), sweep.percent,
                                grouped(sweep.moved), time_left_text(sweep.seconds_left)));
  else if (sweep.swept > protocol::first_epoch)
    lines.push_back(fmt::format("epoch {} is swept{}", sweep.swept.value(),
                                sweep.stuck == 0 ? "" : fmt::format(", but {} accounts are stuck", sweep.stuck)));
  for (const std::string& obstacle : sweep.obstacles) lines.push_back("obstacle: " + obstacle);
}

}  // namespace

std::vector<std::string> lines_of(const migration::HealerStatus& healer) {
  std::vector<std::string> lines;
  add_lag_lines(healer.lag, lines);
  add_sweep_lines(healer.sweep, lines);
  if (!healer.adoption_awaits.empty()) lines.push_back("the next epoch waits for " + healer.adoption_awaits);
  return lines;
}

codec::Json healer_json(const std::optional<migration::HealerStatus>& healer) {
  codec::Json object = {{"healing", nullptr}, {"swept", nullptr}, {"may_stop", nullptr}, {"adoption_awaits", nullptr}};
  if (!healer) return object;
  const migration::LagStatus& lag = healer->lag;
  const migration::SweepStatus& sweep = healer->sweep;
  object["swept"] = sweep.swept.value();
  object["may_stop"] = json_or_null(sweep.may_stop);
  if (!healer->adoption_awaits.empty()) object["adoption_awaits"] = healer->adoption_awaits;
  codec::Json& healing = object["healing"];
  healing = {{"level_ms", lag.level_ms == 0 ? codec::Json() : codec::Json(lag.level_ms)},
             {"skipped", lag.skipped},
             {"catch_up", nullptr},
             {"sweep", nullptr},
             {"stuck", sweep.stuck},
             {"obstacles", sweep.obstacles},
             {"summary", lines_of(*healer)}};
  if (lag.goal != 0)
    healing["catch_up"] = {
        {"executed", lag.executed}, {"goal", lag.goal}, {"seconds_left", json_or_null(lag.seconds_left)}};
  if (is_sweeping(sweep))
    healing["sweep"] = {{"epoch", sweep.epoch.value()},
                        {"moved", sweep.moved},
                        {"percent", sweep.percent},
                        {"seconds_left", json_or_null(sweep.seconds_left)}};
  return object;
}

}  // namespace zef::inspection
