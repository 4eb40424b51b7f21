#include "measurements/stand_in_platform.h"

#include <fmt/core.h>

#include <csignal>

namespace zef::measurements {

using namespace drills;
namespace {

using namespace std::chrono_literals;

constexpr std::string_view platform_path = "/validators/first";
constexpr Duration platform_hold_max = 35s;  // of a request
constexpr std::size_t platform_copies_max = 64;
constexpr std::size_t platform_crashes_max = 3;

Task<> keep_response(Task<http::TransferResult> request, std::optional<http::TransferResult>& outcome, Event& done) {
  outcome = co_await std::move(request);
  done.set();
}

}  // namespace

Result<void> StandInPlatform::listen(std::vector<std::string> flags) {
  flags_ = std::move(flags);
  ZEF_TRY_SET(http_, http::Client::make(loop_, {.connections_max = 512}));
  const auto refuse = [](unsigned status, std::string_view why) {
    return net::Page{.status = status, .body = std::string(why)};
  };
  const auto on_request = [this, refuse](net::HttpRequest request, std::unique_ptr<net::HttpAnswer> answer) {
    if (!request.target.starts_with(platform_path)) return answer->send(refuse(404, "no such service"));
    request.target.erase(0, platform_path.size());
    requests_.spawn(forward(std::move(request), std::move(answer)));
  };
  ZEF_TRY_SET(server_, net::HttpServer::serve(loop_, {"127.0.0.1", 0}, {on_request, refuse},
                                              {.connections_max = 512, .body_bytes_max = 4U << 20}));
  return {};
}

net::Address StandInPlatform::address() const {
  return *net::parse_public_address(fmt::format("http://{}{}", net::to_string(server_->address()), platform_path));
}

// ---- instances

Result<StandInPlatform::Instance*> StandInPlatform::start_instance() {
  if (crashes_.size() >= platform_crashes_max) return fail(ErrorKind::unavailable, crashes_.back());
  const std::size_t number = instances_.size() + 1;
  const std::filesystem::path clock_file = directory_.validator_path(0) / fmt::format("clock-{}", number);
  ZEF_TRY_ASSIGN(auto& clock, net::ClockShift::create(clock_file));
  clock->add({}, calendar_);
  std::vector<std::string> flags = flags_;
  flags.insert(flags.end(), {"--drill-clock", clock_file.string()});
  last_start_ = loop_.now();
  first_response_.reset();
  store_.begin_chain();
  ZEF_TRY_ASSIGN(auto& process,
                 SingleProcess::start(loop_, *http_, directory_, std::move(flags), StandInStore::credentials()));
  return &instances_.emplace_back(Instance{.number = number, .clock = std::move(clock), .process = std::move(process)});
}

std::vector<StandInPlatform::Instance*> StandInPlatform::routed() {
  std::vector<Instance*> found;
  for (Instance& instance : instances_) {
    if (instance.routed && instance.process->child().reap()) {
      instance.routed = false;
      crashes_.push_back(
          fmt::format("instance {} exited by itself: {}", instance.number, instance.process->child().last_words()));
    }
    if (instance.routed) found.push_back(&instance);
  }
  return found;
}

Result<StandInPlatform::Instance*> StandInPlatform::current() {
  const std::vector<Instance*> found = routed();
  return found.empty() ? start_instance() : found.back();
}

void StandInPlatform::kill(Instance& instance) {
  instance.routed = false;
  instance.process->child().signal(SIGKILL);
}

Task<Result<void>> StandInPlatform::stop(Instance& instance) {
  instance.routed = false;
  return instance.process->stop();
}

void StandInPlatform::freeze(Instance& instance) {
  instance.process->child().signal(SIGSTOP);
  instance.frozen_at = loop_.now();
  instance.routed = false;
}

void StandInPlatform::thaw(Instance& instance, Duration wall_jump) {
  const Duration frozen = loop_.now() - *std::exchange(instance.frozen_at, std::nullopt);
  instance.clock->add(-frozen, wall_jump - frozen);
  instance.process->child().signal(SIGCONT);
  instance.routed = true;
}

// ---- requests

Task<http::TransferResult> StandInPlatform::send_to(Instance& instance, net::HttpRequest request) {
  return http_->send(
      {.method = http::Method::post,
       .url = instance.process->url() + request.target,
       .headers = {{"Content-Type", request.header("content-type")}, {"Accept", request.header("accept")}},
       .body = std::make_shared<const Bytes>(to_bytes(request.body))});
}

Task<> StandInPlatform::send_copy(Instance& instance, net::HttpRequest request) {
  (void)co_await send_to(instance, std::move(request));
}

// Empty if the instance was frozen meanwhile. The request stays queued at it.
Task<std::optional<http::TransferResult>> StandInPlatform::ask(Instance& instance, net::HttpRequest request) {
  std::optional<http::TransferResult> outcome;
  Event done(loop_);
  TaskScope scope;
  scope.spawn(keep_response(send_to(instance, std::move(request)), outcome, done));
  while (!outcome && !instance.frozen_at) co_await done.wait_for(100ms);
  co_return outcome;
}

Task<> StandInPlatform::forward(net::HttpRequest request, std::unique_ptr<net::HttpAnswer> answer) {
  for (Instance& instance : instances_)
    if (instance.frozen_at && copies_.running() < platform_copies_max) copies_.spawn(send_copy(instance, request));
  const MonotonicTime give_up = loop_.now() + platform_hold_max;
  while (loop_.now() < give_up && current()) {
    const std::vector<Instance*> all = routed();
    if (all.empty()) continue;
    Instance& instance = *all[next_instance_++ % all.size()];
    const auto outcome = co_await ask(instance, request);
    const http::Response* const response = outcome && *outcome ? &**outcome : nullptr;
    if (response != nullptr && response->status != 503) {
      if (!first_response_) first_response_ = {store_.chain(), loop_.now() - last_start_};
      co_return answer->send({.status = static_cast<unsigned>(response->status),
                              .content_type = std::string(response->header("content-type")),
                              .body = std::string(as_text(response->body))});
    }
    if (response != nullptr) ++instance.refusals;
    co_await sleep_for(loop_, response != nullptr ? 50ms : 10ms);
  }
  answer->send({.status = 503, .body = "no instance responded"});
}

}  // namespace zef::measurements
