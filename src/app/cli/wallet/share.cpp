// Giving an account to a group: `zef wallet share`, `open --member`, `rotate` for a member, and `zef wallet group`. Each
// takes two operations, because the group's description must be on the ledger before the group owns anything.
#include <fmt/core.h>

#include "cli/wallet/cheques.h"
#include "cli/wallet/commands.h"
#include "cli/wallet/operations.h"
#include "wallet_app/order_text.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

using Plan = client::Outcome<std::vector<wallet::Step>>;

struct ShareFlags : OperationFlags {
  std::vector<std::string> add;
  std::vector<std::string> remove;
};

struct GroupFlags {
  GroupOptions group;
  bool json = false;
};

void warn_of_threshold(const protocol::Group& group) {
  if (group.threshold == group.keys.size())
    print_err("warning: every member must approve, so one lost key loses the account\n");
  if (group.threshold == 1) print_err("warning: each member alone can spend the money and remove the others\n");
}

Result<ExitCode> print_shared(const Signing& signing, const client::Outcome<client::Completed>& done,
                              const protocol::Group& group, codec::Json more = codec::Json::object()) {
  WalletSession& session = *signing.session;
  const OperationFlags& flags = signing.flags;
  more["group"] = group_json(group);
  if (!done) return report(done.error(), flags.json);
  const auto* open = std::get_if<protocol::OpenAccount>(&done->request.operation);
  const protocol::Uid& account = open != nullptr ? open->new_id : signing.uid;
  if (open == nullptr) warn_of_open_cheques(session, account);
  const auto view = session.wallet->account(account);
  if (view && !flags.label.empty()) ZEF_TRY(session.wallet->set_label(account, flags.label));
  if (!view || !view->group) print_err("warning: no key of this wallet is a member of the group\n");
  return signing.finish(
      done, more,
      fmt::format("Account {0} is shared: {1}Each other member runs: zef wallet adopt {0}\n", session.address(account),
                  group_text(group, view ? view->members : std::vector<std::uint8_t>())));
}

// Executes the plan, or writes its orders.
Result<ExitCode> carry_out(const Signing& signing, const Plan& plan, const protocol::Group& group) {
  WalletSession& session = *signing.session;
  const OperationFlags& flags = signing.flags;
  if (!plan) return report_unsigned(plan.error(), flags.json);
  codec::Json more = {{"group", group_json(group)}};
  if (plan->empty())
    return flags.print(
        session.with_addresses(json_with({{"ok", true}, {"repeated", true}, {"account", signing.uid.text()}}, more)),
        fmt::format("account {} already belongs to this group\n", signing.uid.text()));
  warn_of_threshold(group);
  if (signing.by_order) return signing.propose(*plan);
  wallet::SharedAccounts shared(*session.wallet);
  for (const wallet::Step& step : std::span(*plan).first(plan->size() - 1)) {
    const auto described = session.run("recording the group", shared.run(signing.uid, step));
    if (!described) return report(described.error(), flags.json);
    more["description"] = completed_json(session, *described);
    if (!flags.json) print_out(completed_text(*described));
  }
  const auto done = session.run("sharing the account", shared.run(signing.uid, plan->back()));
  return print_shared(signing, done, group, more);
}

Result<ExitCode> give_to_group(const Signing& signing, const protocol::Group& group) {
  if (signing.resumed) return print_shared(signing, *signing.resumed, group);
  wallet::SharedAccounts shared(*signing.session->wallet);
  return carry_out(signing, signing.session->run("checking the account", shared.plan_sharing(signing.uid, group)),
                   group);
}

// The account's group after --add, --remove and --threshold.
Result<protocol::Group> changed_group(const ShareFlags& flags, const protocol::Uid& account,
                                      const std::optional<protocol::Group>& group) {
  if (!group)
    return invalid_usage("account {} is not shared with this wallet; name each member of its new group with --member",
                         account.text());
  ZEF_TRY_ASSIGN(auto& keys, parse_keys("--add", flags.add));
  ZEF_TRY_ASSIGN(const auto& removed, parse_keys("--remove", flags.remove));
  for (const protocol::PublicKey& key : removed)
    if (!protocol::member_index(*group, key))
      return invalid_usage("--remove: {} is not a member; 'zef wallet show {}' lists them", key.hex(), account.text());
  for (const protocol::PublicKey& key : group->keys)
    if (std::ranges::find(removed, key) == removed.end()) keys.push_back(key);
  return group_from(std::move(keys), flags.group.threshold.value_or(group->threshold));
}

