// Where the objects of a local directory lie. Pure, but for choose_layout(); any thread.
//
// A key is numbered if its last part is 16 lower-case hexadecimal digits: slots of logs and blocks of archives, of
// which there may be millions side by side. Three layouts:
//
//   flat      every object is at its key's path. So wrote earlier versions.
//   grouped   a new object with a numbered key gets its name in a group, a subdirectory for 4,096 successive numbers:
//             workers/w/log/00000000000f4240 is the file workers/w/log/~00000000000f4/00000000000f4240. All others are
//             at their key's path, and so are numbered objects that were written flat.
//   packed    as grouped, but appended objects share a pack (file_pack.h), a file for 256 successive numbers: the key
//             above is object 0x40 of workers/w/log/~00000000000f42.pack.
//
// Whether a store is flat is decided by one name in its root, ~tmp: a directory means flat, a file means grouped. Both
// kinds of process make that name before anything else, and one name can be made only once. So:
//   - processes of earlier versions and of this one on one directory agree on flat;
//   - an earlier version cannot open a grouped store: it needs ~tmp to be a directory;
//   - a flat store becomes grouped when its ~tmp is removed and a process of this version starts. A process with it
//     open as flat cannot write any more: all that it writes begins as a file in that directory, which is gone.
// Hence no process creates at a numbered key's path while another creates in groups. What was seen absent there stays
// absent, so to look there first and then to create the name in the group creates each key once. A power cut could
// bring back what was deleted there, so its absence is on disk before the name is created (FileDirectory::open_for_names).
//
// The name ~new distinguishes the other two layouts in the same way. In a grouped store it is the directory for files
// being written. In a packed store it is a file, so versions that cannot read packs cannot open the store.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "files/descriptor.h"

namespace zef::store {

// Every directory that a store has been opened in has this entry.
inline constexpr const char* layout_marker = "~tmp";
// The directory of lock files and stages (file_stage.h).
inline constexpr const char* lock_directory = "~lock";

enum class DirectoryLayout : std::uint8_t { flat, grouped, packed };

// The layout of the store in this directory, which it gets now if it has none. Else an errno.
[[nodiscard]] std::expected<DirectoryLayout, int> choose_layout(const files::Descriptor& root);

// The marker (~tmp or ~new) that an earlier version has made as a directory in a store of a later layout, or nullptr.
[[nodiscard]] const char* outdated_marker(const files::Descriptor& root, DirectoryLayout layout);

// The directory for files being written.
[[nodiscard]] const char* temp_directory_of(DirectoryLayout layout);

// Paths below the root at which a key's object may be; a new one gets the first.
[[nodiscard]] std::vector<std::string> locations_of(DirectoryLayout layout, const std::string& key);

struct PackLocation {
  std::string path;  // of the pack, below the root
  std::uint32_t index;
};
// Where a pack would hold this key; nothing if none can.
[[nodiscard]] std::optional<PackLocation> pack_location_of(DirectoryLayout layout, const std::string& key);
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
