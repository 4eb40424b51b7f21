// Reconfigures a running network with the commands that its operators would use (docs/operate/reconfiguration.md).
//
// Thread rule: the main thread, which is the loop's: it starts processes.
#pragma once

#include <string>
#include <vector>

#include "localnet/local_network.h"

namespace zef::measurements {

class EpochSteps {
 public:
  // Of a network in its first epoch.
  EpochSteps(Executor& executor, localnet::LocalNetwork& network);

  // Replaces the validators at `indexes` with newcomers. `changes` are further flags of `zef epoch draft`. Runs draft,
  // approve, follow, ready, adopt, announce and sweep, and then stops the replaced validators.
  [[nodiscard]] Task<Result<void>> change(std::vector<std::size_t> indexes, std::vector<std::string> changes);

  // Those that have left: their numbers in the local network.
  [[nodiscard]] const std::vector<std::size_t>& retired() const { return retired_; }

 private:
  using Words = std::vector<std::string>;
  [[nodiscard]] Task<Result<void>> run(Words command) const;
  // `command`: approve or adopt.
  [[nodiscard]] Task<Result<void>> vote(std::string command, std::string proposal) const;
  // `command`: one that reaches all validators.
  [[nodiscard]] Task<Result<void>> run_with_network(Words command) const;
  [[nodiscard]] Task<Result<void>> sweep() const;
  [[nodiscard]] Words key_of(std::size_t validator) const;

  Executor& executor_;
  localnet::LocalNetwork& network_;
  std::vector<std::size_t> members_;  // by committee index: their numbers in the local network
  std::vector<std::size_t> retired_;
  std::size_t proposals_ = 0;
};

}  // namespace zef::measurements
