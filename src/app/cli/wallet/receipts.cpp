// Payments shown to others: a receipt is a file that proves one.
#include <fmt/core.h>

#include "cli/committee_flags.h"
#include "cli/wallet/commands.h"
#include "client/epochs_file.h"
#include "client/foreign_proof.h"
#include "client/receipt.h"
#include "client/tags.h"
#include "files/files.h"
#include "net/http_address.h"
#include "protocol/address.h"
#include "protocol/directory.h"
#include "protocol/testimony.h"
#include "protocol/votes.h"
#include "wallet_app/text.h"
#include "wallet_app/wrong_file.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

constexpr std::size_t receipt_bytes_max = 16 << 20;  // a proof fits into a frame, and so into half of this

struct ReceiptFlags : AccountFlags {
  std::optional<std::uint64_t> number;
  std::filesystem::path file;
  CommitteeFlags committee;  // of verify
};

Exit make_receipt(const ReceiptFlags& flags) {
  const auto id = flags.number ? std::nullopt : protocol::PaymentId::parse(flags.account);
  if (!id && !flags.number)
    return invalid_usage("give a payment's ID, such as pay_3/0_4_0, or the paying account and the operation's number");
  ZEF_TRY_ASSIGN(const auto& uid, parse_account(id ? id->account.text() : flags.account));
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::offline, Keys::locked));
  const protocol::SequenceNumber at = id ? id->sequence_number : protocol::SequenceNumber(*flags.number);
  auto proof = session->wallet->accounts().find_proof(uid, at);
  if (!proof)
    return fail(ErrorKind::not_found, fmt::format("this wallet has no certificate for operation {} of account {}; run "
                                                  "'zef wallet sync', and check the number with 'zef wallet history'",
                                                  at.value(), uid.text()));
  const protocol::Request* request = protocol::vouched_request(*proof, at);
  const auto ids = request != nullptr ? client::payment_ids(*request) : std::vector<protocol::PaymentId>();
  if (id && !contains(ids, *id))
    return fail(
        ErrorKind::not_found,
        fmt::format("operation {} of account {} has no payment {}; check the ID with 'zef wallet history --json'",
                    at.value(), uid.text(), id->text()));
  if (!client::can_write_receipt(session->network, *proof))
    return fail(ErrorKind::not_found,
                fmt::format("the receipt needs epoch {}, which is not saved beside network.json; {}",
                            epoch_of(proof->certificate.value).value(),
                            flags.with_directory().network.empty() ? "specify that file with --network"
                                                                   : "run 'zef wallet sync' to fetch it"));
  const std::string text = client::write_receipt(session->network, std::move(*proof), at);
  if (flags.file.empty()) {
    print_out(text);
    return ExitCode::ok;
  }
  if (path_exists(flags.file))
    return fail(ErrorKind::refused, flags.file.string() + " already exists; choose a new file name");
  ZEF_TRY(files::write_file(flags.file, as_bytes(text)));
  codec::Json json = session->with_addresses({{"ok", true}, {"file", flags.file.string()}, {"account", uid.text()}});
  if (!ids.empty()) json["id"] = id.value_or(ids.front()).text();
  return flags.print(json, fmt::format("{} proves operation {} of account {}; check it with 'zef wallet verify'\n",
                                       flags.file.string(), at.value(), session->address(uid)));
}

// E11 in docs/reference/epoch-rules.md. Without a session, only the known epochs count. With one, the validators execute the
// proof, because a payer may withhold its certificate from them until they no longer trust its signers.
wallet_app::Attempt<> check_signers(WalletSession* session, const protocol::Network& network,
                                    const protocol::Proof& proof) {
  if (session == nullptr) {
    if (protocol::speaks_for_itself(network, network.newest().epoch, proof.certificate)) return {};
    return reject("proves_nothing",
                  "the receipt's signers have left the committee, so only the current validators can confirm it: "
                  "omit --offline");
  }
  if (!session->knows_newest()) return reject({client::FailureKind::unavailable, std::string(committee_is_unknown)});
  const auto heard = session->run("querying the validators", client::execute_receipt(*session->quorum, proof));
  if (heard) return {};
  if (heard.error().kind != client::FailureKind::not_found) return reject(heard.error());
  return reject("proves_nothing", "the receipt is not valid: " + heard.error().message);
}

