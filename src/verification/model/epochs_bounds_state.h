// The state of the model in epochs_bounds.cpp: what each validator holds for one sequence number of one account.
#pragma once

#include <array>

#include "model/epochs_bounds.h"
#include "model/epochs_pairs.h"
#include "model/epochs_rows.h"

namespace zef::model::epochs::bounds {

struct Validator {
  bool old_bound = false;  // its next bound may be one from before store format 4
  bool unchanged = false;
  bool credited = false;
  int epoch = 0;
  bool left = false;
  Requests executed = 0;
  bool serves_late = false;  // it executed on Late votes, and serves them to clients
  Requests pending = 0;
  Requests bound = 0;
  bool keeps = false;  // `kept` is its standing for the epoch before `epoch`
  Requests kept = 0;
  std::array<Requests, epochs_max> votes{};
  std::array<Choices, epochs_max - 1> standings{};

  static void each_field(auto& self, auto field) {
    field(1, self.old_bound);
    field(1, self.unchanged);
    field(1, self.credited);
    field(2, self.epoch);
    field(1, self.left);
    field(requests_max, self.executed);
    field(1, self.serves_late);
    field(requests_max, self.pending);
    field(requests_max, self.bound);
    field(1, self.keeps);
    field(requests_max, self.kept);
    for (auto& votes : self.votes) field(requests_max, votes);
    for (auto& standings : self.standings) field(13, standings);  // the highest pair is 0b1100
  }
  [[nodiscard]] Requests pending_or_bound() const { return pending != 0 ? pending : bound; }
  // E3: what its standing for that epoch names.
  [[nodiscard]] Requests named(int left_epoch) const {
    return keeps && epoch == left_epoch + 1 ? kept : pending_or_bound();
  }
};

struct State {
  std::array<Validator, validators_max> validators;
  bool leaked = false;
  bool swept = false;  // a sweep has left a pair at every member
  static void each_field(auto& self, auto field) {
    field(1, self.leaked);
    field(1, self.swept);
  }
};

}  // namespace zef::model::epochs::bounds
