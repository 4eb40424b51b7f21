#include "net/http_clients.h"

#include "net/crowds.h"

namespace zef::net {

void HttpClients::add(Id id, const std::string& peer) {
  const auto found = sources_.try_emplace(crowd_of(peer)).first;
  auto& [address, source] = *found;
  by_connections_.erase({source.all.size(), address});
  source.all.insert(id);
  by_connections_.emplace(source.all.size(), address);
  const auto join = [id](Waits& waits) { return waits.waiting.insert(waits.waiting.end(), id); };
  connections_.emplace(id, Entry{.source = found, .in_all = join(waits_), .in_source = join(source.waits)});
}

void HttpClients::remove(Id id) {
  const auto removed = connections_.extract(id);
  if (!removed) return;
  Entry& entry = removed.mapped();
  auto& [address, source] = *entry.source;
  entry.bytes = 0;
  rank(id, entry);
  changed_.erase(id);
  waits_.of(entry.waiting).erase(entry.in_all);
  source.waits.of(entry.waiting).erase(entry.in_source);
  by_connections_.erase({source.all.size(), address});
  source.all.erase(id);
  if (source.all.empty())
    sources_.erase(entry.source);
  else
    by_connections_.emplace(source.all.size(), address);
}

void HttpClients::set_waiting(Id id, bool waiting) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) return;
  Entry& entry = found->second;
  waits_.move(entry.in_all, entry.waiting, waiting);
  entry.source->second.waits.move(entry.in_source, entry.waiting, waiting);
  entry.waiting = waiting;
}

void HttpClients::set_bytes(Id id, std::uint64_t bytes) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) return;
  found->second.bytes = bytes;
  if (!std::exchange(found->second.changed, true)) changed_.insert(id);
}

void HttpClients::rank(Id id, Entry& entry) {
  entry.changed = false;
  if (entry.bytes == entry.ranked_bytes) return;
  auto& [address, source] = *entry.source;
  by_bytes_.erase({source.bytes, address});
  source.sizes.erase({entry.ranked_bytes, id});
  source.bytes += entry.bytes - std::exchange(entry.ranked_bytes, entry.bytes);
  if (entry.bytes > 0) source.sizes.emplace(entry.bytes, id);
  if (source.bytes > 0) by_bytes_.emplace(source.bytes, address);
}

std::optional<HttpClients::Id> HttpClients::who_gives_way_to(const std::string& peer) const {
  if (by_connections_.empty()) return std::nullopt;
  const auto own = sources_.find(crowd_of(peer));
  const std::size_t own_count = own == sources_.end() ? 0 : own->second.all.size();
  const Source& largest = sources_.at(by_connections_.rbegin()->second);
  if (largest.all.size() >= own_count + 2) return largest.waits.longest().value_or(*largest.all.begin());
  if (own_count > 0) return own->second.waits.longest();
  return waits_.longest();  // each address has one
}

std::optional<HttpClients::Id> HttpClients::who_holds_most() {
  for (const Id id : std::exchange(changed_, {})) rank(id, connections_.at(id));
  if (by_bytes_.empty()) return std::nullopt;
  return sources_.at(by_bytes_.rbegin()->second).sizes.rbegin()->second;
}

}  // namespace zef::net
