// Checks a table row, after the books of its book set. A row is two running totals: it must follow from the account's first
// `next` requests and first `received` credits. Its owner and fees become claims. Thread rule: that of the workspace.
#pragma once

#include "audit/book_checker.h"

namespace zef::audit {

// `is_new`: the previous head had another table, so the row must not be behind that head's books.
[[nodiscard]] std::optional<Problem> check_row(const Reading& reading, const AccountKey& key,
                                               const books::AccountRow& row, bool is_new);

}  // namespace zef::audit
