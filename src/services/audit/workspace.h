// What the parts of one audit share, and the records that they keep in its state file. Changing a record's fields changes
// the format of --resume files. Thread rule: the executor's.
//
// A *source* is a URL at which a validator, or a mirror of it, publishes. A *public head* is one of its signed, numbered
// statements of what it has published. It names one catalog for each group of shards, and a catalog lists book sets:
// the history files (books) and the public table of account states (rows) of some shards.
#pragma once

#include <deque>
#include <list>
#include <set>

#include "audit/claims.h"
#include "audit/head_chain.h"
#include "audit/ledger.h"
#include "audit/rounds.h"
#include "audit/verdict.h"
#include "audit/verifier.h"

namespace zef::audit {

// The certificates that were read of one epoch, and how many of them contain each validator's vote.
struct Votes {
  std::uint64_t certificates = 0;
  std::vector<std::uint64_t> by_validator;  // indexed by the validator's seat in the committee
  static constexpr auto fields = codec::fields<&Votes::certificates, &Votes::by_validator>;
};

// How much history a source has published up to one head.
struct HistoryCounts {
  std::uint64_t accounts = 0;
  std::uint64_t requests = 0;
  std::uint64_t certificates = 0;
  std::uint64_t credits = 0;
  using Self = HistoryCounts;
  static constexpr auto fields = codec::fields<&Self::accounts, &Self::requests, &Self::certificates, &Self::credits>;
};

// What the book sets of some shards hold besides history.
struct BookSetCounts {
  std::uint64_t shards = 0;          // shards that have a book set
  std::uint64_t rows = 0;            // account states in their tables
  std::uint64_t genesis_rows = 0;    // rows of genesis accounts
  std::uint64_t oversized_rows = 0;  // rows whose balance exceeds the total supply
  std::uint64_t evidence = 0;        // records of evidence that the committee has equivocated
  using Self = BookSetCounts;
  static constexpr auto fields =
      codec::fields<&Self::shards, &Self::rows, &Self::genesis_rows, &Self::oversized_rows, &Self::evidence>;
  void add(const BookSetCounts& other);
};

// What was read of one group's book sets, so that a later head costs only its new files. A file's id is a keyed hash of
// its entry in the catalog. book_set_reader.h explains the digests.
struct Inventory {
  // What one book contributes to one shard.
  struct Portion {
    protocol::ShardId shard;
    std::uint64_t digest = 0;    // the digest of the requests and credits that count for this book
    std::uint64_t evidence = 0;  // the number of evidence records
    static constexpr auto fields = codec::fields<&Portion::shard, &Portion::digest, &Portion::evidence>;
  };
  struct Book {
    ShardMask read = 0;  // the shards for which the book was read completely
    std::vector<Portion> portions;
    static constexpr auto fields = codec::fields<&Book::read, &Book::portions>;
  };
  struct Shard {
    std::uint64_t digest = 0;           // the digest of all history that the source has ever published
    std::uint64_t table = 0;            // the id of the shard's table, or 0 if it has none
    std::uint64_t table_since = 0;      // the number of the head in which that table was first read
    std::optional<BookSetCounts> rows;  // empty if the table was not read yet
    static constexpr auto fields = codec::fields<&Shard::digest, &Shard::table, &Shard::table_since, &Shard::rows>;
  };
  std::vector<std::pair<std::uint64_t, Book>> books;  // each with its id
  std::vector<Shard> shards = std::vector<Shard>(books::group_shards);
  static constexpr auto fields = codec::fields<&Inventory::books, &Inventory::shards>;
};

// The result of reading one head of a source.
struct HeadRecord {
  std::uint64_t number = 0;
  ChangedShards changed;      // the shards whose book sets have changed since the previous record
  std::uint64_t read_at = 0;  // when the head was first read, in Unix seconds
  bool whole = false;         // whether all of the head's files were read, and are valid
  HistoryCounts counts;
  BookSetCounts coverage;  // summed over all groups
  using Self = HeadRecord;
  static constexpr auto fields =
      codec::fields<&Self::number, &Self::changed, &Self::read_at, &Self::whole, &Self::counts, &Self::coverage>;
};

// A source's share of the state file. Credits and accounts cost it nothing to invent, so they must be backed by certified
// requests or by the size of its files. Honest books take more than 2 bytes for a credit, unless they are very regular.
struct Share {
  static constexpr std::uint64_t initial = 16'384;
  static constexpr std::uint64_t bytes_per_entry = 2;
  std::uint64_t earned = 0;  // entries that the source may add beyond `initial`
  std::uint64_t used = 0;    // entries that it has added
  static constexpr auto fields = codec::fields<&Share::earned, &Share::used>;

