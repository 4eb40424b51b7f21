// Temporary credentials of AWS roles, from the service beside a container (ECS, EKS pod identity), the metadata service
// of a machine (IMDSv2), and Amazon's token service for a web identity (roles of Kubernetes service accounts).
//
// Thread rule: the executor's thread, as for the client that is used. Tasks must end, or be dropped, before what they
// refer to.
#pragma once

#include <string>
#include <string_view>

#include "http/client.h"
#include "store/credentials.h"
#include "store/renewed_keys.h"

namespace zef::store {

// The one line of a file with a token, which is named by that variable.
[[nodiscard]] StoreResult<std::string> read_token(const std::string& path, std::string_view variable);

// For a server that gets a token with which any eavesdropper could act. Errors: denied (plain HTTP off loopback).
[[nodiscard]] StoreResult<void> check_token_recipient(const std::string& url);

// A POST of a URL-encoded form.
[[nodiscard]] http::Request form_request(const std::string& url, std::string_view form);
// Whether a credential service's error status is worth a retry (`unavailable`) or not (`denied`).
[[nodiscard]] StoreErrorKind kind_of_status(int status);

using TemporaryKeys = StoreResult<TemporaryCredentials<SigningCredentials>>;

// AWS_CONTAINER_CREDENTIALS_FULL_URI or _RELATIVE_URI is set.
[[nodiscard]] bool container_lends_keys(const VariableLookup& environment);
[[nodiscard]] Task<TemporaryKeys> keys_of_container(http::Client& client, const CredentialOptions& options);

[[nodiscard]] Task<TemporaryKeys> keys_of_machine(http::Client& client, const CredentialOptions& options);

struct WebIdentity {
  std::string role;        // its ARN
  std::string token_file;  // read each time: it is replaced
  std::string session;     // a name for the logs of the account; "" for one of ours
};
[[nodiscard]] Task<TemporaryKeys> keys_of_web_identity(http::Client& client, const CredentialOptions& options,
                                                       WebIdentity identity);

}  // namespace zef::store
