#include "reconfig/readiness.h"

#include <fmt/core.h>

#include "base/parallel.h"
#include "client/connection/retry.h"
#include "net/http_address.h"
#include "net/rpc.h"
#include "protocol/verification.h"

namespace zef::reconfig {
namespace {

constexpr Duration answer_time = std::chrono::seconds(15);  // a validator at rest must wake first

// The response, if it is of this type; otherwise why not.
template <class T>
Task<std::expected<T, std::string>> ask(Executor& executor, net::RpcClient& validator, protocol::Query query) {
  const auto bytes =
      co_await client::call_with_retries(executor, validator, std::make_shared<const Bytes>(codec::encode(query)),
                                         net::is_http(validator.address()) ? client::cold_start_time_max : answer_time);
  if (!bytes) co_return std::unexpected("does not respond: " + bytes.error().message);
  auto answer = codec::decode<protocol::Answer>(*bytes);
  if (auto* wanted = answer ? std::get_if<T>(&*answer) : nullptr) co_return std::move(*wanted);
  const auto* refused = answer ? std::get_if<protocol::Refused>(&*answer) : nullptr;
  co_return std::unexpected(refused != nullptr ? "refuses the query: " + protocol::describe(refused->why)
                                               : "sends a response that this release does not understand");
}

Task<std::string> find_error(Executor& executor, net::Transport& transport, const protocol::Network& newest,
                             protocol::ValidatorIndex seat_index, SeatReadiness& found) {
  const protocol::Seat& seat = found.seat;
  const auto address = net::parse_public_address(seat.address);
  if (!address) co_return "cannot be reached: " + address.error().message;
  net::RpcClient validator(executor, transport, *address);
  const auto info = co_await ask<protocol::NetworkInfo>(executor, validator, protocol::QueryNetwork{});
  if (!info) co_return info.error();
  if (info->network != newest.id) co_return fmt::format("belongs to another network, {}", info->network.hex());
  if (info->validator != seat_index)
    co_return fmt::format(
        "uses the store of validator index {}, but the proposal assigns index {}: if another newcomer has taken its "
        "seat, create it again with 'zef validator init', and propose the new key",
        info->validator.value(), seat_index.value());
  // Any account will do: its state is signed.
  const auto state = co_await ask<protocol::SignedAccountState>(
      executor, validator, protocol::QueryAccount{.account = protocol::Uid::genesis(0), .nonce = {}});
  if (!state) co_return state.error();
  crypto::RootCache roots(1);
  if (!protocol::verify_signed(newest, roots, seat.validator.public_key, state->state, state->signature))
    co_return "signs with a different key than the one in the proposal";
  if (const auto totals = co_await ask<protocol::Totals>(executor, validator, protocol::QueryTotals{}))
    found.executed = totals->executed;
  if (found.is_new) {  // the prompt restarts the passes of a single process, which has no clients yet
    const auto got = co_await ask<protocol::SignedReport>(executor, validator, protocol::QueryReport{.fresh = true});
    found.level = got && got->report.progress.level &&
                  protocol::verify_signed(newest, roots, seat.validator.public_key, got->report, got->signature);
  }
  if (newest.epoch == protocol::first_epoch) co_return "";
  const auto known = co_await ask<protocol::KnownEpochs>(executor, validator, protocol::AskEpochs{newest.epoch});
  if (!known) co_return known.error();
  if (known->decisions.empty())
    co_return fmt::format("does not know epoch {}: run 'zef epoch announce'", newest.epoch.value());
  const bool same = hash_of(known->decisions.front().what.next) == previous_for_next(newest);
  co_return same
      ? ""
      : "has an epoch history that differs from this network's: set the validator up again with an empty store";
}

Task<void> probe_seat(Executor& executor, net::Transport& transport, const protocol::Network& newest,
                      protocol::ValidatorIndex seat_index, SeatReadiness& seat) {
  seat.error = co_await find_error(executor, transport, newest, seat_index, seat);
}

}  // namespace

Task<std::vector<SeatReadiness>> ask_if_ready(Executor& executor, net::Transport& transport,
                                              const protocol::Network& newest, protocol::NewEpoch next) {
  std::vector<SeatReadiness> all;
  std::vector<protocol::ValidatorIndex> seats;
  for (std::size_t i = 0; i < next.seats.size(); ++i) {
    if (next.seats[i].validator.weight == 0) continue;
    all.push_back({.seat = next.seats[i],
                   .error = {},
                   .is_new = !newest.committee.is_member(next.seats[i].validator.public_key)});
    seats.emplace_back(static_cast<std::uint16_t>(i));
  }
  co_await in_parallel(executor, all.size(), all.size(),
                       [&](std::size_t i) { return probe_seat(executor, transport, newest, seats[i], all[i]); });
  co_return all;
}

bool has_ready_quorum(const std::vector<SeatReadiness>& seats) {
  std::vector<protocol::ValidatorInfo> members;
  unsigned __int128 ready = 0;
  for (const SeatReadiness& one : seats) {
    members.push_back(one.seat.validator);
    if (one.error.empty()) ready += one.seat.validator.weight;
  }
  return ready >= protocol::Committee(std::move(members)).quorum();
}

}  // namespace zef::reconfig
