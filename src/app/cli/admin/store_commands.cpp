#include "cli/admin/store_commands.h"

#include <fmt/core.h>

#include "cli/wallet/session.h"
#include "client/genesis_file.h"
#include "daemon/server_flags.h"
#include "daemon/store_guard.h"
#include "ledger/epochs.h"
#include "ledger/public_urls.h"
#include "ledger/seat.h"
#include "ledger/shard_map.h"
#include "net/flow.h"
#include "net/system_rng.h"
#include "store/errors.h"
#include "store/open_store.h"
#include "store/server_store.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

// Two public buckets, or none.
struct PublicFlags {
  ledger::PublicUrls urls;

  void add_to(CLI::App& app) {
    app.add_option("--certified", urls.certified,
                   "Publish there what was executed: the URL of a bucket that anybody may read. Payments, balances and "
                   "memos are public from then on, for ever");
    app.add_option("--states", urls.states, "And there the accounts");
  }
  [[nodiscard]] Result<void> check() const {
    if (urls.certified.empty() != urls.states.empty())
      return fail(ErrorKind::invalid_input, "--certified and --states belong together: give both");
    for (const std::string& url : {urls.certified, urls.states})
      if (!url.empty()) ZEF_TRY(store::check_store_url(url));
    if (!urls.certified.empty() && urls.certified == urls.states)
      return fail(ErrorKind::invalid_input, "--certified and --states name the same place: give each its own");
    return {};
  }
};

// Whether everybody may read the store at this URL, in which nothing need be yet: an object is made for the question.
Task<Result<store::Exposure>> exposure_of_new(store::ServerStore& server, Rng& rng, std::string url) {
  if (!store::is_remote_store(url)) co_return store::Exposure::unknown;
  const std::string key = fmt::format("probe-{:016x}", rng.next_u64());
  const auto made = co_await server.store().put_if_absent(key, store::content(to_bytes("who may read this?")));
  if (!made) co_return std::unexpected(store::to_error(made.error()));
  const store::Exposure exposure = co_await server.exposure(key);
  (void)co_await server.store().del(key);  // left behind, it harms nobody
  co_return exposure;
}

// Before anything relies on them.
Result<void> check_public(net::Loop& loop, Rng& rng, const ledger::PublicUrls& urls) {
  for (const std::string& url : {urls.certified, urls.states}) {
    if (url.empty()) continue;
    ZEF_TRY_ASSIGN(auto& store, store::ServerStore::open(loop, rng, url));
    ZEF_TRY(run_flow(loop, store->reach()));
    const auto exposure = run_flow(loop, exposure_of_new(*store, rng, url));
    if (!exposure)
      print_err(fmt::format("warning: nothing can be written to {}: {}\n", url, exposure.error().message));
    else if (*exposure == store::Exposure::closed)
      print_err(fmt::format("warning: {}\n", store::too_closed(url)));
  }
  return {};
}

Result<std::unique_ptr<store::ServerStore>> open_reachable(net::Loop& loop, Rng& rng, const StoreFlags& flags) {
  auto store = store::ServerStore::open(loop, rng, flags.url, flags.threads);
  if (!store) return store;
  ZEF_TRY(run_flow(loop, (*store)->reach()));
  return store;
}

struct InitFlags {
  StoreFlags store;
  StoreGuard guard;
  PublicFlags published;
  std::filesystem::path genesis;
  std::uint64_t validator = 0;
  std::uint64_t workers = 2;
  bool newcomer = false;
  std::filesystem::path network;
};

