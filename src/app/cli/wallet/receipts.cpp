// Payments shown to others: a receipt is a file that proves one, and anybody checks it without a network.
#include <fmt/core.h>

#include "cli/wallet/account_names.h"
#include "cli/wallet/commands.h"
#include "cli/wallet/session.h"
#include "cli/wallet/text.h"
#include "client/genesis_file.h"
#include "client/receipt.h"
#include "files/files.h"
#include "protocol/votes.h"

namespace zef::cli {

using namespace terminal;

namespace {

constexpr std::size_t receipt_bytes_max = 64 << 20;

struct ReceiptFlags : WalletFlags {
  std::string account;
  std::uint64_t number = 0;
  std::filesystem::path file;
};

Result<ExitCode> make_receipt(const ReceiptFlags& flags) {
  std::string account = flags.account;
  ZEF_TRY(AccountNames(flags).replace(account));
  ZEF_TRY_ASSIGN(const auto& uid, parse_account(account));
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::offline, Keys::locked));
  const protocol::SequenceNumber at(flags.number);
  auto proof = session->wallet->find_proof(uid, at);
  if (!proof)
    return fail(
        ErrorKind::not_found,
        fmt::format("this wallet has no certificate of operation {} of account {}: see 'zef wallet history' for "
                    "the number, and run 'zef wallet sync' first",
                    flags.number, uid.text()));
  const std::string text = client::write_receipt(session->network, std::move(*proof), at);
  if (flags.file.empty()) {
    print_out(text);
    return ExitCode::ok;
  }
  std::error_code ignored;
  if (std::filesystem::exists(flags.file, ignored))
    return fail(ErrorKind::refused, flags.file.string() + " is there already: name a new file");
  ZEF_TRY(files::write_file(flags.file, as_bytes(text)));
  if (flags.json)
    print_json({{"ok", true}, {"file", flags.file.string()}});
  else
    print_out(fmt::format("{} proves operation {} of account {}; 'zef wallet verify' checks it\n", flags.file.string(),
                          flags.number, uid.text()));
  return ExitCode::ok;
}

// "pays 1,000 to account 1, memo "rent""
std::string shown(const protocol::Request& request) {
  wallet::HistoryEntry entry;
  entry.request = request;
  return history_row(entry).back();
}

ExitCode proves_nothing(const std::string& why, bool json) {
  if (json) print_json({{"ok", false}, {"error", "proves_nothing"}, {"message", why}});
  print_err(fmt::format("zef: {}\n", why));
  return ExitCode::failed;
}

Result<ExitCode> verify(const ReceiptFlags& given) {
  const WalletFlags flags = given.with_folder();
  if (flags.genesis.empty())
    return fail(ErrorKind::invalid_input, "name the network's genesis file with --genesis, or --dir");
  ZEF_TRY_ASSIGN(const auto& genesis, client::read_genesis(flags.genesis));
  ZEF_TRY_ASSIGN(const auto& content, files::read_file(given.file, receipt_bytes_max));
  std::unique_ptr<WalletSession> session;  // it learns of epochs first: a receipt may bring false ones
  if (std::error_code ignored; !given.network.empty() || std::filesystem::exists(flags.network, ignored)) {
    ZEF_TRY_ASSIGN(auto& opened, WalletSession::open_newest(flags));
    session = std::move(opened);
  }
  const protocol::Network alone(genesis);
  const auto receipt = client::open_receipt(session ? session->network : alone, as_text(content));
  if (!receipt && receipt.error().kind != ErrorKind::corrupt) return std::unexpected(receipt.error());
  if (!receipt) return proves_nothing(receipt.error().message, flags.json);
  const bool asks = session && session->knows_newest();  // E11 in docs/epochs.md
  if (!asks && !given.network.empty())
    return report_unsigned({.kind = client::FailureKind::unavailable,
                            .message = "too few validators say who is in the committee today: try again",
                            .refusal = {}},
                           flags.json);
  if (asks) {
    const auto heard = session->run("asking the validators", session->quorum->bear_out(receipt->proof));
    if (!heard && heard.error().kind != client::FailureKind::not_found)
      return report_unsigned(heard.error(), flags.json);
    if (!heard) return proves_nothing("this receipt proves nothing: " + heard.error().message, flags.json);
  }
  const protocol::Request& request = receipt->request;
  const std::uint64_t epoch = epoch_of(receipt->proof.certificate.value).value();
  if (flags.json) {
    codec::Json json = {
        {"ok", true}, {"network", alone.id.hex()}, {"certified_in_epoch", epoch}, {"validators_asked", asks}};
    json.update(request_json(request));
    print_json(json);
    return ExitCode::ok;
  }
  print_out(fmt::format("true: account {} {}; operation {}, signed by a quorum of the validators of network {}\n",
                        request.account.text(), shown(request), request.sequence_number.value(),
                        visible(genesis.network_name)));
  if (!asks)
    print_err(fmt::format(
        "those are the validators of epoch {}; if some may have left since, ask today's with --network\n", epoch));
  return ExitCode::ok;
}

}  // namespace

void add_wallet_receipts(Program& program, CLI::App& wallet) {
  const auto made = std::make_shared<ReceiptFlags>();
  CLI::App& make = add_command(program, wallet, "receipt", "Writes a file that proves a payment, made or received",
                               [made] { return make_receipt(*made); });
  made->add_to(make);
  make.add_option("account", made->account, "Who paid")->required();
  make.add_option("number", made->number, "By which of its operations, as in the history")->required();
  make.add_option("--out", made->file, "The new file; without this it goes to stdout");

  const auto checked = std::make_shared<ReceiptFlags>();
  CLI::App& check =
      add_command(program, wallet, "verify", "Checks a receipt; that needs neither a network nor a wallet",
                  [checked] { return verify(*checked); });
  check.add_option("file", checked->file, "The receipt")->required();
  check.add_option("--genesis", checked->genesis, "The network's genesis file");
  check.add_option("--network", checked->network,
                   "network.json: if the signers have left, today's validators are asked");
  check.add_option("--dir", checked->dir, "The folder of a local network, in place of --genesis and --network");
  add_json_flag(check, checked->json);
}

}  // namespace zef::cli
