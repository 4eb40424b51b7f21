// Transfers to accounts and to keys.
#include <fmt/core.h>

#include "base/concurrent.h"
#include "client/tags.h"
#include "protocol/checked_key.h"
#include "protocol/signing.h"
#include "wallet/payment_link.h"
#include "wallet/payouts.h"
#include "wallet_app/amounts.h"
#include "wallet_app/operations.h"
#include "wallet_app/owner_keys.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

using protocol::Uid;

constexpr std::string_view key_prefix = "key:";

// For a reference that is in use. `same`: `before` is the payment that was asked for.
Exit print_earlier(const WalletFlags& flags, const protocol::Request& before, bool same, bool is_final = true) {
  const char* effect = is_final ? "nothing more would be paid" : "its unfinished order would be completed";
  const std::string text =
      fmt::format("the reference belongs to {}: operation {} of account {}, which {}",
                  same ? fmt::format("this payment, so {}", effect) : "another payment", before.sequence_number.value(),
                  before.account.text(), in_words(before.operation, flags.currency));
  if (!same) return reject({client::FailureKind::invalid, text + "; use a new reference for a new payment"});
  return flags.print(
      json_with({{"ok", true}, {"dry_run", true}, {"repeated", true}, {"message", text}}, request_json(before)),
      fmt::format("dry run, nothing was signed: {}\n", text));
}

std::unexpected<Rejection> reject_expired_link() {
  return reject("expired",
                "the link has expired, and this account has no payment with its reference; unless you have paid it in "
                "another way, ask the recipient for a new link");
}

// A reference finds only a payment of the same link. The invoice may also have been paid by hand, or through another link.
Attempt<> refuse_outdated_link(const SigningAccount& signing, const client::Payment& payment,
                               protocol::Amount counted) {
  ZEF_TRY_ASSIGN(const protocol::Balance paid,
                 signing.session->query("checking the invoice", signing.spending().paid_so_far(payment)));
  if (paid <= static_cast<protocol::Balance>(counted.value())) return {};
  return reject(
      {client::FailureKind::invalid,
       fmt::format(
           "account {} has already paid {} of this invoice, which is more than the link counts; nothing new "
           "was signed. Run 'zef wallet sync' to complete an unfinished payment, and ask the recipient for a new "
           "link if more is due",
           signing.uid.text(), signing.flags.currency.format(paid))});
}

// Fails unless the expired link's payment has been made. Its unfinished order is completed first.
Attempt<> require_paid_key(const SigningAccount& signing, const wallet::KeyPayment& payment) {
  WalletSession& session = *signing.session;
  wallet::KeyPayments payments(*session.wallet);
  if (const auto known = payments.find_referenced(payment); known && *known && !signing.flags.dry_run)
    ZEF_TRY(session.run("completing the unfinished operation", session.wallet->finish_own(signing.uid)));
  ZEF_TRY_ASSIGN(const auto& before, session.query("checking the reference", payments.peek(payment)));
  if (!before) return reject_expired_link();
  return {};
}

// Names the payment that validators would refuse, also in a dry run.
Attempt<> check_payments(const SigningAccount& signing, const std::vector<client::Payment>& payments) {
  for (std::size_t i = 0; i < payments.size(); ++i) {
    const auto refusal = wallet::broken_rule(signing.session->quorum->network(), signing.uid, payments[i]);
    if (!refusal || !std::holds_alternative<protocol::InvalidOperation>(*refusal)) continue;
    return reject({client::FailureKind::invalid,
                   (payments.size() > 1 ? fmt::format("payment {}: ", i + 1) : "") + describe(*refusal)});
  }
  return {};
}

