// The progress of `zef validator recover`. A validator's Nth recovery has the subdirectory recovery-N:
//
//   progress.json                 the fields below; the recovery has not begun until this file exists
//   validator.key                 the new key, unless the operator supplies one; its passphrase stays outside
//   descriptor.json               of the new key
//   proposal.json                 for the other operators
//   validator.log                 of the validator that the command runs
//   abandoned                     created by an operator who gives this recovery up
//
// Thread rule: blocking.
#pragma once

#include <optional>
#include <vector>

#include "daemon/validator_key.h"
#include "ledger/identity/store_id.h"
#include "setup/validator_directory.h"

namespace zef::setup {

// Where a signing key is kept. Paths are spelt as in the configuration file.
struct RecordedKey {
  protocol::PublicKey public_key;
  std::string key;
  std::string passphrase_file;  // empty: prompt for the passphrase
  static constexpr auto fields =
      codec::fields<&RecordedKey::public_key, &RecordedKey::key, &RecordedKey::passphrase_file>;

  [[nodiscard]] static RecordedKey of(const ValidatorDirectory& directory, const daemon::KeyFlags& flags,
                                      const protocol::PublicKey& public_key);
  [[nodiscard]] daemon::KeyFlags flags(const ValidatorDirectory& directory) const;
  // The key itself, to sign for an account. Errors: refused (it is not in a file here), those of the file.
  [[nodiscard]] Result<crypto::SigningKey> open(const ValidatorDirectory& directory) const;
};

struct RecoveryRecord {
  std::uint32_t number = 0;  // counts from 1
  protocol::ValidatorIndex seat;
  RecordedKey old_key;
  RecordedKey new_key;
  std::string old_address;
  std::string address;
  std::string store;
  std::string anchor;                       // empty: no external anchor
  std::optional<ledger::StoreId> store_id;  // once it is set, the new key gets no other store
  bool initialised = false;
  bool caught_up = false;
  bool complete = false;
  static constexpr auto fields =
      codec::fields<&RecoveryRecord::number, &RecoveryRecord::seat, &RecoveryRecord::old_key, &RecoveryRecord::new_key,
                    &RecoveryRecord::old_address, &RecoveryRecord::address, &RecoveryRecord::store,
                    &RecoveryRecord::anchor, &RecoveryRecord::store_id, &RecoveryRecord::initialised,
                    &RecoveryRecord::caught_up, &RecoveryRecord::complete>;

  // The subdirectory of this recovery.
  [[nodiscard]] std::filesystem::path path(const ValidatorDirectory& directory) const;
  [[nodiscard]] Result<void> save(const ValidatorDirectory& directory) const;
};

// All recoveries of the validator, the oldest first. Errors: corrupt, io.
[[nodiscard]] Result<std::vector<RecoveryRecord>> read_recoveries(const ValidatorDirectory& directory);

}  // namespace zef::setup
