// Appended objects in packs: races with other writers, kill -9, power cuts, damage and deletion.

#include "store/file_pack.h"
#include "store/testing/error_names.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

#include "base/testing/seeded_rng.h"
#include "base/testing/temp_directory.h"
#include "crypto/sha256.h"
#include "store/server_store.h"
#include "store/testing/directory_user.h"

namespace zef::store {
namespace {

class FilePack : public ::testing::Test {
 protected:
  using Client = testing::DirectoryUser;
  static constexpr std::size_t block = 4096;

  static std::string key(std::uint64_t number) { return fmt::format("log/{:016x}", number); }
  static std::string text(std::uint64_t number) { return std::string(5000, 'x') + std::to_string(number); }
  static std::size_t record_at(std::size_t index) { return (2 + 2 * index) * block; }  // of those texts
  static FileOptions without_sync() {
    FileOptions options;
    options.fsync = false;
    return options;
  }
  static bool created(const StoreResult<PutIfAbsent>& outcome) {
    return std::holds_alternative<Created>(outcome.value());
  }
  static bool append_text(Client& client, std::uint64_t number) {
    return created(client.append(key(number), text(number)));
  }
  static std::string read(Client& client, std::uint64_t number) {
    const auto got = client.get(key(number));
    return !got ? std::string(name_of(got.error().kind)) : *got ? std::string(as_text((*got)->bytes)) : "nothing";
  }

  // By a writer that has exited.
  void append_texts(std::uint64_t count) {
    Client writer(path, without_sync());
    for (std::uint64_t i = 0; i < count; ++i) ASSERT_TRUE(append_text(writer, i));
  }
  [[nodiscard]] std::string pack_bytes() const {
    std::ostringstream bytes;
    bytes << std::ifstream(pack, std::ios::binary).rdbuf();
    return bytes.str();
  }
  void set_pack_bytes(const std::string& bytes) const { std::ofstream(pack, std::ios::binary) << bytes; }
  [[nodiscard]] std::size_t files_of_log() const {
    std::size_t count = 0;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(path + "/log"))
      count += entry.is_regular_file();
    return count;
  }
  // The pack after `count` objects, without the end marker that commits the last one.
  void leave_last_undecided(std::uint64_t count) {
    append_texts(count);
    set_pack_bytes(pack_bytes().replace(record_at(count), block, block, '\0'));
  }

