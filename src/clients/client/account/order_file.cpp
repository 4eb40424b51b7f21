#include "client/account/order_file.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "codec/json_parser.h"
#include "crypto/batch_signer.h"
#include "files/files.h"
#include "protocol/request_rules.h"
#include "protocol/signing.h"
#include "protocol/verification.h"

namespace zef::client {
namespace {

constexpr std::string_view order_format = "zef-order-2";
constexpr std::string_view fast_order_format = "zef-order-1";
constexpr std::array<std::string_view, 10> order_keys{"format", "network",   "request", "group", "approvals",
                                                      "start",  "new_group", "owner",   "round", "secret"};

Attempt attempt_of(const DraftOrder& order, const NetworkId& network) {
  return {order.attempt.value().round, hash_of(network, order.request), commitment_to(order.attempt->secret)};
}

// What members approve (S2).
Hash approved_hash(const DraftOrder& order, const NetworkId& network) {
  return order.attempt ? hash_of(network, attempt_of(order, network)) : hash_of(network, order.request);
}

// What a single owner signs.
Hash signed_leaf(const DraftOrder& order, const NetworkId& network) {
  return order.attempt ? signing_leaf(network, attempt_of(order, network)) : signing_leaf(network, order.request);
}

std::unexpected<Error> bad_order(std::string_view why) {
  return fail(ErrorKind::invalid_input,
              fmt::format("not a valid order file ({}); it may be cut or edited, so ask for a new copy", why));
}

// The value of a member that holds BCS in hexadecimal.
template <class T>
Result<T> hex_member(const codec::Json& object, const std::string& key) {
  const auto member = object.find(key);
  if (member == object.end()) return bad_order(fmt::format("'{}' is missing", key));
  const auto bytes = member->is_string() ? from_hex(member->template get_ref<const std::string&>()) : std::nullopt;
  if (!bytes) return bad_order(fmt::format("'{}' is not hexadecimal", key));
  auto value = codec::decode<T>(*bytes);
  if (!value) return bad_order(fmt::format("'{}' cannot be decoded", key));
  return std::move(*value);
}

Result<Group> group_member(const codec::Json& object, const std::string& key) {
  ZEF_TRY_ASSIGN(auto& group, hex_member<Group>(object, key));
  if (const auto valid = check_group(group); !valid) return bad_order(fmt::format("'{}': {}", key, valid.error()));
  return std::move(group);
}

Result<std::vector<MemberApproval>> approvals_member(const codec::Json& object) {
  const auto list = object.find("approvals");
  if (list == object.end() || !list->is_array() || list->size() > group_size_max)
    return bad_order(fmt::format("'approvals' must be a list of at most {}", group_size_max));
  std::vector<MemberApproval> approvals;
  for (const codec::Json& one : *list) {
    const auto member = one.find("member");
    if (one.size() != 2 || member == one.end() || !member->is_number_unsigned() ||
        member->get<std::uint64_t>() >= group_size_max)
      return bad_order("an approval must consist of the number of a member and a signature");
    ZEF_TRY_ASSIGN(const auto& signature, hex_member<Signature>(one, "signature"));
    approvals.push_back({member->get<std::uint8_t>(), signature});
  }
  return approvals;
}

Result<DraftRound> attempt_member(const codec::Json& object) {
  const auto round = object.find("round");
  if (round == object.end() || !round->is_number_unsigned() || round->get<std::uint64_t>() > UINT32_MAX)
    return bad_order("'round' must be a number below 2^32");
  ZEF_TRY_ASSIGN(const auto& secret, hex_member<Secret>(object, "secret"));
  return DraftRound{Round(round->get<std::uint32_t>()), secret};
}

Result<void> read_signers(const codec::Json& object, DraftOrder& order, const NetworkId& network) {
  if (!object.contains("owner")) {
    ZEF_TRY_SET(order.group, group_member(object, "group"));
    ZEF_TRY_ASSIGN(const auto& approvals, approvals_member(object));
    if (const auto valid = check_approvals(network, order.group, approved_hash(order, network), approvals); !valid)
      return bad_order(valid.error());
    order.add(approvals);
    return {};
  }
  if (object.contains("group") || object.contains("start")) return bad_order("'owner' excludes 'group' and 'start'");
  ZEF_TRY_ASSIGN(const auto& owner, hex_member<PublicKey>(object, "owner"));
  order.group = sole_owner(owner);
  ZEF_TRY_SET(order.approvals, approvals_member(object));
  if (!order.approvals.empty() && !signed_order(order, network)) return bad_order("the owner's signature is invalid");
  return {};
}

Result<void> read_attachments(const codec::Json& object, DraftOrder& order) {
  if (std::holds_alternative<LockInto>(order.request.operation)) {
    ZEF_TRY_SET(order.start, hex_member<Proof>(object, "start"));
  } else if (object.contains("start")) {
    return bad_order("'start' belongs to a lock only");
  }
  if (!object.contains("new_group")) return {};
  ZEF_TRY_ASSIGN(auto& group, group_member(object, "new_group"));
  const PublicKey* owner = new_owner_of(order.request.operation);
  if (owner == nullptr || *owner != group_key(group)) return bad_order("the request gives no account to 'new_group'");
  order.new_group = std::move(group);
  return {};
}

}  // namespace

bool DraftOrder::is_approved_by(std::uint8_t member) const {
  return std::ranges::find(approvals, member, &MemberApproval::member) != approvals.end();
}

void DraftOrder::add(std::span<const MemberApproval> more) {
  for (const MemberApproval& one : more)
    if (!is_approved_by(one.member)) approvals.push_back(one);
  std::ranges::sort(approvals, {}, &MemberApproval::member);
}

bool DraftOrder::merge(const DraftOrder& other) {
  if (other.request != request || other.group != group || other.attempt != attempt) return false;
  add(other.approvals);
  if (!new_group) new_group = other.new_group;
  return true;
}

DraftRound draft_round(WallTime now, Rng& rng) {
  DraftRound draft{Round(static_cast<std::uint32_t>(now.time_since_epoch() / std::chrono::seconds(1))), {}};
  rng.fill(draft.secret.bytes);
  return draft;
}

Group sole_owner(const PublicKey& key) { return {.threshold = 1, .keys = {key}, .salt = 0}; }

MemberApproval approval_of(const DraftOrder& order, const crypto::SigningKey& key, const NetworkId& network) {
  ZEF_CHECK(order.attempt.has_value());  // two approved fast orders could block the account
  if (order.is_shared()) return approve(network, order.group, approved_hash(order, network), key).value();
  const std::array<Hash, 1> leaves{signed_leaf(order, network)};
  return {0, crypto::sign_batch(key, leaves, batch_root_prefix(network)).front().signature};
}

Outcome<ApprovedOrder> signed_order(const DraftOrder& order, const NetworkId& network) {
  RequestOrder complete{order.request, order.owner(), {}, {}};
  if (order.is_shared() && order.attempt) {
    auto approved =
        group_order(network, order.request, attempt_of(order, network), order.group, order.approvals, order.start);
    if (!approved) return failed(FailureKind::invalid, approved.error());
    complete = std::move(approved->order);
  } else if (order.is_shared()) {
    auto approved = group_order(network, order.request, order.group, order.approvals, order.start);
    if (!approved) return failed(FailureKind::invalid, approved.error());
    complete = std::move(*approved);
  } else {
    const bool is_signed = order.approvals.size() == 1 && order.is_approved_by(0);
    if (is_signed) complete.signature.signature = order.approvals.front().signature;
    crypto::RootCache roots(1);
    if (!is_signed || !verify_leaf(network, roots, complete.owner, signed_leaf(order, network), complete.signature))
      return failed(FailureKind::invalid, "the order lacks the owner's signature");
  }
  if (!order.attempt) return SavedOrder(std::move(complete));
  return ApprovedAttempt{{std::move(complete), attempt_of(order, network)}, order.attempt->secret};
}

const PublicKey* new_owner_of(const Operation& operation) {
  if (const auto* open = std::get_if<OpenAccount>(&operation)) return &open->new_owner;
  const auto* change = std::get_if<ChangeOwner>(&operation);
  return change != nullptr ? &change->new_owner : nullptr;
}

Result<DraftOrder> parse_order_file(std::string_view text, const NetworkId& network) {
  if (text.size() > order_file_bytes_max) return bad_order("it exceeds 64 KiB");
  const auto json = codec::parse_json(text, codec::RepeatedNames::refuse);
  if (!json) return bad_order(json.error());
  const auto format = json->find("format");
  const bool is_fast = format != json->end() && *format == std::string(fast_order_format);
  if (!is_fast && (format == json->end() || *format != std::string(order_format)))
    return fail(ErrorKind::invalid_input,
                fmt::format("not an order file of format {}; check the path, or upgrade zef", order_format));
  for (const auto& [key, value] : json->items())
    if (std::ranges::find(order_keys, key) == order_keys.end() || (is_fast && (key == "round" || key == "secret")))
      return bad_order("it has an unknown key");
  ZEF_TRY_ASSIGN(const auto& named, hex_member<NetworkId>(*json, "network"));
  if (named != network)
    return fail(ErrorKind::refused,
                fmt::format("the order belongs to another network, {}, not to {}; use a wallet of that network",
                            named.hex(), network.hex()));
  ZEF_TRY_ASSIGN(auto& request, hex_member<Request>(*json, "request"));
  if (const auto shape = check_shape(request); !shape) return bad_order(describe(shape.error()));
  DraftOrder order{std::move(request), {}};
  if (!is_fast) ZEF_TRY_SET(order.attempt, attempt_member(*json));
  ZEF_TRY(read_signers(*json, order, network));
  ZEF_TRY(read_attachments(*json, order));
  return order;
}

std::string order_file_text(const DraftOrder& order, const NetworkId& network) {
  codec::Json approvals = codec::Json::array();
  for (const MemberApproval& one : order.approvals)
    approvals.push_back({{"member", one.member}, {"signature", one.signature.hex()}});
  codec::Json json = {{"format", order.attempt ? order_format : fast_order_format},
                      {"network", network.hex()},
                      {"request", to_hex(codec::encode(order.request))},
                      {order.is_shared() ? "group" : "owner",
                       order.is_shared() ? to_hex(codec::encode(order.group)) : order.owner().hex()},
                      {"approvals", std::move(approvals)}};
  if (order.attempt) json.update({{"round", order.attempt->round.value()}, {"secret", order.attempt->secret.hex()}});
  if (order.start) json["start"] = to_hex(codec::encode(*order.start));
  if (order.new_group) json["new_group"] = to_hex(codec::encode(*order.new_group));
  return json.dump(1) + "\n";
}

Result<DraftOrder> read_order_file(const std::filesystem::path& path, const NetworkId& network) {
  ZEF_TRY_ASSIGN(const auto& text, files::read_file(path, order_file_bytes_max));
  auto order = parse_order_file(as_text(text), network);
  if (!order) order.error().message.insert(0, path.string() + ": ");
  return order;
}

Result<void> write_order_file(const std::filesystem::path& path, DraftOrder& order, const NetworkId& network) {
  if (auto before = read_order_file(path, network); before && !order.merge(*before)) {
    const auto has_approved = [&](const MemberApproval& one) { return before->is_approved_by(one.member); };
    // A later round than the new one comes from a clock that was ahead.
    if (before->attempt && order.attempt && before->attempt->round <= order.attempt->round &&
        before->request == order.request && before->group == order.group &&
        std::ranges::all_of(order.approvals, has_approved))
      order = std::move(*before);
  }
  const std::string text = order_file_text(order, network);
  if (text.size() > order_file_bytes_max)
    return fail(ErrorKind::invalid_input,
                fmt::format("the order for {} exceeds the 64 KiB that an order file may have", path.string()));
  return files::write_file(path, as_bytes(text));
}

}  // namespace zef::client
