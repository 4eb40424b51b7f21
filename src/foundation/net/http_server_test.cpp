#include "net/http_server.h"

#include <gtest/gtest.h>

#include <atomic>
#include <deque>
#include <stdexcept>
#include <thread>

#include "net/asio.h"
// After it, which says how Asio is compiled here.
#include <boost/asio/write.hpp>

#include "base/testing/temp_directory.h"
#include "net/testing/loop_runner.h"

namespace zef::net {
namespace {

using namespace std::literals;
using testing::turn_until;

// What a server answers to these bytes, until it closes the connection or has said `enough`.
class Exchange {
 public:
  Exchange(Loop& loop, const Address& address, std::string query, std::string enough = {})
      : thread_([this, &loop, address, query = std::move(query), enough = std::move(enough)] {
          asio::io_context io;
          Tcp::socket socket(io);
          socket.connect({asio::ip::make_address(address.host), address.port});
          ErrorCode error;
          asio::write(socket, asio::buffer(query), error);
          std::array<char, 4096> part{};
          while (!error && (enough.empty() || !answer_.ends_with(enough))) {
            const std::size_t size = socket.read_some(asio::buffer(part), error);
            answer_.append(part.data(), size);
          }
          done_ = true;
          loop.post([] {});  // wakes it
        }) {}
  [[nodiscard]] bool done() const { return done_; }
  [[nodiscard]] const std::string& answer() {
    thread_.join();
    return answer_;
  }

 private:
  std::string answer_;
  std::atomic<bool> done_ = false;
  std::thread thread_;
};

class HttpServerTest : public ::testing::Test {
 protected:
  HttpServerTest() {
    auto made = HttpServer::listen(loop_, {"127.0.0.1", 0},
                                   [](std::string_view path) {
                                     return path == "/hello" ? Page{.body = "good day\n"}
                                                             : Page{.status = 404, .body = "nothing here\n"};
                                   },
                                   {.connections_max = 2, .head_bytes_max = 1024, .idle_max = 200ms});
    EXPECT_TRUE(made);
    if (made) server_ = std::move(*made);
  }
  std::string ask(const std::string& query, const std::string& enough = {}) {
    Exchange exchange(loop_, server_->address(), query, enough);
    EXPECT_TRUE(turn_until(loop_, [&] { return exchange.done(); }));
    return exchange.answer();
  }