Result<ExitCode> run_init(const InitFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& genesis, client::read_genesis(flags.genesis));
  const std::size_t known = genesis.validators.size();
  if (flags.validator >= (flags.newcomer ? protocol::committee_size_max : known))
    return fail(
        ErrorKind::invalid_input,
        fmt::format("--validator {}: this network began with validators 0 to {}; --newcomer makes the store of one "
                    "that comes in later",
                    flags.validator, known - 1));
  if (flags.newcomer && flags.network.empty())
    return fail(ErrorKind::invalid_input,
                "--newcomer needs --network: a validator that does not know today's committee believes an earlier one");
  ZEF_TRY(flags.published.check());
  std::unique_ptr<WalletSession> session;
  if (!flags.network.empty()) {
    WalletFlags files;
    files.genesis = flags.genesis;
    files.network = flags.network;
    ZEF_TRY_ASSIGN(auto& opened, WalletSession::open_newest(files));
    session = std::move(opened);
    if (flags.newcomer && !session->knows_newest())
      return fail(ErrorKind::unavailable,
                  "too few validators say which epoch is the newest: try again, or ask an operator for the file "
                  "network.json.epochs, which names today's");
  }
  net::Loop loop;
  net::SystemRng rng;
  ZEF_TRY_ASSIGN(auto& store, open_reachable(loop, rng, flags.store));
  ZEF_TRY(run_flow(loop, flags.guard.check_pin(store->store())));
  ZEF_TRY_ASSIGN(const auto& exposure, run_flow(loop, exposure_of_new(*store, rng, flags.store.url)));
  if (exposure == store::Exposure::open) return fail(ErrorKind::refused, store::too_open(flags.store.url));
  std::vector<std::string> names;
  for (std::uint64_t i = 0; i < flags.workers; ++i) names.push_back(fmt::format("w{}", i));
  const ledger::StoreIdentity identity{protocol::network_id_of(genesis),
                                       protocol::ValidatorIndex(static_cast<std::uint16_t>(flags.validator))};
  if (flags.newcomer)
    ZEF_TRY(run_flow(loop, ledger::mark_newcomer_store(store->store(), session->network.newest().epoch)));
  ZEF_TRY_ASSIGN(const auto& id, run_flow(loop, ledger::set_up_store(store->store(), rng, identity, std::move(names))));
  if (session) {
    ZEF_TRY(run_flow(loop, ledger::write_epochs(store->store(), session->network)));
    print_out(fmt::format("the newest epoch that is known is {}\n", session->network.newest().epoch.value()));
  }
  const std::string name =
      flags.newcomer ? fmt::format("validator {}", flags.validator) : genesis.validators[flags.validator].name;
  print_out(fmt::format("the store belongs to {} of network {}\n", name, identity.network.hex()));
  print_out(fmt::format("its id is {}: give it to every server, as --store-id or ZEF_STORE_ID\n", id.hex()));
  if (flags.published.urls.certified.empty()) return ExitCode::ok;
  ZEF_TRY(check_public(loop, rng, flags.published.urls));
  ZEF_TRY(run_flow(loop, ledger::write_public_urls(store->store(), flags.published.urls)));
  return ExitCode::ok;
}

Result<ExitCode> run_id(const StoreFlags& flags) {
  net::Loop loop;
  net::SystemRng rng;
  ZEF_TRY_ASSIGN(auto& store, open_reachable(loop, rng, flags));
  ZEF_TRY_ASSIGN(const auto& id, run_flow(loop, ledger::assign_store_id(store->store(), rng)));
  print_out(id.hex() + "\n");
  return ExitCode::ok;
}

struct PublishFlags {
  StoreFlags store;
  PublicFlags published;
  bool off = false;
};

Result<ExitCode> run_publish(const PublishFlags& flags) {
  ZEF_TRY(flags.published.check());
  const ledger::PublicUrls& urls = flags.published.urls;
  if (flags.off && !urls.certified.empty())
    return fail(ErrorKind::invalid_input, "--off ends publishing: leave --certified and --states out");
  net::Loop loop;
  net::SystemRng rng;
  ZEF_TRY_ASSIGN(auto& store, open_reachable(loop, rng, flags.store));
  ZEF_TRY(run_flow(loop, ledger::check_initialised(store->store())));
  if (flags.off || !urls.certified.empty()) {
    ZEF_TRY(check_public(loop, rng, urls));
    ZEF_TRY(run_flow(loop, ledger::write_public_urls(store->store(), urls)));
  }
  ZEF_TRY_ASSIGN(const auto& now, run_flow(loop, ledger::read_public_urls(store->store())));
  if (now.certified.empty())
    print_out("nothing is published\n");
  else
    print_out(fmt::format("certified operations are published at {}\naccounts at {}\n", now.certified, now.states));
  return ExitCode::ok;
}

}  // namespace

void add_store_commands(Program& program) {
  CLI::App& group = add_group(program.app, "store", "Object stores of validators");
  const auto flags = std::make_shared<InitFlags>();
  CLI::App& app = add_command(program, group, "init",
                              "Initialises a new validator's store. Run it once, never for a key that has voted",
                              [flags] { return run_init(*flags); });
  app.add_option("--genesis", flags->genesis, "The network's genesis file")->required();
  app.add_option("--validator", flags->validator, "The validator's place in the committee, from 0 on")->required();
  app.add_option("--workers", flags->workers, "How many; they are named w0, w1, ...")
      ->check(CLI::Range(1, 1024))
      ->capture_default_str();
  app.add_flag("--newcomer", flags->newcomer, "It comes into the committee with a later epoch (docs/epochs.md)");
  app.add_option(
      "--network", flags->network,
      "network.json: the epochs that its validators know are put into the store, so that nobody can tell others");
  flags->published.add_to(app);
  flags->store.add_to(app);
  flags->guard.add_pin_to(app);

  const auto identified = std::make_shared<StoreFlags>();
  identified->add_to(add_command(program, group, "id", "Prints the store's id; a store of an earlier release gets one",
                                 [identified] { return run_id(*identified); }));

  const auto publish = std::make_shared<PublishFlags>();
  CLI::App& publishing =
      add_command(program, group, "publish", "Says where the validator publishes its books for auditors; or shows it",
                  [publish] { return run_publish(*publish); });
  publish->published.add_to(publishing);
  publishing.add_flag("--off", publish->off, "Publish nothing any more; what is public stays");
  publish->store.add_to(publishing);
}

}  // namespace zef::cli
