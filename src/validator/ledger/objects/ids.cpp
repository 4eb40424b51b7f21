#include "ledger/objects/ids.h"

#include <fmt/core.h>

namespace zef::ledger {

std::string head_key(const WorkerId& worker) { return "workers/" + worker.hex() + "/head"; }

std::string slot_key(const WorkerId& worker, Slot slot) {
  return fmt::format("workers/{}/log/{:016x}", worker.hex(), slot);
}

std::string directory_of(std::string_view key) { return std::string(key.substr(0, key.rfind('/') + 1)); }

std::string group_key(std::size_t group) { return fmt::format("shards/{:02}", group); }

std::string checkpoint_key(std::size_t group, const WorkerId& worker, std::uint32_t number) {
  return fmt::format("checkpoints/{:02}/{}-{:08x}", group, worker.hex(), number);
}

std::string book_key(std::size_t group, const WorkerId& worker, std::uint32_t number) {
  return fmt::format("books/{:02}/{}-{:08x}", group, worker.hex(), number);
}

std::string format_key() { return "format"; }

std::string epoch_key(protocol::Epoch epoch) { return fmt::format("epochs/{:016x}", epoch.value()); }

std::string ballot_key() { return "epochs/vote"; }

std::string network_key() { return "network"; }

}  // namespace zef::ledger
