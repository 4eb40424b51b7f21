#include <fmt/core.h>

#include "wallet_app/instances.h"

#include "wallet/instances/delegates.h"
#include "wallet_app/amounts.h"
#include "wallet_app/operations.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

using client::DesiredDecision;
using client::Outcome;
using protocol::Uid;
using wallet::DriveReport;
using wallet::InstanceReport;

// Refuses an account that this wallet knows to be unfit, before any prompt or advice to write an order.
Outcome<void> check_may_join(WalletSession& session, const InstanceFlags& flags, const Uid& account) {
  const auto view = session.wallet->accounts().view(account);
  if (!view || !view->group) return {};
  if (flags.swap) return wallet::no_swaps(account);
  return wallet::check_lockable(account, *view->group);
}

// Completes the same proposal if it was interrupted, writes an order, or signs it.
Exit propose_instance(WalletSession& session, const InstanceFlags& flags, const Uid& payer,
                      const std::vector<Uid>& accounts, const protocol::Functionality& terms) {
  const Repeats repeats = [&](const wallet::Unfinished& before) {
    const auto* start = std::get_if<protocol::StartInstance>(&before.request.operation);
    return start != nullptr && start->functionality == terms &&
           std::ranges::equal(start->accounts, accounts, {}, &protocol::Participant::account);
  };
  ZEF_TRY(session.wallet->accounts().view(payer));
  for (const Uid& account : accounts) ZEF_TRY(check_may_join(session, flags, account));
  std::optional<Uid> instance;
  if (const Resumed resumed = resume_repeated(session, payer, repeats)) {
    ZEF_TRY_ASSIGN(const auto& completed, *resumed);
    instance = payer.child(completed.request.sequence_number);
    if (completed.request.epoch < session.quorum->network().epoch) {  // E9
      print_err("the epoch of {} {} has ended, so no account can lock into it; proposing a new one\n",
                name_of_kind(flags.swap), instance->text());
      instance.reset();
    }
  }
  if (!instance) {
    ZEF_TRY_ASSIGN(const bool by_order, needs_order(session, payer, flags.order));
    wallet::SharedAccounts shared(*session.wallet);
    if (by_order)
      return write_orders(session, flags, flags.order, payer,
                          session.run("querying the participants", shared.plan_instance(payer, accounts, terms)));
    const auto* payments = std::get_if<protocol::AtomicPayments>(&terms);
    ZEF_TRY_SET(instance,
                session.run(fmt::format("proposing a {}", name_of_kind(flags.swap)),
                            payments ? session.wallet->instances().propose_settlement(payer, accounts, payments->legs)
                                     : session.wallet->instances().propose_swap(payer, accounts)));
  }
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

// The account that pays for a settlement: the one named, or the first of the wallet that takes part.
Result<Uid> payer_of(WalletSession& session, const InstanceFlags& flags, const std::vector<Uid>& accounts) {
  if (!flags.payer.empty()) return parse_account(flags.payer);
  for (const Uid& uid : accounts)
    if (const auto view = session.wallet->accounts().view(uid); view && view->owned && flags.order.out.empty())
      return uid;
  for (const Uid& uid : accounts)
    if (const auto view = session.wallet->accounts().view(uid); view && (view->group || view->watched)) return uid;
  return invalid_usage(
      "no account of this wallet is a participant; choose the account that pays the proposal fee with --account");
}

auto invalid_request(std::string message) { return client::failed(client::FailureKind::invalid, std::move(message)); }

client::Outcome<InstanceReport> inspect_instance(WalletSession& session, const InstanceFlags& flags,
                                                 const Uid& instance) {
  auto about = session.run("querying the validators", session.wallet->instances().inspect(instance));
  if (!about || about->swap == flags.swap) return about;
  return invalid_request(fmt::format("{} is a {}: use 'zef wallet {}'", instance.text(), name_of_kind(about->swap),
                                     group_of_kind(about->swap)));
}

codec::Json drive_json(const DriveReport& driven, bool ok) {
  codec::Json json = {{"ok", ok},
                      {"instance", driven.instance.text()},
                      {"state", in_words(driven.decided)},
                      {"finished", driven.finished},
                      {"received", codec::to_json(driven.received)},
                      {"given", codec::to_json(driven.given)},
                      {"why", driven.why}};
  if (ok) return json;
  json["error"] = driven.finished ? in_words(driven.decided) : "unavailable";
  json["message"] = driven.finished ? fmt::format("the instance is {}", in_words(driven.decided)) : driven.why;
  return json;
}

std::string decision_text(const InstanceFlags& flags, const DriveReport& driven) {
  std::string text =
      fmt::format("{} {} is {}", name_of_kind(flags.swap), driven.instance.text(), in_words(driven.decided));
  if (std::holds_alternative<protocol::Aborted>(*driven.decided))
    text += ": nothing was exchanged, and this wallet's accounts are unlocked";
  if (!driven.given.empty()) text += fmt::format("; given: {}", list_of(driven.given));
  if (!driven.received.empty()) text += fmt::format("; received: {}", list_of(driven.received));
  return text + "\n";
}

// Prints the next commands for an instance that is still open, or not executed yet, at the time limit.
Exit out_of_time(const InstanceFlags& flags, const DriveReport& driven, const Uid* locked) {
  if (flags.json) print_result(drive_json(driven, false), flags.currency);
  const std::string where = flags.as_given();
  const std::string_view group = group_of_kind(flags.swap);
  const std::string uid = driven.instance.text();
  print_err("zef: {} {} is {} after {} s: {}\n", name_of_kind(flags.swap), uid,
            driven.decided ? "decided but not yet executed" : "still open", flags.seconds, driven.why);
  print_err("  show status:  zef wallet {} status {} {}\n", group, uid, where);
  if (locked != nullptr)
    print_err("  keep waiting: zef wallet {} accept {} --account {} {}\n", group, uid, locked->text(), where);
  if (!driven.decided) print_err("  abort:        zef wallet {} abort {} {}\n", group, uid, where);
  return ExitCode::unavailable;
}

// Drives the instance and prints its decision. `desired` is the decision that counts as success.
Exit drive(WalletSession& session, const InstanceFlags& flags, const Uid& instance, DesiredDecision desired,
           const Uid* locked) {
  ZEF_TRY_ASSIGN(
      const auto& driven,
      session.run(desired == DesiredDecision::confirm ? "waiting for the decision" : "aborting",
                  session.wallet->instances().drive(instance, desired, std::chrono::seconds(flags.seconds))));
  if (!driven.decided || !driven.finished) return out_of_time(flags, driven, locked);
  const bool confirmed = std::holds_alternative<protocol::Confirmed>(*driven.decided);
  const bool ok = confirmed == (desired == DesiredDecision::confirm);
  const std::string text = decision_text(flags, driven);
  flags.print(drive_json(driven, ok), ok ? text : "");
  if (!ok) print_err("zef: {}{}", confirmed ? "too late to abort: " : "", text);
  session.update_other_validators();
  return ok ? ExitCode::ok : ExitCode::failed;
}

// The accounts that the wallet has signed into the instance, according to its file.
std::vector<Uid> signed_into(WalletSession& session, const Uid& instance) {
  for (const auto& entry : session.wallet->instances().all().value_or(std::vector<wallet::InstanceEntry>()))
    if (entry.instance == instance) return entry.locked;
  return {};
}

// Locks the accounts that are not locked yet. Returns an exit code if it wrote an order instead. A lock that was signed
// before a crash is completed without checks or confirmation.
Attempt<std::optional<ExitCode>> lock(WalletSession& session, const InstanceFlags& flags, const InstanceReport& about,
                                      const std::vector<Uid>& accounts, const std::vector<Uid>& signed_before,
                                      protocol::Amount at_least) {
  std::vector<Uid> open;
  std::vector<Uid> unsigned_yet;
  for (const Uid& account : accounts) {
    if (std::ranges::find(about.parties, account, &wallet::InstanceParty::account)->locked) continue;
    open.push_back(account);
    if (!contains(signed_before, account)) unsigned_yet.push_back(account);
  }
  if (open.empty()) return std::nullopt;
  bool by_order = false;
  for (const Uid& account : unsigned_yet) {
    ZEF_TRY(check_may_join(session, flags, account));
    ZEF_TRY_SET(by_order, needs_order(session, account, flags.order));
  }
  if (!unsigned_yet.empty()) {
    if (!flags.json) print_out(report_text(about, flags.currency));
    if (const std::string what = objection(about, at_least, flags.currency); !what.empty())
      return reject("not_acceptable", what);
    if (!flags.yes)
      ZEF_TRY(
          confirm(fmt::format("\nLock {} {}? The lock lasts until all participants have locked or one of them aborts.",
                              unsigned_yet.size() == 1 ? "account" : "accounts", list_of(unsigned_yet)),
                  "lock the account"));
  }
  if (by_order) {  // --out goes with one account
    wallet::SharedAccounts shared(*session.wallet);
    return write_orders(session, flags, flags.order, open.front(),
                        session.run("checking the settlement", shared.plan_lock(about.instance, open.front())));
  }
  for (const Uid& account : open) {
    ZEF_TRY(
        session.run("locking account " + account.text(), session.wallet->instances().accept(about.instance, account)));
    if (!flags.json) print_out("account {} is locked into {}\n", account.text(), about.instance.text());
  }
  return std::nullopt;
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

Exit propose_swap(const InstanceFlags& flags) {
  std::vector<std::string> texts = flags.others;
  texts.insert(texts.begin(), flags.mine);
  ZEF_TRY_ASSIGN(auto& accounts, parse_participants(texts));
  constexpr std::size_t accounts_max = decltype(protocol::StartInstance::accounts)::max_size_allowed;
  if (accounts.size() > accounts_max)
    return invalid_usage("a swap needs 2 to {} accounts, not {}", accounts_max, accounts.size());
  ZEF_TRY_ASSIGN(const auto& payer, parse_account(flags.payer.empty() ? flags.mine : flags.payer));
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::online, Keys::unlocked));
  return propose_instance(*session, flags, payer, accounts, protocol::AtomicSwap{});
}

