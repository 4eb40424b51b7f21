#include "localnet/scrape_targets.h"

#include "codec/json.h"
#include "files/files.h"

namespace zef::localnet {

Result<void> write_scrape_targets(const std::filesystem::path& file, const std::vector<ValidatorView>& validators,
                                  std::string& written) {
  codec::Json groups = codec::Json::array();
  for (const ValidatorView& validator : validators) {
    codec::Json targets = codec::Json::array();
    const auto add = [&](const ProcessView& process) {
      if (!process.metrics.empty()) targets.push_back(process.metrics);
    };
    add(validator.balancer);
    add(validator.controller);
    if (validator.gateway) add(*validator.gateway);
    for (const ProcessView& worker : validator.workers) add(worker);
    groups.push_back({{"targets", std::move(targets)}, {"labels", {{"validator", validator.name}}}});
  }
  std::string text = groups.dump(2) + "\n";
  if (text == written) return {};
  ZEF_TRY(files::write_file(file, as_bytes(text)));
  written = std::move(text);
  return {};
}

}  // namespace zef::localnet
