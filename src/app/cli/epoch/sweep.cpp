#include <fmt/core.h>

#include <algorithm>

#include "cli/commands.h"
#include "cli/epoch/flags.h"
#include "client/quorum/verdict.h"
#include "daemon/validator_key.h"
#include "localnet/network_directory.h"
#include "migration/sweeper.h"
#include "reconfig/swept.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

struct SweepFlags : EpochFlags {
  KeyFlags key;
};

// The first validator of the genesis that is still a member; otherwise 0.
std::size_t remaining_founder(const protocol::Network& network) {
  const auto& founders = network.in(protocol::first_epoch).committee.validators();
  for (std::size_t i = 0; i < founders.size(); ++i)
    if (network.newest().committee.is_member(founders[i].public_key)) return i;
  return 0;
}

// The key that ends abandoned instances. A local network supplies one by default.
Result<std::optional<crypto::SigningKey>> member_key(SweepFlags flags, const protocol::Network& network) {
  if (flags.key.key.empty() && !flags.network.dir.empty()) {
    ZEF_TRY_ASSIGN(const auto& directory, localnet::NetworkDirectory::view(flags.network.dir));
    flags.key.key = directory.key_path(remaining_founder(network)).string();
    flags.key.passphrase.file = directory.passphrase_path();
  }
  if (flags.key.key.empty()) return std::nullopt;
  if (!flags.key.is_file()) {
    print_err(
        "warning: this command cannot use an HSM or KMS key, so it leaves undecided swaps and settlements to the "
        "validators' healers; to end them now, pass a member's key file\n");
    return std::nullopt;
  }
  ZEF_TRY_ASSIGN(const auto& secret, flags.key.read_secret());
  return flags.key.open_file(secret);
}

// E9: a member of the newest committee, or of the one before.
bool may_end_instances(const protocol::Network& newest, const protocol::PublicKey& key) {
  const protocol::Network& before = newest.in(protocol::Epoch(std::max<std::uint64_t>(newest.epoch.value(), 1) - 1));
  return newest.committee.is_member(key) || before.committee.is_member(key);
}

bool is_done(const migration::SweepReport& report) { return report.is_swept() && report.awaited.empty(); }

migration::SweepReport run_sweep(wallet_app::WalletSession& session, migration::Sweeper::Options options) {
  constexpr std::uint64_t steps = 1'000'000;
  Progress progress(session.loop, "migrating accounts", time_left_line);
  double share = 0;
  options.progress = [&](const migration::SweepReport& report) { share = report.share_done; };
  migration::Sweeper sweeper(*session.quorum, std::move(options));
  std::optional<migration::SweepReport> report;
  TaskScope scope;
  scope.spawn(net::detail::keep_result(sweeper.run(), report));
  while (!report) {
    progress.update(static_cast<std::uint64_t>(share * steps), steps);
    session.loop.turn(std::chrono::milliseconds(200));
  }
  return std::move(*report);
}

// What to do with the key that `old` had in this seat.
std::string advice_on_key(wallet_app::WalletSession& session, const protocol::ValidatorInfo& old, std::size_t seat) {
  const auto accounts =
      session.run("reading the reward accounts", reconfig::read_reward_accounts(*session.quorum, seat));
  if (!accounts)
    return fmt::format("keep that key and sweep again, because its reward accounts cannot be read: {}",
                       visible(accounts.error().message));
  std::string owned;
  for (const client::AccountSummary& one : *accounts)
    if (one.owner == old.public_key) owned += (owned.empty() ? "" : " and ") + one.account.text();
  if (owned.empty()) return "destroy that key";
  return fmt::format(
      "keep that key, which still owns the reward account {}: import the key into a wallet and run 'zef wallet "
      "rotate' before you destroy it",
      owned);
}

// By name, because the operator may be thinking of a proposal that has not been decided.
void print_retired_keys(wallet_app::WalletSession& session) {
  const protocol::Network& newest = session.network.newest();
  bool any = false;
  const protocol::Network& before = newest.in(protocol::Epoch(std::max<std::uint64_t>(newest.epoch.value(), 1) - 1));
  for (std::size_t seat = 0; seat < before.committee.size(); ++seat) {
    const protocol::ValidatorInfo& old = before.committee.validators()[seat];
    if (old.weight == 0 || newest.committee.is_member(old.public_key)) continue;
    // After a recovery, the only validator of that name has the new key.
    print_out("next: stop the old validator {} if it still runs with the key {}, and {}\n", visible(old.name),
              old.public_key.hex(), advice_on_key(session, old, seat));
    any = true;
  }
  if (!any)
    print_out("no key left the committee in epoch {}: keep all of its validators running\n", newest.epoch.value());
}

