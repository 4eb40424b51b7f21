#include "sim/operators.h"

#include <fmt/core.h>

#include <algorithm>
#include <deque>

#include "base/parallel.h"
#include "ledger/voting.h"
#include "migration/retirement.h"
#include "migration/sweeper.h"
#include "protocol/vacant_seats.h"
#include "sim/generator.h"
#include "sim/old_keys.h"
#include "sim/sparse_census.h"

namespace zef::sim {

using namespace protocol;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr std::uint32_t open_rounds = 4;  // in which operators vote at random

Task<void> keep_vote(Task<Result<ledger::EpochVote>> voting, std::optional<BatchSignature>& signature) {
  if (auto vote = co_await std::move(voting)) signature = std::move(vote->second);
}

Task<void> sweep_own_listing(client::QuorumDriver& quorum, const Validator& member, HealerProgress& progress,
                             migration::SweepReport& all) {
  migration::BatchLinks links(quorum);
  migration::Sweeper sweeper(links, quorum.validator(member.seat().value()),
                             {.member = member.key(), .instance_time_max = seconds(10)});
  migration::SweepReport own = co_await sweeper.run();
  if (own.is_swept()) {
    progress.swept = own.epoch;
    progress.awaited.assign(own.awaited.begin(), own.awaited.end());
  }
  all.moved += own.moved;
  all.ended += own.ended;
  all.finished += own.finished;
  for (const auto list :
       {&migration::SweepReport::left, &migration::SweepReport::unfinished, &migration::SweepReport::stuck})
    std::ranges::move(own.*list, std::back_inserter(all.*list));
  std::ranges::move(own.silent, std::back_inserter(all.silent));
}

}  // namespace

Operators::Operators(World world, SimRng rng)
    : world_(world),
      rng_(rng),
      process_(world.schedule.make_process()),
      transport_(
          skip_empty_shards(world.network.transport(process_, world.network.new_site()), process_, world.has_accounts)),
      quorum_(process_, rng_, *transport_, world.committees.rules(), world.addresses, ClientProcess::options()) {
  world_.workload.epochs_to_come = true;
}
Operators::~Operators() { process_.kill(); }

void Operators::start() { scope_.spawn(change_all()); }

Task<void> Operators::pause(Duration most) {
  if (!hurries_) co_await sleep_for(process_, rng_.between(milliseconds(1), most));
}

