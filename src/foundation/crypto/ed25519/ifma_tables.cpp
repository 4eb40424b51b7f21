#include "crypto/ed25519/ifma_tables.h"

#include <cstring>

namespace zef::crypto::ed25519::ifma {

ZEF_IFMA_FUNCTIONS_BEGIN

namespace {

// Elements one after the other, and zeros up to a multiple of four words.
template <std::size_t Count>
void write(const std::array<Element, Count>& elements, const WritableTables& tables, std::size_t first) {
  std::array<Lanes, (5 * Count + 3) / 4 * 4> words{};
  for (std::size_t i = 0; i < 5 * Count; ++i) words[i] = elements[i / 5].limb[i % 5];
  for (std::size_t i = 0; i < words.size(); i += 4)
    store_four({words[i], words[i + 1], words[i + 2], words[i + 3]}, tables, first + i);
}

void write(const Addend& addend, const WritableTables& tables, std::size_t first) {
  write<4>({addend.y_minus_x, addend.y_plus_x, addend.twice_z, addend.twice_dt}, tables, first);
}

void write(const AffineAddend& addend, const WritableTables& tables, std::size_t first) {
  write<3>({addend.y_minus_x, addend.y_plus_x, addend.twice_dt}, tables, first);
}

template <std::size_t Count>
std::array<Lanes, Count> read(const Tables& tables, const Digit& digit) {
  Rows rows;
  for (std::size_t lane = 0; lane < lane_count; ++lane) rows[lane] = tables[lane] + digit.offset[lane];
  std::array<Lanes, Count> words;
  for (std::size_t i = 0; i < Count; i += 4) {
    const std::array<Lanes, 4> four = load_four(rows, i);
    for (std::size_t j = 0; j < 4; ++j) words[i + j] = four[j];
  }
  return words;
}

template <std::size_t First, std::size_t Count>
Element element_of(const std::array<Lanes, Count>& words) {
  Element element;
  for (std::size_t i = 0; i < 5; ++i) element.limb[i] = words[First + i];
  return element;
}

// 2p - a in some lanes: below 2^52 too.
Element negate(Mask mask, const Element& a) {
  Element result;
  for (std::size_t i = 0; i < 5; ++i)
    result.limb[i] = choose(mask, 2 * (i == 0 ? limb_max - 18 : limb_max) - a.limb[i], a.limb[i]);
  return result;
}

// Takes points with any Z, and writes them with Z = 1: up to 64 share an inversion. 120 KiB, on the stack.
class AffineWriter {
 public:
  explicit AffineWriter(const WritableTables& tables) : tables_(tables) {}

  void add(const Augend& point, std::size_t place) {
    points_[size_] = point;
    z_[size_] = point.z;
    places_[size_] = place;
    if (++size_ == points_.size()) finish();
  }

  void finish() {
    if (size_ == 0) return;
    invert_all(std::span(z_).first(size_), std::span(inverse_z_).first(size_));
    for (std::size_t i = 0; i < size_; ++i) {
      const Augend& point = points_[i];
      const Element& inverse_z = inverse_z_[i];
      const Element t = carry(point.t * inverse_z);
      write(AffineAddend{carry(point.y_minus_x * inverse_z), carry(point.y_plus_x * inverse_z),
                         carry(t * constant(curve_2d))},
            tables_, places_[i]);
    }
    size_ = 0;
  }

 private:
  WritableTables tables_;
  std::size_t size_ = 0;
  std::array<Augend, 64> points_;
  std::array<Element, 64> z_;
  std::array<Element, 64> inverse_z_;
  std::array<std::size_t, 64> places_;
};

}  // namespace

// 2^(width - 1) is added to every digit and taken from it again, so that no digit has to look at the one before.
void split(const Scalar& scalar, const TableShape& shape, Mask negated, std::span<Digit> digits) {
  constexpr int limb_bits = 48;
  const std::array<Lanes, 6> limbs = regroup<52, limb_bits, 6>(scalar);
  const std::uint64_t digit_max = (std::uint64_t{1} << shape.width) - 1;
  const std::uint64_t half = std::uint64_t{1} << (shape.width - 1);
  const std::uint64_t halves = ((std::uint64_t{1} << limb_bits) - 1) / digit_max * half;
  const std::size_t digits_a_limb = static_cast<std::size_t>(limb_bits / shape.width);
  Lanes rest{};
  for (std::size_t i = 0; i < digits.size(); ++i) {
    if (i % digits_a_limb == 0) rest += limbs[i / digits_a_limb] + halves;
    const Lanes digit = (rest & digit_max) - half;
    rest >>= shape.width;
    const Lanes magnitude = Lanes(_mm512_abs_epi64(__m512i(digit)));
    const Lanes offset = magnitude * shape.entry_words + i / shape.digits_a_part * shape.part_words();
    std::memcpy(digits[i].offset.data(), &offset, sizeof offset);
    digits[i].is_negative = are_negative(digit) ^ negated;
  }
}

void make_quick_tables(const AffinePoint& point, const WritableTables& tables) {
  const Augend first = to_augend(point);
  const Addend step = to_addend(first);
  write(to_addend(neutral()), tables, 0);
  write(step, tables, addend_words);
  Augend multiple = first;
  for (std::size_t i = 2; i < quick_shape.entries(); ++i) {
    multiple = to_augend(multiple + step);
    write(to_addend(multiple), tables, i * addend_words);
  }
}

void make_affine_tables(const AffinePoint& point, const TableShape& shape, const WritableTables& tables) {
  AffineWriter writer(tables);
  Augend first = to_augend(point);
  for (std::size_t part = 0; part < shape.parts; ++part) {
    const std::size_t begin = part * shape.part_words();
    write(AffineAddend{one(), one(), zero()}, tables, begin);
    const Addend step = to_addend(first);
    Augend multiple = first;
    writer.add(multiple, begin + shape.entry_words);
    for (std::size_t i = 2; i < shape.entries(); ++i) {
      multiple = to_augend(multiple + step);
      writer.add(multiple, begin + i * shape.entry_words);
    }
    if (part + 1 == shape.parts) break;
    const int doublings = shape.width * static_cast<int>(shape.digits_a_part);
    Factors next = twice(to_double(first));
    double_times(next, doublings - 1);
    first = to_augend(next);
  }
  writer.finish();
}

Tables make_base_tables(const TableShape& shape, std::span<std::uint64_t> words) {
  WritableTables writable;
  writable.fill(words.data());
  make_affine_tables({constant(base_x), constant(base_y)}, shape, writable);
  Tables tables;
  tables.fill(words.data());
  return tables;
}

void double_times(Factors& point, int times) {
  for (; times > 0; --times) point = twice(to_double(point));
}

void add_quick(Factors& sum, const Tables& tables, const Digit& digit) {
  const auto words = read<addend_words>(tables, digit);
  const Element minus = element_of<0>(words);
  const Element plus = element_of<5>(words);
  sum = to_augend(sum) + Addend{choose(digit.is_negative, plus, minus), choose(digit.is_negative, minus, plus),
                                element_of<10>(words), negate(digit.is_negative, element_of<15>(words))};
}

void add_affine(Factors& sum, const Tables& tables, const Digit& digit) {
  const auto words = read<affine_addend_words>(tables, digit);
  const Element minus = element_of<0>(words);
  const Element plus = element_of<5>(words);
  sum = to_augend(sum) + AffineAddend{choose(digit.is_negative, plus, minus), choose(digit.is_negative, minus, plus),
                                      negate(digit.is_negative, element_of<10>(words))};
}

ZEF_IFMA_FUNCTIONS_END

}  // namespace zef::crypto::ed25519::ifma
