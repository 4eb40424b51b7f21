// A frozen process must not block others. An operation is frozen at each of its file-system calls while rivals run.
// No rival may fail, and the responses must be linearisable. One thread runs at a time, so no result depends on timing.

#include "store/file_stage.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/file.h>

#include <future>
#include <thread>

#include "store/testing/directory_user.h"
#include "store/testing/file_scene.h"

namespace zef::store::testing {
namespace {

class KeyHistory {
 public:
  // Retries like RetryingStore, but only once, and only after a race with a deletion.
  void run(FileDirectory& directory, const KeyOperation& operation) {
    const int start = ++clock_;
    auto response = FileScene::run(directory, operation);
    if (!response && response.error().message.contains("deleted concurrently")) {
      // Like any ambiguous write, it may have taken effect before the deletion.
      if (response.error().kind == StoreErrorKind::ambiguous)
        events_.push_back({operation, std::nullopt, start, ++clock_});
      response = FileScene::run(directory, operation);
    }
    events_.push_back({operation, response ? *response : response.error().message, start, ++clock_});
  }

  // `done` has a bit for each event that is ordered already.
  [[nodiscard]] bool is_linearisable(const std::string& value, unsigned done = 0) const {
    int first_end = clock_ + 1;
    for (std::size_t i = 0; i < events_.size(); ++i) {  // in the order of their ends
      const auto& [operation, response, start, end] = events_[i];
      if ((done >> i & 1U) != 0 || start > first_end) continue;
      first_end = std::min(first_end, end);
      std::string next = value;
      const bool matches = operation.apply(next) == response;
      const bool own_bytes = operation.verb == KeyOperation::append && response == "no";
      if ((matches || own_bytes || !response) && is_linearisable(next, done | 1U << i)) return true;
      if (!response && is_linearisable(value, done | 1U << i)) return true;
    }
    return first_end > clock_;
  }

  [[nodiscard]] std::string text() const {
    std::string text;
    for (const Event& event : events_)
      text += fmt::format("\n  {} to {}: {} = {}", event.start, event.end, event.operation.text(),
                          event.response.value_or("?"));
    return text;
  }

 private:
  struct Event {
    KeyOperation operation;
    std::optional<std::string> response;
    int start;
    int end;
  };
  std::vector<Event> events_;
  int clock_ = 0;
};

class FileFreezes : public ::testing::Test {
 protected:
  using enum KeyOperation::Verb;
  using Calls = bool (*)(const FileCall&);
  static bool any_call(const FileCall&) { return true; }
  static bool publishes(const FileCall& call) {
    return call.name == "renameat" || call.name == "linkat" || call.name == "pwrite" || call.name == "unlinkat";
  }

  // Runs `meanwhile` before the n-th of these calls. False if there are fewer.
  bool run_frozen(FileDirectory& directory, const KeyOperation& operation, Calls calls, int n,
                  const std::function<void()>& meanwhile) {
    const FileCallHook hook([&](const FileCall& call) {
      if (calls(call) && n-- == 0) meanwhile();
      return 0;
    });
    history.run(directory, operation);
    return n < 0;
  }

  void check(KeyState state, FileDirectory& directory, const std::string& where) {
    history.run(directory, {get});
    EXPECT_TRUE(history.is_linearisable(FileScene::value_in(state)))
        << name_of(state) << ", " << where << history.text();
    history = {};
    ++cases;
  }

  void freeze_at_every_call(KeyOperation::Verb verb) {
    const std::vector<std::vector<KeyOperation>> rivals{{{create, "rival"}, {replace, "rival"}, {get}},
                                                        {{get}, {del}, {list}},
                                                        {{del}, {create, "old"}},  // the same tag again
                                                        {{append, "rival"}, {del}, {append, "later"}}};
    for (const KeyState state : key_states)
      for (const auto& operations : rivals)
        for (int n = 0; !HasFailure(); ++n) {
          const auto directory = scene.set_up(state);
          const bool frozen = run_frozen(*directory, {verb, "new"}, any_call, n, [&] {
            const auto rival = scene.open();
            for (const KeyOperation& operation : operations) history.run(*rival, operation);
            EXPECT_TRUE(rival->del(FileScene::neighbour).has_value());  // the pack may go with it
          });
          check(state, *directory, fmt::format("call {}", n));
          if (!frozen) break;
        }
  }

