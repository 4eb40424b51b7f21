// A client's transport with a round trip added to each query. Connecting is not delayed. Thread rule: the executor's thread.
#pragma once

#include "net/transport.h"

namespace zef::drills {

[[nodiscard]] std::unique_ptr<net::Transport> make_distant(Executor& executor, std::unique_ptr<net::Transport> near,
                                                           Duration round_trip);

}  // namespace zef::drills
