// `zef wallet cheque ...`. A link is a secret: it is printed on stdout by `write` and `list --links`, and nowhere else.
// The wallet records a link as delivered, and a claim as reported, only once the output has been written.
#include <fmt/core.h>
#include <unistd.h>

#include "cli/wallet/commands.h"
#include "codec/text.h"
#include "crypto/secret_text.h"
#include "files/files.h"
#include "wallet/cheques/cheques.h"
#include "wallet_app/amounts.h"
#include "wallet_app/signing.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

using protocol::Uid;
using wallet::ChequeEnd;
using wallet::ChequeState;

struct NewChequeFlags : OperationFlags {
  std::string amount;
  std::string url;
};

struct ChequeFlags : AccountFlags {
  std::string url;
  std::string link;  // for cancel: or the cheque's ID or address
  std::filesystem::path file;
  std::string label;
  bool links = false;
  bool offline = false;
};

codec::Json cheque_json(const WalletSession& session, const Uid& cheque, protocol::Amount amount) {
  codec::Json json = {{"cheque", cheque.text()}, {"address", session.address(cheque)}};
  put_amount(json, "amount", amount);
  return json;
}

// ---- write

Exit write_cheque(const NewChequeFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& from, parse_account(flags.account));
  ZEF_TRY_ASSIGN(const auto& amount, parse_amount(flags.amount, flags.currency));
  if (amount.value() == 0) return invalid_usage("a cheque of 0 is not allowed; the amount must be at least 1");
  ZEF_TRY(attributed_to("--url", wallet::check_link_base(flags.url)));
  ZEF_TRY_ASSIGN(const auto& signing, SigningAccount::open(flags));
  const auto& session = signing.session;
  ZEF_TRY_ASSIGN(const auto& view, session->wallet->accounts().view(from));
  const std::string unsupported = fmt::format(
      "such an account cannot write a cheque, which this wallet alone would control. Pay a key with 'zef wallet "
      "transfer {} key:KEY AMOUNT --out FILE'",
      from.text());
  ZEF_TRY(needs_order(*session, from, {.out = {}, .unsupported = unsupported}, flags.dry_run));
  wallet::Cheques cheques(*session->wallet);
  if (flags.dry_run) {
    ZEF_TRY_ASSIGN(const auto& quote, session->query("querying the balance", cheques.quote(from, amount)));
    return signing.print_quote(
        fmt::format("writes a cheque of {}, plus {} for claiming it", flags.currency.format(amount),
                    flags.currency.format(quote.claim_fee)),
        {.balance = quote.balance, .fee = quote.fee, .total = amount.value() + quote.claim_fee + quote.fee});
  }
  if (view.pending && !view.locked_into)
    print_err("account {} has an unfinished operation ({}), which comes first\n", from.text(),
              in_words(view.pending->operation, flags.currency));

  ZEF_TRY_ASSIGN(const auto& written, session->run("writing the cheque", cheques.write(from, amount)));
  const Uid& cheque = written.link.cheque;
  const protocol::Amount funding = std::get<protocol::OpenAccount>(written.request.operation).funding;
  const protocol::Amount claim_fee(funding.value() - written.amount.value());
  const std::string link = wallet::format_cheque_link(session->network.id, written.link, flags.url);
  codec::Json json = json_with({{"ok", true}, {"from", from.text()}, {"link", link}, {"resumed", written.resumed}},
                               cheque_json(*session, cheque, written.amount));
  put_amount(json, "fee", written.fee);
  put_amount(json, "claim_fee", claim_fee);
  if (!flags.json)
    print_err(
        "{}: account {} writes cheque {} of {}; fee {}, plus {} for claiming it.\n"
        "Anyone who has this link can claim the cheque, until you run 'zef wallet cheque cancel {}':\n",
        written.resumed ? "resumed an interrupted command" : "done", from.text(), session->address(cheque),
        flags.currency.format(written.amount), flags.currency.format(written.fee), flags.currency.format(claim_fee),
        cheque.text());
  flags.print(json, link + "\n");
  ZEF_TRY(check_output());
  ZEF_TRY(cheques.delivered(cheque));
  session->update_other_validators();
  return ExitCode::ok;
}

