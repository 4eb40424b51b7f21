// A healer's passes inside a command, for a validator that the command reaches as any client does (migration/lag.h).
//
// Thread rule: the main thread; blocking.
#pragma once

#include "migration/lag.h"
#include "migration/seat_link.h"
#include "setup/peers.h"

namespace zef::setup {

using ProgressLine = std::function<void(std::uint64_t done, std::uint64_t total)>;
// Shows the percentage and the time left on stderr, for as long as the result exists.
[[nodiscard]] ProgressLine progress_line(const Clock& clock, std::string what);

class CatchUp {
 public:
  struct Options {
    std::vector<std::string> from{};  // buckets to read before the committee's own history
    double accounts_per_second = 0;   // 0: no limit
    std::string title = "catching up";
  };
  // The session outlives it. A seat whose key is all zeros stands for a validator whose key is unknown.
  CatchUp(wallet::Session& session, protocol::ValidatorIndex index, const protocol::Seat& seat, Options options);

  // Returns the validator's totals once it is level. A later call continues from the cursors of this one.
  // Errors: those of Lag::become_level().
  [[nodiscard]] Task<Result<protocol::Totals>> run();
  [[nodiscard]] const migration::LagMetrics& metrics() const { return lag_.metrics(); }
  [[nodiscard]] std::uint64_t accounts_advanced() const { return advanced_.count(); }
  [[nodiscard]] std::uint64_t books_read() const { return published_.books_opened(); }
  // The first bucket that could not be opened. It has been reported as a warning.
  [[nodiscard]] const std::optional<Error>& bucket_error() const { return bucket_error_; }

 private:
  migration::PublishedHistory::Options published_options(std::vector<std::string> urls);
  Task<> show_progress(std::uint64_t first);

  wallet::Session& session_;
  std::string title_;
  std::optional<Error> bucket_error_;
  migration::SeatLink target_;
  migration::BatchLinks links_{*session_.quorum};
  migration::PublishedHistory published_;
  migration::AdvancedAccounts advanced_;
  migration::Lag lag_;
};

}  // namespace zef::setup
