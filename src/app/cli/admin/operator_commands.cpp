#include "cli/admin/operator_commands.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>

#include "cli/admin/fleet_view.h"
#include "cli/admin/status_command.h"
#include "localnet/fleet_access.h"
#include "localnet/network_folder.h"
#include "net/flow.h"

namespace zef::cli {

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
  return fail(ErrorKind::not_found, fmt::format("no worker {} is alive; those that are: {}", name, known));
}

Task<Result<ExitCode>> drain(FleetAccess& access, std::string name, bool back) {
  ZEF_CO_TRY(co_await access.fleet->look());
  ZEF_CO_TRY_ASSIGN(const auto& worker, find_worker(*access.fleet, name));
  ZEF_CO_TRY(co_await access.fleet->retire(worker.head.worker, !back));
  print_out(back ? fmt::format("{} takes shards again\n", name)
                 : fmt::format("{} takes no shards any more; the controller gives those it has to the others\n", name));
  co_return ExitCode::ok;
}

// In a local network they are processes that serve within seconds, if it runs.
Task<Result<void>> wait_for_workers(FleetAccess& access, int first, int end) {
  constexpr Duration time_max = std::chrono::seconds(30);
  const MonotonicTime give_up = access.loop.now() + time_max;
  for (int next = first;;) {
    ZEF_CO_TRY(co_await access.fleet->look());
    const auto serves = [&](int ordinal) {
      return std::ranges::any_of(access.fleet->members(), [&](const FleetMember& member) {
        return member.report && controller::ordinal_of(member.head.name) == ordinal;
      });
    };
    while (next < end && serves(next)) ++next;
    if (next == end) co_return Result<void>{};
    if (access.loop.now() >= give_up)
      co_return fail(ErrorKind::unavailable,
                     fmt::format("worker w{} does not serve after {} s: see whether the network runs, and its logs",
                                 next, std::chrono::duration_cast<std::chrono::seconds>(time_max).count()));
    co_await sleep_for(access.loop, std::chrono::milliseconds(200));
  }
}

Task<Result<ExitCode>> raise_worker_count(FleetAccess& access, int count, std::optional<int> workers_max) {
  if (!access.driver)
    co_return fail(ErrorKind::invalid_input, "say how workers are started: --dir, --workers-file or --stateful-set");
  ZEF_CO_TRY_ASSIGN(const auto& now, co_await access.driver->current());
  if (workers_max && now + count > *workers_max)
    co_return fail(ErrorKind::refused,
                   fmt::format("there are {} workers, and this network was started for at most {}: start it again with "
                               "--workers {}..{}, or more",
                               now, *workers_max, now, now + count));
  ZEF_CO_TRY(co_await access.driver->set(now + count));
  if (workers_max) ZEF_CO_TRY(co_await wait_for_workers(access, now, now + count));
  print_out(
      fmt::format("{} workers instead of {}: the controller gives the new ones shards, and ends them again when "
                  "they are not needed\n",
                  now + count, now));
  co_return ExitCode::ok;
}

// Of a local network: how many workers a validator may have.
Result<std::optional<int>> workers_max_of(const FleetFlags& flags) {
  if (flags.dir.empty()) return std::nullopt;
  ZEF_TRY_ASSIGN(const auto& folder, NetworkFolder::view(flags.dir));
  return static_cast<int>(folder.settings.workers_max);
}

void add_workers(Program& program) {
  CLI::App& group = add_group(program.app, "workers", "The workers of a validator");
  struct Flags : FleetFlags {
    std::string name;
    int count = 1;
    bool json = false;
    bool back = false;
  };
  const auto with_access = [](const std::shared_ptr<Flags>& flags, auto flow) -> Action {
    return [flags, flow]() -> Result<ExitCode> {
      ZEF_TRY_ASSIGN(auto& access, open_reachable(*flags));
      return run_flow(access->loop, flow(*access, *flags));
    };
  };
  const auto list = std::make_shared<Flags>();
  CLI::App& list_app =
      add_command(program, group, "list", "Those that live",
                  with_access(list, [](FleetAccess& access, Flags& flags) { return show_fleet(access, flags.json); }));
  list->add_to(list_app);
  add_json_flag(list_app, list->json);

  const auto drained = std::make_shared<Flags>();
  CLI::App& drain_app = add_command(
      program, group, "drain", "Empties a worker, so that it can be ended",
      with_access(drained, [](FleetAccess& access, Flags& flags) { return drain(access, flags.name, flags.back); }));
  drain_app.add_option("name", drained->name, "w0, w1, ... or its id")->required();
  drain_app.add_flag("--back", drained->back, "Lets it take shards again");
  drained->add_to(drain_app);

  const auto added = std::make_shared<Flags>();
  CLI::App& add_app = add_command(program, group, "add", "Starts further workers", [added]() -> Result<ExitCode> {
    ZEF_TRY_ASSIGN(const auto& workers_max, workers_max_of(*added));
    ZEF_TRY_ASSIGN(auto& access, open_reachable(*added));
    return run_flow(access->loop, raise_worker_count(*access, added->count, workers_max));
  });
  add_app.add_option("count", added->count, "How many")->check(CLI::Range(1, 1024))->capture_default_str();
  added->add_to(add_app);
  added->add_driver_to(add_app);
}

// ---- shards

