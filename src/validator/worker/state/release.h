// Output commit: everything that leaves a worker waits here until the records that it depends on are durable
// (docs/internals/storage.md#the-write-ahead-log). One FIFO queue suffices, because record numbers only grow: a response without a record
// depends on the newest record at the time it was computed. Signed responses also wait for their signature.
//
// Thread rule: one thread. The worker bounds the queue by refusing queries while it is long.
#pragma once

#include <deque>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "ledger/peer_messages.h"
#include "ledger/wal/wal.h"
#include "net/rpc.h"
#include "protocol/messages.h"
#include "shard/records.h"

namespace zef::worker {

using namespace ledger::peer;

class BulkBudget;

// Identifies a call from a client, through a balancer, or from another worker.
struct Caller {
  net::ConnectionId connection{};
  std::uint64_t request_id = 0;
  MonotonicTime asked{};         // clients only: when its tick started gathering
  std::uint64_t part = 0;        // not 0: identifies one query of a QueryBatch (worker/requests/batches.h)
  BulkBudget* budget = nullptr;  // of the healer that sent a bulk query; null for any other client
};

struct ClientAnswer {
  Caller caller;
  Bytes body;  // BCS(protocol::Answer)
};
[[nodiscard]] inline Bytes encoded_refusal(protocol::Refusal why) {
  return codec::encode(protocol::Answer(protocol::Refused{std::move(why)}));
}
struct PeerAnswer {
  Caller caller;
  Bytes body;  // BCS(DeliveryResults)
};
// A history query. It reads the store, so it waits until the records that it may return are durable.
struct HistoryRead {
  Caller caller;
  std::variant<protocol::QueryExecuted, protocol::QueryReceived, protocol::QueryHistories> query;
  // The next WAL record number, and the account's number of requests or credits, when the query arrived.
  ledger::RecordNumber end = 0;
  std::uint64_t count = 0;
  bool testifies = false;  // respond with a testimony of the first request instead of the page
  // C1: retired keys may have forged the proof, so respond with this state only if the first request has this hash.
  struct Acknowledgement {
    protocol::Hash request;
    protocol::AccountState state;
  };
  std::shared_ptr<const Acknowledgement> acknowledges = {};
};
// A response that was read between ticks, still to be signed.
using ConfirmedAnswer = std::variant<protocol::Testimony, protocol::AccountState, protocol::ChangesPage>;
// The effects below index `end` in the source's outbox for the destination. The batch is built only when it is sent
// (worker/requests/delivery.h): one long proof may have effects for all shards, and must not be queued once for each.
struct EffectsOut {
  protocol::ShardId source;
  protocol::ShardId destination;
  std::uint64_t end = 0;
};
using Release = std::variant<ClientAnswer, PeerAnswer, HistoryRead, EffectsOut>;

class ReleaseQueue {
 public:
  // Responses under one signature. They are released once they are both durable and signed. Later entries do not wait
  // for the signature.
  struct Signed {
    std::vector<ClientAnswer> answers;
    std::size_t count = 0;
    bool filled = false;
    bool durable = false;
  };
  using Reservation = std::shared_ptr<Signed>;

  // All records below `after` must be durable first. `after` must never decrease.
  void push(ledger::RecordNumber after, Release release) {
    ++size_;
    bytes_ += bytes_of(release);
    const bool early = leaves_early(after, release);
    add(early, {after, std::move(release), nullptr});
  }
  [[nodiscard]] Reservation reserve(ledger::RecordNumber after, std::size_t count);
  // Moves the places of `earlier` to a later reservation, so that its responses leave with those.
  void postpone(const Reservation& earlier, const Reservation& later) {
    ZEF_CHECK(!later->filled);
    later->count += std::exchange(earlier->count, 0);
    fill(earlier, {});
  }
  void fill(const Reservation& reservation, std::vector<ClientAnswer> answers) {
    ZEF_CHECK(answers.size() == reservation->count && !reservation->filled);
    reservation->answers = std::move(answers);
    reservation->filled = true;
    if (reservation->durable) late_.push_back(reservation);
  }
  // Passes everything releasable to `consume`. Entries that wait only for the WAL keep their order.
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
    ZEF_CHECK(!queue_.empty() || bytes_ == 0);  // a leak would make has_space_for() refuse large responses
  }
  [[nodiscard]] std::size_t size() const { return size_; }  // includes responses that await a signature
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
    Reservation reservation;  // if set, replaces `release`
  };
  void add(bool early, Waiting waiting) {
    if (early) {
      waiting.after = 0;
      return queue_.push_front(std::move(waiting));
    }
    ZEF_CHECK(queue_.empty() || queue_.back().after <= waiting.after);  // release() examines only the front
    queue_.push_back(std::move(waiting));
  }
  template <class Consumer>
  void hand_over(Signed& answers, Consumer& consume) {
    ZEF_CHECK(answers.filled);  // no response leaves without its signature
    ZEF_CHECK(size_ >= answers.count);
    size_ -= answers.count;
    for (ClientAnswer& answer : answers.answers) consume(std::move(answer));
  }
  static bool leaves_early(ledger::RecordNumber after, const Release& release);

  std::deque<Waiting> queue_;
  std::vector<Reservation> late_;  // signed after they became durable
  std::size_t size_ = 0;
  std::size_t bytes_ = 0;  // of the client responses from push()
};

}  // namespace zef::worker
