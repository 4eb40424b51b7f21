// One `zef validator` process for validator 0 of a local network, as a child of this one.
//
// Thread rule: the loop's thread. The loop and the HTTP client outlive it; destroying it kills the process.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "http/client.h"
#include "localnet/child_process.h"
#include "localnet/network_directory.h"
#include "net/loop.h"

namespace zef::demo {

class SingleProcess {
 public:
  // `flags` are added to those for the key, the genesis and the HTTP port. `environment`: NAME=VALUE. Errors: io.
  [[nodiscard]] static Result<std::unique_ptr<SingleProcess>> start(net::Loop& loop, http::Client& http,
                                                                    const localnet::NetworkDirectory& directory,
                                                                    std::vector<std::string> flags,
                                                                    const std::vector<std::string>& environment = {});
  SingleProcess(net::Loop& loop, http::Client& http, localnet::ChildProcess child, std::string url)
      : loop_(loop), http_(http), child_(std::move(child)), url_(std::move(url)) {}

  [[nodiscard]] const std::string& url() const { return url_; }  // of its HTTP port, which may not be open yet
  // SIGTERM. Errors: unavailable (it did not exit with status 0 within a minute).
  [[nodiscard]] Task<Result<void>> stop();

  // As in GET /v1/status; "" if it does not respond.
  [[nodiscard]] Task<std::string> state();
  // Errors: unavailable (not within a minute).
  [[nodiscard]] Task<Result<void>> wait_for_state(std::string wanted);
  // What a platform and a monitoring system ask all the time. Whether each request succeeded.
  [[nodiscard]] Task<bool> check_health();
  // The sums of the samples in /metrics, by "NAME" and by "NAME LABEL_VALUE". Errors: unavailable.
  [[nodiscard]] Task<Result<std::map<std::string, double>>> metrics();
  [[nodiscard]] localnet::ChildProcess& child() { return child_; }

 private:
  Task<std::optional<std::string>> fetch(std::string url);

  net::Loop& loop_;
  http::Client& http_;
  localnet::ChildProcess child_;
  std::string url_;
  std::string metrics_url_;
};

}  // namespace zef::demo
