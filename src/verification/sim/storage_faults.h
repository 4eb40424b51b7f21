// A store that does not keep what it acknowledged: bit rot, lost and stale objects, and rollbacks to any earlier write.
//
// Thread rule: the simulation's thread. The bucket outlives this.
#pragma once

#include <map>

#include "sim/bucket.h"
#include "sim/journal.h"

namespace zef::sim {

class StorageFaults {
 public:
  // Records every version of every object from now on. An external anchor suffers no faults.
  StorageFaults(Bucket& bucket, Journal& journal, SimRng rng, bool external_anchor);

  // Flips a bit in one object, deletes it, or brings back an earlier version.
  void hit_one_object();
  // The same for this object, unless it is missing.
  void hit(const std::string& key, std::string_view kind, bool may_be_stale);
  // Null deletes the object.
  void overwrite(const std::string& key, store::Content bytes);
  // Restores the whole store as it was after some earlier write.
  void roll_back();
  // Brings back the store as it was before the last rollback, and drops what was written since.
  void undo_roll_back();

 private:
  using Objects = std::map<std::string, store::Content>;  // null: deleted
  void restore(std::size_t writes);
  void record(const std::string& key);
  [[nodiscard]] Objects objects_after(std::size_t writes) const;
  [[nodiscard]] std::size_t draw_recent(std::size_t count);

  Bucket& bucket_;
  Journal& journal_;
  SimRng rng_;
  bool external_anchor_;
  std::vector<std::pair<std::string, store::Content>> writes_;
  std::size_t initial_ = 0;  // of the writes: the objects that were there at first
  std::size_t before_rollback_ = 0;
};

}  // namespace zef::sim
