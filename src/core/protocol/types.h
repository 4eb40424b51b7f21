// The protocol's identifiers and quantities (docs/reference/protocol.md, section 1). All are plain values.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <compare>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/strong.h"
#include "codec/bcs.h"
#include "crypto/types.h"

namespace zef::protocol {

using crypto::BatchSignature;
using crypto::Hash;
using crypto::PublicKey;
using crypto::Signature;

using NetworkId = FixedBytes<struct NetworkIdTag, 32>;  // the SHA-256 of the genesis in BCS

using Amount = Strong<struct AmountTag, std::uint64_t>;  // in the smallest unit
using Balance = __int128;                                // may be temporarily negative on a validator that lags
using SequenceNumber = Strong<struct SequenceNumberTag, std::uint64_t, (1ULL << 63) - 1>;
// The largest number that a request can have. An account whose `next` is SequenceNumber::max can make no more requests.
inline constexpr SequenceNumber sequence_number_last{SequenceNumber::max - 1};
using Epoch = Strong<struct EpochTag, std::uint64_t>;
using Round = Strong<struct RoundTag, std::uint32_t>;
using ValidatorIndex = Strong<struct ValidatorIndexTag, std::uint16_t>;  // a position in the committee

// An account's shard is the first 10 bits of SHA-256(BCS(UID)). It never changes, because shards are never split.
using ShardId = Strong<struct ShardIdTag, std::uint16_t, 1023>;
inline constexpr std::size_t shard_count = 1024;

inline constexpr Epoch first_epoch{0};  // the epoch of the genesis (protocol/epochs.h)

// The unique identifier of an account or instance: a list of 1 to 32 numbers, written as "3/0/17". Genesis accounts are
// [0], [1] and so on. A child's UID is its parent's, followed by the sequence number of the request that created it.
class Uid {
 public:
  static constexpr std::size_t depth_max = 32;

  Uid() = default;                                        // equals genesis(0)
  explicit Uid(const std::vector<std::uint64_t>& parts);  // needs 1 to 32 parts
  static Uid genesis(std::uint64_t index) {
    Uid uid;
    uid.words_[0] = index;
    return uid;
  }
  Uid(const Uid& other) : depth_(other.depth_), words_(other.words_) {
    if (depth_ > here_max) assign(other.parts());
  }
  Uid(Uid&& other) noexcept : depth_(std::exchange(other.depth_, 1)), words_(std::exchange(other.words_, {})) {}
  Uid& operator=(const Uid& other) {
    if (this != &other) *this = Uid(other);
    return *this;
  }
  Uid& operator=(Uid&& other) noexcept {
    std::swap(depth_, other.depth_);
    std::swap(words_, other.words_);
    return *this;
  }
  ~Uid() {
    if (depth_ > here_max) delete[] there();
  }

  [[nodiscard]] std::span<const std::uint64_t> parts() const {
    return {depth_ > here_max ? there() : words_.data(), depth_};
  }
  [[nodiscard]] std::size_t depth() const { return depth_; }
  // Returns the UID of the child that this account creates at that sequence number. depth() must be below `depth_max`.
  [[nodiscard]] Uid child(SequenceNumber created_at) const;
  // Returns the account that created this one. Empty if this is a genesis account.
  [[nodiscard]] std::optional<Uid> parent() const;

  [[nodiscard]] std::string text() const;
  // Parses the form that text() returns. Empty if the text is not a UID.
  static std::optional<Uid> parse(std::string_view text);

  void encode(codec::Writer& writer) const;
  static Uid decode(codec::Reader& reader);

  friend bool operator==(const Uid& a, const Uid& b) { return std::ranges::equal(a.parts(), b.parts()); }
  friend std::strong_ordering operator<=>(const Uid& a, const Uid& b) {
    const auto one = a.parts();
    const auto other = b.parts();
    return std::lexicographical_compare_three_way(one.begin(), one.end(), other.begin(), other.end());
  }

 private:
  // Genesis accounts and their children, which are nearly all accounts, are stored inline and need no allocation.
  static constexpr std::size_t here_max = 2;

  void assign(std::span<const std::uint64_t> parts) {
    if (parts.size() > here_max) words_[0] = std::bit_cast<std::uint64_t>(new std::uint64_t[parts.size()]);
    depth_ = static_cast<std::uint8_t>(parts.size());
    std::ranges::copy(parts, depth_ > here_max ? there() : words_.data());
  }
  [[nodiscard]] std::uint64_t* there() const { return std::bit_cast<std::uint64_t*>(words_[0]); }

  std::uint8_t depth_ = 1;
  std::array<std::uint64_t, here_max> words_{};  // the parts, or a pointer to them if there are more than two
};

[[nodiscard]] ShardId shard_of(const Uid& uid);

// A payment's recipient is an Address: either Burn, which destroys the amount, or an Account.
struct Burn {
  friend auto operator<=>(const Burn&, const Burn&) = default;
  static constexpr auto fields = codec::fields<>;
};
struct Account {
  Uid uid;
  friend auto operator<=>(const Account&, const Account&) = default;
  static constexpr auto fields = codec::fields<&Account::uid>;
};
using Address = std::variant<Burn, Account>;

}  // namespace zef::protocol

// The hash is keyed per process (base/keyed_hash.h), because clients choose the UIDs that they pay.
template <>
struct std::hash<zef::protocol::Uid> {
  std::size_t operator()(const zef::protocol::Uid& uid) const;
};