// ---- claim, cancel

Result<std::string> link_text(const ChequeFlags& flags) {
  if (!flags.file.empty()) {
    constexpr std::size_t file_bytes_max = 4 * wallet::cheque_text_bytes_max;  // in any encoding
    ZEF_TRY_ASSIGN(const auto& content, files::read_file(flags.file, file_bytes_max));
    auto text = codec::plain_text(as_text(content));
    if (!text) return invalid_usage("{}: {}", flags.file.string(), text.error());
    return std::move(*text);
  }
  if (!flags.link.empty() && flags.link != "-") return flags.link;
  ZEF_TRY_ASSIGN(const auto& secret, ::isatty(STDIN_FILENO) != 0 ? crypto::secret_text_from_prompt("Cheque link: ", 1)
                                                                 : crypto::secret_text_from_descriptor(STDIN_FILENO));
  if (secret.size() == 0)
    return invalid_usage("no cheque link was given; pass it on stdin, with --file, or as an argument in quotes");
  return std::string(as_text(secret.view()));
}

// A failure that may leave a signed order behind, which the same command or a sync completes.
Exit reject_ending(client::Failure failure) {
  if (failure.kind == client::FailureKind::unavailable)
    failure.message += "; the result is not known, so repeat the command when the network responds";
  return reject(failure);
}

std::string spent_text(const ChequeEnd& end, const Currency& currency) {
  return fmt::format("cheque {} is spent: a holder of its link used it for another operation ({})",
                     end.request.account.text(), in_words(end.request.operation, currency));
}

Exit print_ending(const ChequeFlags& flags, WalletSession& session, const ChequeEnd& end, codec::Json json,
                  const std::string& text) {
  const Uid& cheque = end.request.account;
  json = json_with(json_with({{"ok", true}}, cheque_json(session, cheque, end.amount)), json);
  put_amount(json, "fee", end.fee);
  flags.print(json, text);
  ZEF_TRY(check_output());
  ZEF_TRY(wallet::Cheques(*session.wallet).acknowledge(cheque));
  warn_of_unsaved_keys(*session.wallet);
  session.update_other_validators();
  return ExitCode::ok;
}

Exit claim_cheque(const ChequeFlags& flags) {
  // The passphrase is read first, as it may be the first line of stdin.
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::online, Keys::unlocked));
  ZEF_TRY_ASSIGN(const auto& text, link_text(flags));
  ZEF_TRY_ASSIGN(auto& link, wallet::parse_cheque_link(session->network.id, text));
  const Uid cheque = link.cheque;
  if (const auto safe = session->run("checking the wallet's phrase", session->wallet->accounts().confirm_phrase());
      !safe)
    return reject(safe.error());
  wallet::Cheques cheques(*session->wallet);
  const auto end = session->run("claiming the cheque", cheques.claim(std::move(link), flags.label));
  if (!end) return reject_ending(end.error());
  if (end->kind == ChequeEnd::Kind::ours && end->is_new)
    return print_ending(flags, *session, *end, {{"account", cheque.text()}},
                        fmt::format("done: claimed {}. The payment is final.\naddress of the new account: {}\n",
                                    flags.currency.format(end->amount), session->address(cheque)));
  session->update_other_validators();
  if (end->kind == ChequeEnd::Kind::refunded)
    return reject("cancelled",
                  fmt::format("cheque {} was cancelled by its writer; nothing was received", cheque.text()));
  if (end->kind == ChequeEnd::Kind::spent)
    return reject("spent", fmt::format("{}; nothing was received", spent_text(*end, flags.currency)));
  if (end->kind == ChequeEnd::Kind::taken)
    return reject(
        "claimed",
        fmt::format("cheque {} was already claimed by another wallet, or cancelled by its writer; nothing was received",
                    cheque.text()));
  return reject(
      "already_claimed",
      fmt::format("cheque {} was already claimed by this wallet or a copy of it, and is its account {}; nothing more "
                  "was received",
                  cheque.text(), session->address(cheque)));
}