Task<Result<ExitCode>> list_shards(FleetAccess& access, bool json) {
  ZEF_CO_TRY(co_await access.fleet->look());
  std::map<WorkerId, std::string> names;
  for (const FleetMember& member : access.fleet->members()) names[member.head.worker] = member.head.name;
  const auto& entries = access.fleet->map().entries;
  codec::Json all = codec::Json::array();
  Table table({{"shard", true}, {"owner"}, {"id"}, {"epoch", true}, {"closed lineage", true}, {"checkpoint"}});
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const ledger::ShardEntry& entry = entries[i];
    const auto found = names.find(entry.owner);
    const std::string owner = found == names.end() ? "" : found->second;
    const std::size_t closed = entry.lineage.empty() ? 0 : entry.lineage.size() - 1;
    const std::string checkpoint = entry.checkpoint
                                       ? fmt::format("{} objects, epoch {}, slot {}", entry.checkpoint->objects.size(),
                                                     entry.checkpoint->epoch, entry.checkpoint->slot)
                                       : "none";
    if (json)
      all.push_back({{"shard", i},
                     {"owner", owner},
                     {"worker", entry.owner.hex()},
                     {"epoch", entry.epoch},
                     {"closed_lineage", closed},
                     {"checkpoint_objects", entry.checkpoint ? entry.checkpoint->objects.size() : 0}});
    else
      table.add({fmt::format("{}", i), owner.empty() ? "(nobody that lives)" : owner, entry.owner.hex().substr(0, 8),
                 fmt::format("{}", entry.epoch), fmt::format("{}", closed), checkpoint});
  }
  if (json)
    print_json({{"shards", std::move(all)}});
  else
    print_out(table.text());
  co_return ExitCode::ok;
}

// "7" or "0-255", comma-separated.
Result<std::vector<ShardId>> parse_shards(const std::string& text) {
  std::vector<ShardId> shards;
  std::size_t begin = 0;
  while (begin <= text.size()) {
    const std::size_t end = std::min(text.find(',', begin), text.size());
    const std::string part = text.substr(begin, end - begin);
    unsigned first = 0, last = 0;
    char rest = 0;
    const int read = std::sscanf(part.c_str(), "%u-%u%c", &first, &last, &rest);
    if (read == 1) last = first;
    if (read < 1 || read > 2 || first > last || last >= protocol::shard_count ||
        part.find_first_not_of("0123456789-") != std::string::npos)
      return fail(ErrorKind::invalid_input,
                  fmt::format("\"{}\" names no shards: give numbers and ranges from 0 to {}, like 3,16-31", part,
                              protocol::shard_count - 1));
    for (unsigned i = first; i <= last; ++i) shards.emplace_back(static_cast<std::uint16_t>(i));
    begin = end + 1;
  }
  return shards;
}

Task<Result<ExitCode>> move_shards(FleetAccess& access, std::vector<ShardId> shards, std::string to) {
  ZEF_CO_TRY(co_await access.fleet->look());
  ZEF_CO_TRY_ASSIGN(const auto& receiver, find_worker(*access.fleet, to));
  std::map<WorkerId, std::vector<ShardId>> by_owner;
  std::size_t there = 0;
  for (const ShardId shard : shards) {
    const WorkerId owner = access.fleet->map().entries[shard.value()].owner;
    if (owner == receiver.head.worker)
      ++there;
    else
      by_owner[owner].push_back(shard);
  }
  std::size_t moved = 0;
  for (const auto& [owner, its] : by_owner) {
    ZEF_CO_TRY_ASSIGN(const auto& given, co_await access.fleet->give(owner, receiver.head.worker, its));
    moved += given;
  }
  print_out(fmt::format("{} shards moved to {}{}\n", moved, to,
                        there > 0 ? fmt::format("; {} were there already", there) : ""));
  if (moved + there == shards.size()) co_return ExitCode::ok;
  print_err(fmt::format("zef: {} shards did not move: see the logs of the workers, and try again\n",
                        shards.size() - moved - there));
  co_return ExitCode::failed;
}

void add_shards(Program& program) {
  CLI::App& group = add_group(program.app, "shards", "The shards of a validator");
  struct Flags : FleetFlags {
    std::string shards;
    std::string to;
    bool json = false;
  };
  const auto list = std::make_shared<Flags>();
  CLI::App& list_app = add_command(program, group, "list", "Who owns which", [list]() -> Result<ExitCode> {
    ZEF_TRY_ASSIGN(auto& access, open_reachable(*list));
    return run_flow(access->loop, list_shards(*access, list->json));
  });
  list->add_to(list_app);
  add_json_flag(list_app, list->json);

  const auto moved = std::make_shared<Flags>();
  CLI::App& move_app = add_command(program, group, "move", "Gives shards to a worker", [moved]() -> Result<ExitCode> {
    ZEF_TRY_ASSIGN(auto& shards, parse_shards(moved->shards));
    ZEF_TRY_ASSIGN(auto& access, open_reachable(*moved));
    return run_flow(access->loop, move_shards(*access, std::move(shards), moved->to));
  });
  move_app.add_option("shards", moved->shards, "Numbers and ranges, like 3,16-31")->required();
  move_app.add_option("--to", moved->to, "The worker that is to have them")->required();
  moved->add_to(move_app);
}

}  // namespace

void add_operator_commands(Program& program) {
  add_workers(program);
  add_shards(program);
}

}  // namespace zef::cli
