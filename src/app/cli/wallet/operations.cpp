// The commands that sign. An operation that was pending on the account is finished first, and said so: a crash between
// signing and the last answer costs nothing but this.
#include "cli/wallet/operations.h"

#include <fmt/core.h>

#include "base/concurrent.h"
#include "cli/wallet/cheques.h"
#include "cli/wallet/commands.h"
#include "cli/wallet/dry_run.h"
#include "cli/wallet/pay_key.h"
#include "client/receipt.h"
#include "client/tags.h"
#include "protocol/signing.h"
#include "wallet_app/text.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

using client::Completed;
using client::Outcome;
using protocol::Uid;

protocol::Amount fee_paid(const Completed& completed) {
  return client::fee_with_tag(completed.fee, completed.request.operation);
}

codec::Json receipt_json(const WalletSession& session, const Completed& completed, std::string_view status) {
  return {{"status", status},
          {"receipt", client::write_receipt(session.network, completed.proof, completed.request.sequence_number)}};
}

}  // namespace

codec::Json completed_json(const WalletSession& session, const Completed& completed) {
  codec::Json validators = codec::Json::array();
  for (const auto index : completed.acknowledged)
    validators.push_back(session.quorum->network().committee.find(index)->name);
  codec::Json json = json_with({{"ok", true}}, session.with_addresses(request_json(completed.request)));
  put_amount(json, "fee", fee_paid(completed));
  json["request_hash"] = protocol::hash_of(session.network.id, completed.request).hex();
  json["acknowledged"] = std::move(validators);
  if (completed.acknowledged.empty()) json["repeated"] = true;
  return json;
}

std::string completed_text(const Completed& completed, bool is_early) {
  const std::string what = fmt::format(
      "account {} {}; operation {}, fee {}", completed.request.account.text(), in_words(completed.request.operation),
      grouped(completed.request.sequence_number.value()), grouped(fee_paid(completed).value()));
  // Completed means that a quorum has certified and executed the request. transfer_once() repeats one without acknowledgements.
  const bool payment = std::holds_alternative<protocol::Transfer>(completed.request.operation);
  return fmt::format("{}: {}. The {} is final.\n",
                     is_early                         ? "certified"
                     : completed.acknowledged.empty() ? "already done, not repeated"
                                                      : "done",
                     what, payment ? "payment" : "operation");
}

ExitCode Signing::finish(const Outcome<Completed>& outcome, const codec::Json& more, const std::string& note) const {
  if (!outcome) return report(outcome.error(), flags.json);
  codec::Json json = json_with(completed_json(*session, *outcome), more);
  if (resumed && !flags.order.out.empty()) json["state"] = "done";
  if (flags.wait == "certificate") json.update(receipt_json(*session, *outcome, "done"));
  flags.print(json, completed_text(*outcome) + addresses_line(session->network.id, outcome->request.operation) + note);
  session->update_other_validators();
  return ExitCode::ok;
}

Repeats repeats_exactly(protocol::Operation operation) {
  return [operation = std::move(operation)](const wallet::Unfinished& before) {
    return client::is_signed_for(before.request.operation, operation);
  };
}

Result<Signing> prepare(const OperationFlags& flags, const Repeats& repeats,
                        const std::optional<protocol::Group>& wanted) {
  std::optional<protocol::Amount> max_fee;
  if (!flags.max_fee.empty()) {
    ZEF_TRY_ASSIGN(max_fee, attributed_to("--max-fee", parse_amount(flags.max_fee)));
  }
  ZEF_TRY_ASSIGN(auto& session,
                 WalletSession::open(flags, Reach::online, flags.dry_run ? Keys::locked : Keys::unlocked));
  if (max_fee) session->wallet->limit_fees(*max_fee);
  if (flags.sole_signer) session->wallet->act_as_sole_signer();
  ZEF_TRY_ASSIGN(const auto& uid, parse_account(flags.account));
  auto stored = session->wallet->account(uid);
  if (!stored && stored.error().kind == ErrorKind::not_found && !flags.order.out.empty())
    stored.error().message += "; add it with 'zef wallet adopt', with --watch-only if its keys are offline";
  ZEF_TRY_ASSIGN(const auto& view, std::move(stored));
  if (view.locked_into)
    print_err(
        "account {0} was last seen locked into {1}; check with 'zef wallet swap status {1}' or 'zef wallet "
        "settle status {1}'\n",
        uid.text(), view.locked_into->text());
  else if (view.pending && flags.dry_run)
    print_err("account {} has an unfinished operation ({}), which this dry run may not count\n", uid.text(),
              in_words(view.pending->operation));
  else if (view.pending)
    print_err("account {} has an unfinished operation ({}), which comes first\n", uid.text(),
              in_words(view.pending->operation));
  Signing signing{flags, std::move(session), uid, max_fee};
  if (!flags.dry_run) signing.resumed = resume_repeated(*signing.session, uid, repeats);
  if (flags.dry_run || signing.resumed || (wanted && wanted == view.group && flags.order.out.empty())) return signing;
  ZEF_TRY_ASSIGN(signing.by_order, needs_order(*signing.session, uid, flags.order));
  return signing;
}

