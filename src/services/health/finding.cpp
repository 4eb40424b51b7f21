#include "health/finding.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace zef::health {
namespace {

struct CauseInfo {
  std::string_view name;
  Check check;
  std::string_view fix;
};

CauseInfo info_of(Cause cause) {
  using enum Check;
  switch (cause) {
    case Cause::none: break;
    case Cause::bad_file: return {"bad_file", files, "Correct the file, or the setting that names it"};
    case Cause::store_unreachable:
      return {"store_unreachable", store,
              "Check --store, the network and the provider's status (docs/incidents/alerts.md#store-trouble)"};
    case Cause::store_not_initialised:
      return {"store_not_initialised", store,
              "Check --store. Only for a key that has never voted, run 'zef validator join' or 'zef store init'"};
    case Cause::store_foreign:
      return {"store_foreign", store,
              "Check --store, --store-id and --genesis. If the store was lost, follow docs/incidents/lost-store.md"};
    case Cause::anchor_unusable:
      return {"anchor_unusable", store, "Check --anchor and its credentials (docs/operate/object-stores.md)"};
    case Cause::store_damaged:
      return {"store_damaged", store,
              "Use the validator's own release, and keep its workers running. Never restore an older copy "
              "(docs/incidents/alerts.md#store-damaged)"};
    case Cause::store_refuses_object:
      return {
          "store_refuses_object", store,
          "Remove the rule, lock or missing permission that the store names (docs/incidents/alerts.md#store-trouble)"};
    case Cause::store_refuses_writes:
      return {"store_refuses_writes", store,
              "Check free space, quotas, write permission and the provider's status "
              "(docs/incidents/alerts.md#store-trouble)"};
    case Cause::store_unsafe:
      return {"store_unsafe", store, "Use a store that enforces conditional writes (docs/operate/object-stores.md)"};
    case Cause::store_open: return {"store_open", store, "Block public access to the bucket"};
    case Cause::bucket_rule:
      return {"bucket_rule", store, "Change the bucket's settings (docs/operate/object-stores.md)"};
    case Cause::upgrade_unfinished:
      return {"upgrade_unfinished", store, "Stop the validator, and run 'zef store upgrade'"};
    case Cause::upgrade_due:
      return {"upgrade_due", store,
              "Upgrade all processes of the validator, then run 'zef store upgrade' while it serves"};
    case Cause::credentials_refused:
      return {"credentials_refused", credentials,
              "Supply credentials that may read, write, list and delete (docs/operate/object-stores.md)"};
    case Cause::credentials_expire:
      return {"credentials_expire", credentials,
              "Restore the service that renews them (docs/incidents/alerts.md#store-credentials-expire)"};
    case Cause::key_retired:
      return {"key_retired", votes,
              "Run the seat's new key, if it has one, and stop this one only when its status shows that it may stop "
              "(docs/incidents/alerts.md#key-retired)"};
    case Cause::lost_votes:
      return {"lost_votes", votes,
              "Replace the validator's key; a restart does not help (docs/incidents/alerts.md#lost-votes)"};
    case Cause::equivocation:
      return {"equivocation", votes,
              "Follow docs/incidents/alerts.md#double-signing, which ends with setting known-conflicts"};
    case Cause::rollback_unprotected:
      return {"rollback_unprotected", votes,
              "Keep an anchor on another disk or in another bucket, or set accept-rollback-risk "
              "(docs/operate/object-stores.md)"};
    case Cause::key_unusable:
      return {"key_unusable", signature,
              "Check --key, its passphrase or PIN, and its permissions (docs/operate/keys.md)"};
    case Cause::signer_unavailable:
      return {"signer_unavailable", signature,
              "Restart the signer, or restore its HSM or KMS (docs/incidents/alerts.md#cannot-sign)"};
    case Cause::no_approver:
      return {"no_approver", signature,
              "Create an approver's key, and restart the signer with it (docs/operate/keys.md)"};
    case Cause::fees_unspendable:
      return {"fees_unspendable", signature, "Name a reward account that a wallet owns (docs/operate/keys.md)"};
    case Cause::certificate_unusable:
      return {"certificate_unusable", certificates,
              "Issue the certificate again (docs/incidents/alerts.md#certificate-expires)"};
    case Cause::certificate_expires:
      return {"certificate_expires", certificates,
              "Renew the certificate (docs/incidents/alerts.md#certificate-expires)"};
    case Cause::tls_mismatch:
      return {"tls_mismatch", certificates,
              "Pass this validator's certificate directory as --tls, and renew expired certificates"};
    case Cause::process_down:
      return {"process_down", workers,
              "Start 'zef validator', or pass its address as --url (docs/incidents/alerts.md#validator-down)"};
    case Cause::worker_fault: return {"worker_fault", workers, "Read the worker's log with 'zef logs'"};
    case Cause::not_started: return {"not_started", workers, "Start the workers, or 'zef validator'"};
    case Cause::shards_unserved:
      return {"shards_unserved", workers,
              "Start the workers and a controller, and read 'zef logs' (docs/incidents/alerts.md#shards-unserved)"};
    case Cause::worker_silent:
      return {"worker_silent", workers, "Unless the worker was stopped on purpose, read its log and restart it"};
    case Cause::lease_flapping:
      return {
          "lease_flapping", lease,
          "Find out why controllers pause, restart or wait for the store (docs/incidents/alerts.md#lease-flapping)"};
    case Cause::no_controller:
      return {"no_controller", lease, "Start 'zef controller' (docs/incidents/alerts.md#no-controller)"};
    case Cause::no_healer:
      return {"no_healer", lease,
              "Restart it with this release, --genesis and --network (docs/incidents/alerts.md#validator-lags)"};
    case Cause::clock_skew:
      return {"clock_skew", clock, "Synchronise the clocks of both machines, for example with NTP"};
    case Cause::no_seat:
      return {"no_seat", peers,
              "Keep the validator running until a proposal that names its key is adopted, or finish 'zef validator "
              "recover' (docs/operate/reconfiguration.md)"};
    case Cause::own_address_silent:
      return {"own_address_silent", peers,
              "Check the balancers, the firewall and the published address (docs/incidents/alerts.md#validator-down)"};
    case Cause::no_quorum:
      return {"no_quorum", peers,
              "Check this machine's network, then contact the other operators (docs/incidents/alerts.md#no-quorum)"};
    case Cause::peer_down:
      return {"peer_down", peers, "Contact that validator's operator (docs/incidents/alerts.md#validator-silent)"};
    case Cause::vote_fails:
      return {
          "vote_fails", peers,
          "Remove the cause, or run 'zef epoch withdraw' (docs/operate/reconfiguration.md#what-an-adoption-waits-for)"};
    case Cause::sweep_stalled:
      return {"sweep_stalled", peers,
              "Start the outgoing validators, and keep them running (docs/incidents/alerts.md#sweep-stalled)"};
    case Cause::validator_lags:
      return {"validator_lags", peers,
              "If it does not catch up by itself, remove the obstacle (docs/incidents/alerts.md#validator-lags)"};
    case Cause::publication_failed:
      return {"publication_failed", publication,
              "Check the public buckets and their credentials (docs/incidents/alerts.md#publication-fails)"};
    case Cause::timeout: return {"timeout", files, "Find the disk, device or service that hangs, or raise --timeout-s"};
  }
  return {"", files, ""};
}

bool is_problem(const Finding& finding) { return finding.severity >= Severity::warning; }

// Lower values explain more.
std::tuple<bool, Cause, std::string_view> rank_of(const Finding& finding) {
  return {finding.severity != Severity::failure, finding.cause, finding.message};
}

}  // namespace

