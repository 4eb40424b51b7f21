#include "sim/generator.h"

#include <algorithm>
#include <cstring>
#include <deque>
#include <iterator>

#include "protocol/votes.h"

namespace zef::sim {

using namespace protocol;

namespace {

// In millionths. A message needs most of its fields right to get past the first checks.
constexpr std::uint64_t fitting_chance = 950'000;
constexpr std::uint64_t optional_chance = 120'000;
constexpr std::uint64_t longest_sequence_chance = 10'000;
constexpr std::size_t sequence_bytes_max = 16U << 10;

template <class T>
bool is(const Shape* shape) {
  return shape == &shape_of<T>();
}

bool is_leaf(const Shape& shape) { return shape.fields.empty() || is<Uid>(&shape); }

// Little-endian, in two's complement.
Bytes number_bytes(const Shape& shape, __int128 value) {
  Bytes bytes(shape.width);
  std::memcpy(bytes.data(), &value, shape.width);
  return bytes;
}

// A variant of "nothing" and several kinds of attachment.
bool is_optional_variant(const Shape& shape) {
  const auto is_empty = [](const Shape::Field& it) {
    return it.shape->kind == Shape::Kind::record && it.shape->fields.empty();
  };
  return shape.fields.size() > 2 && is_empty(shape.fields.front()) &&
         std::ranges::count_if(shape.fields, is_empty) == 1;
}

// Signatures have many fields, and every change to one has the same effect.
std::uint64_t weight_of(const Part& part) { return is<BatchSignature>(part.shape) ? 1 : part.shape->weight; }

}  // namespace

Uid Generator::some_subject(std::uint64_t own_chance) {
  if (!accounts_.empty() && rng_.chance(own_chance))
    return std::next(accounts_.begin(), static_cast<std::ptrdiff_t>(rng_.pick(accounts_.size())))->first;
  const auto any = rng_.chance(500'000) ? pool_.draw({"", &shape_of<Uid>()}, nullptr, rng_) : std::nullopt;
  return any ? *codec::decode<Uid>(*any) : Uid::genesis(rng_.pick(rules_.genesis_accounts));
}

// ---- new values

Bytes Generator::draw(const Shape::Field& field, const Uid& subject) {
  const Shape& shape = *field.shape;
  if (auto value = rng_.chance(fitting_chance) ? fitting(field, subject) : std::nullopt) return std::move(*value);
  const std::uint64_t seen_chance = is_leaf(shape) ? 700'000 : shape.names_validator ? 900'000 : 80'000;
  const auto value = rng_.chance(seen_chance) ? seen(field, subject) : std::nullopt;
  if (!value) return make(shape, subject);
  return rng_.chance(is_leaf(shape) ? 100'000 : 500'000) ? change_field(field, *value, subject, rng_) : *value;
}

std::optional<Bytes> Generator::seen(const Shape::Field& field, const Uid& subject) {
  auto value = rng_.chance(850'000) ? pool_.draw(field, &subject, rng_) : std::nullopt;
  return value ? value : pool_.draw(field, nullptr, rng_);
}

// What an owner who follows the protocol might put there.
std::optional<Bytes> Generator::fitting(const Shape::Field& field, const Uid& subject) {
  const Shape* shape = field.shape;
  if (is<Epoch>(shape)) {
    const std::uint64_t newest = rules_.newest().epoch.value();
    const std::uint64_t back = rng_.chance(500'000) ? 0 : rng_.chance(800'000) ? 1 : rng_.between(0, newest);
    return number_bytes(*shape, newest - std::min(back, newest));
  }
  if (is<Round>(shape)) return number_bytes(*shape, rng_.chance(500'000) ? 0 : rng_.between(1, 5));
  if (is<ShardId>(shape)) return codec::encode(shard_of(subject));
  if (is<PublicKey>(shape)) return codec::encode(keys_.owner->public_key());
  if (is<Uid>(shape) && (field.name == "account" || field.name == "from")) return codec::encode(subject);
  if (is<Uid>(shape) && (field.name == "uid" || field.name == "recipient")) return codec::encode(some_subject(200'000));
  const auto own = accounts_.find(subject);
  if (own == accounts_.end()) return std::nullopt;
  const AccountState& state = own->second;
  if (field.name == "sequence_number") return codec::encode(state.next);
  if (is<Hash>(shape) && field.name == "previous") return codec::encode(state.head);
  if (field.name == "new_id" && subject.depth() < Uid::depth_max) return codec::encode(subject.child(state.next));
  if (!is<Amount>(shape)) return std::nullopt;
  const Balance nearly_all = std::max<Balance>(state.balance - rng_.between(0, 250), 0);
  return number_bytes(*shape, rng_.chance(100'000) ? nearly_all : rng_.chance(150'000) ? 0 : rng_.between(1, 1000));
}

Bytes Generator::make(const Shape& shape, const Uid& subject) {
  switch (shape.kind) {
    case Shape::Kind::number: return make_number(shape);
    case Shape::Kind::fixed: {
      Bytes bytes(shape.width, rng_.chance(500'000) ? 0 : 0xff);
      if (rng_.chance(500'000)) rng_.fill(bytes);
      return bytes;
    }
    case Shape::Kind::record: return make_record(shape, subject);
    case Shape::Kind::sequence: return make_sequence(shape, subject);
    case Shape::Kind::variant: break;
  }
  const Shape::Field& alternative =
      is_optional_variant(shape) && !rng_.chance(optional_chance) ? shape.fields.front() : rng_.one_of(shape.fields);
  const Bytes value = draw(alternative, subject);
  return join(shape, {{"", alternative.shape, value}});
}

Bytes Generator::make_number(const Shape& shape) {
  const std::vector<std::uint64_t> boundaries{0, 1, 2, 255, 256, shape.max / 2, shape.max - 1, shape.max};
  const std::uint64_t value = std::min(rng_.chance(700'000) ? rng_.one_of(boundaries) : rng_.pick(1000), shape.max);
  const bool negative = is<Balance>(&shape) && rng_.chance(300'000);
  return number_bytes(shape, negative ? -Balance{value} : Balance{value});
}

// The fields after an account or an instance are about that one.
Bytes Generator::make_record(const Shape& shape, Uid subject) {
  std::deque<Bytes> values;
  std::vector<Part> parts;
  for (const Shape::Field& field : shape.fields) {
    parts.push_back({field.name, field.shape, values.emplace_back(draw(field, subject))});
    if (is<Uid>(field.shape) && (field.name == "account" || field.name == "instance"))
      subject = *codec::decode<Uid>(values.back());
  }
  return join_signed(shape, std::move(parts));
}

Bytes Generator::make_sequence(const Shape& shape, const Uid& subject) {
  const Shape::Field& element = shape.fields.front();
  const std::uint64_t more = rng_.chance(shape.max == 1 ? optional_chance : 300'000) ? rng_.between(1, 2) : 0;
  std::deque<Bytes> values;
  std::vector<Part> parts;
  while (parts.size() < std::min(shape.min + more, shape.max)) {
    const Uid about = !parts.empty() && rng_.chance(800'000) ? some_subject(900'000) : subject;
    parts.push_back({"", element.shape, values.emplace_back(draw(element, about))});
  }
  if (!parts.empty() && rng_.chance(longest_sequence_chance)) {
    const Part last = parts.back();
    const std::uint64_t fit = sequence_bytes_max / std::max<std::size_t>(last.bytes.size(), 1);
    parts.resize(std::max<std::uint64_t>(parts.size(), std::min(shape.max, fit)), last);
  }
  return join(shape, parts);
}

// ---- changed values

Bytes Generator::change(const Shape& shape, ByteView bytes, const Uid& subject, SimRng& path) {
  return change_field({"", &shape}, bytes, subject, path);
}

Bytes Generator::change_field(const Shape::Field& field, ByteView bytes, const Uid& subject, SimRng& path) {
  const Shape& shape = *field.shape;
  if (shape.kind == Shape::Kind::number && path.chance(400'000)) {  // off by one
    std::uint64_t value = 0;
    std::memcpy(&value, bytes.data(), std::min(bytes.size(), sizeof value));
    return number_bytes(shape, value == shape.max || (value > 0 && path.chance(500'000)) ? value - 1 : value + 1);
  }
  if (is_leaf(shape) || path.chance(shape.kind == Shape::Kind::variant ? 200'000 : 50'000)) {
    auto value = path.chance(600'000) ? seen(field, subject) : std::nullopt;
    return value && !std::ranges::equal(*value, bytes) ? std::move(*value) : make(shape, subject);
  }
  std::vector<Part> parts = parts_of(shape, bytes);
  if (shape.kind == Shape::Kind::sequence && (path.chance(400'000) || parts.empty()))
    return change_length(shape, std::move(parts), subject, path);
  std::uint64_t sum = 0;
  for (const Part& part : parts) sum += weight_of(part);
  auto chosen = parts.begin();
  for (std::uint64_t point = path.pick(sum); point >= weight_of(*chosen); ++chosen) point -= weight_of(*chosen);
  const Bytes value = change_field({chosen->name, chosen->shape}, chosen->bytes, subject, path);
  chosen->bytes = value;
  return is<BatchSignature>(chosen->shape) ? join(shape, parts) : join_signed(shape, std::move(parts));
}

// Removes, repeats or inserts elements.
Bytes Generator::change_length(const Shape& shape, std::vector<Part> parts, const Uid& subject, SimRng& path) {
  const Shape::Field& element = shape.fields.front();
  const auto somewhere = [&](std::size_t indexes) {
    return parts.begin() + static_cast<std::ptrdiff_t>(rng_.pick(indexes));
  };
  if (parts.size() > shape.min && path.chance(600'000)) {
    parts.erase(somewhere(parts.size()));
    if (path.chance(500'000)) return join(shape, parts);
  }
  std::deque<Bytes> values;
  for (int left = path.chance(250'000) ? 2 : 1; left > 0 && parts.size() < shape.max; --left) {
    auto value = path.chance(800'000) ? seen(element, subject) : std::nullopt;
    if (!parts.empty() && path.chance(250'000)) value = to_bytes(rng_.one_of(parts).bytes);
    values.push_back(value ? std::move(*value) : make(*element.shape, subject));
    parts.insert(somewhere(parts.size() + 1), {"", element.shape, values.back()});
  }
  return join(shape, parts);
}

// ---- signatures

const crypto::SigningKey* Generator::signer_of(const std::vector<Part>& parts) {
  std::vector<const crypto::SigningKey*> named;
  for (const Part& part : parts) {
    const auto names = [&]<class T>(const T& signer) {
      return is<T>(part.shape) && std::ranges::equal(part.bytes, codec::encode(signer));
    };
    if (names(keys_.owner->public_key())) return keys_.owner;
    for (const auto& [seat, key] : keys_.validators)
      if (names(seat) || names(key->public_key())) named.push_back(key);
  }
  return named.empty() ? nullptr : rng_.one_of(named);  // one place may have had several keys
}

Bytes Generator::join_signed(const Shape& shape, std::vector<Part> parts) {
  if (is<RoundOrder>(&shape)) {  // P1: its order's signature covers the attempt
    RoundOrder made = *codec::decode<RoundOrder>(join(shape, parts));
    if (made.order.owner == keys_.owner->public_key()) {
      made.attempt = {made.attempt.round, hash_of(rules_.id, made.order.request), commitment_to(Secret{})};
      made.order.signature = sign_value(rules_.id, *keys_.owner, made.attempt);
    }
    return codec::encode(made);
  }
  const auto signature = std::ranges::find(parts, &shape_of<BatchSignature>(), &Part::shape);
  const crypto::SigningKey* key = signature == parts.end() ? nullptr : signer_of(parts);
  if (key == nullptr) return join(shape, parts);
  if (is<AskTimeout>(&shape)) {  // the one message that signs something else than one of its fields
    AskTimeout ask = *codec::decode<AskTimeout>(join(shape, parts));
    ask.signature = sign_value(rules_.id, *key, AskedTimeout{epoch_of(ask.lock.value), ask.instance, ask.round});
    return codec::encode(ask);
  }
  const auto content = std::ranges::find_if(parts, [](const Part& part) { return !part.shape->domain.empty(); });
  if (content == parts.end()) return join(shape, parts);
  Bytes message = signing_prefix(rules_.id, content->shape->domain);
  append(message, content->bytes);
  const Hash leaf = crypto::leaf_hash(message);
  const Bytes made = codec::encode(crypto::sign_batch(*key, std::span(&leaf, 1), batch_root_prefix(rules_.id)).front());
  signature->bytes = made;
  return join(shape, parts);
}

}  // namespace zef::sim
