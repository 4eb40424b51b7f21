// The external anchor of a process or command (docs/operate/object-stores.md#the-anchor).
//
// Thread rule: the executor's thread.
#pragma once

#include <string>

#include "ledger/external_anchor.h"
#include "store/server_store.h"
#include "terminal/command.h"

namespace zef::daemon {

void add_anchor_option(CLI::App& app, std::string& url);
void add_rollback_risk_flag(CLI::App& app, bool& accepted);

// What the two URLs alone show. An empty `url` means no anchor.
[[nodiscard]] Result<void> check_anchor_url(const std::string& url, const std::string& store_url);

// The same, for whatever sets a key up or lets it vote. Errors: also refused (rollback_risk(), unless it is accepted).
[[nodiscard]] Result<void> check_rollback_protection(const std::string& url, const std::string& store_url,
                                                     bool accept_risk);

// Makes `server.store()` keep its anchor at this URL; does nothing for an empty one. Makes no request.
[[nodiscard]] Result<void> attach_anchor(Executor& executor, Rng& rng, store::ServerStore& server,
                                         const std::string& url);

// Checks that the attached anchor, or its absence, is what the store records. Errors: refused, and those of the stores.
[[nodiscard]] Task<Result<void>> check_anchor(Executor& executor, store::ServerStore& server);

// Checks that the enrolled anchor is not in the store's bucket under another name of its server. It only reads. Errors:
// refused, and those of the store.
[[nodiscard]] Task<Result<void>> check_buckets_differ(Executor& executor, Rng& rng, store::ServerStore& server,
                                                      store::ServerStore& anchor);

struct Admission {
  bool waits = false;         // without a limit, for the end of an outage and for the enrolment of a new store
  bool accepts_risk = false;  // of a shared bucket
};
// Before a server's first write: both checks above, and that the store is no old copy.
[[nodiscard]] Task<Result<void>> admit_anchored(Executor& executor, Rng& rng, store::ServerStore& server,
                                                Admission admission);

// Enrols the initialised store of a stopped validator (ledger::enrol). Idempotent.
[[nodiscard]] Result<void> enrol_store(const std::string& store_url, const std::string& anchor_url,
                                       ledger::OperatorConfirmation confirmed = {});

}  // namespace zef::daemon
