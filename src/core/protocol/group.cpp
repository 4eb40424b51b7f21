#include "protocol/group.h"

#include <fmt/format.h>

#include <algorithm>
#include <bitset>

#include "base/mutant.h"
#include "base/result.h"
#include "crypto/batch_signer.h"
#include "crypto/verify.h"
#include "protocol/verification.h"

namespace zef::protocol {
namespace {

constexpr std::string_view description_marker = "zefgroup";
constexpr std::size_t description_piece_size = decltype(Payment::memo)::max_size_allowed;
constexpr std::size_t description_size_max = description_marker.size() + 3 + (group_size_max * PublicKey::size);

std::expected<void, std::string> check_group_counts(std::size_t members, std::size_t threshold) {
  if (members < decltype(Group::keys)::min_size || members > group_size_max)
    return std::unexpected(fmt::format("a group needs 2 to {} members, not {}", group_size_max, members));
  if (threshold == 0 || threshold > members)
    return std::unexpected(
        fmt::format("the threshold must be between 1 and the number of members ({}), not {}", members, threshold));
  return {};
}

// S1, apart from the usability of the keys.
std::expected<void, std::string> check_group_form(const Group& group) {
  ZEF_TRY(check_group_counts(group.keys.size(), group.threshold));
  const auto disorder = std::ranges::adjacent_find(group.keys, std::greater_equal<>());
  if (disorder == group.keys.end() || mutant("group_keys_repeat")) return {};
  if (disorder[0] == disorder[1])
    return std::unexpected(fmt::format("key {} is listed twice: each member needs a different key", disorder->hex()));
  return std::unexpected("the group's keys are not in ascending order");
}

Signature sign_single_leaf(const NetworkId& network, const crypto::SigningKey& key, const Hash& leaf) {
  return key.sign(crypto::root_message(batch_root_prefix(network), leaf));
}

bool verify_single_leaf(const NetworkId& network, crypto::RootCache& cache, const PublicKey& key, const Hash& leaf,
                        const Signature& signature) {
  return verify_leaf(network, cache, key, leaf, BatchSignature{.signature = signature});
}

Hash approval_leaf(const NetworkId& network, const PublicKey& group, const Hash& approved) {
  return signing_leaf(network, GroupApproval{group, approved});
}

// Gives the order the approvals of the first `threshold` members.
std::expected<RequestOrder, std::string> with_approvals(const NetworkId& network, RequestOrder order,
                                                        const Hash& approved, Group group,
                                                        std::vector<MemberApproval> approvals) {
  ZEF_TRY(check_group(group));
  ZEF_TRY(check_approvals(network, group, approved, approvals));
  if (approvals.size() < group.threshold)
    return std::unexpected(
        fmt::format("the order has {} of the {} approvals that it needs", approvals.size(), group.threshold));
  std::ranges::sort(approvals, {}, &MemberApproval::member);
  order.owner = group_key(group);
  order.approved.emplace().approvals.assign(approvals.begin(), approvals.begin() + group.threshold);
  order.approved->group = std::move(group);
  return order;
}

// The group whose description starts with the first of these payments.
std::optional<Group> read_description(std::span<const Payment> payments) {
  if (!as_text(payments.front().memo).starts_with(description_marker)) return std::nullopt;
  Bytes bytes;
  for (std::size_t i = 0; i < payments.size() && bytes.size() < description_size_max; ++i)
    append(bytes, payments[i].memo);
  codec::Reader reader(ByteView(bytes).subspan(description_marker.size()));
  auto group = codec::read<Group>(reader);
  if (reader.error()) return std::nullopt;
  const std::vector<Payment> expected = describe_group(group);
  if (expected.size() > payments.size() || !std::ranges::equal(expected, payments.first(expected.size())))
    return std::nullopt;
  return group;
}

}  // namespace

std::expected<Group, std::string> make_group(std::vector<PublicKey> keys, std::size_t threshold) {
  ZEF_TRY(check_group_counts(keys.size(), threshold));
  std::ranges::sort(keys);
  Group group{.threshold = static_cast<std::uint8_t>(threshold), .keys = {}, .salt = 0};
  group.keys.assign(keys.begin(), keys.end());
  ZEF_TRY(check_group(group));
  for (unsigned salt = 0; salt <= UINT8_MAX; ++salt) {  // about every second hash is a usable key
    group.salt = static_cast<std::uint8_t>(salt);
    if (crypto::is_usable(group_key(group))) return group;
  }
  return std::unexpected("no salt gives this group a usable key: replace one member's key");
}

std::expected<void, std::string> check_group(const Group& group) {
  ZEF_TRY(check_group_form(group));
  // The key is not quoted: a secret that was pasted by mistake is an unusable key half of the time.
  if (!std::ranges::all_of(group.keys, crypto::is_usable))
    return std::unexpected("a member's key is not a usable Ed25519 public key: ask each member for the key again");
  return {};
}

PublicKey group_key(const Group& group) { return {crypto::sha256(signed_message(NetworkId{}, group)).bytes}; }

std::optional<std::uint8_t> member_index(const Group& group, const PublicKey& key) {
  const auto found = std::ranges::find(group.keys, key);
  if (found == group.keys.end()) return std::nullopt;
  return static_cast<std::uint8_t>(found - group.keys.begin());
}

std::optional<MemberApproval> approve(const NetworkId& network, const Group& group, const Hash& approved,
                                      const crypto::SigningKey& key) {
  const auto member = member_index(group, key.public_key());
  if (!member) return std::nullopt;
  return MemberApproval{*member, sign_single_leaf(network, key, approval_leaf(network, group_key(group), approved))};
}

std::expected<void, std::string> check_approvals(const NetworkId& network, const Group& group, const Hash& approved,
                                                 std::span<const MemberApproval> approvals) {
  const Hash leaf = approval_leaf(network, group_key(group), approved);
  crypto::RootCache cache(1);
  std::bitset<UINT8_MAX + 1> seen;
  for (const auto& [member, signature] : approvals) {
    if (member >= group.keys.size())
      return std::unexpected(fmt::format(
          "an approval is by member {}, but the group has only {} members, counted from 0", member, group.keys.size()));
    if (seen[member]) return std::unexpected(fmt::format("the approval of member {} is listed twice", member));
    seen[member] = true;
    if (!verify_single_leaf(network, cache, group.keys[member], leaf, signature))
      return std::unexpected(
          fmt::format("the approval of member {} is not valid for this request, group and network", member));
  }
  return {};
}

std::expected<RequestOrder, std::string> group_order(const NetworkId& network, Request request, Group group,
                                                     std::vector<MemberApproval> approvals, codec::Rare<Proof> start) {
  const Hash approved = hash_of(network, request);
  return with_approvals(network, {std::move(request), {}, zero_signature(), std::move(start)}, approved,
                        std::move(group), std::move(approvals));
}

std::expected<RoundOrder, std::string> group_order(const NetworkId& network, Request request, const Attempt& attempt,
                                                   Group group, std::vector<MemberApproval> approvals,
                                                   codec::Rare<Proof> start) {
  ZEF_TRY_ASSIGN(auto& order, with_approvals(network, {std::move(request), {}, zero_signature(), std::move(start)},
                                             hash_of(network, attempt), std::move(group), std::move(approvals)));
  return RoundOrder{std::move(order), attempt};
}

RuleResult<> check_approvals_form(const PublicKey& owner, const Approvals& approved) {
  const auto& [group, approvals] = approved;
  if (group_key(group) != owner && !mutant("group_key_unchecked")) return refuse(InvalidOwner{});
  if (!check_group_form(group)) return refuse(InvalidOwner{});
  if (approvals.size() != group.threshold && !mutant("too_few_approvals")) return refuse(InvalidSignature{});
  const bool increasing =
      std::ranges::adjacent_find(approvals, std::greater_equal<>(), &MemberApproval::member) == approvals.end();
  if (!increasing && !mutant("repeated_member")) return refuse(InvalidSignature{});
  for (const MemberApproval& approval : approvals)
    if (approval.member >= group.keys.size()) return refuse(InvalidSignature{});
  return {};
}

bool is_authorised(const NetworkId& network, crypto::RootCache& cache, const RequestOrder& order) {
  if (!order.approved)
    return verify_leaf(network, cache, order.owner, signing_leaf(network, order.request), order.signature);
  if (!check_approvals_form(order.owner, *order.approved) || order.signature != zero_signature()) return false;
  const Group& group = order.approved->group;
  const Hash leaf = approval_leaf(network, order.owner, hash_of(network, order.request));
  for (const auto& [member, signature] : order.approved->approvals)
    if (!verify_single_leaf(network, cache, group.keys[member], leaf, signature)) return false;
  return check_group(group).has_value();
}

bool has_approvals(const Standing& standing) {
  return std::ranges::any_of(standing.pending, [](const RequestOrder& order) { return order.approved.has_value(); });
}

std::optional<AskPending> ask_pending(const NetworkId& network, const Group& group, Asking asking,
                                      const crypto::SigningKey& key) {
  const auto member = member_index(group, key.public_key());
  if (!member) return std::nullopt;
  AskPending query = ask_pending(network, std::move(asking), key);
  query.member = *member;
  return query;
}

AskPending ask_pending(const NetworkId& network, Asking asking, const crypto::SigningKey& owner) {
  const Signature signature = sign_single_leaf(network, owner, signing_leaf(network, asking));
  return {std::move(asking), 0, signature};
}

bool is_from_owner(const NetworkId& network, crypto::RootCache& cache, const PublicKey& owner,
                   const AskPending& query) {
  return query.member == 0 &&
         verify_single_leaf(network, cache, owner, signing_leaf(network, query.asking), query.signature);
}

bool is_from_member(const NetworkId& network, crypto::RootCache& cache, const Group& group, const AskPending& query) {
  return query.member < group.keys.size() && verify_single_leaf(network, cache, group.keys[query.member],
                                                                signing_leaf(network, query.asking), query.signature);
}

std::vector<Payment> describe_group(const Group& group) {
  Bytes bytes = to_bytes(description_marker);
  codec::encode_into(bytes, group);
  std::vector<Payment> burns;
  for (ByteView rest = bytes; !rest.empty();) {
    const ByteView piece = rest.first(std::min(rest.size(), description_piece_size));
    burns.emplace_back(Payment{.recipient = Burn{}, .amount = Amount(1), .memo = {}})
        .memo.assign(piece.begin(), piece.end());
    rest = rest.subspan(piece.size());
  }
  return burns;
}

std::vector<Group> described_groups(const Request& request) {
  std::vector<Group> groups;
  const auto* transfer = std::get_if<Transfer>(&request.operation);
  if (transfer == nullptr) return groups;
  for (std::span<const Payment> rest = transfer->payments; !rest.empty(); rest = rest.subspan(1))
    if (auto group = read_description(rest); group && check_group(*group)) groups.push_back(std::move(*group));
  return groups;
}

std::optional<Group> find_group(const Request& request, const PublicKey& owner) {
  for (Group& group : described_groups(request))
    if (group_key(group) == owner) return std::move(group);
  return std::nullopt;
}

}  // namespace zef::protocol
