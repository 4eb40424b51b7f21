#include "setup/recovery_install.h"

#include "daemon/store_access.h"
#include "daemon/store_setup.h"
#include "files/files.h"
#include "ledger/reserved_store.h"
#include "setup/recovery_plan.h"

namespace zef::setup {
namespace {

using config::toml_string;

config::NewKeys keys_of(const ValidatorDirectory& directory, const RecoveryRecord& record) {
  config::NewKeys keys{{"store", toml_string(record.store)},
                       {"store-id", toml_string(record.store_id->hex())},
                       {"key", toml_string(record.new_key.key)},
                       {"newcomer", "true"}};
  if (!record.anchor.empty()) keys.emplace_back("anchor", toml_string(record.anchor));
  if (!record.new_key.passphrase_file.empty())
    keys.emplace_back("passphrase-file", toml_string(record.new_key.passphrase_file));
  const auto add_if_absent = [&](const char* key, const std::filesystem::path& path) {
    if (directory.written(key).empty()) keys.emplace_back(key, toml_string(directory.spelling_of(path)));
  };
  add_if_absent("genesis", directory.genesis_path());
  add_if_absent("network", directory.network_path());
  if (record.new_key.key.starts_with("pkcs11:")) add_if_absent("pin-refusal-file", directory / "pin-refused");
  return keys;
}

}  // namespace

Result<void> install_store(const ValidatorDirectory& directory, Peers& peers, RecoveryRecord& record) {
  daemon::StoreAccess access;
  ZEF_TRY(access.reach(record.store));
  if (record.store_id) {
    ZEF_TRY_ASSIGN(const auto& id, access.run(ledger::read_store_id(access.store())));
    if (id != record.store_id)
      return fail(ErrorKind::refused,
                  fmt::format("the store that this recovery created is no longer at {}: if it is lost too, recover "
                              "again with another empty --store",
                              record.store));
    if (record.initialised) return {};
  }
  ZEF_TRY(peers.learn_epochs());
  ZEF_TRY(check_never_seated(peers.network, record.new_key.public_key));  // the record may be from a backup
  if (!record.store_id) {
    ZEF_TRY_SET(record.store_id,
                access.run(ledger::reserve_store(access.store(), access.rng, record.new_key.public_key)));
    ZEF_TRY(record.save(directory));
  }
  ZEF_TRY(daemon::initialise({.store = {.url = record.store},
                              .guard = {.id = record.store_id->hex()},
                              .identity = {peers.network.id, record.seat},
                              .workers = directory.initial_workers(),
                              .epochs = &peers.network,
                              .newcomer = true,
                              .anchor = record.anchor}));
  record.initialised = true;
  return record.save(directory);
}

Result<void> install_configuration(const ValidatorDirectory& directory, const RecoveryRecord& record) {
  if (directory.written("store-id") == record.store_id->hex()) return {};
  ZEF_TRY_ASSIGN(const auto& text,
                 config::with_changes(directory.file(), keys_of(directory, record),
                                      listeners_for(record.old_address, ""), listeners_for(record.address, "")));
  const auto saved = directory / fmt::format("zef.before-recovery-{}.toml", record.number);
  if (!is_present(saved)) ZEF_TRY(files::write_file(saved, as_bytes(directory.file().text), 0600));
  return directory.write(text);
}

}  // namespace zef::setup