  Loop loop_;
  std::unique_ptr<HttpServer> server_;
};

TEST_F(HttpServerTest, answers_pages_one_after_the_other_on_one_connection) {
  const std::string answer =
      ask("GET /hello?x=1 HTTP/1.1\r\nHost: a\r\n\r\n"
          "GET /other HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  EXPECT_TRUE(answer.starts_with("HTTP/1.1 200 OK\r\n"));
  EXPECT_NE(answer.find("Content-Length: 9\r\n"), std::string::npos);
  EXPECT_NE(answer.find("good day\nHTTP/1.1 404 Not Found\r\n"), std::string::npos);
  EXPECT_TRUE(answer.ends_with("\r\n\r\nnothing here\n"));
}

TEST_F(HttpServerTest, tells_the_length_of_a_page_without_the_page) {
  const std::string answer = ask("HEAD /hello HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  EXPECT_NE(answer.find("Content-Length: 9\r\n"), std::string::npos);
  EXPECT_TRUE(answer.ends_with("\r\n\r\n"));
}

TEST_F(HttpServerTest, changes_nothing_for_anybody) {
  EXPECT_TRUE(ask("DELETE /hello HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n").starts_with("HTTP/1.1 405 "));
}

TEST_F(HttpServerTest, hangs_up_on_those_who_send_no_end_and_tells_others_what_is_wrong) {
  EXPECT_EQ(ask("GET /hello HTTP/1.1\r\nHost: a\r\n"), "");
  EXPECT_TRUE(ask("GET /hello HTTP/1.1\r\nHost: " + std::string(2000, 'a') + "\r\n\r\n").starts_with("HTTP/1.1 431 "));
  EXPECT_TRUE(ask("GET /hello HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nx").starts_with("HTTP/1.1 413 "));
  EXPECT_TRUE(ask("hello\r\n\r\n").starts_with("HTTP/1.1 400 "));
}

class HttpHandlerTest : public HttpServerTest {
 protected:
  HttpHandlerTest() {
    auto made = HttpServer::serve(
        loop_, {"127.0.0.1", 0},
        {.on_request =
             [this](HttpRequest request, std::unique_ptr<HttpAnswer> answer) {
               if (request.target == "/stream") {
                 stream_ = answer->begin({.content_type = "text/event-stream", .body = "begin;"});
               } else if (request.target == "/throws") {
                 throw std::length_error("of a library");
               } else if (const auto page = pages_.find(request.target); page != pages_.end()) {
                 answer->send(page->second);
               } else {
                 loop_.post([answer = std::shared_ptr(std::move(answer)), request = std::move(request)] {
                   answer->send({.body = request.method + request.header("x-some") + request.body});
                 });
               }
             },
         .refuse = [](unsigned status, std::string_view) { return Page{.status = status, .body = "no"}; }},
        {.body_bytes_max = 8, .unsent_bytes_max = 1000, .idle_max = 200ms});
    EXPECT_TRUE(made);
    if (made) server_ = std::move(*made);
  }
  std::string post_chunks(const std::string& chunks) {
    return ask("POST / HTTP/1.1\r\nHost: a\r\nX-Some: 1\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n" +
               chunks);
  }
  std::unique_ptr<HttpStream> stream_;
  std::map<std::string, Page> pages_;
};

TEST_F(HttpHandlerTest, a_repeated_field_hides_none_of_its_values) {
  const std::string head = "POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nX-Some: 1\r\n";
  EXPECT_TRUE(ask(head + "x-some: 1\r\n\r\n").ends_with("\r\n\r\nPOST1"));
  EXPECT_TRUE(ask(head + "x-some: 2\r\n\r\n").ends_with("\r\n\r\nPOST1\n2"));
}

TEST_F(HttpHandlerTest, trailers_do_not_replace_header_fields) {
  EXPECT_TRUE(post_chunks("1;x=y\r\na\r\n1\r\nb\r\n0\r\nX-Some: 2\r\n\r\n").ends_with("\r\n\r\nPOST1ab"));
}

TEST_F(HttpHandlerTest, refuses_long_trailers_and_chunk_extensions) {
  const std::string some(9'000, 'a');
  const std::string much(70'000, 'a');
  const std::string cases[] = {"0\r\nX: " + much + "\r\n\r\n",
                               "0\r\n" + much + ": x\r\n\r\n",
                               "0\r\nX: " + some + "\r\nY: " + some + "\r\n\r\n",
                               "0\r\nX: " + much,
                               "1;" + much,
                               "1;" + some + "\r\na\r\n1;" + some + "\r\nb\r\n0\r\n\r\n",
                               std::string(70'000, '0')};
  for (const std::string& chunks : cases)
    EXPECT_TRUE(post_chunks(chunks).starts_with("HTTP/1.1 431 ")) << chunks.substr(0, 10);
  EXPECT_TRUE(post_chunks("0\r\n\r\n").starts_with("HTTP/1.1 200 "));
}

TEST_F(HttpHandlerTest, a_page_that_http_cannot_express_becomes_status_500) {
  pages_ = {{"/long", {.body = "", .headers = {{"Link", std::string(70'000, 'a')}}}},
            {"/split", {.body = "", .headers = {{"Link", "a\r\nSet-Cookie: b"}}}},
            {"/body", {.status = 204, .body = "a"}},
            {"/status", {.status = 1000, .body = ""}}};
  for (const auto& [path, page] : pages_)
    EXPECT_TRUE(ask("GET " + path + " HTTP/1.1\r\nConnection: close\r\n\r\n").starts_with("HTTP/1.1 500 ")) << path;
}

TEST_F(HttpHandlerTest, an_exception_in_a_handler_closes_only_its_connection) {
  EXPECT_EQ(ask("GET /throws HTTP/1.1\r\n\r\n"), "");
  EXPECT_TRUE(ask("GET / HTTP/1.1\r\nConnection: close\r\n\r\n").starts_with("HTTP/1.1 200 "));
}

TEST_F(HttpHandlerTest, answers_later_and_asks_for_bodies_that_wait) {
  const std::string answer =
      ask("POST / HTTP/1.1\r\nHost: a\r\nX-Some: 1\r\nContent-Length: 2\r\nConnection: close\r\n"
          "Expect: 100-continue\r\n\r\nab");
  EXPECT_TRUE(answer.starts_with("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\n"));
  EXPECT_TRUE(answer.ends_with("\r\n\r\nPOST1ab"));
}

TEST_F(HttpHandlerTest, a_stream_goes_on_until_it_is_ended) {
  Exchange exchange(loop_, server_->address(), "GET /stream HTTP/1.1\r\nHost: a\r\n\r\n");
  ASSERT_TRUE(turn_until(loop_, [&] { return stream_ != nullptr; }));
  stream_->send("one;");
  testing::turn_while_busy(loop_, 300ms);  // longer than a request may take
  ASSERT_TRUE(stream_->open());
  stream_->send("two");
  stream_.reset();
  ASSERT_TRUE(turn_until(loop_, [&] { return exchange.done(); }));
  EXPECT_TRUE(exchange.answer().ends_with("\r\n\r\nbegin;one;two"));
}

TEST_F(HttpHandlerTest, a_stream_that_nobody_reads_any_more_is_closed) {
  {
    Exchange exchange(loop_, server_->address(), "GET /stream HTTP/1.1\r\nHost: a\r\n\r\n", "begin;");
    ASSERT_TRUE(turn_until(loop_, [&] { return exchange.done(); }));
    static_cast<void>(exchange.answer());
  }
  EXPECT_TRUE(turn_until(loop_, [&] { return !stream_->open(); }));
  stream_->send("nobody");
}

TEST_F(HttpServerTest, the_oldest_connection_makes_room_for_a_new_one) {
  const Address address = server_->address();
  Exchange first(loop_, address, "GET /hello HTTP/1.1\r\nHost: a\r\n\r\n");
  testing::turn_while_busy(loop_);  // it has its answer, and stays
  Exchange second(loop_, address, "");
  Exchange third(loop_, address, "");
  EXPECT_TRUE(turn_until(loop_, [&] { return first.done() && second.done() && third.done(); }));
  EXPECT_TRUE(first.answer().ends_with("good day\n"));
  EXPECT_EQ(second.answer(), "");
  EXPECT_EQ(third.answer(), "");
}

// Clients on the test's own thread, which never block.
class HttpLimitsTest : public ::testing::Test {
 protected:
  void serve(HttpServer::Options options) {
    options.body_bytes_max = 1U << 20;
    const auto on_request = [this](const HttpRequest& request, std::unique_ptr<HttpAnswer> answer) {
      handled_.push_back(request.body.size());
      if (auto once = std::exchange(on_first_request_, nullptr)) once();
      if (request.target == "/slow") return held_.push_back(std::move(answer));
      answer->send({.status = request.target == "/busy" ? 503U : 200U,
                    .body = std::string(request.target == "/long" ? 600'000 : 0, 'a') + "end"});
    };
    const auto refuse = [](unsigned status, std::string_view) { return Page{.status = status, .body = "end"}; };
    server_ = HttpServer::serve(loop_, {"127.0.0.1", 0}, {on_request, refuse}, options).value();
  }
  Tcp::socket& send(std::string_view from, std::string_view bytes) {
    Tcp::socket& socket = sockets_.emplace_back(io_, Tcp::endpoint(asio::ip::make_address(from), 0));
    socket.connect({asio::ip::make_address("127.0.0.1"), server_->address().port});
    socket.non_blocking(true);
    for (ErrorCode error; !bytes.empty() && (!error || error == asio::error::would_block); loop_.turn(1ms))
      bytes.remove_prefix(socket.write_some(asio::buffer(bytes.data(), bytes.size()), error));
    testing::turn_while_busy(loop_, 10ms);
    return socket;
  }
  // Does not run the server's loop.
  void send_unseen(const std::string& request) {
    Tcp::socket& socket = sockets_.emplace_back(io_);
    socket.connect({asio::ip::make_address("127.0.0.1"), server_->address().port});
    asio::write(socket, asio::buffer(request));
  }
  // Up to the end of one response, or of the connection.
  std::string response(Tcp::socket& socket) {
    std::string text;
    for (ErrorCode error;
         (!error || error == asio::error::would_block) && !text.ends_with("end") && !text.ends_with("\n\n");
         loop_.turn(1ms)) {
      std::array<char, 65536> part{};
      text.append(part.data(), socket.read_some(asio::buffer(part), error));
    }
    return text;
  }
  std::string status(std::string_view from, std::string_view request) {
    const std::string text = response(send(from, request));
    return text.empty() ? "closed" : text.substr(9, 3);
  }
  static std::string post(std::size_t announced, std::size_t sent) {
    return "POST / HTTP/1.1\r\nContent-Length: " + std::to_string(announced) + "\r\n\r\n" + std::string(sent, ' ');
  }

  Loop loop_;
  asio::io_context io_;
  std::deque<Tcp::socket> sockets_;
  std::vector<std::unique_ptr<HttpAnswer>> held_;
  std::function<void()> on_first_request_;
  std::vector<std::size_t> handled_;  // the sizes of the bodies
  std::unique_ptr<HttpServer> server_;
};

class HttpsLimitsTest : public HttpLimitsTest {
 protected:
  void serve_tls(std::uint64_t bytes_max) {
    ASSERT_TRUE(make_internal_ca(directory_.path()));
    const TlsFiles files = make_node_certificate(directory_.path(), "node").value();
    client_ = TlsContext::load(files).value();
    HttpServer::Options options{.bodies_bytes_max = bytes_max};
    options.door.tls = TlsKeys::open(loop_, PublicTlsFiles{files.certificate, files.key}).value();
    serve(options);
  }
  struct Client {
    Tcp::socket& socket;
    TlsSession session;
  };
  // Sends what the session has to say, and gives it what has arrived. False: the connection is closed.
  bool exchange(Client& client) {
    Bytes out;
    client.session.take_output(out);
    ErrorCode error;
    for (ByteView rest = out; !rest.empty() && (!error || error == asio::error::would_block); loop_.turn(1ms))
      rest = rest.subspan(client.socket.write_some(asio::buffer(rest.data(), rest.size()), error));
    loop_.turn(1ms);
    Bytes in(65536);
    in.resize(client.socket.read_some(asio::buffer(in), error));
    client.session.feed(in);
    return !error || error == asio::error::would_block;
  }
  Client& connect(std::string_view from) {
    Client& client = *clients_.emplace_back(new Client{send(from, ""), {*client_, TlsSession::Role::client}});
    while (!client.session.handshake().value() && exchange(client)) {
    }
    exchange(client);
    return client;
  }
  std::string ask(Client& client, std::string_view request) {
    EXPECT_TRUE(client.session.write(as_bytes(request)));
    std::string text;
    for (Bytes part(65536); !text.ends_with("end") && exchange(client);)
      while (const std::size_t size = client.session.read(part).value_or(0)) text += as_text(part).substr(0, size);
    return text;
  }
  // How many of the connections from this one on the server has neither answered nor closed.
  std::ptrdiff_t silent_from(std::ptrdiff_t first) {
    return std::count_if(sockets_.begin() + first, sockets_.end(), [](Tcp::socket& socket) {
      std::array<char, 1> byte{};
      ErrorCode error;
      socket.read_some(asio::buffer(byte), error);
      return error == asio::error::would_block;
    });
  }

  zef::testing::TempDirectory directory_;
  std::shared_ptr<TlsContext> client_;
  std::vector<std::unique_ptr<Client>> clients_;
};

TEST_F(HttpsLimitsTest, long_and_pipelined_messages_pass_and_idle_connections_hold_no_buffers) {
  serve_tls(1'000'000);
  for (int i = 0; i < 20; ++i) {
    Client& client = connect("127.0.0.1");
    EXPECT_TRUE(ask(client, post(300'000, 300'000)).starts_with("HTTP/1.1 200"));
    EXPECT_GT(ask(client, "GET /long HTTP/1.1\r\n\r\n").size(), 600'000U);
  }
  EXPECT_EQ(silent_from(0), 20);
  ask(*clients_.front(), post(3000, 3000) + post(7, 7));
  EXPECT_TRUE(turn_until(loop_, [&] { return handled_.back() == 7; }));
}

TEST_F(HttpsLimitsTest, unfinished_handshakes_and_records_count_as_memory) {
  serve_tls(1'000'000);
  Client& ordinary = connect("127.0.0.1");
  // The start of a ClientHello that announces 131,000 bytes.
  for (int i = 0; i < 10; ++i) send("127.0.0.2", "\x16\x03\x01\x00\x04\x01\x01\xff\xb8"sv);
  EXPECT_TRUE(turn_until(loop_, [&] { return silent_from(1) <= 3; }));
  // The header of a record of 16 KiB.
  ErrorCode closed;
  for (int i = 0; i < 70; ++i) asio::write(connect("127.0.0.2").socket, asio::buffer("\x17\x03\x03\x40\x00"sv), closed);
  EXPECT_TRUE(turn_until(loop_, [&] { return silent_from(1) <= 55; }));
  EXPECT_TRUE(ask(ordinary, "GET / HTTP/1.1\r\n\r\n").starts_with("HTTP/1.1 200"));
}

TEST_F(HttpLimitsTest, a_short_request_overtakes_a_backlog_of_long_ones) {
  serve({});
  for (int i = 0; i < 50; ++i) send_unseen(post(20'000, 20'000));
  on_first_request_ = [&] { send_unseen(post(1, 1)); };
  ASSERT_TRUE(turn_until(loop_, [&] { return handled_.size() == 51; }));
  EXPECT_LT(std::ranges::find(handled_, 1U) - handled_.begin(), 10);
}

TEST_F(HttpLimitsTest, a_backlog_is_served_while_other_work_keeps_the_loop_busy) {
  serve({});
  for (int i = 0; i < 50; ++i) send_unseen(post(10'000, 10'000));
  std::size_t other_work = 0;
  std::function<void()> work = [&] {
    ++other_work;
    if (handled_.size() < 50) loop_.post(work);
  };
  on_first_request_ = work;
  ASSERT_TRUE(turn_until(loop_, [&] { return handled_.size() == 50; }));
  EXPECT_LT(other_work, 20'000U);
}

TEST_F(HttpLimitsTest, memory_is_counted_as_it_arrives_and_the_largest_holder_gives_way) {
  serve({.bodies_bytes_max = 1'000'000});
  for (int i = 0; i < 10; ++i) send("127.0.0.2", post(900'000, 0));
  EXPECT_EQ(status("127.0.0.1", post(600'000, 600'000)), "200");
  Tcp::socket& hoarder = send("127.0.0.2", post(900'000, 800'000));
  EXPECT_EQ(status("127.0.0.1", post(300'000, 300'000)), "200");
  EXPECT_EQ(response(hoarder), "");
  EXPECT_EQ(status("127.0.0.1", post(1'000'001, 1'000'001)), "503");
}

TEST_F(HttpLimitsTest, a_connection_may_idle_between_requests_but_not_within_one) {
  serve({.idle_max = 300ms});
  const std::string request = "GET / HTTP/1.1\r\n\r\n";
  Tcp::socket& idle = send("127.0.0.1", request);
  ASSERT_TRUE(response(idle).ends_with("end"));
  EXPECT_EQ(response(send("127.0.0.1", "")), "")
      << "closed after idle_max, which has then passed for the other one too";
  asio::write(idle, asio::buffer(request));
  ASSERT_TRUE(response(idle).ends_with("end"));
  asio::write(idle, asio::buffer(request, 5));
  EXPECT_EQ(response(idle), "");
}

TEST_F(HttpLimitsTest, an_idle_connection_is_closed_in_the_end) {
  EXPECT_GT(HttpServer::Options().keep_alive_max, 600s);
  serve({.idle_max = 1h, .keep_alive_max = 50ms});
  Tcp::socket& idle = send("127.0.0.1", "GET / HTTP/1.1\r\n\r\n");
  ASSERT_TRUE(response(idle).ends_with("end"));
  EXPECT_EQ(response(idle), "");
}

TEST_F(HttpLimitsTest, an_idle_connection_keeps_no_response) {
  serve({.bodies_bytes_max = 1'000'000});
  for (int i = 0; i < 4; ++i) EXPECT_EQ(status("127.0.0.1", "GET /long HTTP/1.1\r\n\r\n"), "200");
  asio::write(sockets_.front(), asio::buffer(std::string("GET / HTTP/1.1\r\n\r\n")));
  EXPECT_TRUE(response(sockets_.front()).ends_with("end"));
}

TEST_F(HttpLimitsTest, one_address_cannot_hold_every_connection) {
  serve({.connections_max = 3});
  for (int i = 0; i < 3; ++i) send("127.0.0.2", "GET /slow HTTP/1.1\r\n\r\n");
  ASSERT_TRUE(turn_until(loop_, [&] { return held_.size() == 3; }));
  EXPECT_EQ(status("127.0.0.2", "GET / HTTP/1.1\r\n\r\n"), "503");
  EXPECT_EQ(status("127.0.0.2", "GET / HTTP/1.1\r\nAccept: text/event-stream\r\n\r\n"), "200");
  EXPECT_EQ(status("127.0.0.1", "GET / HTTP/1.1\r\n\r\n"), "200");
}

TEST_F(HttpLimitsTest, an_event_source_is_told_to_retry_instead_of_503) {
  serve({});
  const std::string text = response(send("127.0.0.1", "GET /busy HTTP/1.1\r\nAccept: text/event-stream\r\n\r\n"));
  EXPECT_TRUE(text.starts_with("HTTP/1.1 200 ") && text.ends_with("retry: 5000\n\n")) << text;
}

TEST_F(HttpLimitsTest, the_overhead_of_chunks_and_the_number_of_fields_are_limited) {
  serve({});
  std::string chunks = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
  for (int i = 0; i < 2300; ++i) chunks += std::string(1000, '0') + "1\r\na\r\n";
  EXPECT_EQ(status("127.0.0.1", chunks + "0\r\n\r\n"), "413");
  std::string fields = "GET / HTTP/1.1\r\n";
  for (int i = 0; i < 100; ++i) fields += "a" + std::to_string(i) + ": b\r\n";
  EXPECT_EQ(status("127.0.0.1", fields + "\r\n"), "200");
  EXPECT_EQ(status("127.0.0.1", fields + "c: d\r\n\r\n"), "431");
}

TEST_F(HttpServerTest, a_busy_port_is_told) {
  const auto again = HttpServer::listen(loop_, server_->address(), {}, {});
  ASSERT_FALSE(again);
  EXPECT_EQ(again.error().kind, ErrorKind::io);
  EXPECT_NE(again.error().message.find("is in use"), std::string::npos);
}

}  // namespace
}  // namespace zef::net
