// The commands that sign. An operation that was pending on the account is finished first, and said so: a crash between
// signing and the last answer costs nothing but this.
#include <fmt/core.h>

#include "base/parallel.h"
#include "cli/admin/keys_commands.h"
#include "cli/wallet/account_names.h"
#include "cli/wallet/commands.h"
#include "cli/wallet/recipients.h"
#include "cli/wallet/session.h"
#include "cli/wallet/text.h"
#include "client/tags.h"
#include "protocol/effects.h"
#include "protocol/signing.h"

namespace zef::cli {

using namespace terminal;

namespace {

using client::Completed;
using client::Outcome;
using protocol::Uid;

struct OperationFlags : WalletFlags {
  std::string account;
  std::vector<std::string> payments;
  std::string memo;
  std::string funding = "0";
  std::string label;
  std::string owner;
  bool burn = false;
  std::string heir;  // of a closed account's money
  std::vector<std::string> accounts;
  std::string reference;
  bool dry_run = false;
  RecipientFlags recipients;

  Result<void> replace_names() {
    AccountNames names(*this);
    for (std::string* text : {&account, &heir}) ZEF_TRY(names.replace(*text));
    ZEF_TRY(names.replace(accounts));
    return names.replace_recipients(payments);
  }
};

protocol::Amount fee_paid(const Completed& completed) {
  return client::fee_with_tag(completed.fee, completed.request.operation);
}

codec::Json completed_json(const WalletSession& session, const Completed& completed) {
  codec::Json validators = codec::Json::array();
  for (const auto index : completed.acknowledged)
    validators.push_back(session.quorum->network().committee.find(index)->name);
  codec::Json json = {{"ok", true}};
  json.update(request_json(completed.request));
  put_amount(json, "fee", fee_paid(completed));
  json["request_hash"] = protocol::hash_of(session.network.id, completed.request).hex();
  json["acknowledged"] = std::move(validators);
  if (completed.acknowledged.empty()) json["repeated"] = true;
  return json;
}

// A quorum is enough for the person who waits; the others are told too before the program ends, unless one is away.
void tell_the_others(WalletSession& session) {
  constexpr Duration limit = std::chrono::seconds(1);
  static_cast<void>(session.run("telling the other validators", session.quorum->finish_background(limit)));
}

std::string completed_text(const WalletSession& session, const Completed& completed) {
  if (completed.acknowledged.empty())  // see Wallet::transfer_once()
    return fmt::format("done before, and not again: account {} {}; operation {}, fee {}\n",
                       completed.request.account.text(), in_words(completed.request.operation),
                       grouped(completed.request.sequence_number.value()), grouped(fee_paid(completed).value()));
  return fmt::format("done: account {} {}; operation {}, fee {}, executed by {} of {} validators\n",
                     completed.request.account.text(), in_words(completed.request.operation),
                     grouped(completed.request.sequence_number.value()), grouped(fee_paid(completed).value()),
                     completed.acknowledged.size(), session.quorum->network().committee.size());
}

ExitCode tell_outcome(WalletSession& session, const Outcome<Completed>& outcome, bool json) {
  if (!outcome) return report(outcome.error(), json);
  if (json)
    print_json(completed_json(session, *outcome));
  else
    print_out(completed_text(session, *outcome));
  tell_the_others(session);
  return ExitCode::ok;
}

// The account of a command, and a word about what comes first.
Result<Uid> account_of(WalletSession& session, const std::string& text) {
  auto uid = parse_account(text);
  if (!uid) return uid;
  ZEF_TRY_ASSIGN(const auto& view, session.wallet->account(*uid));
  if (view.locked_into)
    print_err(
        fmt::format("account {} was last seen locked into {}; unless that has ended, 'zef wallet swap status {}' (or "
                    "'settle') shows who is awaited\n",
                    uid->text(), view.locked_into->text(), view.locked_into->text()));
  else if (view.pending)
    print_err(
        fmt::format("account {} has a pending operation ({}), which is finished first; the same again is that one\n",
                    uid->text(), in_words(view.pending->operation)));
  return uid;
}

struct Ready {
  std::unique_ptr<WalletSession> session;
  Uid uid;
};
Result<Ready> prepare(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::online, Keys::unlocked));
  ZEF_TRY_ASSIGN(auto& uid, account_of(*session, flags.account));
  return Ready{std::move(session), std::move(uid)};
}

std::vector<Uid> recipients_of(const std::vector<client::Payment>& payments) {
  std::vector<Uid> uids;
  for (const client::Payment& payment : payments)
    if (const auto* account = std::get_if<protocol::Account>(&payment.recipient)) uids.push_back(account->uid);
  return uids;
}

