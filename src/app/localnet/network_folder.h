// The folder of a local network without its processes: making it, opening it, and where things are in it (the layout
// stands in local_network.h).
//
// Making one is cut short by nothing: the file "making" is there from the first step, net.json appears with the last.
// A folder with "making" and without net.json was never used, so the next open() removes what was made and begins
// again. No object store is touched before net.json exists.
//
// Thread rule: blocking; the main thread.
#pragma once

#include "crypto/recovery_phrase.h"
#include "files/file_lock.h"
#include "localnet/local_network.h"

namespace zef::localnet {

class NetworkFolder {
 public:
  // See LocalNetwork::open.
  [[nodiscard]] static Result<NetworkFolder> open(const std::filesystem::path& dir, const LocalNetworkOptions& options,
                                                  const LocalNetworkProgress& progress, WallTime now);

  // Of a network that may run: takes no lock, makes nothing, and knows the settings only.
  [[nodiscard]] static Result<NetworkFolder> view(const std::filesystem::path& dir);

  [[nodiscard]] std::filesystem::path genesis_path() const;
  [[nodiscard]] std::filesystem::path network_path() const { return dir / "network.json"; }
  [[nodiscard]] std::filesystem::path scrape_targets_path() const { return dir / "metrics.json"; }
  [[nodiscard]] std::filesystem::path wallet_path() const { return dir / "wallet.sqlite"; }
  [[nodiscard]] std::filesystem::path passphrase_path() const { return dir / "passphrase"; }
  [[nodiscard]] std::filesystem::path gateways_path() const { return dir / "gateways.json"; }
  [[nodiscard]] std::filesystem::path operator_token_path() const { return dir / "operator.token"; }
  [[nodiscard]] Result<void> make_operator_token() const;  // if it is missing
  [[nodiscard]] std::filesystem::path validator_path(std::size_t validator) const;
  [[nodiscard]] std::filesystem::path key_path(std::size_t validator) const {
    return validator_path(validator) / "key";
  }
  [[nodiscard]] std::filesystem::path log_path(std::size_t validator, std::string_view process) const;
  [[nodiscard]] std::filesystem::path log_spool_path(std::size_t validator) const {
    return validator_path(validator) / "logs" / "spool";
  }
  [[nodiscard]] std::string store_url(std::size_t validator) const;
  [[nodiscard]] std::filesystem::path store_id_path(std::size_t validator) const {
    return validator_path(validator) / "store-id";
  }
  [[nodiscard]] std::filesystem::path tls_path(std::size_t validator) const {
    return validator_path(validator) / "tls";
  }
  [[nodiscard]] std::filesystem::path worker_count_path(std::size_t validator) const {
    return validator_path(validator) / "workers";
  }
  [[nodiscard]] std::string worker_name(std::size_t worker) const { return "w" + std::to_string(worker); }
  [[nodiscard]] Result<crypto::SecretBytes> read_seed() const;  // of accounts.seed
  [[nodiscard]] bool is_newcomer(std::size_t validator) const { return validator >= settings.validators; }

  // A validator that takes this place in the committee with a later epoch: its key, its certificates, and its address as the
  // last one of `endpoints`. Neither net.json nor network.json names it. Errors: io.
  [[nodiscard]] Result<void> add_newcomer(protocol::ValidatorIndex place);

  std::filesystem::path dir;  // absolute
  bool is_new = false;
  LocalNetworkSettings settings;
  protocol::Genesis genesis;
  client::NetworkFile endpoints;

 private:
  NetworkFolder(std::filesystem::path absolute, std::optional<files::FileLock> lock)
      : dir(std::move(absolute)), lock_(std::move(lock)) {}

  Result<void> load_settings();
  Result<void> load(const LocalNetworkOptions& options);
  Result<void> make(const LocalNetworkOptions& options, const LocalNetworkProgress& progress, WallTime now);
  Result<void> make_certificates(std::size_t validator);  // that are missing
  Result<protocol::PublicKey> make_validator(std::size_t validator, const crypto::SecretBytes& passphrase);
  Result<std::vector<crypto::SigningKey>> make_account_keys(std::uint64_t count, const crypto::RecoveryPhrase& phrase,
                                                            const LocalNetworkProgress& progress);
  Result<void> make_endpoints();
  Result<void> make_wallet(const crypto::SecretBytes& passphrase, std::vector<crypto::SigningKey> keys,
                           const crypto::RecoveryPhrase& phrase, WallTime now);

  std::optional<files::FileLock> lock_;
};

// Ports of 127.0.0.1 that nobody listens at, and that no outgoing connection takes.
[[nodiscard]] Result<std::vector<std::uint16_t>> free_ports(std::size_t count, Rng& rng);

// The key of a genesis account of a network that has a seed.
[[nodiscard]] crypto::SigningKey derive_account_key(ByteView seed, std::uint64_t account);

}  // namespace zef::localnet
