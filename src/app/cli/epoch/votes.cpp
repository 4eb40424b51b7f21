#include "cli/epoch/votes.h"

#include <fmt/core.h>

#include "client/epochs_file.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "ledger/epochs.h"
#include "ledger/voting.h"
#include "localnet/network_folder.h"
#include "localnet/store_pin.h"
#include "net/flow.h"
#include "net/system_rng.h"
#include "store/server_store.h"

namespace zef::cli {

namespace {

// One validator's store and key, open for a vote.
struct Booth {
  net::Loop loop;
  net::SystemRng rng;
  std::unique_ptr<store::ServerStore> store;
  std::unique_ptr<crypto::Signer> key;

  [[nodiscard]] static Result<std::unique_ptr<Booth>> open(const Voter& voter) {
    ZEF_TRY_ASSIGN(auto& secret, voter.key.read_secret());
    auto booth = std::make_unique<Booth>();
    ZEF_TRY_ASSIGN(auto& key, voter.key.open(booth->loop, std::move(secret)));
    booth->key = std::move(key);
    ZEF_TRY_ASSIGN(auto& store, store::ServerStore::open(booth->loop, booth->rng, voter.store));
    ZEF_TRY(net::run_flow(booth->loop, voter.guard.check_pin(store->store())));
    booth->store = std::move(store);
    return booth;
  }
};

// `cast` takes a ledger::EpochVoter and returns the task that votes.
template <class Cast>
Result<void> vote(const protocol::Network& newest, const Voter& voter, const Cast& cast,
                  reconfig::EpochProposal::Votes& votes) {
  ZEF_TRY_ASSIGN(const auto& booth, Booth::open(voter));
  const crypto::Signer& key = *booth->key;
  if (voter.may_have_left && !ledger::has_vote(newest, key.public_key())) return {};
  ZEF_TRY_ASSIGN(auto& made, net::run_flow(booth->loop, cast(ledger::EpochVoter{booth->store->store(), key, newest})));
  reconfig::add_vote(votes, made.first, std::move(made.second));
  return {};
}

// What a validator's store knows of epochs.
Result<void> learn_from(const Voter& voter, const protocol::Network& network) {
  net::Loop loop;
  net::SystemRng rng;
  ZEF_TRY_ASSIGN(auto& store, store::ServerStore::open(loop, rng, voter.store));
  const auto loaded = net::run_flow(loop, ledger::load_epochs(store->store(), network));
  if (!loaded) return std::unexpected(loaded.error());
  return {};
}

Result<std::vector<Voter>> voters_of(const VoterFlags& flags) {
  std::vector<Voter> voters;
  if (flags.dir.empty()) {
    voters.push_back({.store = flags.store, .guard = flags.guard, .key = flags.key, .may_have_left = false});
    return voters;
  }
  ZEF_TRY_ASSIGN(const auto& folder, localnet::NetworkFolder::view(flags.dir));
  for (std::size_t i = 0; i < folder.settings.validators; ++i) {
    daemon::KeyFlags key{.key = folder.key_path(i).string(), .passphrase = {}};
    key.passphrase.file = folder.passphrase_path();
    ZEF_TRY_ASSIGN(const auto& pin, localnet::read_store_pin(folder, i));
    voters.push_back({.store = folder.store_url(i),
                      .guard = {.id = pin ? pin->hex() : ""},
                      .key = std::move(key),
                      .may_have_left = true});
  }
  return voters;
}

}  // namespace

void VoterFlags::add_to(CLI::App& app) {
  app.add_option("--dir", dir, "The folder of a local network: all its validators vote");
  app.add_option("--genesis", genesis, "The network's genesis file");
  app.add_option("--network", network,
                 "Where validators are now (network.json): it is told to them once all is decided");
  app.add_option("--store", store, "The store of the validator that votes");
  guard.add_pin_to(app);
  key.add_to(app);
}

Result<Ballots> Ballots::open(const VoterFlags& given) {
  VoterFlags flags = given;
  if (!flags.dir.empty()) {
    ZEF_TRY_ASSIGN(const auto& folder, localnet::NetworkFolder::view(flags.dir));
    flags.genesis = folder.genesis_path();
    flags.network = folder.network_path();
  }
  if (flags.genesis.empty() || (flags.dir.empty() && (flags.store.empty() || flags.key.key.empty())))
    return fail(
        ErrorKind::invalid_input,
        "whose vote is it? Give --genesis with --store and --key of the validator, or --dir with the folder of a "
        "local network");
  ZEF_TRY_ASSIGN(const auto& genesis, client::read_known_genesis(flags.genesis));
  Ballots ballots{.network = protocol::Network(genesis), .addresses = {}, .voters = {}};
  ballots.addresses.resize(ballots.network.committee.size());
  if (!flags.network.empty()) {
    ZEF_TRY_ASSIGN(const auto& file, client::read_network_file(flags.network, ballots.network));
    for (std::size_t i = 0; i < ballots.addresses.size(); ++i) ballots.addresses[i] = file.validators[i].address;
    ZEF_TRY(client::read_epochs_file(client::epochs_path(flags.network), ballots.network));
  }
  ZEF_TRY_ASSIGN(auto& voters, voters_of(flags));
  ballots.voters = std::move(voters);
  for (const Voter& voter : ballots.voters) ZEF_TRY(learn_from(voter, ballots.network));
  return ballots;
}

protocol::NewEpoch Ballots::now() const { return protocol::same_again(network.newest(), addresses); }

Result<void> Ballots::approve(reconfig::EpochProposal& proposal) const {
  const protocol::Network& newest = network.newest();
  const protocol::Approve what{proposal.round, proposal.next};
  const auto cast = [&](ledger::EpochVoter by) { return ledger::approve_epoch(by, what, proposal.carried); };
  for (const Voter& voter : voters) ZEF_TRY(vote(newest, voter, cast, proposal.approved));
  return {};
}

Result<void> Ballots::adopt(reconfig::EpochProposal& proposal) const {
  const protocol::Network& newest = network.newest();
  const auto approval = proposal.approval(newest);
  if (!approval)
    return fail(ErrorKind::refused, fmt::format("a quorum has to approve it first: wait for {}",
                                                reconfig::missing_from(proposal.approved, newest.committee)));
  const auto cast = [&](ledger::EpochVoter by) { return ledger::adopt_epoch(by, *approval); };
  for (const Voter& voter : voters) ZEF_TRY(vote(newest, voter, cast, proposal.adopted));
  return {};
}

}  // namespace zef::cli
