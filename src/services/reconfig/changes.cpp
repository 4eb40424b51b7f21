#include "reconfig/changes.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <filesystem>

#include "client/connection/endpoints.h"
#include "costs/fee_plan.h"
#include "protocol/address.h"
#include "protocol/vacant_seats.h"

namespace zef::reconfig {
namespace {

using protocol::Seat;

template <class... Args>
std::unexpected<Error> bad_change(fmt::format_string<const Args&...> format, const Args&... args) {
  return fail(ErrorKind::invalid_input, fmt::format(format, args...));
}

bool names_a_file(const std::string& text) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(text, ignored);
}

// "NAME=VALUE"
Result<std::pair<std::string, std::string>> halves(std::string_view flag, const std::string& text) {
  const auto at = text.find('=');
  if (at == 0 || at == std::string::npos || at + 1 == text.size())
    return bad_change("{} '{}': expected NAME=VALUE, where NAME is a validator's name", flag, text);
  return std::pair(text.substr(0, at), text.substr(at + 1));
}

Result<void> set_address(std::string_view flag, Seat& seat, const std::string& address) {
  if (const auto good = check_seat_address(address); !good) return bad_change("{}: {}", flag, good.error().message);
  seat.address = address;
  return {};
}

class Drafting {
 public:
  Drafting(const EpochChanges& changes, const protocol::Genesis& genesis, const ReadKey& read_key,
           protocol::NewEpoch& next)
      : changes_(changes), genesis_(genesis), read_key_(read_key), next_(next) {}

  Result<std::vector<ValidatorDescriptor>> change_seats() {
    const std::vector<Seat> before = next_.seats;
    for (const std::string& text : changes_.add) ZEF_TRY(add(text));
    for (const std::string& text : changes_.replace) ZEF_TRY(replace(text));
    ZEF_TRY(change_each("--address", changes_.address, std::bind_front(set_address, "--address")));
    ZEF_TRY(change_each("--reward", changes_.reward, [this](Seat& seat, const std::string& value) -> Result<void> {
      if (!protocol::split_address(value)) return bad_change("--reward: '{}' is not an account UID or address", value);
      const auto account = protocol::parse_address(protocol::network_id_of(genesis_), value);
      if (!account) return bad_change("--reward: {}", account.error().message);
      seat.validator.reward_account = *account;
      return {};
    }));
    for (const std::string& name : changes_.remove) {
      ZEF_TRY_ASSIGN(const auto& seat, seat_of("--remove", name));
      seat->validator.weight = 0;  // its index stays, for a later member
    }
    for (const Seat& seat : next_.seats)
      if (protocol::earns_without_weight(next_, seat) && changes_.names_reward_of(seat.validator.name))
        return bad_change("--reward: {} has no weight, so name the reward account of a remaining member",
                          seat.validator.name);
    ZEF_TRY(check_addresses(before));
    protocol::reassign_vacant_shares(next_);
    // Names change last, so that every flag can use the current ones.
    ZEF_TRY(change_each("--rename", changes_.rename, [this](Seat& seat, const std::string& value) {
      new_names_.emplace_back(&seat, value);
      return Result<void>();
    }));
    for (const auto& [seat, name] : new_names_) seat->validator.name = name;
    return std::move(descriptors_);
  }

 private:
  struct Newcomer {
    std::string name;  // of its seat
    protocol::PublicKey key;
    std::optional<std::string> address;
    std::optional<ValidatorDescriptor> descriptor;
  };

  // Only of seats that change, so that an earlier mistake does not prevent other drafts.
  [[nodiscard]] Result<void> check_addresses(const std::vector<Seat>& before) const {
    for (std::size_t i = 0; i < next_.seats.size(); ++i) {
      const Seat& seat = next_.seats[i];
      const bool unchanged = i < before.size() && before[i].address == seat.address && before[i].validator.weight > 0;
      if (unchanged || seat.validator.weight == 0) continue;
      for (const Seat& other : next_.seats)
        if (&other != &seat && other.validator.weight > 0 && is_same_address(seat.address, other.address))
          return bad_change("{} and {} would have the same address, {}: give each validator an address of its own",
                            seat.validator.name, other.validator.name, seat.address);
    }
    return {};
  }

