// Validator contacts: each validator's signed statement of where clients reach it (docs/reference/epoch-rules.md, H14).
// The order of fields is part of the wire format. protocol/directory.h has the rules. Pure.
#pragma once

#include <optional>

#include "base/result.h"
#include "protocol/epochs.h"

namespace zef::protocol {

struct ValidatorContact {
  PublicKey validator;
  std::uint64_t issued_ms = 0;  // Unix time; a later contact replaces an earlier one
  std::string address;          // as in network.json
  std::string gateway;          // the URL of its HTTP API; empty if it has none
  friend bool operator==(const ValidatorContact&, const ValidatorContact&) = default;
  static constexpr auto fields = codec::fields<&ValidatorContact::validator, &ValidatorContact::issued_ms,
                                               &ValidatorContact::address, &ValidatorContact::gateway>;
};
template <>
inline constexpr std::string_view signing_domain<ValidatorContact> = "Contact";

struct SignedContact {
  ValidatorContact contact;
  BatchSignature signature;  // by `contact.validator`, over `contact`
  friend bool operator==(const SignedContact&, const SignedContact&) = default;
  static constexpr auto fields = codec::fields<&SignedContact::contact, &SignedContact::signature>;
};

// At most one for each member of the newest and of the previous committee.
using Contacts = codec::Bounded<SignedContact, 0, 2 * committee_size_max>;

// Has the validator keep those of `shown` that are newer than its own. The response is KnownContacts.
struct QueryContacts {
  Contacts shown;  // empty in a client's query
  static constexpr auto fields = codec::fields<&QueryContacts::shown>;
};
struct KnownContacts {
  Contacts contacts;
  static constexpr auto fields = codec::fields<&KnownContacts::contacts>;
};

struct CommitteeDirectory {
  NetworkId network;
  std::vector<Adoption> adoptions;  // of the epochs from 1 on
  Contacts contacts;
  friend bool operator==(const CommitteeDirectory&, const CommitteeDirectory&) = default;
  static constexpr auto fields =
      codec::fields<&CommitteeDirectory::network, &CommitteeDirectory::adoptions, &CommitteeDirectory::contacts>;
};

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
