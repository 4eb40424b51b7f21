#include "protocol/directory.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "protocol/verification.h"

namespace zef::protocol {
namespace {

// Every client decodes and encodes such text to the same bytes, so an honest directory never looks forged.
bool is_plain_url(std::string_view text) {
  return text.size() <= contact_url_bytes_max && std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

bool is_newer_than_known(const Contacts& known, const ValidatorContact& contact) {
  const ValidatorContact* before = find_contact(known, contact.validator);
  return before == nullptr || before->issued_ms < contact.issued_ms;
}

}  // namespace

bool is_listed(const Network& network, const PublicKey& key) {
  const Network& newest = network.newest();
  return newest.committee.is_member(key) ||
         (newest.epoch > first_epoch && newest.in(Epoch(newest.epoch.value() - 1)).committee.is_member(key));
}

const ValidatorContact* find_contact(const Contacts& contacts, const PublicKey& key) {
  for (const SignedContact& one : contacts)
    if (one.contact.validator == key) return &one.contact;
  return nullptr;
}

// One contact per key is examined, so that a query costs at most one verification in vain.
RuleResult<Contacts> newer_contacts(const Network& network, const Contacts& known, const Contacts& shown) {
  Contacts newer;
  crypto::RootCache roots(1);
  for (const SignedContact& one : shown) {
    const ValidatorContact& contact = one.contact;
    if (!is_listed(network, contact.validator) || !is_newer_than_known(known, contact) ||
        find_contact(newer, contact.validator) != nullptr)
      continue;
    if (!is_plain_url(contact.address) || !is_plain_url(contact.gateway) ||
        !verify_signed(network, roots, contact.validator, contact, one.signature))
      return refuse(InvalidSignature{});
    newer.push_back(one);
  }
  return newer;
}

void merge_contacts(const Network& network, Contacts& known, const Contacts& verified) {
  std::erase_if(known, [&](const SignedContact& it) { return !is_listed(network, it.contact.validator); });
  for (const SignedContact& one : verified) {
    if (!is_listed(network, one.contact.validator) || !is_newer_than_known(known, one.contact)) continue;
    std::erase_if(known, [&](const SignedContact& it) { return it.contact.validator == one.contact.validator; });
    known.push_back(one);
  }
  std::ranges::sort(known, {}, [](const SignedContact& it) { return it.contact.validator; });
  ZEF_CHECK(known.size() <= Contacts::max_size_allowed);
}

std::expected<void, std::string> learn_directory(const Network& network, Contacts& known,
                                                 const CommitteeDirectory& shown) {
  if (shown.network != network.id) return std::unexpected("belongs to network " + shown.network.hex());
  for (const Adoption& adoption : shown.adoptions)
    if (!learn(network, adoption))
      return std::unexpected(
          fmt::format("has an epoch {} that the committee has not adopted", adoption.what.next.number.value()));
  const auto newer = newer_contacts(network, known, shown.contacts);
  if (!newer) return std::unexpected("has a contact that its validator has not signed");
  merge_contacts(network, known, *newer);
  return {};
}

Result<PinnedId> PinnedId::parse(std::string_view text) {
  const std::string plain = lower(trimmed(text));
  const std::size_t colon = plain.find(':');
  const auto network = NetworkId::parse_hex(plain.substr(0, colon));
  const auto epoch = colon == std::string::npos ? std::nullopt : Hash::parse_hex(plain.substr(colon + 1));
  if (network && (epoch || colon == std::string::npos)) return PinnedId{*network, epoch};
  return fail(ErrorKind::invalid_input,
              "a network's ID has 64 hexadecimal digits, which a colon and 64 more may follow; copy all of it");
}

PinnedId PinnedId::of_newest(const Network& network) {
  const Network& newest = network.newest();
  return {network.id, newest.epoch == first_epoch ? std::nullopt : std::optional(previous_for_next(newest))};
}

std::string PinnedId::text() const { return epoch ? network.hex() + ":" + epoch->hex() : network.hex(); }

bool PinnedId::is_reached_by(const Network& known) const {
  const auto is_pinned = [this](const Adoption& it) { return hash_of(it.what.next) == epoch; };
  return known.id == network && (!epoch || std::ranges::any_of(known.epochs->decisions(), is_pinned));
}

}  // namespace zef::protocol
