// Compares what an audit with status 0 printed or exported with the real run.
#pragma once

#include <stdexcept>

#include "codec/json.h"
#include "real_run.h"

namespace zef::forgeries {

// A disagreement between the auditor and the oracle is an exception, which ends the trial.
inline void require(bool holds, const std::string& otherwise) {
  if (!holds) throw std::runtime_error(otherwise);
}

using Lines = std::multiset<std::string>;  // rows, with a space between columns
[[nodiscard]] Lines rows_of(const std::filesystem::path& file, const std::string& query);
// The export's movements explain every balance, and balances and burns total the supply.
void check_reconciles(const std::filesystem::path& file);

// The export holds exactly this ledger and its credits, and the accounts that a fresh validator derives from it.
void check_export(const RealRun& real, const std::filesystem::path& file, const Cut& ledger);

// The proof names a real state and a lower bound of its balance. `is_complete`: some source has all history.
void check_account(const RealRun& real, const Uid& account, const codec::Json& proof, bool is_complete);

}  // namespace zef::forgeries
