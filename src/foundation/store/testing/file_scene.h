// One key of a local store, in each state that it can have, and each operation on it. For tests that try them all.
#pragma once

#include <fmt/core.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "base/check.h"
#include "crypto/sha256.h"
#include "store/errors.h"
#include "store/file_directory.h"
#include "store/testing/file_calls.h"

namespace zef::store::testing {

// In the first two the key is absent, and in the others its value is "old".
enum class KeyState : std::uint8_t { no_directory, next_in_pack, file, pending, record, undecided, hides_record };
inline constexpr std::array key_states{KeyState::no_directory, KeyState::next_in_pack, KeyState::file,
                                       KeyState::pending,      KeyState::record,       KeyState::undecided,
                                       KeyState::hides_record};
inline std::string name_of(KeyState state) {
  return std::array{"no_directory", "next_in_pack", "file", "pending", "record", "undecided", "hides_record"}.at(
      std::to_underlying(state));
}

struct KeyOperation {
  enum Verb : std::uint8_t { create, append, replace, del, get, list };  // `replace` expects "old"
  static constexpr std::array verbs{create, append, replace, del, get, list};
  Verb verb;
  std::string value;

  [[nodiscard]] std::string text() const {
    return fmt::format("{}({})", std::array{"create", "append", "replace", "del", "get", "list"}.at(verb), value);
  }
  // The specification: changes the key's value, "" if it is absent, and returns the response.
  std::string apply(std::string& stored) const {
    if (verb == get) return stored;
    if (verb == list) return stored.empty() ? "no" : "yes";
    if (verb != del && stored != (verb == replace ? "old" : "")) return "no";
    stored = verb == del ? "" : value;
    return "yes";
  }
};

class FileScene {
 public:
  static constexpr const char* neighbour = "log/0000000000000000";  // has the value "kept" if there is a pack
  static constexpr const char* key = "log/0000000000000001";
  static constexpr const char* successor = "log/0000000000000002";

  // In memory by default, where thousands of cases take seconds.
  explicit FileScene(const std::filesystem::path& parent = "/dev/shm")
      : directory_((::access(parent.c_str(), W_OK) == 0 ? parent : std::filesystem::temp_directory_path()) /
                   "zef-test-XXXXXX") {
    ZEF_CHECK(::mkdtemp(directory_.data()) != nullptr);
    path_ = directory_ + "/bucket";
    (void)open(false);
  }
  FileScene(const FileScene&) = delete;
  ~FileScene() { std::filesystem::remove_all(directory_); }

  [[nodiscard]] const std::string& path() const { return path_; }
  // Like a process of its own, since a flock belongs to a descriptor. It never waits for a rival.
  [[nodiscard]] std::unique_ptr<FileDirectory> open(bool fsync = true) const {
    return FileDirectory::open(path_, {.fsync = fsync, .rival_wait = {}}).value();
  }
  void clear() const { std::filesystem::remove_all(path_ + "/log"); }
  static std::string value_in(KeyState state) { return state < KeyState::file ? "" : "old"; }
  static bool has_neighbour(KeyState state) { return state == KeyState::next_in_pack || state >= KeyState::record; }

  // Returns a process that has the store open. For `next_in_pack` it is the pack's writer.
  [[nodiscard]] std::unique_ptr<FileDirectory> set_up(KeyState state) const {
    const FileCallHook no_syncs;
    clear();
    auto writer = open();
    if (has_neighbour(state)) run(*writer, {KeyOperation::append, "kept"}, neighbour).value();
    if (value_in(state).empty()) return writer;
    const std::string file = path_ + "/" + locations_of(key).front();
    run(*writer, {has_neighbour(state) ? KeyOperation::append : KeyOperation::create,
                  state == KeyState::hides_record ? "loser" : "old"})
        .value();
    // Keeps the group, whose removal would stop a late writer by itself.
    if (state == KeyState::file) run(*writer, {KeyOperation::create, "kept"}, successor).value();
    if (state == KeyState::pending) std::filesystem::permissions(file, std::filesystem::perms{01600});
    if (state >= KeyState::undecided) {
      constexpr std::streamoff end_marker = 16'384;
      std::fstream(path_ + "/" + pack_location_of(key)->path).seekp(end_marker) << std::string(80, '\0');
    }
    if (state == KeyState::hides_record) {
      std::filesystem::create_directory(directory_of(file));
      std::ofstream(file) << "old";
    }
    return open();
  }

  // The response, in the terms of KeyOperation::apply().
  static StoreResult<std::string> run(FileDirectory& directory, const KeyOperation& operation,
                                      const std::string& on = key) {
    const ByteView bytes = as_bytes(operation.value);
    const auto written = [](const auto& outcome) -> StoreResult<std::string> {
      if (!outcome) return std::unexpected(outcome.error());
      return outcome->index() == 0 ? "yes" : "no";
    };
    switch (operation.verb) {
      case KeyOperation::create: return written(directory.put_if_absent(on, bytes));
      case KeyOperation::append:
        return written(directory.append(std::vector{FileDirectory::Append{on, content(to_bytes(bytes))}}).front());
      case KeyOperation::replace:
        return written(directory.put_if_match(on, bytes, {crypto::sha256(as_bytes("old")).hex()}));
      case KeyOperation::del: ZEF_TRY(directory.del(on)); return "yes";
      case KeyOperation::get: {
        ZEF_TRY_ASSIGN(const auto& object, directory.get(on, std::nullopt));
        return object ? std::string(as_text(object->bytes)) : "";
      }
      case KeyOperation::list: break;
    }
    ZEF_TRY_ASSIGN(const auto& keys, directory.list(on, "", 2));
    return keys.empty() ? "no" : "yes";
  }
  // The value, or the error's message.
  static std::string read(FileDirectory& directory, const std::string& on = key) {
    const auto value = run(directory, {KeyOperation::get}, on);
    return value ? *value : value.error().message;
  }

  // Unfinished and staged files.
  [[nodiscard]] std::size_t leftovers(const std::string& below) const {
    std::size_t count = 0;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(path_ + "/" + below))
      count += entry.is_regular_file() && entry.path().parent_path().filename() != lock_directory;
    return count;
  }

 private:
  std::string directory_;
  std::string path_;
};

}  // namespace zef::store::testing
