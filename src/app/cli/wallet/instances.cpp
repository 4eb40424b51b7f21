// Swaps and settlements: `zef wallet swap ...` and `zef wallet settle ...`, the same commands over two kinds of
// protocol instance. Each may be repeated after a crash: the wallet's file and the network hold its state.
#include "wallet_app/instances.h"

#include <fmt/core.h>

#include <map>

#include "cli/wallet/commands.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

using client::Outcome;
using protocol::Uid;
using wallet::InstanceEntry;

Exit status_of_one(const InstanceFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& instance, parse_instance(flags.instance));
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::online, Keys::locked));
  ZEF_TRY_ASSIGN(const auto& about,
                 session->run("querying the validators", session->wallet->instances().inspect(instance)));
  const auto commands = next_commands(about, flags.as_given());
  std::string text = report_text(about, flags.currency) + (commands.empty() ? "" : "\nnext steps:\n");
  for (const std::string& command : commands) text += "  " + command + "\n";
  return flags.print(json_with(json_with({{"ok", true}}, report_json(about)), {{"next", commands}}), text);
}

// Brings the undecided entries up to date, and returns what to add to the state of those that are still open.
std::map<Uid, std::string> refresh_entries(WalletSession& session, std::vector<InstanceEntry>& entries) {
  std::vector<InstanceEntry*> open;
  for (InstanceEntry& entry : entries)
    if (entry.terms && !entry.decided) open.push_back(&entry);
  std::vector<std::optional<Outcome<wallet::InstanceReport>>> reports(open.size());
  if (session.quorum)
    reports = session.run_each<Outcome<wallet::InstanceReport>>("proposals queried", open.size(), [&](std::size_t i) {
      return session.wallet->instances().inspect(open[i]->instance);
    });
  std::map<Uid, std::string> notes;
  for (std::size_t i = 0; i < open.size(); ++i) {
    InstanceEntry& entry = *open[i];
    if (!reports[i] || !*reports[i]) {
      const bool has_ended = reports[i] && reports[i]->error().kind == client::FailureKind::out_of_date;
      notes[entry.instance] =
          has_ended ? "but has ended: see its accounts' histories" : "as last recorded in this wallet";
      continue;
    }
    const wallet::InstanceReport& about = **reports[i];
    entry.decided = about.decided;
    entry.finished = about.decided && entry.locked.empty();
    if (is_dead(about)) notes[entry.instance] = about.summary;
  }
  return notes;
}

Exit instance_status(const InstanceFlags& flags) {
  if (!flags.instance.empty()) return status_of_one(flags);
  auto opened = WalletSession::open(flags, flags.offline ? Reach::offline : Reach::online, Keys::locked);
  if (!opened) opened = WalletSession::open(flags, Reach::offline, Keys::locked);  // the list needs no addresses
  ZEF_TRY_ASSIGN(auto& session, std::move(opened));
  ZEF_TRY_ASSIGN(auto& entries, session->wallet->instances().all());
  std::map<Uid, std::string> notes = refresh_entries(*session, entries);
  codec::Json json = codec::Json::array();
  TextTable table(
      {{name_of_kind(flags.swap).data()}, {"recorded (UTC)"}, {"accounts"}, {"locked by this wallet"}, {"state"}});
  for (const InstanceEntry& entry : entries) {
    const bool swap = entry.terms && std::holds_alternative<protocol::AtomicSwap>(entry.terms->functionality);
    if (entry.terms && swap != flags.swap) continue;
    std::vector<Uid> accounts;
    if (entry.terms)
      for (const auto& participant : entry.terms->accounts) accounts.push_back(participant.account);
    json.push_back({{"instance", entry.instance.text()},
                    {"proposed_here", entry.proposed_here},
                    {"accounts", codec::to_json(accounts)},
                    {"locked", codec::to_json(entry.locked)},
                    {"state", in_words(entry.decided)},
                    {"finished", entry.finished},
                    {"note", notes[entry.instance]},
                    {"at_ms", entry.at_ms}});
    const std::string note = entry.decided && !entry.finished ? "not finished: run sync" : notes[entry.instance];
    table.add({entry.instance.text(), time_text(entry.at_ms), entry.terms ? list_of(accounts) : "being proposed",
               list_of(entry.locked), fmt::format("{}{}{}", in_words(entry.decided), note.empty() ? "" : ", ", note)});
  }
  return flags.print({{"ok", true}, {"instances", std::move(json)}}, table.text());
}

