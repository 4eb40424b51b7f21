// A published claim is stored as its subject, then its kind (u8) and `since` (u64, big-endian; its top bit is
// `overtaken`). Subjects:
//
//   credit = source, 0, recipient's shard, sender, request number (descending), recipient, amount
//   other  = source, kind, shard of the parent, account, BCS of origin and owner, BCS of the amount of fees
#include "audit/claims.h"

namespace zef::audit {

using namespace protocol;

namespace {

constexpr std::uint8_t overtaken_bit = 0x80;
using Suffix = std::array<std::uint8_t, 1 + sizeof(std::uint64_t)>;

Suffix suffix_of(AccountClaim::Kind kind, std::uint64_t since) {
  Suffix suffix{static_cast<std::uint8_t>(kind)};
  since = std::byteswap(since);
  std::memcpy(&suffix[1], &since, sizeof since);
  return suffix;
}

std::string_view subject_of(ByteView record) {
  return as_text(record.first(record.size() - std::min(record.size(), sizeof(Suffix))));
}

AccountClaim::Kind kind_of(ByteView record) {
  return static_cast<AccountClaim::Kind>(record[record.size() - sizeof(Suffix)]);
}

AccountClaim decode_claim(ByteView record) {
  KeyReader reader(record);
  AccountClaim claim{.kind = kind_of(record), .source = reader.number()};
  const bool is_credit = reader.number() == 0;
  reader.shard();
  if (is_credit) {
    claim.sender = reader.uid();
    claim.number = ~reader.number();
    claim.account = reader.uid();
    claim.amount = reader.number();
  } else {
    claim.account = reader.uid();
    claim.sender = claim.account.parent().value_or(Uid());
    claim.number = claim.account.parts().back();
    claim.origin = codec::read<std::optional<Hash>>(reader);
    claim.owner = codec::read<std::optional<PublicKey>>(reader);
    if (claim.kind == AccountClaim::Kind::fees) claim.amount = codec::read<Balance>(reader);
  }
  reader.raw(1);
  claim.overtaken = (reader.rest().front() & overtaken_bit) != 0;
  claim.since = std::byteswap(reader.fixed<std::uint64_t>() & ~std::uint64_t{overtaken_bit});
  return claim;
}

bool overtakes(const AccountClaim& received, const AccountClaim& sent) {
  return received.source == sent.source && received.sender == sent.sender && received.number > sent.number &&
         shard_of(received.account) == shard_of(sent.account);
}

}  // namespace

void Claims::add_credit(AccountClaim::Kind kind, SourceId source, std::uint64_t since, const AccountKey& recipient,
                        const ReceivedCredit& credit) {
  added_.add(source, 0U, recipient.shard.value(), credit.sender, ~credit.sequence_number.value(), recipient.account,
             credit.amount.value(), suffix_of(kind, since));
}

void Claims::add(const AccountClaim& claim) {
  Bytes details = codec::encode(std::pair(claim.origin, claim.owner));
  if (claim.kind == AccountClaim::Kind::fees) codec::encode_into(details, claim.amount);
  added_.add(claim.source, static_cast<std::uint64_t>(claim.kind),
             shard_of(claim.account.parent().value_or(Uid())).value(), claim.account, details,
             suffix_of(claim.kind, claim.since));
}

Task<Result<void>> Claims::review(ProgressMeter& pace, std::set<SourceId> dormant, Keep keep) {
  Sorter sorted = std::exchange(added_, Sorter());
  for (auto row = unanswered_.first(); row;) {
    const SourceId source = KeyReader(row->key).number();
    const Bytes end = key_of(source + 1);
    if (!dormant.contains(source)) {
      for (; row && row->key < end; row = unanswered_.above(row->key)) sorted.add(row->key);
      unanswered_.erase(key_of(source), end);
    }
    row = unanswered_.above(end);
  }
  Bytes first;  // of one subject: the cause of a credit, or else the oldest claim
  Bytes last_received;
  for (ByteView next = sorted.next(); !next.empty();) {
    first.assign(next.begin(), next.end());
    std::uint64_t received = 0;
    for (; subject_of(next) == subject_of(first); next = sorted.next()) {
      if (pace.due()) co_await pace.report("matching claims", sorted.bytes_returned(), sorted.bytes_added());
      if (kind_of(next) != AccountClaim::Kind::received) continue;
      ++received;
      last_received.assign(next.begin(), next.end());
    }
    if (kind_of(first) == AccountClaim::Kind::sent && received == 1) continue;
    AccountClaim claim = decode_claim(received > 1 ? last_received : first);
    claim.repeated = received > 1;
    claim.overtaken |= claim.kind == AccountClaim::Kind::sent && !last_received.empty() &&
                       overtakes(decode_claim(last_received), claim);
    if (claim.overtaken) first[first.size() - sizeof claim.since] |= overtaken_bit;
    if (co_await keep(claim)) unanswered_.put(first);
  }
  co_return sorted.status();
}

}  // namespace zef::audit
