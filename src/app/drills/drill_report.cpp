#include "drills/drill_report.h"

#include <fmt/core.h>

#include "drills/results.h"

namespace zef::drills {

void must(DrillResult& result, bool holds, std::string what) {
  if (!holds) result.wrong.push_back(std::move(what));
}

void Timeline::note(std::string what) {
  if (began_ == MonotonicTime{}) return;
  const double at = seconds_since(executor_, began_);
  if (!silent_) terminal::print_err(fmt::format("{:7.2f} s  {}\n", at, what));
  events_.push_back({at, std::move(what)});
}

terminal::ExitCode print_report(const std::string& drill, const DrillReport& report, bool as_json) {
  const DrillFindings& found = report.found;
  codec::Json json = {{"drill", drill},
                      {"acknowledged", found.acknowledged},
                      {"lost", found.lost},
                      {"duplicated", found.duplicated},
                      {"client_errors", found.errors},
                      {"longest_gap_ms", in_ms(found.longest_gap)},
                      {"supply_ok", found.supply_ok},
                      {"wrong", report.result.wrong}};
  if (!found.first_error.empty()) json["first_error"] = found.first_error;
  json.update(report.result.results);
  codec::Json timeline = codec::Json::array();
  for (const DrillEvent& event : report.timeline) timeline.push_back({{"at_s", event.at}, {"event", event.what}});
  json["timeline"] = std::move(timeline);
  terminal::Table table({{"metric"}, {"value", true}});
  for (const auto& [key, value] : json.items())
    if (key != "timeline" && key != "wrong" && key != "large_responses")  // the timeline has those
      table.add({key, value.is_number_float() ? fmt::format("{:.2f}", value.get<double>())
                      : value.is_string()     ? value.get<std::string>()
                                              : value.dump()});
  std::string text = table.text();
  for (const std::string& line : report.result.wrong) text += "FAILED: " + line + "\n";
  as_json ? terminal::print_json(json) : terminal::print_out(text);
  const bool passed = report.result.wrong.empty() && found.acknowledged > 0 && found.lost == 0 &&
                      found.duplicated == 0 && found.errors == 0 && found.supply_ok;
  return passed ? terminal::ExitCode::ok : terminal::ExitCode::failed;
}

}  // namespace zef::drills
