#include "client/quorum/reports.h"

#include "base/parallel.h"
#include "net/http_address.h"

namespace zef::client {
namespace {

constexpr Duration report_time_max = std::chrono::seconds(5);

Task<> collect_report(ValidatorConnection& member, const Network& network, bool fresh,
                      std::optional<protocol::ValidatorReport>& report) {
  if (member.weight() == 0) co_return;
  if (auto got = co_await ask_report(member, network, fresh)) report = std::move(got->report);
}

}  // namespace

Task<Result<protocol::SignedReport>> ask_report(ValidatorConnection& validator, const Network& network, bool fresh,
                                                Duration timeout) {
  const auto query = std::make_shared<const Bytes>(codec::encode(Query(protocol::QueryReport{fresh})));
  ZEF_CO_TRY_ASSIGN(auto& answer, co_await validator.ask_encoded(query, timeout));
  if (const auto* refused = std::get_if<Refused>(&answer))
    co_return fail(ErrorKind::unavailable, describe(refused->why));
  auto* got = std::get_if<protocol::SignedReport>(&answer);
  crypto::RootCache roots(1);
  if (got == nullptr || !verify_signed(network, roots, validator.info().public_key, got->report, got->signature))
    co_return fail(ErrorKind::refused, "the response is not a report with this validator's signature");
  co_return std::move(*got);
}

Task<Result<protocol::SignedReport>> ask_report(ValidatorConnection& validator, const Network& network, bool fresh) {
  return ask_report(validator, network, fresh,
                    net::is_http(validator.address()) ? cold_start_time_max : report_time_max);
}

Task<Reports> ask_reports(QuorumDriver& quorum, bool fresh) {
  QuorumDriver& committee = quorum.in(quorum.network().epoch);  // `quorum` may move on meanwhile
  Reports reports(committee.size());
  co_await in_parallel(quorum.executor(), reports.size(), reports.size(), [&](std::size_t i) {
    return collect_report(committee.validator(i), committee.network(), fresh, reports[i]);
  });
  co_return reports;
}

}  // namespace zef::client
