#include "migration/own_worker.h"

#include "base/unix_time.h"

namespace zef::migration {

Task<Result<protocol::BatchSignature>> sign_as_validator(WorkerCall call, ledger::peer::HealerStatement statement) {
  namespace peer = ledger::peer;
  ZEF_CO_TRY_ASSIGN(auto& answer, peer::decode_answer<peer::HealerSignature>(
                                      co_await call(peer::SignForHealer{std::move(statement)})));
  if (const auto* why = std::get_if<std::string>(&answer.outcome)) co_return fail(ErrorKind::unavailable, *why);
  co_return std::get<protocol::BatchSignature>(std::move(answer.outcome));
}

Task<std::optional<protocol::Credential>> Credentials::get(protocol::PublicKey recipient) {
  constexpr Duration renewal_period = std::chrono::milliseconds(protocol::introduction_lasts_ms / 2);
  constexpr Duration retry_period = std::chrono::seconds(10);
  Entry& entry = entries_[recipient];
  if (executor_.wall_now() < entry.renew_at) co_return entry.credential;
  const auto turn = co_await signing_.enter(false);
  if (executor_.wall_now() < entry.renew_at) co_return entry.credential;
  const protocol::Introduction introduction{own_, recipient, to_unix_ms(executor_.wall_now())};
  auto signature = co_await sign_as_validator(call_, introduction);
  if (signature) entry.credential = protocol::Credential{introduction, std::move(*signature)};
  entry.renew_at = executor_.wall_now() + (signature ? renewal_period : retry_period);
  co_return entry.credential;
}

}  // namespace zef::migration
