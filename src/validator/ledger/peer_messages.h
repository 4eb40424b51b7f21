// Messages on the internal port of a validator's workers (mutual TLS). Their fields and the order of the alternatives
// are part of the wire format, because two releases communicate during an upgrade.
#pragma once

#include "base/result.h"
#include "ledger/objects/ids.h"
#include "protocol/contacts.h"
#include "protocol/epochs.h"
#include "shard/records.h"

namespace zef::ledger::peer {

inline constexpr std::size_t effects_per_batch_max = 256;
inline constexpr std::size_t batches_per_message_max = 1024;
inline constexpr std::size_t batch_bytes_max = 512U << 10;  // a batch takes no further proof beyond this
inline constexpr std::size_t message_bytes_max = 1U << 20;  // no message of several batches is longer; one alone may be

struct DeliverEffects {  // -> DeliveryResults, one for each batch, once durable
  codec::Bounded<shard::EffectBatch, 1, batches_per_message_max> batches;
  // H10: no source shard has learned a later epoch. Omitted if it is the first, as it always is in store format 5.
  protocol::Epoch learned = protocol::first_epoch;

  void encode(codec::Writer& writer) const {
    codec::write(writer, batches);
    if (learned != protocol::first_epoch) codec::write(writer, learned);
  }
  static DeliverEffects decode(codec::Reader& reader) {
    DeliverEffects message{codec::read<decltype(batches)>(reader)};
    if (reader.error() || reader.rest().empty()) return message;
    message.learned = codec::read<protocol::Epoch>(reader);
    if (message.learned == protocol::first_epoch) reader.fail(codec::DecodeError::non_canonical);
    return message;
  }
};

struct EffectsAccepted {
  std::uint64_t up_to = 0;  // all effects below are durably applied
  static constexpr auto fields = codec::fields<&EffectsAccepted::up_to>;
};
struct NotMine {  // this worker does not serve the destination shard
  static constexpr auto fields = codec::fields<>;
};
struct Rejected {  // the batch does not verify: one side has a bug or bad storage; it stays in the source's outbox
  std::string why;
  static constexpr auto fields = codec::fields<&Rejected::why>;
};
struct Fetching {  // the destination is reading rows from its tables; the source sends the batch again
  static constexpr auto fields = codec::fields<>;
};
struct DeliveryResult {
  protocol::ShardId source;
  protocol::ShardId destination;
  std::variant<EffectsAccepted, NotMine, Rejected, Fetching> result;
  static constexpr auto fields =
      codec::fields<&DeliveryResult::source, &DeliveryResult::destination, &DeliveryResult::result>;
};
struct DeliveryResults {
  codec::Bounded<DeliveryResult, 0, batches_per_message_max> results;
  static constexpr auto fields = codec::fields<&DeliveryResults::results>;
};

// ---- planned moves

// From a controller or operator to the shards' owner: move them to the worker `to`. The response is immediate; the
// shard map shows the outcome.
struct Give {  // -> CommandAnswer
  WorkerId to;
  codec::Bounded<protocol::ShardId, 1, protocol::shard_count> shards;
  static constexpr auto fields = codec::fields<&Give::to, &Give::shards>;
};
struct CommandAnswer {
  std::string refused;  // the reason; empty: started or completed
  static constexpr auto fields = codec::fields<&CommandAnswer::refused>;
};

struct OfferedShard {
  protocol::ShardId shard;
  std::uint64_t epoch = 0;
  static constexpr auto fields = codec::fields<&OfferedShard::shard, &OfferedShard::epoch>;
};
// From the source of a move to its recipient: load these shards.
struct Take {  // -> TakeAnswer, once the recipient has caught up
  WorkerId giver;
  std::uint64_t move = 0;  // the source's id for the move
  codec::Bounded<OfferedShard, 1, protocol::shard_count> shards;
  static constexpr auto fields = codec::fields<&Take::giver, &Take::move, &Take::shards>;
};
struct TakeAnswer {
  std::string refused;  // the reason; empty: ready for the hand-over
  static constexpr auto fields = codec::fields<&TakeAnswer::refused>;
};
// From the source to the recipient: the hand-over records are durable, below slot `end` of the source's WAL.
struct HandedOver {  // -> HandedOverAnswer, once the map is changed
  WorkerId giver;
  std::uint64_t move = 0;
  Slot end = 0;
  codec::Bounded<protocol::ShardId, 1, protocol::shard_count> shards;
  static constexpr auto fields =
      codec::fields<&HandedOver::giver, &HandedOver::move, &HandedOver::end, &HandedOver::shards>;
};
struct HandedOverAnswer {  // informational: the map is authoritative
  std::uint32_t taken = 0;
  static constexpr auto fields = codec::fields<&HandedOverAnswer::taken>;
};

// ---- commands of a controller

// Makes the worker refuse new shards while the controller moves its shards away. `away` false cancels the drain.
struct Retire {  // -> CommandAnswer
  bool away = true;
  static constexpr auto fields = codec::fields<&Retire::away>;
};
// Makes the worker read the map, which may assign it new shards.
struct LookAtMap {  // -> CommandAnswer
  static constexpr auto fields = codec::fields<>;
};

// To a worker that cannot learn from the store that it was sealed: stop at once.
struct Fence {  // no response
  WorkerId worker;
  static constexpr auto fields = codec::fields<&Fence::worker>;
};
// Scrub now, and repair what is damaged. The response does not wait for that.
struct Scrub {  // -> CommandAnswer
  static constexpr auto fields = codec::fields<>;
};

// ---- reports

struct AskReport {  // -> Report
  static constexpr auto fields = codec::fields<>;
};
struct ShardReport {
  protocol::ShardId shard;
  std::uint64_t epoch = 0;
  std::uint64_t work = 0;      // messages since the shard arrived, to apportion CPU time
  std::uint64_t accounts = 0;  // determines the cost of a move
  static constexpr auto fields =
      codec::fields<&ShardReport::shard, &ShardReport::epoch, &ShardReport::work, &ShardReport::accounts>;
};
// A process's billable store requests since its start.
struct StoreUsage {
  std::uint64_t puts = 0, gets = 0, lists = 0, deletes = 0;
  std::uint64_t bytes_written = 0, bytes_read = 0;
  std::uint64_t put_us = 0, get_us = 0;  // sums of the latencies
  std::uint64_t failed = 0;              // requests of any kind
  // Slow reads that were hedged with a second request, and those where the second request won.
  std::uint64_t hedged = 0, hedged_first = 0;
  friend bool operator==(const StoreUsage&, const StoreUsage&) = default;
  static constexpr auto fields =
      codec::fields<&StoreUsage::puts, &StoreUsage::gets, &StoreUsage::lists, &StoreUsage::deletes,
                    &StoreUsage::bytes_written, &StoreUsage::bytes_read, &StoreUsage::put_us, &StoreUsage::get_us,
                    &StoreUsage::failed, &StoreUsage::hedged, &StoreUsage::hedged_first>;
};
struct LoadReport {
  WorkerId worker;
  std::string name;
  std::uint64_t counter = 0;        // increments with every report
  std::uint64_t cpu_us = 0;         // of the process, since it started
  std::uint64_t millicores = 1000;  // CPU that it may use: 1000 is one core
  std::uint64_t queries_max = 0;    // capacity in client queries per second; 0: unknown
  std::uint64_t memory_bytes = 0;
  std::uint64_t backlog_bytes = 0;  // unconfirmed WAL bytes
  std::uint64_t backlog_us = 0;     // age of the oldest record that has not been sent to the store
  std::uint64_t flush_us = 0;       // the intended batching delay
  std::uint64_t answered = 0;       // queries of clients
  std::uint64_t checkpoints = 0;    // objects put
  std::uint32_t leaving = 0;        // shards handed over, but not yet reassigned in the map
  bool draining = false;            // gives its shards away and takes none
  bool retiring = false;            // draining at a controller's request
  StoreUsage store;
  codec::Bounded<ShardReport, 0, protocol::shard_count> shards;
  static constexpr auto fields =
      codec::fields<&LoadReport::worker, &LoadReport::name, &LoadReport::counter, &LoadReport::cpu_us,
                    &LoadReport::millicores, &LoadReport::queries_max, &LoadReport::memory_bytes,
                    &LoadReport::backlog_bytes, &LoadReport::backlog_us, &LoadReport::flush_us, &LoadReport::answered,
                    &LoadReport::checkpoints, &LoadReport::leaving, &LoadReport::draining, &LoadReport::retiring,
                    &LoadReport::store, &LoadReport::shards>;
};

// No process sends this. It holds a place in PeerRequest, where a position is a tag on the wire.
struct Reserved {
  static constexpr auto fields = codec::fields<>;
};

// ---- health

// Tests the store with a write and the key with a signature, and returns the faults that the worker knows of.
struct AskHealth {  // -> Health
  // Real work that succeeded within this time counts as the test. UINT64_MAX: test nothing.
  std::uint64_t fresh_ms = 0;
  bool from_leader = false;  // the leading controller asks
  static constexpr auto fields = codec::fields<&AskHealth::fresh_ms, &AskHealth::from_leader>;
};
// Values of WorkerFault::cause. Later releases may add others.
namespace cause {
inline constexpr const char* store = "store";
inline constexpr const char* signer = "signer";
inline constexpr const char* lost_votes = "lost_votes";
inline constexpr const char* publication = "publication";
inline constexpr const char* damage = "damage";  // to stored objects; the shards that do not need them are served
inline constexpr const char* object_refused =
    "object_refused";                                      // the store refuses a read or deletion, but serves others
inline constexpr const char* retired = "retired";          // the key has lost its seat, and serves only the sweep
inline constexpr const char* backing_off = "backing_off";  // another `zef validator` has taken over
}  // namespace cause
struct WorkerFault {
  std::string cause;
  std::string detail;  // one line for people, with the underlying error
  friend bool operator==(const WorkerFault&, const WorkerFault&) = default;
  static constexpr auto fields = codec::fields<&WorkerFault::cause, &WorkerFault::detail>;
};
struct WorkerHealth {
  WorkerId worker;
  std::uint64_t clock_ms = 0;          // the worker's wall clock
  std::uint64_t leader_silent_ms = 0;  // since the last request from the leading controller, or since the start
  std::vector<WorkerFault> faults;
  static constexpr auto fields = codec::fields<&WorkerHealth::worker, &WorkerHealth::clock_ms,
                                               &WorkerHealth::leader_silent_ms, &WorkerHealth::faults>;
};

// ---- calls of the healer

// What a healer may have signed with its validator's key: no vote, and nothing that an account's owner signs.
using HealerStatement =
    std::variant<protocol::Introduction, protocol::Proposal, protocol::AskedTimeout, protocol::ValidatorContact>;
struct SignForHealer {  // -> HealerSignature
  HealerStatement statement;
  static constexpr auto fields = codec::fields<&SignForHealer::statement>;
};
struct HealerSignature {
  std::variant<protocol::BatchSignature, std::string> outcome;  // the signature, or why there is none
  static constexpr auto fields = codec::fields<&HealerSignature::outcome>;
};

// Casts the Adopt vote that the operator has consented to, and adds it to the validator's report (E13).
struct AdoptEpoch {  // -> CommandAnswer
  protocol::Approval approval;
  static constexpr auto fields = codec::fields<&AdoptEpoch::approval>;
};

using PeerRequest = std::variant<DeliverEffects, Give, Take, HandedOver, AskReport, Retire, LookAtMap, Reserved,
                                 AskHealth, Scrub, Fence, SignForHealer, AdoptEpoch>;

// Decodes the response to a call.
template <class Answer>
[[nodiscard]] Result<Answer> decode_answer(const Result<Bytes>& bytes) {
  if (!bytes) return std::unexpected(bytes.error());
  auto answer = codec::decode<Answer>(*bytes);
  if (!answer) return fail(ErrorKind::corrupt, "cannot decode a response on the internal port");
  return std::move(*answer);
}

}  // namespace zef::ledger::peer

ZEF_CODEC_DECLARE(zef::ledger::peer::PeerRequest);
ZEF_CODEC_DECLARE(zef::ledger::peer::DeliveryResults);
ZEF_CODEC_DECLARE(zef::ledger::peer::LoadReport);
