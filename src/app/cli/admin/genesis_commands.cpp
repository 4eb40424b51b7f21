#include <fmt/core.h>

#include "base/text.h"
#include "cli/admin/currency_flag.h"
#include "cli/admin/fee_check.h"
#include "cli/commands.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "crypto/sealed.h"
#include "files/files.h"
#include "http/client.h"
#include "localnet/local_network.h"
#include "localnet/new_genesis.h"
#include "net/http_address.h"
#include "net/loop.h"
#include "net/system_rng.h"
#include "net/transport.h"
#include "protocol/checked_key.h"
#include "reconfig/descriptor.h"
#include "setup/new_key.h"
#include "wallet/file/phrase_keys.h"
#include "wallet/wallet.h"

namespace zef::cli {

using namespace terminal;
using namespace localnet;

namespace {

struct CreateFlags {
  std::filesystem::path out;
  std::string name = "zefchain";
  std::vector<std::string> descriptors;
  std::filesystem::path network;
  std::vector<std::string> validators;  // NAME:KEY[:REWARD_KEY]
  std::uint64_t generate = 0;
  std::filesystem::path keys_dir;
  std::vector<std::string> accounts;  // KEY:BALANCE
  std::uint64_t wallet_accounts = 0;
  std::uint64_t balance = 1'000'000'000;
  std::filesystem::path wallet;
  protocol::FeeSchedule fees = default_fees();
  std::uint64_t min_credit = 1;
  FeeCheckFlags fee_check;
  bool has_load = false, has_fees = false, has_min_credit = false;
  PassphraseOptions passphrase;
  bool json = false;
  std::optional<protocol::Currency> currency;

