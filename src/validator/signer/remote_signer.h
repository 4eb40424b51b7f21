// The signer of a worker whose key is in another process (signer/gate.h): asks it over mutual TLS, and again while it is
// away. What it signed nobody has to know: the same bytes are signed as often as they are asked for.
//
// Thread rule: one executor.
#pragma once

#include <functional>
#include <memory>

#include "base/task.h"
#include "crypto/signer.h"
#include "ledger/ids.h"
#include "net/rpc.h"

namespace zef::signer {

// What a signature of another process costs in time on processors, a worker pays at most so often. Its log gathers
// records for longer.
inline constexpr Duration signing_period = std::chrono::milliseconds(5);

class RemoteSigner final : public crypto::Signer {
 public:
  struct Options {
    Duration answer_time_max = std::chrono::seconds(3);  // of one try
    Duration patience = std::chrono::seconds(10);        // of one signature; of open() three times as much
  };
  // `worker`: for whom it asks, known when the first signature is wanted.
  RemoteSigner(Executor& executor, net::Transport& transport, net::Address address,
               std::function<ledger::WorkerId()> worker, Options options);
  RemoteSigner(Executor& executor, net::Transport& transport, net::Address address,
               std::function<ledger::WorkerId()> worker)
      : RemoteSigner(executor, transport, std::move(address), std::move(worker), Options{}) {}
  ~RemoteSigner() override;

  // Learns which key it is; before anything else.
  [[nodiscard]] Task<Result<void>> open();

  [[nodiscard]] const crypto::PublicKey& public_key() const override;
  void request(ByteView message, Signed then) const override;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace zef::signer
