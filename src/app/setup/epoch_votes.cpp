#include "setup/epoch_votes.h"

#include <fmt/core.h>

#include "client/epochs_file.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "daemon/process.h"
#include "daemon/store_access.h"
#include "ledger/anchor/ballot_store.h"
#include "ledger/identity/epochs.h"
#include "ledger/identity/formats.h"
#include "ledger/reports.h"
#include "ledger/voting.h"
#include "localnet/network_directory.h"
#include "localnet/store_pin.h"
#include "reconfig/open_proposals.h"
#include "signer/remote_signer.h"
#include "worker/state/lost_votes_record.h"

namespace zef::setup {

namespace {

// The validator's key, or the signer that has it.
struct VotingKey {
  std::optional<crypto::SigningKey> approver;
  std::unique_ptr<net::Transport> transport;
  std::unique_ptr<crypto::Signer> key;

  Result<void> open(net::Loop& loop, const protocol::NetworkId& network, const Voter& voter,
                    daemon::KeyFlags::Secret secret) {
    if (voter.signer.address.empty()) {
      ZEF_TRY_SET(key, voter.key.open(loop, std::move(secret)));
      return {};
    }
    ZEF_TRY_ASSIGN(const auto& address, terminal::attributed_to("--signer", net::parse_address(voter.signer.address)));
    ZEF_TRY_SET(approver, terminal::attributed_to("--approver-key", voter.key.open_file(secret)));
    ZEF_TRY_SET(transport, daemon::open_internal(loop, voter.signer.tls, voter.signer.tls_name));
    auto remote = std::make_unique<signer::RemoteSigner>(loop, *transport, address, nullptr);
    ZEF_TRY(net::run_flow(loop, remote->open()));
    ZEF_TRY(net::run_flow(loop, remote->act_for(network, *approver)));  // before the ballot binds the validator
    key = std::move(remote);
    return {};
  }
};

Result<daemon::KeyFlags::Secret> read_voter_secret(const Voter& voter) {
  if (voter.signer.address.empty()) return voter.key.read_secret();
  return voter.key.passphrase.read("Passphrase for the approver's key: ");
}

Result<void> check_safeguards(const Voter& voter) {
  ZEF_TRY(daemon::check_rollback_protection(voter.anchor, voter.store, voter.accepts_rollback_risk));
  return voter.guard.require_pin();
}

// With its anchor, which holds the second ballot (A9).
Result<void> open_voter_store(daemon::StoreAccess& access, const Voter& voter) {
  ZEF_TRY(access.open(voter.store));
  ZEF_TRY(access.run(voter.guard.check_pin(*access.server)));
  ZEF_TRY(access.run(ledger::check_format(access.loop, access.store())));
  ZEF_TRY(daemon::attach_anchor(access.loop, access.rng, *access.server, voter.anchor));
  return access.run(
      daemon::admit_anchored(access.loop, access.rng, *access.server, {.accepts_risk = voter.accepts_rollback_risk}));
}

using CastAs = std::function<Result<void>(daemon::StoreAccess&, ledger::EpochVoter)>;

Result<void> vote(const protocol::Network& network, const Voter& voter, const CastAs& cast) {
  const protocol::Network& newest = network.newest();
  ZEF_TRY(check_safeguards(voter));
  ZEF_TRY_ASSIGN(auto& secret, read_voter_secret(voter));
  daemon::StoreAccess access;
  VotingKey voting;
  ZEF_TRY(voting.open(access.loop, newest.id, voter, std::move(secret)));
  const auto& key = voting.key;
  ZEF_TRY(open_voter_store(access, voter));
  if (voter.may_have_left && !newest.committee.is_member(key->public_key())) return {};
  ZEF_TRY_ASSIGN(const bool lost,
                 access.run(worker::has_lost_votes(access.loop, access.store(),
                                                   worker::lost_votes_object(network, key->public_key()))));
  if (lost) {
    const std::string why = fmt::format(
        "the store records lost votes of the key {}, so it may have forgotten an epoch vote too, and that key signs "
        "none: the other validators must replace it (docs/incidents/lost-store.md)",
        key->public_key().hex());
    if (!voter.may_have_left) return fail(ErrorKind::refused, why);
    terminal::print_err("warning: {}\n", why);  // the rest of a local network votes without it
    return {};
  }
  return cast(access, ledger::EpochVoter{access.store(), *key, newest});
}

// A local network may run with signers, and each of those has its own key as its approver.
std::function<ledger::VotePermission(const crypto::Hash&)> local_permit(const Voter& voter, ledger::EpochVoter by) {
  const auto* key = dynamic_cast<const crypto::SigningKey*>(&by.key);
  if (!voter.may_have_left || key == nullptr) return {};
  return [key, network = by.newest.id](const crypto::Hash& leaf) {
    const auto sign = [&](const std::optional<crypto::Hash>& vote) {
      return key->sign(signer::permission_message(network, key->public_key(), vote));
    };
    return ledger::VotePermission{key->public_key(), sign(leaf), sign(std::nullopt)};
  };
}

Result<void> add_made_vote(Result<ledger::EpochVote> made, reconfig::EpochProposal::Votes& votes) {
  ZEF_TRY(made);
  reconfig::add_vote(votes, made->first, std::move(made->second));
  return {};
}

// What a validator's store knows of epochs.
Result<void> learn_from(const Voter& voter, Ballots& ballots) {
  daemon::StoreAccess access;
  ZEF_TRY(access.open(voter.store));
  if (const std::string missing = access.server->missing_directory(); !missing.empty() && voter.guard.id.empty())
    return fail(ErrorKind::refused, missing);
  ZEF_TRY(access.run(ledger::load_epochs(access.store(), ballots.network)));
  if (const auto ballot = access.run(ledger::read_ballot(access.store())))  // a vote repairs a damaged one
    ballots.latest_ballot = std::max(ballots.latest_ballot, std::pair(ballot->number, ballot->round));
  return {};
}

Result<std::vector<Voter>> voters_of(const VoterFlags& flags) {
  if (!flags.signer.address.empty()) {
    if (!flags.dir.empty() || !flags.key.key.empty())
      return terminal::invalid_usage("--signer cannot be used with --key or --dir");
    if (flags.signer.tls.empty() || flags.signer.approver_key.empty())
      return terminal::invalid_usage(
          "--signer needs --tls, and --approver-key with a key that 'zef signer --approver' permits to vote");
    const daemon::KeyFlags approver{.key = flags.signer.approver_key.string(), .passphrase = flags.key.passphrase};
    return std::vector<Voter>{{flags.store, flags.guard, approver, /*may_have_left=*/false, flags.signer, flags.anchor,
                               flags.accept_rollback_risk}};
  }
  if (!flags.signer.approver_key.empty()) return terminal::invalid_usage("--approver-key needs --signer");
  if (flags.dir.empty())
    return std::vector<Voter>{
        {flags.store, flags.guard, flags.key, /*may_have_left=*/false, {}, flags.anchor, flags.accept_rollback_risk}};
  std::vector<Voter> voters;
  ZEF_TRY_ASSIGN(const auto& directory, localnet::NetworkDirectory::view(flags.dir));
  for (std::size_t i = 0; i < directory.settings.validators; ++i) {
    ZEF_TRY_ASSIGN(const auto& pin, localnet::read_store_pin(directory, i));
    voters.push_back({.store = directory.store_url(i),
                      .guard = {.id = pin ? pin->hex() : ""},
                      .key = {.key = directory.key_path(i), .passphrase = {directory.passphrase_path()}},
                      .may_have_left = true,
                      .accepts_rollback_risk = true});
  }
  return voters;
}

}  // namespace

Result<Ballots> Ballots::open(const VoterFlags& given, Keys keys) {
  VoterFlags flags = given;
  if (!flags.dir.empty()) {
    ZEF_TRY_ASSIGN(const auto& directory, localnet::NetworkDirectory::view(flags.dir));
    flags.genesis = directory.genesis_path();
    flags.network = directory.network_path();
  }
  const bool lacks_key = keys == Keys::needed && flags.key.key.empty() && flags.signer.address.empty();
  if (flags.genesis.empty() || (flags.dir.empty() && (flags.store.empty() || lacks_key)))
    return terminal::invalid_usage("specify the voting validator with --genesis{}, or a local network with --dir",
                                   keys == Keys::needed ? ", --store and either --key or --signer" : " and --store");
  ZEF_TRY_ASSIGN(const auto& genesis, client::read_known_genesis(flags.genesis));
  Ballots ballots{.network = protocol::Network(genesis), .addresses = {}, .voters = {}};
  ballots.addresses.resize(ballots.network.committee.size());
  if (!flags.network.empty()) {
    ZEF_TRY_ASSIGN(const auto& file, client::read_network_file(flags.network, ballots.network));
    for (std::size_t i = 0; i < ballots.addresses.size(); ++i) ballots.addresses[i] = file.validators[i].address;
    ZEF_TRY(client::read_epochs_file(client::epochs_path(flags.network), ballots.network));
  }
  ZEF_TRY_SET(ballots.voters, voters_of(flags));
  for (const Voter& voter : ballots.voters) ZEF_TRY(learn_from(voter, ballots));
  return ballots;
}

protocol::NewEpoch Ballots::now() const { return protocol::same_again(network.newest(), addresses); }

Result<void> Ballots::approve(reconfig::EpochProposal& proposal) const {
  const protocol::Approve what{proposal.round, proposal.next};
  const auto cast = [&](daemon::StoreAccess& access, ledger::EpochVoter by) {
    return add_made_vote(access.run(ledger::approve_epoch(by, what, proposal.carried)), proposal.approved);
  };
  for (const Voter& voter : voters) ZEF_TRY(vote(network, voter, cast));
  return {};
}

Result<void> Ballots::adopt(reconfig::EpochProposal& proposal) const {
  const protocol::Network& newest = network.newest();
  const auto approval = proposal.approval(newest);
  if (!approval)
    return fail(ErrorKind::refused,
                fmt::format("a quorum must approve the proposal first: it has not been approved by {}",
                            reconfig::missing_from(proposal.approved, newest.committee)));
  const auto cast = [&](daemon::StoreAccess& access, ledger::EpochVoter by) {
    return add_made_vote(access.run(ledger::adopt_epoch(by, *approval)), proposal.adopted);
  };
  for (const Voter& voter : voters) ZEF_TRY(vote(network, voter, cast));
  return {};
}

Result<Ballots::Consents> Ballots::consent(const protocol::Consent& terms,
                                           const std::optional<protocol::Approval>& carried) const {
  Consents given;
  for (const Voter& voter : voters) {
    const auto cast = [&](daemon::StoreAccess& access, ledger::EpochVoter by) -> Result<void> {
      ZEF_TRY_ASSIGN(auto& stored, access.run(ledger::give_consent(by, terms, carried, local_permit(voter, by))));
      given.emplace(by.newest.committee.index_of(by.key.public_key()).value(), std::move(stored));
      return {};
    };
    ZEF_TRY(vote(network, voter, cast));
  }
  return given;
}

Result<void> Ballots::adopt_consented(const protocol::Approval& approval) const {
  const auto cast = [&](daemon::StoreAccess& access, ledger::EpochVoter by) -> Result<void> {
    const WallTime now = access.loop.wall_now();
    ZEF_TRY_ASSIGN(const auto& report, access.run(ledger::read_report(by.store, by.newest.epoch, now)));
    if (reconfig::awaits_sweep(report))
      return fail(ErrorKind::refused,
                  fmt::format("this validator has not swept epoch {} yet, and adopts once it has: see 'zef status'",
                              report.epoch.value()));
    return access.run(ledger::adopt_consented(by, approval, now));
  };
  for (const Voter& voter : voters) ZEF_TRY(vote(network, voter, cast));
  return {};
}

Result<std::optional<protocol::Approve>> Ballots::withdraw() const {
  std::optional<protocol::Approve> withdrawn;
  Result<void> outcome;  // one validator of a local network that has adopted does not stop the others
  for (const Voter& voter : voters) {
    daemon::StoreAccess access;
    ZEF_TRY(check_safeguards(voter));
    ZEF_TRY(open_voter_store(access, voter));
    auto one = access.run(ledger::withdraw_consent(access.store(), network.newest().epoch));
    if (!one) outcome = std::unexpected(std::move(one.error()));
    if (one && *one) withdrawn = std::move(*one);
  }
  ZEF_TRY(outcome);
  return withdrawn;
}

protocol::Round Ballots::round() const {
  return latest_ballot.first > network.newest().epoch ? latest_ballot.second : protocol::Round();
}

}  // namespace zef::setup