// What a quorum says that the account holds, once nothing is pending on it.
Outcome<protocol::Balance> settled_balance(WalletSession& session, const Uid& uid) {
  if (const auto view = session.wallet->account(uid); view && view->pending && !view->locked_into) {
    const auto finished = session.run("finishing the pending operation", session.wallet->finish_pending());
    const auto after = session.wallet->account(uid);
    if (!finished && after && after->pending) return std::unexpected(finished.error());
  }
  auto summary = session.run("asking for the balance", session.quorum->query_account(uid));
  if (summary) return summary->balance;
  summary.error().message += ": nothing more was signed";
  return std::unexpected(std::move(summary.error()));
}

// It hangs on the size of the request, so not on amounts and operation numbers.
protocol::Balance fee_of(const WalletSession& session, const Uid& uid, protocol::Operation operation) {
  if (session.wallet->is_copy()) static_cast<void>(client::add_tag(operation, session.quorum->rng()));
  protocol::Request request{session.network.newest().epoch, uid, protocol::SequenceNumber(0), {}, std::move(operation)};
  return client::fee_with_tag(protocol::fee_of(session.network, request), request.operation).value();
}
protocol::Balance fee_of(const WalletSession& session, const Uid& uid, const client::Payment& payment) {
  protocol::Transfer transfer;
  transfer.payments.push_back(payment);
  return fee_of(session, uid, protocol::Operation(std::move(transfer)));
}

// What this payment can carry away at most, if `left` is to stay; nothing if that is less than a payment may be.
std::optional<protocol::Amount> most_of(const WalletSession& session, const Uid& uid, const client::Payment& payment,
                                        protocol::Balance balance, protocol::Balance left) {
  const protocol::Balance most = balance - left - fee_of(session, uid, payment);
  if (most < 1 || most < static_cast<protocol::Balance>(session.network.newest().fees.min_credit.value()))
    return std::nullopt;
  return protocol::Amount(static_cast<std::uint64_t>(std::min<protocol::Balance>(most, protocol::Amount::max)));
}

client::Failure nothing_to_send(const Uid& uid, protocol::Balance balance, protocol::Balance fee) {
  return {client::FailureKind::insufficient_funds,
          fmt::format("account {} holds {}, and sending it away costs {}", uid.text(), grouped(balance), grouped(fee)),
          std::nullopt};
}

// Everything but signing.
Result<ExitCode> tell_cost(WalletSession& session, const OperationFlags& flags, const Uid& uid,
                           std::vector<client::Payment> payments) {
  const auto summary = session.run("asking for the balance", session.quorum->query_account(uid));
  if (!summary) return report_unsigned(summary.error(), flags.json);
  protocol::Transfer transfer;
  protocol::Balance sum = 0;
  for (client::Payment& payment : payments) {
    sum += payment.amount.value();
    transfer.payments.push_back(std::move(payment));
  }
  const protocol::Operation operation(std::move(transfer));
  const protocol::Balance fee = fee_of(session, uid, operation);
  const bool enough = sum + fee <= summary->balance;
  const std::string text =
      fmt::format("account {} {}; fee {}, {} in all; it holds {}{}", uid.text(), in_words(operation), grouped(fee),
                  grouped(sum + fee), grouped(summary->balance), enough ? "" : ", which is not enough");
  if (flags.json)
    print_json({{"ok", enough},
                {"dry_run", true},
                {"fee_text", codec::to_decimal(fee)},
                {"total_text", codec::to_decimal(sum + fee)},
                {"balance", codec::to_decimal(summary->balance)},
                {"message", text}});
  else
    print_out(fmt::format("nothing is signed: {}\n", text));
  return enough ? ExitCode::ok : ExitCode::failed;
}

// What was signed under this reference before: nothing is to be asked about it again.
Result<ExitCode> transfer_again(WalletSession& session, const OperationFlags& flags, const Uid& uid,
                                std::vector<client::Payment> payments, const protocol::Request& before,
                                bool everything) {
  const protocol::Operation operation = client::without_tag(before.operation);
  const auto* transfer = std::get_if<protocol::Transfer>(&operation);
  if (everything && transfer && transfer->payments.size() == 1) payments.front().amount = transfer->payments[0].amount;
  return tell_outcome(
      session, session.run("transferring", session.wallet->transfer_once(uid, std::move(payments), flags.reference)),
      flags.json);
}

