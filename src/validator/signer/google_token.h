// Access tokens for Google's services: of the service account whose key file GOOGLE_APPLICATION_CREDENTIALS names, else of
// the one that the machine, pod or function runs as, which its metadata service lends.
//
// Thread rule: the executor's thread. Tasks must end, or be dropped, before the source.
#pragma once

#include <string>

#include "http/client.h"
#include "store/credentials.h"

namespace zef::signer {

class GoogleToken {
 public:
  // `scope`: what the token is for. GCE_METADATA_HOST names another metadata service.
  GoogleToken(Executor& executor, http::Client& client, std::string scope, store::Environment environment);

  [[nodiscard]] Task<store::StoreResult<std::string>> get() { return tokens_.get(); }
  // It was refused. Whether there is another one now.
  [[nodiscard]] Task<bool> replaced(std::string refused) { return tokens_.replaced(std::move(refused)); }

 private:
  using Found = store::StoreResult<store::Lent<std::string>>;
  Task<Found> find();
  Task<Found> of_account(std::string file);
  Task<Found> ask(http::Request request, std::string who);

  Executor& executor_;
  http::Client& client_;
  const std::string scope_;
  const store::Environment environment_;
  store::RenewedKeys<std::string> tokens_;  // last: its tasks use all of the above
};

}  // namespace zef::signer
