// What workers say to the signer of their validator (mutual TLS, net/rpc.h). The order of the alternatives is part of
// the wire format, and so are their fields: processes of two releases speak with each other during an update.
#pragma once

#include "ledger/ids.h"
#include "signer/allowed.h"

namespace zef::signer {

struct AskKey {  // -> Key
  static constexpr auto fields = codec::fields<>;
};
struct Sign {  // -> Signed, or NotSigned
  ledger::WorkerId worker;
  codec::Bounded<std::uint8_t, 1, message_bytes_max> message;
  static constexpr auto fields = codec::fields<&Sign::worker, &Sign::message>;
};
using Request = std::variant<AskKey, Sign>;

struct Key {
  protocol::PublicKey key;
  static constexpr auto fields = codec::fields<&Key::key>;
};
struct Signed {
  protocol::Signature signature;
  static constexpr auto fields = codec::fields<&Signed::signature>;
};
struct NotSigned {
  std::string why;
  bool for_now = false;  // it may be signed later
  static constexpr auto fields = codec::fields<&NotSigned::why, &NotSigned::for_now>;
};
using Answer = std::variant<Key, Signed, NotSigned>;

}  // namespace zef::signer
