// The process that holds the key: a child of the signer. It decrypts the key file, restricts itself to one socket to
// its parent (signer/sandbox.h), and signs allowed messages (signer/allowed.h). The parent, which faces the network,
// never has the key or its passphrase in memory.
//
// On the socket: frames (net/frame_parser.h). First one from the child: KeyOpened. Then requests of u64 id and message,
// each answered by the same id and the signature, or by the id alone: not allowed.
//
// The child ends with its parent, and the parent is to end when `on_gone` is called.
#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <unordered_map>

#include "crypto/keys.h"
#include "files/descriptor.h"
#include "net/loop.h"
#include "net/transport.h"
#include "protocol/types.h"

namespace zef::signer {

class Vault final : public crypto::Signer {
 public:
  // Forks the child, and waits until `open` has returned the key or an error there. `open` may prompt on the terminal.
  // Call this before starting any thread.
  using Open = std::function<Result<crypto::SigningKey>()>;
  [[nodiscard]] static Result<std::unique_ptr<Vault>> start(const protocol::NetworkId& network, const Open& open);
  ~Vault() override;  // ends the child

  // From now on it signs. The loop outlives it.
  void serve(net::Loop& loop, std::move_only_function<void()> on_gone);

  [[nodiscard]] const crypto::PublicKey& public_key() const override { return key_; }
  void request(ByteView message, Signed then) const override;
  [[nodiscard]] pid_t pid() const { return child_; }

 private:
  Vault(pid_t child, files::Descriptor socket) : child_(child), socket_(std::move(socket)) {}
  void on_frame(ByteView frame);

  pid_t child_;
  files::Descriptor socket_;  // until serve()
  crypto::PublicKey key_;
  mutable std::uint64_t last_id_ = 0;
  mutable std::unordered_map<std::uint64_t, Signed> waiting_;
  mutable Bytes scratch_;
  std::unique_ptr<net::Connection> connection_;
};

}  // namespace zef::signer
