#include "signer/hsm_signer.h"

#include <fmt/core.h>
#include <p11-kit/p11-kit.h>

#include <optional>

#include "crypto/verify.h"
#include "signer/async_signer.h"
#include "signer/hsm_session.h"
#include "store/blocking_pool.h"

namespace zef::signer {
namespace {

constexpr std::size_t queue_max = 256;

void unload_module(CK_FUNCTION_LIST* functions) {
  p11_kit_module_finalize(functions);
  p11_kit_module_release(functions);
}

}  // namespace

struct HsmSigner::State {
  State(Executor& e, HsmUrl u, crypto::SecretBytes p) : executor(e), url(std::move(u)), pin(std::move(p)) {}

  Executor& executor;
  HsmUrl url;
  crypto::SecretBytes pin;
  std::unique_ptr<CK_FUNCTION_LIST, decltype(&unload_module)> module{nullptr, unload_module};
  std::optional<HsmSession> session;
  crypto::PublicKey key;
  std::shared_ptr<bool> alive = std::make_shared<bool>(true);  // on the executor's thread only
  std::optional<store::BlockingPool> pool;                     // last: its thread uses everything above
};

HsmSigner::HsmSigner(std::unique_ptr<State> state) : state_(std::move(state)) {}
HsmSigner::~HsmSigner() = default;

Result<std::unique_ptr<HsmSigner>> HsmSigner::open(Executor& executor, const std::string& text, crypto::SecretBytes pin,
                                                   std::function<void()> on_refused) {
  ZEF_TRY_ASSIGN(auto& url, parse_hsm_url(text));
  const char* path = p11_kit_uri_get_module_path(url.get());
  auto state = std::make_unique<State>(executor, std::move(url), std::move(pin));
  state->module.reset(p11_kit_module_load(path, 0));
  if (!state->module)
    return fail(ErrorKind::io, fmt::format("cannot load the PKCS#11 library {}: {}", path, p11_kit_message()));
  if (const CK_RV code = p11_kit_module_initialize(state->module.get()); code != CKR_OK)
    return hsm_error(code, "initialise");
  state->session.emplace(state->module.get(), state->url.get(), state->pin, std::move(on_refused));
  ZEF_TRY_SET(state->key, state->session->open());
  const ByteView probe = as_bytes(trial_message);
  ZEF_TRY_ASSIGN(const auto& tried, state->session->sign(probe));
  if (!crypto::verify(state->key, probe, tried))
    return fail(ErrorKind::refused,
                "the HSM returned an invalid signature: check that the key uses plain Ed25519, not Ed25519ph");
  state->pool.emplace(1, queue_max);
  return std::unique_ptr<HsmSigner>(new HsmSigner(std::move(state)));
}

const crypto::PublicKey& HsmSigner::public_key() const { return state_->key; }

void HsmSigner::request(ByteView message, Signed then) const {
  State& state = *state_;
  // The callback must run on the executor's thread.
  auto call = std::make_shared<Signed>(std::move(then));
  const auto answer = [&state, alive = std::weak_ptr(state.alive), call](Result<crypto::Signature> signature) {
    state.executor.post([alive, call, signature = std::move(signature)]() mutable {
      Signed then = std::exchange(*call, nullptr);  // destroyed on this thread too
      if (!alive.expired()) then(std::move(signature));
    });
  };
  const bool taken = state.pool->submit([&state, answer, message = to_bytes(message)] {
    auto signature = state.session->sign(message);
    if (!signature && signature.error().kind == ErrorKind::unavailable) signature = state.session->sign(message);
    if (signature && !crypto::verify(state.key, message, *signature))
      signature = fail(ErrorKind::refused, "the HSM returned an invalid signature");
    answer(std::move(signature));
  });
  if (!taken) answer(fail(ErrorKind::unavailable, "the HSM's request queue is full"));
}

Result<void> check_hsm_url(const std::string& url) {
  ZEF_TRY(parse_hsm_url(url));
  return {};
}

}  // namespace zef::signer