  // Takes the space for one credit or account, and returns false if none is left. `bytes` is how much of the current
  // file was read: it counts here already, but is added to `earned` only once the file is complete.
  [[nodiscard]] bool take(std::uint64_t bytes) {
    if (used >= initial + earned + bytes / bytes_per_entry) return false;
    ++used;
    return true;
  }
};

// The progress of a replay, which reads one source's heads in their order (replay.h).
struct ReplayState {
  SourceId id = 0;           // identifies the replay's rows in the tables; a replay that starts again gets a new id
  std::uint64_t first = 0;   // the number of the first head that was read, or 0 before that
  std::uint64_t proven = 0;  // the number of the newest proven head, or 0 if there is none
  HeadRecord last;           // the head that was read last
  Outline outline;           // the last head's book sets, to find what the next head changes
  // The counts of each group in the last head. An entry is empty if the group's catalog was not read to its end.
  std::vector<std::optional<BookSetCounts>> groups = std::vector<std::optional<BookSetCounts>>(ledger::group_count);
  std::vector<Votes> votes;      // indexed by epoch
  Fees fees;                     // the fees that the source's requests have paid
  std::uint64_t scans = 0;       // the number of scans so far, which is also the id of the latest BookScan
  std::uint64_t books = 0;       // the number of times that a book was read
  std::uint64_t superseded = 0;  // the number of the source's rows whose counters differ from the ledger's
  Share share;
  using Self = ReplayState;
  static constexpr auto fields =
      codec::fields<&Self::id, &Self::first, &Self::proven, &Self::last, &Self::outline, &Self::groups, &Self::votes,
                    &Self::fees, &Self::scans, &Self::books, &Self::superseded, &Self::share>;
};

// What the audit knows of one validator key at one URL. A successor at the same URL gets a record of its own. A record
// follows its key to a new URL (Source::find_moved_state), and its faults count at every URL (Source::key_faults).
struct SourceState {
  std::string url;
  HeadChainState chain;
  ReplayState replay;
  Faults faults;                      // the faults that the source's signed heads prove, which are final
  bool fresh = true;                  // true until a pass has proven a head, or has read further back
  std::vector<Signers> equivocation;  // the signers of two certificates that it published for one sequence number
  bool is_named = false;              // whether a source of this run holds the record; not saved
  static constexpr auto fields = codec::fields<&SourceState::url, &SourceState::chain, &SourceState::replay,
                                               &SourceState::faults, &SourceState::fresh, &SourceState::equivocation>;
};

// An account as an earlier release has audited it (legacy_state.h).
struct AuditedEarlier {
  Counters counters;
  protocol::Hash head;
  protocol::Balance income = 0;
  static constexpr auto fields =
      codec::fields<&AuditedEarlier::counters, &AuditedEarlier::head, &AuditedEarlier::income>;
};

// What the caller provides. All three must outlive the workspace.
struct AuditEnvironment {
  Executor& executor;
  const protocol::Genesis& genesis;
  const protocol::Network& network;  // the audit adds the published epochs to it
};

struct Workspace : AuditEnvironment {
  // The state file's one record about the audit as a whole.
  struct Header {
    protocol::NetworkId network;
    std::pair<std::uint64_t, std::uint64_t> digest_key;  // secret, so that no validator can make digests collide
    std::uint64_t last_id = 0;                           // the last id that was given to a source or a replay
    std::uint64_t rows = 0;                              // count_rows() at the last commit, to detect lost rows
    Ledger::Sums ledger;
    std::vector<protocol::Adoption> epochs;  // the decisions on all epochs that the audit has learned
    protocol::Hash witnesses;                // Witnesses::fingerprint() when the ledger was last settled
    static constexpr auto fields = codec::fields<&Header::network, &Header::digest_key, &Header::last_id, &Header::rows,
                                                 &Header::ledger, &Header::epochs, &Header::witnesses>;
  };

  Workspace(AuditEnvironment environment, const std::filesystem::path& path,
            ProgressMeter::OnProgress on_progress = {});
  // Reads the state file. Call it once, before any other use. Errors: refused (another network or epoch).
  [[nodiscard]] Result<void> load();
  // Saves the state file. Call it only after a review, because until then new claims and deliveries are in no table.
  [[nodiscard]] Result<void> commit();

  SourceState& add_source(std::string_view url);

  const protocol::Balance supply = protocol::supply_of(genesis);
  std::optional<AccountKey> only;  // the one account that is audited; empty if all are
  ProgressMeter pace;
  Event may_read{executor};  // sources that are read concurrently stop while it is not set
  StateFile file;
  Header header;
  std::deque<SourceState> sources;  // includes saved sources that this run does not name
  Accounts accounts{file, genesis, network};
  Witnesses witnesses{accounts, network};
  Ledger ledger{file, accounts, witnesses, network, header.ledger};
  Claims claims{file};
  // The hash of each linked head, keyed by chain id and head number.
  StateTable<protocol::Hash> head_hashes{file, "head_hash"};
  // The records from the proven head on, keyed by replay id and head number.
  StateTable<HeadRecord> heads{file, "head"};
  StateTable<Inventory> inventories{file, "inventory"};  // keyed by replay id and group
  // The accounts from an earlier release's state file, keyed by chain id and account, until the replay checks them.
  StateTable<AuditedEarlier> earlier{file, "earlier"};
  // One function for each inventory that a reader holds in memory. commit() calls them to save those inventories.
  std::list<std::function<void()>> unsaved_inventories;
  // The ids of pairs of head chains that contradict each other, the lower id first.
  std::set<std::pair<std::uint64_t, std::uint64_t>> forks;
  protocol::Epoch confirmed_epoch = protocol::first_epoch;  // the newest that does not rest on a source's word
  // Whether the sources conflict in a later epoch. Then no certificate can be judged, and nothing more is read.
  bool epochs_conflict = false;
  bool has_all_epochs = false;  // whether the epochs of every named source were compared
  BlockVerifier verifier{network};

 private:
  std::uint64_t count_rows();

  StateTable<Header> headers_{file, "header"};
  StateTable<SourceState> sources_{file, "source"};
};

[[nodiscard]] inline std::string_view without_final_slashes(std::string_view url) {
  return url.substr(0, url.find_last_not_of('/') + 1);
}

}  // namespace zef::audit
