#include "wallet/keys.h"

#include <fmt/core.h>

#include <algorithm>
#include <deque>

#include "wallet/file/phrase_keys.h"
#include "wallet/file/wallet_file.h"

namespace zef::wallet {
namespace {

// The keys of a phrase that a rekey has replaced. Other copies of the wallet, or a thief, may still derive further ones.
struct RetiredKeys {
  RetiredKeys(const crypto::RecoveryPhrase& phrase, KeyNumber first) : keys(phrase), search(keys, first) {}
  PhraseKeys keys;
  KeySearch search;
  std::optional<KeySearch> earlier;  // the keys before those of `search`
};

}  // namespace

// Each part is made when it is first needed.
struct Keys::Derived {
  std::optional<PhraseKeys> phrase_keys;
  std::optional<KeySearch> search;
  std::optional<std::deque<RetiredKeys>> retired;
};

Keys::Keys(WalletFile& file) : file_(file), derived_(std::make_unique<Derived>()) {}
Keys::~Keys() = default;

Result<void> Keys::unlock(const crypto::SecretBytes& passphrase) {
  ZEF_TRY_ASSIGN(const auto& sealed, file_.data_key());
  ZEF_TRY_SET(vault_, KeyVault::open(sealed, passphrase));
  forget_phrase();
  return {};
}

void Keys::forget_phrase() {
  derived_->retired.reset();
  derived_->search.reset();
  derived_->phrase_keys.reset();
}

Result<std::optional<crypto::SigningKey>> Keys::find_key(const PublicKey& public_key) {
  if (!vault_) return std::nullopt;
  ZEF_TRY_ASSIGN(const bool known, recognise(public_key));
  if (!known) return std::nullopt;
  ZEF_TRY_ASSIGN(const auto& sealed, file_.key(public_key));
  ZEF_TRY_ASSIGN(auto& key, vault_->unseal(public_key, *sealed));
  return std::move(key);
}

Result<std::optional<crypto::RecoveryPhrase>> Keys::phrase() {
  if (!vault_) return fail(ErrorKind::refused, still_locked);
  ZEF_TRY_ASSIGN(const auto& sealed, file_.phrase());
  if (!sealed) return std::nullopt;
  return vault_->unseal_phrase(*sealed);
}

Result<const PhraseKeys*> Keys::keys_of_phrase() {
  if (!derived_->phrase_keys) {
    ZEF_TRY_ASSIGN(const auto& words, phrase());
    if (!words) return nullptr;
    derived_->phrase_keys.emplace(*words);
  }
  return &*derived_->phrase_keys;
}

Result<crypto::SigningKey> Keys::new_key() {
  ZEF_TRY_ASSIGN(const auto& keys, keys_of_phrase());
  if (!keys) {
    crypto::SigningKey key = crypto::SigningKey::generate();
    ZEF_TRY(file_.put_key(key.public_key(), vault_->seal(key)));
    return key;
  }
  ZEF_TRY_ASSIGN(const auto& number, file_.next_phrase_key());
  crypto::SigningKey key = keys->key(number);
  ZEF_TRY(file_.put_phrase_keys({{number, key.public_key(), vault_->seal(key)}}));
  return key;
}

Result<void> Keys::import_key(const crypto::SigningKey& key) {
  if (!vault_) return fail(ErrorKind::refused, still_locked);
  ZEF_TRY_ASSIGN(const auto& here, file_.key(key.public_key()));
  if (here) return {};
  return file_.put_key(key.public_key(), vault_->seal(key));
}

Result<void> Keys::look_ahead() {
  if (!vault_) return fail(ErrorKind::refused, still_locked);
  constexpr std::uint64_t retired_searched_max = 8;
  if (!derived_->retired) {
    ZEF_TRY_ASSIGN(const auto& phrases, file_.retired_phrases(retired_searched_max));
    std::deque<RetiredKeys> all;
    for (const RetiredPhrase& one : phrases) {
      ZEF_TRY_ASSIGN(const auto& words, vault_->unseal_phrase(one.sealed));
      all.emplace_back(words, one.keys);
    }
    derived_->retired = std::move(all);  // the elements keep their addresses
  }
  ZEF_TRY_ASSIGN(const auto& keys, keys_of_phrase());
  if (!keys) return {};
  ZEF_TRY_ASSIGN(const auto& next, file_.next_phrase_key());
  if (!derived_->search || next >= derived_->search->end()) derived_->search.emplace(*keys, next);
  if (next > derived_->search->used()) static_cast<void>(derived_->search->find(keys->key(next - 1).public_key()));
  return {};
}

Result<bool> Keys::recognise(const PublicKey& public_key) {
  ZEF_TRY_ASSIGN(const auto& here, file_.key(public_key));
  if (here || !vault_) return here.has_value();
  ZEF_TRY(look_ahead());
  for (RetiredKeys& old : *derived_->retired)
    if (const auto number = old.search.find(public_key)) {
      ZEF_TRY(file_.put_retired_key(public_key, vault_->seal(old.keys.key(*number))));
      return true;
    }
  const auto number = derived_->search ? derived_->search->find(public_key) : std::nullopt;
  if (!number) return false;
  ZEF_TRY_ASSIGN(const auto& next, file_.next_phrase_key());
  std::vector<PhraseKey> made;  // by another copy of this wallet, in this order
  for (KeyNumber each = next; each <= *number; ++each) {
    const crypto::SigningKey key = derived_->phrase_keys->key(each);
    made.push_back({each, key.public_key(), vault_->seal(key)});
  }
  ZEF_TRY(file_.put_phrase_keys(made));
  return true;
}

Result<void> Keys::check_phrase() {
  ZEF_TRY_ASSIGN(const auto& taken, file_.taken_from_phrase());
  for (const Uid& account : taken) {
    ZEF_TRY_ASSIGN(const auto& stored, file_.account(account));
    ZEF_TRY_ASSIGN(const bool is_ours, recognise(stored.value().chain.owner));
    if (!is_ours)
      return fail(ErrorKind::refused,
                  fmt::format("another wallet has given account {0} to a key that this wallet lacks, or to a group "
                              "that it has not accepted, so this wallet's "
                              "recovery phrase may be replaced or stolen, and must receive no more money. If you did "
                              "that on another device, as with 'zef wallet rekey', restore this one from that device's "
                              "phrase or backup. If you shared the account, run 'zef wallet adopt {0}'. Otherwise run "
                              "'zef wallet rekey' at once",
                              account.text()));
  }
  return {};
}

Result<PublicKey> Keys::make_key() {
  ZEF_TRY(check_phrase());
  return unused_key();
}

Result<PublicKey> Keys::unused_key() {
  ZEF_TRY_ASSIGN(const auto& keys, keys_of_phrase());
  ZEF_TRY_ASSIGN(const KeyNumber used, file_.used_phrase_keys());
  ZEF_TRY_ASSIGN(const KeyNumber next, file_.next_phrase_key());
  if (next - used < routine_keys_ahead) {
    ZEF_TRY_ASSIGN(const auto& key, new_key());
    return key.public_key();
  }
  ZEF_CHECK(keys != nullptr);
  ZEF_TRY_ASSIGN(const std::uint64_t repeated, file_.read_number(setting::repeated_keys));
  ZEF_TRY(file_.put_setting(setting::repeated_keys, std::to_string(repeated + 1)));
  return keys->key(used + static_cast<KeyNumber>(repeated % routine_keys_ahead)).public_key();
}

Result<PublicKey> Keys::receiving_key() {
  ZEF_TRY_ASSIGN(const auto& kept, file_.read_setting(setting::receiving_key));
  const auto bytes = kept ? from_hex(*kept) : std::nullopt;
  if (const auto key = bytes ? PublicKey::from(*bytes) : std::nullopt) return *key;
  ZEF_TRY_ASSIGN(const auto& key, unused_key());
  ZEF_TRY(file_.put_setting(setting::receiving_key, key.hex()));
  return key;
}

Result<void> Keys::set_phrase(const crypto::RecoveryPhrase& phrase) {
  if (!vault_) return fail(ErrorKind::refused, still_locked);
  ZEF_TRY_ASSIGN(const auto& old, file_.phrase());
  if (old)
    return fail(ErrorKind::refused,
                "the wallet already has a recovery phrase, from which its keys are derived; to move all accounts to a "
                "new phrase, run 'zef wallet rekey'");
  ZEF_TRY(file_.put_phrase(vault_->seal(phrase)));
  forget_phrase();
  return {};
}

// The data key changes too: the old passphrase and an old copy of the file would otherwise decrypt all future keys.
Result<void> Keys::change_passphrase(const crypto::SecretBytes* passphrase, crypto::SealParameters parameters) {
  if (!vault_) return fail(ErrorKind::refused, still_locked);
  ZEF_TRY_ASSIGN(auto& fresh, passphrase != nullptr ? KeyVault::create(*passphrase, parameters)
                                                    : KeyVault::create_without_passphrase());
  ZEF_TRY(file_.reencrypt(*vault_, fresh));
  vault_ = std::move(fresh.vault);
  auto erased = file_.erase_old_secrets();
  if (!erased)
    erased.error().message =
        "the passphrase was changed, but the old one still decrypts remnants in the file, which the "
        "next wallet command erases: " +
        erased.error().message;
  return erased;
}

Result<std::uint64_t> Keys::unsaved_keys() { return file_.count_unsaved_keys(); }

Result<bool> Keys::has_key(const PublicKey& key) {
  ZEF_TRY_ASSIGN(const auto& sealed, file_.key(key));
  return sealed.has_value();
}

Result<void> Keys::begin_rekey(const crypto::RecoveryPhrase& phrase) {
  if (!vault_) return fail(ErrorKind::refused, still_locked);
  ZEF_TRY(file_.replace_phrase(vault_->seal(phrase)));
  forget_phrase();
  return {};
}

Result<bool> Keys::is_rekeying() {
  ZEF_TRY_ASSIGN(const auto& value, file_.read_setting(setting::rekeying));
  return value.has_value();
}

Result<bool> Keys::recognise_group(const Group& group) {
  bool member = false;
  for (const PublicKey& key : group.keys) {
    ZEF_TRY_ASSIGN(const bool mine, recognise(key));
    member |= mine;
  }
  if (member) ZEF_TRY(file_.put_group(group));
  return member;
}

Result<bool> Keys::acts_for(const PublicKey& owner) {
  ZEF_TRY_ASSIGN(const bool mine, recognise(owner));
  if (mine) return true;
  ZEF_TRY_ASSIGN(const auto& stored, file_.group(owner));
  return stored.has_value();
}

Result<std::optional<Membership>> Keys::membership_of(const PublicKey& owner) {
  ZEF_TRY_ASSIGN(const auto& stored, file_.group(owner));
  if (!stored || !vault_) return std::nullopt;
  Membership membership{stored->group, {}};
  for (const std::uint8_t member : stored->members) {
    ZEF_TRY_ASSIGN(auto& key, find_key(stored->group.keys[member]));
    membership.keys.push_back(std::move(key.value()));
  }
  return membership;
}

Result<std::vector<const PhraseKeys*>> Keys::all_phrases() {
  ZEF_TRY(look_ahead());
  std::vector<const PhraseKeys*> phrases;
  if (derived_->phrase_keys) phrases.push_back(&*derived_->phrase_keys);
  for (const RetiredKeys& old : *derived_->retired) phrases.push_back(&old.keys);
  return phrases;
}

Result<std::vector<PublicKey>> Keys::next_keys(KeyNumber ahead) {
  ZEF_TRY(look_ahead());
  std::vector<PublicKey> keys = derived_->search ? derived_->search->nearest_keys(ahead) : std::vector<PublicKey>();
  for (const RetiredKeys& old : *derived_->retired)
    std::ranges::copy(old.search.nearest_keys(ahead), std::back_inserter(keys));
  return keys;
}

Result<bool> Keys::is_retired(const PublicKey& key) {
  ZEF_TRY(look_ahead());
  return std::ranges::any_of(*derived_->retired, [&](RetiredKeys& old) {
    if (!old.earlier) old.earlier.emplace(old.keys, 0, old.search.used());
    return old.earlier->find(key) || old.search.find(key);
  });
}

}  // namespace zef::wallet
