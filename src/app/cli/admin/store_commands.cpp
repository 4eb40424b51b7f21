#include <fmt/core.h>
#include <unistd.h>

#include "books/last_head.h"
#include "cli/commands.h"
#include "client/genesis_file.h"
#include "daemon/anchor_setup.h"
#include "daemon/publication_check.h"
#include "daemon/server_flags.h"
#include "daemon/store_access.h"
#include "daemon/store_location.h"
#include "daemon/store_setup.h"
#include "daemon/store_upgrade.h"
#include "ledger/anchor/anchor.h"
#include "ledger/identity/formats.h"
#include "ledger/identity/seat.h"
#include "ledger/identity/store_id.h"
#include "ledger/identity/store_identity.h"
#include "ledger/objects/objects.h"
#include "ledger/public_urls.h"
#include "setup/join.h"
#include "store/file_markers.h"
#include "store/open_store.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

// Where to publish: one URL, or its two parts.
struct PublicFlags {
  std::string url;
  ledger::PublicUrls parts;

  void add_to(CLI::App& app) {
    app.add_option("--certified", parts.certified,
                   "Publish for auditors at a public URL, given here as URL/certified. Needs --states. Payments, "
                   "balances and memos become public permanently");
    app.add_option("--states", parts.states, "With --certified URL/certified: the matching location URL/states");
  }
  // Empty if none is given.
  [[nodiscard]] Result<ledger::PublicUrls> urls() const {
    if (url.empty() && parts == ledger::PublicUrls{}) return parts;
    if (!url.empty() && parts != ledger::PublicUrls{})
      return invalid_usage("the URL replaces --certified and --states: omit them");
    if (parts.certified.empty() != parts.states.empty())
      return invalid_usage("--certified and --states must be used together");
    auto both = url.empty()
                    ? parts
                    : ledger::PublicUrls{store::part_of_store(url, "certified"), store::part_of_store(url, "states")};
    for (const std::string& one : {both.certified, both.states}) ZEF_TRY(store::check_store_url(one));
    if (const auto together = check_one_location(both); !together)
      return invalid_usage("{}: name that URL alone, with 'zef store publish URL'", together.error().message);
    return both;
  }
};

// Creates nothing, because the workers may run as another user.
Result<void> check_writable(const std::filesystem::path& directory) {
  std::filesystem::path nearest = directory;
  while (!path_exists(nearest) && nearest.has_relative_path()) nearest = nearest.parent_path();
  std::error_code ignored;
  if (std::filesystem::is_directory(nearest, ignored) && ::access(nearest.c_str(), W_OK | X_OK) == 0) return {};
  return fail(ErrorKind::io, fmt::format("cannot publish in {}: {} is not a writable directory", directory.string(),
                                         nearest.string()));
}

// Before anything relies on them.
Result<void> check_public(const ledger::PublicUrls& urls, const ledger::StoreIdentity& identity) {
  for (const std::string& url : {urls.certified, urls.states}) {
    if (url.empty()) continue;
    if (const auto directory = store::directory_of_store(url)) ZEF_TRY(check_writable(*directory));
    ZEF_TRY(store::upgrade_directory(url));
    StoreAccess access;
    ZEF_TRY(access.reach(url));
    ZEF_TRY(attributed_to(url, access.run(check_public_bucket(*access.server, identity))));
    const auto exposure = access.run(exposure_of_new(*access.server, access.rng, url));
    if (!exposure)
      return fail(exposure.error().kind, fmt::format("cannot write to {}: {}", url, exposure.error().message));
    if (*exposure == store::Exposure::closed) print_err("warning: {}\n", store::too_closed(url));
  }
  return {};
}

// The newest head in the bucket, if it is this store's. A store of an earlier release does not know its key, so there the
// head must only be intact.
Result<std::optional<books::SignedHead>> own_head_in(const std::string& url,
                                                     const std::optional<protocol::PublicKey>& key) {
  StoreAccess bucket;
  ZEF_TRY(bucket.reach(url));
  const auto read = [&](std::string name) {
    return bucket.run(ledger::read_object<books::SignedHead>(bucket.store(), std::move(name)));
  };
  ZEF_TRY_ASSIGN(const auto& copy, read(std::string(books::newest_head_key)));
  if (!copy || key) return copy && books::is_signed_by(*key, *copy) ? copy : std::nullopt;
  ZEF_TRY_ASSIGN(const auto& original, read(books::head_key(copy->head.number)));
  return original == copy ? copy : std::nullopt;
}

