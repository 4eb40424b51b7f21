// Finds out whether the wallet still controls an account, which another wallet with the same keys may give away or close.
//
// No single validator can cause or hide a loss. A loss needs equal signed states of more than f weight, and a later
// state that fewer validators report counts once its certificate is verified.
//
// Thread rule: the loop's thread.
#pragma once

#include <map>

#include "wallet/session.h"

namespace zef::shop {

enum class Custody {
  owned,    // by a key of the wallet or of its recovery phrase
  shared,   // by a group that includes such a key, and that the wallet has accepted
  watched,  // by the key or group that the wallet adopted it with as watch-only
  taken,
  closed,
};
[[nodiscard]] std::string_view name_of(Custody custody);
[[nodiscard]] inline bool is_lost(Custody custody) { return custody == Custody::taken || custody == Custody::closed; }
// According to the wallet's file.
[[nodiscard]] Custody custody_of(const wallet::AccountView& view);

struct Holding {
  Custody custody = Custody::owned;
  protocol::SequenceNumber next{};  // of the account when it had this custody
};

class CustodyCheck {
 public:
  explicit CustodyCheck(wallet::Session& session) : session_(session) {}

  // Reflects every operation that a quorum had executed when the call started. If the owner has changed, the wallet is
  // synchronised. unavailable: retry.
  [[nodiscard]] Task<client::Outcome<Holding>> read(protocol::Uid account);
  // As read(), after completing an operation that another wallet has left unfinished. A thief can hold the certificate
  // of a change of owner without executing it.
  [[nodiscard]] Task<client::Outcome<Holding>> read_settled(protocol::Uid account);

 private:
  struct Verdict {
    std::optional<protocol::PublicKey> owner;
    Holding holding;
  };
  Task<client::Outcome<Holding>> judge(protocol::Uid account, client::Outcome<client::AccountSummary> state);
  Task<client::Outcome<Custody>> examine_new_owner(client::AccountSummary state);

  wallet::Session& session_;
  std::map<protocol::Uid, Verdict> verdicts_;             // the newest of each account
  std::map<protocol::Uid, protocol::Hash> unfinishable_;  // a pending request, such as a lock, that was tried already
};

}  // namespace zef::shop
