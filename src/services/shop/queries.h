// The query parameters of the merchant API, and the form of its lists. Pure; any thread.
#pragma once

#include "rest/request.h"
#include "shop/shop_file.h"

namespace zef::shop {

// `cursor` and `limit`.
[[nodiscard]] std::expected<Paging, rest::Problem> paging_in(const rest::Request& request);
// {name: items, "next": cursor}. `last` is the position of the last item.
[[nodiscard]] codec::Json list_json(const char* name, codec::Json items, Paging page, std::uint64_t last);

// `from` and `to`.
[[nodiscard]] std::expected<TimeRange, rest::Problem> range_in(const rest::Request& request);
// `account`, `customer` and the range, which are all optional.
[[nodiscard]] std::expected<TransactionFilter, rest::Problem> transaction_filter_in(const rest::Request& request,
                                                                                    const protocol::NetworkId& network);
// `account` and `customer`, which are both required.
[[nodiscard]] std::expected<protocol::Payee, rest::Problem> depositor_in(const rest::Request& request,
                                                                         const protocol::NetworkId& network);
[[nodiscard]] std::expected<std::optional<Direction>, rest::Problem> direction_in(const rest::Request& request);

}  // namespace zef::shop
