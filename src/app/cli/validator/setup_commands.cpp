// `zef validator init`, `join` and `recover`: the flags and the output of the setup module.
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <iostream>

#include "cli/commands.h"
#include "cli/program.h"
#include "daemon/anchor_setup.h"
#include "files/files.h"
#include "setup/init.h"
#include "setup/join.h"
#include "setup/recovery.h"
#include "store/open_store.h"
#include "terminal/configuration.h"

namespace zef::cli {

using namespace setup;
using namespace terminal;

namespace {

std::string shell_word(const std::string& text) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("/._-").contains(static_cast<char>(c));
  };
  if (std::ranges::all_of(text, is_plain)) return text;
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? "'\\''" : std::string(1, c);
  return word + "'";
}

Result<ValidatorDirectory> open_validator_directory(const std::filesystem::path& path) {
  Program program;
  add_commands(program);
  return ValidatorDirectory::open(path, program.app);
}

std::string how_to_start(const ValidatorDirectory& directory) {
  const std::string config = visible(shell_word(directory.config_path()));
  if (directory.has_separate_signer()) return "start its signer, and then: zef validator --config " + config;
  if (directory.setting("signer").empty()) return "start it with: zef validator --config " + config;
  return fmt::format("start it with: zef signer --config {0}, and then: zef validator --config {0}", config);
}

struct ValidatorInitFlags : InitRequest {
  std::filesystem::path directory;
  bool json = false;
};

void print_next_steps(const ValidatorInitFlags& flags, const ValidatorDirectory& directory, const InitResult& result) {
  const reconfig::ValidatorDescriptor& descriptor = result.descriptor;
  if (result.was_configured && !flags.address.empty())
    print_err("The ports in {} are unchanged: check that 'listen' matches the address.\n",
              visible(directory.config_path().string()));
  if (descriptor.address.contains("://"))
    print_err("To serve {}, set {} in [validator] of {}, or put a proxy in front of the validator.\n",
              descriptor.address, listener_keys(descriptor.address), visible(directory.config_path().string()));
  if (!result.generated_key.empty())
    print_err("Back up {} and, separately, its passphrase{}.\n", visible(result.generated_key),
              result.passphrase_file.empty() ? "" : " in " + visible(result.passphrase_file));
  if (!is_present(directory.joined_path()))
    print_err("Send {} to the other operators, then run: zef validator join {} --genesis FILE\n",
              visible(directory.descriptor_path().string()), visible(shell_word(flags.directory)));
  else if (!flags.signer.empty())
    print_err(
        "Start 'zef signer', then restart the validator or its workers. Votes on epochs now need an approver "
        "(docs/operate/keys.md).\n");
}

std::string ask_for_anchor() {
  print_err(
      "An external anchor keeps the key from signing twice if the store is ever restored from a backup. It is an "
      "empty\n"
      "directory on another disk, or an empty bucket under another account, and is never backed up.\n");
  for (;;) {
    print_err("URL of the anchor: ");
    std::string url;
    std::getline(std::cin, url);
    url = trimmed(url);
    if (url.starts_with('/')) url.insert(0, "file://");
    const Result<void> valid = url.empty() ? Result<void>() : store::check_store_url(url);
    if (valid) return url;
    print_err("{}\n", visible(valid.error().message));
  }
}

Result<void> run_validator_init(const ValidatorInitFlags& given) {
  ValidatorInitFlags flags = given;
  if (!flags.json && ::isatty(STDIN_FILENO) != 0 && ::isatty(STDERR_FILENO) != 0) flags.ask_for_anchor = ask_for_anchor;
  if (!flags.signer.empty()) ZEF_TRY(attributed_to("--signer", net::parse_address(flags.signer)));
  if (!is_present(flags.directory)) ZEF_TRY(files::make_directory(flags.directory));
  ZEF_TRY_ASSIGN(const auto& directory, open_validator_directory(flags.directory));
  ZEF_TRY_ASSIGN(const auto& result, init_validator(directory, flags));
  flags.json ? print_json(codec::to_json(result.descriptor)) : print_out(reconfig::text_of(result.descriptor));
  print_next_steps(flags, directory, result);
  return {};
}