Result<Uid> cheque_to_cancel(const ChequeFlags& flags, const protocol::NetworkId& network) {
  if (flags.link.contains('=') || wallet::without_link_keys(flags.link) != flags.link) {
    ZEF_TRY_ASSIGN(auto& link, wallet::parse_cheque_link(network, flags.link));
    return std::move(link.cheque);
  }
  std::string text = flags.link;
  ZEF_TRY(AccountNames(flags).replace(text));
  return parse_account(text);
}

Exit cancel_cheque(const ChequeFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::online, Keys::unlocked));
  ZEF_TRY_ASSIGN(const auto& cheque, cheque_to_cancel(flags, session->network.id));
  wallet::Cheques cheques(*session->wallet);
  auto end = session->run("cancelling the cheque", cheques.cancel(cheque));
  if (!end && end.error().kind == client::FailureKind::not_found)
    end.error().message += "; 'zef wallet cheque list' shows the cheques of this wallet";
  if (!end) return reject_ending(end.error());
  const bool late = end->request.sequence_number > protocol::SequenceNumber(0);
  if (end->kind == ChequeEnd::Kind::taken)
    return reject("claimed",
                  late ? fmt::format("a holder of its link has taken what was left in cheque {}", cheque.text())
                       : fmt::format("cheque {} was already claimed, so it cannot be cancelled", cheque.text()));
  const std::string more = end->leftover > 0 ? fmt::format("It still holds {}; repeat the command to recover that",
                                                           flags.currency.format(end->leftover))
                                             : "Nothing is left to recover";
  if (end->kind == ChequeEnd::Kind::spent)
    return reject("spent", fmt::format("{}. {}", spent_text(*end, flags.currency), more));
  const bool refunded = end->returned_to.has_value();
  const Uid holder = end->returned_to.value_or(cheque);
  const std::string amount = flags.currency.format(end->amount);
  std::string text =
      fmt::format("{}: {} cheque {}; {}, fee {}. It can no longer be claimed.\n",
                  end->is_new ? "done" : "already done, not repeated",
                  late ? "recovered what was left in" : "cancelled", cheque.text(),
                  refunded ? fmt::format("{} went back to account {}", amount, holder.text())
                           : fmt::format("it became an account of this wallet with a balance of {}", amount),
                  flags.currency.format(end->fee));
  if (end->kind == ChequeEnd::Kind::refunded)
    text += end->leftover > 0 ? more + ".\n"
                              : "Do not pay into it: its link could take that money, until you repeat this command.\n";
  return print_ending(
      flags, *session, *end,
      {{"returned_to", holder.text()}, {"repeated", !end->is_new}, {"leftover", codec::to_decimal(end->leftover)}},
      text);
}

// ---- list

Exit print_cheques(const ChequeFlags& flags, WalletSession& session, const std::vector<wallet::Cheque>& all) {
  wallet::Cheques cheques(*session.wallet);
  TextTable table({{"cheque"}, {"amount", true}, {"state"}, {"recorded (UTC)"}, {"address"}});
  codec::Json items = codec::Json::array();
  std::string notes;
  std::string links;
  std::vector<Uid> shown;
  protocol::Balance open_total = 0;
  std::size_t open_count = 0;
  for (const wallet::Cheque& one : all) {
    const std::string state(wallet::to_string(one.state));
    table.add(
        {one.uid.text(), flags.currency.format(one.amount), state, time_text(one.at_ms), session.address(one.uid)});
    codec::Json& json = items.emplace_back(cheque_json(session, one.uid, one.amount));
    json.update({{"from", one.uid.parent().value().text()}, {"state", state}, {"at_ms", one.at_ms}});
    if (!flags.offline) json["leftover"] = codec::to_decimal(one.leftover);
    if (one.leftover > 0)
      notes += fmt::format("{0} cheque {1} holds {2}; recover it with 'zef wallet cheque cancel {1}'\n", state,
                           one.uid.text(), flags.currency.format(one.leftover));
    if (one.state != ChequeState::open) continue;
    ++open_count;
    open_total += one.amount.value();
    if (!flags.links) continue;
    const auto link = cheques.link_of(one.uid, one.owner);
    if (!link) return reject(link.error());
    const std::string text = wallet::format_cheque_link(session.network.id, *link, flags.url);
    json["link"] = text;
    links += text + "\n";
    shown.push_back(one.uid);
  }
  flags.print(
      {{"ok", true}, {"offline", flags.offline}, {"open_total", codec::to_decimal(open_total)}, {"cheques", items}},
      fmt::format("{}\n{}, total {}, {}\n{}", table.text(), counted(open_count, "open cheque"),
                  flags.currency.format(open_total),
                  flags.offline ? "as last recorded in this wallet" : "confirmed by a quorum of validators",
                  notes + links));
  if (flags.links) ZEF_TRY(check_output());
  for (const Uid& cheque : shown) ZEF_TRY(cheques.delivered(cheque));
  return ExitCode::ok;
}

