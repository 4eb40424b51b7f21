// The probes behind a validator's status: of the committee, of its workers, and of a single process.
//
// Thread rule: the loop's thread. The loop outlives all of them.
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/network_file.h"
#include "http/client.h"
#include "inspection/status_page.h"
#include "net/loop.h"

namespace zef::inspection {

inline constexpr Duration survey_time_max = std::chrono::seconds(5);

// Connections to all validators of a network, as a client has them.
class NetworkAccess {
 public:
  // Null if both paths are empty. Errors: invalid_input, not_found, refused (files of different networks).
  [[nodiscard]] static Result<std::unique_ptr<NetworkAccess>> open(net::Loop& loop,
                                                                   const std::filesystem::path& genesis,
                                                                   const std::filesystem::path& network);
  [[nodiscard]] static Result<std::unique_ptr<NetworkAccess>> open(net::Loop& loop, const protocol::Genesis& genesis,
                                                                   const std::filesystem::path& network);

  // Learns the newest committee, and the store's seat in it. Errors: refused (another network's store), those of the store.
  Task<Result<void>> follow(store::ObjectStore& store);
  [[nodiscard]] protocol::Epoch epoch() const { return network_.newest().epoch; }
  [[nodiscard]] const protocol::Network& network() const { return network_; }
  [[nodiscard]] const client::NetworkFile& file() const { return file_; }
  [[nodiscard]] const std::optional<protocol::PublicKey>& own_key() const { return own_key_; }
  [[nodiscard]] std::optional<std::size_t> own_seat() const;
  // Whether the published address of the store's seat is open. It sends no query, so it wakes no validator.
  Task<bool> reaches_own_address(Duration time_max, std::string store_mark);
  // Surveys the committee, for view.network and view.seen.
  Task<> probe(Duration time_max, client::SurveyEconomy economy, StatusView& view);
  // After probe(), and once the view has its healer: sets view.seen.missed_members.
  Task<> probe_previous_committee(Duration time_max, StatusView& view);
  // From now on, probe() also sets view.proposals.
  void list_proposals() { lists_proposals_ = true; }
  // After probe(): adds the store's own votes to view.proposals, if its validator rests or does not respond.
  Task<> add_own_votes(store::ObjectStore& store, StatusView& view);

 private:
  NetworkAccess(net::Loop& loop, const protocol::Genesis& genesis);
  void set_proposals(StatusView& view) const;
  bool survey_newest_committee();  // whether it is another than before

  net::Loop& loop_;
  protocol::Network network_;
  client::NetworkFile file_;
  std::optional<protocol::Epoch> surveyed_;
  MonotonicTime next_epoch_query_ = MonotonicTime::min();
  std::optional<protocol::PublicKey> own_key_;
  std::optional<std::size_t> store_seat_;  // the seat that the store was initialised for; read only if the key has none
  std::unique_ptr<net::Transport> transport_;
  std::vector<net::Address> addresses_;
  std::optional<client::Survey> survey_;
  bool lists_proposals_ = false;
  client::Reports reports_;
};

[[nodiscard]] std::vector<controller::FleetMember> by_name(std::vector<controller::FleetMember> members);

// Requests each worker's health over the internal port.
class WorkerProbe {
 public:
  WorkerProbe(Executor& executor, net::Transport& internal) : executor_(executor), internal_(internal) {}

  // Sets the workers of the view, as the fleet knows them. Takes at most 8 s; one call at a time.
  Task<> probe(const controller::Fleet& fleet, ledger::peer::AskHealth request, StatusView& view);

 private:
  Task<> ask(const controller::FleetMember& member, ledger::peer::AskHealth request, health::WorkerSeen& seen);

  Executor& executor_;
  net::Transport& internal_;
  std::map<ledger::WorkerId, std::unique_ptr<net::RpcClient>> links_;
};

// In the response of /readyz of a `zef validator` that runs no healer.
inline constexpr const char* no_healer_header = "Zef-No-Healer";

enum class Port { metrics, external };  // the second is reached as by clients, through the environment's proxy
// Whether a response must name its store. That of a `zef validator` does, except while it starts.
enum class Mark { optional, required };

// GET, for at most 4 MiB.
[[nodiscard]] Task<http::TransferResult> fetch_page(Executor& executor, std::string url, Port port = Port::metrics);
// The /readyz below this URL, which does not wake the process. A process of another store counts as silence.
[[nodiscard]] Task<health::SingleSeen> ask_single_process(Executor& executor, std::string url, std::string store_mark,
                                                          Port port, Mark marking = Mark::optional);

}  // namespace zef::inspection
