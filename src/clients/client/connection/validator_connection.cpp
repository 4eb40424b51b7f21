#include "client/connection/validator_connection.h"

#include "base/mutant.h"
#include "client/connection/retry.h"
#include "protocol/votes.h"

#include <fmt/core.h>

namespace zef::client {
namespace {

// The server refuses the connection itself with an Answer under request id 0.
Error explain_refusal(ByteView body) {
  const auto answer = codec::decode<Answer>(body);
  if (answer)
    if (const auto* refused = std::get_if<Refused>(&*answer))
      return {ErrorKind::unavailable, "the validator refused the connection: " + describe(refused->why)};
  return {ErrorKind::unavailable, "the validator refused the connection"};
}

}  // namespace

std::string describe_validator_error(const ValidatorError& validator_error) {
  if (const auto* error = std::get_if<Error>(&validator_error)) return error->message;
  return describe(std::get<Refusal>(validator_error));
}

ValidatorConnection::ValidatorConnection(Executor& executor, net::Transport& transport, const Network& network,
                                         RootCaches& caches, ValidatorIndex index, net::Address address,
                                         net::RpcClientOptions options)
    : executor_(&executor),
      network_(&network),
      caches_(&caches),
      index_(index),
      info_(network.committee.find(index)),
      knows_(network.epoch),
      rpc_(executor, transport, std::move(address), [&] {
        if (!options.explain_refusal) options.explain_refusal = explain_refusal;
        return std::move(options);
      }()) {
  ZEF_CHECK(info_ != nullptr);
}

Task<Result<Answer>> ValidatorConnection::ask(Query query, Duration timeout, Retries retries) {
  return ask_with_retries(std::make_shared<const Bytes>(codec::encode(query)), timeout, std::move(retries));
}

Task<Result<Answer>> ValidatorConnection::ask_with_retries(std::shared_ptr<const Bytes> query, Duration timeout,
                                                           Retries retries) {
  ++counters_.asked;
  co_return read_answer(co_await call_with_retries(*executor_, rpc_, std::move(query), timeout, std::move(retries)));
}

Task<Result<Bytes>> ValidatorConnection::ask_raw(std::shared_ptr<const Bytes> query, Duration timeout) {
  co_return co_await from_callback<Result<Bytes>>(
      [this, query = std::move(query), timeout](auto done) { ask_encoded(*query, timeout, std::move(done)); });
}

Task<Result<Answer>> ValidatorConnection::ask_encoded(std::shared_ptr<const Bytes> query, Duration timeout) {
  co_return read_answer(co_await ask_raw(std::move(query), timeout));
}

void ValidatorConnection::ask_encoded(const Bytes& query, Duration timeout, net::RpcClient::Done done) {
  ++counters_.asked;
  rpc_.call(query, timeout, std::move(done));
}

Result<Answer> ValidatorConnection::read_answer(Result<Bytes> body) {
  if (!body) return std::unexpected(std::move(body.error()));
  auto answer = codec::decode<Answer>(*body);
  if (answer) return std::move(*answer);
  ++counters_.undecodable;
  return fail(ErrorKind::unavailable,
              fmt::format("{} returned an undecodable response: {}", info_->name, codec::to_string(answer.error())));
}

std::unexpected<ValidatorError> ValidatorConnection::misbehaved(std::uint64_t ConnectionCounters::* counter,
                                                                std::string_view what) {
  ++(counters_.*counter);
  return std::unexpected<ValidatorError>(Error{ErrorKind::corrupt, fmt::format("{} {}", info_->name, what)});
}

template <class T>
Asked<T> ValidatorConnection::expect(Result<Answer> answer) {
  if (!answer) return std::unexpected<ValidatorError>(std::move(answer.error()));
  if (auto* refused = std::get_if<Refused>(&*answer)) return std::unexpected<ValidatorError>(std::move(refused->why));
  if (auto* wanted = std::get_if<T>(&*answer)) return std::move(*wanted);
  return misbehaved(&ConnectionCounters::unexpected, "returned a response to another query");
}

Task<Asked<Vote>> ValidatorConnection::vote(std::shared_ptr<const Bytes> submit_order,
                                            std::shared_ptr<const Value> value, Duration timeout) {
  co_return read_vote(co_await ask_encoded(std::move(submit_order), timeout), *value);
}

Asked<Vote> ValidatorConnection::read_vote(Result<Answer> answer, const Value& value) {
  ZEF_TRY_ASSIGN(auto& voted, expect<Voted>(std::move(answer)));
  if (voted.vote.validator != index_)
    return misbehaved(&ConnectionCounters::wrong_values, "returned the vote of another validator");
  // A vote for this request in another epoch shows which epoch the account is in at that validator.
  const Request* request = request_in(voted.vote.value);
  const Request* asked = request_in(value);
  if (request != nullptr && asked != nullptr && *request == *asked && epoch_of(voted.vote.value) != epoch_of(value))
    return std::unexpected<ValidatorError>(Refusal(WrongEpoch{epoch_of(voted.vote.value)}));
  if (voted.vote.value != value && !mutant("vote_for_other_value"))
    return misbehaved(&ConnectionCounters::wrong_values, "voted for another value");
  return std::move(voted.vote);
}

ValidatorError ValidatorConnection::instead_of_vote(Result<Answer> answer, const RoundVote& wanted) {
  auto voted = expect<SignedRoundVote>(std::move(answer));
  if (!voted) return std::move(voted.error());
  if (voted->validator == index_ && voted->vote.attempt == wanted.attempt && voted->vote.epoch != wanted.epoch)
    return Refusal(WrongEpoch{voted->vote.epoch});  // as in read_vote()
  return misbehaved(&ConnectionCounters::wrong_values, "voted for another value").error();
}

bool ValidatorConnection::check_vote(const Vote& vote) {
  if (verify_vote(*network_, *caches_, vote)) return true;
  ++counters_.bad_signatures;
  return false;
}

Asked<SignedAccountState> ValidatorConnection::read_state(Result<Answer> answer, const Uid& account,
                                                          const Nonce& nonce) {
  auto signed_state = expect<SignedAccountState>(std::move(answer));
  if (!signed_state) return signed_state;
  if (signed_state->validator != index_ || signed_state->state.account != account || signed_state->state.nonce != nonce)
    return misbehaved(&ConnectionCounters::wrong_values, "returned the state of another account, validator or nonce");
  return signed_state;
}

Asked<AccountState> ValidatorConnection::check_state(Asked<SignedAccountState> state) {
  if (!state) return std::unexpected(std::move(state.error()));
  if (!verify_signed(*network_, caches_->validators, info_->public_key, state->state, state->signature))
    return misbehaved(&ConnectionCounters::bad_signatures, "returned a state with an invalid signature");
  return std::move(state->state);
}

Task<Asked<AccountState>> ValidatorConnection::execute(std::shared_ptr<const Bytes> submit_proof, Uid account,
                                                       Duration timeout) {
  co_return check_state(read_state(co_await ask_with_retries(std::move(submit_proof), timeout), account, Nonce{}));
}

Task<Asked<AccountState>> ValidatorConnection::account(Uid account, Nonce nonce, Duration timeout, Retries retries) {
  co_return check_state(
      read_state(co_await ask(QueryAccount{account, nonce}, timeout, std::move(retries)), account, nonce));
}

Task<Asked<ExecutedPage>> ValidatorConnection::executed(Uid account, SequenceNumber from, std::uint32_t limit,
                                                        Duration timeout) {
  co_return expect<ExecutedPage>(co_await ask(QueryExecuted{std::move(account), from, limit}, timeout));
}

Task<Asked<ReceivedPage>> ValidatorConnection::received(Uid account, std::uint64_t from, std::uint32_t limit,
                                                        Duration timeout) {
  auto page = expect<ReceivedPage>(co_await ask(QueryReceived{std::move(account), from, limit}, timeout));
  if (page && (page->next != from + page->credits.size() || (!page->credits.empty() && page->next > page->total)))
    co_return misbehaved(&ConnectionCounters::unexpected, "returned a page with an invalid end");
  co_return page;
}

Task<Asked<Totals>> ValidatorConnection::totals(Duration timeout) {
  co_return expect<Totals>(co_await ask(QueryTotals{}, timeout));
}

}  // namespace zef::client