Finding passed(Check check, std::string message) { return {check, Severity::ok, Cause::none, std::move(message)}; }
Finding skipped(Check check, std::string why) { return {check, Severity::skipped, Cause::none, std::move(why)}; }
Finding warning(Cause cause, std::string message) {
  return {info_of(cause).check, Severity::warning, cause, std::move(message)};
}
Finding failure(Cause cause, std::string message) {
  return {info_of(cause).check, Severity::failure, cause, std::move(message)};
}

std::string_view name_of(Check check) {
  constexpr std::string_view names[] = {"files",   "store", "credentials", "signature", "votes",      "certificates",
                                        "workers", "lease", "clock",       "peers",     "publication"};
  return names[std::to_underlying(check)];
}

std::string_view name_of(Severity severity) {
  constexpr std::string_view names[] = {"ok", "skipped", "warning", "failure"};
  return names[std::to_underlying(severity)];
}

std::string_view name_of(Cause cause) { return info_of(cause).name; }
std::string_view fix_for(Cause cause) { return info_of(cause).fix; }

const Finding* root_failure(const Findings& findings) {
  const auto root = std::ranges::min_element(findings, {}, rank_of);
  return root != findings.end() && root->severity == Severity::failure ? &*root : nullptr;
}

Findings problems_in(Findings findings) {
  std::erase_if(findings, [](const Finding& finding) { return !is_problem(finding); });
  std::ranges::sort(findings, {}, rank_of);
  return findings;
}

Findings by_check(Findings findings) {
  const auto weight = [](const Finding& one) { return is_problem(one) ? 2 : one.severity == Severity::ok ? 1 : 0; };
  Findings kept;
  for (const Finding& one : findings)
    if (std::ranges::none_of(
            findings, [&](const Finding& other) { return other.check == one.check && weight(other) > weight(one); }))
      kept.push_back(one);
  std::ranges::sort(kept, {}, [](const Finding& one) { return std::pair(one.check, rank_of(one)); });
  return kept;
}

codec::Json json_of(const Findings& findings) {
  codec::Json all = codec::Json::array();
  for (const Finding& finding : findings) {
    codec::Json one = {{"check", name_of(finding.check)}, {"result", name_of(finding.severity)}};
    if (is_problem(finding)) one["cause"] = name_of(finding.cause);
    one["message"] = finding.message;
    if (is_problem(finding)) one["fix"] = fix_for(finding.cause);
    all.push_back(std::move(one));
  }
  return all;
}

}  // namespace zef::health
