// Observes every response from workers to balancers. Checks that its content is already durable (output commit), that
// each validator's votes obey rules P3 to P5 (vote_judge.h), and that it repeats its final votes after every restart and at
// the end (I5). A validator acknowledges only proofs whose requests it has executed.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "sim/chronicle.h"
#include "sim/network.h"
#include "sim/vote_judge.h"

namespace zef::sim {

class Witness {
 public:
  Witness(const protocol::Network& rules, Journal& journal) : rules_(rules), journal_(journal) {}

  // Answers from this address are the validator's.
  void watch(const std::string& host, std::size_t validator, const Chronicle& chronicle);
  void sent(const Sent& sent);

  // A fast order or a release that has earned a final vote, as it was sent.
  struct Voted {
    std::size_t validator;
    std::shared_ptr<const Bytes> query;  // BCS(Query)
    protocol::Uid account;
    protocol::SequenceNumber at;
    protocol::Hash request;
    std::optional<protocol::Round> round{};  // empty for a fast order
  };
  [[nodiscard]] const std::vector<Voted>& voted() const { return voted_; }
  // Called once for each final vote on a request.
  using OnVote = std::function<void(std::size_t validator, const protocol::Request&, protocol::Epoch)>;
  void on_vote(OnVote callback) { on_vote_ = std::move(callback); }
  // Captured queries of all clients, for replay.
  [[nodiscard]] const std::vector<std::shared_ptr<const Bytes>>& overheard() const { return overheard_; }
  // Checks the response to a repeated `voted` query.
  void judge_again(const Voted& voted, ByteView answer);

 private:
  struct Watched {
    std::size_t validator;
    const Chronicle* chronicle;
  };
  void hears(const Watched& watched, ByteView body);
  void answered(const Watched& watched, ByteView body, const std::shared_ptr<const Bytes>& query);
  void check_vote(const Watched& watched, const protocol::Vote& vote, const std::shared_ptr<const Bytes>& query);
  void check_round_vote(const Watched& watched, const protocol::RoundVote& vote,
                        const std::shared_ptr<const Bytes>& query);
  void check_lock(const Watched& watched, const protocol::Release& release, protocol::Epoch epoch, bool is_final);
  [[nodiscard]] bool is_superseded(const Voted& voted, const protocol::Refusal& refusal) const;
  // Returns the number of durable fast votes when a response first had this signature.
  std::size_t reveal(const Watched& watched, const crypto::BatchSignature& signature);
  void check_timeout(const Watched& watched, const protocol::Timeout& timeout);
  void check_state(const Watched& watched, const protocol::AccountState& state);
  void check_acknowledgement(const Watched& watched, ByteView query);
  void check_refusal(const Watched& watched, const protocol::Refusal& refusal,
                     const std::shared_ptr<const Bytes>& query);
  void not_durable(const Watched& watched, const protocol::Uid& account, std::string_view what);

  const protocol::Network& rules_;
  Journal& journal_;
  VoteJudge vote_judge_{rules_, journal_};
  OnVote on_vote_;
  std::map<std::string, Watched> watched_;
  std::unordered_map<std::uint64_t, std::unordered_map<std::uint64_t, std::shared_ptr<const Bytes>>> asked_;
  std::vector<Voted> voted_;
  std::map<std::pair<std::size_t, crypto::Signature>, std::size_t> revealed_;
  // The earliest time at which a validator can have learnt of an instance.
  std::map<std::pair<std::size_t, protocol::Uid>, MonotonicTime> heard_;
  std::vector<std::shared_ptr<const Bytes>> overheard_;
  std::set<std::tuple<std::size_t, protocol::Epoch, protocol::Hash>> final_votes_;
  std::map<std::tuple<std::size_t, protocol::Uid, protocol::Round>, protocol::Decision> precommits_;
  static constexpr std::size_t overheard_max = 512;
};

}  // namespace zef::sim
