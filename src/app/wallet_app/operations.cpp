// Operations other than transfers. Giving an account to a group takes two of them, because the group's description must
// be on the ledger before the group owns anything.
#include "wallet_app/operations.h"

#include <fmt/core.h>

#include "wallet/cheques.h"
#include "wallet_app/order_text.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

using client::Completed;
using client::Outcome;
using protocol::Uid;
using Plan = client::Outcome<std::vector<wallet::Step>>;

// For an account that leaves the wallet: a restored wallet may not find the account, and so its cheques.
void warn_of_open_cheques(WalletSession& session, const Uid& writer) {
  const auto known = wallet::Cheques(*session.wallet).known().value_or(std::vector<wallet::Cheque>());
  const auto count = std::ranges::count_if(
      known, [&](const wallet::Cheque& one) { return !has_ended(one.state) && one.uid.parent() == writer; });
  if (count > 0)
    print_err(
        "account {0} has written {1}, which can still be claimed or cancelled. A wallet restored from the phrase may "
        "need 'zef wallet cheque list --from {0}' to find them\n",
        writer.text(), counted(static_cast<std::size_t>(count), "open cheque"));
}

void warn_of_threshold(const protocol::Group& group) {
  if (group.threshold == group.keys.size())
    print_err("warning: every member must approve, so one lost key loses the account\n");
  if (group.threshold == 1) print_err("warning: each member alone can spend the money and remove the others\n");
}