Result<ExitCode> share_account(const ShareFlags& flags) {
  const bool changes =
      flags.group.members.empty() && (flags.group.threshold || flags.add.size() + flags.remove.size() > 0);
  std::optional<protocol::Group> group;
  if (!changes) {
    ZEF_TRY_ASSIGN(group, flags.group.parse());
  }
  std::optional<protocol::Group> repeated;
  const Repeats repeats = [&](const wallet::Unfinished& before) {
    repeated = group;
    if (changes)
      if (auto changed = changed_group(flags, before.request.account, before.group)) repeated = std::move(*changed);
    return repeated && repeats_exactly(protocol::ChangeOwner{protocol::group_key(*repeated)})(before);
  };
  ZEF_TRY_ASSIGN(const auto& signing, prepare(flags, repeats, group));
  if (signing.resumed) return give_to_group(signing, repeated.value());
  if (changes) {
    ZEF_TRY_ASSIGN(const auto& view, signing.session->wallet->account(signing.uid));
    ZEF_TRY_ASSIGN(group, changed_group(flags, view.uid, view.group));
  }
  return give_to_group(signing, *group);
}

Result<void> print_group(const GroupFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& group, flags.group.parse());
  if (flags.json)
    print_json(group_json(group));
  else
    print_out(protocol::group_key(group).hex() + "\n");
  return {};
}

}  // namespace

Result<ExitCode> open_for_group(const Signing& signing, const protocol::Group& group, protocol::Amount funding) {
  if (signing.resumed) return print_shared(signing, *signing.resumed, group);
  wallet::SharedAccounts shared(*signing.session->wallet);
  const Plan plan = signing.session->run("checking the account", shared.plan_opening(signing.uid, group, funding));
  if (plan && signing.by_order && !signing.flags.label.empty())
    print_err("an order carries no label; name the account with 'zef wallet name' once it is open\n");
  return carry_out(signing, plan, group);
}

Result<ExitCode> rotate_member(const Signing& signing, const wallet::AccountView& view) {
  if (signing.resumed) return give_to_group(signing, *view.group);
  // A rotation that has begun goes on with its keys.
  const auto before = wallet::SharedAccounts(*signing.session->wallet).unfinished(signing.uid);
  if (before && *before && (*before)->rotated) return give_to_group(signing, *(*before)->rotated);
  std::vector<protocol::PublicKey> keys(view.group->keys.begin(), view.group->keys.end());
  for (const std::uint8_t member : view.members) {
    ZEF_TRY_ASSIGN(keys[member], signing.session->wallet->make_key());
  }
  warn_of_unsaved_keys(*signing.session->wallet);
  ZEF_TRY_ASSIGN(const auto& group, group_from(std::move(keys), view.group->threshold));
  return give_to_group(signing, group);
}

void add_wallet_share(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<ShareFlags>(program, wallet);
  CLI::App* app = add("share",
                      "Give an account to a group whose members approve its operations, or change that group. Safe to "
                      "repeat",
                      share_account);
  app->add_option("account", flags.account, "Account to share (address, ID or name)")->required();
  CLI::Option* member = flags.group.add_to(*app);
  app->add_option("--add", flags.add, "Public key (hex) to add to the account's current group. Repeatable")
      ->excludes(member);
  app->add_option("--remove", flags.remove, "Public key (hex) to remove from the account's current group. Repeatable")
      ->excludes(member);
  add_signing_options(*app, flags);

  auto [group_app, group] = add_command(program, wallet, "group",
                                        "Print the key of a group, to name it as an owner in a genesis", print_group);
  group.group.add_to(group_app);
  add_json_flag(group_app, group.json);
}

}  // namespace zef::cli
