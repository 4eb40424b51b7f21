// Keys that follow from a recovery phrase: in new wallets, in old ones, in copies; and copies of the file.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sys/resource.h>
#include <sys/stat.h>

#include <csignal>
#include <fstream>
#include <sstream>

#include "files/file_lock.h"
#include "sqlite/database.h"
#include "wallet/file/phrase_keys.h"
#include "wallet/testing/wallets.h"

namespace zef::wallet::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class Phrases : public ::testing::Test {
 protected:
  Person person(const std::string& name = "w") { return {net, directory / name, 0, 1}; }
  static PhraseKeys keys_of(Person& who) { return PhraseKeys(**who->keys().phrase()); }
  // Makes the file one of an earlier version.
  void make_old(Person& who, int format) {
    who.crash();
    make_old(who.file(), format);
    who.start();
  }
  static void make_old(const std::filesystem::path& file, int format) {
    auto database = Database::open(file);
    ASSERT_TRUE(database);
    std::string newer =
        "phrase phrase_keys unsaved_keys contacts payment_references sequels settings retired_phrases transfer_tags "
        "owning_groups approvals cheques cheque_drafts cheque_orders cheque_searches";
    if (format == 1) newer += " locks instances";
    std::istringstream names(newer);
    for (std::string name; names >> name;) ASSERT_TRUE((*database)->run("DROP TABLE " + name));
    ASSERT_TRUE((*database)->run("PRAGMA user_version = " + std::to_string(format)));
  }
  std::int64_t format_of(const std::filesystem::path& file) {
    const auto database = Database::open(file);
    return database ? (*database)->pragma("user_version").value_or(-1) : -1;
  }
  void copy(const std::filesystem::path& from, const std::string& to) {
    std::filesystem::copy_file(from, directory / to);
    ASSERT_EQ(::chmod((directory / to).c_str(), 0600), 0);
  }
  std::unique_ptr<Wallet> open(const std::string& name, QuorumDriver* through = nullptr) {
    auto wallet = Wallet::open(directory / name, net.executor, net.network.network());
    ZEF_CHECK(wallet);
    ZEF_CHECK((*wallet)->unlock(test_passphrase()));
    if (through) (*wallet)->connect(*through);
    return std::move(*wallet);
  }

  zef::testing::TempDirectory directory;
  LocalNetwork net;
  const Uid a = Uid::genesis(0);
  const Uid b = Uid::genesis(1);
};

TEST_F(Phrases, give_a_new_wallet_all_its_keys) {
  Person alice = person();
  const PhraseKeys keys = keys_of(alice);
  EXPECT_EQ(alice->keys().make_key(), keys.key(0).public_key());
  const auto opened = net.run(alice->accounts().open_account(a, Amount(500)));
  ASSERT_TRUE(opened);
  EXPECT_EQ(alice->accounts().view(opened->uid)->public_key, keys.key(1).public_key());
  EXPECT_TRUE(alice->accounts().view(opened->uid)->by_phrase);
  EXPECT_FALSE(alice->accounts().view(a)->by_phrase);  // its key came from elsewhere
  alice.restart();
  ASSERT_TRUE(net.run(alice->accounts().rotate(a)));
  EXPECT_EQ(alice->accounts().view(a)->public_key, keys.key(2).public_key());
  EXPECT_EQ(alice->keys().unsaved_keys(), 0U);
  EXPECT_EQ(alice->keys().set_phrase(crypto::RecoveryPhrase::generate()).error().kind, ErrorKind::refused);
}

TEST_F(Phrases, are_known_to_who_has_the_passphrase) {
  Person alice = person();
  const auto locked = Wallet::open(alice.file(), net.executor, net.network.network(), {.only_look = true});
  ASSERT_TRUE(locked);
  EXPECT_EQ((*locked)->keys().phrase().error().kind, ErrorKind::refused);
  const auto phrase = alice->keys().phrase();
  ASSERT_TRUE(phrase && *phrase);
  const crypto::SecretBytes words = (*phrase)->text();
  for (const char* more : {"", "-wal"}) {
    std::ifstream in(alice.file().string() + more, std::ios::binary);
    const std::string content((std::istreambuf_iterator<char>(in)), {});
    EXPECT_EQ(content.find(as_text((*phrase)->entropy())), std::string::npos);
    EXPECT_EQ(content.find(as_text(words.view())), std::string::npos);
  }
}

