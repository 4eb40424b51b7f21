// The headings of the shared flag sets in docs/reference/cli.md.
#pragma once

#include <map>
#include <string>

namespace zef {

// Each set is identified by its first flag and its first command.
inline const std::map<std::string, std::string> flag_set_titles = {
    {"--json of zef demo", "JSON output"},
    {"--faucet of zef net up", "Faucet offer"},
    {"--provider of zef net up", "Fee check"},
    {"--unit-price of zef net up", "Currency value"},
    {"--dir of zef wallet create", "Wallet location"},
    {"--id of zef wallet create", "Network ID"},
    {"--genesis of zef wallet verify", "Genesis file"},
    {"--passphrase-file of zef wallet create", "Passphrase file"},
    {"--passphrase-fd of zef wallet create", "Passphrase descriptor"},
    {"--label of zef wallet faucet", "Account name"},
    {"--max-fee of zef wallet transfer", "Fee limit"},
    {"--out of zef wallet transfer", "Order file"},
    {"--instead of zef wallet transfer", "Rival orders"},
    {"--time-limit of zef wallet swap accept", "Swap time limit"},
    {"--offline of zef wallet verify", "Offline verification"},
    {"--network of zef audit", "Current committee"},
    {"--socket of zef wallet serve", "HTTP listener"},
    {"--certificate-key of zef wallet serve", "HTTPS key"},
    {"--metrics of zef wallet serve", "Service metrics"},
    {"--member of zef wallet open", "Group members"},
    {"--genesis of zef validator", "Server genesis"},
    {"--key of zef validator", "Signing key"},
    {"--key-signatures-per-second of zef validator", "HSM and KMS limits"},
    {"--provider of zef validator", "Price sheet"},
    {"--cores of zef validator", "Billed machines"},
    {"--anchor of zef validator", "External anchor"},
    {"--accept-rollback-risk of zef validator", "Rollback waiver"},
    {"--known-conflicts of zef controller", "Known equivocation"},
    {"--store-threads of zef validator", "Disk threads"},
    {"--store-id of zef validator", "Store identity"},
    {"--store-wait-s of zef validator", "Server start and monitoring"},
    {"--log-level of zef validator", "Log output"},
    {"--config of zef validator", "Configuration file"},
    {"--network of zef validator catch-up", "Validator addresses"},
    {"--dir of zef epoch propose", "Voting validator"},
    {"--signer of zef epoch propose", "Voting through a signer"},
    {"--tls of zef worker", "Internal TLS"},
    {"--store of zef worker", "Server store"},
    {"--dir of zef status", "Validator to inspect"},
    {"--dir of zef logs", "Local network"},
    {"--store of zef drill crash", "Drill store"},
    {"--dir of zef drill crash", "Drill network"},
    {"--workers of zef drill crash", "Drill load"},
    {"--accounts of zef drill crash", "Drill accounts"},
};

}  // namespace zef
