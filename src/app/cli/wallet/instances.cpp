// Swaps and settlements: `zef wallet swap ...` and `zef wallet settle ...`, the same commands over two kinds of
// protocol instance. Each may be repeated after a crash: the wallet's file and the network know where it stands.
#include "cli/wallet/instances.h"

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

ExitCode proposed(WalletSession& session, const InstanceFlags& flags, const std::vector<Uid>& accounts,
                  const Outcome<Uid>& instance) {
  if (!instance) return report(instance.error(), flags.json);
  flags.print({{"ok", true},
               {"instance", instance->text()},
               {"kind", name_of_kind(flags.swap)},
               {"accounts", codec::to_json(accounts)}},
              fmt::format("{0} {1} is proposed among accounts {2}\n"
                          "each owner accepts with: zef wallet {3} accept {1} --account ACCOUNT\n"
                          "check progress with: zef wallet {3} status {1}\n",
                          name_of_kind(flags.swap), instance->text(), list_of(accounts), group_of_kind(flags.swap)));
  session.update_other_validators();
  return ExitCode::ok;
}

// Completes the same proposal if it was interrupted, or writes an order. Nothing if the payer is to sign it now, alone.
Result<std::optional<ExitCode>> resume_or_order(WalletSession& session, const InstanceFlags& flags, const Uid& payer,
                                                const std::vector<Uid>& accounts, protocol::Functionality terms) {
  const Repeats repeats = [&](const wallet::Unfinished& before) {
    const auto* start = std::get_if<protocol::StartInstance>(&before.request.operation);
    return start != nullptr && start->functionality == terms &&
           std::ranges::equal(start->accounts, accounts, {}, &protocol::Participant::account);
  };
  ZEF_TRY(session.wallet->account(payer));
  if (const Resumed resumed = resume_repeated(session, payer, repeats)) {
    if (!*resumed) return report(resumed->error(), flags.json);
    return proposed(session, flags, accounts, payer.child((*resumed)->request.sequence_number));
  }
  ZEF_TRY_ASSIGN(const bool by_order, needs_order(session, payer, flags.order));
  if (!by_order) return std::nullopt;
  wallet::SharedAccounts shared(*session.wallet);
  return write_orders(
      session, flags, flags.order, payer,
      session.run("querying the participants", shared.plan_instance(payer, accounts, std::move(terms))));
}

Result<ExitCode> propose_swap(const InstanceFlags& flags) {
  std::vector<std::string> texts = flags.others;
  texts.insert(texts.begin(), flags.mine);
  ZEF_TRY_ASSIGN(auto& accounts, parse_participants(texts));
  constexpr std::size_t accounts_max = decltype(protocol::StartInstance::accounts)::max_size_allowed;
  if (accounts.size() > accounts_max)
    return invalid_usage("a swap needs 2 to {} accounts, not {}", accounts_max, accounts.size());
  ZEF_TRY_ASSIGN(const auto& payer, parse_account(flags.payer.empty() ? flags.mine : flags.payer));
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::online, Keys::unlocked));
  ZEF_TRY_ASSIGN(const auto& written, resume_or_order(*session, flags, payer, accounts, protocol::AtomicSwap{}));
  if (written) return *written;
  const auto instance = session->run("proposing a swap", session->wallet->propose_swap(payer, accounts));
  return proposed(*session, flags, accounts, instance);
}

// The account that pays for a settlement: the one named, or the first of the wallet that takes part.
Result<Uid> payer_of(WalletSession& session, const InstanceFlags& flags, const std::vector<Uid>& accounts) {
  if (!flags.payer.empty()) return parse_account(flags.payer);
  for (const Uid& uid : accounts)
    if (const auto view = session.wallet->account(uid); view && view->owned && flags.order.out.empty()) return uid;
  for (const Uid& uid : accounts)
    if (const auto view = session.wallet->account(uid); view && view->group) return uid;
  return invalid_usage(
      "no account of this wallet is a participant; choose the account that pays the proposal fee with --account");
}

Result<ExitCode> propose_settlement(const InstanceFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& legs, parse_legs(flags.legs));
  ZEF_TRY_ASSIGN(const auto& accounts, payers_of(legs));
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::online, Keys::unlocked));
  ZEF_TRY_ASSIGN(const auto& payer, payer_of(*session, flags, accounts));
  std::vector<Uid> recipients;
  for (const protocol::Leg& leg : legs) recipients.push_back(leg.recipient);
  if (const auto refused = session->refuse_recipients(recipients, flags.new_account, flags.json)) return *refused;
  protocol::AtomicPayments payments;
  payments.legs.assign(legs.begin(), legs.end());
  ZEF_TRY_ASSIGN(const auto& written, resume_or_order(*session, flags, payer, accounts, std::move(payments)));
  if (written) return *written;
  const auto instance =
      session->run("proposing a settlement", session->wallet->propose_settlement(payer, accounts, legs));
  return proposed(*session, flags, accounts, instance);
}

