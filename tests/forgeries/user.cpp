#include "user.h"

#include <fmt/format.h>

#include "outputs.h"

namespace zef::forgeries {
namespace {

constexpr int clean = 0;
constexpr int faulty = 1;
constexpr int bad_input = 2;
constexpr int wrong_network = 4;
constexpr int incomplete = 8;

std::uint64_t size_of(const Cut& cut) {
  std::uint64_t size = 0;
  for (const auto& [account, next] : cut) size += next;
  return size;
}

void require_number(const codec::Json& report, const char* key, std::uint64_t expected) {
  require(report.at(key) == expected, fmt::format("{} is {} instead of {}", key, report.at(key).dump(), expected));
}

}  // namespace

User::User(const RealRun& real, const Oracle& oracle, Commands& commands, Options options)
    : real_(real), oracle_(oracle), commands_(commands), options_(std::move(options)) {
  std::filesystem::remove_all(options_.directory);
  std::filesystem::create_directories(options_.directory);
}

void User::choose(const Uid& account) {
  if (options_.mode == Mode::account) scope_ = account;
}

std::string User::lie() const {
  if (!forged_ || oracle_.is_foreign(*forged_)) return {};
  const std::string found = oracle_.lie(*forged_, scope_);
  return found.empty() && !scope_ ? oracle_.regression(*forged_) : found;
}

Output User::run(std::vector<std::string> words, const std::string& source) {
  words.push_back(source);
  words.insert(words.end(), options_.sources.begin() + 1, options_.sources.end());
  words.insert(words.end(), {"--genesis", options_.genesis, "--offline"});
  return commands_.run(words);
}

std::optional<std::string> User::audit() {
  const std::string& source = options_.sources.front();
  switch (options_.mode) {
    case Mode::fresh: return judge(run({"audit", "--json"}, source));
    case Mode::resumed:  // every second audit spells the URL differently from the previous one
      return judge(run({"audit", "--json", "--resume", options_.directory / "state"},
                       ++resumptions_ % 4 < 2 ? source : source + "/."));
    case Mode::account: return judge(run({"audit", "account", "--json", scope_.value().text()}, source));
    case Mode::mirrored: return audit_mirror();
    case Mode::exported: return audit_export();
  }
  std::unreachable();
}

std::optional<std::string> User::audit_export() {
  const std::string& source = options_.sources.front();
  const Output report = run({"audit", "--json"}, source);
  auto fault = judge(report);
  const std::filesystem::path file = options_.directory / "export";
  std::filesystem::remove(file);
  require(run({"audit", "export", file}, source).status == report.status, "export and audit differ in their status");
  if (report.status == clean) check_export(real_, file, expected_ledger());
  return fault;
}

// Where a mirror fails, or lacks the files that date a claim, the source itself must still be convicted.
std::optional<std::string> User::audit_mirror() {
  const std::string& source = options_.sources.front();
  const std::string mirror = options_.directory / "mirror";
  if (commands_.run({"audit", "mirror", source, mirror, "--genesis", options_.genesis}).status == clean) {
    auto fault = judge(run({"audit", "--json"}, mirror));
    if (fault || fault_due().empty()) return fault;
  } else {
    require(forged_.has_value(), "an honest source cannot be mirrored");
  }
  return judge(run({"audit", "--json"}, source));
}

Cut User::expected_ledger() const {
  return has_peers() ? real_.everything() : real_.ledger(oracle_.requests(oracle_.newest()));
}

// Why the status must be 1 by now.
std::string User::fault_due() const {
  if (!forged_ || scope_) return {};
  const std::uint64_t newest = oracle_.newest();
  for (std::uint64_t head = *forged_; head <= newest; ++head) {
    if (oracle_.regression(head).empty()) continue;
    // A fresh audit compares only the heads of its replay.
    if (options_.mode == Mode::resumed || oracle_.age(std::max<std::uint64_t>(head - 1, 1)) <= proven_age_max)
      return oracle_.regression(head);
  }
  return oracle_.contradiction(newest, has_peers() ? real_.everything() : oracle_.requests(newest));
}

bool User::must_be_clean(const Cut& ledger) const {
  if (forged_) return false;
  if (scope_ && has_peers() && real_.fees(*scope_, real_.everything()) > 0) return false;
  for (std::uint64_t head = oracle_.newest(); head > 0 && oracle_.age(head) <= proven_age_max; --head) {
    if (scope_ && oracle_.claims_fees(head, *scope_)) return false;
    if (oracle_.lie(head, scope_).empty() && oracle_.gap(head, scope_, ledger).empty())
      return !scope_ || at_or_empty(oracle_.requests(head), *scope_) <= at_or_empty(ledger, *scope_);
  }
  return false;
}

void User::check_proven(const codec::Json& report, int status, const Cut& ledger) const {
  const auto proven = report.at("proven_head").get<std::uint64_t>();
  require(proven <= oracle_.newest(), "the proven head never existed");
  require(proven > 0 || status != clean, "status 0 without a proven head");
  if (proven == 0) return;
  require(status != faulty, "a source with a fault has a proven head");
  for (const std::string& flaw : {oracle_.lie(proven, scope_), oracle_.gap(proven, scope_, ledger)})
    require(flaw.empty(), fmt::format("head {} is proven despite: {}", proven, flaw));
  if (status != clean) return;
  require(oracle_.age(proven) <= proven_age_max, fmt::format("status 0 for a head of age {}", oracle_.age(proven)));
  require_number(report, "head", proven);
  if (scope_) return;
  require(!oracle_.has_evidence(proven), "status 0 despite evidence");
  require_number(report, "newest_head", oracle_.newest());
  require_number(report, "age", oracle_.age(proven));
  require_number(report, "requests", size_of(oracle_.requests(proven)));
  require_number(report, "credits", oracle_.credit_count(proven));
}

void User::check_sources(const Output& output, const Cut& ledger) const {
  const codec::Json& reports = output.json.at("validators");
  require(reports.size() == options_.sources.size(), "not one report for each source");
  for (std::size_t peer = 1; peer < reports.size(); ++peer) {
    require(reports[peer].at("verdict") == "clean", "an honest source beside the forger is not clean");
    require_number(reports[peer], "behind", 0);
  }
  const auto proven = std::ranges::count_if(reports, [](const codec::Json& it) { return it.at("proven_head") != 0; });
  require(output.json.at("quorum") == false || proven >= std::ssize(real_.net().quorum()), "a quorum of too few");
  if (output.status != clean) return;
  const Cut published = oracle_.requests(oracle_.newest());
  std::uint64_t behind = 0;
  for (const auto& [account, next] : ledger) behind += next - std::min(next, at_or_empty(published, account));
  require_number(reports[0], "behind", behind);
}

std::optional<std::string> User::judge(const Output& output) {
  const int status = output.status;
  was_clean_ = status == clean;
  const std::string got = fmt::format("status {}", status);
  if (oracle_.is_foreign(oracle_.newest())) {
    require(status == faulty || status == bad_input || status == wrong_network || status == incomplete,
            got + " for a foreign head");
    return std::nullopt;
  }
  require(status == clean || status == faulty || status == incomplete, got + " is no verdict");
  require(status != faulty || forged_, "an honest validator is accused");
  const std::string due = status == faulty ? "" : fault_due();
  require(due.empty(), got + " despite: " + due);
  const Cut ledger = expected_ledger();
  require(status == clean || !must_be_clean(ledger), got + " although a recent head is proven");

  const codec::Json& report = scope_ ? output.json : output.json.at("validators").at(0);
  check_proven(report, status, ledger);
  if (!scope_) check_sources(output, ledger);
  if (status == faulty) return report.at("faults").at(0).at("rule").get<std::string>();
  if (status == clean) {
    require(output.json.at("quorum") == (options_.sources.size() >= real_.net().quorum().size()), "quorum is wrong");
    if (scope_) check_account(real_, *scope_, report, has_peers());
  }
  return std::nullopt;
}

}  // namespace zef::forgeries
