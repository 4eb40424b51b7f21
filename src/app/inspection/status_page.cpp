#include "inspection/status_page.h"

#include <fmt/core.h>

#include <map>

#include "inspection/healer_lines.h"
#include "metrics/roles.h"
#include "terminal/command.h"
#include "terminal/html.h"

namespace zef::inspection {

using namespace terminal;
using controller::FleetMember;

namespace {

double mean_ms(std::uint64_t us, std::uint64_t count) {
  return count == 0 ? 0 : static_cast<double>(us) / static_cast<double>(count) / 1000;
}

std::uint64_t accounts_of(const ledger::peer::LoadReport& report) {
  std::uint64_t sum = 0;
  for (const ledger::peer::ShardReport& shard : report.shards) sum += shard.accounts;
  return sum;
}

std::string state_of(const FleetMember& member, const health::WorkerSeen& seen) {
  if (!member.report || !seen.silence.empty()) return "silent";
  if (seen.fault("lost_votes") != nullptr) return "has lost votes";
  if (seen.fault("store") != nullptr) return "waits for its store";
  if (seen.fault("signer") != nullptr) return "cannot sign";
  if (!seen.serves()) return "faulty";
  if (member.report->retiring) return "retires";
  if (member.report->draining) return "drains";
  return member.report->leaving > 0 ? fmt::format("gives {} shards", member.report->leaving) : "serves";
}

// Of a single process.
std::string_view state_of(const health::Observation& seen) {
  if (seen.unserved() > 0) return seen.single->responds() ? "faulty" : "silent";
  return seen.single->resting ? "rests" : "serves";
}

codec::Json fleet_json(const StatusView& view) {
  codec::Json workers = codec::Json::array();
  for (std::size_t i = 0; i < view.members.size(); ++i) {
    const FleetMember& member = view.members[i];
    const health::WorkerSeen& seen = view.seen.workers[i];
    codec::Json one = {{"name", member.head.name},
                       {"worker", member.head.worker.hex()},
                       {"client", member.head.client_address},
                       {"internal", member.head.internal_address},
                       {"state", state_of(member, seen)},
                       {"shards", seen.shards},
                       {"faults", codec::Json::object()}};
    for (const health::ReportedFault& fault : seen.faults) one["faults"][fault.cause] = fault.detail;
    for (const char* cause : {"store", "lost_votes"})
      if (const health::ReportedFault* fault = seen.fault(cause)) one["store_trouble"] = fault->detail;
    if (const auto& report = member.report) {
      one["accounts"] = accounts_of(*report);
      one["cpu"] = member.cpu;
      one["cores"] = static_cast<double>(report->millicores) / 1000;
      one["queries_per_second"] = member.answered;
      one["memory_bytes"] = report->memory_bytes;
      one["log_backlog_bytes"] = report->backlog_bytes;
      one["log_backlog_ms"] = static_cast<double>(report->backlog_us) / 1000;
      one["checkpoints"] = report->checkpoints;
      one["store"] = {{"puts", report->store.puts},
                      {"gets", report->store.gets},
                      {"lists", report->store.lists},
                      {"deletes", report->store.deletes},
                      {"bytes_written", report->store.bytes_written},
                      {"bytes_read", report->store.bytes_read},
                      {"put_ms", mean_ms(report->store.put_us, report->store.puts)},
                      {"get_ms", mean_ms(report->store.get_us, report->store.gets)},
                      {"failed", report->store.failed},
                      {"hedged_gets", report->store.hedged},
                      {"hedged_gets_first", report->store.hedged_first}};
    }
    workers.push_back(std::move(one));
  }
  return {{"workers", std::move(workers)},
          {"orphaned_shards", view.seen.orphans},
          {"store_is_open", !view.seen.leak.empty()},
          {"controller", view.seen.lease.holder}};
}

TextTable workers_table(const StatusView& view) {
  TextTable table({{"worker"},
                   {"id"},
                   {"shards", true},
                   {"accounts", true},
                   {"CPU", true},
                   {"queries/s", true},
                   {"memory MB", true},
                   {"WAL backlog", true},
                   {"put ms", true},
                   {"get ms", true},
                   {"state"}});
  for (std::size_t i = 0; i < view.members.size(); ++i) {
    const FleetMember& member = view.members[i];
    const health::WorkerSeen& seen = view.seen.workers[i];
    const ledger::peer::LoadReport report = member.report.value_or(ledger::peer::LoadReport{});
    table.add({member.head.name, member.head.worker.hex().substr(0, 8), grouped(std::uint64_t{seen.shards}),
               grouped(accounts_of(report)), fmt::format("{:.2f}", member.cpu), fmt::format("{:.0f}", member.answered),
               fmt::format("{:.0f}", static_cast<double>(report.memory_bytes) / 1e6),
               fmt::format("{:.0f} ms", static_cast<double>(report.backlog_us) / 1000),
               fmt::format("{:.1f}", mean_ms(report.store.put_us, report.store.puts)),
               fmt::format("{:.1f}", mean_ms(report.store.get_us, report.store.gets)), state_of(member, seen)});
  }
  return table;
}

std::vector<std::string> notes_on(const StatusView& view) {
  const health::Observation& seen = view.seen;
  std::vector<std::string> notes;
  if (seen.single)
    notes.push_back(fmt::format("single process: {}", state_of(seen)));
  else
    notes.push_back(fmt::format("controller: {}", seen.lease.holder.empty() ? "no leader" : seen.lease.holder));
  if (view.store_format) notes.push_back(fmt::format("store format: {}", *view.store_format));
  if (view.network) notes.push_back(fmt::format("epoch: {}", view.epoch.value()));
  if (!view.network_id.empty()) notes.push_back("network ID for clients: " + view.network_id);
  if (view.healer) std::ranges::move(lines_of(*view.healer), std::back_inserter(notes));
  return notes;
}

double milliseconds_text(Duration time) { return std::chrono::duration<double, std::milli>(time).count(); }

TextTable table_of(const client::CommitteeStatus& network) {
  TextTable table({{"validator"}, {"address"}, {"latency", true}, {"executed", true}, {"behind", true}, {"state"}});
  for (const client::ValidatorStatus& one : network.validators) {
    if (one.vacant) continue;
    if (!one.totals) {
      table.add({one.name, one.address, "", "", "", one.spared ? "not queried, so that it can rest" : one.trouble});
      continue;
    }
    table.add({one.name, one.address, fmt::format("{:.0f} ms", milliseconds_text(one.latency)),
               grouped(one.totals->executed), grouped(one.behind),
               !one.votes()                ? "does not vote"
               : one.totals->conflicts > 0 ? "has evidence of equivocation"
               : one.outdated              ? "votes only for older wallets"
                                           : "responds"});
  }
  return table;
}

// An idle controller reads the shard map once a minute, so it would miss an operator's moves for that long. Workers
// report their shards every second; a higher epoch of a shard means a later owner.
std::vector<ledger::WorkerId> current_shard_owners(const controller::Fleet& fleet) {
  std::vector<ledger::WorkerId> owners;
  std::vector<std::uint64_t> epochs;
  for (const ledger::ShardEntry& entry : fleet.map().entries) {
    owners.push_back(entry.owner);
    epochs.push_back(entry.epoch);
  }
  for (const controller::FleetMember& member : fleet.members()) {
    if (!member.report) continue;
    for (const ledger::peer::ShardReport& owned : member.report->shards) {
      const std::size_t shard = owned.shard.value();
      if (shard >= owners.size() || owned.epoch <= epochs[shard]) continue;
      owners[shard] = member.head.worker;
      epochs[shard] = owned.epoch;
    }
  }
  return owners;
}

health::Findings problems_of(const StatusView& view) {
  return health::problems_in(health::diagnose(view.seen, health::Purpose::status));
}

}  // namespace

codec::Json json_of(const StatusView& view) {
  codec::Json object = fleet_json(view);
  const health::Findings problems = problems_of(view);
  object["healthy"] = health::root_failure(problems) == nullptr;
  object["findings"] = health::json_of(problems);
  object["mode"] = view.seen.single ? "single" : view.seen.pool ? "pool" : "workers";
  if (view.seen.single) object["state"] = state_of(view.seen);
  if (view.store_format) object["store_format"] = *view.store_format;
  codec::Json processes = codec::Json::array();
  for (const costs::ProcessInfo& process : view.processes) {
    const auto metrics = process.facts.find("metrics");
    processes.push_back({{"role", process.role},
                         {"name", process.name},
                         {"metrics", metrics == process.facts.end() ? std::string() : metrics->second}});
  }
  object["processes"] = std::move(processes);
  object.update(healer_json(view.healer));
  if (!view.network) return object;
  object["epoch"] = view.epoch.value();
  object["network_id"] = view.network_id;
  object["proposals"] = codec::Json::array();
  for (const ProposalStatus& proposal : view.proposals) object["proposals"].push_back(json_of(proposal));
  codec::Json validators = codec::Json::array();
  for (const client::ValidatorStatus& one : view.network->validators) {
    codec::Json entry = {
        {"name", one.name}, {"address", one.address}, {"answers", one.responds()}, {"votes", one.votes()}};
    if (view.seen.peers.at(validators.size()).resting || one.vacant)
      entry.update({{"answers", nullptr}, {"votes", nullptr}});
    if (one.vacant) entry["vacant"] = true;
    if (one.totals)
      entry.update({{"ms", milliseconds_text(one.latency)},
                    {"executed", one.totals->executed},
                    {"behind", one.behind},
                    {"accounts", one.totals->accounts},
                    {"conflicts", one.totals->conflicts}});
    if (!one.votes() && !one.vacant) entry["trouble"] = one.totals ? one.unfit : one.trouble;
    validators.push_back(std::move(entry));
  }
  object["network"] = {{"quorum", view.network->quorum}, {"validators", std::move(validators)}};
  if (view.seen.quorum_needs_rester) object["network"]["quorum"] = nullptr;
  return object;
}

std::string text_of(const StatusView& view) {
  std::string text = view.seen.single ? "" : workers_table(view).text() + "\n";
  for (const std::string& note : notes_on(view)) text += visible(note) + "\n";
  if (view.network) text += "\n" + table_of(*view.network).text();
  for (const ProposalStatus& proposal : view.proposals) {
    text += fmt::format("\n{}:\n", title_of(proposal));
    for (const std::string& line : lines_of(proposal)) text += fmt::format("  {}\n", visible(line));
  }
  for (const health::Finding& problem : problems_of(view))
    text +=
        fmt::format("\n{}: {}\n  {}.\n", name_of(problem.severity), visible(problem.message), fix_for(problem.cause));
  return text;
}

std::string page_of(const StatusView& view, unsigned refresh_seconds) {
  std::string body = fmt::format("<h1>{}</h1>\n", escaped(view.title));
  const health::Findings problems = problems_of(view);
  if (health::root_failure(problems) == nullptr)
    body += "<p class=\"good\"><strong>Every shard is served.</strong></p>\n";
  for (const health::Finding& problem : problems)
    body += fmt::format("<p class=\"bad\"><strong>{}</strong><br>{}.</p>\n", escaped(problem.message),
                        escaped(fix_for(problem.cause)));
  if (!view.seen.single) body += "<h2>Workers</h2>\n" + html_table(workers_table(view));
  for (const std::string& note : notes_on(view)) body += fmt::format("<p>{}</p>\n", escaped(visible(note)));
  if (view.network) body += "<h2>Validators, as clients see them</h2>\n" + html_table(table_of(*view.network));
  if (!view.proposals.empty()) body += "<h2>Open proposals</h2>\n";
  for (const ProposalStatus& proposal : view.proposals) {
    body += fmt::format("<h3>{}</h3>\n<ul>\n", title_of(proposal));
    for (const std::string& line : lines_of(proposal)) body += fmt::format("<li>{}</li>\n", escaped(visible(line)));
    body += "</ul>\n";
  }
  return html_page(view.title, body, refresh_seconds);
}

void print_status(const StatusView& view, bool json, const health::Finding* failure) {
  std::string what = failure != nullptr ? failure->message : "";
  if (const std::size_t unserved = view.seen.unserved(); failure != nullptr && unserved > 0 &&
                                                         failure->check != health::Check::workers &&
                                                         failure->cause != health::Cause::tls_mismatch)
    what = fmt::format("{} of {} shards are unavailable: {}", unserved, view.seen.shards, what);
  if (json) {
    codec::Json object = json_of(view);
    object["ok"] = failure == nullptr;
    if (failure != nullptr)
      object.update({{"error", "unavailable"}, {"cause", name_of(failure->cause)}, {"message", what}});
    print_json(object);
  } else {
    print_out(visible(view.title) + "\n\n" + text_of(view));
  }
  if (failure != nullptr) print_err("zef: {}\n", visible(what));
}

void describe_committee(metrics::Exposition& page, const StatusView& view, bool watched) {
  page.gauge("zef_network_watched", "1 if the process probes the committee, which needs --network; otherwise 0",
             watched);
  if (!view.network) return;
  metrics::describe(page, *view.network);
  if (const auto own = std::ranges::find(view.seen.peers, true, &health::PeerSeen::own); own != view.seen.peers.end())
    page.gauge("zef_network_own_vote", "1 if this validator votes at its own public address; otherwise 0",
               own->error.empty());
}

void print_store_failure(const health::Finding& failure, bool json) {
  if (json)
    print_json({{"ok", false},
                {"error", "unavailable"},
                {"cause", name_of(failure.cause)},
                {"message", failure.message},
                {"healthy", false},
                {"findings", health::json_of({failure})}});
  print_err("zef: {}\n", visible(failure.message));
}

codec::Json placement_json(const controller::Fleet& fleet, const controller::ControllerStatus& status) {
  codec::Json workers = codec::Json::array();
  codec::Json owners = codec::Json::array();
  std::map<ledger::WorkerId, std::size_t> indices;
  for (const ledger::WorkerId& owner : current_shard_owners(fleet)) {
    if (owner == ledger::WorkerId{}) {
      owners.push_back(nullptr);
      continue;
    }
    const auto [index, is_new] = indices.emplace(owner, indices.size());
    if (is_new) workers.push_back(owner.hex());
    owners.push_back(index->second);
  }
  codec::Json moving = codec::Json::array();
  for (const controller::Move& move : status.moves) moving.push_back(move.shard.value());
  return {{"workers", std::move(workers)},
          {"owners", std::move(owners)},
          {"moving", std::move(moving)},
          {"wanted", status.wanted},
          {"because", status.because}};
}

}  // namespace zef::inspection
