#include "setup/recovery_plan.h"

#include <algorithm>

#include "crypto/sealed.h"
#include "daemon/anchor_setup.h"
#include "daemon/store_location.h"
#include "daemon/store_setup.h"
#include "files/files.h"
#include "setup/new_key.h"
#include "setup/recovery_reward.h"

namespace zef::setup {
namespace {

using terminal::invalid_usage;

// Whether the request is for this recovery. An unfinished one is never dropped silently: its key may be adopted.
Result<bool> continues(const ValidatorDirectory& directory, const RecoveryRecord& record,
                       const RecoveryRequest& request) {
  const std::filesystem::path abandoned = record.path(directory) / "abandoned";
  const bool same_store = daemon::is_same_store(request.store, record.store);
  if (is_present(abandoned) || (record.complete && !same_store)) return false;
  const auto differs = [&](const char* flag, const std::string& before) {
    return fail(ErrorKind::refused,
                fmt::format("the recovery in {} was started {}: repeat that command. To start again with another key "
                            "and another empty store, first create the file {}",
                            record.path(directory).string(),
                            before.empty() ? fmt::format("without {}", flag) : fmt::format("with {} {}", flag, before),
                            abandoned.string()));
  };
  const auto given = RecordedKey::of(directory, {.key = request.key, .passphrase = {request.passphrase_file}}, {});
  if (!same_store) return differs("--store", record.store);
  if (!request.anchor.empty() && !daemon::is_same_store(request.anchor, record.anchor))
    return differs("--anchor", record.anchor);
  if (!request.address.empty() && request.address != record.address) return differs("--address", record.address);
  const daemon::KeyFlags key = record.new_key.flags(directory);
  if (!given.key.empty() && given.key != record.new_key.key) return differs("--key", key.key);
  if (!given.passphrase_file.empty() && given.passphrase_file != record.new_key.passphrase_file)
    return differs("--passphrase-file", key.passphrase.file);
  return true;
}

// K1. An old location that looks empty may be a volume that is not mounted.
Result<void> check_locations(const ValidatorDirectory& directory, const RecoveryRequest& request) {
  for (const auto& [flag, url] : {std::pair("--store", request.store), {"--anchor", request.anchor}})
    for (const char* old : {"store", "anchor"})
      if (daemon::stores_overlap(url, directory.written(old)))
        return fail(ErrorKind::refused,
                    fmt::format("{} overlaps the validator's old {}, which a recovery leaves alone: name another "
                                "bucket, prefix or directory",
                                flag, old));
  if (request.anchor.empty() && !directory.setting("anchor").empty())
    return invalid_usage("this validator has an external anchor: add --anchor with an empty location for the new one");
  return daemon::check_rollback_protection(request.anchor, request.store, directory.accepts_rollback_risk());
}

// The key in the configuration. It may have been lost with the store.
Result<RecordedKey> configured_key(const ValidatorDirectory& directory) {
  const daemon::KeyFlags flags{.key = directory.setting("key"), .passphrase = {directory.setting("passphrase-file")}};
  if (const auto sealed = files::read_file(flags.key, crypto::sealed_size_max))
    if (const auto key = crypto::sealed_public_key(*sealed)) return RecordedKey::of(directory, flags, *key);
  if (is_present(directory.descriptor_path())) {
    ZEF_TRY_ASSIGN(const auto& descriptor, reconfig::read_descriptor(directory.descriptor_path()));
    return RecordedKey::of(directory, flags, descriptor.public_key);
  }
  if (flags.is_file())
    return fail(ErrorKind::not_found,
                fmt::format("{} names no readable key file, so the validator's seat is unknown: restore the key, or {}",
                            directory.config_path().string(), directory.descriptor_path().string()));
  ZEF_TRY_ASSIGN(auto& secret, flags.read_secret());
  net::Loop loop;
  ZEF_TRY_ASSIGN(const auto& remote, flags.open(loop, std::move(secret)));
  return RecordedKey::of(directory, flags, remote->public_key());
}

// After an abandoned recovery, the key with the seat need not be the configured one.
Result<RecordedKey> seated_key(const RecordedKey& configured, const PeerSession& peers,
                               const std::vector<RecoveryRecord>& earlier) {
  for (const RecoveryRecord& record : earlier)
    for (const RecordedKey* key : {&record.old_key, &record.new_key})
      if (!peers.is_member(configured.public_key) && peers.is_member(key->public_key)) return *key;
  if (peers.is_member(configured.public_key)) return configured;
  return fail(ErrorKind::refused,
              fmt::format("the key {} has no seat in epoch {}: if it was replaced, use the directory with the newer "
                          "key. Otherwise join as a new validator (docs/operate/reconfiguration.md)",
                          configured.public_key.hex(), peers.network.newest().epoch.value()));
}

Result<void> check_address(PeerSession& peers, const RecoveryRecord& record) {
  const protocol::NewEpoch now = peers.unchanged();
  const protocol::Seat& own = now.seats.at(record.seat.value());
  for (const protocol::Seat& other : now.seats)
    if (&other != &own && other.validator.weight > 0 && reconfig::is_same_address(other.address, record.address))
      return invalid_usage("{} is the address of {}: pass another --address", record.address, other.validator.name);
  if (!reconfig::is_same_address(own.address, record.address) || !peers.why_not_ready(now, record.seat).empty())
    return {};
  return fail(ErrorKind::refused,
              fmt::format("{} still serves with its old key at {}: if this is the validator to recover, stop it first",
                          own.validator.name, own.address));
}

Result<RecordedKey> create_key(const ValidatorDirectory& directory, const PeerSession& peers,
                               const RecoveryRecord& record, const RecoveryRequest& request) {
  const std::filesystem::path path = record.path(directory);
  KeyPlan plan{.key = {.key = request.key, .passphrase = {request.passphrase_file}}};
  if (request.key.empty()) {
    plan.key.key = path / "validator.key";
    plan.generates_key = !is_present(plan.key.key);
    if (request.passphrase_file.empty())
      plan.key.passphrase.file = directory.beside(path.filename().string() + ".passphrase");
    plan.generates_passphrase = request.passphrase_file.empty() && !is_present(plan.key.passphrase.file);
    if (plan.generates_passphrase) ZEF_TRY(directory.check_passphrase_place(plan.key.passphrase.file));
  } else if (request.passphrase_file.empty() && (plan.key.is_file() || request.key.starts_with("pkcs11:"))) {
    return invalid_usage("--key needs --passphrase-file, so that the new validator can open the key");
  }
  reconfig::ValidatorDescriptor descriptor;
  descriptor.name = peers.unchanged().seats.at(record.seat.value()).validator.name;
  descriptor.address = record.address;
  descriptor.network = peers.genesis.network_name;
  const auto old = reconfig::read_descriptor(directory.descriptor_path());
  if (old && old->reward_key != old->public_key) descriptor.reward_key = old->reward_key;
  ZEF_TRY(reconfig::check_labels(descriptor));
  ZEF_TRY(files::make_directory(path));
  ZEF_TRY(files::sync_directory_of(path));
  ZEF_TRY(sign_descriptor(plan, descriptor));
  ZEF_TRY(check_never_seated(peers.network, descriptor.public_key));
  ZEF_TRY(files::write_file(path / "descriptor.json", as_bytes(reconfig::text_of(descriptor))));
  return RecordedKey::of(directory, plan.key, descriptor.public_key);
}

Result<RecoveryRecord> begin_recovery(const ValidatorDirectory& directory, PeerSession& peers,
                                      const RecoveryRequest& request, const std::vector<RecoveryRecord>& earlier) {
  ZEF_TRY(check_locations(directory, request));
  ZEF_TRY_ASSIGN(const auto& configured, configured_key(directory));
  if (request.key.empty() && directory.has_separate_signer())
    return invalid_usage(
        "this validator's signer keeps the key away from the workers, so none is generated in their directory: create "
        "one "
        "elsewhere with 'zef keys create', and name it with --key and --passphrase-file");
  if (request.key.empty() && !configured.flags(directory).is_file())
    return invalid_usage("the old key is in an HSM or a KMS: create a new key there, and name it with --key");
  ZEF_TRY(terminal::attributed_to("--store", daemon::check_empty_store(request.store)));
  if (!request.anchor.empty()) ZEF_TRY(terminal::attributed_to("--anchor", daemon::check_empty_store(request.anchor)));
  ZEF_TRY(peers.learn_epochs());

  RecoveryRecord record;
  record.number = earlier.empty() ? 1 : earlier.back().number + 1;
  record.store = request.store;
  record.anchor = request.anchor;
  ZEF_TRY_SET(record.old_key, seated_key(configured, peers, earlier));
  record.seat = *peers.network.newest().committee.index_of(record.old_key.public_key);
  record.old_address = peers.unchanged().seats.at(record.seat.value()).address;
  record.address = request.address.empty() ? record.old_address : request.address;
  if (!earlier.empty() && earlier.back().new_key.public_key == configured.public_key && !earlier.back().complete)
    record.old_address = earlier.back().address;  // the one for which the configuration listens
  ZEF_TRY(check_address(peers, record));
  record.new_key.key = request.key;
  ZEF_TRY(choose_reward_account(directory, peers, record, request.reward));  // before anything changes
  ZEF_TRY_SET(record.new_key, create_key(directory, peers, record, request));
  for (const RecoveryRecord& other : earlier)
    if (other.new_key.public_key == record.new_key.public_key)
      return fail(ErrorKind::refused,
                  fmt::format("--key got a store in {} already: create a new key", other.path(directory).string()));
  ZEF_TRY(record.save(directory));
  return record;
}

}  // namespace

Result<void> check_never_seated(const protocol::Network& network, const protocol::PublicKey& key) {
  for (std::uint64_t epoch = 0; epoch <= network.newest().epoch.value(); ++epoch)
    if (network.in(protocol::Epoch(epoch)).committee.index_of(key))
      return fail(ErrorKind::refused,
                  fmt::format("the key {} has had a seat since epoch {}, so it could vote twice with an empty store: "
                              "a recovery needs a new key",
                              key.hex(), epoch));
  return {};
}

Result<std::vector<RecoveryRecord>> plan_recovery(const ValidatorDirectory& directory, PeerSession& peers,
                                                  const RecoveryRequest& request) {
  ZEF_TRY_ASSIGN(auto& records, read_recoveries(directory));
  ZEF_TRY_ASSIGN(const bool known,
                 records.empty() ? Result<bool>(false) : continues(directory, records.back(), request));
  if (!known) ZEF_TRY_SET(records.emplace_back(), begin_recovery(directory, peers, request, records));
  return std::move(records);
}

}  // namespace zef::setup