void add_signing_options(CLI::App& command, OperationFlags& flags) {
  command
      .add_option("--max-fee", flags.max_fee,
                  "Sign nothing whose fee exceeds this amount, in the smallest unit, such as the fee that "
                  "--dry-run showed. 0: only free operations. Default: no limit")
      ->check(not_empty());
  flags.order.add_to(command);
}

namespace {

ExitCode print_quote(const Signing& signing, const protocol::Transfer& transfer) {
  const auto quote = signing.session->run("querying the balance", signing.spending().quote(transfer));
  if (!quote) return report_unsigned(quote.error(), signing.flags.json);
  return print_dry_run(signing.flags, *signing.session,
                       {.account = signing.uid,
                        .what = in_words(transfer),
                        .fee = quote->fee,
                        .total = quote->total,
                        .balance = quote->balance,
                        .fee_max = signing.max_fee,
                        .note = addresses_line(signing.session->network.id, transfer)});
}

// One order opens and funds the account. A memo or a reference would need a transfer as well.
Result<ExitCode> propose_key_payment(const Signing& signing, const wallet::KeyPayment& payment) {
  if (!payment.memo.empty() || !payment.reference.empty())
    return invalid_usage(
        "account {0} pays by order file, so a payment to a key cannot have a memo or a reference; open the account "
        "with 'zef wallet open {0} --owner KEY', then pay it",
        signing.uid.text());
  wallet::KeyPayments payments(*signing.session->wallet);
  const auto quote = signing.session->run("querying the balance", payments.quote(payment));
  if (!quote) return report_unsigned(quote.error(), signing.flags.json);
  const protocol::Amount funding(static_cast<std::uint64_t>(std::max<protocol::Balance>(quote->amount, 1)));
  return signing.propose({{protocol::OpenAccount{{}, payment.key, funding}}});
}

Result<ExitCode> transfer_to_key(const OperationFlags& flags) {
  if (flags.wait == "certificate")
    return invalid_usage("--wait certificate needs an account as the recipient, not a key");
  ZEF_TRY_ASSIGN(auto& payment, parse_key_payment(flags.payments));
  // KeyPayments resumes what a wallet signs alone.
  const Repeats repeats = [&](const wallet::Unfinished& before) {
    const auto* open = std::get_if<protocol::OpenAccount>(&before.request.operation);
    return !flags.order.out.empty() && flags.memo.empty() && flags.reference.empty() && open != nullptr &&
           open->new_owner == payment.key && (payment.amount ? open->funding == *payment.amount : before.empties);
  };
  ZEF_TRY_ASSIGN(const auto& signing, prepare(flags, repeats));
  if (signing.resumed) return signing.finish(*signing.resumed);
  payment.from = signing.uid;
  payment.memo = flags.memo;
  payment.reference = flags.reference;
  payment.fee_max = signing.max_fee;
  if (signing.by_order) return propose_key_payment(signing, payment);
  return flags.dry_run ? quote_key_payment(flags, *signing.session, payment)
                       : pay_key(flags, *signing.session, payment);
}

// With --wait certificate, the result is printed at the certificate, and a failed execution no longer fails the command.
ExitCode run_transfer(const Signing& signing, Task<Outcome<Completed>> payment) {
  WalletSession& session = *signing.session;
  bool printed = false;
  session.wallet->on_certified([&](const Completed& certified) {
    printed = signing.flags.wait == "certificate" && session.wallet->mark_reported(certified.request);
    if (!printed) return;
    codec::Json json = json_with(completed_json(session, certified), receipt_json(session, certified, "final"));
    json.erase("repeated");
    signing.flags.print(
        json, completed_text(certified, true) + addresses_line(session.network.id, certified.request.operation));
  });
  const auto outcome = session.run("transferring", std::move(payment));
  session.wallet->on_certified(nullptr);
  if (!printed) return signing.finish(outcome);
  if (!outcome)
    print_err(
        "no quorum has executed the payment yet; 'zef wallet sync' or the account's next operation will deliver it\n");
  session.update_other_validators();
  return ExitCode::ok;
}

Result<ExitCode> transfer(const OperationFlags& flags) {
  if (!flags.file.empty()) return pay_file(flags);
  if (flags.payments.empty()) return invalid_usage("payments is required: give TO AMOUNT, or --file");
  if (pays_key(flags.payments)) return transfer_to_key(flags);
  std::vector<std::string> words = flags.payments;
  const bool everything = words.size() == 2 && words[1] == "everything";
  if (everything) words[1] = "1";  // until the balance is known
  ZEF_TRY_ASSIGN(auto& payments, parse_payments(words, flags.memo));
  const Repeats repeats = [&](const wallet::Unfinished& before) {
    const auto* paid = std::get_if<protocol::Transfer>(&before.request.operation);
    if (paid == nullptr || !flags.reference.empty()) return false;  // a reference identifies its payment
    protocol::Transfer wanted = wallet::transfer_of(payments).value();
    if (everything && before.empties) wanted.payments.front().amount = paid->payments.front().amount;
    return (!everything || before.empties) && client::is_signed_for(before.request.operation, wanted);
  };
  ZEF_TRY_ASSIGN(const auto& signing, prepare(flags, repeats));
  if (signing.resumed) return signing.finish(*signing.resumed);
  WalletSession& session = *signing.session;
  const auto pay = [&] {
    wallet::Wallet& wallet = *session.wallet;
    return run_transfer(signing, flags.reference.empty() ? wallet.transfer(signing.uid, payments)
                                 : everything ? wallet.transfer_all_once(signing.uid, payments.front(), flags.reference)
                                              : wallet.transfer_once(signing.uid, payments, flags.reference));
  };
  std::vector<Uid> recipients;
  for (const client::Payment& payment : payments)
    if (const auto* account = std::get_if<protocol::Account>(&payment.recipient)) recipients.push_back(account->uid);
  Concurrent checked(session.loop,
                     wallet::check_recipients(*session.wallet, *session.quorum, recipients, flags.new_account));
  if (!flags.reference.empty()) {
    if (signing.by_order) {  // an order that this wallet was submitting may carry the reference
      wallet::SharedAccounts shared(*session.wallet);
      if (const auto before = shared.unfinished(signing.uid); before && *before) {
        const auto done = session.run("completing the unfinished operation", shared.resume((*before)->request));
        if (!done) return report(done.error(), flags.json);
      }
    }
    const auto found =
        session.run("checking the reference", signing.spending().earlier(flags.reference, payments, everything));
    if (!found) return flags.dry_run ? report_unsigned(found.error(), flags.json) : report(found.error(), flags.json);
    if (const auto& before = *found) {  // signed already, so there is nothing left to check
      if (flags.dry_run || before->repeated.empty())
        return print_earlier(flags, before->payment.request, !before->repeated.empty());
      payments = before->repeated;
      return pay();
    }
  }
  if (signing.by_order && payments.size() > client::tagged_payments_max)
    return invalid_usage("a transfer of a shared account carries at most {} payments; split it",
                         client::tagged_payments_max);
  if (session.wallet->is_copy() && payments.size() > client::tagged_payments_max)
    return invalid_usage(
        "this wallet is marked as a copy, so a transfer carries at most {} payments; split the "
        "transfer, or see 'zef wallet mark --help'",
        client::tagged_payments_max);
  if (flags.reference.empty() && !recipients.empty())  // a failure shows again when the account is needed
    static_cast<void>(session.run("reading the accounts", session.wallet->read_ahead(signing.uid)));
  if (const auto refused = session.refuse_recipients(checked.result(), flags.json)) return *refused;
  if (everything) {
    const auto all = session.run("querying the balance", signing.spending().everything(payments.front()));
    if (!all) return report_unsigned(all.error(), flags.json);
    if (!all->payment)
      return report_unsigned({client::FailureKind::insufficient_funds,
                              fmt::format("account {} holds {}, which leaves too little to send after the fee of {}",
                                          signing.uid.text(), grouped(all->balance), grouped(all->fee))},
                             flags.json);
    payments = {*all->payment};
  }
  if (signing.by_order) return signing.propose({{wallet::transfer_of(payments).value()}}, everything);
  return flags.dry_run ? print_quote(signing, wallet::transfer_of(payments).value()) : pay();
}

Result<ExitCode> open(const OperationFlags& flags) {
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
  return opened ? signing.finish(opened->completed) : report(opened.error(), flags.json);
}

Result<ExitCode> rotate(const OperationFlags& flags) {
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

Result<ExitCode> give(const OperationFlags& flags) {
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

// The amount is announced before signing, and is a minimum: a payment may arrive until the account is closed.
Result<ExitCode> close_and_burn(const Signing& signing) {
  WalletSession& session = *signing.session;
  const auto rest = session.run("querying the balance", signing.spending().before_closing(std::nullopt));
  if (!rest) return report_unsigned(rest.error(), signing.flags.json);
  const protocol::Balance burned = std::max<protocol::Balance>(rest->balance - rest->fee, 0);
  const codec::Json more = {{"burned_text", codec::to_decimal(burned)}};
  const std::string text = fmt::format("closing account {} destroys its balance of {}, after a fee of {}",
                                       signing.uid.text(), grouped(burned), grouped(rest->fee));
  if (signing.flags.dry_run)
    return signing.flags.print(
        json_with({{"ok", true}, {"dry_run", true}, {"fee_text", codec::to_decimal(rest->fee)}, {"message", text}},
                  more),
        fmt::format("dry run, nothing was signed: {}\n", text));
  if (burned > 0) print_err("{}\n", text);
  if (signing.by_order) return signing.propose({{protocol::CloseAccount{}}});
  if (!signing.max_fee || rest->fee < signing.max_fee->value())
    session.wallet->limit_fees(protocol::Amount(static_cast<std::uint64_t>(rest->fee)));  // the one that was shown
  return signing.finish(session.run("closing the account", session.wallet->close(signing.uid, true)), more,
                        fmt::format("The remaining balance of {} was destroyed.\n", grouped(burned)));
}

// Nothing is destroyed without --burn, however little.
Result<ExitCode> close(const OperationFlags& flags) {
  std::optional<Uid> recipient;
  if (!flags.recipient.empty()) {
    ZEF_TRY_ASSIGN(recipient, parse_account(flags.recipient));
  }
  ZEF_TRY_ASSIGN(const auto& signing, prepare(flags, repeats_exactly(protocol::CloseAccount{})));
  if (signing.resumed) return signing.finish(*signing.resumed);
  WalletSession& session = *signing.session;
  const Uid& uid = signing.uid;
  if (recipient == uid) return invalid_usage("--to must differ from the account being closed");
  if (recipient)
    if (const auto refused = session.refuse_recipients({*recipient}, flags.new_account, flags.json)) return *refused;

  ZEF_TRY_ASSIGN(const auto& view, session.wallet->account(uid));
  warn_of_open_cheques(session, uid);
  if (flags.burn && (flags.dry_run || view.held() || view.watched)) return close_and_burn(signing);

  codec::Json more = codec::Json::object();
  if ((view.held() || view.watched) && !view.locked_into) {
    const auto rest = session.run("querying the balance", signing.spending().before_closing(recipient));
    if (!rest) return report_unsigned(rest.error(), flags.json);
    if (rest->payment && signing.by_order)
      return signing.propose({{protocol::Transfer{{*rest->payment}}}, {protocol::CloseAccount{}}});
    if (rest->payment) {
      const auto sent = session.run("transferring the balance", session.wallet->transfer(uid, {*rest->payment}));
      if (!sent) return report(sent.error(), flags.json);
      more["sent"] = completed_json(session, *sent);
      if (!flags.json) print_out(completed_text(*sent));
    } else if (rest->balance > rest->fee) {
      const std::string why = recipient
                                  ? fmt::format(
                                        "account {} holds {} more than the closing fee, which is too little to "
                                        "transfer; use --burn to destroy it",
                                        uid.text(), grouped(rest->balance - rest->fee))
                                  : fmt::format(
                                        "account {} holds {}, and the closing fee is {}; transfer the rest with --to "
                                        "ACCOUNT, or destroy it with --burn",
                                        uid.text(), grouped(rest->balance), grouped(rest->fee));
      return report_unsigned({client::FailureKind::invalid, why}, flags.json);
    }
  }
  if (signing.by_order) return signing.propose({{protocol::CloseAccount{}}});
  return signing.finish(session.run("closing the account", session.wallet->close(uid, flags.burn)), more);
}

Result<ExitCode> skip_number(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& signing, prepare(flags, repeats_exactly(protocol::Skip{})));
  if (signing.resumed) return signing.finish(*signing.resumed);
  wallet::SharedAccounts shared(*signing.session->wallet);
  const auto step = signing.session->run("querying the account", shared.plan_skip(signing.uid));
  if (!step) return report_unsigned(step.error(), flags.json);
  if (signing.by_order) return signing.propose({*step});
  return signing.finish(signing.session->run("skipping", shared.run(signing.uid, *step)));
}

}  // namespace

void add_wallet_operations(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<OperationFlags>(program, wallet);
  CLI::App* app = add("transfer", "Pay one or more accounts. The payment is final when the command succeeds", transfer);
  app->alias("send")->alias("pay");
  app->add_option("from", flags.account, "Paying account (address, ID or name)")->required();
  CLI::Option* payments = app->add_option(
      "payments", flags.payments,
      "TO AMOUNT, 'TO everything', or up to 256 TO:AMOUNT pairs. TO is an address, an account ID, a name or 'burn'. "
      "'key:KEY AMOUNT' opens an account for a public key (hex, from 'zef wallet key'). Amounts are in the smallest "
      "unit");
  app->add_option(
         "--reference", flags.reference,
         "Idempotency key, such as an invoice number. Repeating the command with the same reference does not "
         "pay twice, even from a copy or a restored backup. The transfer then carries a tag, which raises the fee")
      ->check(not_empty());
  app->add_flag("--dry-run", flags.dry_run,
                "Show the fee and check the balance without signing the transfer. Needs no passphrase");
  add_signing_options(*app, flags);
  app->add_option("--memo", flags.memo, "Public note attached to each payment, up to 64 bytes");
  app->add_flag("--new-account", flags.new_account, new_account_help);
  app->add_flag("--sole-signer", flags.sole_signer, sole_signer_help);
  app->add_option("--wait", flags.wait,
                  "When to print the result. certificate: as soon as the payment is final, one round trip before "
                  "balances show it")
      ->check(CLI::IsMember({"execution", "certificate"}));
  app->add_option(
         "--file", flags.file,
         "CSV file with the columns recipient, amount, memo and reference. Each row is paid once, however often the "
         "command is repeated. Upgrade all copies of the wallet first")
      ->check(not_empty())
      ->excludes(payments, "--reference", "--memo", "--out", "--wait");

  app = add("open", "Open a child account for a new key of this wallet, another key or a group", open);
  app->add_option("from", flags.account, "Parent account (address, ID or name), which pays the fee and the funding")
      ->required();
  app->add_option("--funding", flags.funding,
                  "Initial balance of the new account, in the smallest unit. 0: open it empty");
  app->add_option("--label", flags.label, "Name for the new account in this wallet");
  CLI::Option* member = flags.group.add_to(*app);
  app->add_option("--owner", flags.owner,
                  "Public key (hex) or key file of the new account's owner. Default: a new key of this wallet, or the "
                  "group of a shared parent")
      ->excludes(member)
      ->excludes("--threshold");
  add_signing_options(*app, flags);

  app = add("rotate",
            "Replace an account's key, or this wallet's key in a shared account, with a new key of the same recovery "
            "phrase. If the phrase is stolen, use 'zef "
            "wallet rekey'",
            rotate);
  add_signing_options(*app, flags);
  app->add_option("account", flags.account, "Account whose key to replace (address, ID or name)")->required();

  app = add("give", "Transfer the ownership of an account to another key", give);
  add_signing_options(*app, flags);
  app->add_option("account", flags.account, "Account to give away (address, ID or name)")->required();
  app->add_option("owner", flags.owner, "New owner's public key (hex, from 'zef wallet key') or encrypted key file")
      ->required();

  app = add("skip", "Use an account's next operation number for nothing, which cancels other orders for that number",
            skip_number);
  app->add_option("account", flags.account, "Account whose next operation number to use (address, ID or name)")
      ->required();
  add_signing_options(*app, flags);

  app = add("close", "Close an account permanently", close);
  app->add_option("account", flags.account, "Account to close (address, ID or name)")->required();
  auto* burn = app->add_flag("--burn", flags.burn, "Destroy the remaining balance");
  app->add_flag("--dry-run", flags.dry_run, "Show how much --burn would destroy, without signing. Needs no passphrase")
      ->needs(burn);
  add_signing_options(*app, flags);
  app->add_option("--to", flags.recipient,
                  "Account that receives the remaining balance, less fees (address, ID or name)")
      ->excludes(burn);
  app->add_flag("--new-account", flags.new_account, new_account_help);
}

}  // namespace zef::cli
