// Decides which heads of one validator are true, by comparing them with the real run. It verifies no signature and shares
// no code with the auditor. Heads are numbered from 1, and an empty string means that nothing was found.
//
// How entries are packed into files has no meaning here, and neither has `seen`.
#pragma once

#include "real_run.h"

namespace zef::forgeries {

// One account, for `zef audit account`; nothing: all of them.
using Scope = std::optional<Uid>;

class Oracle {
 public:
  explicit Oracle(const RealRun& real) : real_(real) {}

  void add(const Publication& publication, Catalogs catalogs);
  void rewind(std::uint64_t head) { heads_.resize(std::min(head, newest())); }
  [[nodiscard]] std::uint64_t newest() const { return heads_.size(); }

  // The greatest number of times that one shard's book set has changed since. A head that changes none counts for all.
  [[nodiscard]] std::uint64_t age(std::uint64_t head) const;
  // The head names another version, network or validator, so the key does not vouch for it.
  [[nodiscard]] bool is_foreign(std::uint64_t head) const { return at(head).is_foreign; }
  // A claim that is false, or that neither this head nor a later one answers.
  [[nodiscard]] std::string lie(std::uint64_t head, const Scope& scope) const;
  // A credit or an owner that one of these requests contradicts.
  [[nodiscard]] std::string contradiction(std::uint64_t head, const Cut& known) const;
  // How the head fails to continue the previous one.
  [[nodiscard]] const std::string& regression(std::uint64_t head) const { return at(head).regression; }
  // Why a head without a lie is still not proven.
  [[nodiscard]] std::string gap(std::uint64_t head, const Scope& scope, const Cut& ledger) const;

  // The real requests of the head, up to each account's first gap.
  [[nodiscard]] Cut requests(std::uint64_t head) const;
  [[nodiscard]] std::uint64_t credit_count(std::uint64_t head) const;
  [[nodiscard]] bool has_evidence(std::uint64_t head) const;
  [[nodiscard]] bool claims_fees(std::uint64_t head, const Uid& account) const;
  // The accounts about which the head lies; if there are none, all that it mentions and account 0.
  [[nodiscard]] std::vector<Uid> suspects(std::uint64_t head) const;

 private:
  // What one head says about one account.
  struct Story {
    std::set<std::uint64_t> requests;                           // the real ones with a real certificate
    std::map<std::uint64_t, protocol::ReceivedCredit> credits;  // by arrival
    std::vector<books::AccountRow> rows;
    std::string falsehood;  // found while reading
    bool has_evidence = false;
  };
  using Stories = std::map<Uid, Story>;
  struct Told {
    Catalogs catalogs;
    std::array<std::shared_ptr<const Stories>, ledger::group_count> groups;  // unchanged ones are shared between heads
    std::map<Uid, const Story*> stories;                                     // in `groups`
    std::array<std::uint32_t, protocol::shard_count> changes{};  // of each shard's book set, since the first head
    std::string regression;
    bool is_foreign = false;

    [[nodiscard]] const Story& of(const Uid& account) const;
    [[nodiscard]] const books::BookSet* book_set(std::size_t shard) const;
  };

  [[nodiscard]] const Told& at(std::uint64_t head) const { return heads_.at(head - 1); }
  [[nodiscard]] Stories read(const CatalogContent& catalog, std::size_t group) const;
  void read(const books::AccountSegment& segment, Story& story) const;
  static void count_changes(const Told& before, Told& told);
  [[nodiscard]] static std::string lost(const Told& before, const Told& told);
  [[nodiscard]] std::string falsehood(const Uid& account, const Story& story) const;
  [[nodiscard]] bool follows(const books::AccountRow& row, std::span<const protocol::ReceivedCredit> credits) const;
  [[nodiscard]] std::string missing_cause(std::uint64_t head, const Uid& account) const;
  [[nodiscard]] std::string missing_credit_or_fee(std::uint64_t head, const Uid& account) const;

  const RealRun& real_;
  std::vector<Told> heads_;
};

}  // namespace zef::forgeries
