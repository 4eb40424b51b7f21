#include "wallet_app/instance_text.h"

#include <fmt/core.h>

#include <array>

#include "wallet_app/amounts.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

using namespace protocol;
using wallet::InstanceParty;
using wallet::InstanceReport;
using wallet::InstanceShare;
using wallet::InstanceStep;

constexpr std::size_t participants_max = decltype(StartInstance::accounts)::max_size_allowed;
constexpr std::size_t legs_max = decltype(AtomicPayments::legs)::max_size_allowed;
constexpr std::size_t legs_shown_max = 20;

const InstanceParty* party_of(const InstanceReport& report, const Uid& account) {
  const auto found = std::ranges::find(report.parties, account, &InstanceParty::account);
  return found == report.parties.end() ? nullptr : &*found;
}

Balance paid_by(const InstanceReport& report, const Uid& account) {
  Balance sum = 0;
  for (const Leg& leg : report.legs)
    if (leg.from == account) sum += static_cast<Balance>(leg.amount.value());
  return sum;
}

std::string state_text(const InstanceReport& report, const InstanceParty& party) {
  if (report.decided) return std::string(in_words(report.decided));  // its Lock certificate may be gone by now
  if (party.locked) {
    std::vector<Uid> others = report.waits_for;
    std::erase(others, party.account);
    return others.empty() ? "locked" : "locked, waiting for " + list_of(others);
  }
  if (party.gone) return fmt::format("advanced to operation {}; can no longer lock", party.next.value());
  if (report.expired) return "the epoch has ended; can no longer lock";
  if (!party.ready) return fmt::format("has not reached operation {}", party.number.value());
  return "can lock";
}

std::string owner_text(const InstanceReport& report, const InstanceParty& party) {
  if (!report.swap || report.decided != Decision(Confirmed{})) return party.mine ? "this wallet" : "other";
  const auto is_received = [&](const InstanceShare& share) { return share.receives == party.account; };
  if (std::ranges::any_of(report.shares, is_received)) return "this wallet now";
  return party.mine ? "other now" : "other";
}

std::string share_text(const InstanceReport& report, const InstanceShare& share, const Currency& currency) {
  if (report.swap) {
    if (!share.receives) return fmt::format("account {} takes part", share.account.text());
    const InstanceParty* received = party_of(report, *share.receives);
    const bool known = !report.decided && received != nullptr && (received->ready || received->locked);
    return fmt::format(
        "this wallet gives account {} and receives account {}{}", share.account.text(), share.receives->text(),
        known ? fmt::format(" (balance at least {} before its fee)", currency.format(received->balance)) : "");
  }
  return fmt::format("account {} pays {} plus its fee, and receives {}", share.account.text(),
                     currency.format(share.pays), currency.format(share.gets));
}

}  // namespace

Result<Uid> parse_instance(const std::string& text) {
  auto uid = Uid::parse(text);
  if (!uid || !uid->parent())
    return invalid_usage("'{}' is not a swap or settlement ID; use the ID that 'propose' printed, such as 3/7", text);
  return std::move(*uid);
}

Result<std::vector<Uid>> parse_participants(const std::vector<std::string>& texts) {
  ZEF_TRY_ASSIGN(const auto& uids, parse_account_list(texts));
  for (const Uid& uid : uids)
    if (std::ranges::count(uids, uid) > 1) return invalid_usage("account {} is listed twice", uid.text());
  return uids;
}

Result<std::vector<Leg>> parse_legs(const std::vector<std::string>& texts, const Currency& currency) {
  std::vector<Leg> legs;
  for (const std::string& text : texts) {
    const auto first = text.find(':');
    const auto second = first == std::string::npos ? first : text.find(':', first + 1);
    if (second == std::string::npos) return invalid_usage("'{}' is not a valid leg; use FROM:TO:AMOUNT", text);
    const std::string place = fmt::format("leg {} ('{}')", legs.size() + 1, visible(text));
    ZEF_TRY_ASSIGN(auto& from, attributed_to(place, parse_account(text.substr(0, first))));
    ZEF_TRY_ASSIGN(auto& recipient, attributed_to(place, parse_account(text.substr(first + 1, second - first - 1))));
    ZEF_TRY_ASSIGN(const auto& amount, attributed_to(place, parse_paid_amount(text.substr(second + 1), currency)));
    legs.push_back({std::move(from), std::move(recipient), amount});
  }
  if (legs.empty() || legs.size() > legs_max)
    return invalid_usage("a settlement has 1 to {} payments (--leg FROM:TO:AMOUNT), not {}", legs_max, legs.size());
  return legs;
}