Exit pay_key(const WalletFlags& flags, WalletSession& session, const wallet::KeyPayment& payment) {
  wallet::KeyPayments payments(*session.wallet);
  ZEF_TRY_ASSIGN(const auto& paid, session.run("paying the key", payments.pay(payment)));
  const protocol::Request& request = paid.completed.request;
  const bool repeated = paid.completed.acknowledged.empty();
  codec::Json json = json_with({{"ok", true}}, request_json(request));
  json["new_account"] = paid.account.text();
  json["new_owner"] = payment.key.hex();
  put_amount(json, "amount", paid.amount);
  put_amount(json, "fee", protocol::Amount(static_cast<std::uint64_t>(paid.fee)));
  json["request_hash"] = protocol::hash_of(session.network.id, request).hex();
  if (repeated) json["repeated"] = true;
  flags.print(
      session.with_addresses(std::move(json)),
      fmt::format("{}: account {} pays {} to key {}; operation {}, fee {}. The payment is final.\n"
                  "address of the new account: {}\n"
                  "The key's owner finds it with 'zef wallet sync'.\n",
                  repeated ? "already done, not repeated" : "done", request.account.text(),
                  flags.currency.format(paid.amount), payment.key.hex(), grouped(request.sequence_number.value()),
                  flags.currency.format(paid.fee), session.address(paid.account)));
  session.update_other_validators();
  return ExitCode::ok;
}

Exit transfer_to_key(const OperationFlags& flags) {
  if (flags.wait == "certificate")
    return invalid_usage("--wait certificate needs an account as the recipient, not a key");
  ZEF_TRY_ASSIGN(auto& payment, parse_key_payment(flags.payments, flags.currency));
  // KeyPayments resumes what a wallet signs alone.
  const Repeats repeats = [&](const wallet::Unfinished& before) {
    const auto* open = std::get_if<protocol::OpenAccount>(&before.request.operation);
    return !flags.order.out.empty() && flags.memo.empty() && flags.reference.empty() && open != nullptr &&
           open->new_owner == payment.key && (payment.amount ? open->funding == *payment.amount : before.empties);
  };
  ZEF_TRY_ASSIGN(auto& signing, prepare(flags, repeats));
  if (signing.resumed) return signing.finish(*signing.resumed);
  const std::string written = flags.payments.front().substr(key_prefix.size());
  warn_of_unchecked_keys({written.substr(0, written.find(':'))}, signing.session->wallet.get());
  payment.from = signing.uid;
  payment.memo = flags.memo;
  payment.reference = flags.reference;
  payment.fee_max = signing.max_fee;
  if (flags.link_has_expired) ZEF_TRY(require_paid_key(signing, payment));
  if (!signing.by_order && !flags.dry_run) return pay_key(flags, *signing.session, payment);

  wallet::KeyPayments payments(*signing.session->wallet);
  if (signing.by_order && (!payment.memo.empty() || !payment.reference.empty())) {
    // One order opens and funds the account. A memo or a reference would need a transfer as well.
    return invalid_usage(
        "account {0} pays by order file, so a payment to a key cannot have a memo or a reference; open the account "
        "with 'zef wallet open {0} --owner KEY', then pay it",
        signing.uid.text());
  }
  if (flags.dry_run) {
    ZEF_TRY_ASSIGN(const auto& before, signing.session->query("checking the reference", payments.peek(payment)));
    if (before) return print_earlier(flags, *before, /*same=*/true);
  }
  ZEF_TRY_ASSIGN(const auto& quote, signing.session->query("querying the balance", payments.quote(payment)));
  const protocol::Balance amount = std::max<protocol::Balance>(quote.amount, 1);
  if (flags.dry_run)
    return signing.print_quote(
        fmt::format("pays {} to a new account of key {}", flags.currency.format(amount), payment.key.hex()),
        {.balance = quote.balance, .fee = quote.fee, .total = amount + quote.fee});
  const protocol::Amount funding(static_cast<std::uint64_t>(amount));
  return signing.propose({{protocol::OpenAccount{{}, payment.key, funding}}});
}

}  // namespace

Result<void> OperationFlags::replace_names(AccountNames names) {
  if (payments_are_adjacent) payments = with_codes_joined(payments);
  ZEF_TRY(names.check_recipient(recipient));
  for (std::string* text : {&account, &recipient}) ZEF_TRY(names.replace(*text));
  if (pays_key(payments) || std::ranges::any_of(payments, wallet::is_payment_link)) return {};
  if (payments.size() != 2 || payments[0].contains(':')) return names.replace(payments, 1);
  ZEF_TRY(names.check_recipient(payments[0]));
  return names.replace(payments[0]);
}

