#include "setup/init.h"

#include <fmt/core.h>

#include <algorithm>

#include "daemon/anchor_setup.h"
#include "daemon/store_access.h"
#include "daemon/store_setup.h"
#include "files/files.h"
#include "ledger/identity/reserved_store.h"

namespace zef::setup {

using namespace daemon;
using namespace terminal;

namespace {

// What this run uses: the flags, else the configuration, else the defaults.
struct InitPlan : KeyPlan {
  StoreFlags store;
  StoreGuard guard;
  std::string anchor;
  bool accepts_rollback_risk = false;
  std::filesystem::path tls;
};

Result<InitPlan> plan_init(const InitRequest& request, const ValidatorDirectory& directory) {
  InitPlan plan;
  plan.key = request.key;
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
  ZEF_TRY_SET(plan.store.url, choose("store", request.store, false, "file://" + local_store));
  ZEF_TRY_SET(plan.key.key, choose("key", request.key.key, request.key.is_file(), directory / "validator.key"));
  ZEF_TRY_SET(plan.anchor, choose("anchor", request.anchor, false, ""));
  ZEF_TRY(choose("signer", request.signer, false, ""));
  plan.accepts_rollback_risk = request.accept_rollback_risk || directory.accepts_rollback_risk();
  plan.guard.id = directory.setting("store-id");
  plan.tls = directory.setting("tls", directory / "tls");
  plan.generates_key = plan.key.is_file() && !is_present(plan.key.key);
  if (plan.generates_key && (!plan.guard.id.empty() || is_present(directory.descriptor_path())))
    return fail(ErrorKind::refused,
                fmt::format("{} is missing, although this validator was set up before: restore the key from its "
                            "backup, or use a new directory and a new store for a new key",
                            plan.key.key));
  if (plan.generates_key && !request.key.key.empty())
    return fail(ErrorKind::not_found,
                fmt::format("--key {}: there is no such file; omit --key to generate a key", request.key.key));
  if (plan.key.passphrase.descriptor >= 0) return plan;
  std::filesystem::path usual = directory.beside("passphrase");
  if (!plan.generates_key && is_present(directory / "passphrase")) usual = directory / "passphrase";
  ZEF_TRY_SET(plan.key.passphrase.file, choose("passphrase-file", request.key.passphrase.file, true,
                                               plan.generates_key || is_present(usual) ? usual.string() : ""));
  plan.generates_passphrase =
      plan.generates_key && request.key.passphrase.file.empty() && !is_present(plan.key.passphrase.file);
  if (plan.generates_passphrase) ZEF_TRY(directory.check_passphrase_place(plan.key.passphrase.file));
  return plan;
}

// Unsigned, and without the validator's key. A second run keeps the values that it is not given.
Result<reconfig::ValidatorDescriptor> draft_descriptor(const InitRequest& request,
                                                       const ValidatorDirectory& directory) {
  reconfig::ValidatorDescriptor descriptor;
  if (is_present(directory.descriptor_path())) {
    auto earlier = reconfig::read_descriptor(directory.descriptor_path());
    if (!earlier)
      return invalid_usage("{}. Remove the file, and pass --name, --address and any --reward-key again",
                           earlier.error().message);
    descriptor = std::move(*earlier);
  }
  if (!request.name.empty()) descriptor.name = request.name;
  if (!request.address.empty()) descriptor.address = request.address;
  if (!request.network_name.empty()) descriptor.network = request.network_name;
  if (descriptor.name.empty() || descriptor.address.empty())
    return invalid_usage("a new validator needs --name, and --address with the HOST:PORT at which clients reach it");
  ZEF_TRY(reconfig::check_labels(descriptor));
  if (!request.reward_key.empty())
    ZEF_TRY_SET(descriptor.reward_key, attributed_to("--reward-key", public_key_from(request.reward_key)));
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

Result<void> check_store_for(const InitPlan& plan, const InitRequest& request, const ValidatorDirectory& directory) {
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
                "lost, the validator needs a new key (docs/incidents/lost-store.md)");
  ZEF_TRY_ASSIGN(const bool initialised, access.run(ledger::is_initialised(access.store())));
  ZEF_TRY_ASSIGN(const bool used, access.run(ledger::has_had_workers(access.store())));
  if ((unclaimed || (initialised && !used)) && !plan.generates_key && !request.key_is_unused)
    return fail(
        ErrorKind::refused,
        "this store holds no votes, and a key that has voted with another store would vote twice. If the key has "
        "never voted, add --key-is-unused. Otherwise check the store's URL, or see "
        "docs/incidents/lost-store.md");
  return check_new_store(plan.store);
}

// `zef validator join` enrols the store. Enrolling one that is in use means trusting it, which takes its own command.
Result<void> check_anchor_for(const InitPlan& plan, const InitRequest& request, const ValidatorDirectory& directory) {
  if (plan.anchor.empty()) return {};
  StoreAccess access;
  ZEF_TRY(access.reach(plan.store.url));
  ZEF_TRY_ASSIGN(const bool initialised, access.run(ledger::is_initialised(access.store())));
  if (!initialised) return attributed_to("--anchor", check_empty_store(plan.anchor));
  if (request.anchor.empty() || request.anchor == directory.setting("anchor")) return {};
  ZEF_TRY(daemon::attach_anchor(access.loop, access.rng, *access.server, plan.anchor));
  if (auto enrolled = access.run(daemon::check_anchor(access.loop, *access.server));
      enrolled || enrolled.error().kind != ErrorKind::refused)
    return enrolled;
  return fail(ErrorKind::refused,
              fmt::format("this store has joined a network already: enrol it with 'zef store anchor', and set 'anchor' "
                          "in {} (docs/operate/object-stores.md#the-anchor)",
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

Result<void> write_configuration(const InitPlan& plan, const InitRequest& request, const ValidatorDirectory& directory,
                                 const std::string& address, const ledger::StoreId& id) {
  config::NewKeys keys;
  const auto add = [&](const std::string& key, const std::string& value) {
    if (directory.written(key).empty()) keys.emplace_back(key, config::toml_string(value));
  };
  add("store", plan.store.url);
  add("store-id", id.hex());
  if (!plan.anchor.empty()) add("anchor", plan.anchor);
  if (request.accept_rollback_risk && directory.written("accept-rollback-risk").empty())
    keys.emplace_back("accept-rollback-risk", "true");
  add("genesis", "genesis.json");
  add("network", "network.json");
  add("tls", directory.spelling_of(plan.tls));
  add("key", plan.key.is_file() ? directory.spelling_of(plan.key.key) : plan.key.key);
  if (!plan.key.passphrase.file.empty()) add("passphrase-file", directory.spelling_of(plan.key.passphrase.file));
  if (plan.key.key.starts_with("pkcs11:")) add("pin-refusal-file", "pin-refused");
  if (!request.signer.empty() && directory.written("signer").empty()) add("signer-address", request.signer);
  if (directory.written("store-id").empty())
    return directory.write(config::first_file(directory.file(), keys, listeners_for(address, request.signer)));
  const std::string text =
      config::with_keys(directory.file(), keys) + config::signer_table(directory.file(), request.signer);
  return text == directory.file().text ? Result<void>() : directory.write(text);
}

}  // namespace

Result<InitResult> init_validator(const ValidatorDirectory& directory, const InitRequest& request) {
  ZEF_TRY_ASSIGN(auto& descriptor, draft_descriptor(request, directory));
  ZEF_TRY_ASSIGN(auto& plan, plan_init(request, directory));
  if (!plan.key.is_file() && !is_present(directory.joined_path()) &&
      (descriptor.reward_key == protocol::PublicKey() || descriptor.reward_key == descriptor.public_key))
    return fail(ErrorKind::refused, unspendable_reward(descriptor.name) +
                                        ": create a key with 'zef keys create', and name it with --reward-key");
  ZEF_TRY(check_signer(request.signer, descriptor.address, directory.file()));
  ZEF_TRY(check_store_for(plan, request, directory));
  if (plan.anchor.empty() && !plan.accepts_rollback_risk && (plan.generates_key || request.key_is_unused) &&
      plan.guard.id.empty() && request.ask_for_anchor)
    plan.anchor = request.ask_for_anchor();
  ZEF_TRY(check_rollback_protection(plan.anchor, plan.store.url, plan.accepts_rollback_risk));
  ZEF_TRY(check_anchor_for(plan, request, directory));
  ZEF_TRY(sign_descriptor(plan, descriptor));
  ZEF_TRY_ASSIGN(const auto& id, claim_store(plan, descriptor.public_key));
  ZEF_TRY(write_configuration(plan, request, directory, descriptor.address, id));
  const bool ca_is_elsewhere = !is_present(plan.tls / "ca.key") && is_present(plan.tls / "ca.pem") &&
                               (is_present(directory.descriptor_path()) || is_present(plan.tls / "w0.pem"));
  if (!ca_is_elsewhere) ZEF_TRY(issue_certificates(plan.tls, request.workers, {}));
  ZEF_TRY(files::write_file(directory.descriptor_path(), as_bytes(reconfig::text_of(descriptor))));
  return InitResult{std::move(descriptor), plan.generates_key ? plan.key.key : "", plan.key.passphrase.file,
                    !plan.guard.id.empty()};
}

}  // namespace zef::setup
