// Operations other than transfers. Giving an account to a group takes two of them, because the group's description must
// be on the ledger before the group owns anything.
#include "wallet_app/operations.h"

#include <fmt/core.h>

#include "wallet_app/amounts.h"
#include "wallet_app/order_text.h"
#include "wallet_app/owner_keys.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

using client::Completed;
using client::Outcome;
using protocol::Uid;

void warn_of_threshold(const protocol::Group& group) {
  if (group.threshold == group.keys.size())
    print_err("warning: every member must approve, so one lost key loses the account\n");
  if (group.threshold == 1) print_err("warning: each member alone can spend the money and remove the others\n");
}

// Gives the account to the group, or with `funding` opens a child account for the group.
Exit give_to_group(SigningAccount& signing, const protocol::Group& group,
                   std::optional<protocol::Amount> funding = {}) {
  WalletSession& session = *signing.session;
  const OperationFlags& flags = signing.flags;
  const Uid& uid = signing.uid;
  signing.more["group"] = group_json(group);
  const auto inspect = [&](const Outcome<Completed>& done) -> Result<void> {
    if (!done) return {};
    const auto* open = std::get_if<protocol::OpenAccount>(&done->request.operation);
    const Uid& account = open != nullptr ? open->new_id : uid;
    const auto view = session.wallet->accounts().view(account);
    if (view && !flags.label.empty()) ZEF_TRY(session.wallet->accounts().set_label(account, flags.label));
    if (!view || !view->group) print_err("warning: no key of this wallet is a member of the group\n");
    signing.note =
        fmt::format("Account {0} is shared: {1}Each other member runs: zef wallet adopt {0}\n",
                    session.address(account), group_text(group, view ? view->members : std::vector<std::uint8_t>()));
    return {};
  };
  if (signing.resumed) return signing.finish(*signing.resumed, inspect);

  wallet::SharedAccounts shared(*session.wallet);
  auto planning = funding ? shared.plan_opening(uid, group, *funding) : shared.plan_sharing(uid, group);
  ZEF_TRY_ASSIGN(const auto& plan, session.query("checking the account", std::move(planning)));
  if (signing.by_order && !flags.label.empty())
    print_err("an order carries no label; name the account with 'zef wallet name' once it is open\n");
  if (plan.empty())
    return flags.print(
        session.with_addresses(json_with({{"ok", true}, {"repeated", true}, {"account", uid.text()}}, signing.more)),
        fmt::format("account {} already belongs to this group\n", uid.text()));
  warn_of_threshold(group);
  for (const wallet::Step& step : std::span(plan).first(plan.size() - 1))
    ZEF_TRY(signing.run_first("recording the group", "description", shared.run(uid, step)));
  return signing.run("sharing the account", plan, shared.run(uid, plan.back()), inspect);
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

// Signing for a group accepts it, so a thief's key must not enter one unseen.
Result<void> refuse_unaccepted_members(const wallet::AccountView& view) {
  if (!view.outvoted) return {};
  return invalid_usage(
      "this wallet has not accepted the group of account {0}, whose members this would keep; check them with "
      "'zef wallet show {0}'. If you trust them all, run 'zef wallet adopt {0}'; otherwise name the owners that you "
      "want, with 'zef wallet share {0} --member KEY' or 'zef wallet give'",
      view.uid.text());
}

// Replaces the wallet's keys in the account's group by new ones.
Exit rotate_member(SigningAccount& signing, const wallet::AccountView& view) {
  if (signing.resumed) return give_to_group(signing, *view.group);
  // An interrupted rotation resumes with its keys.
  const auto before = signing.session->wallet->accounts().unfinished(signing.uid);
  if (before && *before && (*before)->rotated) return give_to_group(signing, *(*before)->rotated);
  ZEF_TRY(refuse_unaccepted_members(view));
  std::vector<protocol::PublicKey> keys(view.group->keys.begin(), view.group->keys.end());
  for (const std::uint8_t member : view.members) {
    ZEF_TRY_ASSIGN(const auto& key, signing.session->wallet->keys().new_key());
    keys[member] = key.public_key();
  }
  warn_of_unsaved_keys(*signing.session->wallet);
  ZEF_TRY_ASSIGN(const auto& group, group_from(std::move(keys), view.group->threshold));
  return give_to_group(signing, group);
}

Task<Outcome<Completed>> completion_of(Task<Outcome<wallet::Opened>> opening) {
  ZEF_CO_TRY_ASSIGN(auto& opened, co_await std::move(opening));
  co_return std::move(opened.completed);
}

}  // namespace

