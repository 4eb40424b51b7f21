// The used accounts of the rehearsal and of join.py. population.mjs has the same UIDs and keys.
//
//   zef_used_accounts open GENESIS NETWORK ACCOUNTS PAYMENTS DIR...
//       The last 64 accounts of the genesis open ACCOUNTS children, and each child makes PAYMENTS payments. The history is
//       certified with the keys in the validators' directories, because real votes would take ten times as long.
//   zef_used_accounts pay GENESIS NETWORK ACCOUNTS RATE
//       Each payment is from another cold account, and prints a line of JSON. Runs until it is killed.
#include <fmt/core.h>

#include <csignal>

#include "client/account_driver.h"
#include "client/connection/transport.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "crypto/batch_signer.h"
#include "daemon/validator_key.h"
#include "ledger/objects/parallel.h"
#include "migration/batch_link.h"
#include "net/flow.h"
#include "net/system_rng.h"

namespace zef {
namespace {

using namespace protocol;

constexpr std::size_t parent_count = 64, key_count = 1000;
constexpr std::uint64_t funding = 2'000'000'000;
constexpr std::size_t accounts_in_slice = 1U << 16;
// A round's payments share a certificate, as they do in compacted books.
constexpr std::size_t payments_in_round = 3;
// The accounts of a batch are in different shards, so a catch-up has to verify nearly every signature.
constexpr std::size_t votes_in_batch = 8;

crypto::SigningKey key_of(std::size_t account) {
  return crypto::SigningKey::from_seed(crypto::sha256(as_bytes(fmt::format("key {}", account % key_count))).view());
}

class UsedAccounts {
 public:
  UsedAccounts(net::Loop& loop, const Network& network, const client::NetworkFile& file, std::size_t count)
      : loop_(loop),
        network_(network),
        quorum_(loop, rng_, *transport_, network, client::addresses_of(file)),
        count_(count) {}

  Task<Result<void>> open(std::vector<crypto::SigningKey> voters, std::size_t payments) {
    voters_ = std::move(voters);
    ZEF_CO_TRY(co_await open_children());
    const std::size_t rounds = (payments + payments_in_round - 1) / payments_in_round;
    for (std::size_t round = 0; round < rounds; ++round) {
      for (std::size_t first = 0; first < count_; first += accounts_in_slice) {
        std::vector<Proof> proofs;
        for (std::size_t i = first; i < std::min(count_, first + accounts_in_slice); ++i)
          proofs.push_back(pay_randomly(i, round * payments / rounds, (round + 1) * payments / rounds));
        ZEF_CO_TRY(co_await execute(std::move(proofs)));
      }
    }
    co_return Result<void>{};
  }

  Task<Result<void>> pay_steadily(std::size_t per_second) {
    co_await quorum_.learn_epochs();
    const MonotonicTime began = loop_.now();
    const std::size_t first = rng_.below(count_);
    for (std::size_t number = 0;; ++number) {
      const MonotonicTime due = began + Duration(std::chrono::seconds(1)) * static_cast<std::int64_t>(number) /
                                            static_cast<std::int64_t>(per_second);
      co_await sleep_for(loop_, std::max(due - loop_.now(), Duration::zero()));
      scope_.spawn(pay((first + number) % count_, due));
    }
  }

 private:
  [[nodiscard]] Uid uid_of(std::size_t account) const {
    return Uid::genesis(network_.genesis_accounts - parent_count + account % parent_count)
        .child(SequenceNumber(account / parent_count));
  }
  Payment random_payment() { return {Account{uid_of(rng_.below(count_))}, Amount(1 + rng_.below(1000)), {}}; }

  static Proof proof_of(std::vector<Request> requests) {
    Proof proof{
        .account = requests.back().account, .earlier = {}, .certificate = {{Confirm{requests.back()}}, {}}, .lock = {}};
    proof.earlier.assign(requests.begin(), requests.end() - 1);
    return proof;
  }

  Task<Result<void>> open_children() {
    std::vector<PublicKey> owners;
    for (std::size_t i = 0; i < key_count; ++i) owners.push_back(key_of(i).public_key());
    heads_.resize(count_);
    constexpr std::size_t step = parent_count * proof_requests_max;
    for (std::size_t first = 0; first < count_; first += step) {
      std::vector<std::vector<Request>> chains(std::min(parent_count, count_ - first));
      for (std::size_t i = first; i < std::min(count_, first + step); ++i) {
        const Hash previous = i < parent_count ? *Hash::from(network_.id.view()) : heads_[i - parent_count];
        const Request& opening = chains[i % parent_count].emplace_back(
            Request{first_epoch, *uid_of(i).parent(), SequenceNumber(i / parent_count), previous,
                    OpenAccount{uid_of(i), owners[i % key_count], Amount(funding)}});
        heads_[i] = hash_of(network_.id, opening);
      }
      std::vector<Proof> proofs;
      for (auto& chain : chains) proofs.push_back(proof_of(std::move(chain)));
      ZEF_CO_TRY(co_await execute(std::move(proofs)));
    }
    co_return Result<void>{};
  }

  Proof pay_randomly(std::size_t account, std::size_t from, std::size_t end) {
    std::vector<Request> chain;
    for (std::size_t number = from; number < end; ++number) {
      chain.push_back(
          {first_epoch, uid_of(account), SequenceNumber(number), heads_[account], Transfer{{random_payment()}}});
      heads_[account] = hash_of(network_.id, chain.back());
    }
    return proof_of(std::move(chain));
  }

