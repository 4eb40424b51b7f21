// A wallet opened for one command, by its flags.
//
// Thread rule: the main thread; blocking.
#pragma once

#include <variant>

#include "base/parallel.h"
#include "protocol/currency.h"
#include "terminal/command.h"
#include "wallet/session.h"

namespace zef::wallet_app {

using protocol::Currency;

enum class Reach { offline, online };

inline constexpr const char* network_id_help =
    "ID of the network at the URL in --network, from a source that you trust. Optional if the wallet remembers its "
    "network";
inline constexpr const char* no_network_specified =
    "no network specified; use --network URL and --id ID, or --dir for a local network, or --genesis";

// Whether a command's wallet exists, is created by it, or only names the network.
enum class WalletRole : std::uint8_t { existing, created, optional };

// Which wallet, and what opens it. The network is the one that the wallet remembers, unless flags name a URL or files.
// --dir D means D/wallet.sqlite, D/genesis.json, D/network.json and D/passphrase.
struct WalletFlags {
  std::filesystem::path dir;
  std::filesystem::path wallet;
  std::filesystem::path genesis;
  std::filesystem::path network;  // a file, or a URL until the genesis is loaded
  terminal::PassphraseOptions passphrase;
  bool json = false;
  std::shared_ptr<const protocol::Genesis> loaded{};  // set by load_genesis(), with `currency`
  Currency currency{};
  std::string id{};
  WalletRole role = WalletRole::existing;
  std::shared_ptr<const client::FoundNetwork> found{};  // in place of the files `genesis` and `network`

  // Sets `found` and the default wallet, unless the flags name files. With a URL it contacts the network, and an existing
  // wallet remembers the result.
  [[nodiscard]] Result<void> find_network();
  // Finds the network and reads its genesis, if there is one, because amounts in the other arguments depend on its currency.
  [[nodiscard]] Result<void> load_genesis();
  // The loaded genesis, or else that of the file.
  [[nodiscard]] Result<protocol::Genesis> read_genesis() const;
  // The same with the slow check of all its keys, for a genesis that no wallet has vouched for yet.
  [[nodiscard]] Result<protocol::Genesis> read_new_genesis() const;
  // Adds the passphrase flags even if nothing is signed, so that a script can pass the same flags to all commands.
  void add_to(CLI::App& app);
  // Fills in the paths that --dir implies.
  [[nodiscard]] WalletFlags with_directory() const;
  // As with_directory(), but fails with invalid_input if a path is missing.
  [[nodiscard]] Result<WalletFlags> complete(Reach reach = Reach::online) const;
  // Does not prompt for a wallet whose passphrase was removed.
  [[nodiscard]] Result<crypto::Passphrase> read_passphrase() const;

  // Prints the result of a command that succeeded: `object` with --json, else `text`.
  terminal::ExitCode print(const codec::Json& object, std::string_view text) const;
};

// Prints a JSON result, with the other orders that the command has completed, and its amounts also in the currency.
void print_result(codec::Json result, const Currency& currency);
// Whether this process has completed an order that was signed earlier or elsewhere.
[[nodiscard]] bool has_completed_earlier_orders();

// A failure as it is printed: `words` on stderr, and with --json the object on stdout too.
struct Rejection {
  terminal::ExitCode status;
  codec::Json object;
  std::string words;
};
// The result of a step of a command. A Failure is printed with the advice for its kind.
template <class T = void>
using Attempt = Result<T, std::variant<Error, client::Failure, Rejection>>;
using Exit = Attempt<terminal::ExitCode>;

// `error` is the machine-readable name, and `more` holds further members of the JSON object.
[[nodiscard]] std::unexpected<Rejection> reject(std::string_view error, const std::string& message,
                                                terminal::ExitCode status = terminal::ExitCode::failed,
                                                const codec::Json& more = codec::Json::object());
// For a failure that needs no advice beyond `suffix`, as when nothing was signed.
[[nodiscard]] std::unexpected<Rejection> reject(const client::Failure& failure, const std::string& suffix = {});
// Prints the failure of a command, unless it is an Error, which the program prints.
[[nodiscard]] Result<terminal::ExitCode> conclude(const Exit& exit, const WalletFlags& flags);
// Prints reject(failure), for commands outside `zef wallet`.
terminal::ExitCode report_unsigned(const client::Failure& failure, bool json);

// How the wallet is opened: to read, while other processes may write; to change what needs no key; to sign.
enum class Keys { locked, none, unlocked };

// Waits for another process that has the wallet open, and reports the wait on stderr at once.
[[nodiscard]] wallet::WalletUse wait_for_wallet(std::chrono::seconds most = std::chrono::seconds(90));

class WalletSession : public wallet::Session {
 public:
  [[nodiscard]] static Result<std::unique_ptr<WalletSession>> open(const WalletFlags& flags, Reach reach, Keys keys,
                                                                   client::SigningPolicy signing = {});
  // The network alone, for a wallet that is still to be made.
  [[nodiscard]] static Result<std::unique_ptr<WalletSession>> open_network(const WalletFlags& flags);
  // The same, once the validators have been asked for epochs.
  [[nodiscard]] static Result<std::unique_ptr<WalletSession>> open_newest(const WalletFlags& flags);
  void learn_epochs();
  // Whether a quorum of the newest committee that is known has responded. Otherwise later epochs may exist.
  [[nodiscard]] bool knows_newest() const { return knows_newest_; }

