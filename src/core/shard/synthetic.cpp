#include "shard/synthetic.h"

#include "shard/row_values.h"
#include "shard/snapshot.h"

namespace zef::shard {

Row synthetic_row(const Uid& uid, const PublicKey& owner, Balance balance, const Hash& head) {
  AccountRecord account;
  account.uid = uid;
  account.owner = owner;
  account.balance = balance;
  account.head = head;
  return row_of(account);
}

Bytes synthetic_snapshot(Shard shard, SyntheticTables cold) {
  auto snapshot = codec::decode<VersionedSnapshot>(shard.take_whole().bytes).value();
  snapshot.shard.version = snapshot_version_of_tables;
  snapshot.shard.totals.accounts += cold.accounts;
  snapshot.shard.totals.balances += cold.balances;
  snapshot.tables = {.cold = {cold.accounts, cold.balances},
                     .listed = Bytes(snapshot.shard.accounts.size()),
                     .tables = codec::encode(cold.tables),
                     .watermarks = {std::move(cold.entries_received)},
                     .idle_outboxes = {std::move(cold.entries_sent)}};
  return codec::encode(snapshot);
}

}  // namespace zef::shard