codec::Json legs_json(const std::vector<Leg>& legs) {
  codec::Json json = codec::Json::array();
  for (const Leg& leg : legs) {
    json.push_back({{"from", leg.from.text()}, {"to", leg.recipient.text()}});
    put_amount(json.back(), "amount", leg.amount);
  }
  return json;
}

Result<std::vector<Uid>> payers_of(const std::vector<Leg>& legs) {
  std::vector<Uid> payers;
  for (const Leg& leg : legs)
    if (!contains(payers, leg.from)) payers.push_back(leg.from);
  if (payers.size() < 2)
    return invalid_usage("a settlement needs at least two paying accounts; for one, use 'zef wallet transfer'");
  if (payers.size() > participants_max)
    return invalid_usage("{} accounts pay, but a settlement allows at most {}", payers.size(), participants_max);
  return payers;
}

std::string_view name_of_kind(bool swap) { return swap ? "swap" : "settlement"; }
std::string_view group_of_kind(bool swap) { return swap ? "swap" : "settle"; }

std::string_view in_words(const std::optional<Decision>& decision) {
  if (!decision) return "open";
  return std::holds_alternative<Confirmed>(*decision) ? "confirmed" : "aborted";
}

std::string list_of(const std::vector<Uid>& uids) {
  std::string text;
  for (std::size_t i = 0; i < uids.size(); ++i)
    text += fmt::format("{}{}", i == 0 ? "" : i + 1 == uids.size() ? " and " : ", ", uids[i].text());
  return text;
}

bool is_dead(const InstanceReport& report) {
  return report.expired || std::ranges::any_of(report.parties, &InstanceParty::gone);
}

std::string objection(const InstanceReport& report, Amount at_least, const Currency& currency) {
  if (report.expired)
    return fmt::format(
        "the epoch in which this {} was proposed has ended, so it can only be aborted; propose a new one",
        name_of_kind(report.swap));
  for (const InstanceParty& party : report.parties) {
    if (party.locked) continue;
    const std::string name = party.account.text();
    if (party.gone)
      return fmt::format(
          "account {} had to lock at operation {} but has advanced to {}, so this {} can only be aborted; propose a "
          "new one",
          name, party.number.value(), party.next.value(), name_of_kind(report.swap));
    if (!party.ready)
      return fmt::format(
          "account {} has not reached operation {}, so its owner could still empty it; check again later with 'zef "
          "wallet {} status {}'",
          name, party.number.value(), group_of_kind(report.swap), report.instance.text());
    if (!party.owner) return fmt::format("account {} is closed and can never lock; do not accept", name);
    if (!report.swap && party.balance < paid_by(report, party.account))
      return fmt::format("account {} holds {} but must pay {}; it cannot lock until it is funded", name,
                         currency.format(party.balance), currency.format(paid_by(report, party.account)));
  }
  for (const InstanceShare& share : report.shares) {
    const InstanceParty* received = share.receives ? party_of(report, *share.receives) : nullptr;
    if (received != nullptr && received->balance < static_cast<Balance>(at_least.value()))
      return fmt::format(
          "account {}, offered for account {}, holds {}, less than {}; do not accept, or lower --at-least",
          received->account.text(), share.account.text(), currency.format(received->balance),
          currency.format(at_least));
  }
  return {};
}

