// The directory of a local network without its processes: making it, opening it, and where things are in it.
//
// The directory:
//   net.json                 settings and format version; written last: a directory without it was never used
//   genesis.json             (genesis.bcs with more than 10,000 accounts)
//   network.json             where the balancers listen
//   passphrase               0600, random: unlocks the validators' keys and the wallet
//   wallet.sqlite            the keys of all genesis accounts; or
//   accounts.seed            0600: from which the accounts' keys are derived (account_key)
//   gateways.json            their ports
//   operator.token           0600: opens the operator's view of the gateways' pages
//   faucet.url               the faucet that this run offers, if any
//   live/                    the accounts of the faucet and of background traffic (live_accounts.h)
//   validator-<i>/key        encrypted signing key
//   validator-<i>/tls/       internal certificates
//   validator-<i>/store/     the object store, unless it is elsewhere
//   validator-<i>/store-id   the id that its store must have (store_pin.h)
//   validator-<i>/public/    what it publishes, if it does: certified/ and states/
//   validator-<i>/workers    how many workers it shall have now: written by its controller, followed here
//   validator-<i>/logs/      one file per process; spool/: what they have not shipped yet
//   lock                     held while a process uses the directory
//
// Accounts: 0 to N-1 are for users and hold `balance` each; N to N+V-1 are the reward accounts of the validators and
// begin empty.
//
// Creation is safe to interrupt: the file "making" is written first, and net.json last. A directory with "making" and
// without net.json was never used, so the next open() clears it and starts again. No object store is touched before
// net.json exists.
//
// Thread rule: blocking; the main thread.
#pragma once

#include <functional>

#include "base/task.h"
#include "client/network_file.h"
#include "crypto/keys.h"
#include "crypto/recovery_phrase.h"
#include "files/file_lock.h"
#include "protocol/currency.h"
#include "protocol/genesis.h"

namespace zef::localnet {

// Fees of a network that did not choose others: a plain transfer costs a few hundred units per validator.
[[nodiscard]] protocol::FeeSchedule default_fees();

// What a new network is made with. An existing one keeps what it has: a value that is given and differs is an error.
struct LocalNetworkOptions {
  std::optional<std::uint64_t> validators;           // 4
  std::optional<std::uint64_t> workers;              // of each validator, at least: 2
  std::optional<std::uint64_t> workers_max;          // at most: `workers`
  std::optional<std::uint64_t> accounts;             // for users: 100
  std::optional<std::uint64_t> balance;              // of each of them: 1,000,000,000
  std::optional<protocol::Currency> currency{};      // none
  std::optional<std::string> store;                  // "": in the directory; "file:///base": base/validator-<i>
  std::optional<std::uint64_t> fee_period_ms;        // 10,000
  std::optional<std::uint64_t> flush_delay_ms;       // of the workers' WALs: 2
  std::optional<std::uint64_t> checkpoint_every_ms;  // 30,000; 0: never
  std::optional<bool> wallet;                        // true: wallet.sqlite; false: accounts.seed
  // From now on, all validators publish their books in validator-<i>/public/.
  bool publish = false;
  // Of this run only: a process beside the workers has the key and signs for them (docs/operate/keys.md).
  bool signer = false;
  // Of this run only: each validator has a gateway for programs (docs/integrate/gateway.md).
  bool gateway = false;
  std::string faucet;              // of this run: URL of a faucet that the gateways' pages name
  bool own_faucet = false;         // of this run: choose a port for a LocalFaucet, unless `faucet` is set
  std::string log_level = "info";  // of all processes, in this run
  // Of this run only: further flags of all workers and all controllers, and the delay before a process is restarted.
  std::vector<std::string> worker_flags;
  std::vector<std::string> controller_flags;
  Duration restart_delay = std::chrono::milliseconds(100);
  std::vector<std::string> gateway_flags{};
  std::string program{};  // of the validators' processes; empty: this one
};

// The complete settings, as stored in net.json.
struct LocalNetworkSettings {
  std::string format;  // local_network_format
  protocol::NetworkId network;
  std::uint64_t validators = 0;
  std::uint64_t workers = 0;
  std::uint64_t workers_max = 0;
  std::uint64_t accounts = 0;
  std::uint64_t balance = 0;
  std::string store;
  std::uint64_t fee_period_ms = 0;
  std::uint64_t flush_delay_ms = 0;
  std::uint64_t checkpoint_every_ms = 0;
  std::uint64_t store_threads = 0;
  bool wallet = true;
  static constexpr auto fields =
      codec::fields<&LocalNetworkSettings::format, &LocalNetworkSettings::network, &LocalNetworkSettings::validators,
                    &LocalNetworkSettings::workers, &LocalNetworkSettings::workers_max, &LocalNetworkSettings::accounts,
                    &LocalNetworkSettings::balance, &LocalNetworkSettings::store, &LocalNetworkSettings::fee_period_ms,
                    &LocalNetworkSettings::flush_delay_ms, &LocalNetworkSettings::checkpoint_every_ms,
                    &LocalNetworkSettings::store_threads, &LocalNetworkSettings::wallet>;
};
inline constexpr std::string_view local_network_format = "zefchain-local-network-3";

// `what` like "making keys"; `total` 0: unknown.
using LocalNetworkProgress = std::function<void(std::string_view what, std::uint64_t done, std::uint64_t total)>;

class NetworkDirectory {
 public:
  // See LocalNetwork::open.
  [[nodiscard]] static Result<NetworkDirectory> open(const std::filesystem::path& dir,
                                                     const LocalNetworkOptions& options,
                                                     const LocalNetworkProgress& progress, WallTime now);