  Result<Newcomer> described(std::string_view flag, const std::string& name, const std::string& file) {
    const auto descriptor = read_descriptor(file);
    if (!descriptor) return bad_change("{}: {}", flag, descriptor.error().message);
    if (const auto meant = check_meant_for(*descriptor, genesis_.network_name); !meant)
      return bad_change("{} {}: {}", flag, file, meant.error().message);
    descriptors_.push_back(*descriptor);
    return Newcomer{name.empty() ? descriptor->name : name, descriptor->public_key, descriptor->address, *descriptor};
  }

  Result<Newcomer> read_newcomer(std::string_view flag, const std::string& text) {
    if (names_a_file(text)) return described(flag, "", text);
    if (!text.contains('='))
      return bad_change("{} '{}': expected a descriptor file, or NAME=VALUE, where NAME is a validator's name", flag,
                        text);
    ZEF_TRY_ASSIGN(const auto& parts, halves(flag, text));
    const auto& [name, value] = parts;
    const std::size_t at = names_a_file(value) ? std::string::npos : value.rfind('@');  // a file's name may have an @
    const std::string source = value.substr(0, at);
    const auto key = read_key_(source);
    Newcomer newcomer{name, key.value_or(protocol::PublicKey()), std::nullopt, std::nullopt};
    if (!key) {
      auto from_file = described(flag, name, source);
      if (!from_file && !source.ends_with(".json"))
        return fail(key.error().kind, fmt::format("{}: {}", flag, key.error().message));
      ZEF_TRY_SET(newcomer, std::move(from_file));
    }
    if (at != std::string::npos) newcomer.address = value.substr(at + 1);
    return newcomer;
  }

  // The account of the genesis that the newcomer's reward key owns, if any.
  [[nodiscard]] std::optional<protocol::Uid> account_of(const Newcomer& newcomer) const {
    if (!newcomer.descriptor) return std::nullopt;
    const auto& all = genesis_.accounts;
    const auto owned = std::ranges::find(all, newcomer.descriptor->reward_key, &protocol::GenesisAccount::owner);
    if (owned == all.end()) return std::nullopt;
    return protocol::Uid::genesis(static_cast<std::uint64_t>(owned - all.begin()));
  }

  Result<void> add(const std::string& text) {
    ZEF_TRY_ASSIGN(const auto& newcomer, read_newcomer("--add", text));
    if (!newcomer.address) return bad_change("--add '{}': the address is missing; expected NAME=KEY@HOST:PORT", text);
    if (seat_of("--add", newcomer.name))
      return bad_change("--add: {} has a seat already; use --replace to give that seat a new key", newcomer.name);
    if (next_.seats.size() == protocol::committee_size_max)
      return bad_change("a committee has at most {} seats", protocol::committee_size_max);
    const auto account = account_of(newcomer);
    if (!account && !changes_.names_reward_of(newcomer.name))
      return bad_change("--add {0}: add --reward {0}=ACCOUNT to name the account that receives its fees",
                        newcomer.name);
    Seat seat{.validator = {.name = newcomer.name,
                            .public_key = newcomer.key,
                            .weight = 1,
                            .reward_account = account.value_or(protocol::Uid::genesis(0))}};
    ZEF_TRY(set_address("--add", seat, *newcomer.address));
    next_.seats.push_back(std::move(seat));
    return {};
  }

  Result<void> replace(const std::string& text) {
    ZEF_TRY_ASSIGN(const auto& newcomer, read_newcomer("--replace", text));
    auto seat = seat_of("--replace", newcomer.name);
    if (!seat && names_a_file(text)) seat.error().message += "; name the seat, as NAME=" + text;
    ZEF_TRY(seat);
    protocol::ValidatorInfo& validator = (*seat)->validator;
    validator.weight = std::max<std::uint64_t>(validator.weight, 1);
    validator.public_key = newcomer.key;
    validator.reward_account = account_of(newcomer).value_or(validator.reward_account);
    if (newcomer.descriptor) new_names_.emplace_back(*seat, newcomer.descriptor->name);
    return newcomer.address ? set_address("--replace", **seat, *newcomer.address) : Result<void>();
  }

