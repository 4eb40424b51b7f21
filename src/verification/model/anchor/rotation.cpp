// A step is one request for one object. Any write of the worker may get no response, and take effect later or never.
// An object's tag is its content, which is the weakest that a provider offers.
#include "model/anchor/rotation.h"

#include <fmt/core.h>

#include <cstring>
#include <functional>
#include <utility>

#include "model/anchor/state.h"

namespace zef::model::anchor::rotation {
namespace {

struct Object {
  enum Kind : Small { missing, plain, versioned } kind = missing;
  Small version = 0;
  Small slots = 0;
  bool closed = false;
  bool rewritten = false;  // by the reverted worker, whose slots have other hashes
  bool operator==(const Object&) const = default;
};
using Ring = std::array<Object, ring_max>;

// What a process has read or written last.
struct View {
  Ring objects{};
  Small unread = 0;  // the set of objects that a read in progress lacks
};

struct Write {
  Small index = 0;
  Object expected;
  Object object;  // missing: there is no such write
};

struct Writer {
  enum Phase : Small { idle, write, read, fenced } phase = idle;
  View view;
  Small confirmed = 0;  // slots
  Small anchored = 0;
  Small version = 0;  // the highest that it has seen
  bool rotates = false;
  bool rewritten = false;  // its last slot
  bool reverted = false;
};

struct Sealer {
  enum Phase : Small { idle, read, close, done } phase = idle;
  View view;
  Small released = 0;  // when its read began
  bool closed = false;
};

struct World {
  Ring ring{};
  Write late;
  Writer writer;
  Writer snapshot;
  std::array<Sealer, rescuers_max> sealers{};
  Small released = 0;  // slots whose output has left
  Small erased = 0;    // slots in the lost object, which no read need find
  Small closed_at = 0;
  bool closed = false;
  enum Fault : Small { none, prepared, happened } fault = none;
  bool forgot_output = false;  // the revert has erased a released slot
  enum Problem : Small { no_problem, stale_read, past_close, rival, false_alarm } problem = no_problem;
};

class RotationModel {
 public:
  using Found = std::function<void(const World&, const std::string&)>;

  RotationModel(const Bounds& bounds, Rule rule) : bounds_(bounds), rule_(rule) {}

  static World first() { return {}; }
  static std::size_t width() { return (sizeof(World) + 7) / 8; }
  static void pack(const World& world, std::span<std::uint64_t> row) {
    static_assert(std::has_unique_object_representations_v<World>);
    row.back() = 0;
    std::memcpy(row.data(), &world, sizeof world);
  }
  static World unpack(std::span<const std::uint64_t> row) {
    World world;
    std::memcpy(static_cast<void*>(&world), row.data(), sizeof world);
    return world;
  }

  void for_each_step(const World& now, const Found& found, bool /*describe*/) const {
    if (now.writer.phase == Writer::idle) confirm_slot(now, found);
    if (now.writer.phase == Writer::write) raise(now, found);
    if (now.writer.phase == Writer::read) read_back(now, found);
    for (Small sealer = 0; sealer < bounds_.rescuers; ++sealer) seal(now, sealer, found);
    if (now.late.object.kind != Object::missing) {
      World next = now;
      apply(next, std::exchange(next.late, {}));
      found(next, "the worker's unanswered write arrives");
    }
    inject_fault(now, found);
  }

  static std::optional<std::string> conflict(const World& world) {
    if (world.problem == World::stale_read) return "double vote: a read misses a write that ended before it began";
    if (world.problem == World::past_close) return "double vote: output has left beyond the closed watermark";
    if (world.problem == World::rival) return "double vote: a reverted worker releases a rival";
    return std::nullopt;
  }
  static std::optional<std::string> refusal(const World& world) {
    if (world.problem != World::false_alarm) return std::nullopt;
    return "false alarm: a worker is fenced by a watermark that it has written";
  }

 private:
  [[nodiscard]] bool broken(Rule rule) const { return rule_ == rule; }