// Once this store has a chain of heads, the bucket must hold it.
Result<void> check_continues(StoreAccess& own, const std::string& url) {
  if (url.empty()) return {};
  ZEF_TRY_ASSIGN(const auto& last, own.run(books::read_last_head(own.store())));
  if (last.head) {
    StoreAccess bucket;
    ZEF_TRY(bucket.reach(url));
    return attributed_to(url, bucket.run(books::check_bucket_continues(bucket.store(), *last.head)));
  }
  const auto present = own_head_in(url, std::nullopt);
  if (!present || !*present) return {};  // a damaged head does not show whose it is
  ZEF_TRY_ASSIGN(const auto& key, own.run(ledger::bound_key_of(own.store())));
  ZEF_TRY_ASSIGN(const bool used, own.run(ledger::has_had_workers(own.store())));
  if (key ? books::is_signed_by(*key, **present) : used) return {};
  return fail(ErrorKind::refused,
              fmt::format("{} holds the history of another key, which this key would continue permanently: publish in "
                          "an empty bucket or prefix",
                          url));
}

struct InitFlags {
  StoreFlags store;
  StoreGuard guard;
  PublicFlags published;
  std::filesystem::path genesis;
  std::uint64_t validator = 0;
  std::uint64_t workers = 2;
  bool newcomer = false;
  bool key_is_unused = false;
  std::filesystem::path network;
  std::string anchor;
  bool accept_rollback_risk = false;
  UnattendedSetup unattended;
};

Result<void> run_init(const InitFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& genesis, client::read_genesis(flags.genesis));
  const std::size_t known = genesis.validators.size();
  if (flags.validator >= (flags.newcomer ? protocol::committee_size_max : known))
    return invalid_usage(
        "--validator {}: the genesis has validators 0 to {}; add --newcomer for a validator that joins in a later "
        "epoch",
        flags.validator, known - 1);
  if (flags.newcomer && flags.network.empty())
    return invalid_usage(
        "--newcomer needs --network: a validator that does not know the current committee would trust a retired one");
  ZEF_TRY_ASSIGN(const auto& urls, flags.published.urls());
  // A pinned store is only checked, and a newcomer's store refuses every key that may have voted.
  if (!flags.key_is_unused && flags.unattended.until.empty() && flags.guard.id.empty() && !flags.newcomer)
    return fail(ErrorKind::refused,
                "a key that has voted with another store would vote twice with a new one. If this validator's key has "
                "never voted, add --key-is-unused. Otherwise see docs/incidents/lost-store.md");
  // No server runs on a store without an anchor, so the enrolment may follow.
  if (!flags.anchor.empty())
    ZEF_TRY(check_rollback_protection(flags.anchor, flags.store.url, flags.accept_rollback_risk));
  std::unique_ptr<wallet_app::WalletSession> session;
  if (!flags.network.empty()) {
    ZEF_TRY_SET(session, wallet_app::WalletSession::open_newest({.genesis = flags.genesis, .network = flags.network}));
    if (flags.newcomer) ZEF_TRY(setup::check_epoch_is_current(*session));
  }
  const ledger::StoreIdentity identity{protocol::network_id_of(genesis),
                                       protocol::ValidatorIndex(static_cast<std::uint16_t>(flags.validator))};
  ZEF_TRY_ASSIGN(const auto& id, initialise({.store = flags.store,
                                             .guard = flags.guard,
                                             .identity = identity,
                                             .workers = flags.workers,
                                             .epochs = session ? &session->network : nullptr,
                                             .newcomer = flags.newcomer,
                                             .anchor = flags.anchor},
                                            flags.unattended));
  if (session) print_out("the latest known epoch is {}\n", session->network.newest().epoch.value());
  const std::string name =
      flags.newcomer ? fmt::format("validator {}", flags.validator) : genesis.validators[flags.validator].name;
  print_out("the store belongs to {} of network {}\n", name, identity.network.hex());
  print_out("its id is {}: pass it to every server as --store-id or ZEF_STORE_ID\n", id.hex());
  if (flags.anchor.empty() && !flags.accept_rollback_risk)
    print_out("servers need an external anchor: unless the store has one, run 'zef store anchor'\n");
  if (urls.certified.empty()) return {};
  ZEF_TRY(check_public(urls, identity));
  StoreAccess access;
  ZEF_TRY(access.open(flags.store.url, flags.store.threads));
  ZEF_TRY(check_continues(access, urls.certified));
  return access.run(ledger::write_public_urls(access.store(), urls));
}