// Adds accept, status and abort.
void add_instance_steps(InstanceFlags& flags, const auto& add) {
  const std::string kind(name_of_kind(flags.swap));
  const std::string id_help = flags.swap ? "Swap ID, such as 3/7" : "Settlement ID, such as 3/7";
  const std::string time_help =
      "Seconds to wait for the decision. After that the exit status is 3, and the command can be repeated";
  CLI::App* app =
      add("accept", "Lock an account into a " + kind + " and wait for the decision. Safe to repeat", accept_instance);
  app->add_option("uid", flags.instance, id_help)->required();
  app->add_option("--account", flags.accounts, "Account of this wallet to lock")->allow_extra_args(false)->required();
  if (flags.swap)
    app->add_option("--at-least", flags.at_least,
                    "Accept only if the account to be received holds at least this amount before it pays its fee for "
                    "the swap, in the smallest unit. 0: any balance");
  if (!flags.swap) flags.order.add_to(*app);
  app->add_flag("--yes", flags.yes, "Lock without asking for confirmation");
  app->add_flag("--no-wait", flags.no_wait, "Lock and exit. Run the command again to wait for the decision");
  add_ranged(*app, "--time-limit", flags.seconds, 1, 86'400, time_help);

  app = add("status", "Show the participants, their locks and the next steps", instance_status);
  app->alias("list");
  auto* one = app->add_option("uid", flags.instance, id_help + ". Default: list all that the wallet knows");
  app->add_flag("--offline", flags.offline,
                "List the states last recorded in the wallet, without contacting validators")
      ->excludes(one);

  app = add("abort", "Abort and unlock this wallet's accounts. Fails if the decision is already 'confirmed'",
            abort_instance);
  app->alias("cancel");
  app->add_option("uid", flags.instance, id_help)->required();
  add_ranged(*app, "--time-limit", flags.seconds, 1, 86'400, time_help);
}

}  // namespace

void add_wallet_instances(Program& program, CLI::App& wallet) {
  auto [swap, add_swap] = wallet_commands<InstanceFlags>(
      program, add_group(wallet, "swap", "Exchange the ownership of accounts atomically"));
  CLI::App* app = add_swap(
      "propose", "Propose a swap. Each account goes to the owner of the next, and the last to the owner of the first",
      propose_swap);
  app->add_option("mine", swap.mine, "First account of the swap. It pays the proposal fee unless --payer is given")
      ->required();
  app->add_option("others", swap.others, "The other accounts of the swap, in order (1 to 15)")->required();
  app->add_option("--payer", swap.payer,
                  "Account of this wallet that pays the proposal fee. Default: the first account");
  swap.order.add_to(*app);
  add_instance_steps(swap, add_swap);

  auto [flags, add] = wallet_commands<InstanceFlags>(
      program, add_group(wallet, "settle", "Make payments from several accounts atomically"));
  flags.swap = false;
  app = add("propose", "Propose a settlement, which the owner of every paying account must accept", propose_settlement);
  app->add_option("--leg", flags.legs,
                  "One of the settlement's payments, as FROM:TO:AMOUNT. A settlement has at most 256")
      ->required();
  app->add_option("--account", flags.payer,
                  "Account of this wallet that pays the proposal fee. Default: the wallet's first paying account");
  add_removed_flag(*app, "--new-account", new_account_remedy);
  flags.order.add_to(*app);
  add_instance_steps(flags, add);
}

}  // namespace zef::cli
