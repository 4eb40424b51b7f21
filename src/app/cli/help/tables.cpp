// The parts of the help that no single command declares: exit statuses, examples, headings and the order of flags.
#include <fmt/format.h>

#include <utility>

#include "cli/help/help.h"

namespace zef::cli {
namespace {

using terminal::ExitCode;

constexpr ExitStatus exit_status_table[] = {
    {ExitCode::ok, "success", "", ""},
    {ExitCode::failed, "a check or an operation failed",
     "Insufficient funds, a closed account, a fault found by an audit, or an unfinished sweep.",
     "Read the message on stderr."},
    {ExitCode::usage, "invalid usage or input",
     "An unknown flag, a missing file or passphrase, an unknown account or a malformed amount.",
     "Correct the command."},
    {ExitCode::unavailable, "unavailable",
     "No quorum of validators responded, the store is unreachable, or a demo, benchmark or drill was interrupted.",
     "Retry. If the message reports an operation as pending, the wallet completes it next time."},
    {ExitCode::refused, "refused",
     "A wrong network, store or passphrase; a secret file that others can read; an existing output file; a wallet that "
     "stays in use.",
     "Use the right file, directory or file mode."},
    {ExitCode::corrupt, "corrupt data", "A stored object or a wallet file is damaged, or the store has lost an object.",
     "Repair what the message names. For a wallet, restore a backup and run `zef wallet sync`."},
    {ExitCode::fenced, "fenced", "Another process has taken over what this process owned.",
     "None: the other process is serving."},
    {ExitCode::io, "system error", "A port is in use, the disk is full, or a permission is missing.",
     "Free the port or disk space, or fix the permission."},
    {ExitCode::incomplete, "incomplete audit", "An audit found no fault, but could not prove everything.",
     "Audit again after the next publication."},
};

// The arguments of each command's example. A test parses every example with the real flags.
constexpr std::pair<std::string_view, std::string_view> example_table[] = {
    {"zef demo", "--payments 1000"},
    {"zef net up", "--dir town --accounts 10"},
    {"zef net wait", "--dir town --seconds 30"},
    {"zef validator", "--config alpha/zef.toml"},
    {"zef validator init", "alpha --name alpha --address alpha.example.com:7000"},
    {"zef validator join", "alpha --genesis genesis.json"},
    {"zef validator recover", "alpha --store file:///var/lib/zef/store-2"},
    {"zef config check", "alpha/zef.toml"},
    {"zef wallet show", "0 --dir town"},
    {"zef wallet history", "0 --limit 10 --dir town"},
    {"zef wallet export", "0 --dir town"},
    {"zef wallet transfer", "0 1 1000 --reference invoice-17 --dir town"},
    {"zef wallet open", "0 --funding 5000 --label savings --dir town"},
    {"zef wallet rotate", "0 --dir town"},
    {"zef wallet give", "3 new-owner.key --dir town"},
    {"zef wallet close", "3 --to 0 --dir town"},
    {"zef wallet skip", "0 --dir town"},
    {"zef wallet share", "3 --member alice.key --member bob.key --member carol.key --threshold 2 --dir town"},
    {"zef wallet group", "--member alice.key --member bob.key --threshold 2"},
    {"zef wallet approve", "order.json --dir town"},
    {"zef wallet adopt", "3/0 --dir town"},
    {"zef wallet sync", "--dir town"},
    {"zef wallet watch", "1 --dir town"},
    {"zef wallet serve", "--tokens tokens.json --listen 127.0.0.1:8090 --dir town"},
    {"zef wallet receipt", "0 0 --out receipt.json --dir town"},
    {"zef wallet verify", "receipt.json --dir town"},
    {"zef wallet name", "1 alice --dir town"},
    {"zef wallet create", "--wallet alice.sqlite --dir town"},
    {"zef wallet key", "--dir town"},
    {"zef wallet phrase", "--dir town"},
    {"zef wallet rekey", "--dir town"},
    {"zef wallet passphrase", "--new-passphrase-file new-passphrase --dir town"},
    {"zef wallet faucet", "--url http://127.0.0.1:9080 --dir town"},
    {"zef wallet backup", "backup.sqlite --dir town"},
    {"zef wallet restore", "--wallet restored.sqlite --phrase-file phrase.txt --dir town"},
    {"zef wallet import", "account.key --account 3 --dir town"},
    {"zef wallet cheque write", "4 2500 --url https://wallet.example.com/ --dir town"},
    {"zef wallet cheque claim", "--file cheque.txt --dir town"},
    {"zef wallet cheque cancel", "4/0 --dir town"},
    {"zef wallet cheque list", "--dir town"},
    {"zef wallet swap propose", "5 6 --dir town"},
    {"zef wallet swap accept", "5/0 --account 6 --dir town"},
    {"zef wallet swap status", "5/0 --dir town"},
    {"zef wallet swap abort", "5/0 --dir town"},
    {"zef wallet settle propose", "--leg 7:8:500 --leg 8:7:200 --dir town"},
    {"zef wallet settle accept", "7/0 --account 7 --dir town"},
    {"zef wallet settle status", "7/0 --dir town"},
    {"zef wallet settle abort", "7/0 --dir town"},
    {"zef worker", "--name w0 --genesis genesis.json --key validator.key --tls tls --store file:///srv/zef"},
    {"zef balancer", "--listen 0.0.0.0:9000 --store file:///srv/zef"},
    {"zef controller", "--workers-min 2 --workers-max 2 --tls tls --store file:///srv/zef"},
    {"zef signer", "--genesis genesis.json --key validator.key --tls tls --store file:///srv/zef"},
    {"zef gateway", "--balancer 127.0.0.1:9000 --listen 127.0.0.1:8080"},
    {"zef faucet", "--account 0 --listen 127.0.0.1:8081 --dir town"},
    {"zef genesis create", "alpha.json beta.json gamma.json delta.json --out genesis.json --unit-price 1e-8 --load 5"},
    {"zef genesis check", "genesis.json --provider s3-standard --unit-price 1e-8"},
    {"zef keys create", "validator.key"},
    {"zef keys show", "validator.key --verify"},
    {"zef keys passphrase", "validator.key"},
    {"zef keys certificates", "tls --workers 8"},
    {"zef store init", "--genesis genesis.json --validator 0 --key-is-unused --store file:///srv/zef"},
    {"zef store id", "--store file:///srv/zef"},
    {"zef store upgrade", "--store file:///srv/zef"},
    {"zef store anchor", "file:///mnt/anchor --store file:///srv/zef"},
    {"zef store publish", "file:///srv/public --store file:///srv/zef"},
    {"zef status", "--dir town --validator 0"},
    {"zef doctor", "--config zef.toml --bundle diagnostics.json"},
    {"zef logs", "--dir town --since 10m --level warning"},
    {"zef workers list", "--dir town"},
    {"zef workers drain", "w1 --dir town"},
    {"zef workers add", "2 --dir town"},
    {"zef shards list", "--dir town"},
    {"zef shards move", "3,16-31 --to w1 --dir town"},
    {"zef epoch propose", "--fees-by 10 --dir town"},
    {"zef epoch withdraw", "--dir town"},
    {"zef epoch draft", "--out proposal.json --fees-by 10 --dir town"},
    {"zef epoch approve", "5c1e0f6b9d2a47c8a3b4e7f01d6c9a52 --config beta/zef.toml"},
    {"zef epoch adopt", "proposal.json --dir town"},
    {"zef epoch announce", "proposal.json --dir town"},
    {"zef epoch ready", "proposal.json --dir town"},
    {"zef epoch sweep", "--rate 1000 --dir town"},
    {"zef epoch status", "--dir town"},
    {"zef validator catch-up", "--to validator-3 --dir town"},
    {"zef costs", "--dir town --provider s3-standard"},
    {"zef costs prices", "s3-standard"},
    {"zef audit", "town/validator-0/public --genesis town/genesis.json"},
    {"zef audit account", "3 town/validator-0/public --genesis town/genesis.json"},
    {"zef audit export", "history.sqlite town/validator-0/public --genesis town/genesis.json"},
    {"zef audit mirror", "town/validator-0/public mirror --genesis town/genesis.json"},
    {"zef drill crash", "--times 3"},
    {"zef drill move", "--workers 3"},
    {"zef drill scale", "--rate 500"},
    {"zef drill store-outage", "--store s3://zef-drill --store-pid 4242"},
    {"zef drill zombie", "--workers 2"},
    {"zef bench", "--validators 4 --seconds 10"},
    {"zef bench cost", "--seconds 30"},
    {"zef help", "wallet transfer"},
    {"zef version", ""},
    {"zef manual", "> zef.1"},
    {"zef completion bash", "> ~/.local/share/bash-completion/completions/zef"},
    {"zef completion zsh", "> ~/.zfunc/_zef"},
    {"zef completion fish", "> ~/.config/fish/completions/zef.fish"},
};

constexpr CommandHeading heading_table[] = {
    {"zef", "Getting started", "demo net wallet"},
    {"zef", "Running servers", "validator worker balancer controller signer gateway faucet"},
    {"zef", "Setting up a network or a validator", "genesis config keys store"},
    {"zef", "Operating a validator", "status doctor logs workers shards epoch costs"},
    {"zef", "Auditing and testing", "audit drill bench"},
    {"zef", "About this program", "help version manual completion"},
    {"zef wallet", "Everyday use", "create faucet show transfer history sync name"},
    {"zef wallet", "Other payments", "cheque swap settle watch receipt verify serve"},
    {"zef wallet", "Accounts", "open adopt rotate give skip close"},
    {"zef wallet", "Shared accounts (multisig)", "share group approve"},
    {"zef wallet", "Keys and backups", "key phrase passphrase rekey backup restore import export"},
};

// The flags that people need first, for commands that have many or register them in another order. --help describes
// these, --json and the shared flags below, and only names the others.
constexpr std::pair<std::string_view, std::string_view> main_flag_table[] = {
    {"zef net up", "dir validators workers accounts balance currency live gateway public signer store"},
    {"zef wallet create", "network id wallet dir passphrase-file show-phrase"},
    {"zef wallet restore", "network id wallet dir phrase-file passphrase-file account all"},
    {"zef wallet transfer", "reference memo dry-run max-fee file out"},
    {"zef wallet verify", "network id wallet dir genesis offline"},
    {"zef wallet serve",
     "tokens listen certificate certificate-key webhook webhook-secret-file shop-name wallet-url metrics"},
    {"zef wallet close", "to burn dry-run max-fee out"},
    {"zef validator", "config http-listen listen genesis key passphrase-file store store-id anchor"},
    {"zef validator init", "name address anchor store accept-rollback-risk reward-key key passphrase-file signer"},
    {"zef validator catch-up", "to from watch every rate config dir genesis network"},
    {"zef worker",
     "config name genesis key passphrase-file signer tls store store-id anchor listen internal-listen metrics"},
    {"zef balancer", "config listen tls-listen certificate certificate-key store store-id metrics"},
    {"zef controller",
     "config workers-min workers-max workers-file stateful-set pool genesis network tls store store-id anchor metrics"},
    {"zef signer", "config genesis key passphrase-file tls listen pool approver store store-id metrics"},
    {"zef gateway", "config listen balancer genesis certificate certificate-key faucet dir validator metrics"},
    {"zef faucet", "account listen gives a-day an-address certificate certificate-key behind-proxy"},
    {"zef genesis create", "out name currency account accounts balance wallet load unit-price provider"},
    {"zef genesis check", "provider unit-price load mode kms"},
    {"zef store init", "genesis validator key-is-unused anchor accept-rollback-risk workers newcomer network"},
    {"zef store publish", "off"},
    {"zef status", "once html url"},
    {"zef doctor", "bundle url key passphrase-file signer genesis network"},
    {"zef epoch propose", "replace add remove address reward fees-by yes"},
    {"zef epoch draft", "out replace add remove address reward fees-by"},
    {"zef epoch approve", "yes leave-behind with round approver-key"},
    {"zef epoch adopt", "with force approver-key"},
    {"zef audit", "genesis dir watch resume html network offline metrics"},
    {"zef drill crash", "times workers rate accounts store dir"},
    {"zef drill store-outage", "store store-pid seconds workers rate accounts dir"},
};

// The flags that a family of commands shares.
struct SharedFlags {
  std::string_view commands;  // the words after "zef"
  std::string_view title;
  std::string_view described;
  std::string_view rare;
};
constexpr SharedFlags shared_flag_table[] = {
    {"wallet faucet", "Choosing the wallet", "wallet dir passphrase-file", "network id genesis"},
    {"store", "Choosing the store", "config store store-id", ""},
    {"status doctor logs workers shards costs", "Choosing the validator", "config dir validator store tls",
     "certificate"},
    {"epoch", "Choosing the validator", "config dir", "genesis network store store-id anchor accept-rollback-risk"},
    {"drill", "", "", "stall-ms restart-after-ms"},
};
constexpr std::string_view rare_flags =
    "passphrase-fd new-passphrase-fd keys-passphrase-fd phrase-fd store-threads instead";

}  // namespace

std::span<const CommandHeading> command_headings() { return heading_table; }

FlagOrder flag_order_of(std::string_view path) {
  FlagOrder order{.rare = std::string(rare_flags)};
  for (const auto& [command, flags] : main_flag_table)
    if (command == path) order.main = flags;
  for (const SharedFlags& family : shared_flag_table) {
    for (const std::string& word : terminal::split_value(std::string(family.commands), ' ')) {
      if (!fmt::format("{} ", path).starts_with(fmt::format("zef {} ", word))) continue;
      order.shared_title = family.title;
      order.shared = family.described;
      order.rare = fmt::format("{} {}", family.rare, rare_flags);
    }
  }
  return order;
}

std::span<const ExitStatus> exit_statuses() { return exit_status_table; }

std::string exit_status_summary() {
  std::vector<std::string> items;
  for (const ExitStatus& status : exit_status_table)
    items.push_back(fmt::format("{} {}", static_cast<int>(status.code), status.summary));
  return fmt::format("Exit status: {}.", fmt::join(items, "; "));
}

std::string example_of(std::string_view path) {
  for (const auto& [command, arguments] : example_table)
    if (command == path) return fmt::format("{}{}{}", command, arguments.empty() ? "" : " ", arguments);
  return "";
}

}  // namespace zef::cli
