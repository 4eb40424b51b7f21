// What validators sign as answers to one question (votes for a value, states after an execution), until valid answers
// have the weight of a quorum. Inside of the quorum driver.
//
// Signatures are checked once the answers that are there may make a quorum, so what comes later costs nothing. All
// questions whose answers came in the same turn of the event loop are checked together, at its end (gathering.cpp).
#pragma once

#include <optional>
#include <vector>

#include "base/task.h"
#include "client/verdict.h"
#include "protocol/verification.h"

namespace zef::client {

struct SignedAnswer {
  ValidatorIndex validator;
  Hash leaf;  // signing_leaf() of what it signed
  BatchSignature signature;
  std::optional<std::size_t> root = std::nullopt;  // place in the root checks; nothing: the signature has a wrong form
};

struct Gathering {
  Gathering(Executor& executor, const Network& network) : verdict(network), done(executor) {}

  std::vector<SignedAnswer> valid;
  std::vector<SignedAnswer> in_check;   // until the end of the turn
  std::vector<SignedAnswer> unchecked;  // not enough for a quorum yet
  Weight weight = 0;                    // of `valid`
  Weight unchecked_weight = 0;
  std::size_t badly_signed = 0;
  std::size_t running = 0;  // validators that may still say something
  Verdict verdict;
  bool finished = false;
  Event done;

  void finish() {
    finished = true;
    done.set();
  }
};

}  // namespace zef::client
