#include "ledger/reports.h"

#include <utility>

#include "base/unix_time.h"
#include "ledger/anchor/ballot_store.h"
#include "ledger/objects/checksummed.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {
namespace {

template <class T>
struct Dispensable {
  std::optional<T> value;  // empty if the object is missing or damaged
  std::optional<store::Tag> tag;
  bool unreadable = false;  // it has no tag by which a write could replace it
};

template <class T>
Task<Result<Dispensable<T>>> read_dispensable(store::ObjectStore& store, std::string key) {
  const auto got = co_await get_object(store, key);
  if (!got && !is_damage(got.error())) co_return std::unexpected(got.error());
  if (!got || !*got) co_return Dispensable<T>{std::nullopt, std::nullopt, !got};
  co_return Dispensable<T>{decode_checksummed<T>((*got)->bytes), (*got)->tag};
}

// False: the object has changed since it was read.
template <class T>
Task<Result<bool>> replace_dispensable(store::ObjectStore& store, std::string key, const Dispensable<T>& read,
                                       const T& value) {
  if (read.unreadable)
    if (auto deleted = co_await store.del(key); !deleted) co_return store_error(key, std::move(deleted.error()));
  co_return co_await write_object(store, std::move(key), encode_checksummed(value), read.tag);
}

// Returns whether the value has changed.
template <class T>
Task<Result<bool>> change_dispensable(store::ObjectStore& store, std::string key, std::function<void(T&)> change) {
  for (;;) {
    ZEF_CO_TRY_ASSIGN(const auto& stored, co_await read_dispensable<T>(store, key));
    const T before = stored.value.value_or(T{});
    T value = before;
    change(value);
    if (value == before) co_return false;
    ZEF_CO_TRY_ASSIGN(const bool written, co_await replace_dispensable(store, key, stored, value));
    if (written) co_return true;
  }
}

auto rank_of(const protocol::Consent& consent) { return std::pair(consent.what.next.number, consent.what.round); }

}  // namespace

Task<Result<std::optional<StoredConsent>>> read_consent(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(auto& stored, co_await read_dispensable<StoredConsent>(store, consent_key));
  co_return std::move(stored.value);
}

Task<Result<void>> write_consent(store::ObjectStore& store, StoredConsent next) {
  for (;;) {
    ZEF_CO_TRY_ASSIGN(const auto& stored, co_await read_dispensable<StoredConsent>(store, consent_key));
    if (stored.value) {
      const protocol::Consent& before = stored.value->consent;
      if (rank_of(before) > rank_of(next.consent)) co_return Result<void>{};
      if (before.what == next.consent.what && before.adopted) next.consent.adopted = before.adopted;
    }
    ZEF_CO_TRY_ASSIGN(const bool written, co_await replace_dispensable(store, consent_key, stored, next));
    if (written) co_return Result<void>{};
  }
}

Task<Result<protocol::HealerProgress>> read_progress(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& stored, co_await read_dispensable<protocol::HealerProgress>(store, progress_key));
  co_return stored.value.value_or(protocol::HealerProgress{});
}

Task<Result<bool>> change_progress(store::ObjectStore& store, std::function<void(protocol::HealerProgress&)> change) {
  return change_dispensable(store, progress_key, std::move(change));
}

Task<Result<protocol::Contacts>> read_contacts(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& stored, co_await read_dispensable<protocol::Contacts>(store, contacts_key));
  co_return stored.value.value_or(protocol::Contacts{});
}

Task<Result<void>> change_contacts(store::ObjectStore& store, std::function<void(protocol::Contacts&)> change) {
  ZEF_CO_TRY(co_await change_dispensable(store, contacts_key, std::move(change)));
  co_return Result<void>{};
}

Task<Result<protocol::ValidatorReport>> read_report(store::ObjectStore& store, protocol::Epoch newest, WallTime now) {
  protocol::ValidatorReport report;
  report.epoch = newest;
  ZEF_CO_TRY_SET(report.progress, co_await read_progress(store));
  ZEF_CO_TRY_ASSIGN(auto& ballot, co_await read_ballot(store));
  if (ballot.number.value() != newest.value() + 1) co_return report;
  ZEF_CO_TRY_ASSIGN(auto& stored, co_await read_consent(store));
  if (stored && protocol::is_in_round(ballot, stored->consent.what) &&
      (stored->consent.adopted || to_unix_ms(now) < stored->consent.expires_ms))
    report.consent = std::move(stored->consent);
  report.lock = std::move(ballot.lock);
  co_return report;
}

}  // namespace zef::ledger