Result<ExitCode> transfer(const OperationFlags& flags) {
  std::vector<std::string> words = flags.payments;
  const bool everything = words.size() == 2 && words[1] == "everything";
  if (everything) words[1] = "1";  // until the balance is known
  ZEF_TRY_ASSIGN(auto& payments, parse_payments(words, flags.memo));
  ZEF_TRY_ASSIGN(auto& ready, prepare(flags));
  WalletSession& session = *ready.session;
  if (!flags.reference.empty()) {
    ZEF_TRY_ASSIGN(const auto& before, session.wallet->find_reference(flags.reference));
    if (before) return transfer_again(session, flags, ready.uid, std::move(payments), before->request, everything);
  }
  if (session.wallet->is_copy() && payments.size() > client::tagged_payments_max)
    return fail(
        ErrorKind::invalid_input,
        fmt::format("this wallet is marked as a copy, so one transfer carries at most {} payments: split it, or "
                    "see 'zef wallet mark --help'",
                    client::tagged_payments_max));
  if (const auto refused = refuse_recipients(session, recipients_of(payments), flags.recipients, flags.json))
    return *refused;
  if (everything) {
    client::Payment& payment = payments.front();
    const auto balance = settled_balance(session, ready.uid);
    if (!balance) return report_unsigned(balance.error(), flags.json);
    const auto most = most_of(session, ready.uid, payment, *balance, 0);
    if (!most)
      return report_unsigned(nothing_to_send(ready.uid, *balance, fee_of(session, ready.uid, payment)), flags.json);
    payment.amount = *most;
  }
  if (flags.dry_run) return tell_cost(session, flags, ready.uid, std::move(payments));
  auto task = flags.reference.empty() ? session.wallet->transfer(ready.uid, std::move(payments))
                                      : session.wallet->transfer_once(ready.uid, std::move(payments), flags.reference);
  return tell_outcome(session, session.run("transferring", std::move(task)), flags.json);
}

Result<ExitCode> open(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& funding, parse_amount(flags.funding));
  std::optional<protocol::PublicKey> owner;
  if (!flags.owner.empty()) {
    ZEF_TRY_ASSIGN(const auto& key, public_key_from(flags.owner));
    owner = key;
  }
  ZEF_TRY_ASSIGN(auto& ready, prepare(flags));
  WalletSession& session = *ready.session;
  auto opened = session.run("opening an account", session.wallet->open_account(ready.uid, funding, flags.label, owner));
  tell_unsaved_keys(*session.wallet);
  if (!opened) return report(opened.error(), flags.json);
  return tell_outcome(session, Outcome<Completed>(std::move(opened->completed)), flags.json);
}

Result<ExitCode> rotate(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(auto& ready, prepare(flags));
  WalletSession& session = *ready.session;
  const auto rotated = session.run("changing the key", session.wallet->rotate(ready.uid));
  tell_unsaved_keys(*session.wallet);
  return tell_outcome(session, rotated, flags.json);
}

Result<ExitCode> give(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& owner, public_key_from(flags.owner));
  ZEF_TRY_ASSIGN(auto& ready, prepare(flags));
  WalletSession& session = *ready.session;
  return tell_outcome(session, session.run("giving the account away", session.wallet->give(ready.uid, owner)),
                      flags.json);
}

// Sends what is more than the fee of closing to the heir. Nothing is destroyed unless somebody says so, however little.
Outcome<Completed> hand_down(WalletSession& session, const Uid& uid, const Uid& heir, protocol::Balance balance,
                             protocol::Balance closing_fee) {
  client::Payment payment{protocol::Account{heir}, protocol::Amount(1), {}};
  const auto most = most_of(session, uid, payment, balance, closing_fee);
  if (!most)
    return client::failed(client::FailureKind::invalid,
                          fmt::format("account {} holds {} more than closing it costs, which is too little to be sent: "
                                      "destroy it with --burn",
                                      uid.text(), grouped(balance - closing_fee)));
  payment.amount = *most;
  return session.run("sending the money away", session.wallet->transfer(uid, {payment}));
}

