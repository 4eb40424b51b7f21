// Output commit: everything that leaves a worker waits here until the records that it depends on are durable
// (docs/internals/wal.md, "Commit rules"). One queue, in order, because record numbers only grow: an answer that made no
// record depends on the newest record that existed when it was computed. Answers that are signed wait for that, too.
//
// Thread rule: one thread. Memory: bounded by the worker, which takes no new requests while too much waits.
#pragma once

#include <deque>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "base/mutant.h"
#include "ledger/peer_messages.h"
#include "ledger/wal.h"
#include "net/rpc.h"
#include "protocol/messages.h"
#include "shard/records.h"

namespace zef::worker {

using namespace ledger::peer;

// Whom to answer: a call of a client (through the balancer) or of another worker.
struct Caller {
  net::ConnectionId connection{};
  std::uint64_t request_id = 0;
  MonotonicTime asked{};  // when its turn began, of clients
};

struct ClientAnswer {
  Caller caller;
  Bytes body;  // BCS(protocol::Answer)
};
struct PeerAnswer {
  Caller caller;
  Bytes body;  // BCS(DeliveryResults)
};
// A history page is read from the store, hence only after what it may name is durable.
struct HistoryRead {
  Caller caller;
  std::variant<protocol::QueryExecuted, protocol::QueryReceived> query;
  // When it was asked: the records that there were, and how many requests or credits the account had.
  ledger::RecordNumber end = 0;
  std::uint64_t count = 0;
  bool testifies = false;  // the answer is a testimony of the first request that is asked for, in the place of the page
  // C1: the answer is this state, if that request has this hash.
  struct Acknowledgement {
    protocol::Hash request;
    protocol::AccountState state;
  };
  std::shared_ptr<const Acknowledgement> acknowledges = {};
};
// An answer that the history has confirmed, still to be signed.
using ConfirmedAnswer = std::variant<protocol::Testimony, protocol::AccountState>;
// Effects leave for their shard: what the outbox of the source holds for the destination below the index `end`. The
// batch is built from the outbox only when it goes (worker/delivery): one long proof may have effects for all shards,
// and a copy of it for each of them must not wait in memory.
struct EffectsOut {
  protocol::ShardId source;
  protocol::ShardId destination;
  std::uint64_t end = 0;
};
// A record of which the history takes a note, in stores without books.
struct HistoryNote {
  protocol::ShardId shard;
  ledger::RecordNumber number = 0;
  shard::Record record;
};
using Release = std::variant<ClientAnswer, PeerAnswer, HistoryRead, EffectsOut, HistoryNote>;

class ReleaseQueue {
 public:
  // Answers that one signature covers: they leave when their records are durable and the signature is there, whichever
  // comes last. What was pushed later does not wait for the signature.
  struct Signed {
    std::vector<ClientAnswer> answers;
    std::size_t count = 0;
    bool filled = false;
    bool durable = false;
  };
  using Reservation = std::shared_ptr<Signed>;

  // `after`: all records with a number below it must be durable first. Never lower than that of the one before.
  void push(ledger::RecordNumber after, Release release) {
    ++size_;
    bytes_ += bytes_of(release);
    const bool early = leaves_early(after, release);
    add(early, {after, std::move(release), nullptr});
  }
  [[nodiscard]] Reservation reserve(ledger::RecordNumber after, std::size_t count) {
    size_ += count;
    auto reservation = std::make_shared<Signed>(Signed{.count = count});
    add(mutant("answer_before_durable"), {after, {}, reservation});
    return reservation;
  }
  void fill(const Reservation& reservation, std::vector<ClientAnswer> answers) {
    ZEF_CHECK(answers.size() == reservation->count && !reservation->filled);
    reservation->answers = std::move(answers);
    reservation->filled = true;
    if (reservation->durable) late_.push_back(reservation);
  }
  // Hands over everything that may leave now; what waits for the log alone, in order.
  template <class Consumer>
  void release(ledger::RecordNumber confirmed, Consumer consume) {
    for (const Reservation& reservation : std::exchange(late_, {})) hand_over(*reservation, consume);
    while (!queue_.empty() && queue_.front().after <= confirmed) {
      Waiting next = std::move(queue_.front());
      queue_.pop_front();
      if (next.reservation == nullptr) {
        --size_;
        bytes_ -= bytes_of(next.release);
        consume(std::move(next.release));
      } else if (next.reservation->filled) {
        hand_over(*next.reservation, consume);
      } else {
        next.reservation->durable = true;
      }
    }
  }
  [[nodiscard]] std::size_t size() const { return size_; }  // answers that wait for a signature included
  // Whether a response of this size may wait here. Small ones are bounded by their number.
  [[nodiscard]] bool has_space_for(std::size_t bytes) const { return bytes <= 1024 || bytes_ <= 16U << 20; }

 private:
  static std::size_t bytes_of(const Release& release) {
    const auto* answer = std::get_if<ClientAnswer>(&release);
    return answer != nullptr ? answer->body.size() : 0;
  }
  struct Waiting {
    ledger::RecordNumber after;
    Release release;
    Reservation reservation;  // in the place of `release`
  };
  void add(bool early, Waiting waiting) {
    if (early) {
      waiting.after = 0;
      return queue_.push_front(std::move(waiting));
    }
    ZEF_CHECK(queue_.empty() || queue_.back().after <= waiting.after);
    queue_.push_back(std::move(waiting));
  }
  template <class Consumer>
  void hand_over(Signed& answers, Consumer& consume) {
    size_ -= answers.count;
    for (ClientAnswer& answer : answers.answers) consume(std::move(answer));
  }
  static bool leaves_early(ledger::RecordNumber after, const Release& release) {
    return (mutant("repeat_before_durable") && after == 0) ||
           (mutant("answer_before_durable") && std::holds_alternative<ClientAnswer>(release)) ||
           (mutant("ack_before_durable") && std::holds_alternative<PeerAnswer>(release)) ||
           (mutant("effects_before_durable") && std::holds_alternative<EffectsOut>(release));
  }

  std::deque<Waiting> queue_;
  std::vector<Reservation> late_;  // durable for a while, signed only now
  std::size_t size_ = 0;
  std::size_t bytes_ = 0;  // of the client responses from push()
};

}  // namespace zef::worker
