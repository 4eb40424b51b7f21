#include "setup/catch_up.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/connection/endpoints.h"
#include "store/public_store.h"
#include "terminal/command.h"
#include "terminal/stop_signals.h"

namespace zef::setup {

using namespace terminal;

namespace {

struct Target {
  protocol::ValidatorIndex index;
  net::Address address;
  bool is_member = true;
};

// `wanted`: the name or index of a validator, or the address of a newcomer.
Result<Target> find_target(const protocol::NewEpoch& epoch, const std::string& wanted) {
  auto index = client::find_validator(epoch, wanted);
  if (const auto number = parse_integer<std::uint16_t>(wanted); !index && number && *number < epoch.seats.size())
    index = protocol::ValidatorIndex(*number);
  if (index) {
    const protocol::Seat& seat = epoch.seats[index->value()];
    if (seat.validator.weight > 0) return Target{*index, client::address_of(seat)};
    return invalid_usage(
        "--to {}: this validator has left the committee; if it is to join again, use its HOST:PORT or URL",
        visible(wanted));
  }
  if (const auto address = net::parse_public_address(wanted); address && wanted.contains(':'))
    return Target{protocol::ValidatorIndex(0), *address, false};
  return invalid_usage("--to: no such validator ({}); use a name, an index below {}, HOST:PORT or a URL",
                       visible(index.error().message), epoch.seats.size());
}

// The sources in a local network: what the other validators publish.
void add_local_sources(FollowRequest& request, const Target& to) {
  std::error_code error;
  for (std::size_t i = 0; std::filesystem::is_directory(request.dir / fmt::format("validator-{}", i), error); ++i)
    if (const auto its = request.dir / fmt::format("validator-{}", i) / "public";
        i != to.index.value() && std::filesystem::is_directory(its, error))
      request.from.push_back(its.string());
}

struct Source {
  std::string url;
  std::unique_ptr<store::ObjectStore> store{};  // both once it could be opened
  std::unique_ptr<migration::Follower> follower{};
};

struct Following {
  wallet::Session& session;
  migration::BatchLinks links;
  client::ValidatorConnection& target;
  std::vector<Source> sources{};
  migration::Follower::Metrics from_committee{};
  bool has_compared = false;          // with the committee, which supplies what the sources lack
  std::optional<StopSignals> stop{};  // only while watching: otherwise Ctrl-C ends the process

