#include "sim/shape.h"

#include <algorithm>

namespace zef::sim {

template const Shape& shape_of<protocol::Query>();
template const Shape& shape_of<protocol::Answer>();
template const Shape& shape_of<protocol::Proof>();

namespace {

// Reads one value; `on_field` has to read each of its parts.
template <class OnField>
void read_parts(const Shape& shape, codec::Reader& reader, const OnField& on_field) {
  switch (shape.kind) {
    case Shape::Kind::number:
    case Shape::Kind::fixed: (void)reader.raw(shape.width); break;
    case Shape::Kind::record:
      for (const Shape::Field& field : shape.fields) on_field(field);
      break;
    case Shape::Kind::sequence:
      for (std::uint32_t left = reader.uleb(); left > 0; --left) on_field(shape.fields.front());
      break;
    case Shape::Kind::variant: on_field(shape.fields.at(reader.uleb())); break;
  }
  ZEF_CHECK(!reader.error());
}

// Reads one value, and adds the outermost values of the wanted shape in it.
void collect(const Shape::Field& field, codec::Reader& reader, const Shape& wanted, std::vector<Part>& found) {
  const ByteView rest = reader.rest();
  read_parts(*field.shape, reader, [&](const Shape::Field& inner) { collect(inner, reader, wanted, found); });
  if (field.shape == &wanted) found.push_back({field.name, &wanted, rest.first(rest.size() - reader.rest().size())});
}

}  // namespace

std::vector<Part> parts_of(const Shape& shape, ByteView bytes) {
  std::vector<Part> parts;
  codec::Reader reader(bytes);
  read_parts(shape, reader, [&](const Shape::Field& field) { collect(field, reader, *field.shape, parts); });
  return parts;
}

Bytes join(const Shape& shape, const std::vector<Part>& parts) {
  Bytes bytes;
  {
    codec::Writer writer(bytes);
    if (shape.kind == Shape::Kind::sequence) writer.length(parts.size());
    if (shape.kind == Shape::Kind::variant) {
      const auto alternative = std::ranges::find(shape.fields, parts.front().shape, &Shape::Field::shape);
      writer.uleb(static_cast<std::uint32_t>(alternative - shape.fields.begin()));
    }
    for (const Part& part : parts) writer.raw(part.bytes);
  }
  return bytes;
}

std::vector<Part> find_all(const Shape& shape, ByteView bytes, const Shape& wanted) {
  std::vector<Part> found;
  codec::Reader reader(bytes);
  collect({"", &shape}, reader, wanted, found);
  return found;
}

Shape complete(Shape shape) {
  constexpr std::uint64_t weight_max = 8;
  std::uint64_t below = 0;
  for (const Shape::Field& field : shape.fields) {
    shape.reachable.insert(field.shape);
    shape.reachable.insert(field.shape->reachable.begin(), field.shape->reachable.end());
    below += field.shape->weight;
    const bool always_there = shape.kind == Shape::Kind::record || shape.min > 0;
    shape.names_validator |= always_there && field.shape->names_validator;
  }
  shape.weight = std::clamp<std::uint64_t>(below, 1, weight_max);
  return shape;
}

}  // namespace zef::sim
