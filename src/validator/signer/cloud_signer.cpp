#include "signer/cloud_signer.h"

#include <optional>
#include <utility>

#include "base/backoff.h"
#include "base/check.h"
#include "crypto/verify.h"

namespace zef::signer {

struct CloudSigner::State {
  Executor& executor;
  std::unique_ptr<CloudKey> service;
  Duration patience;
  std::optional<crypto::PublicKey> key;
  TaskScope scope;

  Task<Result<crypto::Signature>> sign(Bytes message) {
    const MonotonicTime give_up = executor.now() + patience;
    Backoff delays(std::chrono::milliseconds(50), std::chrono::seconds(1));
    for (;;) {
      auto signature = co_await service->sign(message);
      if (signature && !crypto::verify(*key, message, *signature))
        co_return fail(ErrorKind::refused,
                       "the key service gives signatures that are not valid: is the key one for plain Ed25519?");
      if (signature || signature.error().kind != ErrorKind::unavailable || executor.now() >= give_up)
        co_return signature;
      co_await sleep_for(executor, delays.take());
    }
  }
  Task<> answer(Bytes message, Signed then) { then(co_await sign(std::move(message))); }
};

CloudSigner::CloudSigner(Executor& executor, std::unique_ptr<CloudKey> key, Duration patience)
    : state_(new State{.executor = executor, .service = std::move(key), .patience = patience, .key = {}, .scope = {}}) {
}
CloudSigner::~CloudSigner() = default;

Task<Result<void>> CloudSigner::open() {
  ZEF_CO_TRY_ASSIGN(auto& key, co_await state_->service->public_key());
  state_->key = key;
  // Nothing that means anything to anybody.
  const auto tried = co_await state_->sign(to_bytes(std::string_view("zef tries whether this key signs")));
  if (!tried) co_return std::unexpected(tried.error());
  co_return Result<void>{};
}

const crypto::PublicKey& CloudSigner::public_key() const {
  ZEF_CHECK(state_->key);
  return *state_->key;
}

void CloudSigner::request(ByteView message, Signed then) const {
  state_->scope.spawn(state_->answer(to_bytes(message), std::move(then)));
}

}  // namespace zef::signer
