#include "wallet/session.h"

#include "base/log.h"
#include "client/connection/transport.h"
#include "client/epochs_file.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "client/quorum/directory_follower.h"
#include "crypto/verify_check.h"
#include "wallet/file/saved_network.h"

namespace zef::wallet {

Session::Session(protocol::Genesis of) : genesis(std::move(of)), network(genesis) {}
Session::~Session() = default;

Result<std::unique_ptr<Session>> Session::open(const SessionFiles& files, const WalletUse& use) {
  std::unique_ptr<Session> session;
  if (files.genesis.empty()) {
    ZEF_TRY_ASSIGN(auto& saved, read_saved_network(files.wallet));
    if (!saved.found)
      return fail(ErrorKind::invalid_input,
                  "the wallet " + files.wallet.string() + " remembers no network, so it needs a genesis file");
    session.reset(new Session(std::move(saved.found->genesis)));
    ZEF_TRY(session->recall(saved.found->saved));
  } else {
    ZEF_TRY_ASSIGN(auto& genesis, client::read_known_genesis(files.genesis));
    session.reset(new Session(std::move(genesis)));
  }
  ZEF_TRY_SET(session->wallet, Wallet::open(files.wallet, session->loop, session->network, use));
  if (!session->follower_ && files.network.empty()) return session;
  ZEF_TRY(session->connect(files.network));
  session->wallet->connect(*session->quorum);
  return session;
}

Result<void> Session::recall(const client::SavedDirectory& saved) {
  ZEF_TRY_SET(follower_, client::DirectoryFollower::open(loop, network, saved));
  return {};
}

void Session::connect_by_directory() {
  transport = client::make_transport(loop, follower_->allowed_hosts());
  quorum = std::make_unique<client::QuorumDriver>(loop, rng, *transport, network, follower_->first_addresses());
  follower_->follow(*quorum, [this] {
    // A session that only reads may be unable to save. The next one then asks again.
    if (const auto kept = wallet ? save_directory(wallet->file(), follower_->saved()) : Result<void>(); !kept)
      log::debug("wallet", "cannot save the directory: {}", kept.error().message);
  });
}

Result<void> Session::connect(const std::filesystem::path& network_file) {
  // What validators sign is believed when it verifies.
  ZEF_TRY(crypto::check_verification());
  if (follower_) {
    connect_by_directory();
    return {};
  }
  ZEF_TRY_ASSIGN(const auto& file, client::read_network_file(network_file, network));
  const auto epochs = client::epochs_path(network_file);
  ZEF_TRY(client::read_epochs_file(epochs, network));
  transport = client::make_transport(loop);
  quorum = std::make_unique<client::QuorumDriver>(loop, rng, *transport, network, client::addresses_of(file));
  quorum->on_epochs([this, epochs] {
    // Else the next session asks again.
    if (const auto kept = client::write_epochs_file(epochs, network); !kept)
      log::debug("wallet", "cannot save the epochs file: {}", kept.error().message);
  });
  return {};
}

Result<void> Session::unlock(const crypto::Passphrase& passphrase) {
  return crypto::open_with(passphrase, [&](const crypto::SecretBytes& secret) { return wallet->unlock(secret); });
}

}  // namespace zef::wallet
