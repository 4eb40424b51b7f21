// A model of the disk under a local store: what a power cut would leave, given the writes and syncs so far.
//
// A sync stores the changed blocks of a file, or the changed entries of a directory. A failed sync forgets that they
// changed, so they reach the disk only if they change again.
#pragma once

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>

#include "base/check.h"
#include "files/descriptor.h"
#include "store/testing/file_calls.h"

namespace zef::store::testing {

class FileDisk {
 public:
  // All that is below `top` in the store counts as durable. Other entries of the store are ignored.
  FileDisk(const std::string& store, std::string top)
      : store_(std::filesystem::canonical(store)), top_(std::move(top)), root_(&node_at(store)) {
    adopt(*root_);
  }

  // Before each call, with the hook's verdict on it.
  void note(const FileCall& call, int verdict) {
    // Opening a store also syncs the directories above it, which other programs use.
    if (call.fd < 0 || !std::filesystem::read_symlink(path_of(call.fd)).string().starts_with(store_)) return;
    Node& node = node_at(path_of(call.fd));
    if (call.kind == FileCall::Kind::write) {
      for (std::uint64_t i = call.offset / block; verdict <= 0 && i * block < call.offset + call.size; ++i)
        node.dirty.insert(i);
      return;
    }
    if (verdict <= 0) node.stored = flushed(node);
    node.dirty.clear();
    node.clean = entries_of(node);
  }

  // What the kernel had written of its own accord.
  struct Writeback {
    bool blocks;
    bool entries;
  };
  void copy_after_power_cut(const std::string& store, Writeback writeback) { copy(*root_, store, writeback); }

 private:
  static constexpr std::uint64_t block = 4096;
  struct Node;
  using Entries = std::map<std::string, Node*>;
  struct Stored {
    std::string bytes;
    Entries entries;
  };
  struct Node {
    files::Descriptor file;  // open, so that the inode is not reused
    bool is_directory = false;
    Stored stored;
    std::set<std::uint64_t> dirty;  // blocks
    Entries clean;                  // as of the last sync
  };

  static std::string path_of(int fd) { return fmt::format("/proc/self/fd/{}", fd); }
  Node& node_at(const std::string& path) {
    struct stat info{};
    ZEF_CHECK(::stat(path.c_str(), &info) == 0);
    Node& node = nodes_[info.st_ino];
    if (!node.file.valid())
      node = {files::Descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC)), S_ISDIR(info.st_mode)};
    return node;
  }
  Entries entries_of(const Node& node) {
    Entries entries;
    if (!node.is_directory) return entries;
    for (const auto& entry : std::filesystem::directory_iterator(path_of(node.file.get())))
      if (&node != root_ || entry.path().filename() == top_) entries[entry.path().filename()] = &node_at(entry.path());
    return entries;
  }
  static std::string bytes_of(const Node& node) {
    if (node.is_directory) return "";
    std::string bytes(std::filesystem::file_size(path_of(node.file.get())), '\0');
    ZEF_CHECK(::pread(node.file.get(), bytes.data(), bytes.size(), 0) == std::ssize(bytes));
    return bytes;
  }
  void adopt(Node& node) {
    node.clean = entries_of(node);
    node.stored = {bytes_of(node), node.clean};
    for (const auto& [name, child] : node.clean) adopt(*child);
  }
  Stored flushed(const Node& node) {
    Stored stored = node.stored;
    const std::string bytes = bytes_of(node);
    stored.bytes.resize(bytes.size());
    for (const std::uint64_t i : node.dirty)
      if (i * block < bytes.size()) stored.bytes.replace(i * block, block, bytes, i * block, block);
    const Entries entries = entries_of(node);
    for (const auto& [name, child] : node.clean)
      if (!entries.contains(name)) stored.entries.erase(name);
    for (const auto& [name, child] : entries)
      if (!node.clean.contains(name) || node.clean.at(name) != child) stored.entries[name] = child;
    return stored;
  }
  void copy(const Node& node, const std::string& path, Writeback writeback) {
    const Stored stored = (node.is_directory ? writeback.entries : writeback.blocks) ? flushed(node) : node.stored;
    if (node.is_directory)
      std::filesystem::create_directory(path);
    else
      std::ofstream(path, std::ios::binary) << stored.bytes;
    for (const auto& [name, child] : stored.entries) copy(*child, path + "/" + name, writeback);
  }

  std::map<ino_t, Node> nodes_;
  std::string store_;
  std::string top_;
  Node* root_;
};

}  // namespace zef::store::testing
