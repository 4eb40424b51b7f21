#include <unistd.h>

#include "base/log.h"
#include "cli/commands.h"
#include "client/genesis_file.h"
#include "daemon/process.h"
#include "daemon/startup.h"
#include "daemon/validator_key.h"
#include "ledger/identity/seat.h"
#include "ledger/map/shard_map.h"
#include "metrics/roles.h"
#include "signer/gate.h"
#include "signer/sandbox.h"
#include "signer/vault.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

struct SignerFlags : ProcessFlags {
  KeyFlags key;
  std::string listen = "127.0.0.1:0";
  std::filesystem::path genesis;
  std::filesystem::path tls;
  std::string name = "signer";
  std::uint64_t signatures_per_second_max = signer::Gate::Options().signatures_per_second_max;
  bool newcomer = false;
  bool pool = false;
  std::vector<std::string> approvers;
};

struct SignerProcess : ServerProcess {
  std::unique_ptr<signer::Vault> vault;  // needs the loop to its end
  std::unique_ptr<crypto::Signer> key;   // unless it is in a vault
};

// Returns the id that the store must keep while the signer runs.
Task<Result<std::optional<ledger::StoreId>>> admit_store(SignerProcess& process, const SignerFlags& flags,
                                                         const protocol::Network& network, protocol::PublicKey key) {
  const StoreGuard& guard = flags.guard;
  store::ObjectStore& store = process.store->store();
  ZEF_CO_TRY(co_await guard.admit(process.loop, store));
  ZEF_CO_TRY(co_await ledger::find_seat(store, network, key, flags.newcomer));
  co_return guard.pinned();
}

Task<Result<ExitCode>> serve_signer(SignerProcess& process, signer::Gate& gate, pid_t key_process) {
  ZEF_CO_TRY_ASSIGN(const auto& address, gate.start());
  process.stop.serving();
  process.pages->serving([&gate](metrics::Exposition& page) { metrics::describe(page, gate.metrics()); });
  process.pages->watch({.known = [&gate] {
    std::vector<ledger::peer::WorkerFault> faults;
    if (std::string error = gate.key_error(); !error.empty())
      faults.push_back({ledger::peer::cause::signer, std::move(error)});
    return faults;
  }});
  print_server_line({{"ready", true},
                     {"client", net::to_string(address)},
                     {"metrics", process.pages->address()},
                     {"key_process", key_process}});
  log::info("cli", "the signer is listening on {}", net::to_string(address));
  co_await process.stop.asked().wait();
  print_server_line({{"stopped", true}, {"signatures", gate.signatures()}, {"refusals", gate.refusals()}});
  co_return ExitCode::ok;
}

Result<ExitCode> run_signer(const SignerFlags& flags, const Startup& startup) {
  LogFlags log = flags.log;
  log.keep = "stderr";  // a signer may only read the store
  ZEF_TRY(startup.open_logs(log, {"signer", flags.name}));
  ZEF_TRY(check_listeners({{"--listen", flags.listen}, {"--metrics", flags.metrics.listen}}));
  ZEF_TRY_ASSIGN(const auto& address, listen_address("--listen", flags.listen));
  ZEF_TRY_ASSIGN(const auto& genesis, with_join_caution(client::read_known_genesis(flags.genesis)));
  const protocol::Network network(genesis);
  signer::Gate::Options options{
      .address = address, .signatures_per_second_max = flags.signatures_per_second_max, .pool = flags.pool};
  for (const std::string& text : flags.approvers)
    ZEF_TRY_SET(options.approvers.emplace_back(), attributed_to("--approver", public_key_from(text)));
  ZEF_TRY(flags.guard.require_pin());
  if (startup.dry_run) {
    ZEF_TRY(flags.key.check_files(genesis, flags.newcomer));
    return as_exit(ServerProcess().join_validator(flags.tls, flags.name));
  }

  std::unique_ptr<signer::Vault> vault;  // first: nothing of this process is to be in the other one
  if (flags.key.is_file()) {
    auto started = signer::Vault::start(network.id, [&]() -> Result<crypto::SigningKey> {
      ZEF_TRY_ASSIGN(const auto& secret, flags.key.read_secret());
      return flags.key.open_file(secret);
    });
    ZEF_TRY_SET(vault, std::move(started));
  }
  ZEF_TRY(signer::keep_to_itself());
  ZEF_TRY_ASSIGN(auto& secret, vault ? Result<KeyFlags::Secret>() : flags.key.read_secret());

  SignerProcess process;
  if (vault) {
    process.vault = std::move(vault);
    process.vault->serve(process.loop, [] {
      print_err("zef: the process that holds the key has exited: restart the signer\n");
      ::_exit(static_cast<int>(ExitCode::io));
    });
  } else {
    ZEF_TRY_SET(process.key, flags.key.open(process.loop, std::move(secret)));
  }
  const crypto::Signer& key = process.vault ? static_cast<const crypto::Signer&>(*process.vault) : *process.key;

  ZEF_TRY(process.join_validator(flags.tls, flags.name));
  ZEF_TRY(process.open_store(flags.store));
  ZEF_TRY(process.open_metrics(flags.metrics, "signer", flags.name, /*needs_store=*/false));
  ZEF_TRY_SET(options.store_id, run_flow(process.loop, admit_store(process, flags, network, key.public_key())));
  flags.key.warn_of_unspendable_fees(genesis, key.public_key());
  signer::Gate gate({process.loop, process.store->store(), *process.internal, network.id, key}, std::move(options));
  return run_flow(process.loop, serve_signer(process, gate, process.vault ? process.vault->pid() : 0));
}

}  // namespace

void add_signer_command(Program& program) {
  auto [app, flags] = add_server(program, "signer",
                                 "Run a signer, which holds a validator's key and signs for its workers", run_signer);
  app.add_option("--genesis", flags.genesis, "Genesis file of the network")->required();
  flags.key.add_to(app)->required();
  app.add_flag("--newcomer", flags.newcomer,
               "Accept a key that joins the committee in a later epoch (docs/operate/reconfiguration.md)");
  add_tls_option(app, flags.tls);
  app.add_option("--name", flags.name,
                 "Name of this process, which selects NAME.pem and NAME.key in the --tls directory");
  app.add_option("--listen", flags.listen,
                 "Address for mutual TLS connections from workers, as HOST:PORT. Port 0: any free port");
  add_ranged(app, "--signatures-per-second", flags.signatures_per_second_max, 1, 1'000'000,
             "Rate limit in signatures per second for each worker. Further requests wait");
  app.add_flag("--pool", flags.pool,
               "Serve a pool: sign for every worker that was started with --name auto and presents the certificate "
               "'pool'");
  app.add_option(
      "--approver", flags.approvers,
      "Operator's key that may request votes on epochs (see 'zef epoch approve --signer'), as 64 hexadecimal "
      "digits or a key file");
  // Generated configuration files contain this key, and an unknown key stops every command.
  app.add_flag("--refuse-opaque-roots")
      ->description("Has no effect: a signer always refuses a batch root that it has not computed");
  flags.key.add_server_options_to(app);
  flags.add_to(app);
}

}  // namespace zef::cli