Exit list_cheques(const ChequeFlags& flags) {
  ZEF_TRY(attributed_to("--url", wallet::check_link_base(flags.url)));
  ZEF_TRY_ASSIGN(const auto& writers, parse_account_list(flags.accounts));
  ZEF_TRY_ASSIGN(const auto& session, flags.offline ? WalletSession::open(flags, Reach::offline, Keys::locked)
                                                    : WalletSession::open(flags, Reach::online, Keys::unlocked));
  wallet::Cheques cheques(*session->wallet);
  if (flags.offline) {
    ZEF_TRY_ASSIGN(const auto& known, cheques.known());
    return print_cheques(flags, *session, known);
  }
  ZEF_TRY(cheques.add_writers(writers));
  auto found = session->run("searching for cheques", cheques.refresh());
  if (found) return print_cheques(flags, *session, *found);
  if (found.error().kind == client::FailureKind::unavailable)
    found.error().message += "; check that the network is running, or use --offline";
  return reject(found.error());
}

}  // namespace

void add_wallet_cheques(Program& program, CLI::App& wallet) {
  CLI::App& group =
      add_group(wallet, "cheque", "Pay with a link that needs no account, and is refundable until claimed");
  auto [fresh, add_write] = wallet_commands<NewChequeFlags>(program, group);
  const char* url_help = "URL of the web wallet that links open. Default: none, so a link is only the part from '#' on";
  CLI::App* app = add_write(
      "write", "Write a cheque and print its secret link. Repeating an interrupted run resumes it", write_cheque);
  app->add_option("from", fresh.account, "Paying account (address, ID or name), which also pays the fee for claiming")
      ->required();
  app->add_option("amount", fresh.amount,
                  "Amount that the recipient gets, in the smallest unit or with the currency's code")
      ->required();
  app->add_option("--url", fresh.url, url_help);
  app->add_flag("--dry-run", fresh.dry_run, "Show the fees and check the balance without signing. Needs no passphrase");
  add_nonempty(
      *app, "--max-fee", fresh.max_fee,
      "Refuse to sign if the fee for writing the cheque exceeds this amount. 0: only a free cheque. Default: no limit");

  auto [flags, add] = wallet_commands<ChequeFlags>(program, group);
  app = add("claim", "Claim a cheque, which becomes an account of this wallet", claim_cheque);
  auto* link = app->add_option("link", flags.link,
                               "Link of the cheque, in quotes. Other users of this machine can see arguments. Default, "
                               "or with '-': read the link from stdin or a prompt");
  app->add_option("--file", flags.file, "File that contains the link")->excludes(link);
  app->add_option("--label", flags.label, "Name for the new account in this wallet");

  app = add("cancel", "Take back the money of a cheque that is not claimed yet. Safe to repeat", cancel_cheque);
  app->add_option("cheque", flags.link, "ID, address or link of a cheque that this wallet's phrase wrote")->required();

  app = add("list",
            "List the wallet's cheques and their states. Includes the cheques that other copies of the wallet wrote",
            list_cheques);
  auto* offline = app->add_flag("--offline", flags.offline,
                                "List the states last recorded in the wallet. Needs no validators and no passphrase");
  auto* links =
      app->add_flag("--links", flags.links, "Also print the secret link of each open cheque")->excludes(offline);
  app->add_option("--url", flags.url, url_help)->needs(links);
  app->add_option("--from", flags.accounts,
                  "Also search the history of this account, such as a closed one that the wallet lacks")
      ->allow_extra_args(false)
      ->excludes(offline);
}

}  // namespace zef::cli
