// Checks the wire types in docs/reference/protocol.md, and the listings in test_vectors.txt, against the program.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>
#include <sstream>

#include "codec/json.h"
#include "protocol/address.h"
#include "protocol/effects.h"
#include "protocol/group.h"
#include "protocol/testing/fixture.h"
#include "protocol/testing/source_files.h"

namespace zef::protocol {
namespace {

// ---- the page and its test vectors

// A listing starts with the line "[name]" and ends at an empty line.
std::map<std::string, std::string> listings_of(const std::string& vectors) {
  std::map<std::string, std::string> listings;
  std::istringstream lines(vectors);
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with('[')) continue;
    std::string& listing = listings[line.substr(1, line.size() - 2)];
    while (std::getline(lines, line) && !line.empty()) listing += line + "\n";
  }
  return listings;
}

struct PageTest : ::testing::Test {
  const std::string page = testing::read_source("docs/reference/protocol.md");
  const std::map<std::string, std::string> listings =
      listings_of(testing::read_source("src/core/protocol/test_vectors.txt"));

  // Each line is hexadecimal, or <name> for the bytes of another listing; two spaces begin a remark.
  [[nodiscard]] Bytes bytes_of(const std::string& name) const {
    Bytes bytes;
    const auto found = listings.find(name);
    if (found == listings.end()) ADD_FAILURE() << "test_vectors.txt has no listing " << name;
    std::istringstream lines(found == listings.end() ? "" : found->second);
    for (std::string line; std::getline(lines, line);) {
      const std::string what = line.substr(0, line.find(' '));
      const auto hex = from_hex(what);
      if (!what.starts_with('<')) EXPECT_TRUE(hex.has_value()) << name << ": " << line;
      append(bytes, hex ? *hex : bytes_of(what.substr(1, what.size() - 2)));
    }
    return bytes;
  }
  void expect_listing(const std::string& name, ByteView made) const {
    EXPECT_EQ(to_hex(bytes_of(name)), to_hex(made)) << "listing " << name;
  }
};

// ---- types as the page writes them

template <class Tag, class Rep, Rep Max>
std::string tag_of(const Strong<Tag, Rep, Max>& /*number*/) {
  return std::string(codec::type_name<Tag>);
}
template <class Tag, std::size_t N>
std::string tag_of(const FixedBytes<Tag, N>& /*bytes*/) {
  return std::string(codec::type_name<Tag>);
}
std::string without_tag(std::string name) { return name.substr(0, name.size() - std::string_view("Tag").size()); }

template <class T>
std::string written() {
  using namespace codec::detail;
  if constexpr (std::same_as<T, bool>) {
    return "bool";
  } else if constexpr (std::unsigned_integral<T>) {
    return fmt::format("u{}", sizeof(T) * 8);
  } else if constexpr (std::same_as<T, Balance>) {
    return "Balance";
  } else if constexpr (std::same_as<T, std::string>) {
    return "text";
  } else if constexpr (StrongNumber<T>) {
    return without_tag(tag_of(T{}));
  } else if constexpr (is_fixed_bytes<T>) {
    const bool named = T::size > 16 && !std::same_as<T, decltype(Genesis::nonce)>;
    return named ? without_tag(tag_of(T{})) : fmt::format("{} bytes", T::size);
  } else if constexpr (is_vector<T>) {
    using Element = typename T::value_type;
    if constexpr (std::same_as<Element, std::uint8_t>)
      return fmt::format("bytes (at most {})", T::max_size_allowed);
    else if constexpr (is_bounded<T>)
      return fmt::format("[{}; {} to {}]", written<Element>(), T::min_size, T::max_size_allowed);
    else
      return fmt::format("[{}]", written<Element>());
  } else if constexpr (is_optional<T>) {
    return written<typename T::value_type>() + "?";
  } else if constexpr (is_pair<T>) {
    return fmt::format("({}, {})", written<typename T::first_type>(), written<typename T::second_type>());
  } else if constexpr (std::same_as<T, Address>) {
    return "Address";
  } else if constexpr (std::same_as<T, Operation>) {
    return "Operation";
  } else if constexpr (std::same_as<T, Functionality>) {
    return "Functionality";
  } else if constexpr (std::same_as<T, Decision>) {
    return "Decision";
  } else if constexpr (std::same_as<T, Extra>) {
    return "Extra";
  } else if constexpr (std::same_as<T, Refusal>) {
    return "Refusal";
  } else if constexpr (std::same_as<T, BatchedQuery>) {
    return "BatchedQuery";
  } else if constexpr (std::same_as<T, BulkQuery>) {
    return "BulkQuery";
  } else if constexpr (std::same_as<T, BatchedAnswer>) {
    return "BatchedAnswer";
  } else {
    static_assert(!is_variant<T>);
    return std::string(codec::type_name<T>);
  }
}

