// Copies what a validator publishes into other buckets: every public head, and the files of the publication rounds that
// a fresh audit replays. Only what is missing or damaged there is read, and all hashes are checked. Heads are written
// after the files and newest first, so a reader that follows them never meets half a copy.
//
// A signed head or epoch in the mirror is evidence, and is never replaced. If the source contradicts one, the mirror stores
// the source's object beside it and changes nothing else. A mirror whose heads extend the source's gets the files
// that it lacks, which restores a bucket that was emptied while its validator continued.
//
// The exception is an epoch that contradicts a known one, which retired keys have forged. A source with such an epoch is
// refused. In the mirror it is damage, and is moved aside as evidence.
//
// Thread rule: one executor.
#pragma once

#include <set>
#include <span>

#include "audit/heads.h"
#include "protocol/epochs.h"

namespace zef::audit {

class Mirror {
 public:
  struct Parts {
    Executor& executor;
    const protocol::Network& network;
    store::ObjectStore& from_certified;
    store::ObjectStore& from_states;
    store::ObjectStore& to_certified;
    store::ObjectStore& to_states;
    std::span<const protocol::Adoption> known = {};  // from epoch 1 on; they come from neither side
  };
  explicit Mirror(Parts parts) : parts_(parts) {}

  struct Metrics {
    std::uint64_t head = 0;
    std::uint64_t copied = 0;
    std::uint64_t repaired = 0;
    std::uint64_t kept = 0;   // they were there, and whole
    std::uint64_t bytes = 0;  // that were read from the validator
    // With `fork` or `unlinked`, nothing is copied.
    std::string fork;                   // where the source's contradicting object was stored; empty: there is no fork
    std::uint64_t behind = 0;           // heads that the mirror has and the source lacks
    std::uint64_t unlinked = 0;         // a head that the source lacks between the mirror's newest and its own
    std::vector<std::string> gaps;      // why the run is incomplete
    std::vector<std::string> warnings;  // omissions that an honest source can cause
    static constexpr auto fields =
        codec::fields<&Metrics::head, &Metrics::copied, &Metrics::repaired, &Metrics::kept, &Metrics::bytes,
                      &Metrics::fork, &Metrics::behind, &Metrics::unlinked, &Metrics::gaps, &Metrics::warnings>;
  };
  // Once. Errors: refused (the mirror holds another key or network), and those of reading and writing.
  Task<Result<Metrics>> run();

 private:
  enum class Kind : std::uint8_t { plain, book, table };
  struct File {
    Kind kind;
    std::string key;
    protocol::Hash hash;  // of a plain file: of all its bytes
    std::uint64_t bytes_max;
  };
  [[nodiscard]] static bool is_whole(const File& file, const Bytes& bytes);
  [[nodiscard]] bool is_forged(const protocol::Adoption& decision) const;
  Task<Result<void>> copy(File file);
  Task<Result<void>> put(store::ObjectStore& to, std::string key, store::Content bytes);
  template <class Listed>
  Task<Result<void>> copy_listed(const books::Catalog& catalog, Listed listed);
  Task<Result<void>> copy_book_sets(books::Head head);
  Task<Result<void>> copy_rounds(PublicHead newest);
  Task<Result<std::optional<PublicHead>>> own_head(std::string key);
  Task<Result<HeadId>> own_newest(const NewestHead& source);
  Task<Result<std::optional<PublicHead>>> compare_heads(const NewestHead& newest);
  Task<Result<std::optional<protocol::Adoption>>> own_epoch(protocol::Epoch number);
  Task<Result<std::optional<Bytes>>> find_fork(const NewestHead& newest);
  Task<Result<void>> note_denied_epoch(const NewestHead& newest);
  Task<Result<void>> remove_forged_epochs();
  Task<Result<void>> copy_epochs();
  Task<Result<void>> fill_in(PublicHead newest);
  Task<Result<void>> copy_all(PublicHead newest);

  Parts parts_;
  PublicReader certified_{parts_.executor, parts_.from_certified, "certified"};
  PublicReader states_{parts_.executor, parts_.from_states, "states"};
  PublicReader own_{parts_.executor, parts_.to_certified, "mirror/certified"};
  std::vector<HeadId> lacking_;                      // newest first
  std::set<std::pair<Kind, protocol::Hash>> whole_;  // files that this run has checked or copied
  bool source_lacks_file_ = false;                   // the cause of the last error
  bool holds_source_key_ = false;                    // whether that key has signed the mirror's newest head
  Metrics metrics_;
};

}  // namespace zef::audit
