// How clients reach validators: "host:port", "tls://host:port", and "https://host[:port][/path]" or "http://...", where
// queries are POST requests below that URL. SSL_CERT_FILE names the CA certificates to trust in place of the
// system's.
//
// Connections ride out a balancer that drains or restarts: when one breaks, the transport connects again and resends
// the unanswered queries, all of which are idempotent (rules R5, C1). It tries for up to `resume_time_max` if the
// validator has responded on the connection, and otherwise once.
//
// Thread rule: the executor's thread. The executor outlives the transport and its connections.
#pragma once

#include <memory>

#include "net/loop.h"
#include "net/transport.h"

namespace zef::client {

inline constexpr Duration resume_time_max = std::chrono::seconds(3);

// Addresses from a public network's committee directory must not lead a client to its own machine or organisation.
enum class AllowedHosts : std::uint8_t { any, public_only };

[[nodiscard]] std::unique_ptr<net::Transport> make_transport(net::Loop& loop, AllowedHosts hosts = AllowedHosts::any);
// The same, with `frames` in place of TCP and TLS.
[[nodiscard]] std::unique_ptr<net::Transport> make_transport(Executor& executor, std::unique_ptr<net::Transport> frames,
                                                             AllowedHosts hosts = AllowedHosts::any);

}  // namespace zef::client