// "account: Uid, from: SequenceNumber"
template <class T>
std::string fields_of() {
  return []<auto... Members>(codec::Fields<Members...>) {
    std::string text;
    ((text += fmt::format("{}{}: {}", text.empty() ? "" : ", ", codec::member_name<Members>,
                          written<std::remove_cvref_t<decltype(std::declval<T>().*Members)>>())),
     ...);
    return text;
  }(T::fields);
}
// "Name { a: A, b: B }"
template <class T>
std::string definition_of() {
  const std::string fields = fields_of<T>();
  return fmt::format("{} {{ {}{}}}", codec::type_name<T>, fields, fields.empty() ? "" : " ");
}
template <class... Alternatives>
std::string alternatives_of(const std::variant<Alternatives...>* /*type*/) {
  std::string text;
  ((text += (text.empty() ? "" : " | ") + definition_of<Alternatives>()), ...);
  return text;
}
// "| 3 | `QueryExecuted` | `account: Uid, from: SequenceNumber, limit: u32`"
template <class... Alternatives>
std::vector<std::string> rows_of(const std::variant<Alternatives...>* /*type*/) {
  std::vector<std::string> rows;
  const auto add = [&](std::string_view name, const std::string& fields) {
    rows.push_back(fmt::format("| {} | `{}` | {}", rows.size(), name, fields.empty() ? "|" : "`" + fields + "`"));
  };
  (add(codec::type_name<Alternatives>, fields_of<Alternatives>()), ...);
  return rows;
}
template <class Variant>
constexpr const Variant* type = nullptr;

TEST_F(PageTest, writes_every_type_as_it_is_on_the_wire) {
  std::string text;  // with single spaces: definitions are aligned and wrapped
  std::istringstream words(page);
  for (std::string word; words >> word;) text += word + " ";
  const auto expect = [&](const std::string& line) {
    EXPECT_NE(text.find(line), std::string::npos) << "the page lacks: " << line;
  };
  expect(definition_of<Genesis>());
  expect(definition_of<ValidatorInfo>());
  expect(definition_of<FeeSchedule>());
  expect(definition_of<GenesisAccount>());
  expect(definition_of<BatchSignature>());
  expect(definition_of<Request>());
  expect("Operation = " + alternatives_of(type<Operation>));
  expect(definition_of<Payment>());
  expect("Functionality = " + alternatives_of(type<Functionality>));
  expect(definition_of<Leg>());
  expect(definition_of<Participant>());
  expect("RequestOrder { " + fields_of<RequestOrder::Wire>() + " }");
  expect("Extra = " + alternatives_of(type<Extra>));
  expect(definition_of<Group>());
  expect(definition_of<GroupApproval>());
  expect(definition_of<MemberApproval>());
  expect(definition_of<Asking>());
  expect("Value = " + alternatives_of(type<decltype(Value::kind)>));
  expect(definition_of<Vote>());
  expect(definition_of<Certificate>());
  expect(definition_of<Proof>());
  expect(definition_of<Attempt>());
  expect(definition_of<RoundOrder>());
  expect(definition_of<RoundCertificate>());
  expect(definition_of<Release>());
  expect(definition_of<LockedStanding>());
  expect(definition_of<ShownStanding>());
  expect(definition_of<Proposal>());
  expect("Decision = " + alternatives_of(type<Decision>));
  expect(definition_of<AskedTimeout>());
  expect(definition_of<AccountState>());
  expect(definition_of<ReceivedCredit>());
  expect(definition_of<OwnerCursor>());
  expect(definition_of<OwnedPage>());
  expect(definition_of<OwnedAccount>());
  expect(definition_of<HistoryCursor>());
  expect(definition_of<ShardCursor>());
  expect(definition_of<SignedChangesPage>());
  expect(definition_of<ChangesPage>());
  expect(definition_of<ShardChanges>());
  expect(definition_of<ChangedAccount>());
  expect(definition_of<Credential>());
  expect(definition_of<Introduction>());
  expect(definition_of<ValidatorReport>());
  expect(definition_of<HealerProgress>());
  expect(definition_of<Consent>());
  for (const std::string& row : rows_of(type<Query>)) expect(row);
  for (const std::string& row : rows_of(type<Answer>)) expect(row);
  for (const std::string& row : rows_of(type<Refusal>)) expect(row);
}