std::string report_text(const InstanceReport& report, const Currency& currency) {
  std::string text = fmt::format("{} {}, proposed by account {}: {}\n\n", name_of_kind(report.swap),
                                 report.instance.text(), report.creator.text(), in_words(report.decided));
  const std::string unknown = report.decided ? "" : "?";
  TextTable table({{"account"}, {"at operation", true}, {"balance", true}, {"owner"}, {"state"}});
  for (const InstanceParty& party : report.parties) {
    const bool known = !report.decided && (party.ready || party.locked);  // the balance at its operation number
    table.add({party.account.text(), grouped(party.number.value()), known ? currency.format(party.balance) : unknown,
               owner_text(report, party), state_text(report, party)});
  }
  text += table.text();
  if (!report.swap) {
    text += "\n";
    TextTable legs({{"payment"}, {"to"}, {"amount", true}});
    for (std::size_t i = 0; i < std::min(report.legs.size(), legs_shown_max); ++i)
      legs.add({report.legs[i].from.text(), report.legs[i].recipient.text(), currency.format(report.legs[i].amount)});
    text += legs.text();
    if (report.legs.size() > legs_shown_max)
      text += fmt::format("and {} more (--json lists all)\n", report.legs.size() - legs_shown_max);
  }
  const bool aborted = report.decided && std::holds_alternative<Aborted>(*report.decided);
  const bool dead = is_dead(report);
  if (!report.shares.empty() && !aborted && !dead) {
    text += report.decided ? "\nconfirmed for this wallet:\n" : "\nif confirmed:\n";
    for (const InstanceShare& share : report.shares) text += "  " + share_text(report, share, currency) + "\n";
  }
  if (dead)
    text += fmt::format("\nthis {} {}; propose a new one\n", name_of_kind(report.swap), report.summary);
  else if (!report.decided && !report.swap && !report.summary.empty())  // it may name a closed recipient
    text += fmt::format("\n{}\n", report.summary);
  else if (!report.decided && !report.waits_for.empty())
    text += fmt::format("\nwaiting for {} {} to lock\n", report.waits_for.size() == 1 ? "account" : "accounts",
                        list_of(report.waits_for));
  return text;
}

std::vector<std::string> next_commands(const InstanceReport& report, const std::string& flags) {
  const auto command = [&](std::string_view verb, const std::string& more) {
    return fmt::format("zef wallet {} {} {}{}{}", group_of_kind(report.swap), verb, report.instance.text(), more,
                       flags.empty() ? "" : " " + flags);
  };
  if (contains(report.steps, InstanceStep::finish)) return {"zef wallet sync" + (flags.empty() ? "" : " " + flags)};
  std::vector<std::string> commands;
  const bool goes_on = contains(report.steps, InstanceStep::confirm);
  bool named = false;
  for (const InstanceShare& share : report.shares) {
    if (share.locked ? goes_on && !named : contains(report.steps, InstanceStep::accept))
      commands.push_back(command("accept", " --account " + share.account.text()));
    named = named || share.locked;
  }
  if (contains(report.steps, InstanceStep::abort)) commands.push_back(command("abort", ""));
  return commands;
}

codec::Json report_json(const InstanceReport& report) {
  codec::Json parties = codec::Json::array();
  using Party = InstanceParty;
  for (const Party& party : report.parties)
    parties.push_back(members_json<&Party::account, &Party::number, &Party::next, &Party::mine, &Party::locked,
                                   &Party::ready, &Party::gone, &Party::owner, &Party::balance>(party));
  codec::Json shares = codec::Json::array();
  for (const InstanceShare& share : report.shares)
    shares.push_back(members_json<&InstanceShare::account, &InstanceShare::receives, &InstanceShare::pays,
                                  &InstanceShare::gets, &InstanceShare::locked>(share));
  codec::Json steps = codec::Json::array();
  constexpr std::array step_names{"accept", "confirm", "abort", "finish"};  // in the order of InstanceStep
  for (const InstanceStep step : report.steps) steps.push_back(step_names.at(static_cast<std::size_t>(step)));
  return {{"instance", report.instance.text()},
          {"kind", name_of_kind(report.swap)},
          {"creator", report.creator.text()},
          {"state", in_words(report.decided)},
          {"round", report.round.value()},
          {"parties", std::move(parties)},
          {"legs", legs_json(report.legs)},
          {"shares", std::move(shares)},
          {"waits_for", codec::to_json(report.waits_for)},
          {"steps", std::move(steps)},
          {"expired", report.expired},
          {"summary", report.summary}};
}

}  // namespace zef::wallet_app