Result<ExitCode> status_of_one(const InstanceFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& instance, parse_instance(flags.instance));
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::online, Keys::locked));
  const auto about = session->run("querying the validators", session->wallet->inspect(instance));
  if (!about) return report(about.error(), flags.json);
  const auto commands = next_commands(*about, flags.as_given());
  std::string text = report_text(*about) + (commands.empty() ? "" : "\nnext steps:\n");
  for (const std::string& command : commands) text += "  " + command + "\n";
  return flags.print(json_with(json_with({{"ok", true}}, report_json(*about)), {{"next", commands}}), text);
}

// Brings the undecided entries up to date, and returns what to add to the state of those that are still open.
std::map<Uid, std::string> refresh_entries(WalletSession& session, std::vector<InstanceEntry>& entries) {
  std::vector<InstanceEntry*> open;
  for (InstanceEntry& entry : entries)
    if (entry.terms && !entry.decided) open.push_back(&entry);
  std::vector<std::optional<Outcome<wallet::InstanceReport>>> reports(open.size());
  if (session.quorum)
    reports = session.run_each<Outcome<wallet::InstanceReport>>(
        "proposals queried", open.size(), [&](std::size_t i) { return session.wallet->inspect(open[i]->instance); });
  std::map<Uid, std::string> notes;
  for (std::size_t i = 0; i < open.size(); ++i) {
    InstanceEntry& entry = *open[i];
    if (!reports[i] || !*reports[i]) {
      notes[entry.instance] = "as last recorded in this wallet";
      continue;
    }
    const wallet::InstanceReport& about = **reports[i];
    entry.decided = about.decided;
    entry.finished = about.decided && entry.locked.empty();
    if (is_dead(about)) notes[entry.instance] = about.summary;
  }
  return notes;
}

Result<ExitCode> instance_status(const InstanceFlags& flags) {
  if (!flags.instance.empty()) return status_of_one(flags);
  auto opened = WalletSession::open(flags, flags.offline ? Reach::offline : Reach::online, Keys::locked);
  if (!opened) opened = WalletSession::open(flags, Reach::offline, Keys::locked);  // the list needs no addresses
  ZEF_TRY_ASSIGN(auto& session, std::move(opened));
  ZEF_TRY_ASSIGN(auto& entries, session->wallet->instances());
  std::map<Uid, std::string> notes = refresh_entries(*session, entries);
  codec::Json json = codec::Json::array();
  Table table(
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
  app->add_option("--account", flags.accounts, "Account of this wallet to lock. Repeatable")
      ->allow_extra_args(false)
      ->required();
  if (flags.swap)
    app->add_option("--at-least", flags.at_least,
                    "Accept only if the account to be received holds at least this amount, in the smallest unit. 0: "
                    "any balance");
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

  app = add("abort", "Abort and unlock this wallet's accounts, unless the decision is already 'confirmed'",
            abort_instance);
  app->alias("cancel");
  app->add_option("uid", flags.instance, id_help)->required();
  add_ranged(*app, "--time-limit", flags.seconds, 1, 86'400, time_help);
}

}  // namespace

Result<void> InstanceFlags::replace_names(AccountNames names) {
  for (std::string* text : {&mine, &payer}) ZEF_TRY(names.replace(*text));
  for (std::vector<std::string>* texts : {&others, &accounts}) ZEF_TRY(names.replace(*texts));
  return names.replace(legs, 2);
}

std::string InstanceFlags::as_given() const {
  std::string text;
  const auto add = [&](std::string_view name, const std::filesystem::path& path) {
    if (path.empty()) return;
    const bool plain = path.string().find_first_of(" '\"\\$&;()*?") == std::string::npos;
    text += fmt::format("{}{} {}", text.empty() ? "" : " ", name, plain ? path.string() : "'" + path.string() + "'");
  };
  add("--dir", dir);
  add("--wallet", wallet);
  add("--genesis", genesis);
  add("--network", network);
  add("--passphrase-file", passphrase.file);
  return text;
}

void add_wallet_instances(Program& program, CLI::App& wallet) {
  auto [swap, add_swap] = wallet_commands<InstanceFlags>(
      program, add_group(wallet, "swap", "Exchange the ownership of accounts atomically"));
  CLI::App* app = add_swap(
      "propose", "Propose a swap: each account goes to the owner of the next, and the last to the owner of the first",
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
  app->add_option("--leg", flags.legs, "A payment of the settlement, as FROM:TO:AMOUNT. Repeatable, up to 256 times")
      ->required();
  app->add_option("--account", flags.payer,
                  "Account of this wallet that pays the proposal fee. Default: the wallet's first paying account");
  app->add_flag("--new-account", flags.new_account, new_account_help);
  flags.order.add_to(*app);
  add_instance_steps(flags, add);
}

}  // namespace zef::cli
