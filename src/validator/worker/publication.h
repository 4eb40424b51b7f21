// Publishes what this worker knows of its shards, every few minutes, where the validator's store says so
// (ledger/public_urls.h, docs/operate/auditing.md): each time the shards are saved first, so that their books are whole.
//
// Payments never wait for a public bucket, and neither do checkpoints: what cannot be published now is published later.
// A group that has not changed is not published again, so an idle validator adds nothing to its buckets.
//
// Thread rule: one executor.
#pragma once

#include <array>
#include <functional>
#include <memory>

#include "books/publisher.h"
#include "ledger/public_urls.h"
#include "worker/checkpointer.h"
#include "worker/public_tables.h"

namespace zef::worker {

class Publication {
 public:
  using OpenStore = std::function<Result<std::shared_ptr<store::ObjectStore>>(const std::string& url)>;
  struct Options {
    Duration every = std::chrono::minutes(5);
    Duration tables_every = std::chrono::hours(1);  // all accounts of a group
    OpenStore open;                                 // with retries; none: this worker never publishes
    std::uint64_t shelf_accounts_max = 500'000;     // released auditors read a book once for each shelf that lists it
  };
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    ledger::WorkerId self;
    const protocol::Network& network;
    const crypto::Signer& key;
    ShardTable& shards;
    Checkpointer& checkpoints;
    Bookkeeper& books;
    tables::Reader& tables;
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

  // Why the last attempt failed; empty: it did not.
  [[nodiscard]] const std::string& failure() const { return failure_; }
  [[nodiscard]] std::uint64_t heads() const { return heads_; }  // that had something of this worker

 private:
  // The epochs of the shards that were here before the newest head was read: of others it proves nothing.
  using Epochs = std::map<protocol::ShardId, std::uint64_t>;
  using Rows = std::map<protocol::ShardId, AccountsView>;
  // What this worker last published of a group.
  struct Published {
    Epochs epochs;
    std::vector<books::Shelf> shelves;  // `seen` is 0; with the table that each has kept
    std::optional<MonotonicTime> table_made;
  };
  Task<> run();
  Task<Result<void>> publish();
  Task<Result<bool>> open_stores();
  Task<Result<void>> add_group(std::size_t group, std::uint64_t seen, const Epochs& epochs, Published& last,
                               std::vector<books::Publisher::Part>& parts);
  static bool update(Published& last, const std::vector<books::Publisher::Part>& parts);
  Task<Rows> take_rows(std::size_t group);
  [[nodiscard]] std::size_t shelf_width(std::size_t group) const;
  // Gives each shelf a new table, or the one that it keeps. False: some have to wait for a later publication.
  Task<Result<bool>> add_tables(std::size_t group, const Rows& rows, std::vector<books::Publisher::Part>& parts);
  Task<Result<store::Content>> read_book(books::PublicBook book);

  Parts parts_;
  Options options_;
  protocol::ValidatorIndex validator_;
  ledger::PublicUrls urls_;
  std::shared_ptr<store::ObjectStore> certified_;
  std::shared_ptr<store::ObjectStore> states_;
  std::unique_ptr<books::Publisher> publisher_;
  std::array<Published, ledger::group_count> published_;
  std::size_t epochs_published_ = 0;
  std::map<protocol::Hash, std::string> keys_;  // of books in the private store
  std::uint64_t heads_ = 0;
  std::uint64_t cold_rows_built_ = 0;  // in this publication
  std::string failure_;
  bool running_ = false;
  Event flush_wanted_{parts_.executor};
  Event flushed_{parts_.executor};
  TaskScope scope_;  // last: its task uses everything above
};

}  // namespace zef::worker
