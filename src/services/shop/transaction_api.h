// The handlers of statements. The caller has checked the token. Thread rule: the loop's thread.
#pragma once

#include "rest/router.h"
#include "shop/statements.h"

namespace zef::shop {

class TransactionApi {
 public:
  TransactionApi(wallet::Session& session, ShopFile& file, ServedAccounts& accounts, Statements& statements)
      : session_(session), file_(file), accounts_(accounts), statements_(statements) {}

  void list(const rest::Request& request, rest::Reply reply);
  void get(const rest::Request& request, rest::Reply reply);

 private:
  using Query = std::function<rest::Response()>;
  // Runs the query once the statement of the account, or of all accounts, has its past.
  Task<> when_open(std::optional<protocol::Uid> account, Query query, rest::Reply reply);
  std::expected<void, rest::Problem> check_open(const std::optional<protocol::Uid>& account);
  rest::Response page_of(const TransactionFilter& filter, Paging page);
  rest::Response find(const std::string& id, std::optional<Direction> direction);

  wallet::Session& session_;
  ShopFile& file_;
  ServedAccounts& accounts_;
  Statements& statements_;
  std::size_t waiting_ = 0;
  TaskScope scope_;  // last: its tasks use all of the above
};

}  // namespace zef::shop
