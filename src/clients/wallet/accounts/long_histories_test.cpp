// What a long history costs a wallet, in downloaded requests and in stored bytes.
#include <gtest/gtest.h>

#include "client/receipt.h"
#include "wallet/accounts/history_pages.h"
#include "wallet/file/wallet_file.h"
#include "wallet/file/wallet_rows.h"
#include "wallet/testing/wallets.h"

namespace zef::wallet {
namespace {

using namespace testing;

struct LongHistory : ::testing::Test {
  // Alice pays Bob. The validators keep one certificate for `per_proof` payments, and count the requests that they send.
  void pay(std::size_t count, std::size_t per_proof) {
    for (std::size_t paid = 0; paid < count; paid += per_proof) {
      std::vector<Request> requests;
      while (requests.size() < per_proof) requests.push_back(chain.next(protocol::testing::pay(b, 7)));
      execute(net.network.chain_proof(requests));
    }
  }
  void execute(const Proof& proof) {
    proofs.push_back(proof);
    for (const auto& validator : net.validators) {
      validator->intercept(std::bind_front(&LongHistory::serve, this));
      ASSERT_TRUE(std::holds_alternative<SignedAccountState>(validator->answer(SubmitProof{proof}).value()));
    }
  }
  // With full pages, unlike a TestValidator.
  std::optional<Answer> serve(const Query& query) {
    const auto* asked = std::get_if<QueryExecuted>(&query);
    if (asked == nullptr || asked->account != a) return std::nullopt;
    ExecutedPage page;
    for (const Proof& proof : proofs)
      if (form_of(proof)->back().request->sequence_number >= asked->from && page.proofs.size() < asked->limit) {
        page.proofs.push_back(proof);
        downloaded += proof.earlier.size() + 1;
      }
    ++queries;
    return page;
  }
  std::uint64_t stored_proof_bytes() {
    return select_number(bob->file().database(), "SELECT sum(length(proof)) FROM credit_proofs").value();
  }
  std::uint64_t proof_bytes() {
    std::uint64_t bytes = 0;
    for (const Proof& proof : proofs) bytes += codec::encode(proof).size();
    return bytes;
  }
  void expect_credits(Wallet& wallet, std::size_t count) {
    const auto history = wallet.accounts().history(b, 10'000).value();
    ASSERT_EQ(history.size(), count);
    for (const HistoryEntry& entry : history) {
      ASSERT_EQ(entry.ids.size(), 1U);
      EXPECT_EQ(entry.ids.front().sequence_number, entry.sequence_number);
    }
    for (const SequenceNumber number : {SequenceNumber(0), SequenceNumber(100), SequenceNumber(count - 1)}) {
      const std::string receipt =
          write_receipt(net.network.id(), wallet.accounts().find_proof(a, number).value(), number);
      EXPECT_EQ(check_receipt(net.network.network(), receipt).value().sequence_number, number);
    }
  }
  // As release 0.5.0 stores Bob's credits.
  void make_format_5() {
    ASSERT_TRUE(bob->file().database().run(R"(
      CREATE TABLE old (
        uid TEXT NOT NULL REFERENCES accounts (uid), sender TEXT NOT NULL, number INTEGER NOT NULL, amount TEXT NOT NULL,
        proof BLOB NOT NULL, at_ms INTEGER NOT NULL, PRIMARY KEY (uid, sender, number)) STRICT;
      INSERT INTO old SELECT uid, sender, number, amount, proof, at_ms FROM received JOIN credit_proofs USING (sender)
        WHERE number BETWEEN oldest AND newest;
      DROP TABLE received; DROP TABLE credit_proofs; ALTER TABLE old RENAME TO received;
      CREATE INDEX received_from ON received (sender, number); PRAGMA user_version = 5)"));
  }

  zef::testing::TempDirectory directory;
  LocalNetwork net{{.balance = 1'000'000'000}};
  const Uid a = Uid::genesis(0);
  const Uid b = Uid::genesis(1);
  Person bob{net, directory / "bob", 1, 1};
  protocol::testing::Chain chain{net.network, 0};
  std::vector<Proof> proofs;
  std::size_t downloaded = 0;  // requests
  std::size_t queries = 0;
};

TEST_F(LongHistory, credits_that_share_a_proof_fetch_and_store_it_once) {
  pay(256, 256);
  pay(256, 64);
  pay(8, 1);
  EXPECT_EQ(net.run(bob->accounts().sync(b)).value().received, 520U);
  EXPECT_EQ(downloaded, 520U);
  EXPECT_EQ(stored_proof_bytes(), proof_bytes());
  expect_credits(*bob, 520);
}

TEST_F(LongHistory, a_credit_keeps_none_of_its_senders_earlier_requests) {
  std::vector<Request> requests;
  while (requests.size() < 100) requests.push_back(chain.next(Skip{}));
  requests.push_back(chain.next(protocol::testing::pay(b, 7)));
  execute(net.network.chain_proof(requests));
  EXPECT_EQ(net.run(bob->accounts().sync(b)).value().received, 1U);
  EXPECT_EQ(bob->accounts().find_proof(a, SequenceNumber(100)), net.network.proof(requests.back()));
  EXPECT_FALSE(bob->accounts().find_proof(a, SequenceNumber(99)));
}

TEST_F(LongHistory, a_wallet_with_a_proof_per_credit_shrinks_and_keeps_every_receipt) {
  pay(256, 128);
  ASSERT_TRUE(net.run(bob->accounts().sync(b)));
  make_format_5();
  {
    const auto reader = WalletFile::open(bob.file(), net.executor, net.network.id(), {.only_look = true}).value();
    ASSERT_FALSE(reader->is_writable());
    EXPECT_EQ(reader->find_proof(a, SequenceNumber(200)), proofs.back());
  }
  bob.crash();
  const auto before = std::filesystem::file_size(bob.file());
  bob.start();
  EXPECT_LT(std::filesystem::file_size(bob.file()), before / 5);
  EXPECT_EQ(stored_proof_bytes(), proof_bytes());
  expect_credits(*bob, 256);
}

TEST_F(LongHistory, is_downloaded_once_however_many_requests_its_proofs_have) {
  pay(history_page_requests_max + 512, 256);
  pay(256, 32);
  pay(20, 1);
  Person alice(net, directory / "alice", 0, 1);
  SyncReport report;
  ASSERT_TRUE(net.run(alice->accounts().sync_operations(a, report)));
  EXPECT_EQ(report.executed, chain.sequence_number().value());
  EXPECT_LE(downloaded, report.executed + 2);  // the account's state may need the last proof
  EXPECT_LE(queries, 4U);
}

TEST_F(LongHistory, is_saved_without_a_scan_of_all_references) {
  const auto detail = [](const Statement& row) -> Result<std::string> { return row.text(3); };
  const auto plan = bob->file().database().all(
      "EXPLAIN QUERY PLAN SELECT 1 FROM payment_references WHERE uid = '1' AND number = 0", detail);
  EXPECT_TRUE(plan.value().at(0).starts_with("SEARCH")) << plan.value().at(0);
}

TEST_F(LongHistory, is_fetched_once_for_any_number_of_references) {
  pay(256, 256);
  Transfer tagged = std::get<Transfer>(Operation(protocol::testing::pay(b, 9)));
  tagged.payments.push_back(reference_tag(net.network.id(), a, "rent"));
  execute(chain.proof(tagged));
  pay(3, 1);
  const auto peek = [&](const std::string& reference) {
    return net.run(bob->references().peek(a, {reference})).value().front();
  };
  EXPECT_FALSE(peek("unpaid"));
  downloaded = 0;
  EXPECT_FALSE(peek("also unpaid"));
  EXPECT_EQ(peek("rent").value().request.sequence_number, SequenceNumber(256));
  EXPECT_EQ(downloaded, 1U);
}

}  // namespace
}  // namespace zef::wallet