Result<ExitCode> close(const OperationFlags& flags) {
  std::optional<Uid> heir;
  if (!flags.heir.empty()) {
    ZEF_TRY_ASSIGN(auto& parsed, parse_account(flags.heir));
    heir = std::move(parsed);
  }
  ZEF_TRY_ASSIGN(auto& ready, prepare(flags));
  WalletSession& session = *ready.session;
  const Uid& uid = ready.uid;
  if (heir == uid) return fail(ErrorKind::invalid_input, "--to: name another account than the one that is closed");
  if (heir)
    if (const auto refused = refuse_recipients(session, {*heir}, flags.recipients, flags.json)) return *refused;

  std::optional<Completed> sent;
  const auto view = session.wallet->account(uid);
  if (!flags.burn && view && view->owned && !view->locked_into) {
    const auto balance = settled_balance(session, uid);
    if (!balance) return report_unsigned(balance.error(), flags.json);
    const protocol::Balance fee = fee_of(session, uid, protocol::Operation(protocol::CloseAccount{}));
    if (*balance > fee && !heir)
      return report_unsigned(
          {client::FailureKind::invalid,
           fmt::format("account {} holds {}, and closing it costs {}: send the money away with --to ACCOUNT, which "
                       "leaves the fee, or destroy it with --burn",
                       uid.text(), grouped(*balance), grouped(fee)),
           std::nullopt},
          flags.json);
    if (*balance > fee) {
      auto handed = hand_down(session, uid, *heir, *balance, fee);
      if (!handed) return report(handed.error(), flags.json);
      sent = std::move(*handed);
      if (!flags.json) print_out(completed_text(session, *sent));
    }
  }
  const auto closed = session.run("closing the account", session.wallet->close(uid, flags.burn));
  if (!closed || !sent || !flags.json) return tell_outcome(session, closed, flags.json);
  codec::Json json = completed_json(session, *closed);
  json["sent"] = completed_json(session, *sent);
  print_json(json);
  tell_the_others(session);
  return ExitCode::ok;
}

Result<ExitCode> adopt_account(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::online, Keys::unlocked));
  ZEF_TRY_ASSIGN(auto& uid, parse_account(flags.account));
  const auto adopted = session->run("taking the account over", session->wallet->adopt(std::move(uid), flags.label));
  if (!adopted) return report(adopted.error(), flags.json);
  codec::Json json = {{"ok", true}};
  json.update(account_json(*adopted));
  if (flags.json)
    print_json(json);
  else
    print_out(fmt::format("account {} belongs to this wallet now\n", adopted->uid.text()));
  return ExitCode::ok;
}

Result<std::vector<Uid>> chosen_accounts(wallet::Wallet& wallet, const std::vector<std::string>& texts) {
  std::vector<Uid> uids;
  for (const std::string& text : texts) {
    ZEF_TRY_ASSIGN(auto& uid, parse_account(text));
    uids.push_back(std::move(uid));
  }
  if (!texts.empty()) return uids;
  ZEF_TRY_ASSIGN(const auto& accounts, wallet.accounts());
  for (const auto& account : accounts) uids.push_back(account.uid);
  return uids;
}

constexpr std::size_t syncs_at_once = 16;

using SyncReports = std::vector<std::optional<client::Outcome<wallet::SyncReport>>>;

struct Syncing {
  WalletSession& session;
  const std::vector<Uid>& uids;
  SyncReports reports;
  Progress progress;
  std::size_t done = 0;
};

Task<void> sync_one(Syncing& syncing, std::size_t i) {
  syncing.reports[i] = co_await syncing.session.wallet->sync(syncing.uids[i]);
  syncing.progress.update(++syncing.done, syncing.uids.size());
}

Task<bool> sync_lanes(Syncing& syncing) {
  co_await in_parallel(syncing.session.loop, syncing.uids.size(), syncs_at_once,
                       [&syncing](std::size_t i) { return sync_one(syncing, i); });
  co_return true;
}

// Also those that turn up by it, which are put behind `uids`.
SyncReports sync_all(WalletSession& session, std::vector<Uid>& uids) {
  SyncReports reports;
  while (reports.size() < uids.size()) {
    const std::vector<Uid> now(uids.begin() + static_cast<std::ptrdiff_t>(reports.size()), uids.end());
    Syncing syncing{session, now, SyncReports(now.size()), Progress(session.loop, "accounts synchronised")};
    static_cast<void>(run_flow(session.loop, sync_lanes(syncing)));
    for (auto& report : syncing.reports) {
      if (*report)
        for (const Uid& found : (*report)->found) {
          print_err(fmt::format("account {} is in this wallet now: another copy of it has opened it\n", found.text()));
          uids.push_back(found);
        }
      reports.push_back(std::move(report));
    }
  }
  return reports;
}