Exit propose_settlement(const InstanceFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& legs, parse_legs(flags.legs, flags.currency));
  ZEF_TRY_ASSIGN(const auto& accounts, payers_of(legs));
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::online, Keys::unlocked));
  ZEF_TRY_ASSIGN(const auto& payer, payer_of(*session, flags, accounts));
  protocol::AtomicPayments payments;
  payments.legs.assign(legs.begin(), legs.end());
  return propose_instance(*session, flags, payer, accounts, payments);
}

Outcome<void> check_participants(const InstanceReport& about, const std::vector<Uid>& accounts) {
  std::vector<Uid> all;
  for (const auto& party : about.parties) all.push_back(party.account);
  for (const Uid& account : accounts) {
    const auto party = std::ranges::find(about.parties, account, &wallet::InstanceParty::account);
    if (party == about.parties.end())
      return invalid_request(fmt::format("account {} is not a participant in {}; the participants are {}",
                                         account.text(), about.instance.text(), list_of(all)));
    if (!party->mine)
      return client::failed(client::FailureKind::not_owner,
                            fmt::format("account {} does not belong to this wallet", account.text()));
  }
  return {};
}

Exit accept_instance(const InstanceFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& instance, parse_instance(flags.instance));
  ZEF_TRY_ASSIGN(const auto& accounts, parse_participants(flags.accounts));
  if (!flags.order.out.empty() && accounts.size() > 1)
    return invalid_usage("--out writes the order of one shared account; accept for the other accounts separately");
  ZEF_TRY_ASSIGN(const auto& at_least, parse_amount(flags.at_least, flags.currency));
  ZEF_TRY_ASSIGN(auto& opened, WalletSession::open(flags, Reach::online, Keys::unlocked));
  WalletSession& session = *opened;
  ZEF_TRY_ASSIGN(const auto& about, inspect_instance(session, flags, instance));
  const std::vector<Uid> locked = signed_into(session, instance);
  // Decided: the wallet does what is left of it, if it took part, whichever account is named.
  if (about.decided && !locked.empty()) return drive(session, flags, instance, DesiredDecision::confirm, &locked[0]);
  if (about.decided)
    return invalid_request(fmt::format("{} {} is already {} and can no longer be joined", name_of_kind(flags.swap),
                                       flags.instance, in_words(about.decided)));
  for (const Uid& account : accounts)
    if (const auto view = session.wallet->accounts().view(account); view && view->watched)
      return reject({client::FailureKind::not_owner,
                     fmt::format("account {} is watch-only, and a lock needs a key that is online", account.text())});
  ZEF_TRY(check_participants(about, accounts));
  ZEF_TRY_ASSIGN(const auto& ended, lock(session, flags, about, accounts, locked, at_least));
  if (ended) return *ended;
  // No other process can lock the wallet's other accounts while this process holds its file.
  std::vector<Uid> open;
  for (const auto& share : about.shares)
    if (!share.locked && !contains(accounts, share.account)) open.push_back(share.account);
  if (!flags.no_wait && open.empty())
    return drive(session, flags, instance, DesiredDecision::confirm, &accounts.front());
  return flags.print(
      {{"ok", true},
       {"instance", instance.text()},
       {"state", "open"},
       {"finished", false},
       {"accounts", codec::to_json(accounts)}},
      open.empty()
          ? ""
          : fmt::format("this wallet must also lock {}: zef wallet {} accept {} --account {} {}\n", list_of(open),
                        group_of_kind(flags.swap), flags.instance, open.front().text(), flags.as_given()));
}

Exit abort_instance(const InstanceFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& instance, parse_instance(flags.instance));
  ZEF_TRY_ASSIGN(auto& opened, WalletSession::open(flags, Reach::online, Keys::unlocked));
  WalletSession& session = *opened;
  ZEF_TRY(inspect_instance(session, flags, instance));
  if (signed_into(session, instance).empty())
    return invalid_request(fmt::format("nothing to abort: this wallet has the key of no lock in {}", instance.text()));
  return drive(session, flags, instance, DesiredDecision::abort, nullptr);
}

}  // namespace zef::wallet_app
