#include "outputs.h"

#include <fmt/format.h>
#include <sqlite3.h>

namespace zef::forgeries {

using namespace protocol;

namespace {

void require_rows(const std::filesystem::path& file, const std::string& query, const Lines& expected) {
  const Lines found = rows_of(file, query);
  const auto [got, wanted] = std::ranges::mismatch(found, expected);
  require(found == expected, fmt::format("{} gives '{}' instead of '{}'", query, got == found.end() ? "" : *got,
                                         wanted == expected.end() ? "" : *wanted));
}

Balance balance_in(const codec::Json& object) {
  return codec::parse_decimal(object.at("balance").get<std::string>()).value();
}

// Whether some `count` of the credits add up to the amount.
bool is_sum_of(std::span<const ReceivedCredit> credits, std::uint64_t count, Balance amount) {
  std::set<std::pair<std::uint64_t, Balance>> rests{{count, amount}};
  for (const ReceivedCredit& credit : credits)
    for (const auto& [left, rest] : std::set(rests))
      if (left > 0 && rest >= credit.amount.value()) rests.emplace(left - 1, rest - credit.amount.value());
  return rests.contains({0, 0});
}

}  // namespace

Lines rows_of(const std::filesystem::path& file, const std::string& query) {
  sqlite3* handle = nullptr;
  const int opened = sqlite3_open_v2(file.c_str(), &handle, SQLITE_OPEN_READWRITE, nullptr);
  const std::unique_ptr<sqlite3, decltype(&sqlite3_close)> database(handle, sqlite3_close);
  require(opened == SQLITE_OK, "the export does not open");
  Lines found;
  const auto add = [](void* lines, int count, char** cells, char**) {
    std::string line;
    for (int i = 0; i < count; ++i) line += fmt::format("{}{}", i == 0 ? "" : " ", cells[i] ? cells[i] : "NULL");
    static_cast<Lines*>(lines)->insert(line);
    return 0;
  };
  require(sqlite3_exec(handle, query.c_str(), add, &found, nullptr) == SQLITE_OK, query + " fails");
  return found;
}

void check_reconciles(const std::filesystem::path& file) {
  require_rows(file,
               "SELECT sum(opening) = supply, sum(balance + burned) = supply, sum(fees) = sum(fees_paid) "
               "FROM account, audit",
               {"1 1 1"});
  require_rows(file,
               "SELECT uid FROM account WHERE balance != opening + received + fees - sent - fees_paid - burned "
               "OR received != (SELECT total(amount) FROM movement WHERE recipient = address) "
               "OR sent + fees_paid + burned != (SELECT total(amount) FROM movement WHERE sender = address)",
               {});
}

void check_export(const RealRun& real, const std::filesystem::path& file, const Cut& ledger) {
  Lines requests, credits, accounts;
  for (const auto& [account, state] : real.replay(ledger)) {
    const std::string uid = account.text();
    require(state.balance >= 0, uid + " is overdrawn in the ledger");
    require(ledger != real.everything() || state.balance == real.final_balance(account),
            uid + " lacks its real balance");
    for (std::uint64_t i = 0; i < at_or_empty(ledger, account); ++i) {
      const RealRun::Executed& executed = real.of(account).requests[i];
      requests.insert(
          fmt::format("{} {} {} {}", uid, i, executed.hash.hex(), codec::to_json(executed.request.operation).dump()));
    }
    for (const ReceivedCredit& credit : real.credits(account, ledger))
      credits.insert(
          fmt::format("{} {} {} {}", uid, credit.sender.text(), credit.sequence_number.value(), credit.amount.value()));
    accounts.insert(fmt::format("{} {} {} {} {} {:d} {}", uid, state.owner ? state.owner->hex() : "",
                                state.next.value(), state.received, state.balance, state.closed,
                                real.fees(account, ledger)));
  }
  check_reconciles(file);
  require_rows(file, "SELECT account, number, hash, operation FROM request", requests);
  require_rows(file, "SELECT recipient, sender, number, amount FROM credit", credits);
  require_rows(file, "SELECT uid, owner, requests, credits, balance, closed, fees FROM account", accounts);
  require_rows(file, "SELECT DISTINCT verdict FROM audit", {"clean"});
}

void check_account(const RealRun& real, const Uid& account, const codec::Json& proof, bool is_complete) {
  const RealRun::History& history = real.of(account);
  const auto next = proof.at("certified_next").get<std::uint64_t>();
  const auto credits = proof.at("credits").get<std::uint64_t>();
  require(next <= history.requests.size() && credits <= history.credits.size(), "more history than ever existed");
  const books::AccountRow uncredited = real.row(account, next, {});
  require(proof.at("certified_hash") == (next == 0 ? Hash() : uncredited.head).hex(), "certified_hash never existed");

  const Balance balance = balance_in(proof);
  require(balance >= 0, "the balance is negative");
  const Balance uncounted = codec::parse_decimal(proof.at("unconfirmed_amount").get<std::string>()).value();
  require(uncounted == 0 || proof.at("quorum") == true, "a credit is left out without a quorum");
  const bool is_floored = balance == 0 && uncounted > 0;  // the credits that count do not cover the spending
  require(uncredited.closed ? balance == 0
                            : is_floored || is_sum_of(history.credits, credits, balance - uncredited.balance),
          "the balance does not follow from real credits");
  Cut stopped = real.everything();
  stopped[account] = next;
  require(balance <= real.row(account, next, real.credits(account, stopped)).balance, "the balance is no lower bound");
  if (is_complete)
    require(next == history.requests.size() &&
                balance == std::max<Balance>(0, real.final_balance(account) - real.fees(account, stopped) - uncounted),
            "a source has all history, but the balance is not the real one");

  if (!proof.contains("state")) return;
  const codec::Json& state = proof.at("state");
  require(state.at("next") == next && state.at("received") == credits && balance_in(state) == balance &&
              state.at("closed") == uncredited.closed,
          "the state differs from the proof");
  const bool is_unopened =
      account.parent() && next == 0 && state.at("owner").is_null() && state.at("head") == Hash().hex();
  require((is_unopened && !is_complete) ||
              (state.at("owner") == codec::to_json(uncredited.owner) && state.at("head") == uncredited.head.hex()),
          "the state has the wrong owner or head");
}

}  // namespace zef::forgeries