  [[nodiscard]] std::string full_name() const { return currency ? name + currency->name_suffix() : name; }
};

// What a new genesis is made of while it is collected.
struct Collected {
  std::vector<NewMember> seats;
  std::vector<client::Endpoint> endpoints;  // of the seats, if descriptors name them
  bool is_local = true;                     // every validator is on this machine, as in a test
  std::vector<protocol::GenesisAccount> accounts;
  std::vector<std::pair<std::filesystem::path, crypto::SigningKey>> key_files;
  crypto::RecoveryPhrase phrase = crypto::RecoveryPhrase::generate();  // of the wallet
  std::vector<crypto::SigningKey> wallet_keys;                         // of the last accounts, in their order
};

bool is_local_address(const std::string& text) {
  const auto address = net::parse_public_address(text);
  return address && is_loopback(net::is_http(*address) ? http::host_of(address->host) : address->host);
}

Result<void> collect_validators(const CreateFlags& flags, Collected& all) {
  ZEF_TRY_ASSIGN(const auto& committee, reconfig::read_committee(flags.descriptors, flags.full_name()));
  for (const reconfig::ValidatorDescriptor& member : committee) {
    if (reconfig::reward_is_unspendable(member))
      return fail(ErrorKind::refused, setup::unspendable_reward(member.name) +
                                          ": its operator must run 'zef validator init' again with --reward-key");
    all.is_local &= is_local_address(member.address);
    const protocol::ValidatorIndex index(static_cast<std::uint16_t>(all.seats.size()));
    all.endpoints.push_back({.index = index, .name = member.name, .address = member.address});
    all.seats.push_back({.name = member.name, .key = member.public_key, .reward_owner = member.reward_key});
  }
  for (const std::string& text : flags.validators) {
    const auto parts = split_value(text, ':');
    if (parts.size() != 2 && parts.size() != 3)
      return invalid_usage("--validator '{}': expected NAME:KEY or NAME:KEY:REWARD_KEY", text);
    ZEF_TRY_ASSIGN(const auto& key, public_key_from(parts[1]));
    ZEF_TRY_ASSIGN(const auto& reward, parts.size() == 3 ? public_key_from(parts[2]) : key);
    const bool is_elsewhere = protocol::read_key(parts[1]).has_value();  // than in a file on this machine
    if (parts.size() == 2 && is_elsewhere)
      return fail(ErrorKind::refused,
                  fmt::format("--validator {0}: if this key is in an HSM or KMS, nobody can spend its fees. Name the "
                              "reward key too, as {0}:KEY:REWARD_KEY",
                              visible(parts[0])));
    all.is_local &= !is_elsewhere;
    all.seats.push_back({.name = parts[0], .key = key, .reward_owner = reward});
  }
  if (flags.generate > protocol::committee_size_max)
    return invalid_usage("--validators {}: a committee has at most {} validators", flags.generate,
                         protocol::committee_size_max);
  for (std::uint64_t i = 0; i < flags.generate; ++i) {
    auto key = crypto::SigningKey::generate();
    const std::string name = fmt::format("validator-{}", i);
    all.seats.push_back({.name = name, .key = key.public_key(), .reward_owner = key.public_key()});
    all.key_files.emplace_back(flags.keys_dir / (name + ".key"), std::move(key));
  }
  return {};
}

Result<void> collect_accounts(const CreateFlags& flags, Collected& all) {
  for (const std::string& text : flags.accounts) {
    const auto at = text.rfind(':');
    if (at == std::string::npos) return invalid_usage("--account '{}': expected KEY:BALANCE", text);
    const auto balance = protocol::Currency::of_network(flags.full_name()).read(text.substr(at + 1));
    if (!balance) return invalid_usage("--account '{}': expected KEY:BALANCE, but {}", text, balance.error().message);
    ZEF_TRY_ASSIGN(const auto& key, public_key_from(text.substr(0, at)));
    all.accounts.push_back({.owner = key, .balance = *balance});
  }
  const wallet::PhraseKeys keys(all.phrase);
  for (std::uint64_t i = 0; i < flags.wallet_accounts; ++i) {
    all.wallet_keys.push_back(keys.key(static_cast<wallet::KeyNumber>(i)));
    all.accounts.push_back({.owner = all.wallet_keys.back().public_key(), .balance = protocol::Amount(flags.balance)});
  }
  return {};
}

std::filesystem::path network_path_of(const CreateFlags& flags) {
  return flags.network.empty() ? flags.out.parent_path() / "network.json" : flags.network;
}

Result<void> check_flags(const CreateFlags& flags) {
  const bool has_keys = !flags.validators.empty() || flags.generate > 0;
  if (flags.descriptors.empty() && !has_keys)
    return invalid_usage(
        "a network needs validators: name the descriptor of each one (see 'zef validator init'), pass --validator "
        "NAME:KEY for each one, or pass --validators N to generate their keys");
  if (!flags.descriptors.empty() && has_keys)
    return invalid_usage(
        "descriptors cannot be combined with --validator or --validators, which give no address for network.json");
  if (has_keys && !flags.network.empty())
    return invalid_usage("--network needs descriptors, which hold the validators' addresses");
  if (!has_keys && network_path_of(flags).lexically_normal() == flags.out.lexically_normal())
    return invalid_usage("--out {} is the file for the addresses: choose another name", flags.out.string());
  if (!has_keys) ZEF_TRY(require_absent(network_path_of(flags)));
  if (flags.currency && protocol::Currency::of_network(flags.name))
    return invalid_usage("--name ends with a currency already; remove it there, or omit --currency");
  if (flags.generate > 0 && flags.keys_dir.empty())
    return invalid_usage("--validators needs --keys-dir, the directory for the new key files");
  if (flags.wallet_accounts > 0 && flags.wallet.empty())
    return invalid_usage("--accounts needs --wallet, the wallet file to create for the new keys");
  constexpr std::uint64_t wallet_accounts_max = 100'000;
  if (flags.wallet_accounts > wallet_accounts_max)
    return invalid_usage("--accounts {}: a new wallet can have at most {} accounts", flags.wallet_accounts,
                         wallet_accounts_max);
  ZEF_TRY(require_absent(flags.out));
  return require_absent(flags.wallet);
}

void print_genesis(const protocol::Genesis& genesis, bool json, const FeeSummary& fees = {}) {
  const protocol::Network network(genesis);
  if (json) {
    codec::Json out({{"network", network.id.hex()},
                     {"name", genesis.network_name},
                     {"validators", codec::to_json(genesis.validators)},
                     {"accounts", genesis.accounts.size()},
                     {"supply", codec::to_decimal(protocol::supply_of(genesis))},
                     {"fees", codec::to_json(genesis.fees)}});
    out.update(fees.json);
    return print_json(out);
  }
  TextTable table({{"validator"}, {"weight", true}, {"reward account", true}, {"public key"}});
  for (const auto& validator : genesis.validators)
    table.add({validator.name, grouped(validator.weight), validator.reward_account.text(), validator.public_key.hex()});
  print_out("network {} ({})\n{} accounts, supply {}\n{}\n{}{}", network.id.hex(), genesis.network_name,
            grouped(std::uint64_t{genesis.accounts.size()}),
            protocol::Currency::of_network(genesis.network_name).format(protocol::supply_of(genesis)),
            typical_fee_line(genesis), table.text(), fees.text);
}

Result<void> write_keys(const CreateFlags& flags, const protocol::Genesis& genesis, Collected& all) {
  if (all.key_files.empty() && all.wallet_keys.empty()) return {};
  ZEF_TRY_ASSIGN(const auto& passphrase,
                 flags.passphrase.read("New passphrase for the keys and the wallet: ", crypto::Confirm::yes));
  if (!all.key_files.empty()) ZEF_TRY(files::make_directory(flags.keys_dir));
  for (const auto& [path, key] : all.key_files) ZEF_TRY(crypto::write_sealed_file(path, key, passphrase));
  if (all.wallet_keys.empty()) return {};

  const protocol::Network network(genesis);
  const std::uint64_t first = flags.accounts.size();
  std::vector<wallet::NewAccount> accounts;
  for (std::uint64_t i = 0; i < all.wallet_keys.size(); ++i)
    accounts.push_back({.uid = protocol::Uid::genesis(first + i),
                        .key = std::move(all.wallet_keys[i]),
                        .chain = client::genesis_chain(genesis, network, first + i, true),
                        .label = fmt::format("account {}", first + i),
                        .number = static_cast<wallet::KeyNumber>(i)});
  return wallet::Wallet::create(flags.wallet, network.id, passphrase, std::move(accounts), net::Loop().wall_now(), {},
                                all.phrase);
}

Result<void> create_genesis(const CreateFlags& flags) {
  ZEF_TRY(check_flags(flags));
  Collected all;
  ZEF_TRY(collect_validators(flags, all));
  ZEF_TRY(collect_accounts(flags, all));
  if (!all.is_local && !flags.has_load && !flags.has_fees)
    return invalid_usage(
        "no default fee covers every network's costs: pass --unit-price with the value of one unit in dollars and "
        "--load with the lowest load that you expect, or set the fees with the --fee flags (docs/operate/costs.md)");
  protocol::FeeSchedule fees = flags.fees;
  const bool choose = flags.has_load && !flags.has_fees;
  if (choose) {
    ZEF_TRY_SET(fees, choose_fees(flags.fee_check));
    const std::uint64_t planned = fees.min_credit.value();
    if (!flags.has_min_credit && planned > 1)
      print_err("the smallest payment will be {} units; --min-credit changes that\n", grouped(planned));
    else if (flags.min_credit < planned)
      print_err(
          "warning: with --min-credit below {}, payments to unopened accounts can cost validators more than their "
          "sender\n",
          planned);
  }
  if (flags.has_min_credit || !choose) fees.min_credit = protocol::Amount(flags.min_credit);
  ZEF_TRY_ASSIGN(const auto& summary, summarise_fees(fees, flags.fee_check));
  ZEF_TRY(warn_of_fees(fees, flags.fee_check));
  net::SystemRng rng;
  ZEF_TRY_ASSIGN(const auto& genesis, make_genesis(rng, flags.full_name(), all.seats, fees, std::move(all.accounts)));
  ZEF_TRY(write_keys(flags, genesis, all));
  ZEF_TRY(client::write_genesis(flags.out, genesis));
  if (!all.endpoints.empty())
    ZEF_TRY(client::write_network_file(network_path_of(flags), {protocol::network_id_of(genesis), all.endpoints}));
  print_genesis(genesis, flags.json, summary);
  return {};
}

struct GenesisCheckFlags {
  std::filesystem::path file;
  FeeCheckFlags fees;
  bool json = false;
};

Result<ExitCode> check_genesis_file(const GenesisCheckFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& genesis, client::read_genesis(flags.file));
  if (!flags.fees.provider.empty()) return check_fees(genesis.fees, flags.fees, flags.json);
  print_genesis(genesis, flags.json);
  return ExitCode::ok;
}

void add_create(Program& program, CLI::App& genesis) {
  auto [app, flags] =
      add_command(program, genesis, "create",
                  "Create the genesis file of a new network, and with descriptors also network.json", create_genesis);
  app.add_option("descriptors", flags.descriptors,
                 "Descriptor file of each validator, as written by 'zef validator init', in committee order");
  app.add_option("--network", flags.network,
                 "File to create with the addresses from the descriptors. Default: network.json beside --out");
  app.add_option("--out", flags.out,
                 "Genesis file to create: JSON if the name ends in .json, canonical binary if it ends in .bcs")
      ->required();
  app.add_option("--name", flags.name, "Human-readable name of the network");
  add_currency_option(app, flags.currency);
  app.add_option(
      "--validator", flags.validators,
      "Add a validator, as NAME:KEY[:REWARD_KEY]. A key is 64 hexadecimal digits or a key file. Fees go to an account "
      "that REWARD_KEY owns. If KEY is a key file, REWARD_KEY may be omitted, and KEY then owns that account");
  app.add_option("--validators", flags.generate,
                 "Number of validators to add with newly generated, encrypted keys. Needs --keys-dir. 0: none");
  app.add_option("--keys-dir", flags.keys_dir, "Directory for the key files that --validators generates");
  app.add_option("--account", flags.accounts,
                 "Add an account, as KEY:BALANCE. The key is 64 hexadecimal digits or a key file, and the balance is "
                 "in the smallest unit or has the currency's code");
  app.add_option("--accounts", flags.wallet_accounts,
                 "Number of accounts to add with newly generated keys. Needs --wallet. 0: none");
  app.add_option("--balance", flags.balance, "Initial balance, in units, of each account that --accounts generates");
  app.add_option("--wallet", flags.wallet, "Wallet file to create for the keys that --accounts generates");
  add_fee_options(app, flags.fees, flags.min_credit);
  flags.fee_check.add_to(app);
  const auto sets = [](bool& given) { return [&given](const std::string& /*value*/) { given = true; }; };
  for (CLI::Option* option : app.get_options())
    if (option->get_name().starts_with("--fee-")) option->each(sets(flags.has_fees));
  app.get_option("--min-credit")->each(sets(flags.has_min_credit));
  app.get_option("--load")
      ->each(sets(flags.has_load))
      ->default_str("")
      ->description(
          "Lowest sustained load that you expect, in operations per second. With --unit-price and no --fee flag, the "
          "command chooses the lowest fees that cover the costs at this load. A network with validators on other "
          "machines needs this flag or a --fee flag");
  flags.passphrase.add_to(app);
  add_json_flag(app, flags.json);
}

}  // namespace

void add_genesis_commands(Program& program) {
  CLI::App& genesis = add_group(program.app, "genesis", "Create and check genesis files, which define a network");
  add_create(program, genesis);
  auto [app, flags] =
      add_command(program, genesis, "check",
                  "Validate a genesis file and print a summary, or with --provider check its fees against costs",
                  check_genesis_file);
  app.add_option("file", flags.file, "Genesis file to check")->required();
  flags.fees.add_to(app);
  add_json_flag(app, flags.json);
}

}  // namespace zef::cli
