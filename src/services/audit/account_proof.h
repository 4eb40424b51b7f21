// Audits one account without reading the others: its whole history and its row, by the checker of whole audits, and the
// certificates of its opening and of each credit that it received. The cost grows with the account's history.
//
// Thread rule: that of the stores.
#pragma once

#include "audit/checker.h"
#include "audit/public_reader.h"
#include "audit/verdict.h"

namespace zef::audit {

struct AccountProof {
  std::optional<protocol::ValidatorIndex> validator;  // nothing: the newest head is damaged
  // As the validator published it, perhaps before the end of the history; nothing: no table lists the account.
  std::optional<books::AccountRow> row;
  AccountPast past;  // at the end of the published history, without fees earned
  Figures figures;   // for the verdict
  std::vector<Fault> faults;
};

// Errors: not_found: nothing is public of this account; refused: it is of another network; those of reading.
Task<Result<AccountProof>> prove_account(PublicReader& certified, PublicReader& states,
                                         const protocol::Genesis& genesis, const protocol::Network& network,
                                         protocol::Uid account);

}  // namespace zef::audit