Exit print_shared(const Signing& signing, const client::Outcome<client::Completed>& done, const protocol::Group& group,
                  codec::Json more = codec::Json::object()) {
  WalletSession& session = *signing.session;
  const OperationFlags& flags = signing.flags;
  more["group"] = group_json(group);
  if (!done) return std::unexpected(done.error());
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
Exit carry_out(const Signing& signing, const Plan& plan, const protocol::Group& group) {
  WalletSession& session = *signing.session;
  const OperationFlags& flags = signing.flags;
  if (!plan) return reject(plan.error());
  codec::Json more = {{"group", group_json(group)}};
  if (plan->empty())
    return flags.print(
        session.with_addresses(json_with({{"ok", true}, {"repeated", true}, {"account", signing.uid.text()}}, more)),
        fmt::format("account {} already belongs to this group\n", signing.uid.text()));
  warn_of_threshold(group);
  if (signing.by_order) return signing.propose(*plan);
  wallet::SharedAccounts shared(*session.wallet);
  for (const wallet::Step& step : std::span(*plan).first(plan->size() - 1)) {
    ZEF_TRY_ASSIGN(const auto& described, session.run("recording the group", shared.run(signing.uid, step)));
    more["description"] = completed_json(session, described);
    if (!flags.json) print_out(completed_text(described));
  }
  const auto done = session.run("sharing the account", shared.run(signing.uid, plan->back()));
  return print_shared(signing, done, group, more);
}

Exit give_to_group(const Signing& signing, const protocol::Group& group) {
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

Exit open_for_group(const Signing& signing, const protocol::Group& group, protocol::Amount funding) {
  if (signing.resumed) return print_shared(signing, *signing.resumed, group);
  wallet::SharedAccounts shared(*signing.session->wallet);
  const Plan plan = signing.session->run("checking the account", shared.plan_opening(signing.uid, group, funding));
  if (plan && signing.by_order && !signing.flags.label.empty())
    print_err("an order carries no label; name the account with 'zef wallet name' once it is open\n");
  return carry_out(signing, plan, group);
}

// Replaces the wallet's keys in the account's group by new ones.
Exit rotate_member(const Signing& signing, const wallet::AccountView& view) {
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

// The amount is announced before signing, and is a minimum: a payment may arrive until the account is closed.
Exit close_and_burn(const Signing& signing) {
  WalletSession& session = *signing.session;
  ZEF_TRY_ASSIGN(const auto& rest,
                 session.query("querying the balance", signing.spending().before_closing(std::nullopt)));
  const protocol::Balance burned = std::max<protocol::Balance>(rest.balance - rest.fee, 0);
  const codec::Json more = {{"burned_text", codec::to_decimal(burned)}};
  const std::string text = fmt::format("closing account {} destroys its balance of {}, after a fee of {}",
                                       signing.uid.text(), grouped(burned), grouped(rest.fee));
  if (signing.flags.dry_run)
    return signing.flags.print(
        json_with({{"ok", true}, {"dry_run", true}, {"fee_text", codec::to_decimal(rest.fee)}, {"message", text}},
                  more),
        fmt::format("dry run, nothing was signed: {}\n", text));
  if (burned > 0) print_err("{}\n", text);
  if (signing.by_order) return signing.propose({{protocol::CloseAccount{}}});
  if (!signing.max_fee || rest.fee < signing.max_fee->value())
    session.wallet->limit_fees(protocol::Amount(static_cast<std::uint64_t>(rest.fee)));  // the one that was shown
  return signing.finish(session.run("closing the account", session.wallet->close(signing.uid, true)), more,
                        fmt::format("The remaining balance of {} was destroyed.\n", grouped(burned)));
}

}  // namespace

Exit open_account(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& funding, parse_amount(flags.funding));
  std::optional<protocol::PublicKey> owner;
  if (!flags.owner.empty()) {
    ZEF_TRY_ASSIGN(owner, public_key_from(flags.owner));
  }
  std::optional<protocol::Group> group;
  if (flags.group.given()) {
    ZEF_TRY_ASSIGN(group, flags.group.parse());
  }
  const Repeats repeats = [&](const wallet::Unfinished& before) {
    const auto* opening = std::get_if<protocol::OpenAccount>(&before.request.operation);
    if (opening == nullptr || opening->funding != funding) return false;
    if (owner) return opening->new_owner == *owner;
    const auto& owners = group ? group : before.group;
    return owners ? opening->new_owner == protocol::group_key(*owners) : before.for_own_key;
  };
  ZEF_TRY_ASSIGN(const auto& signing, prepare(flags, repeats));
  WalletSession& session = *signing.session;
  ZEF_TRY_ASSIGN(const auto& parent, session.wallet->account(signing.uid));
  if (!group && !owner && parent.watched)
    return invalid_usage("account {} is watch-only; name the new account's owner with --owner or --member",
                         parent.uid.text());
  if (!group && !owner) group = parent.group;
  if (group) return open_for_group(signing, *group, funding);
  if (const auto& resumed = signing.resumed) {
    if (*resumed && !flags.label.empty())
      if (const Uid child = signing.uid.child((*resumed)->request.sequence_number); session.wallet->account(child))
        ZEF_TRY(session.wallet->set_label(child, flags.label));
    warn_of_unsaved_keys(*session.wallet);
    return signing.finish(*resumed);
  }
  if (signing.by_order) return signing.propose({{protocol::OpenAccount{{}, owner.value(), funding}}});
  const auto opened =
      session.run("opening an account", session.wallet->open_account(signing.uid, funding, flags.label, owner));
  warn_of_unsaved_keys(*session.wallet);
  if (!opened) return std::unexpected(opened.error());
  return signing.finish(opened->completed);
}

Exit rotate_key(const OperationFlags& flags) {
  const Repeats repeats = [](const wallet::Unfinished& before) {
    return std::holds_alternative<protocol::ChangeOwner>(before.request.operation) &&
           (before.group ? before.rotated.has_value() : before.for_own_key);
  };
  ZEF_TRY_ASSIGN(const auto& signing, prepare(flags, repeats));
  wallet::Wallet& wallet = *signing.session->wallet;
  if (const auto view = wallet.account(signing.uid); view && view->group) return rotate_member(signing, *view);
  if (signing.by_order)
    return invalid_usage(
        "account {} is watch-only; create the new key offline, and use 'zef wallet give' or 'zef wallet share'",
        signing.uid.text());
  const auto rotated =
      signing.resumed ? *signing.resumed : signing.session->run("rotating the key", wallet.rotate(signing.uid));
  warn_of_unsaved_keys(wallet);
  if (const auto view = wallet.account(signing.uid); rotated && view && view->by_phrase)
    print_err(
        "the new key is derived from the same recovery phrase, so this does not protect against a stolen phrase or "
        "wallet file; for that, run 'zef wallet rekey'\n");
  return signing.finish(rotated);
}

Exit give_account(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& owner, public_key_from(flags.owner));
  ZEF_TRY_ASSIGN(const auto& signing, prepare(flags, repeats_exactly(protocol::ChangeOwner{owner})));
  if (signing.by_order) return signing.propose({{protocol::ChangeOwner{owner}}});
  const auto given =
      signing.resumed ? *signing.resumed
                      : signing.session->run("changing the owner", signing.session->wallet->give(signing.uid, owner));
  if (given) warn_of_open_cheques(*signing.session, signing.uid);
  ZEF_TRY_ASSIGN(const auto& view, signing.session->wallet->account(signing.uid));
  return signing.finish(given, {{"balance", codec::to_decimal(view.chain.balance)}},
                        fmt::format("Its balance of {} went with the account.\n", grouped(view.chain.balance)));
}

