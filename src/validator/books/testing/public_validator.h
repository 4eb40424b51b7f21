// A validator that lives at random and whose workers publish what they have, for tests of publishing and auditing:
// payments, creations, swaps, moves of shards, books that repeat others, merges, and book sets that come late.
//
// The same seed gives the same life. Errors end the test (must.h).
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <random>

#include "base/testing/manual_executor.h"
#include "books/book.h"
#include "books/journal.h"
#include "books/publisher.h"
#include "protocol/testing/agreement.h"
#include "shard/testing/local_validator.h"
#include "store/memory_store.h"

namespace zef::books::testing {

class PublicValidator {
 public:
  struct Options {
    std::size_t workers = 3;
    std::uint64_t seed = 1;
    protocol::ValidatorIndex index = {};
  };
  PublicValidator(const protocol::testing::TestNetwork& net, Options options);

  // So many random events, publishing and moves of shards among them.
  void live(std::size_t events);
  // Delivers everything in flight; all workers publish all they have, with tables.
  void settle();

  // What one account does next, executed at once.
  void pay(std::size_t payer, const protocol::Uid& recipient, std::uint64_t amount);
  void execute(const protocol::Proof& proof);
  void deliver_some(std::size_t one_in);
  // Takes the state of all groups of a worker, then publishes it.
  void publish(std::size_t worker, bool tables);
  void take_state(std::size_t worker, bool tables);
  void publish_taken(std::size_t worker);

  [[nodiscard]] const protocol::testing::TestNetwork& net() const { return net_; }
  [[nodiscard]] shard::testing::LocalValidator& core() { return validator_; }
  [[nodiscard]] std::deque<protocol::testing::Chain>& chains() { return chains_; }
  [[nodiscard]] zef::testing::ManualExecutor& executor() { return executor_; }
  [[nodiscard]] const std::shared_ptr<store::MemoryState>& certified() const { return certified_; }
  [[nodiscard]] const std::shared_ptr<store::MemoryState>& states() const { return states_; }
  [[nodiscard]] Publisher publisher(store::ObjectStore& certified, store::ObjectStore& states);
  [[nodiscard]] Publisher::ReadBook read_private();
  // What a worker has to publish now.
  [[nodiscard]] std::vector<Publisher::Part> parts_of(std::size_t worker, std::uint64_t seen, bool tables);
  // All that has happened, and the accounts as they are; in the order of books.
  [[nodiscard]] std::vector<AccountSegment> past() const;
  [[nodiscard]] std::vector<AccountRow> rows();

 private:
  struct Worker {
    std::unique_ptr<Publisher> publisher;
    std::map<std::size_t, std::vector<PublicBook>> books;  // by group
    std::vector<Publisher::Part> taken;
  };

  void note(protocol::SequenceNumber executed_from = {});
  void act();
  void open_child(std::size_t parent);
  void swap();
  void move_shards();
  void write_book(std::size_t worker, std::size_t group);
  void merge_some(std::size_t worker, std::size_t group);
  PublicBook keep(WrittenBook book, std::uint32_t tier);
  WrittenTable table_of(std::size_t worker, std::size_t group);
  AccountRow row(const protocol::Uid& account);
  [[nodiscard]] bool can_act(const protocol::Uid& account);
  std::size_t below(std::size_t bound) { return random_() % bound; }

  const protocol::testing::TestNetwork& net_;
  Options options_;
  std::mt19937_64 random_;
  zef::testing::ManualExecutor executor_;
  std::shared_ptr<store::MemoryState> certified_ = std::make_shared<store::MemoryState>();
  std::shared_ptr<store::MemoryState> states_ = std::make_shared<store::MemoryState>();
  std::unique_ptr<store::ObjectStore> certified_store_;
  std::unique_ptr<store::ObjectStore> states_store_;

  shard::testing::LocalValidator validator_;
  std::deque<protocol::testing::Chain> chains_;
  std::deque<crypto::SigningKey> keys_;
  std::deque<std::unique_ptr<protocol::testing::Agreement>> agreements_;
  std::map<protocol::ShardId, Journal> journals_;
  std::map<protocol::ShardId, Journal> past_;  // the same, and nothing is forgotten
  std::size_t noted_ = 0;                      // records of the log
  std::map<std::pair<protocol::Uid, protocol::ShardId>, protocol::Balance> fee_totals_;
  std::vector<std::size_t> owners_;  // by shard
  std::vector<Worker> workers_;
  std::map<protocol::Hash, store::Content> private_books_;
};

}  // namespace zef::books::testing
