// The objects behind a validator's report (protocol/reports.h) and validator contacts (protocol/contacts.h). None is
// needed for safety, because the ballot alone decides which votes are allowed. A damaged object therefore reads as
// missing, and the next write replaces it.
//
// Object `epochs/consent`: a StoredConsent, with a checksum. Object `progress`: a HealerProgress, with a checksum.
// Object `contacts`: Contacts, with a checksum.
//
// Thread rule: that of the store. The arguments outlive the tasks.
#pragma once

#include <functional>
#include <optional>

#include "base/executor.h"
#include "ledger/external_key.h"
#include "protocol/contacts.h"
#include "protocol/reports.h"
#include "store/object_store.h"

namespace zef::ledger {

inline constexpr const char* consent_key = "epochs/consent";
inline constexpr const char* progress_key = "progress";
inline constexpr const char* contacts_key = "contacts";

struct StoredConsent {
  protocol::Consent consent;
  std::optional<VotePermission> permission;  // for its Adopt, if a signer has the key
  static constexpr auto fields = codec::fields<&StoredConsent::consent, &StoredConsent::permission>;
};

// The last consent, which may be void: read_report() tells.
Task<Result<std::optional<StoredConsent>>> read_consent(store::ObjectStore& store);
// Replaces the stored consent, unless that is for a later epoch or round. It keeps a stored Adopt of the same proposal.
Task<Result<void>> write_consent(store::ObjectStore& store, StoredConsent next);

Task<Result<protocol::HealerProgress>> read_progress(store::ObjectStore& store);
// Writes only if the progress has changed, and returns whether it has.
Task<Result<bool>> change_progress(store::ObjectStore& store, std::function<void(protocol::HealerProgress&)> change);

Task<Result<protocol::Contacts>> read_contacts(store::ObjectStore& store);
// Writes only if the contacts have changed. `change` runs again if another process has written meanwhile.
Task<Result<void>> change_contacts(store::ObjectStore& store, std::function<void(protocol::Contacts&)> change);

// Errors: corrupt (the ballot), and those of the store.
Task<Result<protocol::ValidatorReport>> read_report(store::ObjectStore& store, protocol::Epoch newest, WallTime now);

}  // namespace zef::ledger
