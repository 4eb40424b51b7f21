#include "net/http_clients.h"

#include "net/crowds.h"

namespace zef::net {

void HttpClients::add(Id id, const std::string& peer) {
  const std::string& address = connections_.emplace(id, Entry{.address = crowd_of(peer)}).first->second.address;
  Source& source = sources_[address];
  by_connections_.erase({source.all.size(), address});
  source.all.insert(id);
  by_connections_.emplace(source.all.size(), address);
  set_waiting(id, true);
}

void HttpClients::remove(Id id) {
  set_waiting(id, false);
  set_bytes(id, 0);
  const auto entry = connections_.extract(id);
  if (!entry) return;
  const std::string& address = entry.mapped().address;
  Source& source = sources_.at(address);
  by_connections_.erase({source.all.size(), address});
  source.all.erase(id);
  if (source.all.empty())
    sources_.erase(address);
  else
    by_connections_.emplace(source.all.size(), address);
}

void HttpClients::set_waiting(Id id, bool waiting) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) return;
  Entry& entry = found->second;
  const std::uint64_t before = std::exchange(entry.waiting_since, waiting ? ++waits_ : 0);
  for (Ranked* ranked : {&waiting_, &sources_.at(entry.address).waiting}) {
    ranked->erase({before, id});
    if (waiting) ranked->emplace(entry.waiting_since, id);
  }
}

void HttpClients::set_bytes(Id id, std::uint64_t bytes) {
  const auto found = connections_.find(id);
  if (found == connections_.end() || found->second.bytes == bytes) return;
  Entry& entry = found->second;
  Source& source = sources_.at(entry.address);
  by_bytes_.erase({source.bytes, entry.address});
  source.sizes.erase({entry.bytes, id});
  source.bytes += bytes - std::exchange(entry.bytes, bytes);
  if (bytes > 0) source.sizes.emplace(bytes, id);
  if (source.bytes > 0) by_bytes_.emplace(source.bytes, entry.address);
}

std::optional<HttpClients::Id> HttpClients::who_gives_way_to(const std::string& peer) const {
  if (by_connections_.empty()) return std::nullopt;
  const auto own = sources_.find(crowd_of(peer));
  const std::size_t own_count = own == sources_.end() ? 0 : own->second.all.size();
  const Source& largest = sources_.at(by_connections_.rbegin()->second);
  if (largest.all.size() >= own_count + 2)
    return largest.waiting.empty() ? *largest.all.begin() : largest.waiting.begin()->second;
  if (own_count > 0)
    return own->second.waiting.empty() ? std::nullopt : std::optional(own->second.waiting.begin()->second);
  return waiting_.empty() ? std::nullopt : std::optional(waiting_.begin()->second);  // each address has one
}

std::optional<HttpClients::Id> HttpClients::who_holds_most() const {
  if (by_bytes_.empty()) return std::nullopt;
  return sources_.at(by_bytes_.rbegin()->second).sizes.rbegin()->second;
}

}  // namespace zef::net
