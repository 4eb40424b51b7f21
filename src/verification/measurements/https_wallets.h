// Wallets that each have their own HTTPS connection to every gateway. A payment sends what the SDK sends when it knows the
// account's position: the epoch query, a read of the recipient and the attempt in one request, then the release, and the
// certificate. In a run of payments, each certificate goes with the next attempt, in place of the epoch query.
// No response is verified.
//
// Thread rule: the loop's thread. The network outlives them.
#pragma once

#include <deque>

#include "measurements/https_poster.h"
#include "measurements/made_transfers.h"

namespace zef::measurements {

class HttpsWallets {
 public:
  struct Options {
    std::vector<net::Address> gateways;  // of the first validators
    MadeTransfers::Keys keys;            // with voters, certificates are prepared, and only validator 0 needs to run
    std::size_t vote_batch = 1;          // of those
  };
  HttpsWallets(net::Loop& loop, const protocol::Network& network, const net::TlsContext& tls, Options options);

  // One payment at a time for each wallet. Each step waits for all gateways.
  [[nodiscard]] Task<Result<void>> certify(std::size_t wallet);
  // Sends the last payment's certificate, which otherwise travels with the next payment.
  [[nodiscard]] Task<Result<void>> finish(std::size_t wallet);
  // Makes the reads of a wallet's first payment, which connects.
  [[nodiscard]] Task<Result<void>> read(std::size_t wallet);

 private:
  struct Prepared {
    Bytes attempt;
    Bytes release;
    Bytes proof;
  };
  struct Wallet {
    std::vector<HttpsPoster> links;
    TransferChain chain;
    std::deque<Prepared> prepared{};
    Bytes unsent_proof{};
  };
  [[nodiscard]] Prepared next_prepared(std::size_t wallet);
  Task<Result<void>> certify_with_votes(std::size_t wallet);
  [[nodiscard]] protocol::Uid recipient_of(std::size_t wallet) const;
  Task<Result<Bytes>> ask(HttpsPoster& link, const Bytes& query);
  Task<Result<std::vector<Bytes>>> ask_all(std::size_t wallet, const Bytes& query);
  // Both return the responses to the last query.
  Task<Result<Bytes>> ask_together(HttpsPoster& link, const std::vector<Bytes>& queries);
  Task<Result<std::vector<Bytes>>> ask_all_first(std::size_t wallet, Bytes query);

  net::Loop& loop_;
  const protocol::Network& network_;
  std::vector<crypto::SigningKey> keys_;
  std::optional<MadeTransfers> made_;
  std::size_t vote_batch_;
  std::vector<Wallet> wallets_;
};

}  // namespace zef::measurements
