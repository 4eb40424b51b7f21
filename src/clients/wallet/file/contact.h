// An entry of a wallet's address book: the user's name for another party's account, or for a deposit address.
#pragma once

#include <string>

#include "protocol/address.h"

namespace zef::wallet {

struct Contact {
  std::string name;
  protocol::Uid account;
  std::optional<protocol::Customer> customer{};

  [[nodiscard]] protocol::Payee payee() const { return {account, customer}; }
};

}  // namespace zef::wallet
