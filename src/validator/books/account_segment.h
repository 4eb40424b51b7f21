// An account's history as books store it: executed requests with their certifying votes, received credits, and evidence
// against validators. It is smaller than the WAL records: derivable fields are omitted, and consecutive requests share
// the newest certificate.
//
// Pure; any thread.
#pragma once

#include <optional>
#include <variant>
#include <vector>

#include "codec/bcs.h"
#include "protocol/messages.h"

namespace zef::books {

// Consecutive requests of one account, and the votes for the last of them: a Proof by a Confirm certificate.
struct Chain {
  protocol::Epoch epoch;  // of all of them
  protocol::SequenceNumber first;
  protocol::Hash previous;  // of the first
  codec::Bounded<protocol::Operation, 1, protocol::proof_requests_max> operations;
  decltype(protocol::Certificate::votes) votes;
  friend bool operator==(const Chain&, const Chain&) = default;
  static constexpr auto fields =
      codec::fields<&Chain::epoch, &Chain::first, &Chain::previous, &Chain::operations, &Chain::votes>;
};
// Instances are decided by other certificates; their proofs stay as they are.
using Certified = std::variant<Chain, protocol::Proof>;

// What a proof vouches for from this number on; `from` is among its requests.
[[nodiscard]] Certified certified_of(const protocol::Proof& proof, protocol::SequenceNumber from);
// The same proof without the requests before that number.
[[nodiscard]] protocol::Proof proof_from(const protocol::Proof& proof, protocol::SequenceNumber from);
// Rebuilds the proof. It does not verify it.
[[nodiscard]] protocol::Proof proof_of(const protocol::NetworkId& network, const protocol::Uid& account,
                                       const Certified& certified);

// The sequence numbers of its requests: [first, end). Nothing if the proof is malformed.
struct Numbers {
  protocol::SequenceNumber first;
  protocol::SequenceNumber end;
};
[[nodiscard]] std::optional<Numbers> numbers_of(const Certified& certified);
[[nodiscard]] std::optional<Numbers> numbers_of(const protocol::Proof& proof);

// One account's history over some period.
struct AccountSegment {
  protocol::Uid account;
  protocol::SequenceNumber executed_from;  // of its requests the first; without any, at most the number of the next one
  std::vector<Certified> executed;         // each continues the one before
  std::uint64_t received_from = 0;         // so many credits came before these
  std::vector<protocol::ReceivedCredit> received;
  std::vector<Bytes> evidence;  // WAL records of conflicts (C5)
  friend bool operator==(const AccountSegment&, const AccountSegment&) = default;
  static constexpr auto fields =
      codec::fields<&AccountSegment::account, &AccountSegment::executed_from, &AccountSegment::executed,
                    &AccountSegment::received_from, &AccountSegment::received, &AccountSegment::evidence>;

  [[nodiscard]] bool empty() const { return executed.empty() && received.empty() && evidence.empty(); }
  // The number of the request that comes after these.
  [[nodiscard]] protocol::SequenceNumber executed_end() const;
  [[nodiscard]] std::uint64_t received_end() const { return received_from + received.size(); }
};

// Adds what follows, to the newest certificate where one vouches for all of it: not across a multiple of 256 requests.
void add(std::vector<Certified>& executed, Certified next);

}  // namespace zef::books

ZEF_CODEC_DECLARE(zef::books::Certified);
