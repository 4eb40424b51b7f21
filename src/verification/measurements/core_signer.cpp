#include "measurements/core_signer.h"

#include <fmt/core.h>

#include "client/genesis_file.h"
#include "codec/json.h"
#include "crypto/sealed.h"
#include "files/private_file.h"
#include "ledger/identity/store_id.h"
#include "ledger/map/shard_map.h"
#include "ledger/ownership/takeover.h"
#include "net/asio_transport.h"
#include "net/flow.h"
#include "net/system_rng.h"
#include "store/open_store.h"

namespace zef::measurements {

using namespace localnet;

namespace {

constexpr std::string_view signer_passphrase = "of a benchmark";
constexpr const char* worker_name = "w0";
constexpr Duration start_time_max = std::chrono::seconds(30);

std::string store_url(const ScratchDirectory& directory) { return "file://" + (directory.path() / "store").string(); }

}  // namespace

Result<std::unique_ptr<CoreSigner>> CoreSigner::start(net::Loop& loop, const protocol::Genesis& genesis,
                                                      const crypto::SigningKey& key, ledger::WorkerId worker) {
  std::unique_ptr<CoreSigner> out(new CoreSigner);
  ZEF_TRY(out->make_directory(loop, genesis, key, worker));
  const std::filesystem::path& dir = out->directory_->path();
  ZEF_TRY_ASSIGN(auto& process,
                 ChildProcess::spawn(
                     {"signer", "--genesis", (dir / "genesis.json").string(), "--key", (dir / "key").string(),
                      "--passphrase-file", (dir / "passphrase").string(), "--tls", (dir / "tls").string(), "--store",
                      store_url(*out->directory_), "--store-id", out->store_id_, "--signatures-per-second", "1000000"},
                     dir / "signer.log"));
  out->process_.emplace(std::move(process));
  ZEF_TRY_ASSIGN(const auto& address, out->wait_until_ready());
  ZEF_TRY_ASSIGN(const auto& files, net::make_node_certificate(dir / "tls", worker_name));
  ZEF_TRY_SET(out->transport_, net::make_tls_transport(loop, files));
  out->remote_ = std::make_unique<signer::RemoteSigner>(loop, *out->transport_, address, [worker] { return worker; });
  ZEF_TRY(net::run_flow(loop, out->remote_->open()));
  return out;
}

Result<void> CoreSigner::make_directory(net::Loop& loop, const protocol::Genesis& genesis,
                                        const crypto::SigningKey& key, ledger::WorkerId worker) {
  ZEF_TRY_SET(directory_, ScratchDirectory::make("signer"));
  const std::filesystem::path& dir = directory_->path();
  ZEF_TRY(client::write_genesis(dir / "genesis.json", genesis));
  ZEF_TRY(files::write_private_file(dir / "passphrase", as_bytes(signer_passphrase)));
  crypto::SecretBytes secret(signer_passphrase.size());
  std::ranges::copy(signer_passphrase, secret.data());
  ZEF_TRY(crypto::write_sealed_file(dir / "key", key, secret, crypto::seal_parameters_min));
  ZEF_TRY(net::make_internal_ca(dir / "tls"));
  ZEF_TRY(net::make_node_certificate(dir / "tls", "signer"));

  net::SystemRng rng;
  ZEF_TRY_ASSIGN(auto& store, store::open_store(loop, store_url(*directory_), {}));
  const protocol::Network network(genesis);
  const auto index = network.committee.index_of(key.public_key());
  ZEF_CHECK(index);
  ZEF_TRY_ASSIGN(const auto& id,
                 net::run_flow(loop, ledger::set_up_store(*store, rng, {network.id, *index}, {worker_name})));
  store_id_ = id.hex();
  ZEF_TRY(net::run_flow(
      loop,
      ledger::begin_worker(
          loop, *store, rng,
          {.id = worker, .name = worker_name, .client_address = "127.0.0.1:1", .internal_address = "127.0.0.1:1"})));
  return {};
}

Result<net::Address> CoreSigner::wait_until_ready() {
  net::Loop waiting;  // nothing else runs yet
  const MonotonicTime give_up = waiting.now() + start_time_max;
  while (waiting.now() < give_up) {
    while (const auto line = process_->take_line()) {
      const auto json = codec::Json::parse(*line, nullptr, false);
      if (!json.is_object() || !json.value("ready", false)) continue;
      key_process_ = json.value("key_process", 0);
      return net::parse_address(json.value("client", std::string()));
    }
    if (process_->reap()) break;
    waiting.turn(std::chrono::milliseconds(10));
  }
  return fail(ErrorKind::unavailable, fmt::format("the signer did not start: {}", process_->last_words()));
}

double CoreSigner::processor_us() const {
  return static_cast<double>(processor_us_of(key_process_) + process_->processor_us());
}

}  // namespace zef::measurements
