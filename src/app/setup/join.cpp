#include "setup/join.h"

#include <fmt/format.h>

#include "client/epochs_file.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "daemon/anchor_setup.h"
#include "daemon/store_access.h"
#include "daemon/store_setup.h"
#include "files/files.h"
#include "ledger/identity/reserved_store.h"
#include "reconfig/descriptor.h"
#include "reconfig/open_proposals.h"

namespace zef::setup {

using namespace daemon;
using namespace terminal;

namespace {

struct JoinedSeat {
  protocol::ValidatorIndex index;
  protocol::Seat seat;
  std::string proposal{};
};

Result<JoinedSeat> founding_seat(const protocol::Genesis& genesis, const client::NetworkFile& addresses,
                                 protocol::ValidatorIndex index, const reconfig::ValidatorDescriptor& own) {
  const protocol::ValidatorInfo& validator = genesis.validators[index.value()];
  for (std::uint64_t i = 0; i < genesis.accounts.size(); ++i)
    if (genesis.accounts[i].owner == own.reward_key && protocol::Uid::genesis(i) == validator.reward_account)
      return JoinedSeat{index, {validator, addresses.validators[index.value()].address}};
  return fail(ErrorKind::refused,
              fmt::format("this genesis pays the fees of {} to account {}, which the reward key in its descriptor does "
                          "not own: ask for a genesis made from the current descriptor",
                          own.name, validator.reward_account.text()));
}

std::optional<JoinedSeat> seat_in(const protocol::NewEpoch& next, const protocol::PublicKey& key) {
  for (std::size_t i = 0; i < next.seats.size(); ++i)
    if (next.seats[i].validator.public_key == key && next.seats[i].validator.weight > 0)
      return JoinedSeat{protocol::ValidatorIndex(static_cast<std::uint16_t>(i)), next.seats[i]};
  return std::nullopt;
}

// Any member can propose, and the store is bound to its index permanently. So the operator resolves every doubt.
Result<JoinedSeat> reported_seat(const JoinRequest& request, wallet_app::WalletSession& session,
                                 const reconfig::ValidatorDescriptor& own) {
  const auto reports = session.run("querying the proposals", client::ask_reports(*session.quorum, /*fresh=*/false));
  std::vector<reconfig::OpenProposal> open = reconfig::open_proposals(session.network.newest(), reports);
  if (const auto id = reconfig::proposal_id_in(request.proposal)) {
    ZEF_TRY_ASSIGN(auto& chosen, reconfig::find_proposal(open, *id));
    open = {std::move(chosen)};
  }
  std::vector<JoinedSeat> seats;
  std::vector<std::string> choices;
  for (const reconfig::OpenProposal& proposal : open) {
    auto seat = seat_in(proposal.votes.next, own.public_key);
    if (!seat) continue;
    seat->proposal = proposal.id.hex();
    choices.push_back(fmt::format("{} (validator {})", seat->proposal, seat->index.value()));
    seats.push_back(std::move(*seat));
  }
  if (seats.empty())
    return fail(ErrorKind::refused,
                fmt::format("{} has no seat for the key of {}, and neither has {}: ask for a genesis made from its "
                            "descriptor, or ask a member to run 'zef epoch propose'",
                            request.genesis.string(), own.name,
                            request.proposal.empty() ? "any open proposal" : "that proposal"));
  if (seats.size() > 1)
    return invalid_usage("several proposals name the key of {}: choose one with --proposal ID, from {}", own.name,
                         fmt::format("{}", fmt::join(choices, ", ")));
  return std::move(seats.front());
}

Result<JoinedSeat> later_seat(const JoinRequest& request, wallet_app::WalletSession& session,
                              const reconfig::ValidatorDescriptor& own) {
  const auto is_current = check_epoch_is_current(session);
  if (!is_current && request.proposal.empty())  // a founder whose genesis was made from another descriptor
    return with_context(fmt::format("{} has no seat for the key of {}, so it needs a proposal of a running network",
                                    request.genesis.string(), own.name),
                        is_current.error());
  ZEF_TRY(is_current);
  const protocol::Network& newest = session.network.newest();
  if (const auto index = newest.committee.index_of(own.public_key))  // the proposal has been adopted meanwhile
    return JoinedSeat{*index, {newest.committee.validators()[index->value()], own.address}};
  if (request.proposal.empty() || reconfig::proposal_id_in(request.proposal))
    return reported_seat(request, session, own);
  ZEF_TRY_ASSIGN(const auto& proposal, reconfig::read_proposal(request.proposal, newest));
  if (auto seat = seat_in(proposal.next, own.public_key)) return std::move(*seat);
  return fail(ErrorKind::refused, fmt::format("{} has no seat for the key of {}: ask for a proposal made from its "
                                              "descriptor",
                                              request.proposal.string(), own.name));
}

// The reservation is the store's own permission to be initialised. The directory's record can contradict it.
Result<void> check_reservation(const StoreSetup& setup, const ValidatorDirectory& directory,
                               const reconfig::ValidatorDescriptor& own) {
  StoreAccess access;
  ZEF_TRY(access.reach(setup.store.url));
  ZEF_TRY(access.run(setup.guard.check_pin(*access.server)));
  ZEF_TRY_ASSIGN(const auto& reserved, access.run(ledger::read_reservation(access.store())));
  if (reserved && *reserved != own.public_key)
    return fail(ErrorKind::refused, fmt::format("this store is reserved for the key {}, but {} names another key",
                                                reserved->hex(), directory.descriptor_path().string()));
  if (reserved && is_present(directory.joined_path()))
    return fail(ErrorKind::refused,
                "this validator has joined before, but its store is a copy from before that, which lacks its votes: "
                "find the live store, or see docs/incidents/lost-store.md");
  return {};
}

// Before the store is bound, which cannot be undone.
Result<void> check_installed_genesis(const std::filesystem::path& path, const protocol::NetworkId& network) {
  if (!is_present(path)) return {};
  ZEF_TRY_ASSIGN(const auto& installed, client::read_known_genesis(path));
  if (protocol::network_id_of(installed) == network) return {};
  return fail(ErrorKind::refused,
              fmt::format("{} is the genesis of another network: a validator serves one network, so use a new "
                          "directory for this one",
                          path.string()));
}

// A binary genesis is installed in that form too, because every command would take seconds to parse a large one as JSON.
Result<void> install_genesis(const JoinRequest& request, const ValidatorDirectory& directory,
                             const protocol::Genesis& genesis, bool newcomer) {
  if (!is_present(directory.genesis_path())) ZEF_TRY(client::write_genesis(directory.genesis_path(), genesis));
  config::NewKeys keys;
  if (newcomer && directory.written("newcomer").empty()) keys.emplace_back("newcomer", "true");
  if (request.genesis.extension() == ".bcs" && directory.spelling_of(directory.genesis_path()) == "genesis.json") {
    ZEF_TRY(client::write_genesis(directory / "genesis.bcs", genesis));
    keys.emplace_back("genesis", "\"genesis.bcs\"");
  }
  if (keys.empty()) return {};
  ZEF_TRY_ASSIGN(const auto& text, config::with_changes(directory.file(), std::move(keys), {}, {}));
  return directory.write(text);
}

}  // namespace

Result<void> check_epoch_is_current(const wallet_app::WalletSession& session) {
  if (session.knows_newest()) return {};
  return fail(ErrorKind::unavailable,
              "too few validators responded to determine the current epoch: retry, or get an up-to-date "
              "network.json.epochs file from another operator");
}

std::unexpected<Error> not_set_up(const std::filesystem::path& directory) {
  return fail(
      ErrorKind::not_found,
      fmt::format("{} lacks a validator's descriptor or store-id: run 'zef validator init' first", directory.string()));
}

Result<JoinResult> join_network(const ValidatorDirectory& directory, const JoinRequest& request) {
  StoreSetup setup;
  setup.store.url = directory.setting("store");
  setup.guard.id = directory.setting("store-id");
  setup.workers = directory.initial_workers();
  if (setup.guard.id.empty() || !is_present(directory.descriptor_path())) return not_set_up(directory.path());
  ZEF_TRY_ASSIGN(const auto& own, reconfig::read_descriptor(directory.descriptor_path()));

  wallet_app::WalletFlags given;
  given.genesis = request.genesis;
  given.network = request.network.empty() ? request.genesis.parent_path() / "network.json" : request.network;
  ZEF_TRY_ASSIGN(const auto& genesis, client::read_genesis(given.genesis));
  const protocol::Network network(genesis);
  ZEF_TRY_ASSIGN(const auto& addresses, client::read_network_file(given.network, network));
  ZEF_TRY(reconfig::check_meant_for(own, genesis.network_name));
  const std::filesystem::path network_path = directory.network_path();
  for (const auto& installed : {directory.genesis_path(), directory / "genesis.bcs"})
    ZEF_TRY(check_installed_genesis(installed, network.id));

  const auto founder = network.committee.index_of(own.public_key);
  ZEF_TRY(check_reservation(setup, directory, own));
  ZEF_TRY(check_rollback_protection(directory.setting("anchor"), setup.store.url, directory.accepts_rollback_risk()));
  ZEF_TRY_ASSIGN(const auto& session, founder ? Result<std::unique_ptr<wallet_app::WalletSession>>()
                                              : wallet_app::WalletSession::open_newest(given));
  ZEF_TRY_ASSIGN(const auto& joined,
                 founder ? founding_seat(genesis, addresses, *founder, own) : later_seat(request, *session, own));
  if (joined.seat.validator.name != own.name || joined.seat.address != own.address)
    print_err("warning: the network knows this validator as {} at {}, not as {} at {}\n", joined.seat.validator.name,
              visible(joined.seat.address), own.name, own.address);
  setup.identity = {network.id, joined.index};
  setup.newcomer = !founder;
  if (session) setup.epochs = &session->network;
  if (!is_present(directory.joined_path())) setup.anchor = directory.setting("anchor");  // never replaces a lost one
  ZEF_TRY(initialise(setup));

  ZEF_TRY(files::write_file(directory.joined_path(), as_bytes(network.id.hex() + "\n")));
  ZEF_TRY(install_genesis(request, directory, genesis, setup.newcomer));
  if (const auto installed = client::read_network_file(network_path, network); !installed || *installed != addresses)
    ZEF_TRY(client::write_network_file(network_path, addresses));
  if (session) ZEF_TRY(client::write_epochs_file(client::epochs_path(network_path), session->network));
  return JoinResult{setup.identity, genesis.network_name, joined.seat.validator, setup.newcomer, joined.proposal};
}

}  // namespace zef::setup
