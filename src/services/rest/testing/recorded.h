// Gives a router requests without a socket, and records what it answers.
#pragma once

#include <memory>
#include <string>

#include "rest/router.h"

namespace zef::rest::testing {

struct Recorded {
  std::optional<net::Page> page;  // once it is answered; the body of a stream grows
  bool streaming = false;

  [[nodiscard]] unsigned status() const { return page ? page->status : 0; }
  [[nodiscard]] codec::Json json() const { return codec::parse_json(page.value().body).value(); }
  [[nodiscard]] std::string header(std::string_view name) const {
    for (const auto& [key, value] : page.value().headers)
      if (key == name) return value;
    return {};
  }
};

class RecordingAnswer final : public net::HttpAnswer {
 public:
  explicit RecordingAnswer(std::shared_ptr<Recorded> recorded) : recorded_(std::move(recorded)) {}
  void send(net::Page page) override { recorded_->page = std::move(page); }
  std::unique_ptr<net::HttpStream> begin(net::Page page) override {
    send(std::move(page));
    return std::make_unique<Stream>(recorded_);
  }

 private:
  class Stream final : public net::HttpStream {
   public:
    explicit Stream(std::shared_ptr<Recorded> recorded) : recorded_(std::move(recorded)) {
      recorded_->streaming = true;
    }
    Stream(const Stream&) = delete;
    Stream& operator=(const Stream&) = delete;
    ~Stream() override { recorded_->streaming = false; }
    void send(std::string_view text) override { recorded_->page.value().body += text; }
    [[nodiscard]] bool open() const override { return recorded_->streaming; }

   private:
    std::shared_ptr<Recorded> recorded_;
  };

  std::shared_ptr<Recorded> recorded_;
};

[[nodiscard]] inline net::HttpRequest get(std::string target) {
  return {.method = "GET", .target = std::move(target), .headers = {}, .body = {}};
}

[[nodiscard]] inline net::HttpRequest post(std::string target, std::string body,
                                           std::string type = "application/json; charset=UTF-8") {
  return {.method = "POST",
          .target = std::move(target),
          .headers = {{"content-type", std::move(type)}},
          .body = std::move(body)};
}

inline std::shared_ptr<Recorded> dispatch(Router& router, net::HttpRequest request) {
  auto recorded = std::make_shared<Recorded>();
  router.dispatch(std::move(request), std::make_unique<RecordingAnswer>(recorded));
  return recorded;
}

}  // namespace zef::rest::testing
