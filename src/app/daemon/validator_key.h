// Opens the validator's key: an encrypted file, or a key in an HSM or a KMS (docs/operate/keys.md).
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/task.h"
#include "crypto/keys.h"
#include "crypto/passphrase.h"
#include "net/loop.h"
#include "protocol/genesis.h"
#include "terminal/command.h"

namespace zef::daemon {

struct KeyFlags {
  std::string key;
  terminal::PassphraseOptions passphrase;
  std::uint64_t signatures_per_second_max = 0;
  std::optional<double> free_signatures_per_second_max{};
  std::filesystem::path pin_refusal_file{};

  // --key and the flags of its passphrase.
  CLI::Option* add_to(CLI::App& app);
  // The flags with which a server limits its use of an HSM or KMS.
  void add_server_options_to(CLI::App& app);
  // Of a file, and not of a device or service.
  [[nodiscard]] bool is_file() const;
  // The passphrase of the file, or the PIN of the HSM; nothing if neither is needed. Before there is a loop, which takes
  // the signals that end a prompt.
  using Secret = std::optional<crypto::Passphrase>;
  [[nodiscard]] Result<Secret> read_secret() const;
  [[nodiscard]] Result<crypto::SigningKey> open_file(const Secret& secret) const;
  // What open() would find wrong with the key's files. It never prompts, and sends no PIN: an HSM counts the attempts.
  [[nodiscard]] Result<void> check_files(const protocol::Genesis& genesis, bool newcomer) const;
  // Of either kind, in this process. Turns the loop.
  [[nodiscard]] Result<std::unique_ptr<crypto::Signer>> open(net::Loop& loop, Secret secret) const;
  // The same as a task, which this object outlives. Only a KMS is awaited; the others block.
  [[nodiscard]] Task<Result<std::unique_ptr<crypto::Signer>>> open_async(Executor& executor, Secret secret) const;

  // A warning if this key is in an HSM or KMS and owns an account of the genesis, which no wallet can spend; else "".
  [[nodiscard]] std::string unspendable_fees(const protocol::Genesis& genesis,
                                             const crypto::PublicKey& public_key) const;
  void warn_of_unspendable_fees(const protocol::Genesis& genesis, const crypto::PublicKey& public_key) const;
};

// Creates a private file with a passphrase or token of 64 random hexadecimal digits.
[[nodiscard]] Result<void> write_random_secret(const std::filesystem::path& path);

}  // namespace zef::daemon
