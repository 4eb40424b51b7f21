// Finds the newest head that a validator has published, with the epochs that it depends on, and checks that heads form one
// chain. Every reader of public buckets starts here.
//
// Thread rule: that of the store. One call at a time.
#pragma once

#include <optional>

#include "audit/public_reader.h"
#include "books/public_files.h"

namespace zef::audit {

inline constexpr std::size_t links_checked = 64;  // heads that an audit requires, back from the newest

struct PublicHead {
  books::Head head;
  Bytes bytes;          // the signed object
  protocol::Hash hash;  // of the object
};
// Errors: those of books::open_head.
[[nodiscard]] Result<PublicHead> open_public_head(const protocol::Network& network, Bytes bytes,
                                                  std::optional<protocol::ValidatorIndex> validator = std::nullopt);
// The head with this number, which a later one names by its hash.
[[nodiscard]] Task<Result<PublicHead>> read_linked_head(PublicReader& certified, const protocol::Network& network,
                                                        protocol::ValidatorIndex validator, std::uint64_t number,
                                                        protocol::Hash hash);
// The head must name a catalog for the group.
[[nodiscard]] Task<Result<books::Catalog>> read_catalog(PublicReader& certified, books::Head head, std::size_t group);
[[nodiscard]] std::unexpected<Error> nothing_published();

class Heads {
 public:
  // Both must outlive this. The network learns the published epochs.
  Heads(PublicReader& certified, const protocol::Network& network) : certified_(certified), network_(network) {}

  // Valid until the next call; nullptr: nothing is published. Checks up to `links` heads, from `certified/head` backwards.
  // An error for which is_damage() holds is the fault of file().
  Task<Result<const PublicHead*>> newest(std::size_t links);
  // After newest(): a signed head that contradicts this earlier one. Heads that are gone end the search.
  Task<Result<std::optional<PublicHead>>> find_fork(books::Head earlier, protocol::Hash hash);

  [[nodiscard]] std::string file() const { return certified_.path_of(key_); }
  // Set if access to the next epoch was denied: it may exist, so its absence proves no fault.
  [[nodiscard]] const std::optional<Error>& unreadable_epoch() const { return unreadable_epoch_; }

 private:
  Task<Result<void>> learn_epochs();
  Task<Result<PublicHead>> open(Bytes bytes);
  Task<Result<std::optional<PublicHead>>> probe(std::uint64_t number);
  Task<Result<void>> take_hint(std::size_t links);

  PublicReader& certified_;
  const protocol::Network& network_;
  std::string key_;  // read last
  protocol::Hash hint_;
  std::optional<PublicHead> newest_;
  std::optional<Error> unreadable_epoch_;
};

}  // namespace zef::audit
