#include "mutator.h"

#include <algorithm>

#include "protocol/effects.h"
#include "protocol/verification.h"

namespace zef::forgeries {

using namespace protocol;

Mutator::Mutator(const TestNetwork& net, const Publication& honest) : net_(net), honest_(codec::encode(honest)) {
  index({"", &sim::shape_of<Publication>(), honest_}, "");
}

// A field is known by the last two names of its path.
void Mutator::index(const Part& value, const std::string& name) {
  if (!name.empty()) by_field_[name].push_back(value);
  by_shape_[value.shape].push_back(value);
  const std::string last = name.substr(name.rfind('.') + 1);
  for (const Part& part : parts_of(*value.shape, value.bytes))
    index(part, part.name.empty() ? name + "[]" : last + "." + std::string(part.name));
}

std::vector<Mutator::Edit> Mutator::change_list(const Part& list, const Part& other) {
  std::vector<Part> entries = parts_of(*list.shape, list.bytes);
  std::vector<Part> others = parts_of(*other.shape, other.bytes);
  const auto any = [this](std::vector<Part>& parts, std::size_t beyond = 0) {
    const std::size_t size = parts.size() + beyond;
    return parts.begin() + static_cast<std::ptrdiff_t>(below(3) == 0 ? size - 1 : below(size));
  };
  const std::size_t how = below(5);
  std::vector<Edit> edits;
  if (how == 0 && !entries.empty()) {
    entries.erase(any(entries));
  } else if (how == 1 && !entries.empty()) {
    const Part repeated = *any(entries);
    entries.insert(any(entries, 1), repeated);
  } else if (how == 2 && entries.size() > 1) {
    std::iter_swap(entries.begin(), any(entries));
  } else if (!others.empty()) {
    const auto taken = any(others);
    entries.insert(any(entries, 1), *taken);
    others.erase(taken);
    if (how == 3) edits.push_back({other.bytes, join(*other.shape, others)});  // moved, not copied
  }
  edits.push_back({list.bytes, join(*list.shape, entries)});
  return edits;
}

std::vector<Mutator::Edit> Mutator::change(const Part& value, const std::vector<Part>& alike) {
  const std::vector<Part>& donors = below(2) == 0 ? alike : by_shape_.at(value.shape);
  const Part& donor = donors[below(donors.size())];
  const Shape::Kind kind = value.shape->kind;
  if (donor.shape != value.shape) return {};
  if (kind == Shape::Kind::sequence && below(4) != 0) return change_list(value, donor);
  if ((kind != Shape::Kind::number && kind != Shape::Kind::fixed) || below(3) == 0) {
    std::vector<Edit> edits{{value.bytes, to_bytes(donor.bytes)}};
    if (below(2) == 0) edits.push_back({donor.bytes, to_bytes(value.bytes)});
    return edits;
  }
  Bytes bytes = to_bytes(value.bytes);
  switch (below(4)) {
    case 0: ++bytes[0]; break;
    case 1: --bytes[0]; break;
    case 2: std::ranges::fill(bytes, 0); break;
    default: bytes[below(bytes.size())] ^= static_cast<std::uint8_t>(1U << below(8)); break;
  }
  return {{value.bytes, std::move(bytes)}};
}

// Nothing: the edits overlap, change nothing, or leave a value that its type excludes.
std::optional<Publication> Mutator::apply(std::vector<Edit> edits) const {
  std::ranges::sort(edits, {}, [](const Edit& edit) { return edit.where.data(); });
  Bytes forged;
  std::size_t done = 0;
  for (const Edit& edit : edits) {
    const auto at = static_cast<std::size_t>(edit.where.data() - honest_.data());
    if (at < done) return std::nullopt;
    append(forged, ByteView(honest_).subspan(done, at - done));
    append(forged, edit.with);
    done = at + edit.where.size();
  }
  append(forged, ByteView(honest_).subspan(done));
  if (forged == honest_) return std::nullopt;
  auto decoded = codec::decode<Publication>(forged);
  return decoded ? std::optional(std::move(*decoded)) : std::nullopt;
}

// Each row shows the end of the history that the book set now tells.
void Mutator::fit_rows(BookSetContent& book_set) const {
  if (!book_set.table) return;
  for (books::AccountRow& row : book_set.table->rows) {
    const bool is_genesis = row.account.depth() == 1 && row.account.parts()[0] < net_.genesis().accounts.size();
    Balance balance = is_genesis ? net_.genesis().accounts[row.account.parts()[0]].balance.value() : 0;
    std::map<std::uint64_t, Balance> credits;
    std::map<SequenceNumber, Balance> costs;
    for (const BookContent& book : book_set.books) {
      for (const books::AccountSegment& segment : book.segments) {
        if (segment.account != row.account) continue;
        for (std::size_t i = 0; i < segment.received.size(); ++i)
          credits.emplace(segment.received_from + i, segment.received[i].amount.value());
        for (const books::Certified& certified : segment.executed) {
          const Proof proof = books::proof_of(net_.id(), row.account, certified);
          for (const auto& [request, hash] : requests_of(net_.network(), proof).value_or(ProvenRequests())) {
            if (net_.network().find(request->epoch) == nullptr) continue;
            costs[request->sequence_number] =
                Balance{amount_spent(*request).value_or(Amount(0)).value()} + fee_of(net_.network(), *request).value();
            if (request->sequence_number == costs.rbegin()->first) row.head = hash;
          }
        }
      }
    }
    for (const auto& entry : credits) balance += entry.second;
    for (const auto& entry : costs) balance -= entry.second;
    row.received = credits.size();
    row.next = SequenceNumber(costs.size());
    row.balance = row.closed ? 0 : balance + row.fees % (Balance{1} << 100);
  }
}

void Mutator::cover_tracks(Publication& publication) {
  const bool sorts = below(4) != 0;
  const bool fits_rows = below(2) == 0;
  const bool denies_seeing = below(2) == 0;
  for (BookSetContent* book_set : Publication::book_sets_of(publication)) {
    if (sorts) {
      for (BookContent& book : book_set->books) std::ranges::sort(book.segments, {}, file_order);
      if (book_set->table) std::ranges::sort(book_set->table->rows, {}, file_order);
      std::ranges::sort(book_set->shards);
    }
    if (fits_rows) fit_rows(*book_set);
    if (denies_seeing) book_set->seen = 0;
  }
}

Forgery Mutator::forge(std::uint64_t seed) {
  random_.seed(seed);
  for (;;) {
    std::vector<Edit> edits;
    std::string what = "changed";
    for (std::size_t count = below(4) == 0 ? 2 : 1; count > 0; --count) {
      auto field = std::next(by_field_.begin(), static_cast<std::ptrdiff_t>(below(by_field_.size())));
      // Most fields are inside certificates, where any change breaks a signature.
      if (below(2) == 0)
        while (!field->first.starts_with("chapters[]") && !field->first.starts_with("rows[]") &&
               !field->first.starts_with("received[]") && !field->first.starts_with("book_sets[]") &&
               !field->first.starts_with("books[]") && !field->first.starts_with("table[]"))
          field = std::next(by_field_.begin(), static_cast<std::ptrdiff_t>(below(by_field_.size())));
      std::ranges::move(change(field->second[below(field->second.size())], field->second), std::back_inserter(edits));
      what += " " + field->first;
    }
    if (auto publication = apply(std::move(edits))) {
      cover_tracks(*publication);
      return {std::move(*publication), std::move(what)};
    }
  }
}

}  // namespace zef::forgeries
