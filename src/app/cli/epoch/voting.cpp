#include "cli/epoch/voting.h"

#include <unistd.h>

#include <algorithm>

#include "cli/admin/fee_check.h"
#include "client/connection/endpoints.h"
#include "client/network_file.h"
#include "daemon/anchor_setup.h"
#include "protocol/vacant_seats.h"
#include "reconfig/review.h"

namespace zef::cli {

using namespace setup;
using namespace terminal;

namespace {

Result<void> check_rewards(wallet_app::WalletSession& session, const reconfig::EpochChanges& changes,
                           const protocol::NewEpoch& now, const protocol::NewEpoch& next,
                           const std::vector<reconfig::ValidatorDescriptor>& descriptors) {
  for (std::size_t index = 0; index < next.seats.size(); ++index) {
    if (!reconfig::reward_needs_review(now, next, index)) continue;
    protocol::Seat seat = next.seats[index];
    const bool is_named = changes.names_reward_of(seat.validator.name) ||
                          (index < now.seats.size() && changes.names_reward_of(now.seats[index].validator.name));
    if (index < now.seats.size()) seat.validator.name = now.seats[index].validator.name;  // by which --reward knows it
    const protocol::Uid& account = seat.validator.reward_account;
    const auto state = session.run("querying account " + account.text(), session.quorum->query_account(account));
    if (!state)
      return with_context("cannot check the reward account " + account.text(), client::as_error(state.error()));
    const auto described =
        std::ranges::find(descriptors, seat.validator.public_key, &reconfig::ValidatorDescriptor::public_key);
    ZEF_TRY(reconfig::check_reward(session.network.newest(), seat, state->closed ? std::nullopt : state->owner,
                                   described == descriptors.end() ? nullptr : &*described, is_named));
  }
  return {};
}

}  // namespace

Result<DraftedEpoch> draft_next(wallet_app::WalletSession& session, const NetworkFlags& flags,
                                const reconfig::EpochChanges& changes) {
  const protocol::Network& newest = session.network.newest();
  ZEF_TRY_ASSIGN(const auto& file, client::read_network_file(flags.files().network, session.network));
  const protocol::NewEpoch now = client::current_seats(newest, file);
  protocol::NewEpoch next = now;
  protocol::restore_vacant_shares(newest, next);
  ZEF_TRY_ASSIGN(const auto& descriptors, reconfig::apply(changes, session.genesis, public_key_from, next));
  if (const auto good = protocol::check_next(newest, next); !good) return fail(ErrorKind::invalid_input, good.error());
  auto lines = reconfig::differences(now, next);
  if (lines.empty() && changes.fees_by != 0)
    return invalid_usage("the proposal changes nothing: --fees-by {} changes no fee by a whole unit", changes.fees_by);
  if (lines.empty())
    return invalid_usage("the proposal changes nothing: specify a change, such as --replace or --fees-by (see --help)");
  ZEF_TRY(reconfig::check_admissible(newest, next));
  ZEF_TRY(check_rewards(session, changes, now, next, descriptors));
  return DraftedEpoch{std::move(next), std::move(lines)};
}

std::string indented_lines(const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) text += fmt::format("  {}\n", visible(line));
  return text;
}

void print_hazards(const std::vector<std::string>& lines) {
  for (const std::string& line : lines)
    if (!line.empty()) print_err("warning: {}\n", visible(line));
}

std::string review_of(const protocol::NewEpoch& now, const protocol::NewEpoch& next) {
  const auto lines = reconfig::differences(now, next);
  if (lines.empty()) print_err("warning: the proposal changes nothing\n");
  print_hazards(reconfig::hazards_of(next));
  return indented_lines(lines);
}

Result<void> agree(bool yes) {
  if (yes) return {};
  if (::isatty(STDIN_FILENO) == 0)
    return invalid_usage("cannot ask for confirmation because stdin is not a terminal: add --yes to approve");
  if (wallet_app::confirm("Approve this proposal?", "approve")) return {};
  return fail(ErrorKind::refused, "not approved; nothing was signed");
}

Result<void> copy_epochs(const protocol::Network& from, const protocol::Network& to) {
  for (const protocol::Adoption& decision : from.epochs->decisions())
    if (const auto learnt = protocol::learn(to, decision); !learnt)
      return fail(ErrorKind::invalid_input, describe(learnt.error()));
  return {};
}

void add_change_options(CLI::App& app, reconfig::EpochChanges& changes) {
  app.add_option("--replace", changes.replace,
                 "Give a validator's seat a new key and optionally a new address, as NAME=KEY[@HOST:PORT]. The key is "
                 "64 hexadecimal digits or a key file. NAME=FILE or FILE takes the name, key and address from a "
                 "descriptor of 'zef validator init'");
  app.add_option("--add", changes.add,
                 "Add a validator, as NAME=KEY@HOST:PORT or as the descriptor file of 'zef validator init'. Needs "
                 "--reward for the same name, unless the descriptor's reward key owns a genesis account");
  app.add_option("--remove", changes.remove, "Remove the validator with this name from the committee");
  app.add_option("--address", changes.address, "Change a validator's public address, as NAME=HOST:PORT or NAME=URL");
  app.add_option("--reward", changes.reward,
                 "Set the genesis account that receives a validator's fees, as NAME=ACCOUNT. Required for a new key if "
                 "a signing key owns the seat's account, or the descriptor's reward key does not");
  app.add_option("--rename", changes.rename, "Rename a validator, as NAME=NEW_NAME");
  add_ranged(
      app, "--fees-by", changes.fees_by, -99.0, 10'000.0,
      "Change all fees by this percentage. The base fee makes up for rounding, so that a payment's fee changes by "
      "this percentage to the nearest unit. A --fee flag overrides the result for its fee. 0: no change");
  add_fee_options(app, changes, changes.min_credit);
}

void add_ballot_options(CLI::App& app, VoterFlags& voter) {
  app.add_option("--dir", voter.dir, "Directory of a local network. All of its validators vote");
  app.add_option("--genesis", voter.genesis, "Genesis file of the network");
  app.add_option("--network", voter.network,
                 "Path of network.json, which lists the validators' addresses. Optional for votes in a file");
  app.add_option("--store", voter.store, "URL of the object store of the validator that votes");
  voter.guard.add_pin_to(app);
  daemon::add_anchor_option(app, voter.anchor);
  daemon::add_rollback_risk_flag(app, voter.accept_rollback_risk);
}

void add_voter_options(CLI::App& app, VoterFlags& voter) {
  add_ballot_options(app, voter);
  voter.key.add_to(app);
  app.add_option("--signer", voter.signer.address,
                 "Address of the 'zef signer' that signs the vote, as HOST:PORT. An alternative to --key");
  app.add_option("--approver-key", voter.signer.approver_key,
                 "With --signer: encrypted key file of the operator, which 'zef signer --approver' must list");
  app.add_option("--tls", voter.signer.tls,
                 "With --signer: directory with the validator's ca.pem, NAME.pem and NAME.key");
  app.add_option("--tls-name", voter.signer.tls_name, "With --signer: NAME of the certificate in the --tls directory");
}

}  // namespace zef::cli
