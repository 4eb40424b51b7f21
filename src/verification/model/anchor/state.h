// The state of the anchor model (docs/internals/testing.md#the-anchor-model): one shard, its store and anchor, and the processes.
// States are compared as bytes, so no type has padding, and a process resets the fields that it no longer needs.
#pragma once

#include <array>
#include <cstdint>
#include <span>

namespace zef::model::anchor {

inline constexpr int workers_max = 3;
inline constexpr int slots_max = 4;    // in all WALs together
inline constexpr int changes_max = 3;  // of owner
inline constexpr int checkpoints_max = 2;
inline constexpr int rescuers_max = 2;

using Small = std::uint8_t;
using Votes = std::uint8_t;  // a set: votes are numbered in the order of their writing
constexpr Small bit(int index) { return static_cast<Small>(1 << index); }

struct Range {
  Small worker = 0;
  Small epoch = 0;
  Small id = 0;
  Small revision = 0;
  Small from = 0;
  Small to = 0;  // unused in the open range
  bool operator==(const Range&) const = default;
};

// A group of the shard map, with the shard's entry.
struct Group {
  std::array<Range, changes_max + 1> ranges{};
  Small size = 0;        // 0: the object is lost
  Small checkpoint = 0;  // 0: none
  Small revision = 0;
  [[nodiscard]] bool lost() const { return size == 0; }
  [[nodiscard]] std::span<const Range> lineage() const { return std::span(ranges).first(size); }
  [[nodiscard]] const Range& open() const { return ranges[size - 1U]; }
  [[nodiscard]] bool names(Small worker, Small epoch) const {
    return !lost() && open().worker == worker && open().epoch == epoch;
  }
  bool operator==(const Group&) const = default;
};

struct Head {
  enum Status : Small { active, sealing, sealed, lost } status = active;
  Small sealed_at = 0;
  Small trim = 0;
  Small trim_revision = 0;
  bool operator==(const Head&) const = default;
};

// A reverted worker writes `rewritten` segments. Each segment holds the hash of the previous one, so this value and the
// slot's number identify the whole WAL up to it.
enum class Slot : Small { free, segment, rewritten, seal };
constexpr bool is_segment(Slot slot) { return slot == Slot::segment || slot == Slot::rewritten; }

struct Store {
  Group group;
  std::array<Head, workers_max> heads{};
  std::array<std::array<Slot, slots_max + 1>, workers_max> slots{};
  Small checkpoints = 0;        // the set of those that exist
  bool neighbour_slot = false;  // of a worker that serves only other shards
  bool operator==(const Store&) const = default;
};

struct Owners {
  Small worker = 0;
  Small epoch = 0;  // 0: the object is lost
  Small id = 0;
  bool operator==(const Owners&) const = default;
};

// Zero and open: the object does not exist.
struct Watermark {
  Small slots = 0;
  bool closed = false;
  Small hashed = 0;  // the slots that `hash` covers
  Slot hash = Slot::free;
  bool operator==(const Watermark&) const = default;
};

struct Anchor {
  Owners owners;
  std::array<Watermark, workers_max> watermarks{};
  bool neighbour_slot = false;
  bool operator==(const Anchor&) const = default;
};

struct Segment {
  Small epoch = 0;  // 0: records of other shards only
  Votes vote = 0;   // 0 with an epoch: the hand-over
  Votes known = 0;  // to its worker, including `vote`
};

struct Checkpoint {
  Small worker = 0;
  Votes votes = 0;
};

// A reverted worker's new segments have a row of their own in History::segments.
constexpr Small wal_of(Small worker, Slot version) { return version == Slot::rewritten ? workers_max : worker; }

// What has happened, including the contents of immutable objects. No fault reverts it.
struct History {
  std::array<std::array<Segment, slots_max>, workers_max + 1> segments{};  // by wal_of()
  std::array<Checkpoint, checkpoints_max + 1> saved{};
  Votes released = 0;
  Small votes = 0;
  Small slots = 0;
  Small changes = 0;
  Small checkpoints = 0;
  Small repairs = 0;
  Small faults = 0;
  bool damaged = false;           // alarms are justified
  bool copy_was_current = false;  // it lacked no anchored range or slot
  enum Alarm : Small { none, blocked, collector, repair, fenced, start, outdated, needless_seal } false_alarm = none;
};

// What a worker keeps when it gains or drops the shard.
struct Process {
  Small confirmed = 0;  // slots
  Small anchored = 0;   // slots in its last successful write of the watermark; see Steps::anchored_slots
  Small pending = 0;    // slots in a write of the watermark whose outcome is unknown
  Small rewritten = 0;  // the set of slots written since the revert
  bool reverted = false;
  [[nodiscard]] Slot version_of(int slot) const {
    return (rewritten & bit(slot)) != 0 ? Slot::rewritten : Slot::segment;
  }
};

// The phase of each process names its next request.
struct Worker {
  enum Phase : Small {
    idle,
    load,
    read_head,
    read_slot,
    read_seal,
    take,
    claim,
    check,
    serve,
    leave,
    absent,  // has no head yet
    stopped,
  };
  Phase phase = idle;
  Process process;
  Small epoch = 0;  // the last that it has served
  Votes votes = 0;
  Group entry;  // as adopted
  bool receiving = false;
  Small range = 0;             // being replayed
  Small slot = 0;              // being replayed, or the end of the hand-over
  Small from = 0;              // of a receiver's range
  Slot previous = Slot::free;  // the version of the slot before `slot`, if it was replayed
  bool vouched = false;        // the head names the SEAL that ends the range
  [[nodiscard]] bool runs() const { return phase != absent && phase != stopped; }
};

// The start-up of the first absent worker.
struct Start {
  enum Phase : Small { read_anchor, read_slots, read_map, test_write, put_head } phase = read_anchor;
  Small owner = 0;  // of the shard
  Owners owners;
  Watermark watermark;
  bool slot_missing = false;
};

struct NewOwner {
  enum Phase : Small {
    idle,
    read_watermark,
    list,
    put_seal,
    close,
    mark_sealed,
    read_map,
    read_recipient,
    give,
  };
  Phase phase = idle;
  Small victim = 0;
  Head head;
  Watermark watermark;
  Small slot = 0;
  Small epoch = 0;
  Small recipient = 0;
  Small from = 0;
};

// One pass over one worker's WAL and checkpoints.
struct Collector {
  enum Phase : Small { read, trim, erase } phase = read;
  Small reads = 0;
  Small worker = 0;
  bool sealed = false;  // else the worker collects its own WAL
  Small end = 0;
  Small revision = 0;
  Small checkpoints = 0;  // the set to delete
  Owners owners;
  Group group;
};

// A checkpoint that the map does not name yet.
struct Publication {
  Small checkpoint = 0;
  Small epoch = 0;
  Small slot = 0;
};

struct Repair {
  enum Phase : Small { idle, read_head, read_watermark, write } phase = idle;
  Group found;
  Group adopted;
};

struct Upkeep {
  Collector collector;
  std::array<Publication, workers_max> publications{};
  Repair repair;
  Start start;
};

// The earlier version of the objects that a fault will bring back.
struct Backup {
  bool taken = false;
  Small worker = 0;  // of a head, a watermark or `memory`
  Store store;
  Anchor anchor;
  Worker memory;
  std::array<NewOwner, rescuers_max> rescuers{};
  Upkeep upkeep;
};

struct State {
  Store store;
  Anchor anchor;
  Backup backup;
  History history;
  std::array<Worker, workers_max> workers{};
  std::array<NewOwner, rescuers_max> rescuers{};
  Upkeep upkeep;
};

}  // namespace zef::model::anchor
