#include "inspection/status_probes.h"

#include <fmt/core.h>

#include <algorithm>
#include <limits>

#include "base/log.h"
#include "base/parallel.h"
#include "base/text.h"
#include "base/unix_time.h"
#include "client/connection/endpoints.h"
#include "client/connection/transport.h"
#include "client/epochs_file.h"
#include "client/genesis_file.h"
#include "daemon/server_pages.h"
#include "daemon/single_note.h"
#include "health/redactor.h"
#include "inspection/previous_committee.h"
#include "ledger/identity/seat.h"
#include "ledger/identity/store_identity.h"
#include "ledger/map/shard_map.h"
#include "ledger/pool.h"
#include "ledger/reports.h"
#include "migration/retirement.h"
#include "net/http_address.h"
#include "protocol/directory.h"
#include "terminal/command.h"

namespace zef::inspection {

using controller::FleetMember;

namespace {

// The body of a 503 has the faults that stop votes.
std::vector<health::ReportedFault> faults_in(const http::Response& readiness, std::string_view body) {
  std::string lines(body);
  for (const http::Header& header : readiness.headers) {
    if (lower(header.name) != lower(daemon::fault_header)) continue;
    // A proxy may join the public port's headers, which have no detail.
    for (const auto line :
         header.value.contains(':') ? std::vector<std::string_view>{header.value} : split(header.value, ','))
      lines.append("\n").append(trimmed(line));
  }
  std::vector<health::ReportedFault> faults;
  for (health::ReportedFault& fault : health::parse_faults(lines))
    if (std::ranges::count(faults, fault.cause, &health::ReportedFault::cause) == 0) faults.push_back(std::move(fault));
  return faults;
}

}  // namespace

NetworkAccess::NetworkAccess(net::Loop& loop, const protocol::Genesis& genesis) : loop_(loop), network_(genesis) {}

Result<std::unique_ptr<NetworkAccess>> NetworkAccess::open(net::Loop& loop, const std::filesystem::path& genesis,
                                                           const std::filesystem::path& network) {
  if (genesis.empty() != network.empty())
    return terminal::invalid_usage("--genesis and --network must be used together");
  if (genesis.empty()) return nullptr;
  ZEF_TRY_ASSIGN(const auto& read, client::read_known_genesis(genesis));
  return open(loop, read, network);
}

Result<std::unique_ptr<NetworkAccess>> NetworkAccess::open(net::Loop& loop, const protocol::Genesis& genesis,
                                                           const std::filesystem::path& network) {
  std::unique_ptr<NetworkAccess> access(new NetworkAccess(loop, genesis));
  ZEF_TRY_SET(access->file_, client::read_network_file(network, access->network_));
  // The store and the validators know the epochs too.
  if (const auto read = client::read_epochs_file(client::epochs_path(network), access->network_); !read)
    log::warning("monitor", "ignoring the epochs file: {}", read.error().message);
  return access;
}

Task<Result<void>> NetworkAccess::follow(store::ObjectStore& store) {
  ZEF_CO_TRY_SET(own_key_, co_await ledger::key_of_store(store, network_));
  if (own_seat() || store_seat_) co_return Result<void>{};
  ZEF_CO_TRY_ASSIGN(const auto& identity, co_await ledger::read_identity(store));
  store_seat_ = identity.validator.value();
  co_return Result<void>{};
}

std::optional<std::size_t> NetworkAccess::own_seat() const {
  const protocol::Committee& committee = network_.newest().committee;
  if (!own_key_ || !committee.is_member(*own_key_)) return std::nullopt;
  return committee.index_of(*own_key_)->value();
}

// The transport is made late, because loading the system's CAs would delay a cold start.
bool NetworkAccess::survey_newest_committee() {
  const protocol::Network& newest = network_.newest();
  if (std::exchange(surveyed_, newest.epoch) == newest.epoch) return false;
  if (!transport_) transport_ = client::make_transport(loop_);
  addresses_ = client::addresses_of(client::current_seats(network_, file_));
  survey_.emplace(loop_, *transport_, newest, addresses_);
  return true;
}

Task<bool> NetworkAccess::reaches_own_address(Duration time_max, std::string store_mark) {
  survey_newest_committee();
  if (!own_seat()) co_return false;
  const net::Address address = addresses_.at(*own_seat());
  if (net::is_http(address))
    co_return (co_await ask_single_process(loop_, address.host, std::move(store_mark), Port::external)).resting;
  const auto connected = co_await from_callback<Result<std::unique_ptr<net::Connection>>>(
      [&](auto done) { transport_->connect(address, {.connect_time_max = time_max}, std::move(done)); });
  co_return connected.has_value();
}

Task<> NetworkAccess::probe(Duration time_max, client::SurveyEconomy economy, StatusView& view) {
  constexpr Duration epoch_query_period = std::chrono::minutes(1);
  survey_newest_committee();
  client::CommitteeStatus statuses = co_await survey_->probe(time_max, economy);
  // The store may have missed the epoch that gave a seat another key or address, even if the old committee still runs.
  const bool all_vote =
      std::ranges::all_of(statuses.validators, [](const auto& one) { return one.vacant || one.votes(); });
  if (!all_vote || loop_.now() >= next_epoch_query_) {
    next_epoch_query_ = loop_.now() + epoch_query_period;
    co_await survey_->learn_epochs(statuses, time_max);
    if (survey_newest_committee()) {
      if (!own_seat()) economy.own = economy.resting = std::nullopt;
      statuses = co_await survey_->probe(time_max, economy);
    }
  }
  if (lists_proposals_) {
    reports_ = co_await survey_->read_reports(statuses, time_max);
    set_proposals(view);
  }
  view.seen.retired = own_key_ ? ledger::retirement_of(network_, *own_key_) : "";
  view.network = std::move(statuses);
  view.epoch = *surveyed_;
  view.network_id = protocol::PinnedId::of_newest(network_).text();
  view.seen.quorum = view.network->quorum;
  view.seen.quorum_is_outdated = view.network->outdated;
  view.seen.peers.clear();
  view.seen.awaits_seat = store_seat_ && !own_seat() && view.seen.retired.empty();
  for (const client::ValidatorStatus& one : view.network->validators)
    view.seen.peers.push_back({.name = one.name,
                               .address = one.address,
                               .own = own_seat() == view.seen.peers.size(),
                               .error = one.responds() ? one.unfit : one.trouble,
                               .behind = one.behind,
                               .conflicts = one.totals ? one.totals->conflicts : 0,
                               .outdated = one.outdated,
                               .resting = economy.resting == view.seen.peers.size(),
                               .vacant = one.vacant,
                               .awaited = view.seen.awaits_seat && store_seat_ == view.seen.peers.size()});
  view.seen.is_outgoing = false;
  if (const auto last = own_key_ ? migration::last_epoch_of(network_, *own_key_) : std::nullopt) {
    const std::size_t seat = network_.in(*last).committee.index_of(*own_key_)->value();
    const auto& members = view.network->validators;
    view.seen.is_outgoing = seat < members.size() && (members[seat].vacant || members[seat].votes());
  }
  const protocol::Committee& committee = network_.newest().committee;
  unsigned __int128 seen_voting = 0;
  for (std::size_t i = 0; i < std::min<std::size_t>(view.seen.peers.size(), committee.size()); ++i)
    if (view.network->validators[i].votes() && !view.seen.peers[i].resting &&
        (view.network->outdated || !view.seen.peers[i].outdated))
      seen_voting += committee.validators()[i].weight;
  view.seen.quorum_needs_rester = economy.resting && view.seen.quorum && seen_voting < committee.quorum();
}

Task<> NetworkAccess::probe_previous_committee(Duration time_max, StatusView& view) {
  view.seen.missed_members.clear();
  if (!own_seat() || !view.network || (view.healer && view.healer->sweep.swept >= epoch())) co_return;
  view.seen.missed_members =
      co_await find_missed_members(loop_, *transport_, network_, file_, *view.network, *own_seat(), time_max);
}

void NetworkAccess::set_proposals(StatusView& view) const {
  view.proposals = proposals_in(reports_, network_.newest(), client::current_seats(network_, file_));
}

Task<> NetworkAccess::add_own_votes(store::ObjectStore& store, StatusView& view) {
  const auto seat = own_seat();
  if (!seat || *seat >= reports_.size() || (reports_[*seat] && !view.seen.peers.at(*seat).resting)) co_return;
  // The doctor and the workers report a damaged ballot.
  if (auto own = co_await ledger::read_report(store, epoch(), loop_.wall_now())) reports_[*seat] = std::move(*own);
  set_proposals(view);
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
  std::unique_ptr<net::RpcClient>& link = links_[member.head.worker];
  if (!link)
    link = std::make_unique<net::RpcClient>(executor_, internal_,
                                            net::parse_address(member.head.internal_address).value_or(net::Address{}));
  const WallTime sent = executor_.wall_now();
  const auto reported =
      peer::decode_answer<peer::WorkerHealth>(co_await link->call(codec::encode(peer::PeerRequest(request)), time_max));
  if (!reported) seen.silence = reported.error().message;
  seen.tls_failed = !reported && reported.error().cause == ErrorCause::tls_failed;
  if (reported && reported->worker != member.head.worker) seen.silence = "another worker has its address";
  if (reported && seen.silence.empty()) {
    for (const peer::WorkerFault& fault : reported->faults) seen.faults.push_back({fault.cause, fault.detail});
    seen.tested = true;
    seen.clock_ahead = health::clock_ahead(sent, from_unix_ms(reported->clock_ms), executor_.wall_now());
    seen.leader_silent = milliseconds(reported->leader_silent_ms);
  }
  if (!member.report && seen.silence.empty()) seen.silence = "its report is late";
}

Task<> WorkerProbe::probe(const controller::Fleet& fleet, ledger::peer::AskHealth request, StatusView& view) {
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

Task<http::TransferResult> fetch_page(Executor& executor, std::string url, Port port) {
  const bool external = port == Port::external;
  const auto client =
      http::Client::make(executor, {.total_timeout = external ? client::cold_start_time_max : std::chrono::seconds(5),
                                    .body_max = 4U << 20,
                                    .external_url = external ? url : ""});
  if (!client)
    co_return std::unexpected(http::TransferError{http::TransferErrorKind::never_sent, client.error().message});
  http::Request request;
  request.url = std::move(url);
  co_return co_await (*client)->send(std::move(request));
}

Task<health::SingleSeen> ask_single_process(Executor& executor, std::string url, std::string store_mark, Port port,
                                            Mark marking) {
  constexpr std::size_t text_max = 4096;
  url += url.ends_with('/') ? "readyz" : "/readyz";
  const WallTime sent = executor.wall_now();
  const http::TransferResult page = co_await fetch_page(executor, url, port);
  health::SingleSeen seen;
  const auto unanswered = [&](const std::string& why) {
    seen.worker.silence = health::Redactor().text(fmt::format("{}: {}", url, why));
    return seen;
  };
  if (!page) co_return unanswered(page.error().message);
  const std::string_view body = as_text(page->body).substr(0, text_max);
  // A process that is still starting does not know its store yet.
  const std::string_view mark = page->header(daemon::store_mark_header);
  if (!mark.empty() && mark != store_mark) co_return unanswered("another validator responds at this address");
  const bool ready = page->status == 200 && !mark.empty() && (body == "rests\n" || body == "serves\n");
  if (!ready && (page->status != 503 || (mark.empty() && marking == Mark::required)))
    co_return unanswered(fmt::format("the response (status {}) is not that of a 'zef validator'", page->status));
  seen.resting = ready && body == "rests\n";
  seen.heals = page->header(no_healer_header).empty();
  seen.worker.faults = faults_in(*page, ready ? "" : body);
  if (!ready && seen.worker.serves()) seen.worker.faults.push_back({"", "it is not ready, and gives no reason"});
  if (const auto ms = parse_integer<std::uint64_t>(page->header(daemon::clock_header)))
    seen.worker.clock_ahead = health::clock_ahead(sent, from_unix_ms(*ms), executor.wall_now());
  co_return seen;
}

}  // namespace zef::inspection
