// Keeps a QuorumDriver in touch with the committee (docs/reference/epoch-rules.md, H14). It merges the directories of the
// user's gateway and of all members' gateways after a new epoch, and when no quorum responds. Directories are verified, and
// teach epochs only to a client that cannot ask a quorum.
//
// Thread rule: the executor's thread. The network outlives it, and the driver is not used after it.
#pragma once

#include <map>

#include "client/connection/transport.h"
#include "client/find_network.h"
#include "client/quorum_driver.h"

namespace zef::client {

class DirectoryFollower {
 public:
  // The least time between two downloads from one source.
  static constexpr Duration download_gap = std::chrono::seconds(10);

  // Teaches `network` the saved epochs. Errors: corrupt.
  [[nodiscard]] static Result<std::unique_ptr<DirectoryFollower>> open(Executor& executor, const Network& network,
                                                                       const SavedDirectory& saved);

  [[nodiscard]] SavedDirectory saved() const;
  [[nodiscard]] AllowedHosts allowed_hosts() const { return hosts_; }
  // Those of epoch 0, for a new driver. A validator without a contact has an empty one.
  [[nodiscard]] std::vector<net::Address> first_addresses() const;
  // Whether a quorum of the newest committee has addresses.
  [[nodiscard]] bool locates_quorum() const;

  // Takes over the driver's on_epochs() and on_no_quorum(). `on_change` runs whenever saved() has changed.
  void follow(QuorumDriver& quorum, std::function<void()> on_change);

  // Merges the directory of the user's gateway. Errors: those of download(), and refused (it lies).
  [[nodiscard]] Task<Result<void>> read_first();
  // Merges the directories of all sources, and waits for them for at most `limit`.
  [[nodiscard]] Task<> read_all(Duration limit);

 private:
  // The key of a member, or none for the user's gateway. A member is one source, however many URLs it publishes.
  using Source = std::optional<PublicKey>;

  DirectoryFollower(Executor& executor, const Network& network, const SavedDirectory& saved);
  [[nodiscard]] std::optional<net::Address> address_in_contact(const PublicKey& key) const;
  void start_downloads();
  Task<> read_source(Source source, std::string gateway);
  // cancelled: the directory has unknown epochs, and must wait until the validators name them or fail to respond.
  Task<Result<void>> read(std::string gateway, bool is_first);
  void apply();
  Task<bool> search(Duration limit);

  Executor& executor_;
  const Network& network_;
  std::string url_;
  AllowedHosts hosts_;
  Contacts contacts_;
  QuorumDriver* quorum_ = nullptr;
  std::function<void()> on_change_;
  std::pair<Epoch, Contacts> applied_;
  std::uint64_t moves_ = 0;  // epochs and addresses that the driver has got
  std::uint64_t moves_reported_ = 0;
  std::map<Source, MonotonicTime> next_download_;
  std::size_t downloads_ = 0;
  bool is_searching_ = false;        // no quorum has responded, so the downloads in flight may teach epochs
  Event download_ended_{executor_};  // set and reset at once
  TaskScope scope_;                  // last: its tasks use everything above
};

}  // namespace zef::client
