// An order that any holder can have certified: a fast order, or a release (docs/reference/protocol.md, rules P). A wallet
// saves one before sending it, because it cannot be taken back.
#pragma once

#include "protocol/attempts.h"

namespace zef::client {

// It has the bytes of a RequestOrder or of a Release, which begins with one. It must therefore be decoded alone.
struct SavedOrder : protocol::RequestOrder {
  struct Released {
    protocol::Attempt attempt;
    protocol::Secret secret;
    protocol::RoundCertificate certificate;
    friend bool operator==(const Released&, const Released&) = default;
    static constexpr auto fields = codec::fields<&Released::attempt, &Released::secret, &Released::certificate>;
  };
  codec::Rare<Released> released;  // Empty in a fast order.

  SavedOrder() = default;
  SavedOrder(RequestOrder fast) : RequestOrder(std::move(fast)) {}
  SavedOrder(protocol::Release release)
      : RequestOrder(std::move(release.order.order)),
        released(Released{release.order.attempt, release.secret, std::move(release.certificate)}) {}

  // The order must not be a fast one.
  [[nodiscard]] protocol::Release release() const {
    ZEF_CHECK(released.has_value());
    return {{*this, released->attempt}, released->secret, released->certificate};
  }

  friend bool operator==(const SavedOrder&, const SavedOrder&) = default;
  void encode(codec::Writer& writer) const {
    RequestOrder::encode(writer);
    if (released) codec::write(writer, *released);
  }
  static SavedOrder decode(codec::Reader& reader) {
    SavedOrder order = RequestOrder::decode(reader);
    if (!reader.error() && !reader.rest().empty()) order.released = codec::read<Released>(reader);
    return order;
  }
};

// An authorised attempt with its secret, as a complete order file holds it. Its holder can release it.
struct ApprovedAttempt {
  protocol::RoundOrder order;
  protocol::Secret secret;
};

// What an order file yields: an attempt, or a fast order if release 0.5.0 has written the file.
using ApprovedOrder = std::variant<ApprovedAttempt, SavedOrder>;
[[nodiscard]] inline const protocol::RequestOrder& order_in(const ApprovedOrder& approved) {
  const auto* attempt = std::get_if<ApprovedAttempt>(&approved);
  return attempt != nullptr ? attempt->order.order : std::get<SavedOrder>(approved);
}

}  // namespace zef::client