class OldWallets : public Phrases, public ::testing::WithParamInterface<int> {};

TEST_P(OldWallets, go_on_with_random_keys_until_they_get_a_phrase) {
  Person alice = person();
  make_old(alice, GetParam());
  ASSERT_TRUE(alice->keys().phrase());
  EXPECT_FALSE(*alice->keys().phrase());
  EXPECT_EQ(alice->keys().unsaved_keys(), 0U);
  const auto opened = net.run(alice->accounts().open_account(a, Amount(500)));
  ASSERT_TRUE(opened);
  EXPECT_EQ(alice->keys().unsaved_keys(), 1U);
  EXPECT_TRUE(alice->instances().all()->empty());
  EXPECT_EQ(format_of(alice.file()), 6);

  ASSERT_TRUE(alice->keys().set_phrase(crypto::RecoveryPhrase::generate()));
  alice.restart();
  const PhraseKeys keys = keys_of(alice);
  ASSERT_TRUE(net.run(alice->accounts().rotate(a)));
  EXPECT_EQ(alice->accounts().view(a)->public_key, keys.key(0).public_key());
  EXPECT_FALSE(alice->accounts().view(opened->uid)->by_phrase);
  ASSERT_TRUE(net.run(transfer(*alice, opened->uid, to(b, 1))));
}

TEST_P(OldWallets, are_read_and_backed_up_unchanged_while_another_process_holds_them) {
  Person alice = person();
  ASSERT_TRUE(net.run(transfer(*alice, a, to(b, 1))));
  alice.crash();
  make_old(alice.file(), GetParam());
  const auto held = files::FileLock::take(alice.file().string() + ".lock");
  ASSERT_TRUE(held);
  const auto beside = Wallet::open(alice.file(), net.executor, net.network.network(), {.only_look = true});
  ASSERT_TRUE(beside) << beside.error().message;
  EXPECT_EQ((*beside)->accounts().history(a).value().size(), 1U);
  EXPECT_TRUE((*beside)->instances().all().value().empty());
  ASSERT_TRUE((*beside)->backup(directory / "copy"));
  EXPECT_EQ(format_of(alice.file()), GetParam());
  EXPECT_EQ(format_of(directory / "copy"), 6);
  EXPECT_EQ(open("copy")->accounts().history(a).value().size(), 1U);
}

TEST_P(OldWallets, stay_unchanged_if_the_migration_fails) {
  Person alice = person();
  alice.crash();
  make_old(alice.file(), GetParam());
  // This name belongs to the last statement of the schema.
  ASSERT_TRUE(
      Database::open(alice.file()).value()->run("DROP INDEX received_in_order; CREATE TABLE received_in_order (x)"));
  EXPECT_FALSE(Wallet::open(alice.file(), net.executor, net.network.network()));
  EXPECT_EQ(format_of(alice.file()), GetParam());
  EXPECT_FALSE(Database::open(alice.file()).value()->run("SELECT 1 FROM settings"));
}
INSTANTIATE_TEST_SUITE_P(Formats, OldWallets, ::testing::Values(1, 2));