bool pays_key(const std::vector<std::string>& words) {
  if (words.size() == 2 && words[0].starts_with(key_prefix) && !words[1].contains(':')) return true;
  return std::ranges::any_of(words, [](const std::string& word) {
    return word.starts_with(key_prefix) &&
           (std::ranges::count(word, ':') > 1 ||
            protocol::read_key(word.substr(key_prefix.size())) != std::unexpected(protocol::KeyError::malformed));
  });
}

Result<wallet::KeyPayment> parse_key_payment(const std::vector<std::string>& words, const Currency& currency) {
  const bool apart = words.size() == 2 && !words[1].contains(':');
  const std::string text = apart ? words[0] + ":" + words[1] : words.front();
  const std::size_t colon = text.rfind(':');
  if ((!apart && words.size() > 1) || !text.starts_with(key_prefix) || colon < key_prefix.size())
    return invalid_usage("a payment to a key is written 'key:KEY AMOUNT', and cannot be combined with other payments");
  ZEF_TRY_ASSIGN(const auto& key, parse_key(text.substr(key_prefix.size(), colon - key_prefix.size())));
  wallet::KeyPayment payment{.from = {}, .key = key, .amount = std::nullopt};
  if (const std::string amount = text.substr(colon + 1); amount != "everything")
    ZEF_TRY_SET(payment.amount, parse_amount(amount, currency));
  return payment;
}

// The first attempt shares its round trip with the read of the recipients. A bad recipient is reported before any other
// failure, unless the payment is pending.
static Task<client::Outcome<client::Completed>> pay_if_checked(wallet::Wallet& wallet, Uid from,
                                                               std::vector<client::Payment> payments,
                                                               Concurrent<client::Outcome<void>>& recipients) {
  auto done = co_await wallet.transfer(from, std::move(payments), [&] { return recipients.result(); });
  if (done) co_return done;
  const auto checked = co_await recipients.result();
  if (const auto view = wallet.account(from); checked || (view && view->pending)) co_return done;
  co_return std::unexpected(WalletSession::with_recipient_advice(checked.error()));
}