  static bool apply(World& world, const Write& write) {
    if (world.ring[write.index] != write.expected) return false;
    world.ring[write.index] = write.object;
    return true;
  }

  static Object newest(const View& view) {
    if (view.objects[0].kind != Object::versioned) return view.objects[0];
    return std::ranges::max(view.objects, {}, &Object::version);
  }

  // Object 0 comes first. Only if it has a version do the others follow, in any order.
  void read_one(View& view, const Ring& ring, Small index) const {
    view.objects[index] = ring[index];
    view.unread &= static_cast<Small>(~bit(index));
    if (index == 0 && ring[0].kind == Object::versioned && !broken(Rule::only_first_object_read))
      view.unread = static_cast<Small>(bit(bounds_.ring) - 2);
  }

  // The write that follows `view`. A rotation starts in object 0, above every version in `seen`.
  [[nodiscard]] Write write_after(const View& view, Object object, bool starts_rotation, Small seen) const {
    if (const Object last = newest(view); last.kind == Object::versioned) {
      object.kind = Object::versioned;
      object.version = static_cast<Small>(last.version + 1);
    } else if (starts_rotation) {
      object.kind = Object::versioned;
      object.version =
          static_cast<Small>(((broken(Rule::rotation_restarts) ? 0 : seen / bounds_.ring) + 1) * bounds_.ring);
      if (broken(Rule::rotation_starts_anywhere)) ++object.version;
    }
    const auto index = static_cast<Small>(object.version % bounds_.ring);
    return {index, view.objects[index], object};
  }

  // The worker may start to rotate at any write, as it does when the store is upgraded.
  void confirm_slot(const World& now, const Found& found) const {
    if (now.writer.confirmed == bounds_.writes) return;
    World next = now;
    ++next.writer.confirmed;
    next.writer.rewritten = now.writer.reverted;
    next.writer.phase = Writer::write;
    found(next, "the store confirms a slot");
    if (!std::exchange(next.writer.rotates, true)) found(next, "the store confirms a slot, and the worker rotates");
  }

  static void release(World& next) {
    Writer& writer = next.writer;
    writer.phase = Writer::idle;
    writer.anchored = writer.confirmed;
    writer.version = std::max(writer.version, newest(writer.view).version);
    // After a loss, reads are complete again only once object 0 leads to the others.
    if (writer.confirmed > next.erased &&
        (next.ring[0].kind == Object::versioned || next.ring[0].slots == writer.confirmed))
      next.released = std::max(next.released, writer.confirmed);
    if (next.closed && writer.confirmed > next.closed_at) next.problem = World::past_close;
    if (writer.rewritten && next.forgot_output) next.problem = World::rival;
  }

  void raise(const World& now, const Found& found) const {
    const Writer& writer = now.writer;
    const Object object{.kind = Object::plain, .slots = writer.confirmed, .rewritten = writer.rewritten};
    const Write write = write_after(writer.view, object, writer.rotates, writer.version);
    World next = now;
    next.late = write;
    found(next, "the worker's write gets no response");
    next = now;
    if (apply(next, write)) {
      next.writer.view.objects[write.index] = write.object;
      release(next);
      return found(next, fmt::format("the worker writes object {}, and releases slot {}", write.index, object.slots));
    }
    if (broken(Rule::changed_object_replaced)) {
      next.writer.view.objects[write.index] = now.ring[write.index];
    } else {
      next.writer.view = {.unread = bit(0)};
      next.writer.phase = Writer::read;
    }
    found(next, "the worker loses its compare-and-set");
  }

  void read_back(const World& now, const Found& found) const {
    for (Small index = 0; index < bounds_.ring; ++index) {
      if ((now.writer.view.unread & bit(index)) == 0) continue;
      World next = now;
      read_one(next.writer.view, now.ring, index);
      if (next.writer.view.unread == 0) judge_own(next);
      found(next, fmt::format("the worker reads object {}", index));
    }
  }