Exit open_account(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& funding, parse_amount(flags.funding, flags.currency));
  std::optional<protocol::PublicKey> owner;
  if (!flags.owner.empty()) ZEF_TRY_SET(owner, parse_key(flags.owner));
  std::optional<protocol::Group> group;
  if (flags.group.given()) ZEF_TRY_SET(group, flags.group.parse());
  const Repeats repeats = [&](const wallet::Unfinished& before) {
    const auto* opening = std::get_if<protocol::OpenAccount>(&before.request.operation);
    if (opening == nullptr || opening->funding != funding) return false;
    if (owner) return opening->new_owner == *owner;
    const auto& owners = group ? group : before.group;
    return owners ? opening->new_owner == protocol::group_key(*owners) : before.for_own_key;
  };
  ZEF_TRY_ASSIGN(auto& signing, open_signing_account(flags, repeats));
  WalletSession& session = *signing.session;
  ZEF_TRY(refuse_unchecked_keys(owner ? std::vector{flags.owner} : flags.group.members, session.wallet.get()));
  ZEF_TRY_ASSIGN(const auto& parent, session.wallet->accounts().view(signing.uid));
  if (!group && !owner && parent.watched)
    return invalid_usage("account {} is watch-only; name the new account's owner with --owner or --member",
                         parent.uid.text());
  if (!group && !owner) {
    if (!signing.resumed) ZEF_TRY(refuse_unaccepted_members(parent));
    group = parent.group;
  }
  if (group) return give_to_group(signing, *group, funding);
  const auto inspect = [&](const Outcome<Completed>& done) -> Result<void> {
    if (done && signing.resumed && !flags.label.empty())
      if (const Uid child = signing.uid.child(done->request.sequence_number); session.wallet->accounts().view(child))
        ZEF_TRY(session.wallet->accounts().set_label(child, flags.label));
    warn_of_unsaved_keys(*session.wallet);
    return {};
  };
  std::vector<wallet::Step> steps;  // an order always names the owner
  if (owner) steps.push_back({protocol::OpenAccount{{}, *owner, funding}});
  return signing.run("opening an account", steps,
                     completion_of(session.wallet->accounts().open_account(signing.uid, funding, flags.label, owner)),
                     inspect);
}

Exit rotate_key(const OperationFlags& flags) {
  const Repeats repeats = [](const wallet::Unfinished& before) {
    return std::holds_alternative<protocol::ChangeOwner>(before.request.operation) &&
           (before.group ? before.rotated.has_value() : before.for_own_key);
  };
  ZEF_TRY_ASSIGN(auto& signing, open_signing_account(flags, repeats));
  wallet::Wallet& wallet = *signing.session->wallet;
  if (const auto view = wallet.accounts().view(signing.uid); view && view->group) return rotate_member(signing, *view);
  if (signing.by_order)
    return invalid_usage(
        "account {} is watch-only; create the new key offline, and use 'zef wallet give' or 'zef wallet share'",
        signing.uid.text());
  const auto inspect = [&](const Outcome<Completed>& done) -> Result<void> {
    warn_of_unsaved_keys(wallet);
    if (const auto view = wallet.accounts().view(signing.uid); done && view && view->by_phrase)
      print_err(
          "the new key is derived from the same recovery phrase, so this does not protect against a stolen phrase or "
          "wallet file; for that, run 'zef wallet rekey'\n");
    return {};
  };
  return signing.run("rotating the key", {}, wallet.accounts().rotate(signing.uid), inspect);
}

Exit give_account(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& owner, parse_key(flags.owner));
  ZEF_TRY_ASSIGN(auto& signing, open_signing_account(flags, repeats_exactly(protocol::ChangeOwner{owner})));
  ZEF_TRY(refuse_unchecked_keys({flags.owner}, signing.session->wallet.get()));
  wallet::Wallet& wallet = *signing.session->wallet;
  const auto inspect = [&](const Outcome<Completed>& /*done*/) -> Result<void> {
    ZEF_TRY_ASSIGN(const auto& view, wallet.accounts().view(signing.uid));
    signing.more["balance"] = codec::to_decimal(view.chain.balance);
    signing.note =
        fmt::format("Its balance of {} went with the account.\n", signing.flags.currency.format(view.chain.balance));
    return {};
  };
  return signing.run("changing the owner", {{protocol::ChangeOwner{owner}}}, wallet.accounts().give(signing.uid, owner),
                     inspect);
}

Exit skip_number(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(auto& signing, open_signing_account(flags, repeats_exactly(protocol::Skip{})));
  if (signing.resumed) return signing.finish(*signing.resumed);
  wallet::SharedAccounts shared(*signing.session->wallet);
  ZEF_TRY_ASSIGN(const auto& step, signing.session->query("querying the account", shared.plan_skip(signing.uid)));
  if (const auto view = signing.session->wallet->accounts().view(signing.uid);
      !signing.by_order && view && view->pending && !view->locked_into)
    signing.note = "The unfinished operation is cancelled.\n";
  return signing.run("skipping", {step}, shared.run(signing.uid, step));
}

Exit share_account(const ShareFlags& flags) {
  const bool changes =
      flags.group.members.empty() && (flags.group.threshold || flags.add.size() + flags.remove.size() > 0);
  std::optional<protocol::Group> group;
  if (!changes) ZEF_TRY_SET(group, flags.group.parse());
  std::optional<protocol::Group> repeated;
  const Repeats repeats = [&](const wallet::Unfinished& before) {
    repeated = group;
    if (changes)
      if (auto changed = changed_group(flags, before.request.account, before.group)) repeated = std::move(*changed);
    return repeated && repeats_exactly(protocol::ChangeOwner{protocol::group_key(*repeated)})(before);
  };
  ZEF_TRY_ASSIGN(auto& signing, open_signing_account(flags, repeats, group));
  if (signing.resumed) return give_to_group(signing, repeated.value());
  if (changes) {
    ZEF_TRY_ASSIGN(const auto& view, signing.session->wallet->accounts().view(signing.uid));
    ZEF_TRY(refuse_unaccepted_members(view));
    ZEF_TRY_SET(group, changed_group(flags, view.uid, view.group));
  }
  ZEF_TRY(refuse_unchecked_keys(changes ? flags.add : flags.group.members, signing.session->wallet.get()));
  return give_to_group(signing, *group);
}

}  // namespace zef::wallet_app