// Nothing is destroyed without --burn, however little.
Exit close_account(const OperationFlags& flags) {
  std::optional<Uid> recipient;
  if (!flags.recipient.empty()) {
    ZEF_TRY_ASSIGN(recipient, parse_account(flags.recipient));
  }
  ZEF_TRY_ASSIGN(const auto& signing, prepare(flags, repeats_exactly(protocol::CloseAccount{})));
  if (signing.resumed) return signing.finish(*signing.resumed);
  WalletSession& session = *signing.session;
  const Uid& uid = signing.uid;
  if (recipient == uid) return invalid_usage("--to must differ from the account being closed");
  if (recipient) ZEF_TRY(session.check_recipients({*recipient}, flags.new_account));

  ZEF_TRY_ASSIGN(const auto& view, session.wallet->account(uid));
  warn_of_open_cheques(session, uid);
  if (flags.burn && (flags.dry_run || view.held() || view.watched)) return close_and_burn(signing);

  codec::Json more = codec::Json::object();
  if ((view.held() || view.watched) && !view.locked_into) {
    ZEF_TRY_ASSIGN(const auto& rest,
                   session.query("querying the balance", signing.spending().before_closing(recipient)));
    if (rest.payment && signing.by_order)
      return signing.propose({{protocol::Transfer{{*rest.payment}}}, {protocol::CloseAccount{}}});
    if (rest.payment) {
      ZEF_TRY_ASSIGN(const auto& sent,
                     session.run("transferring the balance", session.wallet->transfer(uid, {*rest.payment})));
      more["sent"] = completed_json(session, sent);
      if (!flags.json) print_out(completed_text(sent));
    } else if (rest.balance > rest.fee) {
      const std::string why = recipient
                                  ? fmt::format(
                                        "account {} holds {} more than the closing fee, which is too little to "
                                        "transfer; use --burn to destroy it",
                                        uid.text(), grouped(rest.balance - rest.fee))
                                  : fmt::format(
                                        "account {} holds {}, and the closing fee is {}; transfer the rest with --to "
                                        "ACCOUNT, or destroy it with --burn",
                                        uid.text(), grouped(rest.balance), grouped(rest.fee));
      return reject({client::FailureKind::invalid, why});
    }
  }
  if (signing.by_order) return signing.propose({{protocol::CloseAccount{}}});
  return signing.finish(session.run("closing the account", session.wallet->close(uid, flags.burn)), more);
}

Exit skip_number(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& signing, prepare(flags, repeats_exactly(protocol::Skip{})));
  if (signing.resumed) return signing.finish(*signing.resumed);
  wallet::SharedAccounts shared(*signing.session->wallet);
  ZEF_TRY_ASSIGN(const auto& step, signing.session->query("querying the account", shared.plan_skip(signing.uid)));
  if (signing.by_order) return signing.propose({step});
  return signing.finish(signing.session->run("skipping", shared.run(signing.uid, step)));
}

Exit share_account(const ShareFlags& flags) {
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

}  // namespace zef::wallet_app
