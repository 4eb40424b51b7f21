#include "cli/admin/status_page.h"

#include <fmt/core.h>

#include "terminal/html.h"

namespace zef::cli {

using namespace terminal;

namespace {

double milliseconds_text(Duration time) { return std::chrono::duration<double, std::milli>(time).count(); }

Table table_of(const client::NetworkStandings& network) {
  Table table({{"validator"}, {"address"}, {"answers in", true}, {"executed", true}, {"behind", true}, {"state"}});
  for (const client::Standing& one : network.validators) {
    if (!one.totals) {
      table.add({one.name, one.address, "", "", "", one.trouble});
      continue;
    }
    table.add({one.name, one.address, fmt::format("{:.0f} ms", milliseconds_text(one.latency)),
               grouped(one.totals->executed), grouped(one.behind),
               one.totals->conflicts > 0 ? "has evidence of double signing" : "answers"});
  }
  return table;
}

// What an operator has to know first; empty: nothing.
std::vector<std::string> alarms_of(const StatusView& view) {
  std::vector<std::string> alarms;
  if (const std::size_t unserved = view.fleet.unserved(); unserved > 0)
    alarms.push_back(fmt::format("nobody serves {} of {} shards", unserved, protocol::shard_count));
  if (!view.network) return alarms;
  if (!view.network->quorum) alarms.emplace_back("too few validators answer: no payment can be confirmed");
  for (const client::Standing& one : view.network->validators)
    if (one.totals && one.totals->conflicts > 0)
      alarms.push_back(
          fmt::format("{} has evidence that more than a third of the committee signed two requests for one "
                      "number, {} times",
                      one.name, one.totals->conflicts));
  return alarms;
}

}  // namespace

codec::Json json_of(const StatusView& view) {
  codec::Json object = json_of(view.fleet);
  codec::Json processes = codec::Json::array();
  for (const costs::ProcessInfo& process : view.processes) {
    const auto metrics = process.facts.find("metrics");
    processes.push_back({{"role", process.role},
                         {"name", process.name},
                         {"metrics", metrics == process.facts.end() ? std::string() : metrics->second}});
  }
  object["processes"] = std::move(processes);
  if (!view.network) return object;
  codec::Json validators = codec::Json::array();
  for (const client::Standing& one : view.network->validators) {
    codec::Json entry = {{"name", one.name}, {"address", one.address}, {"answers", one.totals.has_value()}};
    if (one.totals)
      entry.update({{"ms", milliseconds_text(one.latency)},
                    {"executed", one.totals->executed},
                    {"behind", one.behind},
                    {"accounts", one.totals->accounts},
                    {"conflicts", one.totals->conflicts}});
    else
      entry["trouble"] = one.trouble;
    validators.push_back(std::move(entry));
  }
  object["network"] = {{"quorum", view.network->quorum}, {"validators", std::move(validators)}};
  return object;
}

std::string text_of(const StatusView& view) {
  std::string text = table_of(view.fleet).text();
  for (const std::string& note : notes_on(view.fleet)) text += "\n" + visible(note) + "\n";
  if (!view.network) return text;
  text += "\n" + table_of(*view.network).text();
  if (!view.network->quorum) text += "\ntoo few validators answer: no payment can be confirmed\n";
  return text;
}

std::string page_of(const StatusView& view, unsigned refresh_seconds) {
  std::string body = fmt::format("<h1>{}</h1>\n", escaped(view.title));
  const std::vector<std::string> alarms = alarms_of(view);
  for (const std::string& alarm : alarms)
    body += fmt::format("<p class=\"bad\"><strong>{}</strong></p>\n", escaped(alarm));
  if (alarms.empty()) body += "<p class=\"good\"><strong>Every shard is served.</strong></p>\n";
  body += "<h2>Workers</h2>\n" + html_table(table_of(view.fleet));
  for (const std::string& note : notes_on(view.fleet)) body += fmt::format("<p>{}</p>\n", escaped(note));
  if (view.network) body += "<h2>Validators, from outside</h2>\n" + html_table(table_of(*view.network));
  return html_page(view.title, body, refresh_seconds);
}

}  // namespace zef::cli
