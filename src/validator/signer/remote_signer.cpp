#include "signer/remote_signer.h"

#include <fmt/format.h>

namespace zef::signer {

Task<Result<SignerResponse>> RemoteSigner::ask_once(const SignerRequest& request) const {
  const auto problem = [this](ErrorKind kind, const std::string& what) {
    return fail(kind, fmt::format("the signer at {} {}", net::to_string(client_.address()), what));
  };
  const auto response = co_await client_.call(codec::encode(request), options_.answer_time_max);
  if (!response)
    co_return problem(response.error().kind == ErrorKind::refused ? ErrorKind::refused : ErrorKind::unavailable,
                      "does not respond: " + response.error().message);
  auto answer = codec::decode<SignerResponse>(*response);
  if (!answer) co_return problem(ErrorKind::refused, "is not a compatible zef signer: cannot decode its response");
  const auto* no = std::get_if<NotSigned>(&*answer);
  if (const auto* declined = std::get_if<Declined>(&*answer)) no = &declined->reason;
  if (no != nullptr)
    co_return problem(no->for_now ? ErrorKind::unavailable : ErrorKind::refused, "does not sign: " + no->why);
  co_return std::move(*answer);
}

// Retries until the signer signs or refuses permanently, or the timeout expires.
Task<Result<SignerResponse>> RemoteSigner::ask(SignerRequest request, Duration timeout) const {
  co_return co_await retry(timeout, std::chrono::milliseconds(20), [&] { return ask_once(request); });
}

void RemoteSigner::note(const SigningTerms& terms) const {
  pace_ = {std::chrono::microseconds(terms.period_us), std::chrono::microseconds(terms.free_period_us)};
  billed_ += terms.billed;
}

Task<Result<crypto::Signature>> RemoteSigner::ask_for_signature(SignerRequest request) const {
  ZEF_CO_TRY_ASSIGN(const auto& response, co_await ask(std::move(request), options_.timeout));
  if (const auto* it = std::get_if<signer::Signed>(&response)) co_return it->signature;
  const auto* node = std::get_if<SignedNode>(&response);
  if (node == nullptr) co_return fail(ErrorKind::refused, "the signer sent a response of the wrong type");
  note(node->terms);
  co_return node->signature;
}

Task<Result<crypto::Signature>> RemoteSigner::sign(Bytes message) const {
  if (approver_ == nullptr)
    return ask_for_signature(Sign{.worker = worker_(), .message = {message.begin(), message.end()}});
  ZEF_CHECK(Allowed(network_).is_root(message));
  return ask_for_signature(ballot_request(crypto::Hash::from(ByteView(message).last(crypto::Hash::size))));
}

void RemoteSigner::request_node(ByteView /*prefix*/, const crypto::Hash& left, const crypto::Hash& right,
                                crypto::Signer::Signed then) const {
  respond(ask_for_signature(SignNode{worker_(), left, right}), std::move(then));
}

std::optional<ledger::VotePermission> RemoteSigner::permit(const crypto::Hash& leaf) const {
  if (approver_ == nullptr) return std::nullopt;
  return ledger::VotePermission{approver_->public_key(), ballot_request(leaf).permission,
                                ballot_request(std::nullopt).permission};
}

Task<Result<void>> RemoteSigner::check_permission(std::optional<ledger::VotePermission> permission) const {
  if (!permission)
    co_return fail(ErrorKind::refused,
                   "the consent lacks the permission that the signer needs: approve again, with --approver-key");
  ZEF_CO_TRY(co_await ask(SignBallot{std::nullopt, permission->approver, permission->without_vote}, options_.timeout));
  co_return Result<void>{};
}

void RemoteSigner::request_vote(ByteView /*prefix*/, const crypto::Hash& leaf, const ledger::VotePermission& permission,
                                crypto::Signer::Signed then) const {
  respond(ask_for_signature(SignBallot{leaf, permission.approver, permission.signature}), std::move(then));
}

void RemoteSigner::request_probe(const protocol::NetworkId& /*network*/, const crypto::Hash& nonce,
                                 crypto::Signer::Signed then) const {
  respond(ask_for_signature(Probe{nonce}), std::move(then));
}

Task<Result<void>> RemoteSigner::check() const {
  if (!worker_) co_return co_await ping();
  ZEF_CO_TRY_ASSIGN(const auto& response, co_await ask(AskTerms{worker_()}, Duration::zero()));
  if (const auto* terms = std::get_if<SigningTerms>(&response)) note(*terms);
  co_return Result<void>{};
}

Task<Result<void>> RemoteSigner::ping() const {
  ZEF_CO_TRY(co_await ask(AskKey{}, Duration::zero()));
  co_return Result<void>{};
}

Task<Result<void>> RemoteSigner::open() {
  const auto response = co_await ask(AskKey{}, 3 * options_.timeout);
  if (!response) co_return fail(response.error().kind, "cannot use the signer: " + response.error().message);
  const auto* key = std::get_if<KeyInfo>(&*response);
  if (key == nullptr) co_return fail(ErrorKind::refused, "the signer did not return its public key");
  key_ = key->key;
  co_return Result<void>{};
}

Task<Result<bool>> RemoteSigner::has_approver() const {
  ZEF_CO_TRY_ASSIGN(const auto& response, co_await ask_once(AskApprovers{}));
  const auto* approvers = std::get_if<Approvers>(&response);
  co_return approvers != nullptr && approvers->count > 0;
}

SignBallot RemoteSigner::ballot_request(const std::optional<crypto::Hash>& leaf) const {
  return {leaf, approver_->public_key(), approver_->sign(permission_message(network_, public_key(), leaf))};
}

Task<Result<void>> RemoteSigner::act_for(protocol::NetworkId network, const crypto::SigningKey& approver) {
  network_ = network;
  approver_ = &approver;
  ZEF_CO_TRY(co_await ask(ballot_request(std::nullopt), options_.timeout));
  co_return Result<void>{};
}

}  // namespace zef::signer
