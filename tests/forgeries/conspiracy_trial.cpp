#include "conspiracy_trial.h"

#include <fmt/format.h>

#include <csignal>

#include "files/files.h"
#include "outputs.h"
#include "protocol/effects.h"

namespace zef::forgeries {

using namespace protocol;

namespace {

constexpr int account_not_found = 2;  // all sources may lag behind its opening

// All of a report that must not depend on the order of the sources.
codec::Json verdict_of(const Output& output) {
  codec::Json verdict{{"status", output.status}};
  for (const char* key :
       {"verdict", "quorum", "quorum_since_epoch", "ledger_requests", "unconfirmed_requests", "conflicts", "state"})
    verdict[key] = output.json.value(key, codec::Json());
  std::map<std::string, codec::Json> sources;
  for (codec::Json source : output.json.at("validators")) {
    for (const char* key : {"gets", "bytes"}) source.erase(key);
    sources.emplace(source.at("url"), source);
  }
  for (const auto& [url, source] : sources) verdict["validators"].push_back(source);
  return verdict;
}

}  // namespace

ConspiracyTrial::ConspiracyTrial(const CommitteeRun& real, std::uint64_t seed, std::filesystem::path directory,
                                 Commands& commands)
    : real_(real),
      directory_(std::move(directory)),
      commands_(commands),
      random_(seed),
      conspiracy_(real, directory_, random_.fork()),
      sources_(conspiracy_.honest()) {
  files::write_file(directory_ / "genesis.bcs", codec::encode(real.net().genesis())).value();
  // One honest member is enough to keep forgeries out.
  for (auto count = random_.pick(3) == 0 ? random_.pick(sources_.size()) : 0; count > 0; --count) {
    sources_.erase(sources_.begin() + static_cast<std::ptrdiff_t>(random_.pick(sources_.size())));
    names_all_honest_ = false;
  }
  std::ranges::copy(conspiracy_.forgers(), std::back_inserter(sources_));
  command_ =
      random_.one_of(std::array<std::string_view, 6>{"audit", "account", "account", "export", "resume", "watch"});
}

std::string ConspiracyTrial::description() const { return fmt::format("{}, {}", conspiracy_.lie(), command_); }

std::vector<std::string> ConspiracyTrial::with_sources(std::vector<std::string> words,
                                                       std::vector<std::string> sources) {
  for (std::size_t i = sources.size(); i > 1; --i) std::swap(sources[i - 1], sources[random_.pick(i)]);
  std::ranges::move(sources, std::back_inserter(words));
  words.insert(words.end(), {"--genesis", directory_ / "genesis.bcs", "--offline"});
  return words;
}

// `is_final`: it follows the second heads, and the honest sources were named from the start.
void ConspiracyTrial::check_report(const codec::Json& report, bool is_final) const {
  const bool must_prove = is_final && names_all_honest_ && conspiracy_.must_prove_honest();
  for (const codec::Json& source : report.at("validators")) {
    const std::string url = source.at("url");
    if (std::ranges::count(conspiracy_.honest(), url) > 0) {
      require(source.at("faults").empty(), "an honest member is accused");
      require(!must_prove || source.at("verdict") == "clean", "the forger keeps an honest member from a clean verdict");
    }
    for (const codec::Json& fault : source.at("faults"))
      require(!conspiracy_.is_copy(url) || fault.at("charged_to") == "url",
              "a key is charged with the damage of a copy");
  }
  require(!must_prove || report.at("quorum") == true, "the honest members are no quorum");
  // Epoch 1 replaced more than f keys, and epoch 2 none.
  const auto is_retired = [](const codec::Json& it) { return it.at("retired") == true; };
  if (must_prove && !report.contains("account") && std::ranges::none_of(report.at("validators"), is_retired))
    require(report.at("quorum_since_epoch") == 1, "the quorum is said to cover the wrong epochs");
  require(report.at("ledger_requests") <= real_.events().size(), "the ledger has more requests than were made");
  require(conspiracy_.lie() != "none" || report.at("verdict") != "faulty", "status 1 without a lie");
}

void ConspiracyTrial::check_balance(const codec::Json& proof) const {
  const Uid& account = conspiracy_.victim();
  const auto next = proof.at("certified_next").get<std::uint64_t>();
  const CommitteeRun::Event* last = next == 0 ? nullptr : real_.find(account, next - 1);
  require(next == 0 || (last != nullptr && proof.at("certified_hash") == last->hash.hex()),
          "the last request is forged");
  const auto& owner = proof.at("state").at("owner");
  require(!account.parent() || owner.is_null() || owner == real_.net().account_key(2).public_key().hex(),
          "the owner is forged");
  // With a quorum the account has held this much before its next request. Without one, later credits may count.
  const auto& events = real_.events();
  const CommitteeRun::Event* following = real_.find(account, next);
  const auto end = following != nullptr ? static_cast<std::size_t>(following - events.data()) : events.size();
  const Balance most = real_.balance(account, [&](std::size_t i) {
    return i < end || (proof.at("quorum") == false && events[i].request.account != account);
  });
  require(codec::parse_decimal(proof.at("balance").get<std::string>()).value() <= most,
          "the account never had the balance");
}

int ConspiracyTrial::audit_in_two_orders(const std::vector<std::string>& words) {
  const Output one = commands_.run(with_sources(words, sources_));
  if (one.status == account_not_found && one.json.is_null()) {
    require(!conspiracy_.must_prove_honest() && conspiracy_.victim().parent(), "a published account is not found");
    require(commands_.run(with_sources(words, sources_)).status == one.status, "the order decides what is found");
    return one.status;
  }
  check_report(one.json, true);
  if (one.status == 0 && one.json.contains("balance")) check_balance(one.json);
  const std::string first = commands_.transcript();
  require(verdict_of(one) == verdict_of(commands_.run(with_sources(words, sources_))),
          "the order matters:\n  " + first);
  return one.status;
}

// The forger may get its version into the state file first.
int ConspiracyTrial::audit_resumed() {
  const std::vector<std::string> words{"audit", "--json", "--resume", directory_ / "state"};
  if (random_.pick(2) == 0)
    commands_.run(with_sources(words, conspiracy_.forgers()));
  else
    check_report(commands_.run(with_sources(words, sources_)).json, false);
  conspiracy_.publish_second_heads();
  const Output output = commands_.run(with_sources(words, sources_));
  check_report(output.json, true);
  if (names_all_honest_ && conspiracy_.must_prove_honest())
    require(commands_.run(with_sources(words, conspiracy_.honest())).status == 0, "the forger's traces outlast it");
  return output.status;
}

int ConspiracyTrial::audit_watched() {
  bool is_final = random_.pick(16) != 0;  // a second pass takes a second
  if (is_final) conspiracy_.publish_second_heads();
  const auto wants_more = [&, is_first = true](const codec::Json& report) mutable {
    check_report(report, is_final);
    if (!is_final && std::exchange(is_first, false)) conspiracy_.publish_second_heads();
    return !is_final &&
           std::ranges::none_of(report.at("validators"), [](const auto& it) { return it.at("newest_head") == 2; });
  };
  const Output output =
      commands_.watch(with_sources({"audit", "--json", "--watch", "--every", "1"}, sources_), wants_more);
  require(!output.json.is_null(), "the watch has reported nothing");
  // After a conflict it exits by itself, so the signal can come after it has stopped handling signals.
  if (output.status == -SIGTERM && output.json.at("verdict") == "faulty") return 1;
  require(output.status >= 0, fmt::format("the watch has ended with signal {}", -output.status));
  return output.status;
}

int ConspiracyTrial::audit_exported() {
  const std::filesystem::path file = directory_ / "export";
  const int status = commands_.run(with_sources({"audit", "export", file}, sources_)).status;
  if (!std::filesystem::exists(file)) {
    require(status > 1 && status != 8, "no export despite a verdict");
    return status;
  }
  Lines requests = rows_of(file, "SELECT hash FROM request");
  std::vector<bool> has_event;
  for (const CommitteeRun::Event& event : real_.events()) has_event.push_back(requests.erase(event.hash.hex()) > 0);
  require(requests.empty(), "the export has a forged request");
  require(!names_all_honest_ || !conspiracy_.must_prove_honest() || std::ranges::count(has_event, false) == 0,
          "the export lacks a request");
  const Output audit = commands_.run(with_sources({"audit", "--json"}, sources_));
  if (audit.json.value("quorum", false))
    require(rows_of(file, "SELECT quorum_since_epoch FROM audit") == Lines{audit.json.at("quorum_since_epoch").dump()},
            "the export's quorum covers other epochs than the report's");
  const Lines balances = rows_of(file, "SELECT uid, balance - fees FROM account");
  for (const Uid& account : real_.accounts()) {
    const Balance balance = real_.balance(account, [&](std::size_t i) { return has_event[i]; });
    require(balances.contains(fmt::format("{} {}", account.text(), balance)) || (account.parent() && balance == 0),
            "the export has a false balance for " + account.text());
  }
  check_reconciles(file);
  return status;
}

int ConspiracyTrial::run() {
  conspiracy_.publish_first_heads();
  if (command_ == "resume") return audit_resumed();
  if (command_ == "watch") return audit_watched();
  conspiracy_.publish_second_heads();
  if (command_ == "export") return audit_exported();
  if (command_ == "audit") return audit_in_two_orders({"audit", "--json"});
  return audit_in_two_orders({"audit", "account", "--json", conspiracy_.victim().text()});
}

}  // namespace zef::forgeries