struct JoinFlags : JoinRequest {
  std::filesystem::path directory;
  bool json = false;
};

Result<void> run_join(const JoinFlags& flags) {
  if (!is_present(flags.directory / "zef.toml")) return not_set_up(flags.directory);
  ZEF_TRY_ASSIGN(const auto& directory, open_validator_directory(flags.directory));
  ZEF_TRY_ASSIGN(const auto& joined, join_network(directory, flags));
  if (flags.json)
    print_json({{"network", joined.identity.network.hex()},
                {"name", joined.validator.name},
                {"validator", joined.identity.validator.value()},
                {"reward_account", joined.validator.reward_account.text()},
                {"newcomer", joined.newcomer},
                {"proposal", joined.proposal.empty() ? codec::Json() : codec::Json(joined.proposal)}});
  else
    print_out("{} is validator {} of network {} ({}){}\nits fees go to account {}\n{}\n", joined.validator.name,
              joined.identity.validator.value(), joined.identity.network.hex(), joined.network_name,
              joined.proposal.empty() ? "" : ", by proposal " + joined.proposal, joined.validator.reward_account.text(),
              how_to_start(directory));
  return {};
}

struct RecoverFlags : RecoveryRequest {
  std::filesystem::path directory;
};

void warn_of_overrides(const ValidatorDirectory& directory) {
  config::EnvironmentMap environment = environment_variables("ZEF_");
  for (const char* name : {"ZEF_STORE", "ZEF_STORE_ID", "ZEF_ANCHOR", "ZEF_KEY", "ZEF_PASSPHRASE_FILE"})
    if (!environment[name].empty())
      print_err("warning: {} overrides {}: unset it before you start the validator\n", name,
                visible(directory.config_path().string()));
}

Result<void> recover_validator(const RecoverFlags& flags) {
  if (!is_present(flags.directory / "zef.toml"))
    return fail(ErrorKind::not_found,
                fmt::format("there is no {}: name the directory of the validator whose store is lost "
                            "(docs/incidents/lost-store.md)",
                            (flags.directory / "zef.toml").string()));
  ZEF_TRY_ASSIGN(const auto& directory, open_validator_directory(flags.directory));
  auto recovered = recover(directory, flags,
                           {.progress = [](const std::string& line) { print_out("{}\n", visible(line)); },
                            .warning = [](const std::string& line) { print_err("warning: {}\n", visible(line)); }});
  if (!recovered) return fail(recovered.error().kind, visible(recovered.error().message));
  warn_of_overrides(directory);
  print_err(
      "warning: publishing does not carry over: if the validator published its books, run 'zef store publish' with new "
      "buckets\n");
  if (directory.has_separate_signer())
    print_out("give the signer the new key and passphrase, and 'store', 'store-id' and 'newcomer' from {}\n",
              visible(directory.config_path().string()));
  print_out(
      "the validator is recovered: back up its new key and, separately, its passphrase\nunless it is running, {}\n",
      how_to_start(directory));
  return {};
}

}  // namespace

