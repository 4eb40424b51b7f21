#include <fmt/core.h>

#include <algorithm>

#include "cli/admin/fleet_flags.h"
#include "cli/commands.h"
#include "localnet/network_directory.h"
#include "net/flow.h"

namespace zef::cli {

using namespace inspection;
using namespace terminal;
using namespace localnet;

namespace {

using controller::FleetMember;
using ledger::WorkerId;
using protocol::ShardId;

// ---- workers

Result<FleetMember> find_worker(const controller::Fleet& fleet, const std::string& name) {
  std::string known;
  for (const FleetMember& member : by_name(fleet.members())) {
    if (member.head.name == name || member.head.worker.hex() == name) return member;
    known += (known.empty() ? "" : ", ") + member.head.name;
  }
  return fail(ErrorKind::not_found,
              fmt::format("no running worker is named {}; the running workers are: {}", name, known));
}

// Of `zef workers` and `zef shards`.
struct OperatorFlags : FleetFlags {
  std::string worker;
  std::string shards;
  int count = 1;
  bool json = false;
  bool back = false;
};

Result<std::unique_ptr<FleetAccess>> reach_fleet(const FleetFlags& given) {
  ZEF_TRY_ASSIGN(const auto& flags, with_local_paths(given));
  return open_reachable(flags);
}

// Connects, and reads the shard map and the workers' reports once.
Result<std::unique_ptr<FleetAccess>> open_fleet(const FleetFlags& flags) {
  ZEF_TRY_ASSIGN(auto& access, reach_fleet(flags));
  ZEF_TRY(run_flow(access->loop, access->fleet->refresh()));
  return std::move(access);
}

Result<ExitCode> list_workers(const OperatorFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& access, reach_fleet(flags));
  StatusReader reader(*access, nullptr, {.accept_rollback_risk = true});
  ZEF_TRY_ASSIGN(const auto& view, run_flow(access->loop, reader.read(StatusReader::Depth::quick)));
  print_status(view, flags.json, nullptr);
  return ExitCode::ok;
}

Result<void> drain(const OperatorFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& access, open_fleet(flags));
  ZEF_TRY_ASSIGN(const auto& worker, find_worker(*access->fleet, flags.worker));
  ZEF_TRY(run_flow(access->loop, access->fleet->retire(worker.head.worker, !flags.back)));
  print_out(flags.worker + (flags.back ? " accepts shards again\n"
                                       : " is draining: the controller will move its shards to the other workers\n"));
  return {};
}

// In a local network they are processes that serve within seconds, if it runs.
Task<Result<void>> wait_for_workers(FleetAccess& access, int first, int end) {
  constexpr Duration time_max = std::chrono::seconds(30);
  const MonotonicTime give_up = access.loop.now() + time_max;
  for (int next = first;;) {
    ZEF_CO_TRY(co_await access.fleet->refresh());
    const auto serves = [&](int ordinal) {
      return std::ranges::any_of(access.fleet->members(), [&](const FleetMember& member) {
        return member.report && controller::ordinal_of(member.head.name) == ordinal;
      });
    };
    while (next < end && serves(next)) ++next;
    if (next == end) co_return Result<void>{};
    if (access.loop.now() >= give_up)
      co_return fail(
          ErrorKind::unavailable,
          fmt::format("worker w{} is not serving after {} s: check that the network is running, and see 'zef logs'",
                      next, std::chrono::duration_cast<std::chrono::seconds>(time_max).count()));
    co_await sleep_for(access.loop, std::chrono::milliseconds(200));
  }
}

Result<void> start_workers(const OperatorFlags& flags) {
  std::optional<int> workers_max;  // of a local network
  if (!flags.dir.empty()) {
    ZEF_TRY_ASSIGN(const auto& directory, NetworkDirectory::view(flags.dir));
    workers_max = static_cast<int>(directory.settings.workers_max);
  }
  ZEF_TRY_ASSIGN(const auto& access, reach_fleet(flags));
  if (!access->driver)
    return invalid_usage("cannot start workers without one of --dir, --workers-file and --stateful-set");
  ZEF_TRY_ASSIGN(const int now, run_flow(access->loop, access->driver->current()));
  const int wanted = now + flags.count;
  if (workers_max && wanted > *workers_max)
    return fail(ErrorKind::refused, fmt::format("the validator has {} workers, and this network allows at most {}: "
                                                "restart the network with --workers {}..{} or a higher maximum",
                                                now, *workers_max, now, wanted));
  ZEF_TRY(run_flow(access->loop, access->driver->set(wanted)));
  if (workers_max) ZEF_TRY(run_flow(access->loop, wait_for_workers(*access, now, wanted)));
  print_out(
      "{} workers instead of {}: the controller will assign shards to the new workers, and remove them when the load "
      "no longer needs them\n",
      wanted, now);
  return {};
}

