// Hand-made publications, and audits of them that end in one line of text.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "audit/mirror.h"
#include "audit/testing/local_audit.h"
#include "base/testing/temp_directory.h"
#include "books/book.h"
#include "crypto/sha256.h"

namespace zef::audit::testing {

// Publishes whatever it is given, under a validator's key.
struct Bucket : Buckets {
  explicit Bucket(const protocol::testing::TestNetwork& network, std::uint16_t index = 0) : net(network) {
    head = {
        .network = net.id(), .validator = protocol::ValidatorIndex(index), .number = 0, .before = {}, .catalogs = {}};
    for (std::uint64_t i = 0; i < net.genesis().accounts.size(); ++i)
      rows.push_back({.account = net.uid(i),
                      .owner = net.account_key(i).public_key(),
                      .balance = net.genesis().accounts[i].balance.value(),
                      .next = {},
                      .head = protocol::Hash{net.id().bytes}});
  }
  void execute(const protocol::Uid& account, const protocol::Proof& proof) {
    segment(account).executed.emplace_back(proof);
  }
  void receive(const protocol::Uid& account, const protocol::Uid& sender, std::uint64_t number, std::uint64_t amount) {
    segment(account).received.push_back({sender, protocol::SequenceNumber(number), protocol::Amount(amount)});
  }
  books::AccountSegment& segment(const protocol::Uid& account) {
    books::AccountSegment& found = segments[{shard_of(account), account}];
    found.account = account;
    return found;
  }
  void publish(std::size_t groups = ledger::group_count) {
    head.catalogs.assign(ledger::group_count, std::nullopt);
    std::vector<books::AccountRow> sorted = rows;
    std::ranges::sort(sorted, {}, [](const books::AccountRow& row) { return shard_of(row.account); });
    for (std::uint32_t group = 0; group < groups; ++group) {
      books::BookSet book_set{.seen = seen[group]};
      for (std::size_t i = 0; i < books::group_shards; ++i)
        book_set.shards.emplace_back(static_cast<std::uint16_t>(group * books::group_shards + i));
      books::BookWriter book({net.id(), head.validator, group, 0, {}});
      for (const auto& [index, content] : segments)
        if (ledger::group_of(index.first) == group) book.add(content);
      if (!book.empty()) {
        const books::WrittenBook written = std::move(book).finish();
        book_set.books.push_back({written.hash, written.index_bytes, written.bytes.size(), 0});
        put(*certified, books::book_key(written.hash), written.bytes);
      }
      books::TableWriter table({net.id(), head.validator, group});
      for (const books::AccountRow& row : sorted)
        if (ledger::group_of(shard_of(row.account)) == group) table.add(row);
      const books::WrittenTable written = std::move(table).finish();
      book_set.table = {written.hash, written.index_bytes, written.bytes.size()};
      put(*states, books::table_key(written.hash), written.bytes);
      const Bytes catalog = codec::encode(books::Catalog{1, net.id(), head.validator, group, {book_set}});
      head.catalogs[group] = crypto::sha256(catalog);
      put(*certified, books::catalog_key(crypto::sha256(catalog)), catalog);
    }
    sign();
  }
  void sign() {
    ++head.number;
    const Bytes bytes =
        codec::encode(books::sign_head(head, key != nullptr ? *key : net.validator_key(head.validator.value())));
    head.before = crypto::sha256(bytes);
    put(*certified, books::head_key(head.number), bytes);
    put(*certified, "head", bytes);
  }
  static void put(store::MemoryState& bucket, const std::string& name, const Bytes& bytes) {
    ZEF_CHECK(bucket.del(name) && bucket.put_if_absent(name, store::content(bytes)));
  }

  const protocol::testing::TestNetwork& net;
  books::Head head;
  std::map<std::pair<protocol::ShardId, protocol::Uid>, books::AccountSegment> segments;
  std::vector<books::AccountRow> rows;
  const crypto::SigningKey* key = nullptr;  // instead of the seat's first
  std::vector<std::uint64_t> seen = std::vector<std::uint64_t>(ledger::group_count);
};

class VerdictFixture : public ::testing::Test {
 protected:
  // The first fault, error or gap, or "clean".
  [[nodiscard]] std::string summary() const {
    for (const SourceReport& source : report_.sources)
      if (!source.faults.empty()) return source.faults.front().rule + ": " + source.faults.front().what;
    if (!report_.conflicts.empty()) return report_.conflicts.front().rule + ": " + report_.conflicts.front().what;
    if (const auto error = report_.error()) return "error: " + error->message;
    for (const SourceReport& source : report_.sources)
      if (!source.gaps.empty()) return source.gaps.front();
    return report_.verdict() == AuditVerdict::clean ? "clean" : report_.gaps.at(0);
  }
  std::string audit(const std::vector<Buckets>& sources, const Auditor::Options& options = {}) {
    LocalAudit local(net_, sources, options);
    report_ = local.executor.run_until(local.auditor.advance()).value();
    if (options.account) proof_ = local.executor.run_until(local.auditor.prove_account(report_)).value().state;
    return summary();
  }
  std::string audit() { return audit({bucket_}); }
  std::string resume(const Buckets& source) { return audit({source}, {.state_file = directory_ / "state"}); }
  std::string audit_account(std::uint64_t account) { return audit({bucket_}, {.account = net_.uid(account)}); }
  [[nodiscard]] const Statistics& statistics(std::size_t source = 0) const {
    return report_.sources.at(source).statistics;
  }

  Result<Mirror::Metrics> mirror(const Buckets& from, const Buckets& to) {
    zef::testing::ManualExecutor executor;
    std::vector<std::unique_ptr<store::ObjectStore>> stores;
    for (const auto& state : {from.certified, from.states, to.certified, to.states})
      stores.push_back(store::make_memory_store(executor, state));
    const protocol::Network network(net_.genesis());  // as in a new process, it knows no epochs
    Mirror copy({executor, network, *stores[0], *stores[1], *stores[2], *stores[3]});
    return executor.run_until(copy.run());
  }
  void transfer(Bucket& bucket, protocol::testing::Chain& payer, std::uint64_t amount, std::uint64_t to = 2) {
    const std::uint64_t number = payer.sequence_number().value();
    bucket.execute(payer.account(), payer.proof(protocol::testing::pay(net_.uid(to), amount)));
    bucket.receive(net_.uid(to), payer.account(), number, amount);
  }

  zef::testing::TempDirectory directory_;
  protocol::testing::TestNetwork net_;
  protocol::testing::Chain alice_{net_, 0};
  Bucket bucket_{net_};
  AuditResult report_;
  books::AccountRow proof_;
};

}  // namespace zef::audit::testing