  Task<Result<void>> execute(std::vector<Proof> proofs) {
    for (std::size_t first = 0; first < proofs.size(); first += votes_in_batch) {
      const auto some = std::span(proofs).subspan(first, std::min(votes_in_batch, proofs.size() - first));
      std::vector<Hash> leaves;
      for (const Proof& proof : some) leaves.push_back(signing_leaf(network_.id, proof.certificate.value));
      for (std::size_t seat = 0; seat < voters_.size(); ++seat) {
        auto votes = crypto::sign_batch(voters_[seat], leaves, batch_root_prefix(network_.id));
        for (std::size_t i = 0; i < some.size(); ++i)
          some[i].certificate.votes.emplace_back(ValidatorIndex(static_cast<std::uint16_t>(seat)), std::move(votes[i]));
      }
    }
    std::vector<std::vector<Proof>> by_shard(shard_count);
    for (Proof& proof : proofs) by_shard[shard_of(proof.account).value()].push_back(std::move(proof));
    co_return co_await ledger::run_until_error(loop_, voters_.size(), voters_.size(),
                                               [&](std::size_t seat) { return execute_at(seat, by_shard); });
  }

  Task<Result<void>> execute_at(std::size_t seat, const std::vector<std::vector<Proof>>& by_shard) {
    ZEF_CO_TRY(co_await ledger::run_until_error(loop_, shard_count, 32, [&](std::size_t i) {
      return submit(seat, by_shard[migration::spread_shard(i).value()]);
    }));
    for (const MonotonicTime give_up = loop_.now() + quorum_.options().effect_time_max; loop_.now() < give_up;) {
      const auto totals = co_await quorum_.validator(seat).totals(quorum_.options().query_time_max);
      if (!totals || totals->effects_waiting == 0) break;  // effects open the accounts
      co_await sleep_for(loop_, std::chrono::milliseconds(50));
    }
    co_return Result<void>{};
  }

  // A validator takes a vote of its own that it does not remember for a rollback, so it gets those of the others.
  Task<Result<void>> submit(std::size_t seat, std::vector<Proof> proofs) {
    if (proofs.empty()) co_return Result<void>{};
    const ShardId shard = shard_of(proofs.front().account);
    std::vector<BatchedQuery> queries;
    for (Proof& proof : proofs) {
      proof.certificate.votes.erase(proof.certificate.votes.begin() + static_cast<std::ptrdiff_t>(seat));
      queries.emplace_back(SubmitProof{std::move(proof)});
    }
    const migration::Batch batch(shard, std::move(queries));
    for (int attempt = 1;; ++attempt) {
      ZEF_CO_TRY_ASSIGN(const auto& answers, co_await links_.to(quorum_.validator(seat)).ask(batch));
      const auto refused =
          std::ranges::find_if(answers, [](const auto& it) { return std::holds_alternative<Refused>(it); });
      if (refused == answers.end()) co_return Result<void>{};
      if (attempt == 60) co_return fail(ErrorKind::refused, describe(std::get<Refused>(*refused).why));
      co_await sleep_for(loop_, std::chrono::seconds(1));  // for openings in flight
    }
  }

  Task<> pay(std::size_t account, MonotonicTime due) {
    crypto::SigningKey key = key_of(account);
    client::ChainState chain{};
    chain.account = uid_of(account);
    chain.owner = key.public_key();
    client::AccountDriver payer(quorum_, chain, std::move(key));
    std::vector<Payment> payments{random_payment()};
    const auto paid = co_await payer.run(protocol::Transfer{{payments.begin(), payments.end()}});
    fmt::print("{{\"seconds\": {}, \"paid\": {}}}\n", std::chrono::duration<double>(loop_.now() - due).count(),
               paid.has_value());
    if (!paid) fmt::print(stderr, "{}\n", paid.error().message);
    (void)std::fflush(stdout);
  }

  net::Loop& loop_;
  net::SystemRng rng_;
  const Network& network_;
  std::unique_ptr<net::Transport> transport_ = client::make_transport(loop_);
  client::QuorumDriver quorum_;
  migration::BatchLinks links_{quorum_};
  std::size_t count_;
  std::vector<crypto::SigningKey> voters_;
  std::vector<Hash> heads_;
  TaskScope scope_;  // last: its tasks use everything above
};

Result<void> run(const std::vector<std::string>& words) {
  const auto number = [&](std::size_t at) {
    return at < words.size() ? std::strtoull(words[at].c_str(), nullptr, 10) : 0;
  };
  if (number(3) == 0 || number(4) == 0 || (words[0] != "open" && words[0] != "pay"))
    return fail(ErrorKind::invalid_input, "usage: see the top of tests/rehearsal/used_accounts.cpp");
  std::vector<crypto::SigningKey> voters;
  for (const std::string& directory : std::span(words).subspan(5)) {
    daemon::KeyFlags flags;
    flags.key = directory + "/validator.key";
    flags.passphrase.file = directory + ".passphrase";
    ZEF_TRY_ASSIGN(const auto& secret, flags.read_secret());
    ZEF_TRY_ASSIGN(auto& key, flags.open_file(secret));
    voters.push_back(std::move(key));
  }
  ZEF_TRY_ASSIGN(const auto& genesis, client::read_known_genesis(words[1]));
  const Network network(genesis);
  ZEF_TRY_ASSIGN(const auto& file, client::read_network_file(words[2], network));
  net::Loop loop;
  UsedAccounts accounts(loop, network, file, number(3));
  return net::run_flow(
      loop, words[0] == "open" ? accounts.open(std::move(voters), number(4)) : accounts.pay_steadily(number(4)));
}

}  // namespace
}  // namespace zef

int main(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);
  const auto done = zef::run({argv + 1, argv + argc});
  if (!done) fmt::print(stderr, "{}\n", done.error().message);
  return done ? 0 : 1;
}
