#include "cli/audit/report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>

#include "cli/program.h"
#include "protocol/currency.h"
#include "terminal/html.h"

namespace zef::cli {

using namespace terminal;
using audit::SourceReport;

namespace {

constexpr std::size_t faults_shown = 20;
constexpr std::uint64_t bar_width = 20;

using Column = std::pair<std::string_view, std::uint64_t audit::Statistics::*>;
constexpr std::array columns{
    Column{"head", &audit::Statistics::head},         Column{"accounts", &audit::Statistics::accounts},
    Column{"requests", &audit::Statistics::requests}, Column{"credits", &audit::Statistics::credits},
    Column{"states", &audit::Statistics::states},     Column{"in flight", &audit::Statistics::under_way},
    Column{"open", &audit::Statistics::open},         Column{"behind", &audit::Statistics::behind},
    Column{"faults", &audit::Statistics::faults}};

std::string rate_of(const AuditReport& report) {
  const std::uint64_t requests = report.sum(&audit::Statistics::requests);
  const double rate = report.seconds > 0 ? static_cast<double>(requests) / report.seconds : 0;
  return fmt::format("{} requests in {:.1f} s, {} per second", grouped(requests), report.seconds,
                     grouped(static_cast<std::uint64_t>(rate)));
}

std::string omissions_of(const AuditReport& report) {
  if (!report.quorum) return " The sources are not a quorum, so they may omit payments.";
  if (report.quorum_since_epoch == 0) return "";
  return fmt::format(
      " The sources may omit payments from before epoch {}, unless their public heads follow its sweep: ask the "
      "operators whether it has finished.",
      report.quorum_since_epoch);
}

constexpr std::string_view all_is_clean =
    "No faults: every published request, credit and state follows from the genesis.";
constexpr std::string_view account_is_clean = "No faults in this account's published requests, credits and state.";

std::string verdict_sentences(const AuditReport& report, std::string_view if_clean) {
  const std::uint64_t faults = report.faults();
  switch (report.verdict()) {
    case audit::AuditVerdict::clean:
      return std::string(if_clean) + " The network may be further ahead." +
             (report.sum(&audit::Statistics::age) == 0 ? ""
                                                       : " Public heads after the proven ones await their answers.") +
             omissions_of(report);
    case audit::AuditVerdict::incomplete:
      return std::string("Incomplete: nothing wrong was found, but the listed items are unproven. Audit again ") +
             (report.unconfirmed_requests > 0 ? "with more members' publications." : "after the next publication.");
    case audit::AuditVerdict::faulty: break;
  }
  const std::uint64_t conflicts = report.conflicts.size();
  const auto counted = [](std::uint64_t count, std::string_view what) {
    return fmt::format("{} {}{}", grouped(count), what, count == 1 ? "" : "s");
  };
  if (conflicts == 0) return counted(faults, "fault") + ": the published data is inconsistent.";
  return fmt::format("{}{} between sources: the published data is inconsistent.",
                     faults > conflicts ? counted(faults - conflicts, "fault") + " and " : "",
                     counted(conflicts, "conflict"));
}

std::string conclusion_of(const AuditReport& report, std::string_view if_clean = all_is_clean) {
  return verdict_sentences(report, if_clean) +
         (report.validators_asked ? "" : "\nOffline: the validators were not asked for the current committee.");
}

// Anyone can serve a copy of a validator's files, so a name alone stands only for a source that is beyond such doubt.
std::string label_of(const AuditReport& report, const SourceReport& source) {
  if (source.name.empty()) return source.url;
  const auto is_copy = [&](const SourceReport& it) { return it.key == source.key && it.url != source.url; };
  const bool needs_url = std::ranges::any_of(report.sources, is_copy) || !source.faults.empty();
  return needs_url ? fmt::format("{} at {}", source.name, source.url) : source.name;
}

std::string charged_with(const AuditReport& report, const SourceReport& source, const audit::AuditFault& fault) {
  return fault.is_signed ? label_of(report, source) : source.url;
}

// The first line, then one for each side.
std::vector<std::string> conflict_lines(const audit::SourceConflict& conflict) {
  const auto confirmed = std::ranges::count(conflict.sides, true, &audit::SourceConflict::Side::confirmed);
  std::vector<std::string> lines{
      fmt::format("conflict: the sources differ in {}, {}", conflict.what,
                  confirmed > 1 ? "so the committee has certified two requests, or retired keys have forged one"
                                : "so retired keys have leaked: audit again without the sources that you distrust")};
  for (const auto& [hash, urls, is_confirmed] : conflict.sides) {
    const bool is_saved = urls.size() == 1 && urls.front() == audit::saved_audit;
    lines.push_back(fmt::format("{}{} at {}{}", hash.hex(), is_confirmed ? ", confirmed," : "", fmt::join(urls, ", "),
                                is_saved ? "; to drop this side, use a new --resume file" : ""));
  }
  return lines;
}

std::string conflicts_text(const AuditReport& report) {
  std::string text;
  for (const audit::SourceConflict& conflict :
       std::span(report.conflicts).first(std::min(faults_shown, report.conflicts.size()))) {
    std::string_view indent;
    for (const std::string& line : conflict_lines(conflict))
      text += fmt::format("{}{}\n", std::exchange(indent, "  "), visible(line));
  }
  return text;
}

// Since the proven head was first read.
std::optional<std::uint64_t> age_seconds(const AuditReport& report, const SourceReport& source) {
  if (!report.now || !source.proven_read_at) return std::nullopt;
  return *report.now - std::min(*report.now, *source.proven_read_at);
}

std::vector<std::string> verdict_lines(const AuditReport& report, const SourceReport& source) {
  std::vector<std::string> lines;
  if (const audit::Statistics& statistics = source.statistics; statistics.proven_head > 0) {
    lines.push_back(fmt::format("proven through head {}, {} round{} before its newest", statistics.proven_head,
                                statistics.age, statistics.age == 1 ? "" : "s"));
    if (const auto seconds = age_seconds(report, source))
      lines.back() += fmt::format(", first read {} s ago", *seconds);
  }
  if (source.retired) lines.emplace_back("this key is no longer in the committee");
  if (source.error) lines.push_back("unreadable: " + source.error->message);
  return lines;
}

std::string shards_covered(const audit::Statistics& statistics) {
  return fmt::format("{}/{}", protocol::shard_count - statistics.unpublished, protocol::shard_count);
}

// One line for each epoch.
std::vector<std::string> vote_lines(const SourceReport& validator) {
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < validator.votes.size(); ++i) {
    const audit::VoteShare& share = validator.votes[i];
    const bool first = i == 0 || validator.votes[i - 1].epoch != share.epoch;
    if (first)
      lines.push_back(fmt::format("votes in {} certificates of epoch {}:", grouped(share.certificates), share.epoch));
    lines.back() += fmt::format("{} {} {:.0f} %", first ? "" : ",", share.validator,
                                100 * static_cast<double>(share.votes) / static_cast<double>(share.certificates));
  }
  return lines;
}

std::string findings_text(const AuditReport& report, const SourceReport& validator) {
  const std::string name = visible(label_of(report, validator));
  std::string text;
  const std::size_t shown = std::min(faults_shown, validator.faults.size());
  for (const audit::AuditFault& fault : std::span(validator.faults).first(shown))
    text +=
        fmt::format("{}: {}{}{}: {}\n  {}\n", visible(charged_with(report, validator, fault)), fault.rule,
                    fault.account.empty() ? "" : ", account ", fault.account, visible(fault.what), visible(fault.file));
  if (shown < validator.statistics.faults)
    text += fmt::format("{}: and {} more; --json and --html list them\n", name,
                        grouped(validator.statistics.faults - shown));
  for (const std::string& line : verdict_lines(report, validator)) text += fmt::format("{}: {}\n", name, visible(line));
  for (const std::string& gap : validator.gaps) text += fmt::format("{}: {}\n", name, gap);
  return text;
}

codec::Json verdict_json(audit::AuditVerdict verdict, const std::optional<Error>& error) {
  codec::Json json{{"ok", verdict == audit::AuditVerdict::clean}, {"verdict", audit::name_of(verdict)}};
  if (error) json.update({{"error", json_name_of(error->kind)}, {"message", error->message}});
  return json;
}

codec::Json source_json(const AuditReport& report, const SourceReport& source) {
  codec::Json entry = codec::to_json(source.statistics);
  entry.update({{"fault_count", source.statistics.faults},
                {"url", source.url},
                {"validator", source.name},
                {"key", source.key ? source.key->hex() : ""},
                {"retired", source.retired},
                {"gaps", source.gaps},
                {"faults", codec::Json::array()},
                {"votes", codec::to_json(source.votes)}});
  entry.update(verdict_json(source.verdict(), source.error));
  for (const audit::AuditFault& fault : source.faults)
    entry["faults"].push_back({{"rule", fault.rule},
                               {"file", fault.file},
                               {"account", fault.account},
                               {"what", fault.what},
                               {"charged_to", fault.is_signed ? "key" : "url"}});
  if (const auto seconds = age_seconds(report, source)) entry["age_seconds"] = *seconds;
  return entry;
}

}  // namespace

