#include "drills/stand_in_store.h"

#include <fmt/core.h>

#include <algorithm>

#include "store/prefixed_store.h"
#include "terminal/command.h"

namespace zef::drills {
namespace {

net::Page s3_refusal(unsigned status, std::string_view code) {
  return {.status = status, .body = fmt::format("<Error><Code>{}</Code></Error>", code)};
}

net::Page with_etag(const store::Tag& tag, net::Page response = {}) {
  response.headers.emplace_back("ETag", '"' + tag.text + '"');
  return response;
}

}  // namespace

Result<void> StandInStore::listen() {
  const auto on_request = [this](net::HttpRequest request, std::unique_ptr<net::HttpAnswer> answer) {
    auto decoded = rest::decode_target(std::move(request));
    if (!decoded) return answer->send(s3_refusal(400, "InvalidURI"));
    scope_.spawn(serve(std::move(*decoded), std::move(answer)));
  };
  ZEF_TRY_SET(server_, net::HttpServer::serve(
                           loop_, {"127.0.0.1", 0}, {on_request, s3_refusal},
                           {.connections_max = 1024, .body_bytes_max = 64U << 20, .bodies_bytes_max = 1U << 30}));
  return {};
}

std::string StandInStore::url(std::string_view bucket) const {
  return fmt::format("s3://{}?endpoint=http://{}", bucket, net::to_string(server_->address()));
}

std::vector<std::string> StandInStore::credentials() {
  return {"AWS_ACCESS_KEY_ID=drill", "AWS_SECRET_ACCESS_KEY=drill", "AWS_SESSION_TOKEN=", "AWS_PROFILE="};
}

std::unique_ptr<store::ObjectStore> StandInStore::open_directly(std::string_view bucket) const {
  return std::make_unique<store::PrefixedStore>(store::make_memory_store(loop_, objects_), fmt::format("{}/", bucket));
}

Task<> StandInStore::serve(rest::Request request, std::unique_ptr<net::HttpAnswer> answer) {
  const std::string key = request.path.substr(1);
  const std::string bucket = key.substr(0, key.find('/') + 1);
  const bool is_private = bucket == fmt::format("{}/", private_bucket);
  const bool puts = request.method == "PUT", deletes = request.method == "DELETE";
  const bool lists = request.parameters.contains("list-type");
  costs::Usage& used = is_private ? private_ : public_;
  ++requests_;
  ++(puts ? used.puts : deletes ? used.deletes : lists ? used.lists : used.gets);
  used.bytes_written += request.body.size();
  const std::size_t link = chain_ + 1;
  co_await sleep_for(loop_, latency_.value_or(std::chrono::milliseconds(puts ? 40 : 20)));
  chain_ = std::max(chain_, link);

  net::Page response;
  if (is_private && request.header("authorization").empty())
    response = s3_refusal(403, "AccessDenied");
  else if (puts)
    response = put(key, request);
  else if (deletes)
    response = objects_->del(key) ? net::Page{.status = 204} : s3_refusal(400, "InvalidArgument");
  else if (lists)
    response = list(bucket, std::move(request));
  else if (key == bucket)
    response.body = "<VersioningConfiguration/>";
  else
    response = co_await get(key, request);
  used.bytes_read += response.body.size();
  answer->send(std::move(response));
}

net::Page StandInStore::put(const std::string& key, const rest::Request& request) {
  const store::Content bytes = store::content(to_bytes(request.body));
  if (std::string tag = request.header("if-match"); !tag.empty()) {
    std::erase(tag, '"');
    const auto outcome = objects_->put_if_match(key, bytes, {tag});
    const auto* updated = outcome ? std::get_if<store::Updated>(&*outcome) : nullptr;
    return updated != nullptr ? with_etag(updated->tag) : s3_refusal(412, "PreconditionFailed");
  }
  const auto outcome = objects_->put_if_absent(key, bytes);
  const auto* created = outcome ? std::get_if<store::Created>(&*outcome) : nullptr;
  return created != nullptr ? with_etag(created->tag) : s3_refusal(412, "PreconditionFailed");
}

Task<net::Page> StandInStore::get(const std::string& key, const rest::Request& request) const {
  std::optional<store::Range> range;
  if (const std::string header = request.header("range"); header.starts_with("bytes=")) {
    const auto ends = terminal::split_value(header.substr(header.find('=') + 1), '-');
    const auto first = parse_integer<std::uint64_t>(ends.front());
    const auto last = parse_integer<std::uint64_t>(ends.back());
    if (first && last && *first <= *last) range = {*first, *last - *first + 1};
  }
  auto found = objects_->get(key, range);
  if (disk_ != nullptr && found && !*found) {
    found = co_await disk_->get(key, range);
    if (found && *found) (*found)->tag = {"disk"};
  }
  if (!found || !*found) co_return s3_refusal(404, "NoSuchKey");
  co_return with_etag((*found)->tag, {.status = range ? 206U : 200U, .body = std::string(as_text((*found)->bytes))});
}

// Keys need no escaping in XML (store/object_store.h).
net::Page StandInStore::list(const std::string& bucket, rest::Request request) const {
  auto& asked = request.parameters;
  const std::string after = asked[asked.contains("continuation-token") ? "continuation-token" : "start-after"];
  const std::size_t limit = std::clamp(parse_integer<unsigned>(asked["max-keys"]).value_or(1000), 1U, 1000U);
  const auto keys = objects_->list(bucket + asked["prefix"], after.empty() ? "" : bucket + after, limit + 1);
  if (!keys) return s3_refusal(400, "InvalidArgument");
  std::string body = "<ListBucketResult>";
  for (std::size_t i = 0; i < std::min(limit, keys->size()); ++i)
    body += fmt::format("<Contents><Key>{}</Key></Contents>", (*keys)[i].substr(bucket.size()));
  if (keys->size() > limit)
    body += fmt::format("<IsTruncated>true</IsTruncated><NextContinuationToken>{}</NextContinuationToken>",
                        (*keys)[limit - 1].substr(bucket.size()));
  return {.body = body + "</ListBucketResult>"};
}

}  // namespace zef::drills