Result<ExitCode> sync(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(auto& opened, WalletSession::open(flags, Reach::online, Keys::unlocked));
  WalletSession& session = *opened;
  ZEF_TRY_ASSIGN(auto& uids, chosen_accounts(*session.wallet, flags.accounts));
  const auto finished = session.run("finishing pending operations", session.wallet->finish_pending());
  if (!finished) return report(finished.error(), flags.json);
  if (*finished > 0) print_err(fmt::format("{} pending operations were finished first\n", *finished));

  codec::Json accounts = codec::Json::array();
  Table table({{"account"}, {"balance", true}, {"new credits", true}, {"new operations", true}, {"unverified", true}});
  const SyncReports reports = sync_all(session, uids);
  ExitCode code = ExitCode::ok;
  const client::Failure* failure = nullptr;
  for (std::size_t i = 0; i < uids.size(); ++i) {
    const auto& report_of_one = *reports[i];
    if (!report_of_one) {
      failure = &report_of_one.error();
      print_err(fmt::format("zef: account {}: {}\n", uids[i].text(), in_words(report_of_one.error())));
      accounts.push_back({{"account", uids[i].text()}, {"error", report_of_one.error().message}});
      code = exit_code_for(report_of_one.error().kind);
      continue;
    }
    accounts.push_back({{"account", uids[i].text()},
                        {"balance", codec::to_decimal(report_of_one->balance)},
                        {"received", report_of_one->received},
                        {"executed", report_of_one->executed},
                        {"unverified", report_of_one->unverified}});
    table.add({uids[i].text(), grouped(report_of_one->balance), grouped(report_of_one->received),
               grouped(report_of_one->executed), grouped(report_of_one->unverified)});
  }
  if (flags.json) {
    codec::Json json = {{"ok", failure == nullptr}, {"finished", *finished}, {"accounts", std::move(accounts)}};
    if (failure != nullptr) json.update({{"error", client::to_string(failure->kind)}, {"message", failure->message}});
    print_json(json);
  } else {
    print_out(table.text());
  }
  return code;
}

CLI::App& add_operation(Program& program, CLI::App& wallet, const char* name, const char* description,
                        const std::shared_ptr<OperationFlags>& flags,
                        Result<ExitCode> (*action)(const OperationFlags&)) {
  CLI::App& app = add_command(program, wallet, name, description, [flags, action]() -> Result<ExitCode> {
    ZEF_TRY(flags->replace_names());
    return action(*flags);
  });
  flags->add_to(app);
  return app;
}

}  // namespace

void add_wallet_operations(Program& program, CLI::App& wallet) {
  const auto flags = [] { return std::make_shared<OperationFlags>(); };
  auto f = flags();
  CLI::App* app = &add_operation(program, wallet, "transfer",
                                 "Pays: FROM TO AMOUNT, or FROM and several TO:AMOUNT; TO may be 'burn'", f, transfer);
  app->add_option("from", f->account, "The account that pays")->required();
  app->add_option("payments", f->payments, "TO AMOUNT, TO everything, or TO:AMOUNT ...")->required();
  app->add_option(
         "--reference", f->reference,
         "What this payment is called, an invoice's number for instance: asked for again with the same one, it "
         "happens once")
      ->check(not_empty());
  app->add_flag("--dry-run", f->dry_run, "Say what it would cost, and sign nothing");
  app->add_option("--memo", f->memo, "Up to 64 bytes that go with each payment, readable by all");
  f->recipients.add_to(*app);

  f = flags();
  app = &add_operation(program, wallet, "open", "Opens a child account with a new key of this wallet", f, open);
  app->add_option("from", f->account, "The account that opens it")->required();
  app->add_option("--funding", f->funding, "What the new account gets")->capture_default_str();
  app->add_option("--label", f->label, "A name for it in this wallet");
  app->add_option("--owner", f->owner, "Somebody else's public key: the account is theirs then");

  f = flags();
  app = &add_operation(program, wallet, "rotate", "Gives an account a new key of this wallet", f, rotate);
  app->add_option("account", f->account, "Which")->required();

  f = flags();
  app = &add_operation(program, wallet, "give", "Gives an account to somebody else's key ('zef wallet key' makes one)",
                       f, give);
  app->add_option("account", f->account, "Which")->required();
  app->add_option("owner", f->owner, "The new owner's public key, or the name of a sealed key file")->required();

  f = flags();
  app = &add_operation(program, wallet, "close", "Closes an account for ever", f, close);
  app->add_option("account", f->account, "Which")->required();
  auto* burn = app->add_flag("--burn", f->burn, "Destroy what the account still holds");
  app->add_option("--to", f->heir, "The account that gets what this one still holds")->excludes(burn);
  f->recipients.add_to(*app);

  f = flags();
  app = &add_operation(program, wallet, "adopt", "Takes over an account that was given to a key of this wallet", f,
                       adopt_account);
  app->add_option("account", f->account, "Which")->required();
  app->add_option("--label", f->label, "A name for it in this wallet");

  f = flags();
  app = &add_operation(program, wallet, "sync", "Fetches what happened to accounts: each credit with its certificate",
                       f, sync);
  app->add_option("accounts", f->accounts, "Which; all without this");
}

}  // namespace zef::cli