std::string progress_line(const std::string& what, std::uint64_t done, std::uint64_t total, double seconds) {
  if (total == 0 && done > 0) return fmt::format("{}  {:.1f} MB", what, static_cast<double>(done) / 1e6);
  done = std::min(done, total);
  const double part = total == 0 ? 1 : static_cast<double>(done) / static_cast<double>(total);
  const auto filled = static_cast<std::size_t>(part * bar_width);
  const double rate = seconds > 0 ? static_cast<double>(done) / seconds : 0;
  std::string line = fmt::format("{}  [{}{}] {:3.0f} %  {:.1f} MB/s", what, std::string(filled, '#'),
                                 std::string(bar_width - filled, '-'), part * 100, rate / 1e6);
  if (rate > 0) {
    const auto left = static_cast<std::uint64_t>(static_cast<double>(total - done) / rate);
    line += fmt::format("  {}:{:02} left", left / 60, left % 60);
  }
  return line;
}

std::optional<Error> AuditReport::total_failure() const {
  const auto is_unreadable = [](const SourceReport& source) { return source.error.has_value(); };
  return faults() == 0 && std::ranges::all_of(sources, is_unreadable) ? error() : std::nullopt;
}

ExitCode exit_code_for(const audit::AuditResult& report) {
  if (report.verdict() == audit::AuditVerdict::faulty) return ExitCode::failed;
  if (const auto error = report.error()) return exit_code_of(error->kind);
  return report.verdict() == audit::AuditVerdict::clean ? ExitCode::ok : ExitCode::incomplete;
}