  Result<Seat*> seat_of(std::string_view flag, const std::string& name) {
    const auto index = client::find_validator(next_, name);
    if (!index) return bad_change("{}: {}", flag, index.error().message);
    return &next_.seats[index->value()];
  }

  Result<void> change_each(std::string_view flag, const std::vector<std::string>& texts,
                           const std::function<Result<void>(Seat&, const std::string&)>& change) {
    for (const std::string& text : texts) {
      ZEF_TRY_ASSIGN(const auto& parts, halves(flag, text));
      ZEF_TRY_ASSIGN(const auto& seat, seat_of(flag, parts.first));
      ZEF_TRY(change(*seat, parts.second));
    }
    return {};
  }

  const EpochChanges& changes_;
  const protocol::Genesis& genesis_;
  const ReadKey& read_key_;
  protocol::NewEpoch& next_;
  std::vector<ValidatorDescriptor> descriptors_;
  std::vector<std::pair<Seat*, std::string>> new_names_;  // collected after all seats are added
};

// check_next() refuses a price near the limit.
std::uint64_t whole_units(double price) { return static_cast<std::uint64_t>(std::clamp(price, 0.0, 1.8e19)); }

}  // namespace

bool EpochChanges::names_reward_of(const std::string& name) const {
  return std::ranges::any_of(reward, [&](const std::string& text) { return text.starts_with(name + "="); });
}

protocol::FeeSchedule scaled_fees(const protocol::FeeSchedule& fees, double percent) {
  const auto exact = [percent](auto price) { return static_cast<double>(price) * (100 + percent) / 100; };
  const auto nearest = [&](std::uint64_t price) {  // what had a price keeps one
    return price == 0 ? 0 : std::max<std::uint64_t>(whole_units(std::round(exact(price))), 1);
  };
  protocol::FeeSchedule next{.per_byte = nearest(fees.per_byte),
                             .per_remote_effect = nearest(fees.per_remote_effect),
                             .per_creation = nearest(fees.per_creation),
                             .per_instance_account = nearest(fees.per_instance_account),
                             .min_credit = fees.min_credit};
  const double before = costs::fee_of(fees, tagged_payment);
  const double target = before > 0 ? std::max(std::round(exact(before)), 1.0) : 0;
  const auto rest = [&] { return target - costs::fee_of(next, tagged_payment); };
  if (rest() < 0) next.per_byte = whole_units(exact(fees.per_byte));
  if (rest() < 0) next.per_remote_effect = whole_units(exact(fees.per_remote_effect));
  next.base = whole_units(rest());
  return next;
}

Result<std::vector<ValidatorDescriptor>> apply(const EpochChanges& changes, const protocol::Genesis& genesis,
                                               const ReadKey& read_key, protocol::NewEpoch& next) {
  if (!std::isfinite(changes.fees_by)) return bad_change("--fees-by: expected a percentage, such as 10 or -2.5");
  protocol::FeeSchedule& fees = next.fees;
  if (changes.fees_by != 0) fees = scaled_fees(fees, changes.fees_by);
  fees.base = changes.base.value_or(fees.base);
  fees.per_byte = changes.per_byte.value_or(fees.per_byte);
  fees.per_remote_effect = changes.per_remote_effect.value_or(fees.per_remote_effect);
  fees.per_creation = changes.per_creation.value_or(fees.per_creation);
  fees.per_instance_account = changes.per_instance_account.value_or(fees.per_instance_account);
  fees.min_credit = protocol::Amount(changes.min_credit.value_or(fees.min_credit.value()));
  return Drafting(changes, genesis, read_key, next).change_seats();
}

}  // namespace zef::reconfig
