#include "shard/outbox.h"

#include <utility>

namespace zef::shard {

const WaitingEffect& Outbox::at(std::uint64_t index) const {
  ZEF_CHECK(index >= first_ && index < end());
  return items_[front_ + static_cast<std::size_t>(index - first_)];
}

std::size_t Outbox::drop_below(std::uint64_t up_to) {
  ZEF_CHECK(up_to >= first_ && up_to <= end());
  const auto count = static_cast<std::size_t>(up_to - first_);
  for (std::size_t i = 0; i < count; ++i) items_[front_ + i] = {};  // lets the proofs go
  first_ = up_to;
  front_ += count;
  if (front_ == items_.size()) {
    constexpr std::size_t kept_capacity = 16;  // a quiet destination costs little, a busy one does not allocate again
    if (items_.capacity() > kept_capacity) {
      items_ = {};
    } else {
      items_.clear();
    }
    front_ = 0;
  } else if (front_ * 2 >= items_.size()) {  // each item is moved at most once for each time that it is passed
    items_.erase(items_.begin(), items_.begin() + static_cast<std::ptrdiff_t>(front_));
    front_ = 0;
  }
  return count;
}

Outbox& Outboxes::box_to(ShardId destination) {
  if (places_[destination] == 0) {
    boxes_.emplace_back();
    places_.set(destination, static_cast<std::uint16_t>(boxes_.size()));
  }
  return boxes_[places_[destination] - 1U];
}

void Outboxes::push(ShardId destination, WaitingEffect effect) {
  box_to(destination).push(std::move(effect));
  busy_.insert(destination);
  changed_.insert(destination);
  ++waiting_;
}

void Outboxes::drop_below(ShardId destination, std::uint64_t up_to) {
  ZEF_CHECK(places_[destination] != 0);
  Outbox& box = box_to(destination);
  waiting_ -= box.drop_below(up_to);
  changed_.insert(destination);
  if (box.waiting() == 0) busy_.erase(destination);
}

void Outboxes::restore(ShardId destination, Outbox box) {
  Outbox& place = box_to(destination);
  waiting_ = waiting_ - place.waiting() + box.waiting();
  place = std::move(box);
  if (place.waiting() > 0) {
    busy_.insert(destination);
  } else {
    busy_.erase(destination);
  }
}

std::vector<ShardId> Outboxes::take_changed() { return std::exchange(changed_, {}).list(); }

const Outbox& Outboxes::to(ShardId destination) const {
  static const Outbox empty;
  const std::size_t place = places_[destination];
  return place == 0 ? empty : boxes_[place - 1];
}

std::map<ShardId, const Outbox*> Outboxes::all() const {
  std::map<ShardId, const Outbox*> result;
  for (const auto& [destination, place] : places_.list()) result.emplace(destination, &boxes_[place - 1U]);
  return result;
}

}  // namespace zef::shard
