#include "cli/admin/fleet_view.h"

#include <fmt/core.h>

#include <algorithm>

#include "controller/lease.h"

namespace zef::cli {

using namespace terminal;
using namespace localnet;
using controller::FleetMember;
using ledger::WorkerId;

namespace {

constexpr Duration rate_time = std::chrono::seconds(1);  // between the two reports that rates are made of

double mean_ms(std::uint64_t us, std::uint64_t count) {
  return count == 0 ? 0 : static_cast<double>(us) / static_cast<double>(count) / 1000;
}

}  // namespace

std::vector<FleetMember> by_name(std::vector<FleetMember> members) {
  std::ranges::sort(members, {}, [](const FleetMember& member) {
    return std::pair(controller::ordinal_of(member.head.name), member.head.name);
  });
  return members;
}

FleetView view_of(const controller::Fleet& fleet, std::string leader) {
  FleetView seen{
      .members = by_name(fleet.members()), .owned = {}, .leader = std::move(leader), .store_troubles = {}, .leak = {}};
  for (const FleetMember& member : seen.members) seen.owned[member.head.worker] = 0;
  for (const ledger::ShardEntry& entry : fleet.map().entries) {
    const auto found = seen.owned.find(entry.owner);
    if (found == seen.owned.end())
      ++seen.orphans;
    else
      ++found->second;
  }
  return seen;
}

// Two looks, so that rates are of this moment.
Task<Result<FleetView>> look_at_fleet(FleetAccess& access) {
  ZEF_CO_TRY(co_await access.fleet->look());
  co_await sleep_for(access.loop, rate_time);
  ZEF_CO_TRY(co_await access.fleet->look());
  ZEF_CO_TRY_ASSIGN(auto& leader, co_await controller::read_lease_holder(access.store->store()));
  FleetView seen = view_of(*access.fleet, std::move(leader));
  seen.store_troubles = co_await access.fleet->store_troubles();
  co_return seen;
}

std::uint64_t accounts_of(const worker::Report& report) {
  std::uint64_t sum = 0;
  for (const worker::ShardReport& shard : report.shards) sum += shard.accounts;
  return sum;
}

std::string state_of(const FleetView& seen, const FleetMember& member) {
  if (!member.report) return "silent";
  if (seen.store_troubles.contains(member.head.worker)) return "waits for its store";
  if (member.report->retiring) return "retires";
  if (member.report->draining) return "drains";
  return member.report->leaving > 0 ? fmt::format("gives {} shards", member.report->leaving) : "serves";
}

codec::Json json_of(const FleetView& seen) {
  codec::Json workers = codec::Json::array();
  for (const FleetMember& member : seen.members) {
    codec::Json one = {{"name", member.head.name},
                       {"worker", member.head.worker.hex()},
                       {"client", member.head.client_address},
                       {"internal", member.head.internal_address},
                       {"state", state_of(seen, member)},
                       {"shards", seen.owned.at(member.head.worker)}};
    if (const auto found = seen.store_troubles.find(member.head.worker); found != seen.store_troubles.end())
      one["store_trouble"] = found->second;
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
          {"orphaned_shards", seen.orphans},
          {"store_is_open", !seen.leak.empty()},
          {"controller", seen.leader}};
}

Table table_of(const FleetView& seen) {
  Table table({{"worker"},
               {"id"},
               {"shards", true},
               {"accounts", true},
               {"cpu", true},
               {"queries/s", true},
               {"memory MB", true},
               {"log backlog", true},
               {"put ms", true},
               {"get ms", true},
               {"state"}});
  for (const FleetMember& member : seen.members) {
    const worker::Report report = member.report.value_or(worker::Report{});
    table.add({member.head.name, member.head.worker.hex().substr(0, 8),
               grouped(std::uint64_t{seen.owned.at(member.head.worker)}), grouped(accounts_of(report)),
               fmt::format("{:.2f}", member.cpu), fmt::format("{:.0f}", member.answered),
               fmt::format("{:.0f}", static_cast<double>(report.memory_bytes) / 1e6),
               fmt::format("{:.0f} ms", static_cast<double>(report.backlog_us) / 1000),
               fmt::format("{:.1f}", mean_ms(report.store.put_us, report.store.puts)),
               fmt::format("{:.1f}", mean_ms(report.store.get_us, report.store.gets)), state_of(seen, member)});
  }
  return table;
}

std::vector<std::string> notes_on(const FleetView& seen) {
  std::vector<std::string> notes;
  if (seen.orphans > 0) notes.push_back(fmt::format("{} shards have no owner that lives", seen.orphans));
  for (const FleetMember& member : seen.members)
    if (const auto found = seen.store_troubles.find(member.head.worker); found != seen.store_troubles.end())
      notes.push_back(fmt::format("{}: {}", member.head.name, found->second));
  if (!seen.leak.empty()) notes.push_back(seen.leak);
  notes.push_back(fmt::format("controller: {}", seen.leader.empty() ? "none leads" : seen.leader));
  return notes;
}

}  // namespace zef::cli
