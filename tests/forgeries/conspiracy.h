// The sources of one trial: honest members that lag in different ways, and up to f sources of a forger who also holds the
// retired keys. Each has two heads. The user may audit between them.
#pragma once

#include "committee_run.h"

namespace zef::forgeries {

class Conspiracy {
 public:
  // The directory is emptied first.
  Conspiracy(const CommitteeRun& real, const std::filesystem::path& directory, sim::SimRng random);

  void publish_first_heads() { publish(0); }
  void publish_second_heads() { publish(1); }

  [[nodiscard]] const std::vector<std::string>& honest() const { return honest_; }
  [[nodiscard]] const std::vector<std::string>& forgers() const { return forgers_; }
  // It is a copy of an honest source, so no key may be charged there either.
  [[nodiscard]] bool is_copy(const std::string& url) const { return url == copy_; }
  // The honest members have published the same, and the forger no other epoch.
  [[nodiscard]] bool must_prove_honest() const { return are_level_ && forged_epochs_.empty(); }
  [[nodiscard]] const Uid& victim() const { return victim_; }
  [[nodiscard]] std::string_view lie() const { return lie_; }

 private:
  struct Publisher {
    Source source;
    std::size_t seat = 0;
    std::array<Holdings, 2> heads;
    std::vector<protocol::Adoption> epochs;
  };
  // Each account is captured at its own time, from `time` to `time + spread`.
  [[nodiscard]] Holdings capture(std::size_t time, std::size_t spread, const std::optional<Uid>& withheld);
  void add_honest();
  void add_forgers();
  // Cuts the victim's history before this number, and continues it with a request that no owner has signed.
  void forge(Holdings& holdings, std::uint64_t number, protocol::Operation operation);
  [[nodiscard]] protocol::Adoption forge_epoch();
  [[nodiscard]] protocol::Proof certify(const protocol::Request& request) const;
  void publish(std::size_t head);
  void damage_copy();

  const CommitteeRun& real_;
  std::filesystem::path directory_;
  sim::SimRng random_;
  std::deque<Publisher> publishers_;
  std::deque<crypto::SigningKey> forged_keys_;
  std::vector<protocol::Adoption> forged_epochs_;
  std::vector<std::string> honest_;
  std::vector<std::string> forgers_;
  std::string copy_;
  bool are_level_ = false;
  Uid victim_;
  std::string_view lie_;
};

}  // namespace zef::forgeries
