#include "inspection/status_probes.h"

#include <fmt/core.h>

#include <algorithm>
#include <limits>

#include "base/parallel.h"
#include "base/unix_time.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "client/transport.h"
#include "daemon/single_note.h"
#include "health/redactor.h"
#include "ledger/pool.h"
#include "ledger/seat.h"
#include "net/http_address.h"
#include "protocol/epochs.h"
#include "terminal/command.h"

namespace zef::inspection {

using controller::FleetMember;

NetworkAccess::NetworkAccess(net::Loop& loop, const protocol::Genesis& genesis)
    : loop_(loop), network_(genesis), transport_(client::make_transport(loop)) {}

Result<std::unique_ptr<NetworkAccess>> NetworkAccess::open(net::Loop& loop, const std::filesystem::path& genesis,
                                                           const std::filesystem::path& network) {
  if (genesis.empty() != network.empty())
    return terminal::invalid_usage("--genesis and --network must be used together");
  if (genesis.empty()) return nullptr;
  ZEF_TRY_ASSIGN(const auto& read, client::read_known_genesis(genesis));
  std::unique_ptr<NetworkAccess> access(new NetworkAccess(loop, read));
  ZEF_TRY_ASSIGN(const auto& file, client::read_network_file(network, access->network_));
  access->addresses_ = client::addresses_of(file);
  access->survey_.emplace(loop, *access->transport_, access->network_, access->addresses_);
  return access;
}

Task<Result<void>> NetworkAccess::follow(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& seat, co_await ledger::current_seat(store, network_));
  own_ = seat ? std::optional<std::size_t>(seat->value()) : std::nullopt;
  survey_newest_committee();
  co_return Result<void>{};
}

bool NetworkAccess::survey_newest_committee() {
  const protocol::Network& newest = network_.newest();
  if (std::exchange(surveyed_, newest.epoch) == newest.epoch) return false;
  addresses_.clear();
  for (const protocol::Seat& next : network_.epochs->decisions().back().what.next.seats)
    addresses_.push_back(net::parse_public_address(next.address).value_or(net::Address{next.address, 0}));
  survey_.emplace(loop_, *transport_, newest, addresses_);
  return true;
}

Task<bool> NetworkAccess::reaches_own_address(Duration time_max, std::string store_mark) {
  if (!own_ || *own_ >= addresses_.size()) co_return false;
  const net::Address address = addresses_[*own_];
  if (net::is_http(address)) {
    const health::SingleSeen seen =
        co_await ask_single_process(loop_, address.host, std::move(store_mark), client::cold_start_time_max);
    co_return seen.state == health::SingleSeen::State::resting;
  }
  const auto connected = co_await from_callback<Result<std::unique_ptr<net::Connection>>>(
      [&](auto done) { transport_->connect(address, {.connect_time_max = time_max}, std::move(done)); });
  co_return connected.has_value();
}

Task<> NetworkAccess::look(Duration time_max, client::SurveyEconomy economy, StatusView& view) {
  client::CommitteeStatus statuses = co_await survey_->look(time_max, economy);
  // The store may have missed the epoch that gave a seat another key or address.
  if (!std::ranges::all_of(statuses.validators, &client::ValidatorStatus::votes)) {
    const auto own_key =
        own_ ? std::optional(network_.find(surveyed_)->committee.validators()[*own_].public_key) : std::nullopt;
    co_await survey_->learn_epochs(statuses, time_max);
    if (survey_newest_committee()) {
      if (own_key && !network_.newest().committee.is_member(*own_key)) own_ = economy.resting = std::nullopt;
      statuses = co_await survey_->look(time_max, economy);
    }
  }
  view.network = std::move(statuses);
  view.seen.quorum = view.network->quorum;
  view.seen.peers.clear();
  for (const client::ValidatorStatus& one : view.network->validators)
    view.seen.peers.push_back({.name = one.name,
                               .address = one.address,
                               .own = own_ == view.seen.peers.size(),
                               .error = one.responds() ? one.unfit : one.trouble,
                               .behind = one.behind,
                               .conflicts = one.totals ? one.totals->conflicts : 0,
                               .resting = economy.resting == view.seen.peers.size()});
  const protocol::Committee& committee = network_.newest().committee;
  unsigned __int128 seen_voting = 0;
  for (std::size_t i = 0; i < std::min<std::size_t>(view.seen.peers.size(), committee.size()); ++i)
    if (view.network->validators[i].votes() && !view.seen.peers[i].resting)
      seen_voting += committee.validators()[i].weight;
  view.seen.quorum_needs_rester = economy.resting && view.seen.quorum && seen_voting < committee.quorum();
}

std::vector<FleetMember> by_name(std::vector<FleetMember> members) {
  std::ranges::sort(members, {}, [](const FleetMember& member) {
    return std::pair(controller::ordinal_of(member.head.name), member.head.name);
  });
  return members;
}