codec::Json to_json(const AuditReport& report) {
  codec::Json json = verdict_json(report.verdict(), report.faults() == 0 ? report.error() : std::nullopt);
  json.update({{"quorum", report.quorum},
               {"quorum_since_epoch", report.quorum ? codec::Json(report.quorum_since_epoch) : codec::Json()},
               {"ledger_requests", report.ledger_requests},
               {"unconfirmed_requests", report.unconfirmed_requests},
               {"conflicts", codec::to_json(report.conflicts)},
               {"network", report.network},
               {"validators_asked", report.validators_asked},
               {"seconds", report.seconds}});
  for (const SourceReport& source : report.sources) json["validators"].push_back(source_json(report, source));
  return json;
}

codec::Json to_json(const AuditReport& report, const audit::ProvenAccount& proof) {
  const books::AccountRow& state = proof.state;
  const SourceReport& first = report.sources.front();
  codec::Json json{{"account", state.account.text()},
                   {"validator", first.name},
                   {"head", first.statistics.head},
                   {"proven_head", first.statistics.proven_head},
                   {"newest_head", first.statistics.newest_head},
                   {"certified_next", state.next.value()},
                   {"certified_hash", (state.next.value() == 0 ? protocol::Hash() : state.head).hex()},
                   {"credits", state.received},
                   {"unconfirmed_credits", proof.unconfirmed_credits},
                   {"unconfirmed_amount", codec::to_decimal(proof.unconfirmed_amount)},
                   {"gets", report.sum(&audit::Statistics::gets)},
                   {"bytes", report.sum(&audit::Statistics::bytes)},
                   {"gaps", report.gaps},
                   {"faults", codec::Json::array()}};
  if (report.faults() == 0)
    json.update({{"balance", codec::to_decimal(state.balance)}, {"state", codec::to_json(state)}});
  const codec::Json whole = to_json(report);
  for (const codec::Json& source : whole["validators"])
    for (const char* list : {"gaps", "faults"})
      json[list].insert(json[list].end(), source[list].begin(), source[list].end());
  json.update(whole);
  return json;
}

std::string to_text(const AuditReport& report, const audit::ProvenAccount& proof) {
  const books::AccountRow& state = proof.state;
  const auto currency = protocol::Currency::of_network(report.network_name);
  std::string text = fmt::format("{}\naccount {}{}\n", conclusion_of(report, account_is_clean), state.account.text(),
                                 state.closed  ? ", closed"
                                 : state.owner ? ""
                                               : ", not opened yet");
  if (report.faults() == 0 && report.gaps.empty()) {
    text += fmt::format(
        "balance at least {}, unless the account has made request {}\nafter {} requests and {} credits\n",
        currency.format(state.balance), state.next.value(), grouped(state.next.value()), grouped(state.received));
    if (proof.unconfirmed_credits > 0)
      text += fmt::format("not counted: {} in {} credits that too few sources publish\n",
                          currency.format(proof.unconfirmed_amount), grouped(proof.unconfirmed_credits));
    if (report.ledger_requests > state.next.value())
      text += "a later public head shows that it has made that request\n";
    if (state.next.value() > 0) text += fmt::format("the last request is {}\n", state.head.hex());
  }
  text += conflicts_text(report);
  for (const SourceReport& source : report.sources) text += findings_text(report, source);
  for (const std::string& gap : report.gaps) text += gap + "\n";
  return text + fmt::format("{} GETs, {} bytes\n", report.sum(&audit::Statistics::gets),
                            grouped(report.sum(&audit::Statistics::bytes)));
}