struct PinnedStoreFlags {
  StoreFlags store;
  StoreGuard guard;

  void add_to(CLI::App& app) {
    store.add_to(app);
    guard.add_pin_to(app);
  }
};

// It prints an id that differs from the pinned one, so that the operator can compare them.
Result<void> run_id(const PinnedStoreFlags& flags) {
  StoreAccess access;
  ZEF_TRY(access.reach(flags.store.url, flags.store.threads));
  ZEF_TRY_ASSIGN(const auto& present, access.run(ledger::read_store_id(access.store())));
  if (!present) ZEF_TRY(access.run(flags.guard.check_pin(*access.server)));
  ZEF_TRY_ASSIGN(const auto& id, access.run(ledger::assign_store_id(access.store(), access.rng)));
  print_out(id.hex() + "\n");
  return {};
}

struct UpgradeFlags : PinnedStoreFlags {
  std::string anchor;
};

Result<void> run_upgrade(const UpgradeFlags& flags) {
  ZEF_TRY(upgrade_store(flags.store, flags.guard, flags.anchor));
  print_out("the store has format {}\n", ledger::store_format);
  return {};
}

struct EnrolFlags : PinnedStoreFlags {
  std::string url;
  ledger::OperatorConfirmation confirmed;
  bool accept_rollback_risk = false;
};

Result<void> run_enrol(const EnrolFlags& flags) {
  StoreAccess access;
  ZEF_TRY(access.reach(flags.store.url, flags.store.threads));
  ZEF_TRY(access.run(flags.guard.check_pin(*access.server)));
  if (!flags.url.empty()) ZEF_TRY(check_rollback_protection(flags.url, flags.store.url, flags.accept_rollback_risk));
  ZEF_TRY(enrol_store(flags.store.url, flags.url, flags.confirmed));
  print_out("the store is enrolled: pass the anchor's URL as --anchor or ZEF_ANCHOR, and never back the anchor up\n");
  return {};
}

struct PublishFlags {
  StoreFlags store;
  PublicFlags published;
  bool off = false;
};

// Earlier releases kept no record of their last head, so it is taken from the present bucket.
Result<void> note_present_head(StoreAccess& own, bool stops) {
  const auto urls = own.run(ledger::read_public_urls(own.store()));
  if (!urls || urls->certified.empty()) return {};
  ZEF_TRY_ASSIGN(const auto& key, own.run(ledger::bound_key_of(own.store())));
  const auto head = own_head_in(urls->certified, key);
  if (head) return *head ? own.run(books::note_public_head(own.store(), **head)) : Result<void>();
  ZEF_TRY_ASSIGN(const auto& last, own.run(books::read_last_head(own.store())));
  if (last.head) return {};
  const std::string risk =
      fmt::format("cannot read the last public head in {}, so a new bucket may lack it and fork the history: {}",
                  urls->certified, head.error().message);
  if (!stops)
    return fail(ErrorKind::refused,
                risk + ". Restore access, or run 'zef store publish --off' if nothing was ever published there");
  print_err("warning: {}\n", risk);
  return {};
}

Result<void> run_publish(const PublishFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& urls, flags.published.urls());
  if (flags.off && !urls.certified.empty()) return invalid_usage("--off cannot be combined with a URL");
  StoreAccess access;
  ZEF_TRY(access.reach(flags.store.url, flags.store.threads));
  ZEF_TRY(access.run(ledger::check_initialised(access.store())));
  if (flags.off || !urls.certified.empty()) {
    ZEF_TRY(access.run(ledger::check_format(access.loop, access.store())));
    ZEF_TRY_ASSIGN(const auto& identity, access.run(ledger::read_identity(access.store())));
    ZEF_TRY(check_public(urls, identity));
    ZEF_TRY(note_present_head(access, flags.off));
    ZEF_TRY(check_continues(access, urls.certified));
    ZEF_TRY(access.run(ledger::write_public_urls(access.store(), urls)));
  }
  ZEF_TRY_ASSIGN(const auto& now, access.run(ledger::read_public_urls(access.store())));
  if (now.certified.empty())
    print_out("nothing is published\n");
  else
    print_out("certified operations are published at {}\naccount states are published at {}\n", now.certified,
              now.states);
  return {};
}

}  // namespace

