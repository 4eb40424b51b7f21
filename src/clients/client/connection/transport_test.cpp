#include "client/connection/transport.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/testing/manual_executor.h"
#include "net/http_server.h"
#include "net/memory_network.h"
#include "net/rpc.h"
#include "net/testing/loop_runner.h"
#include "protocol/batch_request.h"

namespace zef::client {
namespace {

using namespace std::chrono_literals;

class Resuming : public ::testing::Test {
 protected:
  Resuming() { start_server(); }
  void start_server() {
    server = std::make_unique<net::RpcServer>(
        executor, *theirs,
        net::RpcServer::Handlers{.on_call = [this](net::ConnectionId from, std::uint64_t id, ByteView body) {
          ++received;
          if (responds) server->respond(from, id, body);
          if (closes) server->finish(from);
        }});
    ASSERT_TRUE(server->listen(address));
  }
  void call(std::string_view body) {
    caller.call(as_bytes(body), 1min, [this](const Result<Bytes>& response) {
      outcomes.emplace_back(response ? as_text(*response) : "failed");
    });
    executor.advance(100ms);
  }

  zef::testing::ManualExecutor executor;
  net::MemoryNetwork network{executor};
  net::Address address{"balancer", 1};
  std::unique_ptr<net::Transport> theirs = network.transport();
  std::unique_ptr<net::Transport> ours = make_transport(executor, network.transport());
  std::unique_ptr<net::RpcServer> server;
  net::RpcClient caller{executor, *ours, address};
  std::vector<std::string> outcomes;
  int received = 0;
  bool responds = true, closes = false;
};

TEST_F(Resuming, resends_only_unanswered_queries_after_a_restart) {
  call("before");
  responds = false;
  call("in flight");
  server.reset();
  call("meanwhile");
  executor.advance(2s);
  responds = true;
  start_server();
  executor.advance(1s);
  EXPECT_THAT(outcomes, ::testing::ElementsAre("before", "in flight", "meanwhile"));
  EXPECT_EQ(received, 4);
}

TEST_F(Resuming, gives_up_on_a_validator_that_stays_down) {
  call("before");
  server.reset();
  call("lost");
  executor.advance(resume_time_max + 200ms);
  EXPECT_THAT(outcomes, ::testing::ElementsAre("before", "failed"));
}

TEST_F(Resuming, fails_at_once_if_nothing_listens) {
  server.reset();
  call("lost");
  EXPECT_THAT(outcomes, ::testing::ElementsAre("failed"));
}

TEST_F(Resuming, resends_once_to_a_server_that_never_responds) {
  responds = false;
  closes = true;
  call("lost");
  EXPECT_THAT(outcomes, ::testing::ElementsAre("failed"));
  EXPECT_EQ(received, 2);
}

TEST(OverHttp, posts_below_the_path_and_fails_only_the_query_that_a_platform_refuses) {
  net::Loop loop;
  const auto on_request = [](const net::HttpRequest& request, std::unique_ptr<net::HttpAnswer> answer) {
    if (request.body == "bad") return answer->send({.status = 502, .body = "upstream error"});
    answer->send(
        {.status = 409, .content_type = request.header("accept"), .body = request.target + " " + request.body});
  };
  const auto server =
      net::HttpServer::serve(loop, {"127.0.0.1", 0},
                             {.on_request = on_request,
                              .refuse = [](unsigned status, std::string_view) { return net::Page{.status = status}; }},
                             {.body_bytes_max = 100});
  ASSERT_TRUE(server);
  const std::string url = "http://" + net::to_string((*server)->address()) + "/zef";
  const auto transport = make_transport(loop);
  net::RpcClient caller(loop, *transport, *net::parse_public_address(url + "/"));
  std::optional<Result<Bytes>> bad, good;
  caller.call(as_bytes("bad"), 1min, [&](Result<Bytes> response) { bad = std::move(response); });
  caller.call(as_bytes("good"), 1min, [&](Result<Bytes> response) { good = std::move(response); });
  ASSERT_TRUE(net::testing::turn_until(loop, [&] { return bad && good; }));
  ASSERT_TRUE(*bad && *good);
  EXPECT_EQ(as_text(**good), "/zef/v1/queries good");
  EXPECT_EQ(**bad, codec::encode(
                       protocol::Answer(protocol::Refused{protocol::Unavailable{url + " returned HTTP status 502"}})));
}

TEST(OverHttp, refuses_with_the_specified_prefix_if_the_url_leads_to_no_gateway) {
  net::Loop loop;
  const auto on_request = [](const net::HttpRequest&, std::unique_ptr<net::HttpAnswer> answer) {
    answer->send({.status = 404, .body = "no such page"});
  };
  const auto server =
      net::HttpServer::serve(loop, {"127.0.0.1", 0}, {.on_request = on_request, .refuse = {}}, {.body_bytes_max = 100});
  ASSERT_TRUE(server);
  const auto transport = make_transport(loop);
  net::RpcClient caller(loop, *transport, *net::parse_public_address("http://" + net::to_string((*server)->address())));
  std::optional<Result<Bytes>> response;
  caller.call(as_bytes("query"), 1min, [&](Result<Bytes> result) { response = std::move(result); });
  ASSERT_TRUE(net::testing::turn_until(loop, [&] { return response.has_value(); }));
  ASSERT_TRUE(*response);
  const auto refusal = codec::decode<protocol::Refusal>(ByteView(**response).subspan(1)).value();
  EXPECT_THAT(std::get<protocol::Unavailable>(refusal).why, ::testing::StartsWith("no gateway: "));
}

// The server echoes each query, but leaves the last one of a batch request for a single request.
struct SharedRequests : ::testing::Test {
  void on_request(const net::HttpRequest& request, std::unique_ptr<net::HttpAnswer> answer) {
    targets.push_back(request.target);
    net::Page page{.content_type = request.header("accept"), .body = request.body};
    if (request.target != "/v1/batch") return answer->send(std::move(page));
    if (batch_status == 0) return;  // closes the connection
    if (batch_status != 200) return answer->send({.status = batch_status});
    auto batch = codec::decode<protocol::EncodedBatch>(as_bytes(request.body)).value();
    batch_sizes.push_back(batch.items.size());
    batch.items.back().clear();
    page.body = as_text(codec::encode(batch));
    answer->send(std::move(page));
  }
  // Returns how many of them got their own response.
  int read_accounts(int count) {
    std::vector<Bytes> queries;
    for (int i = 0; i < count; ++i)
      queries.push_back(codec::encode(protocol::Query(protocol::QueryAccount{protocol::Uid::genesis(i), {}})));
    return ask(queries);
  }
  int ask(const std::vector<Bytes>& queries) {
    const auto count = std::ssize(queries);
    int ended = 0, echoed = 0;
    for (const Bytes& query : queries) {
      caller.call(query, 1min, [&, query](const Result<Bytes>& response) {
        ++ended;
        echoed += response && *response == query ? 1 : 0;
      });
    }
    EXPECT_TRUE(net::testing::turn_until(loop, [&] { return ended == count; }));
    return echoed;
  }

