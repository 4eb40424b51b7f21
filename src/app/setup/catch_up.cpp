#include "setup/catch_up.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/epochs_file.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "client/quorum_driver.h"
#include "client/transport.h"
#include "net/system_rng.h"
#include "store/public_store.h"
#include "terminal/command.h"
#include "terminal/stop_signals.h"

namespace zef::setup {

using namespace terminal;

namespace {

constexpr Duration upload_time_max = std::chrono::seconds(30);

// `wanted`: the name or index of a validator, or the address of a newcomer.
Result<client::Endpoint> endpoint_of(const client::NetworkFile& file, const std::string& wanted) {
  const auto found = std::ranges::find_if(file.validators, [&](const client::Endpoint& it) {
    return it.name == wanted || std::to_string(it.index.value()) == wanted;
  });
  if (found != file.validators.end()) return *found;
  if (const auto address = net::parse_public_address(wanted); address && wanted.contains(':'))
    return client::Endpoint{.index = protocol::ValidatorIndex(0), .name = wanted, .address = wanted};
  return invalid_usage(
      "--to {}: this network has no such validator; use a validator's name, an index below {}, HOST:PORT or a URL",
      visible(wanted), file.validators.size());
}

// Also supplies the epochs and testimonies that the validator requests.
Task<Result<protocol::Answer>> submit(client::ValidatorConnection& validator, const protocol::Network& network,
                                      client::QuorumDriver& committee, protocol::Proof proof) {
  auto answer = co_await validator.ask(protocol::SubmitProof{proof}, upload_time_max);
  const auto* refused = answer ? std::get_if<protocol::Refused>(&*answer) : nullptr;
  if (const auto* needed = refused ? std::get_if<protocol::TestimonyNeeded>(&refused->why) : nullptr) {
    auto testimonies = co_await committee.gather_testimonies(proof, needed->from);
    if (!testimonies) co_return answer;
    co_return co_await validator.ask(protocol::SubmitTestified{std::move(proof), std::move(*testimonies)},
                                     upload_time_max);
  }
  const auto* epoch = refused ? std::get_if<protocol::WrongEpoch>(&refused->why) : nullptr;
  if (epoch == nullptr || epoch->current >= network.newest().epoch) co_return answer;
  protocol::ShowEpochs shown;
  for (const protocol::Adoption& decision : network.epochs->decisions())
    if (decision.what.next.number > epoch->current && shown.decisions.size() < shown.decisions.max_size_allowed)
      shown.decisions.push_back(decision);
  (void)co_await validator.ask(std::move(shown), upload_time_max);
  co_return protocol::Answer(
      protocol::Refused{protocol::Unavailable{"the validator is learning a new epoch"}});  // and is asked again
}

// The sources in a local network: what the other validators publish.
void add_local_sources(FollowRequest& request, const client::Endpoint& to) {
  std::error_code error;
  for (std::size_t i = 0; std::filesystem::is_directory(request.dir / fmt::format("validator-{}", i), error); ++i)
    if (const auto its = request.dir / fmt::format("validator-{}", i) / "public";
        i != to.index.value() && std::filesystem::is_directory(its, error))
      request.from.push_back(its.string());
}

struct Source {
  std::string url;
  audit::Follower follower;
  std::unique_ptr<store::ObjectStore> store;  // once it could be opened
};

Result<void> follow_source(net::Loop& loop, Rng& rng, Source& source) {
  if (!source.store) ZEF_TRY_SET(source.store, store::open_public_store(loop, rng, source.url, "certified"));
  return net::run_flow(loop, source.follower.follow(*source.store));
}

// A source that fails is reported, and the others are read all the same. Returns the first error.
std::optional<Error> follow_all(net::Loop& loop, Rng& rng, std::vector<Source>& sources) {
  std::optional<Error> first;
  const auto follow_one = [&](Source& source) {
    auto done = follow_source(loop, rng, source);
    if (done) return true;
    const std::string message = fmt::format("{}: {}", source.url, done.error().message);
    print_err("warning: skipping the rest of {}\n", visible(message));
    if (!first) first = Error{done.error().kind, message};
    return false;
  };
  std::vector<Source*> waiting;  // for openings that a later source may have
  for (Source& source : sources)
    if (follow_one(source) && source.follower.metrics().waiting > 0 && &source != &sources.back())
      waiting.push_back(&source);
  for (Source* source : waiting) follow_one(*source);
  return first;
}

audit::Follower::Metrics sum_of(const std::vector<Source>& sources) {
  audit::Follower::Metrics sum;
  for (const Source& source : sources) {
    const audit::Follower::Metrics& own = source.follower.metrics();
    sum.books += own.books;
    sum.proofs += own.proofs;
    sum.accounts += own.accounts;
    sum.waiting = std::max(sum.waiting, own.waiting);
  }
  return sum;
}

}  // namespace

Result<void> follow_books(FollowRequest request, const OnFollowPass& on_pass) {
  if (!request.dir.empty()) {
    if (request.genesis.empty()) request.genesis = request.dir / "genesis.json";
    if (!path_exists(request.genesis)) request.genesis = request.dir / "genesis.bcs";
    if (request.network.empty()) request.network = request.dir / "network.json";
  }
  if (request.genesis.empty() || request.network.empty())
    return invalid_usage("specify --dir, or both --genesis and --network");
  ZEF_TRY_ASSIGN(const auto& genesis, client::read_genesis(request.genesis));
  const protocol::Network network(genesis);
  ZEF_TRY_ASSIGN(const auto& file, client::read_network_file(request.network, network));
  ZEF_TRY(client::read_epochs_file(client::epochs_path(request.network), network));
  ZEF_TRY_ASSIGN(const auto& to, endpoint_of(file, request.to));
  if (!request.dir.empty() && request.from.empty()) add_local_sources(request, to);
  if (request.from.empty())
    return invalid_usage(
        "no source to read: pass another validator's public directory or bucket with --from, or start a local network "
        "with 'zef net up --public'");

  net::Loop loop;
  net::SystemRng rng;
  StopSignals stop(loop);
  const auto transport = client::make_transport(loop);
  protocol::RootCaches caches = protocol::make_caches(network.committee, 16, 16, 0);
  client::ValidatorConnection validator(loop, *transport, network, caches, to.index,
                                        *net::parse_public_address(to.address));
  client::QuorumDriver committee(loop, rng, *transport, network, client::addresses_of(file));
  const audit::Follower::Parts parts{
      loop, network, [&](protocol::Proof proof) { return submit(validator, network, committee, std::move(proof)); }};
  std::vector<Source> sources;
  for (const std::string& url : request.from) sources.push_back({url, audit::Follower(parts), nullptr});
  for (;;) {
    const std::optional<Error> error = follow_all(loop, rng, sources);
    const bool fails = error && !request.watch;
    on_pass(sum_of(sources), fails);
    if (fails) return std::unexpected(*error);
    if (!request.watch || net::run_flow(loop, stop.asked().wait_for(std::chrono::seconds(request.every)))) return {};
  }
}

}  // namespace zef::setup