  zef::testing::TempDirectory directory;
  const std::string path = directory / "bucket";
  const std::string pack = path + "/log/~00000000000000.pack";
};

TEST_F(FilePack, an_undecided_record_that_was_reported_survives_the_loss_of_its_pages) {
  leave_last_undecided(2);
  Client client(path, {});
  EXPECT_FALSE(append_text(client, 1));
  set_pack_bytes(pack_bytes().replace(record_at(1), 2 * block, 2 * block, '\0'));
  Client restarted(path, {});
  EXPECT_EQ(read(restarted, 1), text(1));
}

TEST_F(FilePack, a_lost_write_does_not_hide_later_objects) {
  Client writer(path, without_sync());
  ASSERT_TRUE(append_text(writer, 0));
  const std::string older = pack_bytes();
  ASSERT_TRUE(append_text(writer, 1));
  set_pack_bytes(older);
  ASSERT_TRUE(append_text(writer, 2));
  Client reader(path);
  EXPECT_EQ(read(reader, 2), text(2));
}

TEST_F(FilePack, holds_256_objects_that_behave_like_any_other) {
  append_texts(600);
  EXPECT_EQ(files_of_log(), 3U);
  Client client(path);
  for (std::uint64_t i = 0; i < 600; ++i) ASSERT_EQ(read(client, i), text(i));
  EXPECT_EQ(read(client, 600), "nothing");
  EXPECT_EQ(client.list("").size(), 600U);
  EXPECT_EQ(client.list("log/", key(254), 3), (std::vector{key(255), key(256), key(257)}));
  EXPECT_EQ(client.list("log/000000000000025").size(), 8U);
  const auto part = client.executor.run_until(client.store->get(key(17), Range{4999, 100})).value();
  EXPECT_EQ(as_text(part->bytes), "x17");
  EXPECT_FALSE(created(client.create(key(17), "other")));
  EXPECT_FALSE(created(client.append(key(17), "other")));
  EXPECT_EQ(files_of_log(), 3U);

  EXPECT_TRUE(std::holds_alternative<Mismatch>(client.replace(key(18), "new", part->tag).value()));
  EXPECT_TRUE(std::holds_alternative<Updated>(client.replace(key(17), "new", part->tag).value()));
  EXPECT_EQ(read(client, 17), "new");
  EXPECT_EQ(client.list("").size(), 600U);
  ASSERT_TRUE(client.del(key(17)));
  EXPECT_EQ(read(client, 17), "nothing");
  EXPECT_TRUE(created(client.create(key(17), "again")));
  EXPECT_EQ(read(client, 17), "again");
}

TEST_F(FilePack, keeps_its_format) {
  PackNonce nonce;
  nonce.bytes.fill(7);
  const Bytes empty = PackWriter::empty_pack(nonce, 254);
  std::filesystem::create_directories(path + "/log");
  set_pack_bytes(std::string(as_text(empty)));
  PackWriter writer(files::Descriptor(::open(pack.c_str(), O_WRONLY | O_CLOEXEC)), nonce, 254);
  ASSERT_TRUE(writer.write(std::vector{content(to_bytes("one")), content({})}) && writer.commit());
  EXPECT_EQ(crypto::sha256(as_bytes(pack_bytes())).hex(),
            "6db0a10a841744dd2b771c92d9343d7fb3661303ce258dcf7d56070cdd22dd08");
  Client client(path);
  EXPECT_EQ(client.list(""), (std::vector{key(254), key(255)}));
  EXPECT_EQ(read(client, 254) + read(client, 255), "one");
}

TEST_F(FilePack, a_server_appends_through_its_wrappers) {
  testing::ManualExecutor executor;
  zef::testing::SeededRng rng(1);
  const auto server = ServerStore::open(executor, rng, "file://" + path, 1).value();
  for (std::uint64_t i = 0; i < 3; ++i)
    ASSERT_TRUE(created(executor.run_until(server->store().append(key(i), content({})))));
  EXPECT_EQ(files_of_log(), 1U);
}

TEST_F(FilePack, keys_that_do_not_continue_it_get_files) {
  const auto directory = FileDirectory::open(path, {}).value();
  std::vector<FileDirectory::Append> batch;
  for (const std::uint64_t number : {254, 255, 256, 257, 260, 258})
    batch.push_back({key(number), content(to_bytes(text(number)))});
  batch.push_back({"log/plain", content({})});
  batch.push_back({"../" + key(0), content({})});
  const auto outcomes = directory->append(batch);
  for (std::size_t i = 0; i < 7; ++i) EXPECT_TRUE(created(outcomes[i]));
  EXPECT_EQ(outcomes[7].error().kind, StoreErrorKind::invalid);
  EXPECT_EQ(files_of_log(), 5U);
  Client client(path);
  EXPECT_EQ(client.list(""),
            (std::vector<std::string>{key(254), key(255), key(256), key(257), key(258), key(260), "log/plain"}));
}

TEST_F(FilePack, a_file_fences_the_writer) {
  Client writer(path);
  Client sealer(path);
  ASSERT_TRUE(append_text(writer, 0));
  ASSERT_TRUE(created(sealer.create(key(1), "seal")));
  EXPECT_FALSE(append_text(writer, 1));
  EXPECT_EQ(read(writer, 1), "seal");
}

// The sealer has found the key free, and has yet to link its file.
TEST_F(FilePack, commits_nothing_once_its_group_has_a_directory) {
  Client writer(path);
  ASSERT_TRUE(append_text(writer, 0));
  std::filesystem::create_directory(path + "/log/~0000000000000");
  ASSERT_TRUE(writer.append(key(1), text(1)).has_value());
  EXPECT_TRUE(std::filesystem::exists(path + "/log/~0000000000000/0000000000000001"));
  EXPECT_EQ(read(writer, 1), text(1));
}

TEST_F(FilePack, a_record_that_lost_to_a_file_never_shows) {
  leave_last_undecided(2);
  std::filesystem::create_directory(path + "/log/~0000000000000");
  std::ofstream(path + "/log/~0000000000000/0000000000000001") << "seal";
  Client client(path);
  EXPECT_EQ(read(client, 1), "seal");
  ASSERT_TRUE(client.del(key(0)));
  EXPECT_FALSE(std::filesystem::exists(pack));
  EXPECT_EQ(client.list(""), std::vector{key(1)});
}

TEST_F(FilePack, a_reader_decides_a_record_that_a_sealer_may_have_missed) {
  leave_last_undecided(2);
  Client client(path);
  std::filesystem::create_directory(path + "/log/~0000000000000");
  EXPECT_EQ(read(client, 1), text(1));
  EXPECT_TRUE(std::filesystem::exists(path + "/log/~0000000000000/0000000000000001"));
}

// As in a failover: the writer must never be told Created at or beyond the sealer's key, and all see the same bytes.
TEST_F(FilePack, writer_sealer_and_reader_agree_in_every_race) {
  for (std::uint64_t round = 0; round < 150; ++round) {
    const auto open = [&] { return FileDirectory::open(fmt::format("{}/{}", path, round), without_sync()).value(); };
    const auto writer = open(), sealer = open(), reader = open();
    const auto get = [](FileDirectory& directory, std::uint64_t number) {
      const auto got = directory.get(key(number), std::nullopt).value();
      return got ? std::string(as_text(got->bytes)) : "";
    };
    std::uint64_t confirmed = 0;
    std::vector<std::string> seen;
    std::thread writing([&] {
      for (; confirmed < 300; ++confirmed) {
        const FileDirectory::Append object{key(confirmed), content(to_bytes(text(confirmed)))};
        if (!created(writer->append({&object, 1}).front()) && get(*writer, confirmed) != text(confirmed)) break;
      }
    });
    std::thread reading([&] {
      while (seen.empty() || seen.back() != "seal")
        if (std::string bytes = get(*reader, seen.size()); !bytes.empty())
          seen.push_back(std::move(bytes));
        else
          std::this_thread::yield();
    });
    while (get(*sealer, round % 7).empty()) std::this_thread::yield();
    std::uint64_t sealed = 0;
    while (!created(sealer->put_if_absent(key(sealed), as_bytes("seal")))) ++sealed;
    writing.join();
    reading.join();
    ASSERT_EQ(confirmed, sealed) << round;
    ASSERT_EQ(seen.size(), sealed + 1) << round;
    for (std::uint64_t i = 0; i < sealed; ++i) ASSERT_TRUE(seen[i] == text(i) && get(*sealer, i) == text(i)) << round;
  }
}

TEST_F(FilePack, a_paused_or_killed_writer_is_sealed_after_all_that_it_acknowledged) {
  for (std::uint64_t round = 0; round < 12; ++round) {
    const std::string store = fmt::format("{}/{}", path, round);
    std::array<int, 2> pipe{};
    ASSERT_EQ(::pipe2(pipe.data(), O_CLOEXEC), 0);
    const files::Descriptor acks(pipe[0]);
    const pid_t child = testing::start_process([&] {
      Client writer(store);
      for (std::uint64_t i = 0; append_text(writer, i) || read(writer, i) == text(i); ++i)
        if (::write(pipe[1], "a", 1) != 1) return 1;
      return 0;
    });
    ::close(pipe[1]);
    std::uint64_t acknowledged = 0;
    char ack = 0;
    while (acknowledged <= round && ::read(acks.get(), &ack, 1) == 1) ++acknowledged;
    const bool paused = round % 2 == 0;
    ::kill(child, paused ? SIGSTOP : SIGKILL);
    Client sealer(store);
    std::uint64_t sealed = 0;
    while (!created(sealer.create(key(sealed), "seal"))) ++sealed;
    ::kill(child, SIGCONT);
    while (::read(acks.get(), &ack, 1) == 1) ++acknowledged;
    ASSERT_EQ(testing::end_of(child), paused ? 0 : -SIGKILL);
    ASSERT_LE(acknowledged, sealed);
    for (std::uint64_t i = 0; i < sealed; ++i) ASSERT_EQ(read(sealer, i), text(i));
  }
}

// A batch of two objects, and its end marker, have five blocks. A power cut may leave any of them as it was before.
TEST_F(FilePack, a_power_cut_leaves_acknowledged_objects_and_no_partial_one) {
  const auto directory = FileDirectory::open(path, {.fsync = false}).value();
  const auto object = [](std::uint64_t number) {
    return FileDirectory::Append{key(number), content(to_bytes(text(number)))};
  };
  ASSERT_TRUE(created(directory->append(std::vector{object(0)}).back()));
  const std::string before = pack_bytes();
  ASSERT_TRUE(created(directory->append(std::vector{object(1), object(2)}).back()));
  const std::string after = pack_bytes();
  for (unsigned written = 0; written < 32; ++written) {
    if ((written & 16U) != 0 && written != 31) continue;  // the marker is written after the sync
    std::string image = before;
    for (std::size_t i = 0; i < 5; ++i)
      if ((written >> i & 1U) != 0)
        image.replace(record_at(1) + i * block, block, after, record_at(1) + i * block, block);
    set_pack_bytes(image);
    Client client(path, without_sync());
    const bool has_first = (written & 3U) == 3U;
    EXPECT_EQ(read(client, 0), text(0));
    EXPECT_EQ(read(client, 1), has_first ? text(1) : "nothing") << written;
    const std::string second = read(client, 2);  // hidden if the old end marker is still there
    EXPECT_TRUE(second == text(2) || (second == "nothing" && (written & 13U) != 13U)) << written;
    EXPECT_EQ(created(client.create(key(1), "seal")), !has_first) << written;
    std::filesystem::remove_all(path + "/log/~0000000000000");
  }
}

TEST_F(FilePack, damage_to_a_committed_object_is_corrupt_and_spares_the_others) {
  append_texts(3);
  const std::string intact = pack_bytes();
  for (std::uint64_t damaged = 0; damaged < 3; ++damaged)
    for (const std::size_t offset : {0, 16, 20, 24, 40, 70, 80, 5000}) {
      std::string bytes = intact;
      bytes[record_at(damaged) + offset] ^= 1;
      set_pack_bytes(bytes);
      Client client(path, without_sync());
      for (std::uint64_t i = 0; i < 3; ++i) ASSERT_EQ(read(client, i), i == damaged ? "corrupt" : text(i)) << offset;
      ASSERT_EQ(client.create(key(damaged), "seal").error().kind, StoreErrorKind::corrupt);
      ASSERT_EQ(client.list("").size(), 3U);
    }
}

TEST_F(FilePack, a_damaged_header_costs_nothing) {
  append_texts(3);
  const std::string intact = pack_bytes();
  for (std::size_t offset = 0; offset < 48; ++offset) {
    std::string bytes = intact;
    bytes[offset] ^= 1;
    set_pack_bytes(bytes);
    Client client(path, without_sync());
    for (std::uint64_t i = 0; i < 3; ++i) ASSERT_EQ(read(client, i), text(i)) << offset;
    ASSERT_EQ(client.list("").size(), 3U);
  }
  Client client(path, without_sync());
  EXPECT_TRUE(created(client.create(key(3), "seal")));
}

TEST_F(FilePack, an_unreadable_pack_is_corrupt_for_its_own_keys_only) {
  append_texts(258);
  const std::string intact = pack_bytes();
  for (const std::string& bytes : {std::string(), intact.substr(0, block + 9), std::string(intact.size(), '\0')}) {
    set_pack_bytes(bytes);
    Client client(path, without_sync());
    EXPECT_EQ(read(client, 0), "corrupt");
    EXPECT_EQ(client.create(key(255), "seal").error().kind, StoreErrorKind::corrupt);
    EXPECT_EQ(client.list(""), (std::vector{key(256), key(257)}));
  }
}

TEST_F(FilePack, a_writer_continues_after_its_pack_was_wiped) {
  for (const bool keeps_end : {true, false}) {
    std::filesystem::remove_all(path);
    Client writer(path, without_sync());
    ASSERT_TRUE(append_text(writer, 0));
    set_pack_bytes(keeps_end ? pack_bytes().replace(0, record_at(1), record_at(1), '\0') : "");
    ASSERT_TRUE(append_text(writer, 1));
    Client reader(path);
    EXPECT_EQ(read(reader, 0), "corrupt");
    EXPECT_EQ(read(reader, 1), text(1));
    EXPECT_TRUE(created(reader.create(key(2), "seal")));
  }
}

TEST_F(FilePack, goes_with_its_last_object_but_not_under_its_writer) {
  std::optional<Client> writer(std::in_place, path, without_sync());
  Client collector(path, without_sync());
  for (std::uint64_t i = 0; i < 260; ++i) ASSERT_TRUE(append_text(*writer, i));
  for (std::uint64_t i = 0; i < 260; ++i) {
    ASSERT_EQ(files_of_log(), i < 256 ? 2U : 1U);
    ASSERT_TRUE(collector.del(key(i)));
  }
  EXPECT_TRUE(collector.list("").empty());
  ASSERT_TRUE(append_text(*writer, 260));
  EXPECT_EQ(read(collector, 260), text(260));
  ASSERT_TRUE(collector.del(key(260)));
  writer.reset();
  EXPECT_TRUE(collector.list("").empty());
  EXPECT_EQ(files_of_log(), 0U);
}

TEST_F(FilePack, acknowledges_nothing_into_a_store_that_was_removed) {
  Client writer(path);
  ASSERT_TRUE(append_text(writer, 0));
  std::filesystem::remove_all(path);
  EXPECT_FALSE(writer.append(key(1), text(1)).has_value());
}

TEST_F(FilePack, continues_with_files_when_it_cannot_grow) {
  EXPECT_EQ(testing::in_process([&] {
              const rlimit limit{100'000, 100'000};
              if (::setrlimit(RLIMIT_FSIZE, &limit) != 0 || ::signal(SIGXFSZ, SIG_IGN) == SIG_ERR) return 1;
              Client writer(path, without_sync());
              for (std::uint64_t i = 0; i < 30; ++i)
                if (!writer.append(key(i), text(i)) || read(writer, i) != text(i)) return 2;
              const auto large = writer.append(key(30), std::string(200'000, 'x'));
              return !large && large.error().kind == StoreErrorKind::denied && read(writer, 30) == "nothing" ? 0 : 3;
            }),
            0);
}

TEST_F(FilePack, keeps_earlier_versions_out_and_reports_one_that_was_let_in) {
  append_texts(1);
  EXPECT_EQ(::open((path + "/~new").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC), -1);  // their first step
  std::filesystem::remove(path + "/~new");
  std::filesystem::create_directory(path + "/~new");
  EXPECT_EQ(FileDirectory::open(path, {}).error().kind, ErrorKind::refused);
}

}  // namespace
}  // namespace zef::store