  // Empty if it was stopped.
  template <class T>
  std::optional<T> run(Task<T> flow) {
    if (stop) return run_unless_stopped(session.loop, *stop, std::move(flow));
    return session.run(std::move(flow));
  }
};

Result<void> follow_source(Following& following, Source& source) {
  wallet::Session& session = following.session;
  if (!source.store) {
    ZEF_TRY_SET(source.store, store::open_public_store(session.loop, session.rng, source.url, "certified"));
    source.follower = std::make_unique<migration::Follower>(following.links, following.target, *source.store);
  }
  return following.run(source.follower->follow()).value_or(Result<void>());
}

std::optional<Error> follow_committee(Following& following) {
  const auto outcome = following.run(migration::catch_up_newcomer(*following.session.quorum, following.target, 0));
  const auto& report = outcome.value_or(migration::CatchUpReport{});
  if (!report) return client::as_error(report.error());
  migration::Follower::Metrics& total = following.from_committee;
  total.proofs += report->proofs;
  total.accounts += report->brought;
  total.waiting = report->left.size();
  following.has_compared = true;
  if (report->left.empty()) return std::nullopt;
  return Error{ErrorKind::unavailable, fmt::format("account {} differs: {}", report->left.front().account.text(),
                                                   visible(report->left.front().why))};
}

// A source that fails is reported, and the others are read all the same. Returns the first error.
std::optional<Error> follow_all(Following& following) {
  TaskScope watching;
  watching.spawn(migration::watch_catch_up(*following.session.quorum, following.target,
                                           progress_line(following.session.loop, "catching up")));
  std::vector<Source>& sources = following.sources;
  if (sources.empty()) return follow_committee(following);
  std::optional<Error> first;
  const auto follow_one = [&](Source& source) {
    auto done = follow_source(following, source);
    if (done) return true;
    const std::string message = fmt::format("{}: {}", source.url, done.error().message);
    print_err("warning: skipping the rest of {}\n", visible(message));
    if (!first) first = Error{done.error().kind, message};
    return false;
  };
  std::vector<Source*> waiting;  // for openings that a later source may have
  for (Source& source : sources)
    if (follow_one(source) && source.follower->metrics().waiting > 0 && &source != &sources.back())
      waiting.push_back(&source);
  for (Source* source : waiting) follow_one(*source);
  return first;
}

migration::Follower::Metrics sum_of(const Following& following) {
  migration::Follower::Metrics sum = following.from_committee;
  for (const Source& source : following.sources) {
    if (!source.follower) continue;
    const migration::Follower::Metrics& own = source.follower->metrics();
    sum.books += own.books;
    sum.proofs += own.proofs;
    sum.accounts += own.accounts;
    if (!following.has_compared) sum.waiting = std::max(sum.waiting, own.waiting);
  }
  return sum;
}

}  // namespace

Result<void> follow_books(FollowRequest request, const OnFollowPass& on_pass) {
  if (request.dir.empty() && (request.genesis.empty() || request.network.empty()))
    return invalid_usage("specify --dir, or both --genesis and --network");
  ZEF_TRY_ASSIGN(const auto& session, request.open_newest());
  const protocol::Network& network = session->network;
  ZEF_TRY_ASSIGN(const auto& file, client::read_network_file(request.files().network, network));
  ZEF_TRY_ASSIGN(const auto& to, find_target(client::current_seats(network, file), request.to));
  if (!request.dir.empty() && request.from.empty()) add_local_sources(request, to);
  if (!to.is_member && (!request.watch || request.from.empty()))
    return invalid_usage(
        "a newcomer can be compared with the committee only by its key: pass the proposal file instead of --to. Until "
        "there is one, --watch with --from follows another validator's publications");

  net::Loop& loop = session->loop;
  protocol::RootCaches caches = protocol::make_caches(network.newest().committee, 16, 16, 0);
  client::ValidatorConnection validator(loop, *session->transport, network.newest(), caches, to.index, to.address);
  Following following{*session, migration::BatchLinks(*session->quorum), validator};
  if (request.watch) following.stop.emplace(loop);
  for (const std::string& url : request.from) following.sources.push_back({url});
  for (;;) {
    std::optional<Error> error = follow_all(following);
    // A publication lags behind the committee, or omits what its validator has missed.
    if (!error && !request.watch && !following.sources.empty()) error = follow_committee(following);
    const bool fails = error && !request.watch;
    if (error && request.watch && request.from.empty()) print_err("warning: {}\n", visible(error->message));
    on_pass(sum_of(following), fails);
    if (fails) return std::unexpected(*error);
    if (!request.watch || net::run_flow(loop, following.stop->asked().wait_for(std::chrono::seconds(request.every))))
      return {};
  }
}

PreferredBuckets::PreferredBuckets(wallet::Session& session, const std::vector<std::string>& urls) {
  const auto open = [&](const std::string& url) -> Result<void> {
    ZEF_TRY_SET(stores_.emplace_back(), store::open_public_store(session.loop, session.rng, url, "certified"));
    ZEF_TRY(session.run(buckets_.emplace_back(session.loop, session.network, *stores_.back()).refresh()));
    sources_.push_back(&buckets_.back());
    urls_.emplace(sources_.back(), url);
    return {};
  };
  for (const std::string& url : urls)
    if (const auto opened = open(url); !opened)
      print_err("warning: skipping {}: {}\n", visible(url), visible(opened.error().message));
}

migration::CatchUpOptions PreferredBuckets::options(double accounts_per_second) const {
  return {accounts_per_second, sources_, [this](const migration::HistorySource& source, const std::string& why) {
            print_err("warning: avoiding {} for a while: {}\n", visible(urls_.at(&source)), visible(why));
          }};
}

migration::CatchUpProgress progress_line(const Clock& clock, std::string what) {
  return [line = std::make_shared<Progress>(clock, std::move(what), time_left_line)](
             std::uint64_t done, std::uint64_t total) { line->update(done, total); };
}

}  // namespace zef::setup