  net::Loop loop;
  unsigned batch_status = 200;
  std::vector<std::string> targets;
  std::vector<std::size_t> batch_sizes;
  std::unique_ptr<net::HttpServer> server =
      net::HttpServer::serve(loop, {"127.0.0.1", 0},
                             {.on_request = std::bind_front(&SharedRequests::on_request, this), .refuse = {}},
                             {.body_bytes_max = 1000})
          .value();
  std::unique_ptr<net::Transport> transport = make_transport(loop);
  net::RpcClient caller{loop, *transport,
                        net::parse_public_address("http://" + net::to_string(server->address())).value()};
};

TEST_F(SharedRequests, concurrent_reads_share_one) {
  EXPECT_EQ(read_accounts(17), 17);
  EXPECT_THAT(targets, ::testing::UnorderedElementsAre("/v1/batch", "/v1/queries", "/v1/queries"));
}

TEST_F(SharedRequests, an_attempt_stays_with_the_certificate_before_it) {
  const auto tag_of = [](auto kind) { return Bytes{static_cast<std::uint8_t>(protocol::Query(kind).index())}; };
  std::vector<Bytes> queries(16, tag_of(std::in_place_type<protocol::SubmitProof>));
  queries.push_back(tag_of(std::in_place_type<protocol::SubmitAttempt>));
  EXPECT_EQ(ask(queries), 17);
  EXPECT_THAT(batch_sizes, ::testing::UnorderedElementsAre(15, 2));
}

TEST_F(SharedRequests, an_earlier_gateway_is_asked_for_one_only_once) {
  batch_status = 404;
  EXPECT_EQ(read_accounts(3) + read_accounts(3), 6);
  EXPECT_EQ(std::ranges::count(targets, "/v1/batch"), 1);
}

TEST_F(SharedRequests, after_a_busy_status_only_the_next_attempt_is_sent_alone) {
  batch_status = 502;
  EXPECT_EQ(read_accounts(2), 0);
  EXPECT_EQ(read_accounts(2), 2);
  EXPECT_THAT(targets, ::testing::ElementsAre("/v1/batch", "/v1/queries", "/v1/queries"));
}

TEST_F(SharedRequests, a_proxy_that_drops_them_fails_no_query) {
  batch_status = 0;
  EXPECT_EQ(read_accounts(2), 2);
}

}  // namespace
}  // namespace zef::client