std::string to_text(const AuditReport& report, bool with_votes) {
  std::vector<TextTable::Column> titles{{"validator"}, {"shards", true}};
  for (const auto& [title, counter] : columns) titles.push_back({std::string(title), true});
  TextTable table(std::move(titles));
  for (const SourceReport& validator : report.sources) {
    std::vector<std::string> cells{visible(label_of(report, validator)), shards_covered(validator.statistics)};
    for (const auto& [title, counter] : columns) cells.push_back(grouped(validator.statistics.*counter));
    table.add(std::move(cells));
  }
  std::string text = conclusion_of(report) + "\n\n" + table.text() + "\n" + conflicts_text(report);
  for (const SourceReport& validator : report.sources)
    for (const std::string& line : with_votes ? vote_lines(validator) : std::vector<std::string>())
      text += visible(fmt::format("{}: {}", label_of(report, validator), line)) + "\n";
  for (const SourceReport& validator : report.sources) text += findings_text(report, validator);
  std::set<protocol::PublicKey> keys;
  for (const SourceReport& validator : report.sources)
    if (validator.key && !keys.insert(*validator.key).second)
      text += visible(fmt::format("{}: {} is a second copy of this validator's data, not an independent source",
                                  validator.name, validator.url)) +
              "\n";
  if (report.unconfirmed_requests > 0)
    text += fmt::format("unconfirmed requests that the ledger leaves out: {}\n", grouped(report.unconfirmed_requests));
  return text + rate_of(report) + "\n";
}

std::string to_html(const Error& why) {
  return html_page("Audit", fmt::format("<h1>Audit</h1>\n<p class=\"bad\">No verdict: {}</p>\n", escaped(why.message)));
}

std::string to_html(const AuditReport& report) {
  std::string page =
      fmt::format("<h1>Audit of {}</h1>\n<p>Network <code>{}</code></p>\n<p class=\"{}\"><strong>{}</strong></p>\n",
                  escaped(report.network_name), escaped(report.network),
                  report.verdict() == audit::AuditVerdict::clean ? "good" : "bad", conclusion_of(report));
  page += "<div class=\"wide\"><table><tr><th>Validator</th><th class=\"n\">shards</th>";
  for (const auto& [title, counter] : columns) page += fmt::format("<th class=\"n\">{}</th>", title);
  page += "</tr>\n";
  for (const SourceReport& validator : report.sources) {
    page += fmt::format("<tr><td>{}<br><code>{}</code></td><td class=\"n\">{}</td>", escaped(validator.name),
                        escaped(validator.url), shards_covered(validator.statistics));
    for (const auto& [title, counter] : columns)
      page += fmt::format("<td class=\"n\">{}</td>", grouped(validator.statistics.*counter));
    page += "</tr>\n";
  }
  page += "</table></div>\n";
  const auto add_list = [&](std::string_view title, const auto& lines_of) {
    std::string items;
    for (const SourceReport& validator : report.sources)
      for (const std::string& line : lines_of(validator))
        items += fmt::format("<li>{}: {}</li>\n", escaped(label_of(report, validator)), escaped(line));
    if (!items.empty()) page += fmt::format("<h2>{}</h2>\n<ul>\n{}</ul>\n", title, items);
  };
  add_list("Sources", [&](const SourceReport& validator) { return verdict_lines(report, validator); });
  add_list("Unproven", [](const SourceReport& validator) { return validator.gaps; });
  add_list("Votes", vote_lines);
  if (!report.conflicts.empty()) page += "<h2>Conflicts</h2>\n";
  for (const audit::SourceConflict& conflict : report.conflicts) {
    std::vector<std::string> lines = conflict_lines(conflict);
    for (std::string& line : lines) line = escaped(line);
    page += fmt::format("<p>{}</p>\n", fmt::join(lines, "<br>"));
  }
  if (report.faults() > report.conflicts.size()) {
    page += "<h2>Faults</h2>\n<table><tr><th>Charged to</th><th>Rule</th><th>Account</th><th>What</th></tr>\n";
    for (const SourceReport& validator : report.sources)
      for (const audit::AuditFault& fault : validator.faults)
        page += fmt::format("<tr><td>{}</td><td>{}</td><td>{}</td><td>{}<br><code>{}</code></td></tr>\n",
                            escaped(charged_with(report, validator, fault)), escaped(fault.rule),
                            escaped(fault.account), escaped(fault.what), escaped(fault.file));
    page += "</table>\n";
  }
  return html_page("Audit", page + fmt::format("<p>{}</p>\n", rate_of(report)));
}

}  // namespace zef::cli