  const Currency currency = Currency::of_network(genesis.network_name);

  // The checked address, such as "3/0/17-k7qm".
  [[nodiscard]] std::string address(const protocol::Uid& account) const;
  // Adds `address` beside the member `account`, and `new_address` beside `new_account`.
  [[nodiscard]] codec::Json with_addresses(codec::Json object) const;

  // Runs a flow, and shows progress on stderr if it takes longer than a second.
  template <class T>
  [[nodiscard]] T run(std::string what, Task<T> task) {
    std::optional<T> result;
    TaskScope scope;
    scope.spawn(net::detail::keep_result(std::move(task), result));
    terminal::Progress progress(loop, std::move(what) + ", seconds elapsed");
    const MonotonicTime began = loop.now();
    while (!result) {
      loop.turn(std::chrono::milliseconds(200));
      const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(loop.now() - began).count();
      if (!result) progress.update(static_cast<std::uint64_t>(seconds), 0);
    }
    if constexpr (requires { name_unfit_validators(result->error()); })
      if (!*result) name_unfit_validators(result->error());
    return std::move(*result);
  }

  // As run(), for a flow that signs nothing new, so that its failure needs no advice.
  template <class T>
  [[nodiscard]] Attempt<T> query(std::string what, Task<client::Outcome<T>> task) {
    auto outcome = run(std::move(what), std::move(task));
    if (!outcome) return reject(outcome.error());
    return std::move(*outcome);
  }

  // Runs `flow` for the items 0 to count-1, several at a time, and shows the progress. Every result is set.
  template <class T>
  [[nodiscard]] std::vector<std::optional<T>> run_each(std::string what, std::size_t count,
                                                       std::function<Task<T>(std::size_t)> flow) {
    constexpr std::size_t at_once = 16;
    std::vector<std::optional<T>> results(count);
    terminal::Progress progress(loop, std::move(what));
    TaskScope scope;
    scope.spawn(in_parallel(loop, count, at_once, [&](std::size_t i) {
      progress.update(i, count);
      return net::detail::keep_result(flow(i), results[i]);
    }));
    while (scope.running() > 0) loop.turn();
    return results;
  }

  // A quorum is enough for the user; this gives the other validators a moment to catch up before the program exits.
  void update_other_validators();

 private:
  using Session::Session;
  [[nodiscard]] static Result<std::unique_ptr<WalletSession>> make(const WalletFlags& flags);
  void report_interruption(bool json);
  // If no quorum voted, adds the validators that respond but refuse to vote, with their reasons.
  void name_unfit_validators(client::Failure& failure);

  bool knows_newest_ = false;
  bool follows_directory_ = false;
};

// Asks a yes-or-no question on the terminal, and fails unless the user agrees. Without a terminal,
// the error advises --yes to do `action`.
[[nodiscard]] Attempt<> confirm(std::string_view question, std::string_view action);

// Whether a person can be asked about a doubt that must not stop a script: stdin and stderr are terminals, without --json.
[[nodiscard]] bool is_interactive(const WalletFlags& flags);

// Warns on stderr, in one line, if keys would be lost with the wallet's file.
void warn_of_unsaved_keys(wallet::Wallet& wallet);

// Warns on stderr about accounts that a search by key may have missed or has left out.
void warn_of_undiscovered(const wallet::Discovery& discovery);
// Its members of a JSON result.
[[nodiscard]] codec::Json discovery_json(const wallet::Discovery& discovery);

}  // namespace zef::wallet_app
