// Transactions and queries that the wallet's file and the shop's share. Internal. Thread rule: as for the database.
#pragma once

#include "sqlite/database.h"

namespace zef::sqlite {

// Commits if `change` succeeds, and otherwise rolls back.
template <class Change>
[[nodiscard]] Result<void> in_transaction(Database& database, Change change) {
  ZEF_TRY(database.run("BEGIN IMMEDIATE"));
  Result<void> result = change();
  if (result) result = database.run("COMMIT");
  if (database.in_transaction()) static_cast<void>(database.run("ROLLBACK"));
  return result;
}

template <class... Values>
[[nodiscard]] Result<bool> has_row(Database& database, std::string_view sql, const Values&... values) {
  ZEF_TRY_ASSIGN(auto& statement, database.prepare(sql));
  (statement.bind(values), ...);
  return statement.step();
}

}  // namespace zef::sqlite