  // The first operation resumes while the second is frozen. Returns whether each of them was frozen.
  std::pair<bool, bool> freeze_both(KeyState state, KeyOperation::Verb first, int m, KeyOperation::Verb second, int n) {
    const auto one = scene.set_up(state), two = scene.open(), reader = scene.open();
    std::promise<void> stopped, resumed;
    std::future<bool> rival;
    const bool first_frozen = run_frozen(*one, {first, "one"}, publishes, m, [&] {
      rival = std::async(std::launch::async, [&] {
        const bool frozen = run_frozen(*two, {second, "two"}, publishes, n, [&] {
          stopped.set_value();
          resumed.get_future().wait();
        });
        if (!frozen) stopped.set_value();
        return frozen;
      });
      stopped.get_future().wait();
    });
    history.run(*reader, {list});  // unlike a read, it revokes nothing
    resumed.set_value();
    const bool second_frozen = first_frozen && rival.get();
    check(state, *reader, fmt::format("calls {} and {}", m, n));
    return {first_frozen, second_frozen};
  }

  void TearDown() override {
    RecordProperty("cases", cases);
    EXPECT_EQ(scene.leftovers(lock_directory), 0U);
  }

  const FileCallHook no_syncs;
  FileScene scene;
  KeyHistory history;
  int cases = 0;
};

TEST_F(FileFreezes, put_if_absent_blocks_no_rival) { freeze_at_every_call(create); }
TEST_F(FileFreezes, append_blocks_no_rival) { freeze_at_every_call(append); }
TEST_F(FileFreezes, put_if_match_blocks_no_rival) { freeze_at_every_call(replace); }
TEST_F(FileFreezes, del_blocks_no_rival) { freeze_at_every_call(del); }
TEST_F(FileFreezes, get_blocks_no_rival) { freeze_at_every_call(get); }
TEST_F(FileFreezes, list_blocks_no_rival) { freeze_at_every_call(list); }

TEST_F(FileFreezes, an_operation_may_resume_in_the_middle_of_its_rival) {
  for (const KeyState state : key_states) {
    const auto verbs =
        FileScene::value_in(state).empty() ? std::array{create, append, del} : std::array{replace, del, get};
    for (const auto first : verbs)
      for (const auto second : verbs)
        for (int m = 0, n = 0; !HasFailure();) {
          const auto [first_frozen, second_frozen] = freeze_both(state, first, m, second, n);
          if (!first_frozen) break;
          m += second_frozen ? 0 : 1;
          n = second_frozen ? n + 1 : 0;
        }
  }
  EXPECT_EQ(scene.leftovers("~work"), 0U);
}

TEST_F(FileFreezes, the_next_holder_removes_what_a_killed_process_staged) {
  for (const KeyState state : {KeyState::file, KeyState::record})
    for (const auto verb : {replace, del})
      for (int n = 0, killed = 1; killed == 1; ++n) {
        const auto directory = scene.set_up(state);
        killed =
            in_process([&] { return run_frozen(*directory, {verb, "new"}, publishes, n, [] { ::_exit(1); }) ? 2 : 0; });
        ASSERT_TRUE(directory->del(FileScene::key).has_value());
        ASSERT_EQ(FileScene::read(*directory), "");
        ASSERT_EQ(scene.leftovers(lock_directory), 0U);
      }
}

TEST_F(FileFreezes, a_writer_that_is_always_revoked_gives_up_and_changes_nothing) {
  const FileScene on_disk(std::filesystem::temp_directory_path());  // revocation depends on the file system
  const auto directory = on_disk.set_up(KeyState::file);
  const files::Descriptor locks(::open((on_disk.path() + "/~lock").c_str(), O_RDONLY | O_CLOEXEC));
  const FileCallHook hook([&](const FileCall& call) {
    if (call.name == "renameat") EXPECT_TRUE(FileStage::acquire(locks, "", FileScene::key, {}).has_value());
    return 0;
  });
  for (const auto verb : {replace, del}) {
    const auto response = FileScene::run(*directory, {verb, "new"});
    EXPECT_TRUE(!response && response.error().kind == StoreErrorKind::unavailable);
  }
  EXPECT_EQ(FileScene::read(*directory), "old");
}

TEST_F(FileFreezes, a_stage_of_another_user_is_replaced) {
  const auto directory = scene.set_up(KeyState::file);
  const std::string path = scene.path() + "/~lock";
  const files::Descriptor locks(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  int removals = 0;
  const FileCallHook hook([&](const FileCall& call) {
    removals += call.name == "unlinkat";
    return removals == 0 && call.name == "openat" ? EACCES : 0;
  });
  EXPECT_TRUE(FileStage::acquire(locks, path, FileScene::key, std::chrono::seconds(1)).has_value());
  EXPECT_EQ(removals, 1);
}

}  // namespace
}  // namespace zef::store::testing
