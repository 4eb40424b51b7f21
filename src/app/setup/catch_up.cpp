#include "setup/catch_up.h"

#include <fmt/format.h>

#include "client/connection/endpoints.h"
#include "store/public_store.h"
#include "terminal/command.h"

namespace zef::setup {

using namespace terminal;

ProgressLine progress_line(const Clock& clock, std::string what) {
  return [line = std::make_shared<Progress>(clock, std::move(what), time_left_line)](
             std::uint64_t done, std::uint64_t total) { line->update(done, total); };
}

// A command does not wait for requests that are still on their way: it would only save a few duplicates.
CatchUp::CatchUp(wallet::Session& session, protocol::ValidatorIndex index, const protocol::Seat& seat, Options options)
    : session_(session),
      title_(std::move(options.title)),
      target_(session.loop, *session.transport, session.network, index, seat.validator, client::address_of(seat)),
      published_(session.loop, session.network, published_options(std::move(options.from))),
      lag_(links_, target_.connection(),
           {.accounts_per_second = options.accounts_per_second,
            .published = &published_,
            .settle_time = {},
            .advanced = &advanced_}) {
  // The validator's own healer knows whether it has swept. The previous committee may be gone.
  lag_.state().set_swept(protocol::Epoch(protocol::Epoch::max));
}

migration::PublishedHistory::Options CatchUp::published_options(std::vector<std::string> urls) {
  return {.urls = std::move(urls),
          .open =
              [this](const std::string& url) {
                return store::open_public_store(session_.loop, session_.rng, url, "certified");
              },
          .on_unreadable =
              [this](const std::string& url, const Error& why) {
                const Error error{why.kind, fmt::format("{}: {}", url, why.message)};
                print_err("warning: skipping {}\n", visible(error.message));
                if (!bucket_error_) bucket_error_ = error;
              },
          .on_avoided =
              [](const std::string& url, const std::string& why) {
                print_err("warning: avoiding {} for a while: {}\n", visible(url), visible(why));
              }};
}

Task<Result<protocol::Totals>> CatchUp::run() {
  client::ValidatorConnection& target = target_.connection();
  const client::DriverOptions& options = session_.quorum->options();
  const auto silence = [&](const client::ValidatorError& why) {
    return fail(ErrorKind::unavailable, fmt::format("{} does not respond, so start it first: {}", target.info().name,
                                                    client::describe_validator_error(why)));
  };
  const auto before = co_await target.totals(options.start_time_max);
  if (!before) co_return silence(before.error());
  TaskScope watching;
  watching.spawn(show_progress(before->executed));
  ZEF_CO_TRY(co_await lag_.become_level());
  co_await lag_.finish_passes(options.hint_time);  // for requests that only the remaining validators have executed
  const auto after = co_await target.totals(options.operation_time_max);
  if (!after) co_return silence(after.error());
  co_return *after;
}

Task<> CatchUp::show_progress(std::uint64_t first) {
  const ProgressLine show = progress_line(session_.loop, title_);
  for (;;) {
    co_await sleep_for(session_.loop, std::chrono::seconds(1));
    const auto own = co_await target_.connection().totals(session_.quorum->options().query_time_max);
    const std::uint64_t goal = lag_.state().goal();
    if (own && goal > first) show(std::clamp(own->executed, first, goal) - first, goal - first);
  }
}

}  // namespace zef::setup
