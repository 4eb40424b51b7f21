#include "inspection/doctor.h"

#include <sys/timex.h>

#include <algorithm>
#include <ranges>

#include "books/public_files.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "daemon/destructive_rules.h"
#include "daemon/process.h"
#include "daemon/publication_check.h"
#include "daemon/single_note.h"
#include "daemon/store_location.h"
#include "daemon/store_setup.h"
#include "ledger/anchor/anchor.h"
#include "ledger/external_key.h"
#include "ledger/identity/formats.h"
#include "ledger/identity/seat.h"
#include "ledger/objects/objects.h"
#include "ledger/public_urls.h"
#include "net/tls.h"
#include "signer/remote_signer.h"
#include "store/conformance_probe.h"
#include "store/errors.h"
#include "worker/upkeep/scrub.h"

namespace zef::inspection {

using health::Cause;
using health::Check;

namespace {

constexpr std::chrono::seconds step_time_max{15};
constexpr std::chrono::seconds status_time_max{110};  // includes two cold starts: its own, and those of its peers
constexpr std::size_t certificates_max = 2048;        // in --tls: one for each of 1024 workers, and more

// Has the certificate authenticate itself to itself, which is what its peers will do.
Result<void> try_handshake(const net::TlsFiles& files) {
  constexpr int flights_max = 4;
  ZEF_TRY_ASSIGN(const auto& context, net::TlsContext::load(files));
  net::TlsSession client(*context, net::TlsSession::Role::client), server(*context, net::TlsSession::Role::server);
  for (int i = 0; i < flights_max; ++i) {
    for (const auto& [from, to] : {std::pair(&client, &server), std::pair(&server, &client)}) {
      ZEF_TRY_ASSIGN(const bool done, from->handshake());
      if (done && from == &server) return {};
      Bytes flight;
      from->take_output(flight);
      to->feed(flight);
    }
  }
  return fail(ErrorKind::refused, "TLS: the handshake does not end");
}

// An expired certificate is reported as such, whatever else is wrong with it.
health::CertificateSeen read_certificate(const std::filesystem::path& file, const Result<void>& usable, WallTime now) {
  Result<WallTime> ends = net::end_of_certificate(file);
  if (!usable && (!ends || *ends > now)) ends = std::unexpected(usable.error());
  return {file.string(), std::move(ends)};
}

// For a signer that could not be opened. One that fails TLS is running, so a restart would not help.
Cause why_signer_fails(net::Loop& loop, net::Transport& transport, const net::Address& address) {
  net::RpcClient client(loop, transport, address);
  const auto response =
      net::run_flow(loop, client.call(codec::encode(signer::SignerRequest(signer::AskKey{})), std::chrono::seconds(1)));
  return !response && response.error().cause == ErrorCause::tls_failed ? Cause::tls_mismatch
                                                                       : Cause::signer_unavailable;
}

// The clock discipline of the kernel, as NTP and chrony set it.
health::Finding check_time_service() {
  timex state{};
  if (const int status = ::ntp_adjtime(&state); status >= 0 && status != TIME_ERROR)
    return health::passed(Check::clock, "a time service synchronises this machine's clock");
  return health::skipped(Check::clock, "there is no time service on this machine, and no worker to compare with");
}

// Whether an error of daemon::check_anchor() names the anchor already. Each refusal does, and so does the key of one of
// the anchor's objects. A timeout does not.
bool names_anchor(const Error& error) {
  return error.kind == ErrorKind::refused || error.object.starts_with(ledger::anchor_prefix);
}

// Whether a worker's scrub rewrites or supersedes this object. Findings on other objects name their own remedy.
bool scrub_may_repair(const std::string& key) {
  if (key.starts_with("epochs/")) return key != ledger::ballot_key();
  return key.starts_with("shards/") || key.starts_with("checkpoints/") || key.starts_with("tables/") ||
         key.contains("/log/");
}

bool reports_damage(const health::Observation& seen) {
  const auto reports = [](const health::WorkerSeen& it) { return it.fault(ledger::peer::cause::damage) != nullptr; };
  return seen.single ? reports(seen.single->worker) : std::ranges::any_of(seen.workers, reports);
}

}  // namespace

void Doctor::examine(std::optional<Result<daemon::KeyFlags::Secret>> secret) {
  check_files();
  check_certificates();
  report_.add(check_time_service());
  store_readable_ = check_store_reads();
  if (store_readable_) {
    check_store_writes();
    check_validator();
    if (check_anchor()) check_objects();
    check_rules(*access_->store, "the store");
    if (store::ServerStore* anchor = access_->store->companion()) check_rules(*anchor, "the anchor");
    check_publication();
  }
  check_signature(std::move(secret));
}

// An unreadable file is dropped from the flags, so that the other checks continue without it.
void Doctor::check_files() {
  report_.begin(Check::files, "reading the genesis and network files");
  const std::filesystem::path network = std::exchange(flags_.network, {});
  if (flags_.genesis.empty()) return (void)report_.add(health::skipped(Check::files, "needs --genesis"));
  auto genesis = daemon::with_join_caution(client::read_known_genesis(flags_.genesis));
  if (!genesis) return (void)report_.add(health::failure(Cause::bad_file, genesis.error().message));
  genesis_ = std::move(*genesis);
  report_.add(
      health::passed(Check::files, fmt::format("the genesis is that of the network \"{}\"", genesis_->network_name)));
  if (network.empty()) return;
  if (const auto file = client::read_network_file(network, protocol::Network(*genesis_)); !file)
    report_.add(health::failure(Cause::bad_file, file.error().message));
  else
    flags_.network = network;
}

void Doctor::check_certificates() {
  report_.begin(Check::certificates, "reading the certificates");
  const WallTime now = loop().wall_now();
  std::vector<health::CertificateSeen> seen;
  if (const std::filesystem::path tls = flags_.tls; !tls.empty()) {
    std::set<std::string> names{flags_.certificate};
    std::error_code error;  // a directory that cannot be listed shows as missing files
    for (std::filesystem::directory_iterator it(tls, error), end;
         !error && it != end && names.size() < certificates_max; it.increment(error))
      if (it->path().extension() == ".pem" && it->path().stem() != "ca") names.insert(it->path().stem());
    seen.push_back(read_certificate(tls / "ca.pem", {}, now));
    if (!seen.front().ends) names.clear();  // every handshake would repeat this error
    bool own_is_usable = false;
    for (const std::string& name : names) {
      const net::TlsFiles files{tls / "ca.pem", tls / (name + ".pem"), tls / (name + ".key")};
      const bool own = name == flags_.certificate;
      // Another process's key may be on its machine only.
      const Result<void> usable =
          own || std::filesystem::exists(files.key, error) ? try_handshake(files) : Result<void>();
      own_is_usable |= own && usable;
      seen.push_back(read_certificate(files.certificate, usable, now));
    }
    if (!own_is_usable) flags_.tls.clear();
  }
  for (const net::PublicTlsFiles& files : flags_.public_certificates) {
    Result<void> usable;
    if (const auto loaded = net::TlsContext::load(files); !loaded && !files.key.empty())
      usable = std::unexpected(loaded.error());
    seen.push_back(read_certificate(files.certificate, usable, now));
  }
  for (health::Finding& finding : health::diagnose_certificates(seen, now)) report_.add(std::move(finding));
}

bool Doctor::check_store_reads() {
  report_.begin(Check::store, "reading the store");
  const auto failed = [this](const Error& error, Cause cause) {
    return report_.add(health::diagnose_store_error(error, cause));
  };
  auto opened = FleetAccess::open({.store = flags_.store, .tls = flags_.tls, .certificate = flags_.certificate},
                                  FleetAccess::Tls::optional);
  if (!opened) return failed(opened.error(), Cause::store_unreachable);
  access_ = std::move(*opened);
  store::ServerStore& server = *access_->store;
  if (std::string missing = server.missing_directory(); !missing.empty())
    return report_.add(health::failure(Cause::store_not_initialised, std::move(missing)));
  if (const auto reached = net::run_flow(loop(), server.reach()); !reached)
    return failed(reached.error(), Cause::store_unreachable);
  report_.add(health::diagnose_credentials(server.keys_end(), loop().wall_now()));

  const auto refusal_means = [](const Error& error, Cause cause) {
    return error.kind == ErrorKind::refused ? cause : Cause::store_unreachable;
  };
  if (const auto pinned = run_within(loop(), step_time_max, flags_.guard.check_pin(server.store())); !pinned)
    return failed(pinned.error(), refusal_means(pinned.error(), Cause::store_foreign));
  const auto initialised = run_within(loop(), step_time_max, ledger::is_initialised(server.store()));
  if (!initialised) return failed(initialised.error(), Cause::store_unreachable);
  if (!*initialised)
    return report_.add(
        health::failure(Cause::store_not_initialised, flags_.store + " is not initialised for any network"));
  const auto current = run_within(loop(), step_time_max, ledger::check_format(loop(), server.store()));
  if (!current) {
    if (!ledger::needs_upgrade(current.error()))
      return failed(current.error(), refusal_means(current.error(), Cause::store_damaged));
    return report_.add(health::failure(Cause::upgrade_unfinished, "it has the format of an earlier release"));
  }
  if (genesis_) {
    const protocol::Network network(*genesis_);
    if (const auto seat = run_within(loop(), step_time_max, ledger::key_of_store(server.store(), network)); !seat)
      return failed(seat.error(), refusal_means(seat.error(), Cause::store_foreign));
  }
  if (*current < ledger::store_format)
    return report_.add(health::warning(
        Cause::upgrade_due, fmt::format("it has format {}, so current wallets get no votes from it", *current)));
  return report_.add(health::passed(Check::store, fmt::format("it has format {}", ledger::store_format)));
}

void Doctor::check_store_writes() {
  report_.begin(Check::store, "writing to the store");
  // First without retries, which would hide the store's reason behind a timeout.
  if (std::string error = net::run_flow(loop(), access_->store->outage()); !error.empty())
    return (void)report_.add(health::failure(Cause::store_refuses_writes, std::move(error)));
  const auto probed =
      run_within(loop(), step_time_max, store::probe(access_->store->store(), loop(), access_->rng, "probe"));
  if (probed) return (void)report_.add(health::passed(Check::store, "it accepts writes and enforces their conditions"));
  report_.add(health::diagnose_store_error(
      probed.error(), probed.error().kind == ErrorKind::refused ? Cause::store_unsafe : Cause::store_refuses_writes));
}

bool Doctor::check_anchor() {
  report_.begin(Check::store, "reading the anchor");
  store::ServerStore& server = *access_->store;
  Result<void> usable = daemon::attach_anchor(loop(), access_->rng, server, flags_.anchor);
  if (usable) {
    usable = run_within(loop(), step_time_max, daemon::check_anchor(loop(), server));
    if (!usable && !flags_.anchor.empty() && !names_anchor(usable.error()))
      usable = with_context("the anchor", usable.error());
  }
  if (!usable && flags_.anchor.empty() && store::is_store_outage(usable.error()))
    return report_.add(health::diagnose_store_error(usable.error(), Cause::store_unreachable));
  if (!usable) return report_.add(health::failure(Cause::anchor_unusable, usable.error().message));
  if (server.companion() != nullptr)
    if (const std::string error = net::run_flow(loop(), server.companion()->outage()); !error.empty())
      return report_.add(health::failure(Cause::anchor_unusable, "the anchor: " + error));
  std::string risk = daemon::rollback_risk(flags_.anchor, flags_.store);
  if (risk.empty()) {
    const auto apart = run_within(loop(), step_time_max,
                                  daemon::check_buckets_differ(loop(), access_->rng, server, *server.companion()));
    if (!apart && apart.error().kind != ErrorKind::refused)
      return report_.add(health::diagnose_store_error(apart.error(), Cause::store_unreachable));
    if (!apart) risk = apart.error().message;
  }
  if (risk.empty())
    report_.add(health::passed(Check::votes, "the external anchor detects a restored backup and lost writes"));
  else
    report_.add(flags_.accept_rollback_risk ? health::passed(Check::votes, "accepted risk: " + risk)
                                            : health::failure(Cause::rollback_unprotected, risk));
  return true;
}

// Returns whether a running process was asked.
bool Doctor::request_scrub() {
  bool asked = false;
  if (view_ && view_->seen.single && view_->seen.single->responds())
    asked = run_within(loop(), step_time_max, daemon::request_scrub(access_->store->store())).has_value();
  if (access_->fleet)
    for (const controller::FleetMember& member : access_->fleet->members())
      if (member.report) asked |= net::run_flow(loop(), access_->fleet->scrub(member.head.worker)).has_value();
  return asked;
}

void Doctor::check_objects() {
  constexpr std::size_t findings_max = 10;
  report_.begin(Check::store, "verifying the stored objects");
  std::set<std::string> found;
  const auto done = run_within(loop(), std::chrono::seconds(flags_.timeout_s / 4 + 1),
                               worker::scrub_store(loop(), access_->store->store(), access_->rng, found));
  if (!done && !store::is_store_outage(done.error())) found.insert(done.error().message);
  if (!done && done.error().kind == ErrorKind::io)
    report_.add(health::diagnose_store_error(done.error(), Cause::store_refuses_object));
  if (found.empty()) {
    std::string line = done ? "the shard map, checkpoints, WAL and books are intact"
                            : "no damage found, but not all objects were verified: raise --timeout-s";
    // A worker would report an object that has been restored until its next scrub.
    if (view_ && reports_damage(view_->seen) && request_scrub())
      line += ". The workers are rechecking the damage that they report: run 'zef doctor' again";
    return (void)report_.add(health::passed(Check::store, std::move(line)));
  }
  const bool is_old_copy = view_ && view_->seen.anchor_fault && view_->seen.anchor_fault->cause == Cause::store_foreign;
  const bool asked = !is_old_copy && request_scrub();
  for (std::string line : found | std::views::take(findings_max)) {
    // No scrub repairs the store's refusal to return an object.
    const bool repairing = asked && (done || ledger::is_damage(done.error()) || line != done.error().message);
    const std::string key = line.substr(0, line.find(':')), what = line.substr(0, line.find(". "));
    if (key.ends_with("/head") && repairing)
      line = what + ". A failover or a restart of that worker replaces it";
    else if (repairing && key.starts_with("books/"))
      line =
          what + ". If it was published, the workers are copying it back: run 'zef doctor' again. Otherwise restore it";
    else if (repairing && scrub_may_repair(key))
      line = what +
             ". The workers are attempting a repair, which needs an intact copy in their memory or the store: run 'zef "
             "doctor' again. If this finding remains, follow the runbook";
    report_.add(health::failure(Cause::store_damaged, line));
  }
}

void Doctor::check_rules(store::ServerStore& bucket, const std::string& name) {
  using enum store::BucketHazard::Harm;
  const bool has_failed = report_.has_failure();  // perhaps because the store hangs
  const std::chrono::seconds time_max{has_failed ? 3 : 20};
  for (const auto& [harm, what] : net::run_flow(loop(), daemon::hazards_within(loop(), bucket, time_max))) {
    if (harm == unread && has_failed) continue;
    const auto finding = harm == loss || harm == unread ? health::failure : health::warning;
    report_.add(finding(Cause::bucket_rule, fmt::format("{}: {}", name, what)));
  }
}

void Doctor::check_validator() {
  report_.begin(Check::workers, "probing the workers and the other validators");
  const auto network = NetworkAccess::open(loop(), flags_.network.empty() ? "" : flags_.genesis, flags_.network);
  if (!network) return (void)report_.add(health::failure(Cause::bad_file, network.error().message));
  StatusReader reader(*access_, network->get(), flags_);
  auto view = run_within(loop(), status_time_max, reader.read(StatusReader::Depth::doctor));
  if (!view && view.error().kind == ErrorKind::invalid_input)
    return (void)report_.add(health::failure(Cause::tls_mismatch, view.error().message));
  if (!view) return (void)report_.add(health::diagnose_store_error(view.error(), Cause::store_unreachable));
  view->seen.rollback_risk.clear();  // check_anchor() says more about both
  if (auto& fault = view->seen.anchor_fault; fault && fault->cause == Cause::anchor_unusable) fault.reset();
  for (health::Finding& finding : health::diagnose(view->seen, health::Purpose::doctor))
    report_.add(std::move(finding));
  view_ = std::move(*view);
}

void Doctor::check_signature(std::optional<Result<daemon::KeyFlags::Secret>> secret) {
  const auto skip = [this](const char* why) { report_.add(health::skipped(Check::signature, why)); };
  const auto failed = [this](Cause cause, const Error& error) { report_.add(health::failure(cause, error.message)); };
  if (flags_.signer.empty() && flags_.key.key.empty()) return skip("needs --key, --signer or a running worker");
  if (!genesis_) return skip("needs --genesis");
  if (flags_.signer.empty()) {
    report_.begin(Check::signature, "signing with --key");
    if (!secret) secret.emplace(flags_.key.read_secret());
    if (!*secret) return failed(Cause::key_unusable, secret->error());
    const auto key = flags_.key.open(loop(), std::move(**secret));
    return key ? check_key(**key, Cause::key_unusable) : failed(Cause::key_unusable, key.error());
  }
  report_.begin(Check::signature, "waiting for the signer");
  if (flags_.tls.empty())
    return failed(Cause::tls_mismatch,
                  {.message = "the signer cannot be reached without usable certificates in --tls"});
  const auto address = terminal::attributed_to("--signer", net::parse_address(flags_.signer));
  if (!address) return failed(Cause::bad_file, address.error());
  const auto transport = daemon::open_internal(loop(), flags_.tls, flags_.certificate);
  if (!transport) return failed(Cause::certificate_unusable, transport.error());
  signer::RemoteSigner remote(loop(), **transport, *address, {}, {.timeout = std::chrono::seconds(1)});
  if (const auto opened = run_within(loop(), step_time_max, remote.open()); !opened)
    return failed(why_signer_fails(loop(), **transport, *address), opened.error());
  check_key(remote, Cause::signer_unavailable);
  if (!run_within(loop(), step_time_max, remote.has_approver()).value_or(true))
    report_.add(health::warning(Cause::no_approver,
                                "the signer has no approver, so this validator could not vote to replace a stolen or "
                                "lost key"));
}

void Doctor::check_key(const crypto::Signer& key, Cause if_it_fails) {
  const protocol::Network network(*genesis_);
  protocol::Hash nonce;
  net::SystemRng().fill(nonce.bytes);
  if (const auto signs = run_within(loop(), step_time_max, ledger::probe_key(key, network.id, nonce)); !signs)
    return (void)report_.add(health::failure(if_it_fails, "the key does not sign: " + signs.error().message));
  if (store_readable_) {
    const auto seat = run_within(
        loop(), step_time_max, ledger::find_seat(access_->store->store(), network, key.public_key(), flags_.newcomer));
    if (!seat) return (void)report_.add(health::failure(Cause::key_unusable, seat.error().message));
  }
  if (std::string why = flags_.signer.empty() ? flags_.key.unspendable_fees(*genesis_, key.public_key()) : "";
      !why.empty())
    report_.add(health::warning(Cause::fees_unspendable, std::move(why)));
  report_.add(
      health::passed(Check::signature, fmt::format("the key {} signed a test message", key.public_key().hex())));
}

void Doctor::check_publication() {
  report_.begin(Check::publication, "testing the public buckets");
  const auto urls = run_within(loop(), step_time_max, ledger::read_public_urls(access_->store->store()));
  if (!urls) return (void)report_.add(health::failure(Cause::publication_failed, urls.error().message));
  if (urls->certified.empty())
    return (void)report_.add(health::skipped(Check::publication, "this validator does not publish"));
  if (const auto together = daemon::check_one_location(*urls); !together)
    report_.add(health::failure(Cause::publication_failed, together.error().message + ": copy both into one bucket"));
  const auto certified = store::ServerStore::open(loop(), access_->rng, urls->certified);
  const auto states = store::ServerStore::open(loop(), access_->rng, urls->states);
  bool usable = true;
  for (const auto& [url, opened] : {std::pair(urls->certified, &certified), {urls->states, &states}}) {
    health::Finding finding = *opened
                                  ? check_bucket(url, ***opened, opened == &certified)
                                  : health::failure(Cause::publication_failed, url + ": " + opened->error().message);
    usable &= finding.severity != health::Severity::failure;
    report_.add(std::move(finding));
  }
  if (!usable) return;
  auto search = daemon::check_last_publication(loop(), access_->store->store(), **certified, **states);
  const auto kept = net::run_flow(loop(), std::move(search));
  if (kept) return;
  std::string line = urls->certified + ": " + kept.error().message;
  if (kept.error().kind == ErrorKind::corrupt && request_scrub())
    line += ". The workers will upload any missing books with their next publication";
  report_.add(health::failure(Cause::publication_failed, std::move(line)));
}

health::Finding Doctor::check_bucket(const std::string& url, store::ServerStore& bucket, bool has_head) {
  const auto failed = [&url](const std::string& why) {
    return health::failure(Cause::publication_failed, url + ": " + why);
  };
  if (!bucket.missing_directory().empty())
    return health::skipped(Check::publication, url + " is created by the first publication");
  if (const std::string error = net::run_flow(loop(), bucket.outage()); !error.empty()) return failed(error);
  check_rules(bucket, url);
  if (const auto identity = run_within(loop(), step_time_max, ledger::read_identity(access_->store->store())))
    if (const auto own = run_within(loop(), step_time_max, daemon::check_public_bucket(bucket, *identity)); !own)
      return failed(own.error().message);
  if (has_head) {
    const std::string key(books::newest_head_key);
    const auto head = net::run_flow(loop(), bucket.without_retries().get(key));
    if (!head) return failed(head.error().message);
    if (*head && net::run_flow(loop(), bucket.exposure(key)) == store::Exposure::closed)
      return health::warning(Cause::publication_failed, store::too_closed(url));
  }
  return health::passed(Check::publication, url + " accepts writes");
}

}  // namespace zef::inspection
