// Periodically publishes this worker's books and public tables to the buckets configured in the store
// (ledger/public_urls.h, docs/operate/auditing.md). Each publication round checkpoints first, so that the books are
// complete.
//
// Payments never wait for a public bucket, and neither do checkpoints: what cannot be published now is published later.
// Each round compares the shards with the public catalogs and publishes only the difference. An idle validator
// therefore adds nothing to its buckets, and any successor resumes an interrupted publication
// (docs/internals/storage.md#publication).
//
// Thread rule: one executor.
#pragma once

#include <array>
#include <functional>
#include <memory>

#include "books/publisher.h"
#include "ledger/public_urls.h"
#include "worker/publication/public_tables.h"
#include "worker/upkeep/checkpointer.h"

namespace zef::worker {

class Publication {
 public:
  using OpenStore = std::function<Result<std::shared_ptr<store::ObjectStore>>(const std::string& url)>;
  struct Options {
    Duration every = std::chrono::minutes(5);
    Duration tables_every = std::chrono::hours(1);  // all accounts of a group
    OpenStore open;                                 // with retries; none: this worker never publishes
    // Released auditors read a book once for each book set that lists it.
    std::uint64_t book_set_accounts_max = 500'000;
    std::function<std::string()> known_outage{};  // of the opened stores, which retry writes forever; may be empty
    std::string inherited_failure{};  // of this process's previous worker: it lasts until a publication succeeds
  };
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    ledger::WorkerId self;
    const protocol::Network& network;
    const crypto::Signer& key;
    ShardTable& shards;
    const ledger::Wal& log;
    Checkpointer& checkpoints;
    Bookkeeper& books;
    tables::TableReader& tables;
    std::function<void(Error)> on_fenced;  // this worker was sealed, and must stop
  };
  Publication(Parts parts, Options options) : parts_(std::move(parts)), options_(std::move(options)) {}

  void start(protocol::ValidatorIndex validator);
  void stop() {
    running_ = false;
    scope_.clear();
  }
  // Publishes now instead of at the end of the period, and waits for that, at most `limit`.
  Task<> flush(Duration limit);
  // Has the next round look for every published book, and upload the lost ones again. That takes a request per book.
  void check_books() { books_in_doubt_ = true; }

  // The book as the public bucket has it, unverified. Empty if it is not there, or if the validator does not publish.
  Task<Result<std::optional<Bytes>>> public_copy(protocol::Hash book);

  // Why the current attempt is stuck, or the error of the last one; empty after a success.
  [[nodiscard]] std::string failure() const;
  [[nodiscard]] std::uint64_t heads() const { return heads_; }  // public heads that this worker has published

 private:
  // The epochs of the shards owned before the newest head was read. That read proves nothing about other shards.
  using Epochs = std::map<protocol::ShardId, std::uint64_t>;
  using Rows = std::map<protocol::ShardId, AccountsView>;
  using BookSets = std::vector<books::Publisher::Part>;
  enum class Occasion {
    start,  // only if predecessors left something unpublished; without cold tables
    period,
    flush,        // without cold tables, which could outlast the stop time
    cold_tables,  // those that the previous round has left out
  };
  struct Round {
    Occasion occasion;
    Epochs epochs;
    std::uint64_t seen = 0;
    books::Publisher::Catalogs catalogs;         // in head `seen`, without lost tables
    std::map<protocol::Hash, std::string> keys;  // of books in the private store
    std::set<std::size_t> tables_made;           // groups
    MonotonicTime began;
    std::uint64_t cold_rows_built = 0;
    bool tables_deferred = false;
    bool tables_missing = false;  // a deferred book set has no table at all, so no head can be proven yet
    bool late = false;            // a predecessor's book set has superseded one of this worker's
  };
  struct GroupTables {
    Epochs epochs;
    std::optional<MonotonicTime> made;
  };
  Task<> run();
  Task<Result<void>> publish(Occasion occasion);
  Task<Result<void>> publish_round(Round& round);
  Task<Result<bool>> open_stores();
  Task<Result<void>> read_catalogs(Round& round);
  [[nodiscard]] const ServedShard* publishable(const Round& round, protocol::ShardId shard) const;
  Task<Result<bool>> has_news(const Round& round);
  bool needs_tables(const Round& round, std::size_t group);
  Task<Result<BookSets>> changed_book_sets(Round& round, std::size_t group);
  Task<Rows> take_rows(std::size_t group);
  [[nodiscard]] std::size_t book_set_width(std::size_t group) const;
  [[nodiscard]] bool may_build_cold_table(const Round& round) const;
  Task<Result<void>> add_tables(Round& round, std::size_t group, const Rows& rows, BookSets& parts);
  Task<Result<void>> write_heads(Round& round, std::vector<BookSets> groups);
  Task<Result<void>> write_head(Round& round, BookSets parts);
  Task<> restore_lost_books(const std::set<protocol::Hash>& published);
  Task<Result<void>> restore_if_lost(std::string key, protocol::Hash hash);
  Task<Result<store::Content>> read_book(std::string key, protocol::Hash hash);

  Parts parts_;
  Options options_;
  protocol::ValidatorIndex validator_;
  ledger::PublicUrls urls_;
  std::shared_ptr<store::ObjectStore> certified_;
  std::shared_ptr<store::ObjectStore> states_;
  std::unique_ptr<books::Publisher> publisher_;
  std::array<GroupTables, ledger::group_count> tables_;
  std::optional<std::set<protocol::Hash>> lost_tables_;  // listed, but not in the bucket; nullopt: not checked yet
  bool caught_up_ = false;                               // a round has ended since the buckets were opened
  MonotonicTime started_;
  ledger::RecordNumber inherited_end_ = 0;  // journal entries below this number are those of predecessors
  std::uint64_t heads_ = 0;
  std::string failure_ = options_.inherited_failure;
  bool running_ = false;
  bool books_in_doubt_ = false;
  Event flush_wanted_{parts_.executor};
  Event flushed_{parts_.executor};
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::worker
