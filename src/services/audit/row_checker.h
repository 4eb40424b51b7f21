// Checks a public table's row, after the books of its book set. A row is two running totals: it must follow from the
// account's first `next` requests and first `received` credits. Its owner and fees become published claims.
// Thread rule: that of the workspace.
#pragma once

#include "audit/book_checker.h"

namespace zef::audit {

// Whether the row names an account outside the genesis that the source has not mentioned before.
[[nodiscard]] bool shows_new_account(const Reading& reading, const AuditedAccount& record,
                                     const books::AccountRow& row);

// `table_since`: the head that brought the table. The row must not be behind the books of earlier heads.
[[nodiscard]] std::optional<Inconsistency> check_row(const Reading& reading, AuditedAccount& record,
                                                     const books::AccountRow& row, std::uint64_t table_since);

}  // namespace zef::audit