Exit make_transfer(const OperationFlags& flags) {
  if (!flags.file.empty()) return pay_file(flags);
  if (flags.payments.empty()) return invalid_usage("payments is required: give TO AMOUNT, or --file");
  if (std::ranges::any_of(flags.payments, wallet::is_payment_link)) return pay_link(flags);
  if (pays_key(flags.payments)) return transfer_to_key(flags);
  std::vector<std::string> words = flags.payments;
  const bool everything = words.size() == 2 && words[1] == "everything";
  if (everything) words[1] = flags.currency.format(protocol::Amount(1));  // until the balance is known
  ZEF_TRY_ASSIGN(auto& payments, parse_payments(words, flags.memo, flags.currency));
  const Repeats repeats = [&](const wallet::Unfinished& before) {
    const auto* paid = std::get_if<protocol::Transfer>(&before.request.operation);
    if (paid == nullptr || !flags.reference.empty()) return false;  // a reference identifies its payment
    protocol::Transfer wanted = wallet::transfer_of(payments).value();
    if (everything && before.empties) wanted.payments.front().amount = paid->payments.front().amount;
    return (!everything || before.empties) && client::is_signed_for(before.request.operation, wanted);
  };
  ZEF_TRY_ASSIGN(auto& signing, prepare(flags, repeats));
  if (signing.resumed) return signing.finish(*signing.resumed);
  WalletSession& session = *signing.session;
  const auto pay = [&] {
    wallet::Wallet& wallet = *session.wallet;
    return signing.pay(flags.reference.empty() ? wallet.transfer(signing.uid, payments)
                       : everything ? wallet.transfer_all_once(signing.uid, payments.front(), flags.reference)
                                    : wallet.transfer_once(signing.uid, payments, flags.reference));
  };
  std::vector<Uid> recipients;
  for (const client::Payment& payment : payments)
    if (const auto* account = std::get_if<protocol::Account>(&payment.recipient)) recipients.push_back(account->uid);
  Concurrent checked(session.loop,
                     wallet::check_recipients(*session.wallet, *session.quorum, recipients, flags.new_account));
  if (!flags.reference.empty()) {
    const auto known = session.wallet->find_reference(signing.uid, flags.reference);
    if (known && !*known && !everything)
      if (const auto alone =
              wallet::refuse_unreferenced_twin(*session.wallet, signing.uid, wallet::transfer_of(payments).value());
          !alone)
        return reject(alone.error());
    bool resumes = signing.by_order && !flags.dry_run;
    if (resumes && known && *known) {  // a conflict sends nothing
      ZEF_TRY_ASSIGN(
          const auto& repeated,
          session.query("checking the reference",
                        signing.spending().repeated_by((*known)->request, flags.reference, payments, everything)));
      resumes = !repeated.empty();
    }
    if (resumes) ZEF_TRY(signing.complete_submitted_order());
    const auto found =
        session.run("checking the reference", signing.spending().earlier(flags.reference, payments, everything));
    if (!found && flags.dry_run) return reject(found.error());
    ZEF_TRY(found);
    if (const auto& before = *found) {  // signed already, so there is nothing left to check
      if (flags.dry_run || before->repeated.empty())
        return print_earlier(flags, before->payment.request, !before->repeated.empty(),
                             wallet::is_final(*session.wallet, before->payment));
      payments = before->repeated;
      return pay();
    }
  }
  if (flags.invoice_paid) ZEF_TRY(refuse_outdated_link(signing, payments.front(), *flags.invoice_paid));
  if (flags.link_has_expired) return reject_expired_link();
  if (signing.by_order && payments.size() > client::tagged_payments_max)
    return invalid_usage("a transfer of a shared account carries at most {} payments; split it",
                         client::tagged_payments_max);
  if (session.wallet->is_copy() && payments.size() > client::tagged_payments_max)
    return invalid_usage(
        "this wallet is marked as a copy, so a transfer carries at most {} payments; split it, or see 'zef wallet mark "
        "--help'. If it may be paid already, first run 'zef wallet sync' and 'zef wallet history ACCOUNT --csv'",
        client::tagged_payments_max);
  if (flags.dry_run && !flags.reference.empty() && payments.size() > client::tagged_payments_max)
    print_err("warning: with 256 payments, a dry run does not check whether another copy of this wallet has paid\n");
  if (flags.reference.empty() && !everything && !signing.by_order && !flags.dry_run) {
    ZEF_TRY(check_payments(signing, payments));
    return signing.pay(pay_if_checked(*session.wallet, signing.uid, payments, checked));
  }
  ZEF_TRY(session.check_recipients(checked.result()));
  if (everything) {
    ZEF_TRY_ASSIGN(const auto& all,
                   session.query("querying the balance", signing.spending().everything(payments.front())));
    if (!all.payment)
      return reject(
          {client::FailureKind::insufficient_funds,
           fmt::format("account {} holds {}, which leaves too little to send after the fee of {}", signing.uid.text(),
                       flags.currency.format(all.balance), flags.currency.format(all.fee))});
    payments = {*all.payment};
  }
  ZEF_TRY(check_payments(signing, payments));
  if (!signing.by_order && !flags.dry_run) return pay();
  const protocol::Transfer transfer = wallet::transfer_of(payments).value();
  if (!flags.dry_run) return signing.propose({{transfer}}, everything);
  ZEF_TRY_ASSIGN(const auto& quote, session.query("querying the balance", signing.spending().quote(transfer)));
  signing.note = addresses_line(session.network.id, transfer);
  return signing.print_quote(in_words(transfer, flags.currency), quote);
}

}  // namespace zef::wallet_app