  // Reads only the settings and takes no lock, so the network may be running. Checks `validator`, if it is given.
  [[nodiscard]] static Result<NetworkDirectory> view(const std::filesystem::path& dir,
                                                     std::optional<std::uint64_t> validator = {});

  [[nodiscard]] std::filesystem::path genesis_path() const;
  [[nodiscard]] std::filesystem::path network_path() const { return dir / "network.json"; }
  [[nodiscard]] std::filesystem::path scrape_targets_path() const { return dir / "metrics.json"; }
  [[nodiscard]] std::filesystem::path wallet_path() const { return dir / "wallet.sqlite"; }
  [[nodiscard]] std::filesystem::path passphrase_path() const { return dir / "passphrase"; }
  [[nodiscard]] std::filesystem::path gateways_path() const { return dir / "gateways.json"; }
  [[nodiscard]] std::filesystem::path operator_token_path() const { return dir / "operator.token"; }
  [[nodiscard]] Result<void> make_operator_token() const;  // if it is missing
  [[nodiscard]] std::filesystem::path live_path() const { return dir / "live"; }
  [[nodiscard]] Result<void> record_faucet(const std::string& url) const;  // "" removes the record
  [[nodiscard]] std::filesystem::path validator_path(std::size_t validator) const;
  [[nodiscard]] std::filesystem::path key_path(std::size_t index) const { return validator_path(index) / "key"; }
  [[nodiscard]] std::filesystem::path log_path(std::size_t validator, std::string_view process) const;
  [[nodiscard]] std::filesystem::path log_spool_path(std::size_t index) const {
    return validator_path(index) / "logs" / "spool";
  }
  [[nodiscard]] std::string store_url(std::size_t validator) const;
  [[nodiscard]] std::filesystem::path store_id_path(std::size_t index) const {
    return validator_path(index) / "store-id";
  }
  [[nodiscard]] std::filesystem::path tls_path(std::size_t index) const { return validator_path(index) / "tls"; }
  [[nodiscard]] std::filesystem::path worker_count_path(std::size_t index) const {
    return validator_path(index) / "workers";
  }
  [[nodiscard]] std::string worker_name(std::size_t worker) const { return "w" + std::to_string(worker); }
  [[nodiscard]] Result<crypto::SecretBytes> read_seed() const;  // of accounts.seed
  [[nodiscard]] bool is_newcomer(std::size_t validator) const { return validator >= settings.validators; }

  // A validator that gets this committee index in a later epoch: its key, its certificates, and its address as the
  // last one of `endpoints`. Neither net.json nor network.json names it. Errors: io.
  [[nodiscard]] Result<void> add_newcomer(protocol::ValidatorIndex seat);

  std::filesystem::path dir;  // absolute
  bool is_new = false;
  LocalNetworkSettings settings;
  protocol::Genesis genesis;
  client::NetworkFile endpoints;

 private:
  NetworkDirectory(std::filesystem::path absolute, std::optional<files::FileLock> lock)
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

// The key of a genesis account of a network that has a seed.
[[nodiscard]] crypto::SigningKey derive_account_key(ByteView seed, std::uint64_t account);

}  // namespace zef::localnet
