#include "worker/gated_store.h"

#include "base/mutant.h"

namespace zef::worker {

bool GatedStore::must_wait() const { return !decided_.is_set() && !mutant("write_before_probe"); }

}  // namespace zef::worker
