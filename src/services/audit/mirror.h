// Copies what a validator publishes into other buckets, so that others can be asked for it: what the newest head names,
// and the heads before it that an audit looks at. Only what is missing or damaged there is read, everything is checked
// on the way, and the copy of the newest head comes last, so that readers never meet half of it.
//
// A signed head in the mirror is evidence, and is never replaced. If the source contradicts one, the mirror stores the
// source's head beside it and changes nothing else.
//
// Thread rule: one executor.
#pragma once

#include "audit/heads.h"
#include "audit/inventory.h"

namespace zef::audit {

class Mirror {
 public:
  struct Parts {
    const protocol::Network& network;
    store::ObjectStore& from_certified;
    store::ObjectStore& from_states;
    store::ObjectStore& to_certified;
    store::ObjectStore& to_states;
  };
  explicit Mirror(Parts parts)
      : parts_(parts),
        certified_(parts.from_certified, "certified"),
        states_(parts.from_states, "states"),
        own_(parts.to_certified, "mirror/certified") {}

  struct Figures {
    std::uint64_t head = 0;
    std::uint64_t copied = 0;
    std::uint64_t repaired = 0;
    std::uint64_t kept = 0;   // they were there, and whole
    std::uint64_t bytes = 0;  // that were read from the validator
    // Where the source's contradicting head was stored; empty: there is no fork.
    std::string fork;
    std::uint64_t behind = 0;  // heads that the mirror has and the source lacks; nothing is copied then
    static constexpr auto fields = codec::fields<&Figures::head, &Figures::copied, &Figures::repaired, &Figures::kept,
                                                 &Figures::bytes, &Figures::fork, &Figures::behind>;
  };
  // Errors: refused (the mirror holds another validator or network), and those of reading and writing.
  Task<Result<Figures>> run();

 private:
  enum class Kind : std::uint8_t { head, catalog, book, table };
  struct File {
    Kind kind;
    std::string key;
    protocol::Hash hash;  // of a head: of its object
  };
  [[nodiscard]] static bool is_whole(const File& file, const Bytes& bytes);
  Task<Result<void>> copy(File file);
  Task<Result<void>> put(store::ObjectStore& to, std::string key, store::Content bytes);
  Task<Result<Catalogs>> copy_shelves(books::Head head);
  Task<Result<void>> copy_dates(books::Head head, const Catalogs& catalogs);
  Task<Result<std::optional<PublicHead>>> own_head(std::string key);
  Task<Result<std::optional<PublicHead>>> compare_heads(Heads& heads, const PublicHead& newest);
  Task<Result<std::vector<PublicHead>>> read_chain(PublicHead newest);
  Task<Result<void>> copy_epochs();
  Task<Result<void>> copy_all(const std::vector<PublicHead>& chain);

  Parts parts_;
  PublicReader certified_;
  PublicReader states_;
  PublicReader own_;
  Figures figures_;
};

}  // namespace zef::audit