// ---- the example

Bytes framed(std::uint64_t id, const auto& message) {
  const Bytes body = codec::encode(message);
  Bytes frame;
  codec::Writer writer(frame);
  writer.fixed(static_cast<std::uint32_t>(sizeof id + body.size()));
  writer.fixed(id);
  writer.raw(body);
  return Bytes(writer.written().begin(), writer.written().end());
}

crypto::SigningKey key_of(std::uint8_t seed) { return crypto::SigningKey::from_seed(Bytes(32, seed)); }

TEST_F(PageTest, goes_through_a_transfer_as_the_program_makes_it) {
  ASSERT_TRUE(listings.contains("genesis.json"));
  const auto genesis = codec::from_json<Genesis>(listings.at("genesis.json"));
  ASSERT_TRUE(genesis.has_value()) << genesis.error();
  EXPECT_TRUE(check_genesis(*genesis).has_value());
  expect_listing("genesis", codec::encode(*genesis));
  const Network network(*genesis);
  expect_listing("network", network.id.view());
  const auto alpha = key_of(1);
  const auto alice = key_of(2);
  EXPECT_EQ(alpha.public_key(), genesis->validators[0].public_key);
  EXPECT_EQ(alice.public_key(), genesis->accounts[0].owner);
  EXPECT_EQ(key_of(3).public_key(), genesis->accounts[1].owner);

  const auto sign = [&](const crypto::SigningKey& key, const std::vector<Hash>& leaves) {
    return crypto::sign_batch(key, leaves, batch_root_prefix(network.id)).back();
  };
  Transfer transfer;
  transfer.payments.push_back({Account{Uid::genesis(1)}, Amount(100), {'r', 'e', 'n', 't'}});
  const Request request{.epoch = Epoch(0),
                        .account = Uid::genesis(0),
                        .sequence_number = SequenceNumber(0),
                        .previous = Hash{network.id.bytes},
                        .operation = transfer};
  expect_listing("request", codec::encode(request));
  expect_listing("signed-request", signed_message(network.id, request));
  expect_listing("head", hash_of(network.id, request).view());
  expect_listing("leaf", signing_leaf(network.id, request).view());
  const RequestOrder order{request, alice.public_key(), sign(alice, {signing_leaf(network.id, request)}), {}};
  expect_listing("submit-order", framed(1, Query(SubmitOrder{order})));

  const Value value{Confirm{request}};
  Hash other;
  other.bytes.fill(0x55);
  const BatchSignature signature = sign(alpha, {other, signing_leaf(network.id, value)});
  expect_listing("voted", framed(1, Answer(Voted{{value, ValidatorIndex(0), signature}})));
  Proof proof{.account = request.account, .earlier = {}, .certificate = {.value = value, .votes = {}}, .lock = {}};
  proof.certificate.votes.emplace_back(ValidatorIndex(0), signature);
  expect_listing("submit-proof", framed(2, Query(SubmitProof{proof})));

  const AccountState state{.account = request.account,
                           .owner = alice.public_key(),
                           .balance = Balance{1000 - 100} - fee_of(network, request).value(),
                           .next = SequenceNumber(1),
                           .head = hash_of(network.id, request),
                           .closed = false,
                           .pending = {},
                           .received = 0,
                           .nonce = {}};
  expect_listing(
      "state",
      framed(2, Answer(SignedAccountState{state, ValidatorIndex(0), sign(alpha, {signing_leaf(network.id, state)})})));

  Secret secret;
  secret.bytes.fill(7);
  const Attempt attempt{Round(0), hash_of(network.id, request), commitment_to(secret)};
  expect_listing("attempt-hash", hash_of(network.id, attempt).view());
  const RoundOrder attempted{{request, alice.public_key(), sign(alice, {signing_leaf(network.id, attempt)}), {}},
                             attempt};
  expect_listing("submit-attempt", codec::encode(Query(SubmitAttempt{attempted, {}})));
  Release release{attempted, secret, {{Prepare{}, Epoch(0), attempt}, {}}};
  release.certificate.votes.emplace_back(ValidatorIndex(0),
                                         sign(alpha, {signing_leaf(network.id, release.certificate.vote)}));
  expect_listing("submit-release", codec::encode(Query(SubmitRelease{release})));

  RootCaches caches = testing::test_caches();
  EXPECT_TRUE(verify_release(network, caches, release));
  VerificationBatch batch(network, caches);
  const std::size_t order_index = batch.add(order);
  const std::size_t proof_index = batch.add(proof);
  batch.run();
  EXPECT_TRUE(batch.take_order(order_index).has_value());
  EXPECT_TRUE(batch.take_proof(proof_index).has_value());
}

