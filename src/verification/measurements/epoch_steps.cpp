#include "measurements/epoch_steps.h"

#include <fmt/core.h>

#include <optional>

#include "localnet/child_process.h"
#include "localnet/store_pin.h"
#include "terminal/command.h"

namespace zef::measurements {

namespace {

using namespace std::chrono_literals;

constexpr Duration poll_period = 10ms;
constexpr int sweeps_max = 10;

void add(std::vector<std::string>& words, const std::vector<std::string>& more) {
  words.insert(words.end(), more.begin(), more.end());
}

}  // namespace

EpochSteps::EpochSteps(Executor& executor, localnet::LocalNetwork& network) : executor_(executor), network_(network) {
  for (std::size_t i = 0; i < network.size(); ++i) members_.push_back(i);
}

EpochSteps::Words EpochSteps::key_of(std::size_t validator) const {
  return {"--key", network_.directory().key_path(validator).string(), "--passphrase-file",
          network_.directory().passphrase_path().string()};
}

Task<Result<void>> EpochSteps::run(Words command) const {
  const std::string name = command[0] + " " + command[1];
  add(command, {"--genesis", network_.directory().genesis_path().string()});
  ZEF_CO_TRY_ASSIGN(auto& child, localnet::ChildProcess::spawn(command, network_.dir() / "operators.log"));
  std::optional<localnet::ChildProcess::Ended> ended;
  while (!(ended = child.reap())) co_await sleep_for(executor_, poll_period);
  if (ended->exit_status == 0) co_return Result<void>{};
  co_return fail(terminal::kind_of_exit(ended->exit_status).value_or(ErrorKind::unavailable),
                 fmt::format("'zef {}' exited with status {}: {}", name, ended->exit_status, child.last_words()));
}

Task<Result<void>> EpochSteps::change(std::vector<std::size_t> indexes, std::vector<std::string> changes) {
  std::vector<std::size_t> next = members_, replaced;
  for (const std::size_t index : indexes) {
    ZEF_CO_TRY_ASSIGN(const auto& newcomer,
                      network_.add_newcomer(protocol::ValidatorIndex(static_cast<std::uint16_t>(index))));
    ZEF_CO_TRY(co_await network_.start_validator(newcomer));
    add(changes, {"--replace", fmt::format("{}={}@{}", network_.genesis().validators[index].name,
                                           network_.directory().key_path(newcomer).string(),
                                           network_.validators()[newcomer].address)});
    replaced.push_back(std::exchange(next[index], newcomer));
  }
  const std::string proposal = (network_.dir() / fmt::format("next-{}.json", ++proposals_)).string();
  Words draft{"epoch", "draft", "--out", proposal};
  add(draft, changes);
  ZEF_CO_TRY(co_await run_with_network(std::move(draft)));
  ZEF_CO_TRY(co_await vote("approve", proposal));
  ZEF_CO_TRY(co_await run_with_network({"validator", "catch-up", proposal}));
  ZEF_CO_TRY(co_await run_with_network({"epoch", "ready", proposal}));
  ZEF_CO_TRY(co_await vote("adopt", proposal));
  ZEF_CO_TRY(co_await run_with_network({"epoch", "announce", proposal}));
  members_ = std::move(next);
  ZEF_CO_TRY(co_await sweep());
  for (const std::size_t validator : replaced) {
    co_await network_.stop_validator(validator);
    retired_.push_back(validator);
  }
  co_return Result<void>{};
}

Task<Result<void>> EpochSteps::vote(std::string command, std::string proposal) const {
  for (const std::size_t member : members_) {
    ZEF_CO_TRY_ASSIGN(const auto& id, localnet::read_store_pin(network_.directory(), member));
    Words words{"epoch", command, proposal, "--store", network_.directory().store_url(member)};
    add(words, {"--store-id", id.value().hex(), "--accept-rollback-risk"});
    if (command == "approve") words.emplace_back("--yes");
    add(words, key_of(member));
    ZEF_CO_TRY(co_await run(std::move(words)));
  }
  co_return Result<void>{};
}

Task<Result<void>> EpochSteps::run_with_network(Words command) const {
  add(command, {"--network", network_.directory().network_path().string()});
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

}  // namespace zef::measurements
