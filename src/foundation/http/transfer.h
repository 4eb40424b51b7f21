// One request on its way through libcurl. Internal to this module.
//
// Thread rule: made on any thread, then used by the client's transfer thread alone.
#pragma once

#include <curl/curl.h>

#include <array>
#include <cstddef>
#include <functional>
#include <memory>

#include "http/client.h"

namespace zef::http {

struct EasyDeleter {
  void operator()(CURL* easy) const { curl_easy_cleanup(easy); }
};
using Easy = std::unique_ptr<CURL, EasyDeleter>;

class CurlTransfer {
 public:
  using Done = std::move_only_function<void(TransferResult)>;

  // `deadline`: of all of it, the wait for its turn included; bodies that move put it off.
  CurlTransfer(Request request, MonotonicTime deadline, Done done)
      : request_(std::move(request)), deadline_(deadline), done_(std::move(done)) {}
  CurlTransfer(const CurlTransfer&) = delete;
  CurlTransfer& operator=(const CurlTransfer&) = delete;
  ~CurlTransfer() = default;

  // Sets everything up on a fresh or reset handle, which the transfer owns until take_easy(). False: no memory.
  [[nodiscard]] bool prepare(Easy easy, const ClientOptions& options, bool may_use_proxy);
  [[nodiscard]] CURL* easy() const { return easy_.get(); }
  [[nodiscard]] Easy take_easy() { return std::move(easy_); }
  [[nodiscard]] MonotonicTime deadline() const { return deadline_; }
  // Translates libcurl's result, and passes it to the callback.
  void finish(CURLcode code);
  void fail(TransferErrorKind kind, std::string_view message);

 private:
  struct ListDeleter {
    void operator()(curl_slist* list) const { curl_slist_free_all(list); }
  };

  bool set_headers();
  void set_method();
  void set_limits(const ClientOptions& options);
  [[nodiscard]] TransferError failure_of(CURLcode code) const;

  void moved(std::size_t bytes);
  [[nodiscard]] int status() const;
  [[nodiscard]] Window part_to_keep() const;
  // False ends the transfer.
  bool receive(ByteView bytes);

  static std::size_t on_body(char* data, std::size_t size, std::size_t count, void* self);
  static std::size_t on_header(char* data, std::size_t size, std::size_t count, void* self);
  static std::size_t on_read(char* out, std::size_t size, std::size_t count, void* self);
  static curl_socket_t open_public_socket(void* self, curlsocktype, curl_sockaddr* address);
  static int on_connected(void* self, char*, char*, int, int);

  Request request_;
  MonotonicTime deadline_;
  Done done_;
  Easy easy_;
  std::unique_ptr<curl_slist, ListDeleter> headers_;
  std::array<char, CURL_ERROR_SIZE> error_{};
  Response response_;
  std::size_t body_max_ = 0;
  std::size_t body_sent_ = 0;
  std::uint64_t body_received_ = 0;
  std::size_t header_bytes_ = 0;  // received
  bool is_external_ = false;
  bool may_be_sent_ = false;
  bool is_private_ = false;  // ClientOptions::public_only has refused an address
  bool too_large_ = false;
  bool window_full_ = false;
};

}  // namespace zef::http
