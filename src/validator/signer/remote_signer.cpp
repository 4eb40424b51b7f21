#include "signer/remote_signer.h"

#include <fmt/core.h>

#include <utility>

#include "base/backoff.h"
#include "signer/messages.h"

namespace zef::signer {
namespace {

constexpr Duration delay_min = std::chrono::milliseconds(20);
constexpr Duration delay_max = std::chrono::seconds(1);

}  // namespace

struct RemoteSigner::State {
  Executor& executor;
  net::RpcClient client;
  std::function<ledger::WorkerId()> worker;
  Options options;
  std::optional<crypto::PublicKey> key;
  TaskScope scope;

  // Until the signer says yes or no for good, or the time is up.
  Task<Result<Answer>> ask(Request request, Duration patience) {
    const Bytes body = codec::encode(request);
    const MonotonicTime give_up = executor.now() + patience;
    Backoff delays(delay_min, delay_max);
    for (;;) {
      auto said = co_await client.call(body, options.answer_time_max);
      Error why;
      if (!said) {
        why = std::move(said.error());
      } else {
        auto answer = codec::decode<Answer>(*said);
        if (!answer) co_return fail(ErrorKind::refused, "what answers there is no signer of this release");
        const auto* no = std::get_if<NotSigned>(&*answer);
        if (no == nullptr) co_return std::move(*answer);
        why = {no->for_now ? ErrorKind::unavailable : ErrorKind::refused, "the signer says: " + no->why};
      }
      if (why.kind == ErrorKind::refused || executor.now() >= give_up)
        co_return fail(why.kind == ErrorKind::refused ? ErrorKind::refused : ErrorKind::unavailable,
                       std::move(why.message));
      co_await sleep_for(executor, delays.take());
    }
  }

  Task<> sign(Bytes message, Signed then) {
    Sign request{.worker = worker(), .message = {}};
    request.message.assign(message.begin(), message.end());
    const auto answer = co_await ask(std::move(request), options.patience);
    const auto* it = answer ? std::get_if<signer::Signed>(&*answer) : nullptr;
    if (it != nullptr) co_return then(it->signature);
    then(std::unexpected(answer ? Error{ErrorKind::refused, "the signer answers something else"} : answer.error()));
  }
};

RemoteSigner::RemoteSigner(Executor& executor, net::Transport& transport, net::Address address,
                           std::function<ledger::WorkerId()> worker, Options options)
    : state_(new State{.executor = executor,
                       .client = {executor, transport, std::move(address)},
                       .worker = std::move(worker),
                       .options = options,
                       .key = {},
                       .scope = {}}) {}
RemoteSigner::~RemoteSigner() = default;

Task<Result<void>> RemoteSigner::open() {
  auto answer = co_await state_->ask(AskKey{}, 3 * state_->options.patience);
  if (!answer)
    co_return fail(answer.error().kind, fmt::format("no signer at {}: {}", net::to_string(state_->client.address()),
                                                    answer.error().message));
  const auto* key = std::get_if<Key>(&*answer);
  if (key == nullptr) co_return fail(ErrorKind::refused, "the signer does not name its key");
  state_->key = key->key;
  co_return Result<void>{};
}

const crypto::PublicKey& RemoteSigner::public_key() const {
  ZEF_CHECK(state_->key);
  return *state_->key;
}

void RemoteSigner::request(ByteView message, Signed then) const {
  state_->scope.spawn(state_->sign(to_bytes(message), std::move(then)));
}

}  // namespace zef::signer
