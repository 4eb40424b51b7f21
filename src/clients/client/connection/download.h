// Reads a gateway's genesis or committee directory. Thread rule: the executor's thread.
#pragma once

#include "base/task.h"
#include "client/connection/transport.h"

namespace zef::client {

// GET of at most protocol::download_bytes_max bytes of BCS. `path` starts with a slash. Errors: unavailable (it may work
// later), invalid_input (the URL leads to no gateway that serves this), refused (the certificate or the size).
[[nodiscard]] Task<Result<Bytes>> download(Executor& executor, std::string gateway, std::string path,
                                           AllowedHosts hosts);

}  // namespace zef::client
