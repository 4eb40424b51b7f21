// Where the objects of a local directory lie. Pure; any thread.
//
// A key is numbered if its last part is 16 lower-case hexadecimal digits, like the slots of a WAL, of which there may be
// millions side by side. Any other object is a file at its key's path. A numbered one is in one of three places:
//
//   in a pack    a file for 256 successive numbers (file_pack.h), if it was appended. workers/w/log/00000000000f4240 is
//                object 0x40 of workers/w/log/~00000000000f42.pack.
//   in a group   a subdirectory for 4,096 successive numbers: workers/w/log/~00000000000f4/00000000000f4240.
//   flat         at its key's path, where copies of buckets and the stores of release 0.1.0 have it.
//
// No process creates a flat object while the directory is open (file_markers.h). What was seen absent there stays
// absent, so to look there first and then to create the name in the group creates each key once. A power cut could
// bring back what was deleted there, so its absence is on disk before the name is created (FileDirectory::open_for_names).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zef::store {

// Every directory that a store has been opened in has this entry.
inline constexpr const char* layout_marker = "~tmp";
// The directory of stages (file_stage.h).
inline constexpr const char* lock_directory = "~lock";
// The directory for files being written.
inline constexpr const char* temp_directory = "~work";

// Paths below the root at which a key's object may be; a new one gets the first.
[[nodiscard]] std::vector<std::string> locations_of(const std::string& key);

struct PackLocation {
  std::string path;  // of the pack, below the root
  std::uint32_t index;
};
// Where a pack would hold this key; nothing if none can.
[[nodiscard]] std::optional<PackLocation> pack_location_of(const std::string& key);
// The reverse: the key of an object of the pack at this path.
[[nodiscard]] std::string key_in_pack(std::string_view path, std::uint32_t index);
// Whether a name is that of a pack.
[[nodiscard]] bool is_pack(std::string_view name);
// The name of the group that holds the files for the keys of the pack with this name.
[[nodiscard]] std::string group_of_pack(std::string_view name);

// The two parts of a path or key: "" and the whole if it has no slash.
[[nodiscard]] std::string directory_of(std::string_view path);
[[nodiscard]] std::string name_in_directory(std::string_view path);

[[nodiscard]] bool is_numbered(std::string_view name);
// Whether a name or the last part of a path is that of a group.
[[nodiscard]] bool is_group(std::string_view path);
// Whether the group, a name, is the one for an object of this name.
[[nodiscard]] bool belongs_to_group(std::string_view group, std::string_view name);

}  // namespace zef::store
