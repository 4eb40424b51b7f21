#include "gateway/operator_view.h"

#include "base/check.h"
#include "crypto/sha256.h"
#include "rest/request.h"

namespace zef::gateway {
namespace {

constexpr std::size_t answer_bytes_max = 16U << 20;

}  // namespace

OperatorView::OperatorView(Executor& executor, const OperatorOptions& options)
    : controller_(options.controller), token_(crypto::sha256(as_bytes(options.token))) {
  if (controller_.ends_with('/')) controller_.pop_back();
  if (controller_.empty()) return;
  ZEF_CHECK(!options.token.empty());  // which a request without a token would match
  auto client = http::Client::make(
      executor, {.total_timeout = std::chrono::seconds(5), .connections_max = 4, .body_max = answer_bytes_max});
  ZEF_CHECK(client);  // it reads no file
  client_ = std::move(*client);
}

Task<rest::Response> OperatorView::fetch(std::string authorization) {
  if (!open()) co_return rest::problem(404, "NoSuchPath", "the operator view is not enabled on this gateway");
  if (crypto::sha256(as_bytes(rest::bearer_token(authorization))) != token_)
    co_return rest::problem(
        401, "Unauthorized",
        "send the header 'Authorization: Bearer <token>' with the token that the gateway was started with");
  const auto answer = co_await client_->send({.url = controller_ + "/status.json", .headers = {}, .body = nullptr});
  if (answer && answer->status == 200)
    co_return net::Page{.content_type = "application/json", .body = std::string(as_text(answer->body))};
  const std::string why = answer ? "status " + std::to_string(answer->status) : answer.error().message;
  co_return rest::problem(504, "NoAnswer", "the validator's controller does not respond: " + why, 5);
}

}  // namespace zef::gateway
