#include "drills/epoch_steps.h"

#include <fmt/core.h>

#include <optional>

#include "localnet/child_process.h"
#include "terminal/command.h"

namespace zef::drills {

namespace {

using namespace std::chrono_literals;

constexpr Duration look_period = 10ms;
constexpr int sweeps_max = 10;

void add(std::vector<std::string>& words, const std::vector<std::string>& more) {
  words.insert(words.end(), more.begin(), more.end());
}

}  // namespace

EpochSteps::EpochSteps(Executor& executor, localnet::LocalNetwork& network)
    : executor_(executor),
      network_(network),
      genesis_{"--genesis", network.genesis_path().string()},
      addresses_{"--network", network.network_path().string()} {
  for (std::size_t i = 0; i < network.size(); ++i) members_.push_back(i);
}

EpochSteps::Words EpochSteps::key_of(std::size_t validator) const {
  return {"--key", network_.key_path(validator).string(), "--passphrase-file", network_.passphrase_path().string()};
}

Task<Result<void>> EpochSteps::run(Words command) const {
  const std::string name = command[0] + " " + command[1];
  auto child = localnet::ChildProcess::spawn(command, network_.dir() / "operators.log");
  if (!child) co_return std::unexpected(child.error());
  std::optional<localnet::ChildProcess::Ended> ended;
  while (!(ended = child->reap())) co_await sleep_for(executor_, look_period);
  if (ended->exit_status == 0) co_return Result<void>{};
  co_return fail(terminal::kind_of_exit(ended->exit_status).value_or(ErrorKind::unavailable),
                 fmt::format("'zef {}' ended with {}: {}", name, ended->exit_status, child->last_words()));
}

Task<Result<void>> EpochSteps::change(std::vector<std::size_t> places, std::vector<std::string> changes) {
  std::vector<std::size_t> next = members_, replaced;
  for (const std::size_t place : places) {
    const auto newcomer = network_.add_newcomer(protocol::ValidatorIndex(static_cast<std::uint16_t>(place)));
    if (!newcomer) co_return std::unexpected(newcomer.error());
    if (auto started = co_await network_.start_validator(*newcomer); !started) co_return started;
    add(changes,
        {"--replace", fmt::format("{}={}@{}", network_.genesis().validators[place].name,
                                  network_.key_path(*newcomer).string(), network_.validators()[*newcomer].address)});
    replaced.push_back(std::exchange(next[place], *newcomer));
  }
  const std::string proposal = (network_.dir() / fmt::format("next-{}.json", ++proposals_)).string();
  Words draft{"epoch", "draft", "--out", proposal};
  add(draft, changes);
  if (auto drafted = co_await run_with_network(std::move(draft)); !drafted) co_return drafted;
  if (auto voted = co_await vote("approve", proposal); !voted) co_return voted;
  if (auto level = co_await run_with_network({"epoch", "follow", proposal}); !level) co_return level;
  if (auto ready = co_await run_with_network({"epoch", "ready", proposal}); !ready) co_return ready;
  if (auto voted = co_await vote("adopt", proposal); !voted) co_return voted;
  if (auto told = co_await run_with_network({"epoch", "announce", proposal}); !told) co_return told;
  members_ = std::move(next);
  if (auto swept = co_await sweep(); !swept) co_return swept;
  for (const std::size_t validator : replaced) {
    co_await network_.stop_validator(validator);
    retired_.push_back(validator);
  }
  co_return Result<void>{};
}

Task<Result<void>> EpochSteps::vote(std::string command, std::string proposal) const {
  for (const std::size_t member : members_) {
    Words words{"epoch", command, proposal, "--store", network_.store_url(member)};
    if (command == "approve") words.emplace_back("--yes");
    add(words, genesis_);
    add(words, key_of(member));
    if (auto voted = co_await run(std::move(words)); !voted) co_return voted;
  }
  co_return Result<void>{};
}

Task<Result<void>> EpochSteps::run_with_network(Words command) const {
  add(command, genesis_);
  add(command, addresses_);
  co_return co_await run(std::move(command));
}

// Until nothing is left.
Task<Result<void>> EpochSteps::sweep() const {
  Words command{"epoch", "sweep"};
  add(command, key_of(members_.front()));
  Result<void> swept;
  for (int i = 0; i < sweeps_max; ++i)
    if (swept = co_await run_with_network(command); swept) break;
  co_return swept;
}

}  // namespace zef::drills