TEST_F(PageTest, goes_through_a_group_order_as_the_program_makes_it) {
  const NetworkId network = NetworkId::from(bytes_of("network")).value();
  const Group group = make_group({key_of(4).public_key(), key_of(5).public_key(), key_of(6).public_key()}, 2).value();
  expect_listing("group", codec::encode(group));
  expect_listing("group-message", signed_message(NetworkId{}, group));
  expect_listing("group-key", group_key(group).view());
  Transfer description;
  for (const Payment& burn : describe_group(group)) description.payments.push_back(burn);
  expect_listing("description", codec::encode(description));

  const Request request = codec::decode<Request>(bytes_of("group-request")).value();
  expect_listing("group-request-hash", hash_of(network, request).view());
  const GroupApproval approval{group_key(group), hash_of(network, request)};
  expect_listing("approval", signed_message(network, approval));
  expect_listing("approval-leaf", signing_leaf(network, approval).view());
  const auto order = group_order(network, request, group,
                                 {approve(network, group, hash_of(network, request), key_of(4)).value(),
                                  approve(network, group, hash_of(network, request), key_of(6)).value()});
  expect_listing("group-order", codec::encode(order.value()));

  const Asking asking{request.account, request.sequence_number};
  expect_listing("ask-pending", codec::encode(Query(ask_pending(network, group, asking, key_of(5)).value())));
}

TEST_F(PageTest, lists_addresses_as_the_program_writes_them) {
  const NetworkId network = NetworkId::from(bytes_of("network")).value();
  for (const Uid& account : {Uid::genesis(0), Uid::genesis(1), Uid({3, 0, 17})})
    EXPECT_TRUE(page.contains('`' + format_address(network, account) + '`')) << format_address(network, account);
}

}  // namespace
}  // namespace zef::protocol
