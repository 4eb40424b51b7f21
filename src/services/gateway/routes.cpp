#include "gateway/routes.h"

#include <fmt/compile.h>

#include <algorithm>
#include <array>

#include "balancer/route.h"
#include "base/result.h"
#include "base/text.h"
#include "codec/json_text.h"
#include "protocol/checked_key.h"

namespace zef::gateway {

using namespace protocol;
using codec::Json;
using rest::bad_request;
using rest::Parameter;
using rest::schema_of;

namespace {

constexpr std::string_view bcs_type = "application/octet-stream";
constexpr std::string_view json_type = "application/json";
constexpr std::uint32_t page_length = 100;

// ---- requests

// The media type without its parameters, in lower case; and whether these name another charset than UTF-8.
struct MediaType {
  std::string name;
  bool other_charset = false;
};
MediaType media_type(std::string_view header) {
  std::string text = lower(header);
  std::erase_if(text, [](char c) { return c == ' ' || c == '\t' || c == '"'; });
  const std::size_t end = std::min(text.find(';'), text.size());
  const std::size_t charset = text.find("charset=", end);
  const bool other = charset != std::string::npos && !text.substr(charset).starts_with("charset=utf-8");
  return {text.substr(0, end), other};
}

template <class T>
std::expected<T, Problem> body_as(const rest::Request& asked) {
  const MediaType type = media_type(asked.header("content-type"));
  // A browser sends a body without a content type in a simple request, which needs no CORS preflight.
  if (type.name == bcs_type || (asked.header("content-type").empty() && asked.header("accept").contains(bcs_type))) {
    auto value = codec::decode<T>(as_bytes(asked.body));
    if (value) return std::move(*value);
    return bad_request(
        fmt::format("the body is not BCS({}): {}", codec::type_name<T>, codec::to_string(value.error())));
  }
  if ((type.name != json_type && !type.name.ends_with("+json")) || type.other_charset) {
    return rest::problem(415, "UnsupportedMediaType",
                         fmt::format("the body's content type is '{}': send {} in UTF-8, or {}",
                                     asked.header("content-type"), json_type, bcs_type));
  }
  ZEF_TRY(rest::check_json_size(asked.body));
  auto value = codec::from_json<T>(asked.body);
  if (value) return std::move(*value);
  return bad_request("the body: " + value.error());
}

template <class Whole, class Part>
Understood submit(const rest::Request& asked) {
  ZEF_TRY_ASSIGN(auto& part, body_as<Part>(asked));
  return Query(Whole{std::move(part)});
}

Understood ask_account(const rest::Request& asked) {
  ZEF_TRY_ASSIGN(auto& account, account_in(asked));
  QueryAccount query{std::move(account), {}};
  if (const auto nonce = asked.parameters.find("nonce"); nonce != asked.parameters.end()) {
    const auto parsed = decltype(query.nonce)::parse_hex(nonce->second);
    if (!parsed) return bad_request("nonce: give 32 hexadecimal digits");
    query.nonce = *parsed;
  }
  return Query(std::move(query));
}

template <class Page>
Understood ask_page(const rest::Request& asked) {
  ZEF_TRY_ASSIGN(auto& account, account_in(asked));
  ZEF_TRY_ASSIGN(const auto& from, rest::number_in(asked, "from", 0, SequenceNumber::max));
  ZEF_TRY_ASSIGN(const auto& limit,
                 rest::number_in(asked, "limit", page_length, std::numeric_limits<std::uint32_t>::max()));
  return Query(Page{std::move(account), decltype(Page::from)(from), static_cast<std::uint32_t>(limit)});
}

Understood ask_instance(const rest::Request& asked) {
  ZEF_TRY_ASSIGN(auto& instance, account_in(asked));
  return Query(QueryInstance{std::move(instance)});
}

// "12:3/0/17": the magnitude and the account.
std::optional<OwnedAccount> parse_owned_cursor(std::string_view text) {
  const std::size_t colon = text.find(':');
  const auto magnitude = parse_integer<std::uint8_t>(text.substr(0, colon));
  auto account = colon == std::string_view::npos ? std::nullopt : Uid::parse(text.substr(colon + 1));
  if (!magnitude || !account) return std::nullopt;
  return OwnedAccount{std::move(*account), *magnitude};
}

Understood ask_owned(const rest::Request& asked) {
  const auto owner = read_key(asked.argument);
  // The text is not echoed: a user may have pasted a secret by mistake.
  if (!owner) return bad_request(fmt::format("the key in the path is not a public key: {}", describe(owner.error())));
  OwnerCursor cursor{owner->key, std::nullopt};
  if (const auto after = asked.parameters.find("after"); after != asked.parameters.end()) {
    cursor.after = parse_owned_cursor(after->second);
    if (!cursor.after)
      return bad_request("after: give the magnitude and the account of the previous page's last entry, like 12:3/0/17");
  }
  return Query(QueryOwned{{std::move(cursor)}});
}

template <class T>
Understood ask(const rest::Request& /*asked*/) {
  return Query(T());
}

Parameter account_parameter() {
  return {"account",
          "The account's UID, for example 3/0/17, or its checked address; '/' need not be escaped",
          {{"type", "string"}, {"pattern", "^[0-9]+(/[0-9]+){0,31}(-[0-9A-Za-z]{4})?$"}},
          "path"};
}

rest::ApiOperation get(std::string_view path, std::string_view summary, rest::SchemaOf response,
                       std::vector<Parameter> parameters = {}) {
  if (path.contains("{account}")) parameters.insert(parameters.begin(), account_parameter());
  return {.method = "GET",
          .path = path,
          .summary = summary,
          .parameters = std::move(parameters),
          .response = response,
          .bcs = true};
}

rest::ApiOperation post(std::string_view path, std::string_view summary, rest::SchemaOf body, rest::SchemaOf response) {
  rest::ApiOperation endpoint = get(path, summary, std::move(response));
  endpoint.method = "POST";
  endpoint.body = std::move(body);
  return endpoint;
}

template <class First, class Second>
Json schema_of_either(codec::Schemas& schemas) {
  return Json{{"oneOf", Json::array({schemas.of<First>(), schemas.of<Second>()})}};
}

std::vector<Parameter> page_parameters(std::string_view from) {
  return {{"from", from, {{"type", "integer"}, {"minimum", 0}, {"default", 0}}},
          {"limit",
           "Maximum number of entries; the validator may return fewer",
           {{"type", "integer"}, {"minimum", 0}, {"default", page_length}}}};
}

// ---- responses

// The ETag of an account's state. `next` determines `head`, and the nonce is ignored.
std::string tag_of(const AccountState& state) {
  const auto prefix = [](const auto& value) { return value ? to_hex(value->view().first(7)) : ""; };
  return fmt::format(FMT_COMPILE("W/\"{}-{}-{}-{:d}-{}-{}\""), state.next.value(), state.received, state.balance,
                     state.closed, prefix(state.owner), prefix(state.pending));
}

struct StatusOf {
  unsigned operator()(const Malformed&) const { return 400; }
  unsigned operator()(const InactiveAccount&) const { return 404; }
  unsigned operator()(const NotFound&) const { return 404; }
  unsigned operator()(const AccountClosed&) const { return 410; }
  unsigned operator()(const InvalidOwner&) const { return 403; }
  unsigned operator()(const InvalidSignature&) const { return 403; }
  unsigned operator()(const InvalidOperation&) const { return 422; }
  unsigned operator()(const InvalidCertificate&) const { return 422; }
  unsigned operator()(const NotSupportedYet&) const { return 501; }
  unsigned operator()(const Overloaded&) const { return 503; }
  unsigned operator()(const Unavailable&) const { return 503; }
  unsigned operator()(const Moved&) const { return 503; }
  unsigned operator()(const auto&) const { return 409; }  // it does not fit the state of the account or instance
};

bool is_transient_refusal(const Bytes& response) {
  if (!balancer::is_refusal(response)) return false;
  const auto answer = codec::decode<Answer>(response);
  return answer && std::visit(StatusOf(), std::get<Refused>(*answer).why) == 503;
}

template <class T>
net::Page encoded_page(const T& value, Form form) {
  if (form == Form::bcs)
    return {.content_type = std::string(bcs_type), .body = std::string(as_text(codec::encode(value)))};
  net::Page page{.content_type = std::string(json_type), .body = {}};
  codec::write_json(page.body, value);
  page.body += '\n';
  return page;
}

// Where the next page of a list is.
std::optional<std::string> next_page(const RoutedQuery& query, const Answer& answer) {
  const auto link = [&](std::uint64_t from, std::uint32_t limit) {
    return fmt::format("<{}?from={}&limit={}>; rel=\"next\"", query.path, from, limit);
  };
  const auto* executed = std::get_if<ExecutedPage>(&answer);
  const auto* asked_executed = std::get_if<QueryExecuted>(&query.query);
  if (executed != nullptr && asked_executed != nullptr && executed->more_from)
    return link(executed->more_from->value(), asked_executed->limit);
  const auto* received = std::get_if<ReceivedPage>(&answer);
  const auto* asked_received = std::get_if<QueryReceived>(&query.query);
  if (received != nullptr && asked_received != nullptr && received->next < received->total)
    return link(received->next, asked_received->limit);
  // The other route that returns OwnedPages takes its cursors in the body.
  if (const auto* owned = std::get_if<OwnedPages>(&answer); owned != nullptr && !query.route->any_answer)
    if (const OwnedPage& page = owned->pages.front(); page.more && !page.accounts.empty())
      return fmt::format("<{}?after={}:{}>; rel=\"next\"", query.path, page.accounts.back().magnitude,
                         page.accounts.back().account.text());
  return std::nullopt;
}

}  // namespace

std::span<const ApiRoute> routes() {
  static const std::array table{
      ApiRoute{get("/v1/network", "The network that this validator belongs to", schema_of<NetworkInfo>),
               ask<QueryNetwork>},
      ApiRoute{get("/v1/totals", "Totals over all accounts at this validator", schema_of<Totals>), ask<QueryTotals>},
      ApiRoute{
          get("/v1/accounts/{account}",
              "An account's state, signed by this validator. Query several validators and trust what a quorum reports",
              schema_of<SignedAccountState>,
              {{"nonce",
                "Echoed in the signed response, which proves that the response is fresh",
                {{"type", "string"}, {"pattern", "^[0-9a-f]{32}$"}}}}),
          ask_account},
      ApiRoute{
          get("/v1/accounts/{account}/history", "The operations that the account has executed, with their certificates",
              schema_of<ExecutedPage>, page_parameters("Sequence number of the first operation to return")),
          ask_page<QueryExecuted>},
      ApiRoute{get("/v1/accounts/{account}/credits",
                   "The credits that the account has received, in the order in which this validator applied them",
                   schema_of<ReceivedPage>, page_parameters("Index of the first credit to return")),
               ask_page<QueryReceived>},
      ApiRoute{get("/v1/owners/{key}/accounts",
                   "The open accounts that a public key owns, the richest first. An unsigned hint: verify each account",
                   schema_of<OwnedPages>,
                   {{"key",
                     "The owner's Ed25519 public key, with or without check characters",
                     {{"type", "string"}, {"pattern", "^[0-9a-f]{64}(-[0-9a-z]{4})?$"}},
                     "path"},
                    {"after",
                     "The magnitude and the account of the previous page's last entry, for example 12:3/0/17",
                     {{"type", "string"}, {"pattern", "^[0-9]{1,3}:[0-9]+(/[0-9]+){0,31}$"}}}}),
               ask_owned},
      ApiRoute{get("/v1/instances/{account}", "The state of a swap or settlement", schema_of<InstanceState>),
               ask_instance},
      ApiRoute{post("/v1/attempts",
                    "Submits an attempt that the account's owner signed or its group approved, and returns this "
                    "validator's Prepare vote",
                    schema_of<SubmitAttempt>, schema_of<SignedRoundVote>),
               submit<SubmitAttempt, SubmitAttempt>},
      ApiRoute{post("/v1/releases",
                    "Submits an attempt with its secret and its certificate. Returns this validator's final vote, or "
                    "its Accept vote for a Prepare certificate after round 0",
                    schema_of<Release>, schema_of_either<Voted, SignedRoundVote>),
               submit<SubmitRelease, Release>},
      ApiRoute{post("/v1/orders",
                    "Submits a fast order, and returns this validator's final vote. Two fast orders for one sequence "
                    "number can block the account permanently",
                    schema_of<RequestOrder>, schema_of<Voted>),
               submit<SubmitOrder, RequestOrder>},
      ApiRoute{post("/v1/proofs", "Submits a certified request for execution, and returns the account's state",
                    schema_of<Proof>, schema_of<SignedAccountState>),
               submit<SubmitProof, Proof>},
      ApiRoute{post("/v1/pending",
                    "This validator's lock, or else the fast order that it voted for or is bound to, for the account's "
                    "owner or a member of its group",
                    schema_of<AskPending>, schema_of_either<PendingLock, PendingOrder>),
               submit<AskPending, AskPending>},
      ApiRoute{post("/v1/queries", "Sends any query of the protocol, including those for instances", schema_of<Query>,
                    schema_of<Answer>),
               body_as<Query>, true}};
  return table;
}

rest::ApiOperation events_endpoint() {
  std::vector<Parameter> parameters = rest::cursor_parameters();
  parameters.insert(parameters.begin(), account_parameter());
  return {.method = "GET",
          .path = "/v1/accounts/{account}/events",
          .summary = "Server-sent events: each `credit` of the account once, and its `state` whenever it changes",
          .parameters = std::move(parameters),
          .event = schema_of_either<ReceivedCredit, SignedAccountState>};
}

rest::ApiOperation batch_endpoint() {
  return post("/v1/batch",
              "Sends up to 16 short queries of a payment, each in BCS. An empty response means: send that query alone",
              schema_of<EncodedBatch>, schema_of<EncodedBatch>);
}

rest::ApiOperation directory_endpoint() {
  return get(
      "/v1/directory",
      "The decisions on all epochs, and each validator's signed address and gateway. Verify them with the genesis",
      schema_of<CommitteeDirectory>);
}

rest::ApiOperation genesis_endpoint() {
  return {.method = "GET",
          .path = "/v1/genesis",
          .summary = "The genesis in BCS. Its SHA-256 is the network's ID",
          .media = bcs_type};
}

Form form_wanted(const rest::Request& request) {
  return request.header("accept").contains(bcs_type) ? Form::bcs : Form::json;
}

std::expected<EncodedBatch, Problem> batch_in(const rest::Request& request) {
  constexpr std::size_t batch_bytes_max = 256U << 10;
  if (request.body.size() <= batch_bytes_max) return body_as<EncodedBatch>(request);
  return rest::problem(413, "TooLong", "a batch request is for short queries: send long ones to /v1/queries");
}

// A platform retries a request with status 503 at another process, so a batch of such refusals has it too.
net::Page page_of(const EncodedBatch& responses, Form form) {
  net::Page page = encoded_page(responses, form);
  if (std::ranges::all_of(responses.items, is_transient_refusal)) {
    page.status = 503;
    page.headers.emplace_back("Retry-After", "1");
  }
  return page;
}

net::Page page_of(const CommitteeDirectory& directory, Form form) { return encoded_page(directory, form); }

std::expected<Uid, Problem> account_in(const rest::Request& request) {
  if (auto account = Uid::parse(request.argument)) return std::move(*account);
  return bad_request(fmt::format("'{}' is not an account: accounts are written like 3 or 3/0/17", request.argument));
}

std::expected<RoutedQuery, Problem> understand(const ApiRoute& route, const rest::Request& request) {
  ZEF_TRY_ASSIGN(auto& understood, route.understand(request));
  return RoutedQuery{.query = std::move(understood),
                     .route = &route,
                     .path = request.target.substr(0, request.target.find('?')),
                     .form = form_wanted(request),
                     .known_tag = request.header("if-none-match")};
}

Problem problem_of(const Refusal& refusal) {
  Problem problem{.status = std::visit(StatusOf(), refusal), .kind = {}, .detail = describe(refusal)};
  problem.refusal = codec::to_json(refusal);
  problem.kind = problem.refusal.begin().key();
  const auto* overloaded = std::get_if<Overloaded>(&refusal);
  if (overloaded != nullptr) problem.retry_after = std::max(1U, (overloaded->retry_after_ms + 999) / 1000);
  if (problem.status == 503 && overloaded == nullptr) problem.retry_after = 1;
  return problem;
}

net::Page page_of(const RoutedQuery& query, ByteView bytes) {
  // A payment's responses need no header of their own, so a binary one passes through.
  if (query.form == Form::bcs && query.route->any_answer && std::holds_alternative<QueryNetwork>(query.query) &&
      !bytes.empty() && !balancer::is_refusal(bytes))
    return {.content_type = std::string(bcs_type), .body = std::string(as_text(bytes))};
  const auto answer = codec::decode<Answer>(bytes);
  if (!answer)
    return rest::page_of(
        Problem{.status = 502, .kind = "UnknownAnswer", .detail = "the validator returned an unknown response"});
  if (const auto* refused = std::get_if<Refused>(&*answer)) {
    net::Page page = rest::page_of(problem_of(refused->why));
    if (query.form == Form::json) return page;
    page.content_type = bcs_type;
    page.body = std::string(as_text(bytes));
    return page;
  }

  net::Page page{.content_type = std::string(query.form == Form::bcs ? bcs_type : json_type), .body = {}};
  if (const auto next = next_page(query, *answer)) page.headers.emplace_back("Link", *next);
  if (const auto* state = std::get_if<SignedAccountState>(&*answer)) {
    page.headers.reserve(3);  // with those for other origins
    const std::string& tag = page.headers.emplace_back("ETag", tag_of(state->state)).second;
    if (std::holds_alternative<QueryAccount>(query.query) && query.known_tag.contains(tag)) {
      page.status = 304;
      return page;
    }
  }
  if (query.form == Form::bcs) {
    page.body = std::string(as_text(bytes));
    return page;
  }
  if (query.route->any_answer)
    codec::write_json(page.body, *answer);
  else
    std::visit([&page](const auto& it) { codec::write_json(page.body, it); }, *answer);
  page.body += '\n';
  return page;
}

}  // namespace zef::gateway
