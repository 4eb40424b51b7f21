// `zef validator init`: everything that an operator can create before the genesis exists.
//
// A key must never get a second store. So only a key that this run generates, or that the operator declares unused, may
// reserve one, and a configuration that pins a store is never given another. The flags and the store are checked before
// the key is generated.
#include <fmt/core.h>

#include <algorithm>

#include "cli/admin/keys_commands.h"
#include "cli/admin/store_access.h"
#include "cli/admin/validator_directory.h"
#include "cli/commands.h"
#include "daemon/store_location.h"
#include "daemon/store_setup.h"
#include "daemon/validator_key.h"
#include "files/files.h"
#include "ledger/reserved_store.h"
#include "reconfig/descriptor.h"
#include "setup/new_key.h"
#include "setup/new_stores.h"

namespace zef::cli {

using namespace daemon;
using namespace setup;
using namespace terminal;

namespace {

struct ValidatorInitFlags {
  std::filesystem::path directory;
  std::string name;
  std::string address;
  std::string network_name;
  std::string store;
  std::string anchor;
  KeyFlags key;
  bool key_is_unused = false;
  std::string reward_key;
  std::string signer;
  std::size_t workers = 16;
  bool json = false;
};

// What this run uses: the flags, else the configuration, else the defaults.
struct InitPlan : KeyPlan {
  StoreFlags store;
  StoreGuard guard;
  std::string anchor;
  std::filesystem::path tls;
};

Result<InitPlan> plan_init(const ValidatorInitFlags& flags, const ValidatorDirectory& directory) {
  InitPlan plan;
  plan.key = flags.key;
  const auto choose = [&](const std::string& key, const std::string& given, bool is_path,
                          const std::string& otherwise) -> Result<std::string> {
    if (given.empty()) return directory.setting(key, otherwise);
    const std::string written = directory.written(key);
    if (written.empty() || written == given ||
        (is_path && directory.spelling_of(written) == directory.spelling_of(given)))
      return given;
    return fail(ErrorKind::refused, fmt::format("--{} differs from the value in {}: omit the flag, or use a new "
                                                "directory for another validator",
                                                key, directory.config_path().string()));
  };
  std::error_code ignored;
  const std::string local_store = std::filesystem::absolute(directory / "store", ignored).lexically_normal();
  ZEF_TRY_ASSIGN(plan.store.url, choose("store", flags.store, false, "file://" + local_store));
  ZEF_TRY_ASSIGN(plan.key.key, choose("key", flags.key.key, flags.key.is_file(), directory / "validator.key"));
  ZEF_TRY_ASSIGN(plan.anchor, choose("anchor", flags.anchor, false, ""));
  ZEF_TRY(choose("signer", flags.signer, false, ""));
  plan.guard.id = directory.setting("store-id");
  plan.tls = directory.setting("tls", directory / "tls");
  plan.generates_key = plan.key.is_file() && !is_present(plan.key.key);
  if (plan.generates_key && (!plan.guard.id.empty() || is_present(directory.descriptor_path())))
    return fail(ErrorKind::refused,
                fmt::format("{} is missing, although this validator was set up before: restore the key from its "
                            "backup, or use a new directory and a new store for a new key",
                            plan.key.key));
  if (plan.generates_key && !flags.key.key.empty())
    return fail(ErrorKind::not_found,
                fmt::format("--key {}: there is no such file; omit --key to generate a key", flags.key.key));
  if (plan.key.passphrase.descriptor >= 0) return plan;
  const std::filesystem::path usual = directory / "passphrase";
  ZEF_TRY_ASSIGN(plan.key.passphrase.file, choose("passphrase-file", flags.key.passphrase.file, true,
                                                  plan.generates_key || is_present(usual) ? usual.string() : ""));
  plan.generates_passphrase =
      plan.generates_key && flags.key.passphrase.file.empty() && !is_present(plan.key.passphrase.file);
  return plan;
}

// Unsigned, and without the validator's key. A second run keeps the values that it is not given.
Result<reconfig::Descriptor> draft_descriptor(const ValidatorInitFlags& flags, const ValidatorDirectory& directory) {
  reconfig::Descriptor descriptor;
  if (is_present(directory.descriptor_path())) {
    auto earlier = reconfig::read_descriptor(directory.descriptor_path());
    if (!earlier)
      return invalid_usage("{}. Remove the file, and pass --name, --address and any --reward-key again",
                           earlier.error().message);
    descriptor = std::move(*earlier);
  }
  if (!flags.name.empty()) descriptor.name = flags.name;
  if (!flags.address.empty()) descriptor.address = flags.address;
  if (!flags.network_name.empty()) descriptor.network = flags.network_name;
  if (descriptor.name.empty() || descriptor.address.empty())
    return invalid_usage("a new validator needs --name, and --address with the HOST:PORT at which clients reach it");
  ZEF_TRY(reconfig::check_labels(descriptor));
  if (!flags.reward_key.empty()) {
    ZEF_TRY_ASSIGN(descriptor.reward_key, attributed_to("--reward-key", public_key_from(flags.reward_key)));
  }
  return descriptor;
}

// The operator's own [signer] table is never edited.
Result<void> check_signer(const std::string& signer, const std::string& address, const config::File& file) {
  if (signer.empty()) return {};
  if (signer == address) return invalid_usage("--signer is the validator's own address: give it a port of its own");
  const std::string port = signer.substr(signer.rfind(':'));
  const auto is_table = [](const config::Entry& entry) {
    return entry.key == "signer" && entry.kind == config::Entry::Kind::table;
  };
  const auto listens = [&](const config::Entry& entry) {
    return entry.table == "signer" && entry.key == "listen" && entry.values.front().ends_with(port);
  };
  if (std::ranges::none_of(file.entries, is_table) || std::ranges::any_of(file.entries, listens)) return {};
  return invalid_usage("{}: [signer] does not listen at {}: set 'listen' there, or remove the table",
                       file.path.string(), signer);
}

Result<void> check_store_for(const InitPlan& plan, const ValidatorInitFlags& flags,
                             const ValidatorDirectory& directory) {
  StoreAccess access;
  ZEF_TRY(access.reach(plan.store.url));
  if (!plan.guard.id.empty()) return access.run(plan.guard.check_pin(*access.server));
  ZEF_TRY_ASSIGN(const bool unclaimed, access.run(ledger::is_unclaimed(access.store())));
  if (!unclaimed && plan.generates_key)
    return fail(ErrorKind::refused,
                "this store belongs to a validator already: give each validator a bucket or prefix of its own");
  if (unclaimed && is_present(directory.joined_path()))
    return fail(ErrorKind::refused,
                "this store is empty, but the validator has joined a network: check the store's URL. If the store is "
                "lost, the validator needs a new key (docs/operate/runbooks/lost-store.md)");
  if (unclaimed && !plan.generates_key && !flags.key_is_unused)
    return fail(ErrorKind::refused,
                "this store is empty, and a key that has voted with another store would vote twice. If the key has "
                "never voted, add --key-is-unused. Otherwise check the store's URL, or see "
                "docs/operate/runbooks/lost-store.md");
  return check_new_store(plan.store);
}

// `zef validator join` enrols the store. Enrolling one that is in use means trusting it, which takes its own command.
Result<void> check_anchor_for(const InitPlan& plan, const ValidatorInitFlags& flags,
                              const ValidatorDirectory& directory) {
  if (plan.anchor.empty()) return {};
  ZEF_TRY(daemon::check_anchor_is_apart(plan.anchor, plan.store.url));
  StoreAccess access;
  ZEF_TRY(access.reach(plan.store.url));
  ZEF_TRY_ASSIGN(const bool initialised, access.run(ledger::is_initialised(access.store())));
  if (!initialised) return check_empty_store("--anchor", plan.anchor);
  if (flags.anchor.empty() || flags.anchor == directory.setting("anchor")) return {};
  return fail(ErrorKind::refused,
              fmt::format("this store has joined a network already: enrol it with 'zef store anchor', and set 'anchor' "
                          "in {} (docs/operate/rollback-protection.md)",
                          directory.config_path().string()));
}

// The id to pin. A store that is in use keeps its id; its workers refuse any key but their validator's.
Result<ledger::StoreId> claim_store(const InitPlan& plan, const protocol::PublicKey& key) {
  ZEF_TRY_ASSIGN(const auto& pinned, plan.guard.pinned());
  if (pinned) return *pinned;
  StoreAccess access;
  ZEF_TRY(access.open(plan.store.url));
  ZEF_TRY_ASSIGN(const bool initialised, access.run(ledger::is_initialised(access.store())));
  return access.run(initialised ? ledger::assign_store_id(access.store(), access.rng)
                                : ledger::reserve_store(access.store(), access.rng, key));
}

Result<void> write_configuration(const InitPlan& plan, const ValidatorInitFlags& flags,
                                 const ValidatorDirectory& directory, const std::string& address,
                                 const ledger::StoreId& id) {
  config::NewKeys keys;
  const auto add = [&](const std::string& key, const std::string& value) {
    if (directory.written(key).empty()) keys.emplace_back(key, config::toml_string(value));
  };
  add("store", plan.store.url);
  add("store-id", id.hex());
  if (!plan.anchor.empty()) add("anchor", plan.anchor);
  add("genesis", "genesis.json");
  add("network", "network.json");
  add("tls", directory.spelling_of(plan.tls));
  add("key", plan.key.is_file() ? directory.spelling_of(plan.key.key) : plan.key.key);
  if (!plan.key.passphrase.file.empty()) add("passphrase-file", directory.spelling_of(plan.key.passphrase.file));
  if (plan.key.key.starts_with("pkcs11:")) add("pin-refusal-file", "pin-refused");
  if (!flags.signer.empty() && directory.written("signer").empty()) add("signer-address", flags.signer);
  if (directory.written("store-id").empty())
    return directory.write(config::first_file(directory.file(), keys, listeners_for(address, flags.signer)));
  const std::string text =
      config::with_keys(directory.file(), keys) + config::signer_table(directory.file(), flags.signer);
  return text == directory.file().text ? Result<void>() : directory.write(text);
}

void print_next_steps(const ValidatorInitFlags& flags, const ValidatorDirectory& directory, const InitPlan& plan,
                      const reconfig::Descriptor& descriptor) {
  if (reconfig::reward_is_unspendable(descriptor))
    print_err("warning: {}. Create one with 'zef keys create', and run this command again with --reward-key\n",
              unspendable_reward(descriptor.name));
  if (descriptor.address.contains("://"))
    print_err("Set the port and the certificate for {} in {}, or put a proxy in front of the validator.\n",
              descriptor.address, visible(directory.config_path().string()));
  if (plan.generates_key) print_err("Back up {} and its passphrase.\n", visible(plan.key.key));
  if (!is_present(directory.joined_path()))
    print_err("Send {} to the other operators, then run: zef validator join {} --genesis FILE\n",
              visible(directory.descriptor_path().string()), visible(shell_word(flags.directory)));
  else if (!flags.signer.empty())
    print_err(
        "Start 'zef signer', then restart the validator or its workers. Votes on epochs now need an approver "
        "(docs/operate/signer.md).\n");
}

Result<void> init_validator(const ValidatorInitFlags& flags) {
  if (!flags.signer.empty()) ZEF_TRY(attributed_to("--signer", net::parse_address(flags.signer)));
  if (!is_present(flags.directory)) ZEF_TRY(files::make_directory(flags.directory));
  ZEF_TRY_ASSIGN(const auto& directory, open_validator_directory(flags.directory));
  ZEF_TRY_ASSIGN(auto& descriptor, draft_descriptor(flags, directory));
  ZEF_TRY_ASSIGN(const auto& plan, plan_init(flags, directory));
  ZEF_TRY(check_signer(flags.signer, descriptor.address, directory.file()));
  ZEF_TRY(check_store_for(plan, flags, directory));
  ZEF_TRY(check_anchor_for(plan, flags, directory));
  ZEF_TRY(sign_descriptor(plan, descriptor));
  ZEF_TRY_ASSIGN(const auto& id, claim_store(plan, descriptor.public_key));
  ZEF_TRY(write_configuration(plan, flags, directory, descriptor.address, id));
  const bool ca_is_elsewhere = !is_present(plan.tls / "ca.key") && is_present(plan.tls / "ca.pem") &&
                               (is_present(directory.descriptor_path()) || is_present(plan.tls / "w0.pem"));
  if (!ca_is_elsewhere) ZEF_TRY(issue_certificates(plan.tls, flags.workers, {}));
  const std::string text = reconfig::text_of(descriptor);
  ZEF_TRY(files::write_file(directory.descriptor_path(), as_bytes(text)));
  flags.json ? print_json(codec::to_json(descriptor)) : print_out(text);
  if (!plan.guard.id.empty() && !flags.address.empty())
    print_err("The ports in {} are unchanged: check that 'listen' matches the address.\n",
              visible(directory.config_path().string()));
  print_next_steps(flags, directory, plan, descriptor);
  return {};
}

}  // namespace

void add_validator_init(Program& program, CLI::App& group) {
  auto [app, flags] = add_command(program, group, "init",
                                  "Create a validator's key, certificates, store and configuration, and print its "
                                  "public descriptor. Running it again keeps what exists",
                                  init_validator);
  app.add_option("directory", flags.directory, "Directory for the validator's files, including zef.toml")
      ->required()
      ->check(not_empty());
  app.add_option("--name", flags.name, "Name of the validator in the committee, such as the organisation's name");
  app.add_option("--address", flags.address,
                 "Public address at which clients reach the validator, as HOST:PORT, tls://HOST:PORT or https://HOST");
  app.add_option("--store", flags.store,
                 "URL of an empty object store (docs/operate/object-stores.md). Default: the subdirectory 'store'")
      ->check(not_empty());
  app.add_option("--anchor", flags.anchor,
                 "URL of an empty bucket or directory that is never backed up, with which the validator detects a "
                 "rolled-back store (docs/operate/rollback-protection.md). Default: no external anchor")
      ->check(not_empty());
  flags.key.add_to(app)->description(
      "Existing signing key: an encrypted key file, or the URI of a key in an HSM or a cloud KMS "
      "(docs/operate/signer.md). Default: generate a key file");
  app.get_option("--passphrase-file")
      ->description(
          "File of mode 0600 with the key's passphrase or the HSM's PIN. Default: generate one for a new key");
  app.add_flag("--key-is-unused", flags.key_is_unused,
               "Confirm that the existing key has never voted, so that it may get an empty store");
  app.add_option("--reward-key", flags.reward_key,
                 "Owner of the account that receives the validator's fees, as 64 hexadecimal digits or a key file. "
                 "Default: the signing key")
      ->check(not_empty());
  app.add_option("--signer", flags.signer,
                 "Configure a 'zef signer' at this HOST:PORT, so that workers do not open the key themselves");
  app.add_option("--network-name", flags.network_name,
                 "Name of the only network for which the descriptor is valid. Default: any network");
  add_ranged(app, "--workers", flags.workers, 1, 1024, "Number of worker certificates (w0, w1, ...) to create");
  add_json_flag(app, flags.json);
}

}  // namespace zef::cli
