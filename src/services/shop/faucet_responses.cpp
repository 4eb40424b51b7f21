#include "shop/faucet_responses.h"

#include <fmt/core.h>

#include <algorithm>

#include "codec/json_member.h"
#include "codec/json_parser.h"

namespace zef::shop {
namespace {

constexpr std::size_t challenge_bytes_max = 256;
constexpr std::size_t refusal_bytes_max = 300;

// The JSON object of a successful response.
Result<codec::Json> successful_body(const FaucetResponse& response) {
  codec::Json json = codec::parse_json(response.body, codec::RepeatedNames::refuse_different).value_or(codec::Json());
  if (response.status == 200 && json.is_object()) return json;
  std::string detail = codec::text_member(json, "detail").substr(0, refusal_bytes_max);
  std::ranges::replace_if(detail, [](char c) { return c < ' ' || c > '~'; }, '?');
  if (response.status < 500 && detail.empty()) return no_faucet(response.url);
  return fail(response.status >= 500 ? ErrorKind::unavailable : ErrorKind::refused,
              fmt::format("the faucet at {} returned status {}: {}", response.url, response.status, detail));
}

}  // namespace

std::unexpected<Error> no_faucet(const std::string& url) {
  return fail(ErrorKind::invalid_input, fmt::format("{} does not respond like a faucet; check the URL", url));
}

Result<Challenge> read_challenge(const FaucetResponse& response) {
  ZEF_TRY_ASSIGN(const auto& json, successful_body(response));
  std::string text = codec::text_member(json, "challenge");
  const auto bits = json.find("bits");
  if (text.empty() || text.size() > challenge_bytes_max || bits == json.end() || !bits->is_number_unsigned())
    return no_faucet(response.url);
  if (bits->get<std::uint64_t>() > challenge_bits_max)
    return fail(
        ErrorKind::invalid_input,
        fmt::format("the faucet at {} wants a proof of work of {} bits, above the limit of {}; use another faucet",
                    response.url, bits->get<std::uint64_t>(), challenge_bits_max));
  return Challenge{std::move(text), bits->get<unsigned>()};
}

Result<ClaimedGrant> read_grant(const FaucetResponse& response) {
  ZEF_TRY_ASSIGN(const auto& json, successful_body(response));
  const auto account = protocol::Uid::parse(codec::text_member(json, "account"));
  const auto number = codec::parse_decimal(codec::text_member(json, "sequence_number"));
  const auto amount = codec::parse_decimal(codec::text_member(json, "amount"));
  if (!account || !amount || *amount < 0 || *amount > protocol::Amount::max || !number || *number < 0 ||
      *number >= protocol::SequenceNumber::max)
    return no_faucet(response.url);
  const auto repeated = json.find("repeated");
  return ClaimedGrant{*account, protocol::SequenceNumber(static_cast<std::uint64_t>(*number)), *amount,
                      repeated != json.end() && *repeated == true};
}

}  // namespace zef::shop