Task<> WorkerProbe::ask(const FleetMember& member, ledger::peer::AskHealth request, health::WorkerSeen& seen) {
  namespace peer = ledger::peer;
  using std::chrono::milliseconds;
  // A worker's tests take up to 4 s. One that gave no report is only asked in order to learn why.
  const Duration time_max = std::chrono::seconds(member.report ? 8 : 1);
  Link& link = links_[member.head.worker];
  if (!link.client)
    link.client = std::make_unique<net::RpcClient>(
        executor_, internal_, net::parse_address(member.head.internal_address).value_or(net::Address{}));
  if (!link.earlier_release) {
    const WallTime sent = executor_.wall_now();
    const auto reported = peer::decode_answer<peer::Health>(
        co_await link.client->call(codec::encode(peer::PeerRequest(request)), time_max));
    link.earlier_release = !reported && reported.error().kind == ErrorKind::corrupt;
    if (!reported && !link.earlier_release) seen.silence = reported.error().message;
    if (reported && reported->worker != member.head.worker) seen.silence = "another worker has its address";
    if (reported && seen.silence.empty()) {
      for (const peer::Fault& fault : reported->faults) seen.faults.push_back({fault.cause, fault.detail});
      seen.tested = true;
      seen.clock_ahead = health::clock_ahead(sent, from_unix_ms(reported->clock_ms), executor_.wall_now());
      seen.leader_silent = milliseconds(reported->leader_silent_ms);
    }
  }
  if (!member.report && seen.silence.empty()) seen.silence = "its report is late";
  // AskStore always writes, so it is left out where only known faults are wanted.
  if (!link.earlier_release || request.fresh_ms == std::numeric_limits<std::uint64_t>::max()) co_return;
  const auto state = peer::decode_answer<peer::StoreState>(
      co_await link.client->call(codec::encode(peer::PeerRequest(peer::AskStore{})), time_max));
  if (state && !state->trouble.empty())
    seen.faults.push_back({state->trouble.contains("lost votes") ? "lost_votes" : "store", state->trouble});
}

Task<> WorkerProbe::look(const controller::Fleet& fleet, ledger::peer::AskHealth request, StatusView& view) {
  std::vector<FleetMember> members = by_name(fleet.members());
  std::map<ledger::WorkerId, std::size_t> owned;
  for (const ledger::ShardEntry& entry : fleet.map().entries) ++owned[entry.owner];
  std::vector<health::WorkerSeen> workers;
  std::size_t orphans = fleet.map().entries.size();
  std::set<ledger::WorkerId> present;
  for (const FleetMember& member : members) {
    workers.push_back({.name = member.head.name, .shards = owned[member.head.worker]});
    orphans -= workers.back().shards;
    present.insert(member.head.worker);
  }
  std::erase_if(links_, [&present](const auto& link) { return !present.contains(link.first); });
  co_await in_parallel(executor_, members.size(), members.size(),
                       [&](std::size_t i) { return ask(members[i], request, workers[i]); });
  view.seen.shards = protocol::shard_count;
  view.seen.orphans = orphans;
  view.seen.started = !members.empty() || owned[ledger::WorkerId{}] < protocol::shard_count;
  view.seen.pool = std::ranges::any_of(workers, ledger::is_pool_worker, &health::WorkerSeen::name);
  view.seen.workers = std::move(workers);
  view.members = std::move(members);
}

Task<http::Outcome> fetch_page(Executor& executor, std::string url, Duration time_max) {
  const auto client = http::Client::make(executor, {.total_timeout = time_max, .body_max = 4U << 20});
  if (!client) co_return std::unexpected(http::Failure{http::FailureKind::never_sent, client.error().message});
  http::Request request;
  request.url = std::move(url);
  co_return co_await (*client)->send(std::move(request));
}

Task<health::SingleSeen> ask_single_process(Executor& executor, std::string url, std::string store_mark,
                                            Duration time_max) {
  using enum health::SingleSeen::State;
  constexpr std::size_t text_max = 4096;
  url += url.ends_with('/') ? "readyz" : "/readyz";
  const http::Outcome page = co_await fetch_page(executor, url, time_max);
  const auto unanswered = [&url](const std::string& why) {
    return health::SingleSeen{.state = silent, .silence = health::Redactor().text(fmt::format("{}: {}", url, why))};
  };
  if (!page) co_return unanswered(page.error().message);
  const std::string_view body = as_text(page->body).substr(0, text_max);
  // A process that is still starting does not know its store yet.
  const std::string_view mark = page->header(daemon::store_mark_header);
  if (!mark.empty() && mark != store_mark) co_return unanswered("another validator responds at this address");
  if (page->status == 503) co_return health::SingleSeen{.state = faulty, .faults = health::parse_faults(body)};
  if (page->status != 200 || mark.empty() || (body != "rests\n" && body != "serves\n"))
    co_return unanswered(fmt::format("the response (status {}) is not that of a 'zef validator'", page->status));
  co_return health::SingleSeen{.state = body == "rests\n" ? resting : serving};
}

}  // namespace zef::inspection
