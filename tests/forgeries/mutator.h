// Forges by changing an honest publication. It changes any field, or drops, repeats, reorders or moves entries of any list,
// by the shapes of the types alone. Then it may cover its tracks: sort, make the rows fit, and lower `seen`.
#pragma once

#include <random>

#include "forger.h"
#include "sim/shape.h"

namespace zef::forgeries {

using sim::Part;
using sim::Shape;

class Mutator {
 public:
  // The network outlives it.
  Mutator(const TestNetwork& net, const Publication& honest);

  [[nodiscard]] Forgery forge(std::uint64_t seed);

 private:
  struct Edit {
    ByteView where;  // in `honest_`
    Bytes with;
  };
  void index(const Part& value, const std::string& name);
  [[nodiscard]] std::vector<Edit> change(const Part& value, const std::vector<Part>& alike);
  [[nodiscard]] std::vector<Edit> change_list(const Part& list, const Part& other);
  [[nodiscard]] std::optional<Publication> apply(std::vector<Edit> edits) const;
  void cover_tracks(Publication& publication);
  void fit_rows(BookSetContent& book_set) const;
  std::size_t below(std::size_t bound) { return random_() % bound; }

  const TestNetwork& net_;
  Bytes honest_;
  std::map<std::string, std::vector<Part>> by_field_;  // so that rare fields are changed as often as common ones
  std::map<const Shape*, std::vector<Part>> by_shape_;
  std::mt19937_64 random_;
};

}  // namespace zef::forgeries