void add_workers(Program& program) {
  CLI::App& group = add_group(program.app, "workers", "List, drain and add the workers of a validator");
  auto [list_app, list] =
      add_command(program, group, "list", "List the running workers of a validator with their load", list_workers);
  add_fleet_flags(list_app, list);
  add_json_flag(list_app, list.json);

  auto [drain_app, drained] =
      add_command(program, group, "drain", "Move all shards off a worker so that it can be stopped", drain);
  drain_app.add_option("name", drained.worker, "Name (w0, w1, ...) or id of the worker")->required();
  drain_app.add_flag("--back", drained.back, "Cancel the drain, so that the worker accepts shards again");
  add_fleet_flags(drain_app, drained);

  auto [add_app, added] = add_command(program, group, "add", "Start additional workers for a validator", start_workers);
  add_ranged(add_app, "count", added.count, 1, 1024, "Number of workers to add");
  add_fleet_flags(add_app, added);
  add_app.add_option("--workers-file", added.workers_file,
                     "File that holds the desired number of workers. --dir supplies it for a local network");
  add_app.add_option("--stateful-set", added.stateful_set,
                     "Kubernetes StatefulSet of the workers, in the cluster of this pod");
}

// ---- shards

Result<ExitCode> list_shards(const OperatorFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& access, open_fleet(flags));
  std::map<WorkerId, std::string> names;
  for (const FleetMember& member : access->fleet->members()) names[member.head.worker] = member.head.name;
  const auto& entries = access->fleet->map().entries;
  codec::Json all = codec::Json::array();
  TextTable table({{"shard", true}, {"owner"}, {"id"}, {"epoch", true}, {"closed lineage", true}, {"checkpoint"}});
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const ledger::ShardEntry& entry = entries[i];
    const auto found = names.find(entry.owner);
    const std::string owner = found == names.end() ? "" : found->second;
    const std::size_t closed = entry.lineage.empty() ? 0 : entry.lineage.size() - 1;
    const std::string checkpoint = entry.checkpoint
                                       ? fmt::format("{} objects, epoch {}, slot {}", entry.checkpoint->objects.size(),
                                                     entry.checkpoint->epoch, entry.checkpoint->slot)
                                       : "none";
    if (flags.json)
      all.push_back({{"shard", i},
                     {"owner", owner},
                     {"worker", entry.owner.hex()},
                     {"epoch", entry.epoch},
                     {"closed_lineage", closed},
                     {"checkpoint_objects", entry.checkpoint ? entry.checkpoint->objects.size() : 0}});
    else
      table.add({fmt::format("{}", i), owner.empty() ? "(no running worker)" : owner, entry.owner.hex().substr(0, 8),
                 fmt::format("{}", entry.epoch), fmt::format("{}", closed), checkpoint});
  }
  if (flags.json)
    print_json({{"shards", std::move(all)}});
  else
    print_out(table.text());
  return ExitCode::ok;
}

// "7" or "0-255", comma-separated.
Result<std::vector<ShardId>> parse_shards(const std::string& text) {
  std::vector<ShardId> shards;
  for (const std::string& part : split_value(text, ',')) {
    unsigned first = 0, last = 0;
    char rest = 0;
    const int read = std::sscanf(part.c_str(), "%u-%u%c", &first, &last, &rest);
    if (read == 1) last = first;
    if (read < 1 || read > 2 || first > last || last >= protocol::shard_count ||
        part.find_first_not_of("0123456789-") != std::string::npos)
      return invalid_usage("\"{}\" is not a valid shard list: use numbers and ranges from 0 to {}, such as 3,16-31",
                           part, protocol::shard_count - 1);
    for (unsigned i = first; i <= last; ++i) shards.emplace_back(static_cast<std::uint16_t>(i));
  }
  return shards;
}

Result<ExitCode> move_shards(const OperatorFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& shards, parse_shards(flags.shards));
  ZEF_TRY_ASSIGN(const auto& access, open_fleet(flags));
  ZEF_TRY_ASSIGN(const auto& receiver, find_worker(*access->fleet, flags.worker));
  std::map<WorkerId, std::vector<ShardId>> by_owner;
  std::size_t there = 0;
  for (const ShardId shard : shards) {
    const WorkerId owner = access->fleet->map().entries[shard.value()].owner;
    if (owner == receiver.head.worker)
      ++there;
    else
      by_owner[owner].push_back(shard);
  }
  std::size_t moved = 0;
  for (const auto& [owner, its] : by_owner) {
    ZEF_TRY_ASSIGN(const auto& given, run_flow(access->loop, access->fleet->give(owner, receiver.head.worker, its)));
    moved += given;
  }
  print_out("{} shards moved to {}{}\n", moved, flags.worker,
            there > 0 ? fmt::format("; {} were already there", there) : "");
  if (moved + there == shards.size()) return ExitCode::ok;
  print_err("zef: {} shards did not move: check the workers' logs and retry\n", shards.size() - moved - there);
  return ExitCode::failed;
}

void add_shards(Program& program) {
  CLI::App& group = add_group(program.app, "shards", "List and move the shards of a validator");
  auto [list_app, list] = add_command(
      program, group, "list", "List every shard with the worker that owns it and its latest checkpoint", list_shards);
  add_fleet_flags(list_app, list);
  add_json_flag(list_app, list.json);

  auto [move_app, moved] = add_command(program, group, "move", "Move shards to another worker", move_shards);
  move_app.add_option("shards", moved.shards, "Shards to move, as numbers and ranges such as 3,16-31")->required();
  move_app.add_option("--to", moved.worker, "Name (w0, w1, ...) or id of the worker that receives the shards")
      ->required();
  add_fleet_flags(move_app, moved);
}

}  // namespace

void add_operator_commands(Program& program) {
  add_workers(program);
  add_shards(program);
}

}  // namespace zef::cli
