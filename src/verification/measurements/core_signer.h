// `zef signer` in processes of its own, for the benchmark of one worker: its directory, its store, and the connection to it.
//
// Thread rule: the loop's thread, which is the main thread.
#pragma once

#include <memory>
#include <optional>

#include "crypto/keys.h"
#include "ledger/objects/ids.h"
#include "localnet/child_process.h"
#include "localnet/scratch_directory.h"
#include "net/loop.h"
#include "protocol/genesis.h"
#include "signer/remote_signer.h"

namespace zef::measurements {

class CoreSigner {
 public:
  // Signs for this worker with the key, which is of the genesis.
  [[nodiscard]] static Result<std::unique_ptr<CoreSigner>> start(net::Loop& loop, const protocol::Genesis& genesis,
                                                                 const crypto::SigningKey& key,
                                                                 ledger::WorkerId worker);

  [[nodiscard]] const crypto::Signer& signer() const { return *remote_; }
  [[nodiscard]] double processor_us() const;  // of both its processes until now

 private:
  CoreSigner() = default;
  Result<void> make_directory(net::Loop& loop, const protocol::Genesis& genesis, const crypto::SigningKey& key,
                              ledger::WorkerId worker);
  Result<net::Address> wait_until_ready();

  std::unique_ptr<localnet::ScratchDirectory> directory_;
  std::string store_id_;
  std::optional<localnet::ChildProcess> process_;
  pid_t key_process_ = 0;
  std::unique_ptr<net::Transport> transport_;
  std::unique_ptr<signer::RemoteSigner> remote_;
};

}  // namespace zef::measurements
