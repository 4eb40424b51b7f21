// An object store for drills and benchmarks: the part of S3's protocol that validators use, on a loopback port, in memory. A
// PUT takes 40 ms and every other request 20 ms; each takes effect at its end, even if its sender has died. The store
// counts the requests, so the counts do not rest on what the instances report.
//
// Thread rule: the loop's thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "costs/usage.h"
#include "net/http_server.h"
#include "rest/request.h"
#include "store/memory_store.h"

namespace zef::drills {

class StandInStore {
 public:
  static constexpr std::string_view private_bucket = "private";  // any other one may be read without credentials

  explicit StandInStore(net::Loop& loop) : loop_(loop) {}
  [[nodiscard]] Result<void> listen();

  [[nodiscard]] std::string url(std::string_view bucket) const;
  // NAME=VALUE, for processes that use url().
  [[nodiscard]] static std::vector<std::string> credentials();
  // Without latency, and not counted.
  [[nodiscard]] std::unique_ptr<store::ObjectStore> open_directly(std::string_view bucket) const;
  // For objects too large for memory: GETs fall back on this store, by "bucket/key". It must outlive them.
  void read_also_from(store::ObjectStore& disk) { disk_ = &disk; }
  [[nodiscard]] std::uint64_t bytes() const { return objects_->byte_count(); }

  [[nodiscard]] const costs::Usage& used_privately() const { return private_; }
  [[nodiscard]] const costs::Usage& used_publicly() const { return public_; }
  [[nodiscard]] std::uint64_t requests() const { return requests_; }
  [[nodiscard]] bool idle() const { return scope_.running() == 0; }

  // The longest chain of completed requests of which each arrived after the previous one was answered: an upper bound of
  // the sequential round trips.
  [[nodiscard]] std::size_t chain() const { return chain_; }
  void begin_chain() { chain_ = 0; }
  // One latency for all requests, in place of the usual ones.
  void set_latency(std::optional<Duration> latency) { latency_ = latency; }

 private:
  Task<> serve(rest::Request request, std::unique_ptr<net::HttpAnswer> answer);
  net::Page put(const std::string& key, const rest::Request& request);
  [[nodiscard]] Task<net::Page> get(const std::string& key, const rest::Request& request) const;
  [[nodiscard]] net::Page list(const std::string& bucket, rest::Request request) const;

  net::Loop& loop_;
  std::shared_ptr<store::MemoryState> objects_ = std::make_shared<store::MemoryState>();  // by "bucket/key"
  store::ObjectStore* disk_ = nullptr;
  costs::Usage private_, public_;
  std::uint64_t requests_ = 0;
  std::size_t chain_ = 0;
  std::optional<Duration> latency_;
  std::unique_ptr<net::HttpServer> server_;
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::drills