TEST_F(Phrases, bring_back_what_was_opened_and_rotated_after_a_copy) {
  Person alice = person();
  alice.crash();
  copy(alice.file(), "copy");
  alice.start();
  const auto child = net.run(alice->accounts().open_account(a, Amount(5000)));
  ASSERT_TRUE(child);
  ASSERT_TRUE(net.run(alice->accounts().rotate(a)));
  const auto grandchild = net.run(alice->accounts().open_account(child->uid, Amount(300)));
  ASSERT_TRUE(grandchild);
  alice.crash();

  const auto quorum = net.driver();
  const auto wallet = open("copy", quorum.get());
  const auto first = net.run(wallet->accounts().sync(a));
  ASSERT_TRUE(first) << first.error().message;
  EXPECT_THAT(first->found, ElementsAre(child->uid));
  const auto second = net.run(wallet->accounts().sync(child->uid));
  ASSERT_TRUE(second);
  EXPECT_THAT(second->found, ElementsAre(grandchild->uid));
  ASSERT_TRUE(net.run(wallet->accounts().sync(grandchild->uid)));
  for (const Uid& uid : {a, child->uid, grandchild->uid}) {
    EXPECT_TRUE(wallet->accounts().view(uid)->owned);
    const auto paid = net.run(transfer(*wallet, uid, to(b, 1)));
    EXPECT_TRUE(paid) << uid.text() << ": " << paid.error().message;
  }
  EXPECT_NE(wallet->keys().make_key(), wallet->accounts().view(grandchild->uid)->public_key);
}

TEST_F(Phrases, let_a_copy_adopt_what_it_does_not_know) {
  Person alice = person();
  alice.crash();
  copy(alice.file(), "copy");
  alice.start();
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(alice->keys().make_key());
  const auto child = net.run(alice->accounts().open_account(a, Amount(5000)));
  ASSERT_TRUE(child);
  alice.crash();
  const auto quorum = net.driver();
  const auto wallet = open("copy", quorum.get());
  const auto adopted = net.run(wallet->accounts().adopt(child->uid));
  ASSERT_TRUE(adopted) << adopted.error().message;
  EXPECT_TRUE(adopted->owned);
  EXPECT_EQ(net.run(wallet->accounts().adopt(b)).error().kind, FailureKind::not_owner);
}

// ---- backups

TEST_F(Phrases, backup_is_whole_while_the_wallet_is_in_use) {
  Person alice = person();
  make_old(alice, 2);
  const auto child = net.run(alice->accounts().open_account(a, Amount(5000)));
  ASSERT_TRUE(child);
  EXPECT_EQ(alice->keys().unsaved_keys(), 1U);
  const auto beside = Wallet::open(alice.file(), net.executor, net.network.network(), {.only_look = true});
  ASSERT_TRUE(beside);
  const auto made = (*beside)->backup(directory / "backup");
  ASSERT_TRUE(made) << made.error().message;
  EXPECT_EQ(alice->keys().unsaved_keys(), 0U);
  EXPECT_FALSE((*beside)->accounts().set_label(a, "mine"));  // still only looks
  ASSERT_TRUE(net.run(transfer(*alice, a, to(b, 1))));

  struct stat info{};
  ASSERT_EQ(::stat((directory / "backup").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777U, 0600U);
  EXPECT_EQ(alice->backup(directory / "backup").error().kind, ErrorKind::refused);
  alice.crash();
  const auto quorum = net.driver();
  const auto wallet = open("backup", quorum.get());
  EXPECT_EQ(wallet->keys().unsaved_keys(), 0U);
  ASSERT_TRUE(net.run(transfer(*wallet, child->uid, to(b, 1))));
  ASSERT_TRUE(net.run(transfer(*wallet, a, to(b, 1))));
}

TEST_F(Phrases, backup_without_room_leaves_nothing) {
  Person alice = person();
  std::filesystem::create_directory(directory / "stick");
  const auto ignored = std::signal(SIGXFSZ, SIG_IGN);
  rlimit old{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &old), 0);
  const rlimit small{8192, old.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &small), 0);
  const auto made = alice->backup(directory / "stick/backup");
  ::setrlimit(RLIMIT_FSIZE, &old);
  std::signal(SIGXFSZ, ignored);
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().kind, ErrorKind::io);
  EXPECT_THAT(made.error().message, HasSubstr((directory / "stick/backup") + ":"));
  EXPECT_TRUE(std::filesystem::is_empty(directory / "stick"));
  EXPECT_EQ(alice->backup(directory / "none/backup").error().kind, ErrorKind::io);
}

}  // namespace
}  // namespace zef::wallet::testing