std::string ids_line(const protocol::Request& request) {
  std::vector<std::string> ids;
  for (const protocol::PaymentId& id : client::payment_ids(request)) ids.push_back(id.text());
  if (ids.empty()) return "";
  return (ids.size() == 1 ? "payment ID: " : "payment IDs: ") + abridged(ids) + "\n";
}

Exit verify(const ReceiptFlags& given) {
  WalletFlags flags = given;
  flags.role = WalletRole::optional;
  if (net::is_http(std::string_view(given.committee.network.native()))) flags.network = given.committee.network;
  ZEF_TRY(flags.find_network());
  flags = flags.with_directory();
  if (!flags.found && flags.genesis.empty()) return invalid_usage("{}", no_network_specified);
  ZEF_TRY(flags.load_genesis());
  ZEF_TRY_ASSIGN(const auto& genesis, flags.read_new_genesis());
  ZEF_TRY_ASSIGN(const auto& content, files::read_file(given.file, receipt_bytes_max));
  std::unique_ptr<WalletSession> session;  // it learns of epochs first: a receipt may bring false ones
  if (!flags.found)
    ZEF_TRY_SET(flags.network, given.committee.network_file(flags.network.parent_path(), flags.genesis));
  const protocol::Network alone(genesis);
  if (!given.committee.offline)
    ZEF_TRY_SET(session, WalletSession::open_newest(flags));
  else if (!flags.found)
    ZEF_TRY(client::read_epochs_file(client::epochs_path(flags.network), alone));
  else if (protocol::Contacts unused; !learn_directory(alone, unused, flags.found->saved.directory))
    return fail(ErrorKind::corrupt, "the wallet's epochs are damaged; restore it from a backup");
  const protocol::Network& network = session ? session->network : alone;
  const auto receipt = naming_wrong_file(given.file, FileKind::receipt,
                                         client::open_receipt(network, as_text(content), client::ReceiptEpochs::learn));
  if (!receipt && receipt.error().kind != ErrorKind::corrupt) return std::unexpected(receipt.error());
  if (!receipt) return reject("proves_nothing", receipt.error().message);
  ZEF_TRY(check_signers(session.get(), network, receipt->proof));
  const protocol::Request& request = receipt->request;
  const std::uint64_t epoch = epoch_of(receipt->proof.certificate.value).value();
  flags.print(json_with({{"ok", true},
                         {"network", alone.id.hex()},
                         {"certified_in_epoch", epoch},
                         {"validators_asked", session != nullptr}},
                        with_addresses(alone.id, certified_json(request))),
              fmt::format("valid: account {} {}; operation {}, signed by a quorum of the validators of network {}\n"
                          "payer's address: {}\n{}{}",
                          request.account.text(), history_row({.request = request}, flags.currency).back(),
                          request.sequence_number.value(), visible(genesis.network_name),
                          protocol::format_address(alone.id, request.account),
                          addresses_line(alone.id, client::without_tag(request)), ids_line(request)));
  return ExitCode::ok;
}

Result<ExitCode> run_verify(const ReceiptFlags& flags) { return conclude(verify(flags), flags); }

}  // namespace

void add_wallet_receipts(Program& program, CLI::App& wallet) {
  auto [made, add] = wallet_commands<ReceiptFlags>(program, wallet);
  CLI::App* make = add("receipt", "Write a receipt that proves a sent or received payment", make_receipt);
  make->add_option("account", made.account, "Payment ID, or the paying account (address, ID or name)")->required();
  make->add_option("number", made.number,
                   "After an account: the sequence number of its operation, as shown by 'zef wallet history'");
  make->add_option("--out", made.file, "Receipt file to create. Default: stdout");

  auto [check, checked] = add_command(
      program, wallet, "verify", "Verify a receipt, and make sure that it is executed. Needs no wallet", run_verify);
  check.add_option("file", checked.file, "Receipt file to verify")->required();
  check.add_option("--genesis", checked.genesis, "Genesis file of the network");
  checked.committee.add_to(check);
  check.get_option("--network")
      ->description(
          "URL of any validator's gateway. With --genesis: the file with the validators' addresses, by default "
          "network.json beside the genesis file");
  check.add_option("--id", checked.id, network_id_help);
  check.add_option("--wallet", checked.wallet,
                   "Wallet that remembers the network. Default: wallet.sqlite in the current directory");
  check.add_option("--dir", checked.dir, "Directory of a local network, in place of --genesis and --network");
  add_json_flag(check, checked.json);
}

}  // namespace zef::cli