Task<void> Operators::change_all() {
  const protocol::Network& rules = world_.committees.rules();
  for (std::size_t change = 1; change < world_.genesis.committees.size(); ++change) {
    const std::vector<PlannedSeat>& seats = world_.genesis.committees[change];
    co_await pause(seconds(3));
    co_await start_newcomers(seats);
    propose_nonsense(draft(seats));
    for (bool all_sit = false; !all_sit;) {
      std::vector<NewEpoch> proposals{draft(seats)};
      if (rng_.chance(300'000)) {  // a rival proposal changes only fees
        proposals.push_back(same_seats());
        proposals.back().fees.base = rng_.between(1, 8);
        if (proposals.front() == proposals.back()) proposals.pop_back();
      }
      state_ = "the adversary prepares";
      while (!world_.adversary_ready()) co_await sleep_for(process_, milliseconds(100));
      decide(proposals);
      changed_at_ = process_.now();
      world_.workload.decided = rules.newest().epoch;
      all_sit = rules.epochs->decisions().back().what.next.seats == proposals.front().seats;
      world_.workload.epochs_to_come = !all_sit || change + 1 < world_.genesis.committees.size();
      co_await announce();
      co_await pause(seconds(2));
      co_await sweep();
      changed_at_ = process_.now();
      world_.workload.swept = rules.newest().epoch;
      state_ = "owners who had accidents cannot pay";
      while (!world_.may_change()) co_await sleep_for(process_, milliseconds(100));
    }
  }
  state_ = "";
  idle_ = true;
}

// An attacker with the retired keys is the first to contact each newcomer.
Task<void> Operators::start_newcomers(std::vector<PlannedSeat> seats) {
  const protocol::Network& rules = world_.committees.rules();
  std::erase_if(seats, [&](const PlannedSeat& seat) { return world_.validators[seat.validator]->started(); });
  for (const PlannedSeat& seat : seats) world_.validators[seat.validator]->start(rules);
  co_await pause(seconds(1));
  for (const PlannedSeat& seat : seats) {
    if (world_.genesis.byzantine[seat.validator] || rules.newest().epoch == first_epoch) continue;
    net::RpcClient newcomer(process_, *transport_, world_.validators[seat.validator]->inner_address());
    co_await sleep_for(process_, milliseconds(300));  // until it serves, mostly
    co_await deceive_newcomer(newcomer, world_.genesis, world_.committees,
                              Uid::genesis(rng_.pick(rules.genesis_accounts)), world_.journal);
  }
}

// E1: a file for another network or epoch, or an edited one.
void Operators::propose_nonsense(NewEpoch next) {
  const std::uint64_t how = rng_.pick(3);
  if (how == 0) rng_.fill(next.previous.bytes);
  if (how == 1) next.number = Epoch(next.number.value() + 1);
  if (how == 2) next.seats.push_back(next.seats.front());
  Sheet sheet{.next = std::move(next), .approved = {}, .adopted = {}, .carried = {}, .decision = {}};
  all_vote_ = true;
  vote(sheet, Round(0));
  if (sheet.carried) world_.journal.violation("E1", "epochs", "a quorum approves an epoch that cannot follow");
}

NewEpoch Operators::same_seats() const {
  std::vector<std::string> addresses;
  for (const net::Address& address : world_.addresses) addresses.push_back(net::to_string(address));
  return same_again(world_.committees.rules().newest(), addresses);
}

NewEpoch Operators::draft(const std::vector<PlannedSeat>& seats) {
  const protocol::Network& newest = world_.committees.rules().newest();
  NewEpoch next = same_seats();
  restore_vacant_shares(newest, next);
  next.seats.resize(std::max(next.seats.size(), seats.size()));
  for (std::size_t index = 0; index < seats.size(); ++index) {
    const Validator& validator = *world_.validators[seats[index].validator];
    ValidatorInfo& info = next.seats[index].validator;
    if (info.public_key != validator.key().public_key()) {
      info.name = fmt::format("validator-{}", validator.index());
      info.public_key = validator.key().public_key();
      info.reward_account = Uid::genesis(rng_.pick(newest.genesis_accounts));
      next.seats[index].address = net::to_string(validator.address());
    }
    info.weight = seats[index].weight;
  }
  if (rng_.chance(500'000)) next.fees.base = rng_.between(1, 8);
  next.fees.min_credit = Amount(10);  // above the legs of earlier settlements (User::propose), and no other amount
  reassign_vacant_shares(next);
  return next;
}

// ---- the vote

template <class What, class Cast>
bool Operators::sign(std::size_t validator, const protocol::Network& newest, const What& what, Cast cast,
                     BallotVotes& votes) {
  Validator& voter = *world_.validators[validator];
  const auto known = std::ranges::lower_bound(votes, voter.seat(), {}, [](const auto& vote) { return vote.first; });
  if (known != votes.end() && known->first == voter.seat()) return false;
  std::optional<BatchSignature> signature;
  if (world_.genesis.byzantine[validator]) {
    signature = sign_value(newest.id, voter.key(), what);
  } else {
    const auto store = store::make_memory_store(
        process_, std::shared_ptr<store::MemoryState>(&voter.bucket().state(), [](store::MemoryState*) {}),
        {.immediate = true});
    TaskScope scope;
    scope.spawn(keep_vote(cast(ledger::EpochVoter{*store, voter.key(), newest}), signature));
  }
  if (signature) votes.emplace(known, voter.seat(), std::move(*signature));
  return signature.has_value();
}

// An operator runs the command again with the file of the last change, on a machine that does not know the newest epoch.
void Operators::vote_on_old_proposal() {
  const protocol::Network& rules = world_.committees.rules();
  if (rules.newest().epoch == first_epoch) return;
  const protocol::Network& before = rules.in(Epoch(rules.newest().epoch.value() - 1));
  const Approve what{Round(0), rules.epochs->decisions().back().what.next};
  const auto cast = [&](ledger::EpochVoter voter) { return ledger::approve_epoch(voter, what, std::nullopt); };
  BallotVotes unused;
  for (const std::size_t validator : world_.committees.members(before.epoch))
    if (rng_.chance(500'000)) sign(validator, before, what, cast, unused);
}

void Operators::vote(Sheet& sheet, Round round) {
  const protocol::Network& newest = world_.committees.rules().newest();
  if (rng_.chance(200'000)) vote_on_old_proposal();
  const Approve what{round, sheet.next};
  const auto cast = [&](ledger::EpochVoter voter) { return ledger::approve_epoch(voter, what, sheet.carried); };
  for (const std::size_t validator : world_.committees.members(newest.epoch)) {
    if (!(all_vote_ || rng_.chance(600'000)) || !sign(validator, newest, what, cast, sheet.approved[round])) continue;
    const Hash hash = hash_of(sheet.next);
    if (approved_.try_emplace({validator, sheet.next.number, round}, hash).first->second != hash &&
        !world_.genesis.byzantine[validator])
      world_.journal.violation("E2", "epochs", fmt::format("validator {} approves two epochs in one round", validator));
  }
  const Approval approval{what, sheet.approved[round]};
  if (!approval.votes.empty() && check_signed(newest, approval)) sheet.carried = approval;
}

void Operators::adopt(Sheet& sheet) {
  const protocol::Network& newest = world_.committees.rules().newest();
  if (!sheet.carried) return;
  const Approval approval = *sheet.carried;  // must be refused if it is of an earlier round
  const Adopt what{approval.what.round, sheet.next};
  BallotVotes& votes = sheet.adopted[what.round];
  for (const std::size_t validator : world_.committees.members(newest.epoch))
    if (all_vote_ || rng_.chance(600'000))
      sign(
          validator, newest, what, [&](ledger::EpochVoter voter) { return ledger::adopt_epoch(voter, approval); },
          votes);
  const Adoption decision{what, votes};
  if (!sheet.decision && !votes.empty() && check_signed(newest, decision)) sheet.decision = decision;
}

void Operators::decide(std::vector<NewEpoch> proposals) {
  std::vector<Sheet> sheets;
  for (NewEpoch& next : proposals)
    sheets.push_back({.next = std::move(next), .approved = {}, .adopted = {}, .carried = {}, .decision = {}});
  const auto is_decided = [](const Sheet& sheet) { return sheet.decision.has_value(); };
  const std::uint64_t insists = sheets.size() == 1 ? 0 : rng_.pick(3);  // extra rounds that try to decide the rival too
  std::uint32_t round = 0;
  for (std::uint64_t after = 0; after <= insists; ++round) {
    // Finally all vote for the proposal that may have been adopted.
    all_vote_ = round >= open_rounds;
    if (std::ranges::any_of(sheets, is_decided)) {
      all_vote_ = true;
      std::ranges::sort(sheets, {}, is_decided);  // the other one first
    } else if (round >= open_rounds)
      std::ranges::sort(sheets, std::ranges::greater(), [](const Sheet& sheet) {
        return sheet.carried ? std::int64_t{sheet.carried->what.round.value()} : -1;
      });
    else if (rng_.chance(500'000))
      std::ranges::reverse(sheets);
    for (Sheet& sheet : sheets) {
      vote(sheet, Round(round));
      adopt(sheet);
    }
    if (std::ranges::any_of(sheets, is_decided)) ++after;
    ZEF_CHECK(round < 100);
  }
  if (std::ranges::count_if(sheets, is_decided) > 1)
    world_.journal.violation("E2", "epochs", "two epochs of one number are decided");
  const Sheet& sheet = *std::ranges::find_if(sheets, is_decided);
  const auto learnt = learn(world_.committees.rules(), *sheet.decision);
  ZEF_CHECK(learnt && *learnt);
  world_.journal.event("epoch {} is decided after {} rounds", sheet.next.number.value(), round);
  world_.journal.count("epochs");
  world_.journal.count("rounds of votes for epochs", round);
}

// ---- what comes after it

Task<void> Operators::announce() {
  state_ = "validators are told of the epoch";
  co_await quorum_.learn_epochs();
  for (int attempt = 0; attempt < 20; ++attempt) {
    const auto silent = co_await quorum_.teach_all();
    if (silent.empty() || rng_.chance(200'000)) co_return;  // the others learn of it through queries
    co_await sleep_for(process_, milliseconds(300));
  }
}

// H12: each member sweeps its own listing, with its own key and connections, and all at once.
Task<migration::SweepReport> Operators::sweep_as_healers(std::vector<std::size_t> members) {
  std::deque<client::QuorumDriver> drivers;
  migration::SweepReport all;
  co_await in_parallel(process_, members.size(), members.size(), [&](std::size_t i) {
    return sweep_own_listing(drivers.emplace_back(process_, rng_, *transport_, world_.committees.rules(),
                                                  world_.addresses, ClientProcess::options()),
                             *world_.validators[members[i]], progress_[members[i]], all);
  });
  world_.journal.count("sweeps by healers");
  co_return all;
}

// H13, if the Byzantine members claim to have swept. Simulated clients have no directory, so each past committee must
// keep an honest member that tells them of the later epochs.
void Operators::stop_outgoing() {
  const Committees& committees = world_.committees;
  const protocol::Network& newest = committees.rules().newest();
  const auto stays = [&](std::size_t one) { return committees.is_member(one) && !world_.genesis.byzantine[one]; };
  for (std::uint64_t epoch = 0; epoch < newest.epoch.value(); ++epoch)
    if (std::ranges::none_of(committees.members(Epoch(epoch)), stays)) return;
  std::vector<std::optional<ValidatorReport>> reports(newest.committee.size(), ValidatorReport{});
  for (const std::size_t member : committees.members(newest.epoch)) {
    if (world_.genesis.byzantine[member]) progress_[member].swept = newest.epoch;
    reports[world_.validators[member]->seat().value()]->progress = progress_[member];
  }
  for (const auto& validator : world_.validators) {
    const auto last = migration::last_epoch_of(newest, validator->key().public_key());
    if (!last || validator->is_stopped() || world_.genesis.byzantine[validator->index()]) continue;
    if (!migration::obstacles_to_stopping(newest, *last, reports).empty()) continue;
    world_.journal.event("validator {} stops for good", validator->index());
    world_.journal.count("outgoing validators stopped");
    validator->stop_for_good();
  }
}

// Must precede the next change, after which instances of an earlier epoch cannot be decided.
Task<void> Operators::sweep() {
  const protocol::Network& newest = world_.committees.rules().newest();
  std::vector<std::size_t> honest = world_.committees.members(newest.epoch);
  std::erase_if(honest, [this](std::size_t validator) { return world_.genesis.byzantine[validator]; });
  const crypto::SigningKey& key = world_.validators[rng_.one_of(honest)]->key();
  const bool by_healers = rng_.chance(500'000) || world_.stops_outgoing;
  state_ = "the sweep runs";
  for (;;) {
    const bool undisturbed = world_.liveness.is_calm();
    migration::Sweeper command(quorum_, {.member = key, .instance_time_max = seconds(10)});
    migration::SweepReport report = co_await (by_healers ? sweep_as_healers(honest) : command.run());
    if (world_.stops_outgoing) stop_outgoing();
    world_.journal.count("accounts moved", report.moved);
    world_.journal.count("instances that operators ended", report.ended);
    unsigned __int128 silent = 0;
    for (const ValidatorInfo& validator : newest.committee.validators())
      if (std::ranges::count(report.silent, validator.name) > 0) silent += validator.weight;
    world_.journal.count("requests that sweeps finished", report.finished);
    report.left.insert(report.left.end(), report.unfinished.begin(), report.unfinished.end());
    for (const migration::SweepReport::Left& stuck : report.stuck)
      if (world_.has_honest_owner(stuck.account) && !world_.rivals.excuses(stuck.account)) report.left.push_back(stuck);
    if (report.left.empty() && silent <= newest.committee.faulty_max()) {
      if (undisturbed && silent == 0) world_.rivals.check_swept(world_.has_honest_owner);
      co_return;
    }
    state_ = fmt::format("{} accounts stay behind, the first as {}; {} validators are silent", report.left.size(),
                         report.left.empty() ? "" : report.left.front().why, report.silent.size());
    for (const migration::SweepReport::Left& left : report.left) {
      stuck_ = left.account.text();
      world_.journal.event("account {} stays behind: {}", stuck_, left.why);
    }
    world_.liveness.sweep_failed(newest.epoch, stuck_, state_);
    co_await sleep_for(process_, seconds(1));
  }
}

}  // namespace zef::sim
