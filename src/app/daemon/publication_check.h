// Whether auditors can read what a validator publishes (docs/operate/auditing.md), for `zef store publish` and the doctor.
//
// Thread rule: that of the stores.
#pragma once

#include "ledger/public_urls.h"
#include "store/server_store.h"

namespace zef::daemon {

// Auditors and mirrors read certified/ and states/ below one URL. Errors: invalid_input.
[[nodiscard]] Result<void> check_one_location(const ledger::PublicUrls& urls);

// Whether the buckets still have the last head that the validator signed, and every file that it lists. `zef audit`
// checks their contents. Errors: corrupt or refused (something is missing), those of the stores.
[[nodiscard]] Task<Result<void>> check_last_publication(Executor& executor, store::ObjectStore& own,
                                                        store::ServerStore& certified, store::ServerStore& states);

}  // namespace zef::daemon
