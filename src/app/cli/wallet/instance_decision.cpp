// `accept` and `abort` for swaps and settlements: lock accounts, and drive the instance to its decision.
#include <fmt/core.h>

#include "cli/wallet/instances.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

using client::DesiredDecision;
using protocol::Uid;
using wallet::DriveReport;
using wallet::InstanceReport;

ExitCode report_invalid(const InstanceFlags& flags, std::string message) {
  return report({client::FailureKind::invalid, std::move(message)}, flags.json);
}

client::Outcome<InstanceReport> look_at_instance(WalletSession& session, const InstanceFlags& flags,
                                                 const Uid& instance) {
  auto about = session.run("querying the validators", session.wallet->inspect(instance));
  if (!about || about->swap == flags.swap) return about;
  return client::failed(client::FailureKind::invalid,
                        fmt::format("{} is a {}: use 'zef wallet {}'", instance.text(), name_of_kind(about->swap),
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

// Still open, or not executed yet, when the time is over: how to go on.
ExitCode out_of_time(const InstanceFlags& flags, const DriveReport& driven, const Uid* locked) {
  if (flags.json) print_result(drive_json(driven, false));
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

// Drives and tells. `wished` is the decision that counts as success.
ExitCode drive(WalletSession& session, const InstanceFlags& flags, const Uid& instance, DesiredDecision desired,
               const Uid* locked) {
  const auto driven = session.run(desired == DesiredDecision::confirm ? "waiting for the decision" : "aborting",
                                  session.wallet->drive(instance, desired, std::chrono::seconds(flags.seconds)));
  if (!driven) return report(driven.error(), flags.json);
  if (!driven->decided || !driven->finished) return out_of_time(flags, *driven, locked);
  const bool confirmed = std::holds_alternative<protocol::Confirmed>(*driven->decided);
  const bool ok = confirmed == (desired == DesiredDecision::confirm);
  const std::string text = decision_text(flags, *driven);
  flags.print(drive_json(*driven, ok), ok ? text : "");
  if (!ok) print_err("zef: {}{}", confirmed ? "too late to abort: " : "", text);
  session.update_other_validators();
  return ok ? ExitCode::ok : ExitCode::failed;
}

// The accounts that the wallet has signed into the instance, according to its file.
std::vector<Uid> signed_into(WalletSession& session, const Uid& instance) {
  for (const auto& entry : session.wallet->instances().value_or(std::vector<wallet::InstanceEntry>()))
    if (entry.instance == instance) return entry.locked;
  return {};
}

// Reports an account that does not take part, or does not belong to the wallet.
std::optional<ExitCode> refuse_foreign(const InstanceFlags& flags, const InstanceReport& about,
                                       const std::vector<Uid>& accounts) {
  std::vector<Uid> all;
  for (const auto& party : about.parties) all.push_back(party.account);
  for (const Uid& account : accounts) {
    const auto party = std::ranges::find(about.parties, account, &wallet::InstanceParty::account);
    if (party == about.parties.end())
      return report_invalid(flags, fmt::format("account {} is not a participant in {}; the participants are {}",
                                               account.text(), about.instance.text(), list_of(all)));
    if (!party->mine)
      return report(
          {client::FailureKind::not_owner, fmt::format("account {} does not belong to this wallet", account.text())},
          flags.json);
  }
  return std::nullopt;
}

// Asks on the terminal; an error where there is none.
Result<bool> agreed(const InstanceFlags& flags, const std::vector<Uid>& accounts) {
  if (flags.yes) return true;
  return confirm(fmt::format("\nLock {} {}? The lock lasts until all participants have locked or one of them aborts.",
                             accounts.size() == 1 ? "account" : "accounts", list_of(accounts)),
                 "lock the account");
}

// Locks the accounts that are not yet; nothing if all are locked in the end. What was signed before a crash is beyond
// questions: it is only completed.
Result<std::optional<ExitCode>> lock(WalletSession& session, const InstanceFlags& flags, const InstanceReport& about,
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
    ZEF_TRY_ASSIGN(const auto& view, session.wallet->account(account));
    if (view.group && about.swap) return report(wallet::no_swaps(account).error(), flags.json);
    ZEF_TRY_ASSIGN(by_order, needs_order(session, account, flags.order));
  }
  if (!unsigned_yet.empty()) {
    if (!flags.json) print_out(report_text(about));
    if (const std::string what = objection(about, at_least); !what.empty()) return flags.reject("not_acceptable", what);
    ZEF_TRY_ASSIGN(const auto& yes, agreed(flags, unsigned_yet));
    if (!yes) return flags.reject("declined", "nothing was signed");
  }
  if (by_order) {  // --out goes with one account
    wallet::SharedAccounts shared(*session.wallet);
    return write_orders(session, flags, flags.order, open.front(),
                        session.run("checking the settlement", shared.plan_lock(about.instance, open.front())));
  }
  for (const Uid& account : open) {
    const auto accepted =
        session.run("locking account " + account.text(), session.wallet->accept(about.instance, account));
    if (!accepted) return report(accepted.error(), flags.json);
    if (!flags.json) print_out("account {} is locked into {}\n", account.text(), about.instance.text());
  }
  warn_of_unsaved_keys(*session.wallet);  // the one that acts for the account may own what comes instead
  return std::nullopt;
}

}  // namespace

Result<ExitCode> accept_instance(const InstanceFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& instance, parse_instance(flags.instance));
  ZEF_TRY_ASSIGN(const auto& accounts, parse_participants(flags.accounts));
  if (!flags.order.out.empty() && accounts.size() > 1)
    return invalid_usage("--out writes the order of one shared account; accept for the other accounts separately");
  ZEF_TRY_ASSIGN(const auto& at_least, parse_amount(flags.at_least));
  ZEF_TRY_ASSIGN(auto& opened, WalletSession::open(flags, Reach::online, Keys::unlocked));
  WalletSession& session = *opened;
  const auto about = look_at_instance(session, flags, instance);
  if (!about) return report(about.error(), flags.json);
  const std::vector<Uid> locked = signed_into(session, instance);
  // Decided: the wallet does what is left of it, if it took part, whichever account is named.
  if (about->decided && !locked.empty()) return drive(session, flags, instance, DesiredDecision::confirm, &locked[0]);
  if (about->decided)
    return report_invalid(flags, fmt::format("{} {} is already {} and can no longer be joined",
                                             name_of_kind(flags.swap), flags.instance, in_words(about->decided)));
  if (const auto refused = refuse_foreign(flags, *about, accounts)) return *refused;
  ZEF_TRY_ASSIGN(const auto& ended, lock(session, flags, *about, accounts, locked, at_least));
  if (ended) return *ended;
  // Nobody else can lock the wallet's other accounts while this process holds its file.
  std::vector<Uid> open;
  for (const auto& share : about->shares)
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

Result<ExitCode> abort_instance(const InstanceFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& instance, parse_instance(flags.instance));
  ZEF_TRY_ASSIGN(auto& opened, WalletSession::open(flags, Reach::online, Keys::unlocked));
  WalletSession& session = *opened;
  const auto about = look_at_instance(session, flags, instance);
  if (!about) return report(about.error(), flags.json);
  if (signed_into(session, instance).empty())
    return report_invalid(
        flags, fmt::format("nothing to abort: no account of this wallet is locked into {}", instance.text()));
  return drive(session, flags, instance, DesiredDecision::abort, nullptr);
}

}  // namespace zef::cli
