#include "cli/epoch/sweep.h"

#include <fmt/core.h>

#include <algorithm>

#include "cli/epoch/flags.h"
#include "client/sweeper.h"
#include "daemon/validator_key.h"
#include "localnet/network_folder.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

struct SweepFlags {
  EpochNetworkFlags network;
  KeyFlags key;
  double rate = 0;
  bool json = false;
};

// Of a validator, to end instances that nobody decides; a local network's is at hand.
Result<std::optional<crypto::SigningKey>> member_key(SweepFlags flags) {
  if (flags.key.key.empty() && !flags.network.dir.empty()) {
    ZEF_TRY_ASSIGN(const auto& folder, localnet::NetworkFolder::view(flags.network.dir));
    flags.key.key = folder.key_path(0).string();
    flags.key.passphrase.file = folder.passphrase_path();
  }
  if (flags.key.key.empty()) return std::nullopt;
  if (!flags.key.is_file())
    return fail(ErrorKind::invalid_input,
                "--key: a sweep needs the key's file; leave it out, and what nobody decides stays");
  ZEF_TRY_ASSIGN(const auto& secret, flags.key.read_secret());
  ZEF_TRY_ASSIGN(auto& key, flags.key.open_file(secret));
  return std::move(key);
}

bool is_done(const client::SweepReport& report) {
  return report.left.empty() && report.lagging.empty() && report.silent.empty() && report.unfinished.empty() &&
         !report.awaits_old_members;
}

codec::Json json_of_left(const std::vector<client::SweepReport::Left>& accounts) {
  codec::Json list = codec::Json::array();
  for (const auto& one : accounts) list.push_back({{"account", one.account.text()}, {"why", one.why}});
  return list;
}

Result<ExitCode> sweep(const SweepFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& key, member_key(flags));
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open_newest(flags.network.files()));
  client::Sweeper::Options options;
  options.accounts_per_second = flags.rate;
  options.at_once = 512;  // the more of them share a write and a signature, the less each costs
  options.member = key ? &*key : nullptr;
  client::Sweeper sweeper(*session->quorum, std::move(options));
  const client::SweepReport report = session->run("moving accounts", sweeper.run());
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
                {"silent", report.silent}});
  } else {
    print_out(fmt::format("{} accounts moved into epoch {}\n", grouped(report.moved), epoch));
    if (report.ended > 0) print_out(fmt::format("{} instances ended that nobody had decided\n", grouped(report.ended)));
    if (report.finished > 0)
      print_out(fmt::format("{} requests of the previous epoch finished\n", grouped(report.finished)));
    for (const auto& one : report.unfinished)
      print_out(fmt::format("account {} has an unfinished request: {}\n", one.account.text(), visible(one.why)));
    for (const auto& one : report.stuck)
      print_out(fmt::format("account {} has moved, but cannot pay: {}\n", one.account.text(), visible(one.why)));
    for (const auto& one : report.left)
      print_out(fmt::format("account {} stays: {}\n", one.account.text(), visible(one.why)));
    for (const auto& [name, count] : report.lagging)
      print_out(fmt::format("{} does not have {} accounts in epoch {} yet\n", visible(name), grouped(count), epoch));
    for (const std::string& name : report.silent)
      print_out(fmt::format("{} does not say which accounts are left\n", visible(name)));
    if (is_done(report))
      print_out("next: stop validators that are no longer in the committee, and destroy their keys\n");
    else if (report.awaits_old_members)
      print_out(
          "next: start the validators named above, and sweep again; if they are lost, those accounts stay bound\n");
    else
      print_out("next: sweep again, until nothing is left; validators that were replaced run until then\n");
  }
  return is_done(report) ? ExitCode::ok : ExitCode::failed;
}

struct EpochStatusFlags {
  EpochNetworkFlags network;
  bool json = false;
};

Result<ExitCode> epoch_status(const EpochStatusFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open_newest(flags.network.files()));
  client::QuorumDriver& quorum = *session->quorum;
  client::Sweeper sweeper(quorum, {});
  auto behind = session->run("asking who is behind", sweeper.count());
  const protocol::Network& newest = session->network.newest();
  behind.resize(newest.committee.size());  // it may just have come to be
  codec::Json validators = codec::Json::array();
  Table table({{"place", true}, {"validator"}, {"weight", true}, {"key"}, {"accounts behind", true}});
  std::uint64_t most = 0;
  for (std::size_t i = 0; i < newest.committee.size(); ++i) {
    const protocol::ValidatorInfo& one = newest.committee.validators()[i];
    most = std::max(most, behind[i].value_or(0));
    table.add({fmt::format("{}", i), one.name, grouped(one.weight), one.public_key.hex().substr(0, 16),
               behind[i]         ? grouped(*behind[i])
               : one.weight == 0 ? "has left"
                                 : "no answer"});
    validators.push_back({{"name", one.name},
                          {"key", one.public_key.hex()},
                          {"weight", one.weight},
                          {"behind", behind[i] ? codec::Json(*behind[i]) : codec::Json()}});
  }
  if (flags.json) {
    print_json({{"network", newest.id.hex()},
                {"epoch", newest.epoch.value()},
                {"fees", codec::to_json(newest.fees)},
                {"validators", std::move(validators)}});
    return ExitCode::ok;
  }
  print_out(fmt::format(
      "network {}, epoch {}\na request costs {} at each validator, and {} for each of its bytes\n\n{}", newest.id.hex(),
      newest.epoch.value(), grouped(newest.fees.base), grouped(newest.fees.per_byte), table.text()));
  if (most > 0)
    print_out(
        "\nnext: 'zef epoch sweep' moves the accounts that are behind; validators that were replaced run until then\n");
  return ExitCode::ok;
}

}  // namespace

void add_sweep_commands(Program& program, CLI::App& group) {
  const auto swept = std::make_shared<SweepFlags>();
  CLI::App& sweep_app = add_command(program, group, "sweep", "Moves all accounts into the newest epoch",
                                    [swept] { return sweep(*swept); });
  add_rate_option(sweep_app, swept->rate);
  swept->key.add_to(sweep_app);
  swept->network.add_to(sweep_app);
  add_json_flag(sweep_app, swept->json);

  const auto shown = std::make_shared<EpochStatusFlags>();
  CLI::App& status_app = add_command(program, group, "status", "The newest epoch, and which accounts are not there yet",
                                     [shown] { return epoch_status(*shown); });
  shown->network.add_to(status_app);
  add_json_flag(status_app, shown->json);
}

}  // namespace zef::cli
