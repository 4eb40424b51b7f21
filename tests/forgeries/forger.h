// A validator that writes its public files from scratch, and keeps publishing afterwards. It holds only its own key.
// Whether the result is false is for the oracle to decide.
#pragma once

#include "real_run.h"
#include "sim/random.h"

namespace zef::forgeries {

struct Forgery {
  Publication publication;
  std::string what;
  bool is_honest = false;  // an honest validator that lags could publish it, so it must not be accused
};

// The whole real history at rest, as another validator publishes it.
[[nodiscard]] Publication honest_copy(const RealRun& real, protocol::ValidatorIndex validator);

// The head that validator 0 publishes after so many honest ones.
[[nodiscard]] Forgery invent(const RealRun& real, std::uint64_t honest_heads, sim::SimRng& random);

// Makes further heads with the same claims: empty ones, other `seen`, repacked files, and one shard at a time.
class Staller {
 public:
  // `is_honest`: only as an honest validator may. `account`: its book set is changed most often.
  Staller(sim::SimRng random, bool is_honest, const Uid& account);

  // Turns the publication of head `newest` into the next one.
  void advance(Publication& publication, std::uint64_t newest);

 private:
  enum class Move : std::uint8_t { nothing, only_seen, repack, one_shard, any };
  enum class Seen : std::uint8_t { newest, unchanged, zero, earlier, any };

  void repack_books(BookSetContent& book_set);
  void repack_table(BookSetContent& book_set, std::size_t group);
  [[nodiscard]] std::uint64_t next_seen(std::uint64_t seen, std::uint64_t newest);

  sim::SimRng random_;
  bool is_honest_;
  protocol::ShardId shard_;
  Move move_;
  Seen seen_;
};

}  // namespace zef::forgeries
