#include "rest/router.h"

#include <gtest/gtest.h>

#include "rest/testing/recorded.h"

namespace zef::rest {
namespace {

using testing::dispatch;
using testing::get;
using testing::post;

class RouterTest : public ::testing::Test {
 protected:
  RouterTest() {
    const auto echo = [](std::string_view name) {
      return [name](const Request& request, Reply reply) {
        reply.send(json_page({{"name", name}, {"argument", request.argument}, {"parameters", request.parameters}}));
      };
    };
    router_.add({.method = "GET", .path = "/things/{id}/parts", .summary = "", .parameters = {{"from", "", {}}}},
                echo("parts"));
    router_.add({.method = "GET", .path = "/things/{id}", .summary = ""}, echo("thing"));
    router_.add({.method = "POST", .path = "/things/{id}", .summary = "", .needs_token = true}, echo("change"));
    router_.serve_files(
        [](std::string_view path) { return path == "/" ? std::optional(net::Page{.body = "home"}) : std::nullopt; });
  }
  Router router_{{.title = "Test", .version = "1", .description = "", .any_origin = true}};
};

TEST_F(RouterTest, the_longest_matching_path_gets_the_decoded_request) {
  EXPECT_EQ(dispatch(router_, get("/things/3%2F0/parts?from=%31&"))->json().dump(),
            R"({"name":"parts","argument":"3/0","parameters":{"from":"1"}})");
  EXPECT_EQ(dispatch(router_, get("/things/3/0?"))->json()["argument"], "3/0");
  EXPECT_EQ(dispatch(router_, post("/things/3", ""))->json()["name"], "change");
  EXPECT_EQ(dispatch(router_, get("/things/3%2Fparts"))->json()["argument"], "3/parts");
  EXPECT_EQ(dispatch(router_, get("///things/3"))->json()["argument"], "3");
  EXPECT_EQ(dispatch(router_, get("//"))->page->body, "home");
  EXPECT_EQ(dispatch(router_, get("/"))->page->body, "home");
  EXPECT_EQ(dispatch(router_, get("/healthz"))->page->body, "ok\n");
}

TEST_F(RouterTest, wrong_paths_methods_and_parameters_get_problem_details) {
  EXPECT_EQ(dispatch(router_, get("/things/"))->status(), 404U);
  EXPECT_EQ(dispatch(router_, get("/things/%3"))->status(), 400U);
  EXPECT_EQ(dispatch(router_, get("/things/3?a=%"))->status(), 400U);
  EXPECT_EQ(dispatch(router_, get("/things/3/parts?form=1"))->status(), 400U);
  net::HttpRequest remove = get("/things/3");
  remove.method = "DELETE";
  const auto refused = dispatch(router_, remove);
  EXPECT_EQ(refused->json()["type"], "urn:zefchain:problem:MethodNotAllowed");
  EXPECT_EQ(refused->header("Allow"), "GET, POST");
  EXPECT_EQ(router_.counts().requests, 5U);
  EXPECT_EQ(router_.counts().problems, 5U);
}

TEST_F(RouterTest, every_endpoint_refuses_an_unknown_parameter_but_a_file_ignores_it) {
  for (const char* target : {"/things/3?from=1", "/healthz?x", "/v1/openapi.json?x=1"})
    EXPECT_EQ(dispatch(router_, get(target))->status(), 400U) << target;
  EXPECT_EQ(dispatch(router_, post("/things/3?id=3", ""))->status(), 400U);
  EXPECT_EQ(dispatch(router_, get("/things/3/parts?from=1&from=2"))->status(), 400U);
  EXPECT_EQ(dispatch(router_, get("/?campaign=1"))->page->body, "home");
}

TEST_F(RouterTest, a_problem_quotes_little_of_its_input_and_stays_valid_json) {
  const auto refused = dispatch(router_, get("/%ff" + std::string(10'000, 'x')));
  EXPECT_EQ(refused->json()["status"], 404);
  EXPECT_LT(refused->page->body.size(), 2200U);
}

TEST_F(RouterTest, other_origins_may_read_only_what_needs_no_token) {
  EXPECT_EQ(dispatch(router_, get("/things/3"))->header("Access-Control-Allow-Origin"), "*");
  EXPECT_EQ(dispatch(router_, post("/things/3", ""))->header("Access-Control-Allow-Origin"), "");
}

TEST_F(RouterTest, the_openapi_document_lists_every_endpoint) {
  const codec::Json paths = dispatch(router_, get("/v1/openapi.json"))->json()["paths"];
  EXPECT_EQ(paths.size(), 4U);
  EXPECT_EQ(paths["/things/{id}/parts"]["get"]["parameters"][0]["name"], "from");
  EXPECT_EQ(paths["/things/{id}"]["post"]["security"].dump(), R"([{"token":[]}])");
  EXPECT_EQ(paths["/things/{id}"]["get"]["security"].dump(), "[]");
  EXPECT_EQ(paths["/things/{id}/parts"]["get"]["operationId"], "getThingsByIdParts");
}

TEST(WebRequest, a_streams_header_overrides_the_cursor_in_its_url) {
  net::HttpRequest raw = get("/?xafter=1&after=7");
  raw.headers["last-event-id"] = "9";
  const Request request = decode_target(raw).value();
  EXPECT_EQ(cursor_in(request, true).value(), 9U);
  EXPECT_EQ(cursor_in(request, false).value(), 7U);
  EXPECT_EQ(cursor_in(decode_target(get("/?xafter=1")).value(), true).value(), std::nullopt);
  EXPECT_FALSE(cursor_in(decode_target(get("/?after=-1")).value(), true));
}

TEST(WebRequest, the_number_of_json_values_is_limited_but_not_the_commas_in_strings) {
  EXPECT_TRUE(check_json_size(R"(["\")" + std::string(json_values_max + 1, ',') + R"("])"));
  EXPECT_FALSE(check_json_size(R"(["\\")" + std::string(json_values_max + 1, ',')));
}

}  // namespace
}  // namespace zef::rest
