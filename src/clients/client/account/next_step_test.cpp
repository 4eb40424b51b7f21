#include "client/account/next_step.h"

#include <gtest/gtest.h>

#include "codec/json.h"
#include "protocol/testing/source_files.h"

namespace zef::client {
namespace {

Situation situation_of(const codec::Json& json) {
  static const std::map<std::string, Signing> signings{
      {"any_round", Signing::any_round}, {"one_attempt", Signing::one_attempt}, {"nothing", Signing::nothing}};
  Situation situation{.signing = signings.at(json.at("signing")),
                      .has_request = json.value("has_request", false),
                      .is_quorum_free = json.value("is_quorum_free", false),
                      .has_insisted = json.value("has_insisted", false),
                      .is_split = json.value("is_split", false),
                      .must_wait = json.value("must_wait", false),
                      .is_late = json.value("is_late", false)};
  if (const auto lock = json.find("lock"); lock != json.end())
    situation.lock = {lock->value("is_own", false), lock->value("is_open", false), lock->value("was_sent", false)};
  if (const auto order = json.find("order"); order != json.end())
    situation.order = {order->value("is_own", false), order->value("was_sent", false)};
  return situation;
}

TEST(NextStep, passes_the_table_that_the_sdk_passes) {
  const std::map<std::string, Step> steps{{"attempt_own", Step::attempt_own},
                                          {"attempt_lock", Step::attempt_lock},
                                          {"attempt_order", Step::attempt_order},
                                          {"resend_lock", Step::resend_lock},
                                          {"resend_order", Step::resend_order},
                                          {"wait", Step::wait},
                                          {"leave", Step::leave},
                                          {"fail_contended", Step::fail_contended},
                                          {"fail_split", Step::fail_split},
                                          {"fail_late", Step::fail_late}};
  std::set<Step> seen;
  for (const codec::Json& it :
       codec::Json::parse(protocol::testing::read_source("src/clients/client/account/next_step_cases.json"))) {
    const Step step = next_step(situation_of(it.at("situation")));
    EXPECT_EQ(step, steps.at(it.at("step"))) << it.at("name");
    seen.insert(step);
  }
  EXPECT_EQ(seen.size(), steps.size());
}

}  // namespace
}  // namespace zef::client
