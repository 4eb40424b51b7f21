// The committee directory: what a client needs beside the genesis to reach today's committee
// (docs/reference/epoch-rules.md, H14). Everything in it is signed, so any server may supply it. Pure; the thread rule
// is that of the network's epochs.
#pragma once

#include <optional>

#include "base/result.h"
#include "protocol/contacts.h"
#include "protocol/epochs.h"

namespace zef::protocol {

inline constexpr std::size_t contact_url_bytes_max = 300;
// The limit of a downloaded genesis, which then has about 200,000 accounts, and that of a directory.
inline constexpr std::size_t download_bytes_max = 8U << 20;

struct CommitteeDirectory {
  NetworkId network;
  std::vector<Adoption> adoptions;  // of the epochs from 1 on
  Contacts contacts;
  friend bool operator==(const CommitteeDirectory&, const CommitteeDirectory&) = default;
  static constexpr auto fields =
      codec::fields<&CommitteeDirectory::network, &CommitteeDirectory::adoptions, &CommitteeDirectory::contacts>;
};

// Whether the key is a member of the newest or of the previous committee. Only such keys have contacts.
[[nodiscard]] bool is_listed(const Network& network, const PublicKey& key);
// Null if the key has none.
[[nodiscard]] const ValidatorContact* find_contact(const Contacts& contacts, const PublicKey& key);

// Returns those of `shown` that belong to listed keys, and are newer than the `known` ones. Fails with InvalidSignature
// at the first of them that is malformed or forged.
[[nodiscard]] RuleResult<Contacts> newer_contacts(const Network& network, const Contacts& known, const Contacts& shown);
// Keeps the newest contact of each listed key, in the order of the keys. `verified` must have passed newer_contacts().
void merge_contacts(const Network& network, Contacts& known, const Contacts& verified);

// Verifies a directory, teaches `network` its epochs, and adds its contacts to `known`. The error completes a sentence
// that starts with "the directory". The epochs before a false one stay learnt.
[[nodiscard]] std::expected<void, std::string> learn_directory(const Network& network, Contacts& known,
                                                               const CommitteeDirectory& shown);

// What a user must get from a trusted source, written as NETWORK or NETWORK:EPOCH. Retired keys may have leaked, and can
// then forge later epochs. They cannot forge a chain that has the hash of an epoch after their retirement.
struct PinnedId {
  NetworkId network;
  std::optional<Hash> epoch;

  // Errors: invalid_input.
  [[nodiscard]] static Result<PinnedId> parse(std::string_view text);
  [[nodiscard]] static PinnedId of_newest(const Network& network);
  [[nodiscard]] std::string text() const;
  [[nodiscard]] bool is_reached_by(const Network& known) const;
};

}  // namespace zef::protocol

ZEF_CODEC_DECLARE(zef::protocol::CommitteeDirectory);
