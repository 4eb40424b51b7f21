// Requests to the API of the Kubernetes cluster in which this process runs, as its pod's service account. The token is
// read again for each request, because the cluster replaces it every hour.
//
// Thread rule: one executor. Tasks end, or are dropped, before the object.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "base/executor.h"
#include "http/client.h"

namespace zef::controller {

struct KubernetesOptions {
  std::string api;  // "https://10.96.0.1:443"
  std::string name_space;
  std::string stateful_set;
  std::filesystem::path token_file;
  std::filesystem::path ca_file;  // empty: the system's CAs
};

// Reads a pod's API address from the environment, and its service account from `account`. Errors: not_found (this
// process is not in a pod).
[[nodiscard]] Result<KubernetesOptions> in_cluster_options(
    std::string stateful_set, const std::filesystem::path& account = "/var/run/secrets/kubernetes.io/serviceaccount");

class KubernetesApi {
 public:
  [[nodiscard]] static Result<KubernetesApi> make(Executor& executor, KubernetesOptions options);

  [[nodiscard]] const KubernetesOptions& options() const { return options_; }
  // `group` is like "apis/apps/v1"; `resource` is the path within the namespace.
  Task<Result<http::Response>> send(http::Method method, std::string group, std::string resource, std::string body);
  // The error for a failed response. `object` and `permissions` complete the message.
  [[nodiscard]] static Error explained(const http::Response& response, std::string_view object,
                                       std::string_view permissions);

  // One value of a ConfigMap; nothing if there is no such ConfigMap. corrupt: it lacks the key.
  Task<Result<std::optional<std::string>>> read_config_map(std::string name, std::string key);
  // Creates an immutable ConfigMap. refused: one of that name exists with another value.
  Task<Result<void>> create_config_map(std::string name, std::string key, std::string value);

 private:
  KubernetesApi(KubernetesOptions options, std::unique_ptr<http::Client> client)
      : options_(std::move(options)), client_(std::move(client)) {}
  [[nodiscard]] Error config_map_error(const http::Response& response, std::string_view name) const;

  KubernetesOptions options_;
  std::unique_ptr<http::Client> client_;
};

}  // namespace zef::controller