Result<ExitCode> sweep(const SweepFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, flags.network.open_newest());
  ZEF_TRY_ASSIGN(const auto& key, member_key(flags, session->network));
  if (key && !may_end_instances(session->network.newest(), key->public_key()))
    print_err(
        "warning: the key {} has no seat, so it cannot end undecided swaps and settlements; to end them, have a member "
        "sweep with its key file\n",
        key->public_key().hex());
  migration::Sweeper::Options options;
  options.accounts_per_second = flags.rate;
  options.at_once = reconfig::sweep_at_once;
  if (key) options.member = *key;
  const migration::SweepReport report = run_sweep(*session, std::move(options));
  const std::uint64_t epoch = session->network.newest().epoch.value();
  if (flags.json) {
    print_json({{"epoch", epoch},
                {"moved", report.moved},
                {"instances_ended", report.ended},
                {"requests_finished", report.finished},
                {"left", json_of_left(report.left)},
                {"unfinished", json_of_left(report.unfinished)},
                {"stuck", json_of_left(report.stuck)},
                {"lagging", report.lagging},
                {"silent", report.silent},
                {"unheard", report.unheard}});
  } else {
    print_out("{} accounts migrated to epoch {}\n", grouped(report.moved), epoch);
    if (report.ended > 0) print_out("{} undecided swaps and settlements ended\n", grouped(report.ended));
    if (report.finished > 0) print_out("{} requests of the previous epoch completed\n", grouped(report.finished));
    for (const auto& one : report.unfinished)
      print_out("account {} has an unfinished request: {}\n", one.account.text(), visible(one.why));
    for (const auto& one : report.stuck) print_out("account {} is stuck: {}\n", one.account.text(), visible(one.why));
    for (const auto& one : report.left)
      print_out("account {} has not migrated: {}\n", one.account.text(), visible(one.why));
    for (const auto& [name, count] : report.lagging)
      print_out("{} has {} accounts that are not in epoch {} yet\n", visible(name), grouped(count), epoch);
    for (const std::string& name : report.silent) print_out("{} did not report which accounts remain\n", visible(name));
    for (const std::string& name : report.unheard)
      print_out(
          "the old validator {} did not report all of its votes: a request that only it has voted for stays open until "
          "its owner runs 'zef wallet sync'\n",
          visible(name));
    if (is_done(report))
      print_retired_keys(*session);
    else if (!report.awaited.empty())
      print_out(
          "next: start the validators named above and sweep again; if those validators are lost, the accounts stay "
          "bound to their earlier requests\n");
    else
      print_out("next: sweep again until no accounts remain; keep replaced validators running until then\n");
  }
  return is_done(report) ? ExitCode::ok : ExitCode::failed;
}

Result<ExitCode> epoch_status(const EpochFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, flags.network.open_newest());
  client::QuorumDriver& quorum = *session->quorum;
  migration::Sweeper sweeper(quorum, {});
  auto behind = session->run("counting accounts in earlier epochs", sweeper.count());
  const protocol::Network& newest = session->network.newest();
  behind.resize(newest.committee.size());  // it may just have come to be
  codec::Json validators = codec::Json::array();
  TextTable table({{"index", true}, {"validator"}, {"weight", true}, {"key"}, {"accounts behind", true}});
  std::uint64_t most = 0;
  client::Weight responding = 0;
  for (std::size_t i = 0; i < newest.committee.size(); ++i) {
    const protocol::ValidatorInfo& one = newest.committee.validators()[i];
    most = std::max(most, behind[i].value_or(0));
    responding += behind[i] ? one.weight : 0;
    table.add({fmt::format("{}", i), one.name, grouped(one.weight), one.public_key.hex().substr(0, 16),
               behind[i]         ? grouped(*behind[i])
               : one.weight == 0 ? "removed"
                                 : "no response"});
    validators.push_back({{"name", one.name},
                          {"key", one.public_key.hex()},
                          {"weight", one.weight},
                          {"behind", json_or_null(behind[i])}});
  }
  const bool has_quorum = session->knows_newest() && responding >= newest.committee.quorum();
  const ExitCode status = has_quorum ? ExitCode::ok : ExitCode::unavailable;
  if (!has_quorum)
    print_err("zef: no quorum of validators responded, so the epoch and the counts may be out of date\n");
  if (flags.json) {
    print_json({{"ok", has_quorum},
                {"network", newest.id.hex()},
                {"epoch", newest.epoch.value()},
                {"fees", codec::to_json(newest.fees)},
                {"validators", std::move(validators)}});
    return status;
  }
  print_out("network {}, epoch {}\nfee per validator: {} per request plus {} per byte\n\n{}", newest.id.hex(),
            newest.epoch.value(), grouped(newest.fees.base), grouped(newest.fees.per_byte), table.text());
  if (most > 0)
    print_out(
        "\nnext: wait for the validators to migrate these accounts, or run 'zef epoch sweep'; keep replaced validators "
        "running until their status shows that they may stop\n");
  return status;
}

}  // namespace

void add_sweep_commands(Program& program, CLI::App& group) {
  auto [sweep_app, swept] =
      add_command(program, group, "sweep",
                  "Migrate the remaining accounts into the current epoch, on all members of the committee", sweep);
  add_rate_option(sweep_app, swept.rate);
  swept.key.add_to(sweep_app);
  swept.network.add_to(sweep_app);
  add_json_flag(sweep_app, swept.json);

  auto [status_app, shown] =
      add_command(program, group, "status",
                  "Show the current epoch, its committee and the accounts that await the sweep", epoch_status);
  shown.network.add_to(status_app);
  add_json_flag(status_app, shown.json);
}

}  // namespace zef::cli
