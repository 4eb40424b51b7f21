#include "wallet_app/session.h"

#include <fmt/core.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <iostream>

#include "client/epochs_file.h"
#include "client/genesis_file.h"
#include "client/quorum/survey.h"
#include "protocol/address.h"
#include "wallet/file/saved_network.h"
#include "wallet_app/text.h"
#include "wallet_app/wrong_file.h"

namespace zef::wallet_app {

using namespace terminal;

namespace fs = std::filesystem;

void WalletFlags::add_to(CLI::App& app) {
  app.add_option(
      "--dir", dir,
      "Directory of a local network, which supplies the wallet, genesis, addresses and passphrase. Default: $ZEF_DIR");
  app.add_option("--wallet", wallet, "Wallet file (SQLite). Default: wallet.sqlite in the current directory");
  app.add_option("--genesis", genesis, "Genesis file of the network, in place of a URL and an ID");
  app.add_option(
      "--network", network,
      "URL of any validator's gateway, which the wallet remembers with its network. With --genesis: the file "
      "with the validators' addresses (network.json)");
  app.add_option("--id", id, network_id_help);
  passphrase.add_to(app);
  add_json_flag(app, json);
}

WalletFlags WalletFlags::with_directory() const {
  WalletFlags all = *this;
  const char* usual = std::getenv("ZEF_DIR");  // NOLINT(concurrency-mt-unsafe)
  // The passphrase and the files of a local network must not be mixed with those of another network.
  const bool none_named = dir.empty() && genesis.empty() && network.empty() && !found;
  const fs::path directory = none_named && usual != nullptr ? usual : dir;
  if (!directory.empty()) {
    if (all.wallet.empty()) all.wallet = directory / "wallet.sqlite";
    if (all.genesis.empty())
      all.genesis = directory / (path_exists(directory / "genesis.bcs") ? "genesis.bcs" : "genesis.json");
    if (all.network.empty()) all.network = directory / "network.json";
    if (all.passphrase.file.empty() && all.passphrase.descriptor < 0 && path_exists(directory / "passphrase"))
      all.passphrase.file = directory / "passphrase";
  }
  return all;
}

Result<WalletFlags> WalletFlags::complete(Reach reach) const {
  WalletFlags all = *this;
  ZEF_TRY(all.find_network());
  all = all.with_directory();
  if (all.wallet.empty())
    return invalid_usage(
        "no wallet specified, and there is no wallet.sqlite here; name one with --wallet, create one with 'zef wallet "
        "create --network URL --id ID', or use --dir (or ZEF_DIR) for a local network");
  if (all.found) return all;
  if (all.genesis.empty() && all.network.empty()) {
    if (role == WalletRole::created) return invalid_usage("{}", no_network_specified);
    ZEF_TRY(wallet::read_saved_network(all.wallet));
    return invalid_usage(
        "the wallet {} remembers no network; add --network with a gateway's URL once, or name the network with both "
        "--genesis and --network, or a local network with --dir (or ZEF_DIR)",
        all.wallet.string());
  }
  if (all.genesis.empty() || (all.network.empty() && reach == Reach::online))
    return invalid_usage(
        "{} is missing; give --network a gateway's URL, or name the network's files with both --genesis and --network, "
        "or "
        "a local network with --dir (or ZEF_DIR) instead",
        all.genesis.empty() ? "--genesis" : "--network");
  return all;
}

Result<protocol::Genesis> WalletFlags::read_genesis() const {
  if (loaded) return *loaded;
  if (found) return found->genesis;
  const fs::path path = with_directory().genesis;
  return naming_wrong_file(path, FileKind::genesis, client::read_known_genesis(path));
}

Result<protocol::Genesis> WalletFlags::read_new_genesis() const {
  ZEF_TRY_ASSIGN(auto& read, read_genesis());
  if (const auto good = protocol::check_genesis(read); !good)
    return invalid_usage("{} is not a valid genesis file: {}; use the file that this network was created with",
                         with_directory().genesis.string(), good.error());
  return std::move(read);
}

Result<void> WalletFlags::load_genesis() {
  ZEF_TRY(find_network());
  if (!found && with_directory().genesis.empty()) return {};
  ZEF_TRY_ASSIGN(auto& read, read_genesis());
  currency = Currency::of_network(read.network_name);
  loaded = std::make_shared<const protocol::Genesis>(std::move(read));
  return {};
}

Result<crypto::Passphrase> WalletFlags::read_passphrase() const {
  if (passphrase.file.empty() && passphrase.descriptor < 0 && !wallet::Wallet::has_passphrase(wallet))
    return crypto::Passphrase(crypto::SecretBytes(1));  // such a wallet accepts any
  return passphrase.read("Wallet passphrase: ");
}

wallet::WalletUse wait_for_wallet(std::chrono::seconds most) {
  return {.wait_max = most, .on_wait = [most](const Error& in_use) {
            print_err("{}; waiting up to {} s\n", in_use.message.substr(0, in_use.message.rfind(';')), most.count());
          }};
}

namespace {

// The requests that this process has completed on the way.
std::vector<protocol::Request>& finished_requests() {
  static std::vector<protocol::Request> requests;
  return requests;
}

void print_finished(const Currency& currency, const protocol::Request& request) {
  if (std::ranges::count(finished_requests(), request) > 0) return;
  finished_requests().push_back(request);
  print_err("completed an earlier order: account {} {}; operation {}\n", request.account.text(),
            in_words(request.operation, currency), grouped(request.sequence_number.value()));
}

}  // namespace

bool has_completed_earlier_orders() { return !finished_requests().empty(); }

void print_result(codec::Json result, const Currency& currency) {
  for (const protocol::Request& request : finished_requests()) {
    const codec::Json other = request_json(request);
    const auto is_same = [&](const char* key) { return result.value(key, codec::Json()) == other.at(key); };
    if (!is_same("account") || !is_same("sequence_number")) result["also_completed"].push_back(other);
  }
  currency.add_displays(result);
  print_json(result);
}

ExitCode WalletFlags::print(const codec::Json& object, std::string_view text) const {
  json ? print_result(object, currency) : print_out(text);
  return ExitCode::ok;
}

std::unexpected<Rejection> reject(std::string_view error, const std::string& message, ExitCode status,
                                  const codec::Json& more) {
  return std::unexpected(
      Rejection{status, json_with({{"ok", false}, {"error", error}, {"message", message}}, more), message});
}

std::unexpected<Rejection> reject(const client::Failure& failure, const std::string& suffix) {
  return reject(client::to_string(failure.kind), failure.message + suffix, exit_code_for(failure.kind));
}

Result<ExitCode> conclude(const Exit& exit, const WalletFlags& flags) {
  if (exit) return *exit;
  if (const auto* error = std::get_if<Error>(&exit.error())) return std::unexpected(*error);
  std::optional<client::Failure> failure;
  if (const auto* given = std::get_if<client::Failure>(&exit.error())) failure = in_currency(*given, flags.currency);
  const Rejection rejection = failure ? reject(*failure).error() : std::get<Rejection>(exit.error());
  if (flags.json) print_result(rejection.object, flags.currency);
  print_err("zef: {}\n", failure ? in_words(*failure) : rejection.words);
  return rejection.status;
}

ExitCode report_unsigned(const client::Failure& failure, bool json) {
  return *conclude(reject(failure), {.json = json});
}

Result<std::unique_ptr<WalletSession>> WalletSession::make(const WalletFlags& flags) {
  ZEF_TRY_ASSIGN(auto& genesis, flags.read_genesis());
  std::unique_ptr<WalletSession> session(new WalletSession(std::move(genesis)));
  if (flags.found) ZEF_TRY(session->recall(flags.found->saved));
  session->follows_directory_ = flags.found != nullptr;
  return session;
}

Result<std::unique_ptr<WalletSession>> WalletSession::open(const WalletFlags& given, Reach reach, Keys keys,
                                                           client::SigningPolicy signing) {
  ZEF_TRY_ASSIGN(const auto& flags, given.complete(reach));
  ZEF_TRY_ASSIGN(auto& session, make(flags));
  if (!flags.network.empty()) ZEF_TRY(client::read_epochs_file(client::epochs_path(flags.network), session->network));
  // A command that writes waits for any process that has the wallet open, even one that is itself waiting.
  wallet::WalletUse use = keys == Keys::locked ? wallet::WalletUse{.only_look = true} : wait_for_wallet();
  use.signing = std::move(signing);
  use.signing.on_finished = std::bind_front(print_finished, session->currency);
  ZEF_TRY_SET(session->wallet, wallet::Wallet::open(flags.wallet, session->loop, session->network, use));
  if (keys == Keys::unlocked) {
    ZEF_TRY_ASSIGN(const auto& passphrase, flags.read_passphrase());
    ZEF_TRY(session->unlock(passphrase));
  }
  if (reach == Reach::online) {
    ZEF_TRY(session->connect(flags.network));
    session->wallet->connect(*session->quorum);
  }
  if (keys == Keys::unlocked) session->report_interruption(flags.json);
  return std::move(session);
}

// What is signed is on disk before it is sent, so the process may end at any moment; its user has to know.
void WalletSession::report_interruption(bool json) {
  loop.on_signals({SIGINT, SIGTERM, SIGHUP}, [this, json](int signal) {
    std::string signed_now;
    for (const auto& account : wallet->accounts().all().value_or(std::vector<wallet::AccountView>()))
      if (account.pending && !account.locked_into)
        signed_now += fmt::format("{}account {} {}", signed_now.empty() ? "" : "; ", account.uid.text(),
                                  in_words(account.pending->operation, currency));
    const std::string message =
        signed_now.empty()
            ? "interrupted; no signed operation is unfinished"
            : "interrupted after signing; 'zef wallet sync' or the account's next operation will complete it: " +
                  signed_now;
    if (json) print_result({{"ok", false}, {"error", "interrupted"}, {"message", message}}, currency);
    print_err("\nzef: {}\n", message);
    ::_exit(128 + signal);
  });
}

void WalletSession::name_unfit_validators(client::Failure& failure) {
  if (failure.kind != client::FailureKind::unavailable || !quorum) return;
  std::vector<net::Address> addresses;
  for (std::size_t i = 0; i < quorum->size(); ++i) addresses.push_back(quorum->validator(i).address());
  client::Survey survey(loop, *transport, quorum->network(), addresses);
  const client::CommitteeStatus seen = net::run_flow(loop, survey.probe(std::chrono::seconds(1)));
  for (const client::ValidatorStatus& one : seen.validators)
    if (one.responds() && !one.votes())
      failure.message += fmt::format("; {} does not vote ({})", visible(one.name), visible(one.unfit));
  if (follows_directory_ && std::ranges::none_of(seen.validators, &client::ValidatorStatus::responds))
    failure.message += "; if the validators were replaced, add --network with a current gateway's URL once";
}

Result<std::unique_ptr<WalletSession>> WalletSession::open_network(const WalletFlags& given) {
  const WalletFlags flags = given.with_directory();
  if (!flags.found && (flags.genesis.empty() || flags.network.empty()))
    return invalid_usage("no network specified; use --dir for a local network, or --genesis and --network");
  ZEF_TRY_ASSIGN(auto& session, make(flags));
  ZEF_TRY(session->connect(flags.network));
  return std::move(session);
}

Result<std::unique_ptr<WalletSession>> WalletSession::open_newest(const WalletFlags& flags) {
  auto session = open_network(flags);
  if (session) (*session)->learn_epochs();
  return session;
}

std::string WalletSession::address(const protocol::Uid& account) const {
  return protocol::format_address(network.id, account);
}

codec::Json WalletSession::with_addresses(codec::Json object) const {
  return wallet_app::with_addresses(network.id, std::move(object));
}

void WalletSession::learn_epochs() { knows_newest_ = run("querying epochs", quorum->confirm_committee()); }

void WalletSession::update_other_validators() {
  static_cast<void>(run("updating the remaining validators",
                        quorum->finish_background(std::chrono::seconds(1), client::Stragglers::optional)));
}

Attempt<> confirm(std::string_view question, std::string_view action) {
  if (::isatty(STDIN_FILENO) == 0)
    return invalid_usage("cannot ask for confirmation without a terminal; pass --yes to {}", action);
  print_err("{} [y/N] ", question);
  std::string answer;
  std::getline(std::cin, answer);
  if (answer == "y" || answer == "Y" || answer == "yes") return {};
  return reject("declined", "nothing was signed");
}

bool is_interactive(const WalletFlags& flags) {
  return !flags.json && ::isatty(STDIN_FILENO) != 0 && ::isatty(STDERR_FILENO) != 0;
}

void warn_of_unsaved_keys(wallet::Wallet& wallet) {
  const auto count = wallet.keys().unsaved_keys();
  if (!count || *count == 0) return;
  print_err("a new backup is needed: no recovery phrase covers {} of this wallet; run 'zef wallet backup FILE'\n",
            *count == 1 ? "a key" : grouped(*count) + " keys");
}

void warn_of_undiscovered(const wallet::Discovery& discovery) {
  if (discovery.coverage == client::Coverage::partial)
    print_err(
        "too few validators responded to the search for accounts, so some may be missing; run 'zef wallet sync' "
        "later\n");
  if (discovery.left_out > 0)
    print_err(
        "not added: {} that cannot pay a fee; any account holder can open such accounts for a key. "
        "'zef wallet sync --all' adds them\n",
        counted(discovery.left_out, "further account"));
  if (discovery.truncated)
    print_err(
        "a key of this wallet owns very many accounts, and only the richest were examined; 'zef wallet sync --all' "
        "examines more\n");
}

codec::Json discovery_json(const wallet::Discovery& discovery) {
  return {{"search", discovery.coverage == client::Coverage::complete ? "complete" : "partial"},
          {"left_out", discovery.left_out},
          {"truncated", discovery.truncated}};
}

}  // namespace zef::wallet_app
