// Changing the passphrase, and backups that are put in the place of a wallet.
#include <gtest/gtest.h>

#include <algorithm>

#include "files/files.h"
#include "sqlite/database.h"
#include "wallet/file/wallet_file.h"
#include "wallet/rekey.h"
#include "wallet/testing/wallets.h"

namespace zef::wallet::testing {
namespace {

class WalletSecrets : public ::testing::Test {
 protected:
  static crypto::SecretBytes other_passphrase() {
    crypto::SecretBytes secret = test_passphrase();
    secret.data()[0] ^= 1U;
    return secret;
  }
  static Bytes content_of(const std::string& path) { return files::read_file(path, 1U << 26U).value_or(Bytes()); }
  std::vector<Bytes> ciphertexts() {
    const auto read = [](const Statement& row) -> Result<Bytes> { return row.bytes(0); };
    const auto database = Database::open(alice.file());
    return (*database)
        ->all(
            "SELECT data_key FROM wallet UNION SELECT sealed FROM keys UNION SELECT sealed FROM phrase "
            "UNION SELECT sealed FROM retired_phrases",
            read)
        .value();
  }

  zef::testing::TempDirectory directory;
  LocalNetwork net;
  const Uid a = Uid::genesis(0);
  const Uid b = Uid::genesis(1);
  Person alice{net, directory / "alice", 0, 1};
};

TEST_F(WalletSecrets, a_new_passphrase_leaves_no_old_ciphertext) {
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(alice->keys().new_key());  // splits pages
  ASSERT_TRUE(alice->keys().begin_rekey(crypto::RecoveryPhrase::generate()));
  const std::vector<Bytes> old = ciphertexts();
  const crypto::SecretBytes fresh = other_passphrase();
  ASSERT_TRUE(alice->keys().change_passphrase(&fresh, crypto::seal_parameters_min));
  for (const char* suffix : {"", "-wal"}) {
    const Bytes content = content_of(alice.file().string() + suffix);
    for (const Bytes& one : old) ASSERT_FALSE(as_text(content).contains(as_text(one))) << suffix;
  }
  EXPECT_EQ(alice->unlock(test_passphrase()).error().kind, ErrorKind::refused);
  ASSERT_TRUE(alice->unlock(fresh));
  EXPECT_TRUE(net.run(finish_rekey(*alice, std::chrono::seconds(60)))->finished());
}

TEST_F(WalletSecrets, a_passphrase_is_removed_and_added) {
  ASSERT_TRUE(alice->keys().change_passphrase(nullptr));
  EXPECT_FALSE(Wallet::has_passphrase(alice.file()));
  ASSERT_TRUE(alice->unlock(other_passphrase()));
  EXPECT_TRUE(net.run(transfer(*alice, a, to(b, 1))));
  const crypto::SecretBytes fresh = test_passphrase();
  ASSERT_TRUE(alice->keys().change_passphrase(&fresh, crypto::seal_parameters_min));
  EXPECT_TRUE(Wallet::has_passphrase(alice.file()));
  EXPECT_EQ(alice->unlock(other_passphrase()).error().kind, ErrorKind::refused);
}

TEST_F(WalletSecrets, a_restored_backup_ignores_the_log_of_a_killed_process) {
  ASSERT_TRUE(alice->backup(directory / "backup"));
  ASSERT_TRUE(net.run(transfer(*alice, a, to(b, 1))));
  const std::string wal = alice.file().string() + "-wal";
  const Bytes left = content_of(wal);
  ASSERT_FALSE(left.empty());
  alice.crash();
  std::filesystem::rename(directory / "backup", alice.file());
  ASSERT_TRUE(files::write_file(wal, left, 0600));
  alice.start();
  EXPECT_TRUE(alice->accounts().history(a)->empty());
  EXPECT_EQ(content_of(wal + ".replaced"), left);
}

TEST_F(WalletSecrets, a_restored_file_that_was_opened_before_ignores_the_log_of_a_killed_process) {
  ASSERT_TRUE(alice->backup(directory / "backup"));
  ASSERT_TRUE(Wallet::open(directory / "backup", net.executor, net.network.network()));
  alice.crash();
  std::filesystem::copy_file(alice.file(), directory / "copy");
  alice.start();
  ASSERT_TRUE(net.run(transfer(*alice, a, to(b, 1))));
  const std::string wal = alice.file().string() + "-wal";
  const Bytes left = content_of(wal);
  for (const char* name : {"backup", "copy"}) {
    alice.crash();
    std::filesystem::rename(directory / name, alice.file());
    ASSERT_TRUE(files::write_file(wal, left, 0600));
    alice.start();
    EXPECT_TRUE(alice->accounts().history(a)->empty()) << name;
    EXPECT_TRUE(std::filesystem::remove(wal + ".replaced")) << name;
  }
}

TEST_F(WalletSecrets, a_killed_process_keeps_its_own_log) {
  ASSERT_TRUE(net.run(transfer(*alice, a, to(b, 1))));
  std::filesystem::copy_file(alice.file(), directory / "killed");
  std::filesystem::copy_file(alice.file().string() + "-wal", directory / "killed-wal");
  const auto wallet = Wallet::open(directory / "killed", net.executor, net.network.network()).value();
  EXPECT_FALSE(wallet->accounts().history(a)->empty());
}

TEST_F(WalletSecrets, a_second_name_of_the_file_is_refused_while_the_first_is_in_use) {
  ASSERT_TRUE(net.run(transfer(*alice, a, to(b, 1))));
  std::filesystem::create_hard_link(alice.file(), directory / "link");
  for (const bool only_look : {false, true}) {
    const auto second = Wallet::open(directory / "link", net.executor, net.network.network(), {.only_look = only_look});
    ASSERT_FALSE(second);
    EXPECT_EQ(second.error().kind, ErrorKind::refused);
    EXPECT_TRUE(second.error().message.contains("under another name")) << second.error().message;
  }
  alice.crash();
  {
    const auto alone = Wallet::open(directory / "link", net.executor, net.network.network());
    ASSERT_TRUE(alone) << alone.error().message;
    EXPECT_FALSE((*alone)->accounts().history(a)->empty());
  }
  alice.start();
  EXPECT_TRUE(net.run(transfer(*alice, a, to(b, 1))));
}

TEST_F(WalletSecrets, a_new_phrase_survives_the_loss_of_the_wal) {
  ASSERT_TRUE(alice->keys().begin_rekey(crypto::RecoveryPhrase::generate()));
  std::filesystem::copy_file(alice.file(), directory / "alone");
  const auto file = WalletFile::open(directory / "alone", net.executor, net.network.id()).value();
  EXPECT_EQ(file->retired_phrases(2)->size(), 1U);
}

TEST_F(WalletSecrets, a_damaged_wallet_is_not_backed_up) {
  alice.crash();
  const auto database = Database::open(alice.file()).value();
  ASSERT_TRUE(database->run(
      "PRAGMA ignore_check_constraints = ON; CREATE TABLE t (x CHECK (x > 0)); INSERT INTO t VALUES (0)"));
  alice.start();
  EXPECT_EQ(alice->backup(directory / "backup").error().kind, ErrorKind::corrupt);
  EXPECT_FALSE(std::filesystem::exists(directory / "backup"));
}

TEST_F(WalletSecrets, a_backup_has_what_the_running_shop_has_committed) {
  ASSERT_TRUE(alice->file().put_setting(setting::served, "1"));
  EXPECT_FALSE(alice->backup(directory / "served")) << "the database is missing at its default path";
  ASSERT_TRUE(files::write_file(alice->shop_file().value().value(), {}, 0600));
  EXPECT_TRUE(alice->backup(directory / "retired"));
  std::filesystem::create_symlink("loop", directory / "loop");  // unreadable for root too
  ASSERT_TRUE(alice->set_shop_file(directory / "loop/state"));
  EXPECT_FALSE(alice->backup(directory / "incomplete"));
  const std::filesystem::path state = directory / "elsewhere";
  ASSERT_TRUE(alice->set_shop_file(state));
  EXPECT_FALSE(alice->backup(directory / "early"));
  EXPECT_TRUE(std::filesystem::exists(directory / "early")) << "the keys are saved without the shop";
  EXPECT_FALSE(std::filesystem::exists(directory / "early.shop"));
  ASSERT_TRUE(files::write_file(state, {}, 0600));
  const auto shop = Database::open(state);
  ASSERT_TRUE((*shop)->run("PRAGMA journal_mode = WAL; PRAGMA user_version = 77"));
  ASSERT_TRUE(alice->backup(directory / "backup"));
  EXPECT_EQ((*Database::open(directory / "backup.shop"))->pragma("user_version"), 77);
  const auto restored = Wallet::open(directory / "backup", net.executor, net.network.network());
  EXPECT_EQ((*restored)->shop_file().value(), directory / "backup.shop");
}

}  // namespace
}  // namespace zef::wallet::testing