  static void judge_own(World& next) {
    Writer& writer = next.writer;
    const Object last = newest(writer.view);
    writer.version = std::max(writer.version, last.version);
    writer.phase = Writer::write;
    if (!last.closed && last.slots == writer.confirmed && last.rewritten == writer.rewritten) return release(next);
    if (!last.closed && last.slots <= writer.anchored) return;
    if (!last.closed && !writer.reverted) next.problem = World::false_alarm;
    writer = {.phase = Writer::fenced};
  }

  // The store may have lost every slot that the sealer has not seen anchored. After the loss of an object, the SEAL
  // fences the worker, as in the main model, so the sealers only read.
  void seal(const World& now, Small self, const Found& found) const {
    const Sealer& before = now.sealers[self];
    World next = now;
    if (before.phase == Sealer::idle) {
      next.sealers[self] = {Sealer::read, {.unread = bit(0)}, now.released, now.closed};
      return found(next, fmt::format("sealer {} starts to read", self));
    }
    if (before.phase == Sealer::close) return close(now, self, found);
    for (Small index = 0; index < bounds_.ring; ++index) {
      if ((before.view.unread & bit(index)) == 0) continue;
      next = now;
      Sealer& sealer = next.sealers[self];
      read_one(sealer.view, now.ring, index);
      if (const Object last = newest(sealer.view); sealer.view.unread == 0) {
        if (last.slots < before.released || (before.closed && !last.closed)) next.problem = World::stale_read;
        const bool closes = !last.closed && bounds_.fault != InjectedFault::watermark;
        sealer = closes ? Sealer{Sealer::close, sealer.view} : Sealer{};
      }
      found(next, fmt::format("sealer {} reads object {}", self, index));
    }
  }

  void close(const World& now, Small self, const Found& found) const {
    const View& view = now.sealers[self].view;
    const Object last = newest(view);
    Write write = write_after(view, {.kind = Object::plain, .slots = last.slots, .closed = true}, false, 0);
    if (broken(Rule::closed_in_place)) {
      write.object.version = last.version;
      write = {static_cast<Small>(last.version % bounds_.ring), last, write.object};
    }
    if (broken(Rule::next_version_overwritten)) write.expected = now.ring[write.index];
    World next = now;
    next.sealers[self] = {};
    if (!apply(next, write)) return found(next, fmt::format("sealer {} loses its compare-and-set", self));
    next.sealers[self].phase = Sealer::done;
    next.closed = true;
    next.closed_at = last.slots;
    if (now.released > last.slots) next.problem = World::past_close;
    found(next, fmt::format("sealer {} closes the watermark at {} in object {}", self, last.slots, write.index));
  }

  void inject_fault(const World& now, const Found& found) const {
    if (bounds_.fault == InjectedFault::none || now.fault == World::happened) return;
    World next = now;
    next.fault = World::happened;
    if (bounds_.fault == InjectedFault::watermark) {
      next.released = 0;
      for (Sealer& sealer : next.sealers) sealer.released = 0;
      for (Small index = 0; index < bounds_.ring; ++index) {
        next.ring = now.ring;
        next.erased = std::exchange(next.ring[index], {}).slots;
        found(next, fmt::format("FAULT: the anchor loses object {}", index));
      }
    } else if (now.fault == World::none) {
      next.fault = World::prepared;
      next.snapshot = now.writer;
      found(next, "a snapshot of the worker's memory is taken");
    } else {
      next.writer = std::exchange(next.snapshot, {});
      next.writer.reverted = true;
      next.forgot_output = now.released > next.writer.confirmed;
      found(next, "FAULT: the worker's memory is reverted");
    }
  }

  Bounds bounds_;
  Rule rule_;
};

}  // namespace
}  // namespace zef::model::anchor::rotation

namespace zef::model::anchor {

SearchResult search_rotation(const Bounds& bounds, Rule rule) {
  ZEF_CHECK(bounds.ring >= 2 && bounds.ring <= ring_max);
  return epochs::search(
      rotation::RotationModel(bounds, rule), epochs::all_steps, [](const auto&) {}, epochs::AtRefusal::stop);
}

}  // namespace zef::model::anchor
