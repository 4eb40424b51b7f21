// Builds the JSON Schemas of the shop and the faucet. A member cannot lack its description. Pure; any thread.
#pragma once

#include <initializer_list>
#include <string_view>
#include <vector>

#include "codec/json.h"

namespace zef::shop::schema {

using Schema = codec::Json;

struct Member {
  std::string_view name;  // ends in '?' if the member is optional
  Schema schema;
  std::string_view description;
};
// The title names the type in generated clients. Unless it starts with "New", each amount gets its `_display` member.
[[nodiscard]] Schema object(std::string_view title, std::initializer_list<Member> members);
[[nodiscard]] Schema list(Schema items);
[[nodiscard]] Schema nullable(Schema schema);
[[nodiscard]] Schema one_of(const std::vector<std::string_view>& texts);

// The example of an object shows its required members, and the optional ones that have an example.
[[nodiscard]] Schema text(std::string_view example = {});
[[nodiscard]] Schema text_like(std::string_view pattern, std::string_view example = {});
[[nodiscard]] Schema integer(codec::Json example = nullptr);
[[nodiscard]] Schema boolean(codec::Json example = nullptr);
[[nodiscard]] Schema decimal(std::string_view example = {});
[[nodiscard]] Schema uid(std::string_view example = {});
[[nodiscard]] Schema address();  // checked
[[nodiscard]] Schema payment_id();
[[nodiscard]] Schema unix_time();
[[nodiscard]] Schema date_time();

// What requests may contain.
[[nodiscard]] Schema account(std::string_view example = {});  // a UID or a checked address
[[nodiscard]] Schema payee(std::string_view example = {});    // or also a deposit address
[[nodiscard]] Schema amount(std::string_view example = {});   // base units, or whole coins with the currency's code

// A page of a list, with `next`.
[[nodiscard]] Member next_page();

// The bodies of the merchant API.
[[nodiscard]] Schema new_payment();
[[nodiscard]] Schema payment();
[[nodiscard]] Schema quote();
[[nodiscard]] Schema new_refund();
[[nodiscard]] Schema new_return();
[[nodiscard]] Schema accounts();
[[nodiscard]] Schema new_account();
[[nodiscard]] Schema opened_account();
[[nodiscard]] Schema deposit_address();
[[nodiscard]] Schema transaction();
[[nodiscard]] Schema receipt();
[[nodiscard]] Schema counted_transfer();

[[nodiscard]] Schema new_invoice();
[[nodiscard]] Schema invoice();
[[nodiscard]] Schema invoice_status();
[[nodiscard]] Schema incoming_payment();
[[nodiscard]] Schema assignment();

[[nodiscard]] Schema event();
[[nodiscard]] Schema deliveries();
[[nodiscard]] Schema delivery_status();
[[nodiscard]] Schema replay();

}  // namespace zef::shop::schema
