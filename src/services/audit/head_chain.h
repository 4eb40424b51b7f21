// The hashes of one source's public heads, linked backwards from the newest. Two heads of one key belong to one history
// only once this chain connects them. Thread rule: that of the reader and the state file.
#pragma once

#include "audit/heads.h"
#include "audit/state/state_file.h"

namespace zef::audit {

struct HeadChainState {
  std::uint64_t id = 0;
  protocol::ValidatorIndex validator;
  std::optional<protocol::PublicKey> key;  // empty if the state file of an earlier release does not record it
  HeadId newest;
  std::uint64_t base = 0;        // its hash is known, and all later heads were read
  std::vector<HeadId> unlinked;  // that the source served earlier
  using Self = HeadChainState;
  static constexpr auto fields =
      codec::fields<&Self::id, &Self::validator, &Self::key, &Self::newest, &Self::base, &Self::unlinked>;
};

enum class Link : std::uint8_t { linked, unlinked, forked };

class HeadChain {
 public:
  // All must outlive this. Without a reader, only stored hashes are used.
  HeadChain(StateTable<protocol::Hash>& hashes, HeadChainState& state, const protocol::Network& network,
            PublicReader* certified)
      : hashes_(hashes), state_(state), network_(network), certified_(certified) {}

  // Makes this the newest head, whose number is no lower. Returns an earlier head that it contradicts.
  Task<Result<std::optional<HeadId>>> advance_to(HeadId newest);
  // Lowers the base to this number, or to the last head of the key's predecessor. False: a head is missing.
  Task<Result<bool>> descend_to(std::uint64_t base);
  // Of a head of the same key, whose number is no higher than the newest.
  Task<Result<Link>> link_to(HeadId other);
  // From the base to the newest.
  [[nodiscard]] HeadId at(std::uint64_t number);

 private:
  StateTable<protocol::Hash>& hashes_;
  HeadChainState& state_;
  const protocol::Network& network_;
  PublicReader* certified_;
};

}  // namespace zef::audit
