#include "audit/workspace.h"

#include <fmt/core.h>

#include "audit/state_migration.h"
#include "base/keyed_hash.h"
#include "protocol/epochs.h"

namespace zef::audit {

void BookSetCounts::add(const BookSetCounts& other) {
  shards += other.shards;
  rows += other.rows;
  genesis_rows += other.genesis_rows;
  oversized_rows += other.oversized_rows;
  evidence += other.evidence;
}

Workspace::Workspace(AuditEnvironment environment, const std::filesystem::path& path,
                     ProgressMeter::OnProgress on_progress)
    : AuditEnvironment(environment), pace(executor, std::move(on_progress)), file(path) {
  may_read.set();
}

// Checksums cannot reveal a lost row, and in these tables a loss would improve the verdict.
std::uint64_t Workspace::count_rows() {
  return claims.stored() + ledger.waiting_accounts() + earlier.size() + sources_.size();
}

Result<void> Workspace::load() {
  if (file.has_format_4()) migrate_format_4(file, genesis.validators.size());
  KeyedHash secret;  // with the random key of this process
  secret.add(as_bytes("audit digest key"));
  auto stored = headers_.first();
  header = stored ? std::move(stored->value)
                  : Header{.network = network.id, .digest_key = {secret.finish(), secret.finish()}};
  if (header.network != network.id) return fail(ErrorKind::refused, "the saved audit is for a different network");
  if (header.rows != count_rows()) file.note_damage();
  for (const protocol::Adoption& decision : header.epochs) {
    if (protocol::learn(network, decision)) continue;
    if (network.find(decision.what.next.number) != nullptr && file.status())
      return fail(ErrorKind::refused,
                  fmt::format("the saved audit has another epoch {} than the validators, so a source has forged it: "
                              "delete the file, and audit again",
                              decision.what.next.number.value()));
    file.note_damage();
  }
  for (auto row = sources_.first(); row; row = sources_.above(row->key)) {
    const ReplayState& replay = sources.emplace_back(std::move(row->value)).replay;
    accounts.superseded(replay.id) = replay.superseded;
  }
  return file.status();
}

Result<void> Workspace::commit() {
  if (sources.empty()) return file.status();  // a mistaken genesis must not bind the file
  for (const auto& save : unsaved_inventories) save();
  accounts.flush();
  header.epochs = network.epochs->decisions();
  for (SourceState& source : sources) {
    source.replay.superseded = accounts.superseded(source.replay.id);
    sources_.put(key_of(source.chain.id), source);
  }
  header.rows = count_rows();
  headers_.put(key_of(0U), header);
  file.commit();
  return file.status();
}

SourceState& Workspace::add_source(std::string_view url) {
  SourceState& source = sources.emplace_back();
  source.url = without_final_slashes(url);
  source.chain.id = source.replay.id = ++header.last_id;
  return source;
}

}  // namespace zef::audit
