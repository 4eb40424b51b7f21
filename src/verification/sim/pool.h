// The values seen in a run: a sample of the queries and answers on the wire, filed under the account or instance that
// each names first. Messages are taken apart only when a value is drawn.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <unordered_set>
#include <vector>

#include "sim/random.h"
#include "sim/shape.h"

namespace zef::sim {

class Pool {
 public:
  // Ignores repeats and bytes that do not decode.
  void add_query(ByteView bytes);
  void add_answer(ByteView bytes);

  // A value of that shape, preferably from a field of that name; from a message about `subject`, if one is given.
  [[nodiscard]] std::optional<Bytes> draw(const Shape::Field& wanted, const protocol::Uid* subject, SimRng& rng) const;

 private:
  // Messages of one kind, the newest last. The first one stays; the others are evicted at random.
  struct Sample {
    const Shape* shape;
    std::vector<std::shared_ptr<const Bytes>> messages;
  };
  using Samples = std::vector<Sample>;
  template <class Message>
  void add(ByteView bytes);
  void keep(Samples& samples, const Shape& shape, const std::shared_ptr<const Bytes>& message, std::size_t size_max);

  Samples all_;
  std::map<protocol::Uid, Samples> by_subject_;
  std::unordered_set<std::size_t> seen_;  // hashes
  SimRng evictions_{0};
};

// The first UID in a value.
[[nodiscard]] std::optional<protocol::Uid> subject_of(const Shape& shape, ByteView bytes);

}  // namespace zef::sim
