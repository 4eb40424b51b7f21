// Decides which certified requests count, given that retired keys may have leaked (E11 in docs/reference/epoch-rules.md).
// A request is *confirmed* if the newest committee still trusts its certificate, or if members with more than f of its
// weight publish it. A request vouches for all earlier ones of its account.
//
// Thread rule: that of the state file.
#pragma once

#include "audit/accounts.h"
#include "client/quorum/verdict.h"

namespace zef::audit {

using client::Weight;

[[nodiscard]] Signers signers_of(const protocol::Certificate& certificate);

// The first epoch from which the keys are a quorum of every committee; empty if they are none of the newest.
[[nodiscard]] std::optional<std::uint64_t> quorum_since(const protocol::Network& network,
                                                        const std::vector<protocol::PublicKey>& keys);

class Witnesses {
 public:
  // Both must outlive this.
  Witnesses(Accounts& accounts, const protocol::Network& network) : accounts_(accounts), network_(network) {}

  // The sources that this run names, with their keys.
  void set_sources(std::map<SourceId, protocol::PublicKey> keys);
  // Changes whenever the answers of this class may change.
  [[nodiscard]] protocol::Hash fingerprint() const;

  // Each member counts once, however many sources it has.
  [[nodiscard]] Weight weight_of(std::span<const SourceId> sources) const;
  [[nodiscard]] bool suffice(std::span<const SourceId> sources) const;
  [[nodiscard]] bool is_trusted(const Signers& signers);
  // False if there are none.
  [[nodiscard]] bool are_trusted(std::span<const Signers> all) {
    return !all.empty() && std::ranges::all_of(all, [this](const Signers& it) { return is_trusted(it); });
  }
  // The view of a source that is no longer named counts only through its certificate.
  [[nodiscard]] bool counts(const View& view) { return keys_.contains(view.source) || is_trusted(view.signers); }

  // The number of the chain's first requests that are confirmed, whatever other chains have.
  [[nodiscard]] std::uint64_t vouched(const AuditedAccount& record, const AuditedChain& chain);
  // The same for the ledger's chain, up to the first request that conflicts with a confirmed one.
  [[nodiscard]] std::uint64_t undisputed(const AuditedAccount& record);
  // Those that publish the chain's first `requests` requests.
  [[nodiscard]] std::vector<SourceId> publishers(const AuditedAccount& record, const AuditedChain& chain,
                                                 std::uint64_t requests);

 private:
  Accounts& accounts_;
  const protocol::Network& network_;
  std::map<SourceId, protocol::PublicKey> keys_;
  protocol::Epoch epoch_;            // the newest, when the sources were set
  std::map<Signers, bool> trusted_;  // a cache
};

}  // namespace zef::audit
