// The client of a signer (signer/gate.h): sends requests over mutual TLS, and retries while the signer is unavailable.
// Requests are idempotent.
//
// Thread rule: one executor.
#pragma once

#include <functional>

#include "crypto/keys.h"
#include "net/rpc.h"
#include "signer/messages.h"
#include "signer/watched_key.h"

namespace zef::signer {

struct RemoteSignerOptions {
  Duration answer_time_max = std::chrono::seconds(3);  // of one try
  Duration timeout = std::chrono::seconds(10);         // of one signature; of open() three times as much
};

class RemoteSigner final : public AsyncSigner<ledger::ExternalKey> {
 public:
  // `worker`: for whom it asks, known when the first signature is wanted. Probes and approvers need none.
  RemoteSigner(Executor& executor, net::Transport& transport, net::Address address,
               std::function<ledger::WorkerId()> worker, RemoteSignerOptions options = {})
      : AsyncSigner(executor),
        client_(executor, transport, std::move(address)),
        worker_(std::move(worker)),
        options_(options) {}
  ~RemoteSigner() override { scope_.clear(); }

  // Learns which key it is; before anything else.
  [[nodiscard]] Task<Result<void>> open();
  // From now on request() asks for votes on epochs, with this operator's permission. refused: the signer does not permit
  // that key. The key outlives this object.
  [[nodiscard]] Task<Result<void>> act_for(protocol::NetworkId network, const crypto::SigningKey& approver);
  // Whether any key may ask for votes on epochs.
  [[nodiscard]] Task<Result<bool>> has_approver() const;

  // Whether the signer responds. It needs no worker, and the signer uses neither its store nor its key.
  [[nodiscard]] Task<Result<void>> ping() const;

  [[nodiscard]] Task<Result<void>> check() const override;
  [[nodiscard]] ledger::SigningPace pace() const override { return pace_; }
  [[nodiscard]] std::uint64_t billed() const override { return billed_; }
  [[nodiscard]] bool needs_nodes() const override { return true; }
  void request_node(ByteView prefix, const crypto::Hash& left, const crypto::Hash& right,
                    crypto::Signer::Signed then) const override;
  [[nodiscard]] std::optional<ledger::VotePermission> permit(const crypto::Hash& leaf) const override;
  [[nodiscard]] Task<Result<void>> check_permission(std::optional<ledger::VotePermission> permission) const override;
  void request_vote(ByteView prefix, const crypto::Hash& leaf, const ledger::VotePermission& permission,
                    crypto::Signer::Signed then) const override;
  void request_probe(const protocol::NetworkId& network, const crypto::Hash& nonce,
                     crypto::Signer::Signed then) const override;

 private:
  Task<Result<crypto::Signature>> sign(Bytes message) const override;
  Task<Result<crypto::Signature>> ask_for_signature(SignerRequest request) const;
  [[nodiscard]] SignBallot ballot_request(const std::optional<crypto::Hash>& leaf) const;
  Task<Result<SignerResponse>> ask(SignerRequest request, Duration timeout) const;
  Task<Result<SignerResponse>> ask_once(const SignerRequest& request) const;
  void note(const SigningTerms& terms) const;

  mutable net::RpcClient client_;
  std::function<ledger::WorkerId()> worker_;
  RemoteSignerOptions options_;
  protocol::NetworkId network_;
  const crypto::SigningKey* approver_ = nullptr;
  mutable ledger::SigningPace pace_;
  mutable std::uint64_t billed_ = 0;
};

}  // namespace zef::signer
