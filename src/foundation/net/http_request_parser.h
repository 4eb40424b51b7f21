// Parses one HTTP request into an HttpRequest, within limits. For this module only.
//
// Beast's own request parser is not used: it applies no limit to trailers and chunk extensions, throws on a field of
// 64 KiB, and merges trailers into the header, where they could replace fields that a proxy has set.
//
// Thread rule: the loop's thread.
#pragma once

#include "base/text.h"
#include "net/asio.h"
#include "net/http_server.h"
// Beast after Asio, which this module compiles once.
#include <boost/beast/http/basic_parser.hpp>

namespace zef::net {

class HttpRequestParser final : public boost::beast::http::basic_parser<true> {
 public:
  static constexpr std::size_t fields_max = 100;

  // `head_bytes_max` covers the target, the header fields, the chunk extensions and the trailers together.
  HttpRequestParser(std::uint32_t head_bytes_max, std::uint64_t body_bytes_max) : head_bytes_max_(head_bytes_max) {
    header_limit(head_bytes_max);
    body_limit(body_bytes_max);
  }

  [[nodiscard]] HttpRequest& request() { return request_; }
  [[nodiscard]] unsigned http_version() const { return version_; }  // 11 for HTTP/1.1
  // What the request occupies so far.
  [[nodiscard]] std::size_t memory() const { return head_bytes_ + fields_ * bytes_per_field + request_.body.size(); }

 private:
  using Text = boost::beast::string_view;
  static constexpr std::size_t bytes_per_field = 128;  // of its node in the map

  void charge(std::size_t bytes, ErrorCode& error) {
    head_bytes_ += bytes;
    if (head_bytes_ > head_bytes_max_ || fields_ > fields_max) error = boost::beast::http::error::header_limit;
  }

  void on_request_impl(boost::beast::http::verb /*verb*/, Text method, Text target, int version,
                       ErrorCode& error) override {
    charge(method.size() + target.size(), error);
    request_.method = method;
    request_.target = target;
    version_ = static_cast<unsigned>(version);
  }
  void on_field_impl(boost::beast::http::field /*field*/, Text name, Text value, ErrorCode& error) override {
    ++fields_;
    charge(name.size() + value.size() + std::string_view(":\r\n").size(), error);
    if (error || in_body_) return;  // trailers are discarded
    const auto [field, is_new] = request_.headers.try_emplace(lower(name), value);
    if (!is_new && Text(field->second) != value) field->second.append("\n").append(value.data(), value.size());
  }
  void on_header_impl(ErrorCode& /*error*/) override { in_body_ = true; }
  void on_chunk_header_impl(std::uint64_t /*size*/, Text extensions, ErrorCode& error) override {
    charge(extensions.size(), error);
  }
  std::size_t on_body_impl(Text body, ErrorCode& /*error*/) override {
    request_.body.append(body.data(), body.size());
    return body.size();
  }
  std::size_t on_chunk_body_impl(std::uint64_t /*remain*/, Text body, ErrorCode& error) override {
    return on_body_impl(body, error);
  }
  void on_response_impl(int /*code*/, Text /*reason*/, int /*version*/, ErrorCode& /*error*/) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>& /*length*/, ErrorCode& /*error*/) override {}
  void on_finish_impl(ErrorCode& /*error*/) override {}

  HttpRequest request_;
  unsigned version_ = 11;
  std::size_t head_bytes_max_;
  std::size_t head_bytes_ = 0;
  std::size_t fields_ = 0;
  bool in_body_ = false;
};

}  // namespace zef::net
