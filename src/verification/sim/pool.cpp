#include "sim/pool.h"

#include <algorithm>

namespace zef::sim {

using namespace protocol;

namespace {

constexpr std::size_t message_bytes_usual = 4096;  // longer messages are sampled, in inverse proportion to their size
constexpr std::size_t messages_of_a_kind_max = 32;
constexpr std::size_t messages_of_a_subject_max = 6;  // of each kind
constexpr int draws_max = 4;

}  // namespace

std::optional<Uid> subject_of(const Shape& shape, ByteView bytes) {
  const std::vector<Part> uids = find_all(shape, bytes, shape_of<Uid>());
  if (uids.empty()) return std::nullopt;
  return *codec::decode<Uid>(uids.front().bytes);
}

void Pool::add_query(ByteView bytes) { add<Query>(bytes); }
void Pool::add_answer(ByteView bytes) { add<Answer>(bytes); }

template <class Message>
void Pool::add(ByteView bytes) {
  if (bytes.empty() || evictions_.pick(bytes.size()) >= message_bytes_usual ||
      !seen_.insert(std::hash<std::string_view>{}(as_text(bytes))).second)
    return;
  if (!codec::decode<Message>(bytes)) return;
  const Part kind = parts_of(shape_of<Message>(), bytes).front();
  const auto message = std::make_shared<const Bytes>(to_bytes(kind.bytes));
  keep(all_, *kind.shape, message, messages_of_a_kind_max);
  if (const auto subject = subject_of(*kind.shape, *message))
    keep(by_subject_[*subject], *kind.shape, message, messages_of_a_subject_max);
}

void Pool::keep(Samples& samples, const Shape& shape, const std::shared_ptr<const Bytes>& message,
                std::size_t size_max) {
  auto sample = std::ranges::find(samples, &shape, &Sample::shape);
  if (sample == samples.end()) sample = samples.insert(sample, {&shape, {}});
  auto& messages = sample->messages;
  if (messages.size() == size_max)
    messages.erase(messages.begin() + static_cast<std::ptrdiff_t>(evictions_.between(1, size_max - 1)));
  messages.push_back(message);
}

std::optional<Bytes> Pool::draw(const Shape::Field& wanted, const Uid* subject, SimRng& rng) const {
  const auto filed = subject ? by_subject_.find(*subject) : by_subject_.end();
  if (subject && filed == by_subject_.end()) return std::nullopt;
  std::vector<const Sample*> fitting;
  for (const Sample& sample : subject ? filed->second : all_)
    if (sample.shape == wanted.shape || sample.shape->reachable.contains(wanted.shape)) fitting.push_back(&sample);
  for (int draws = 1; draws <= draws_max && !fitting.empty(); ++draws) {
    const Sample& sample = *fitting[rng.pick(fitting.size())];
    const std::uint64_t age = rng.pick(3);  // the newest and the oldest are the boundary values
    const auto& message = age == 0   ? sample.messages.back()
                          : age == 1 ? sample.messages.front()
                                     : rng.one_of(sample.messages);
    std::vector<Part> found = find_all(*sample.shape, *message, *wanted.shape);
    if (draws <= draws_max / 2 && !wanted.name.empty())
      std::erase_if(found, [&](const Part& part) { return part.name != wanted.name; });
    if (!found.empty()) return to_bytes(rng.one_of(found).bytes);
  }
  return std::nullopt;
}

}  // namespace zef::sim
