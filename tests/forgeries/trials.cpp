#include "trials.h"

#include <fmt/format.h>

#include "files/files.h"
#include "outputs.h"

namespace zef::forgeries {
namespace {

// The ages of the forged head at which the user audits. The last one ends the trial.
std::set<std::uint64_t> audit_ages(sim::SimRng& random, bool is_lie, bool may_come_late) {
  std::set<std::uint64_t> ages;
  if (!is_lie || !may_come_late || random.pick(16) != 0) ages.insert(0);
  if (random.pick(3) == 0)
    ages.insert(random.pick(8) == 0 ? random.pick(replay_age_max) : proven_age_max + random.pick(2));
  if (is_lie || random.pick(16) == 0) ages.insert(replay_age_max);
  return ages;
}

}  // namespace

Trials::Trials(std::uint64_t seed, const std::filesystem::path& directory, Commands& commands, Tally& tally)
    : directory_(directory),
      commands_(commands),
      tally_(tally),
      real_(seed),
      mutator_(real_.net(), real_.publications().back()),
      oracle_(real_) {
  std::filesystem::remove_all(directory);
  for (std::size_t i = 0; i < real_.net().quorum().size(); ++i) {
    Source& source = sources_.emplace_back(directory / fmt::format("validator-{}", i), real_.net().validator_key(i));
    if (i > 0) source.publish(honest_copy(real_, protocol::ValidatorIndex(static_cast<std::uint16_t>(i))));
  }
  files::write_file(directory / "genesis.bcs", codec::encode(real_.net().genesis())).value();
}

std::string Trials::description() const {
  return fmt::format("{}; {} of {} heads are real", what_, honest_heads_, oracle_.newest());
}

void Trials::publish(const Publication& publication) { oracle_.add(publication, sources_[0].publish(publication)); }

void Trials::show_honest_heads(std::uint64_t count) {
  honest_heads_ = std::min(honest_heads_, count);
  sources_[0].rewind(honest_heads_);
  oracle_.rewind(honest_heads_);
  for (; honest_heads_ < count; ++honest_heads_) publish(real_.publications()[honest_heads_]);
}

User::Options Trials::any_user(sim::SimRng& random) const {
  using enum Mode;
  User::Options options{
      .mode = random.one_of(std::array{fresh, fresh, resumed, resumed, account, account, exported, exported, mirrored}),
      .sources = {},
      .genesis = directory_ / "genesis.bcs",
      .directory = directory_ / "user",
      .sees_every_head = random.pick(64) == 0};
  const std::size_t count = random.pick(4) == 0 ? random.between(2, sources_.size()) : 1;
  for (std::size_t i = 0; i < count; ++i) options.sources.push_back(sources_[i].url());
  return options;
}

void Trials::run_honest(std::uint64_t seed) {
  sim::SimRng random(seed);
  what_ = "no forgery";
  User::Options options = any_user(random);
  options.mode = Mode::resumed;
  options.directory = directory_ / "follower";
  User follower(real_, oracle_, commands_, options);
  for (std::uint64_t head = 1; head <= real_.publications().size(); ++head) {
    show_honest_heads(head);
    follower.audit();
    User visitor(real_, oracle_, commands_, any_user(random));
    visitor.choose(random.one_of(oracle_.suspects(head)));
    visitor.audit();
    tally_.honest_audits += 2;
  }
  for (std::uint64_t head = 1; head <= oracle_.newest(); ++head) {
    const std::string found = oracle_.lie(head, std::nullopt) + oracle_.regression(head);
    require(found.empty(), "the oracle accuses the real run: " + found);
  }
}

void Trials::run_forgery(std::uint64_t seed) {
  sim::SimRng random = sim::SimRng(seed).fork();
  ++tally_.forgeries;
  // Half start at head 1, where no earlier head gives the lie away.
  show_honest_heads(random.pick(2) == 0 ? 0 : random.between(1, real_.publications().size()));
  const std::uint64_t forged = honest_heads_ + 1;
  Forgery forgery = random.pick(2) == 0 ? mutator_.forge(random.next()) : invent(real_, honest_heads_, random);
  what_ = forgery.what;
  User::Options options = any_user(random);
  if (forgery.is_honest && options.sources.size() == 1 && random.pick(2) == 0)
    options.sources.push_back(sources_[1].url());
  User user(real_, oracle_, commands_, options);
  const bool resumes = options.mode == Mode::resumed;
  if (resumes && honest_heads_ > 0) user.audit();

  publish(forgery.publication);
  const Uid suspect = random.one_of(oracle_.suspects(forged));
  user.choose(suspect);
  if (forgery.is_honest)
    ++tally_.lagging;
  else
    user.distrust(forged);
  const std::string lie = user.lie();
  if (!lie.empty()) what_ += " (" + lie + ")";
  // Only a user who keeps state can hold a withdrawn lie against the validator.
  const bool withdraws = resumes && !lie.empty() && random.pick(4) == 0;
  if (withdraws) what_ += ", withdrawn in the next head";

  auto ages = audit_ages(random, !lie.empty(), !withdraws && oracle_.regression(forged).empty());
  Staller staller(random.fork(), forgery.is_honest, suspect);
  std::optional<std::string> fault;
  for (;;) {
    if (ages.erase(oracle_.age(forged)) > 0 || options.sees_every_head) fault = user.audit();
    if (fault || ages.empty()) break;
    if (withdraws && oracle_.newest() == forged) forgery.publication = real_.publications().back();
    staller.advance(forgery.publication, oracle_.newest());
    publish(forgery.publication);
  }
  if (user.lie().empty()) return;  // true from the start, or answered in time
  require(!user.was_clean(), "the lie still has status 0");
  ++tally_.lies;
  ++tally_.lies_by_age[oracle_.age(forged)];
  ++tally_.lies_by_rule[fault.value_or("unproven")];
}

}  // namespace zef::forgeries