void add_validator_init(Program& program, CLI::App& group) {
  auto [app, flags] = add_command(program, group, "init",
                                  "Create a validator's key, certificates, store and configuration. Prints its "
                                  "public descriptor. Running it again keeps what exists",
                                  run_validator_init);
  add_nonempty(app, "directory", flags.directory, "Directory for the validator's files, including zef.toml")
      ->required();
  app.add_option("--name", flags.name, "Name of the validator in the committee, such as the organisation's name");
  app.add_option("--address", flags.address,
                 "Public address at which clients reach the validator, as HOST:PORT, tls://HOST:PORT or https://HOST");
  add_nonempty(app, "--store", flags.store,
               "URL of an empty object store (docs/operate/object-stores.md). Default: the subdirectory 'store'");
  add_nonempty(app, "--anchor", flags.anchor,
               "URL of an empty bucket or directory that is never backed up, with which the validator detects a "
               "rolled-back store (docs/operate/object-stores.md#the-anchor). Required without --accept-rollback-risk. "
               "Default: ask at a terminal");
  daemon::add_rollback_risk_flag(app, flags.accept_rollback_risk);
  flags.key.add_to(app)->description(
      "Existing signing key: an encrypted key file, or the URI of a key in an HSM or a cloud KMS "
      "(docs/operate/keys.md). Default: generate a key file");
  app.get_option("--passphrase-file")
      ->description(
          "File of mode 0600 with the key's passphrase or the HSM's PIN. Default: generate DIRECTORY.passphrase for a "
          "new key");
  app.add_flag("--key-is-unused", flags.key_is_unused,
               "Confirm that the existing key has never voted, so that it may get an empty store");
  add_nonempty(app, "--reward-key", flags.reward_key,
               "Owner of the account that receives the validator's fees, as 64 hexadecimal digits or a key file. "
               "Default: the signing key");
  app.add_option("--signer", flags.signer,
                 "Configure a 'zef signer' at this HOST:PORT, so that workers do not open the key themselves");
  app.add_option("--network-name", flags.network_name,
                 "Name of the only network for which the descriptor is valid. Default: any network");
  add_ranged(app, "--workers", flags.workers, 1, 1024, "Number of worker certificates (w0, w1, ...) to create");
  add_json_flag(app, flags.json);
}

void add_validator_join(Program& program, CLI::App& group) {
  auto [app, flags] = add_command(program, group, "join",
                                  "Bind the store of a new validator to its seat in a network. Installs the "
                                  "network's files. Run this once, and never from a start script",
                                  run_join);
  add_nonempty(app, "directory", flags.directory, "Directory that 'zef validator init' has set up")->required();
  app.add_option("--genesis", flags.genesis, "Genesis file of the network")->required();
  app.add_option("--network", flags.network,
                 "Path of network.json, which lists the validators' addresses. Default: the file beside --genesis");
  app.add_option("--proposal", flags.proposal,
                 "ID or file of the proposal by which this validator joins a running network "
                 "(docs/operate/reconfiguration.md). Default: the open proposal that names its key");
  add_json_flag(app, flags.json);
}

void add_validator_recover(Program& program, CLI::App& group) {
  auto [app, flags] = add_command(program, group, "recover",
                                  "Give a validator whose store is lost or rolled back a new key and store. Needs the "
                                  "other operators' approval. Running it again resumes the recovery",
                                  recover_validator);
  add_nonempty(app, "directory", flags.directory, "Existing directory of the validator, with its zef.toml")->required();
  add_nonempty(app, "--store", flags.store, "URL of an empty object store, apart from the old one")->required();
  add_nonempty(app, "--anchor", flags.anchor,
               "URL of an empty bucket or directory for the new store's external anchor. Omit it only if zef.toml has "
               "no anchor and sets accept-rollback-risk");
  add_nonempty(app, "--address", flags.address,
               "New public address of the validator, as HOST:PORT, tls://HOST:PORT or https://HOST. Default: keep "
               "the address");
  add_nonempty(app, "--key", flags.key,
               "New signing key: an encrypted key file, or the URI of a key in an HSM or a cloud KMS. Default: "
               "generate a key file");
  add_nonempty(app, "--passphrase-file", flags.passphrase_file,
               "File of mode 0600 with the new key's passphrase or the HSM's PIN. Default: generate "
               "DIRECTORY.recovery-N.passphrase");
  add_nonempty(app, "--reward", flags.reward,
               "Genesis account that receives the validator's fees from now on. Needed if the old key owns the present "
               "reward account and cannot hand it over. Default: keep the account");
}

}  // namespace zef::cli
