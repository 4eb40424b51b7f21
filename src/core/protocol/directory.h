// The committee directory: what a client needs beside the genesis to reach today's committee
// (docs/reference/epoch-rules.md, H14). Everything in it is signed, so any server may supply it. Pure; the thread rule
// is that of the network's epochs.
#pragma once

#include "protocol/contacts.h"

namespace zef::protocol {

inline constexpr std::size_t contact_url_bytes_max = 300;
// The limit of a downloaded genesis, which then has about 200,000 accounts, and that of a directory.
inline constexpr std::size_t download_bytes_max = 8U << 20;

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

}  // namespace zef::protocol
