// The autoscaling driver for Kubernetes. Workers are the pods of a StatefulSet, of which it changes only `replicas`,
// through the scale subresource. Every write carries the resourceVersion that was read, so if two controllers retire
// the same worker, one is refused.
//
// The pod's own service account must be allowed to `get` and `update` statefulsets/scale (deploy/helm/zef).
//
// Thread rule: one executor. Tasks end, or are dropped, before the driver.
#pragma once

#include <memory>
#include <string>

#include "base/executor.h"
#include "controller/driver.h"
#include "controller/kubernetes_api.h"

namespace zef::controller {

class KubernetesDriver final : public Driver {
 public:
  [[nodiscard]] static Result<std::unique_ptr<KubernetesDriver>> make(Executor& executor, KubernetesOptions options);

  Task<Result<int>> current() override;
  Task<Result<void>> set(int count) override;
  Task<Result<void>> retire(std::string worker) override;

 private:
  struct Scale {
    int replicas;
    std::string version;  // resourceVersion
  };
  explicit KubernetesDriver(KubernetesApi api) : api_(std::move(api)) {}

  Task<Result<Scale>> read();
  Task<Result<void>> update(std::function<Result<int>(int replicas)> change);  // by compare-and-set
  Task<Result<http::Response>> send(http::Method method, std::string body);
  [[nodiscard]] Error explained(const http::Response& response) const;

  KubernetesApi api_;
};

}  // namespace zef::controller