void add_store_commands(Program& program) {
  CLI::App& group = add_group(program.app, "store", "Initialise and configure a validator's object store");
  auto [app, flags] = add_command(
      program, group, "init",
      "Check and initialise the store of a new validator. Run this once, and never for a key that has already voted",
      run_init);
  app.add_option("--genesis", flags.genesis, "Genesis file of the network")->required();
  app.add_option("--validator", flags.validator, "Index of the validator in the committee, counting from 0")
      ->required();
  add_ranged(app, "--workers", flags.workers, 1, 1024, "Initial number of workers, which are named w0, w1, ...");
  app.add_flag("--key-is-unused", flags.key_is_unused,
               "Confirm that the validator's key has never voted, so that it may get an empty store. Required without "
               "--newcomer, --until or --store-id");
  app.add_flag("--newcomer", flags.newcomer,
               "Initialise the store of a validator that joins in a later epoch. Needs --network "
               "(docs/operate/reconfiguration.md)");
  app.add_option("--network", flags.network,
                 "Path of network.json. The command fetches the network's epochs and records them in the store, so "
                 "that the validator rejects a forged epoch history");
  app.add_option(
      "--until", flags.unattended.until,
      "Instead of --key-is-unused, for jobs that may be run again: the last day (YYYY-MM-DD, UTC, at most 7 days "
      "ahead) on which a store without a pinned id may be initialised");
  app.add_option("--config-map", flags.unattended.config_map,
                 "In a Kubernetes pod: name of the ConfigMap that records the store's id. If the ConfigMap exists, the "
                 "store is only checked against that id");
  app.add_option(
      "--anchor", flags.anchor,
      "URL of an external anchor in which to enrol the new store (docs/operate/object-stores.md#the-anchor)");
  add_rollback_risk_flag(app, flags.accept_rollback_risk);
  flags.published.add_to(app);
  flags.store.add_to(app);
  flags.guard.add_pin_to(app);

  auto [id_app, identified] = add_command(
      program, group, "id", "Print the store's id. Without --store-id, a store that has no id gets a new one", run_id);
  identified.add_to(id_app);

  auto [upgrading, upgrade] = add_command(program, group, "upgrade",
                                          "Convert a store that an earlier zef release wrote. If the validator still "
                                          "runs that release, stop it first. Safe to repeat after an interruption",
                                          run_upgrade);
  add_anchor_option(upgrading, upgrade.anchor);
  upgrade.add_to(upgrading);

  auto [enrolling, enrol] = add_command(
      program, group, "anchor",
      "Enrol a stopped validator's store in an external anchor. Never run this on a restored store", run_enrol);
  enrolling
      .add_option("url", enrol.url,
                  "URL of the anchor: a directory, or a bucket under another account, that is never backed up")
      ->required();
  enrolling.add_flag(
      "--confirm-same-objects", enrol.confirmed.same_objects,
      "Add --store to an enrolment while the validator runs, or after a crash. It must be another path to the same "
      "objects, not a replica");
  enrolling.add_flag(
      "--confirm-anchor-lost", enrol.confirmed.anchor_lost,
      "Replace the external anchor of an enrolled store. The store must be current, and the validator stopped");
  add_rollback_risk_flag(enrolling, enrol.accept_rollback_risk);
  enrol.add_to(enrolling);

  auto [publishing, publish] = add_command(
      program, group, "publish", "Show or set where the validator publishes its history for auditors", run_publish);
  add_nonempty(publishing, "url", publish.published.url,
               "URL of a publicly readable bucket or prefix, which receives certified/ and states/. Payments, balances "
               "and memos become public permanently. Default: show the present setting");
  publish.published.add_to(publishing);
  publishing.add_flag("--off", publish.off, "Stop publishing. Data that is already published remains public");
  publish.store.add_to(publishing);
}

}  // namespace zef::cli
