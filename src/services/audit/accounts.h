// What an audit stores of each account: its certified requests, which all sources share unless they conflict; its position
// in the audited ledger; and each source's view of it. Thread rule: that of the state file.
#pragma once

#include <algorithm>
#include <map>

#include "audit/state/lists.h"
#include "audit/state/paged_table.h"
#include "protocol/genesis.h"
#include "protocol/messages.h"

namespace zef::audit {

using SourceId = std::uint64_t;

// An account after some of its requests.
struct AccountTotals {
  protocol::Hash head;              // of the last one
  protocol::Balance spent = 0;      // with fees
  std::uint64_t owner_changed = 0;  // 1 + the number of the last ChangeOwner; 0: none
  bool closed = false;
  static constexpr auto fields =
      codec::fields<&AccountTotals::head, &AccountTotals::spent, &AccountTotals::owner_changed, &AccountTotals::closed>;
};

// A request that a quorum certified.
struct Fact {
  AccountTotals after;
  protocol::Epoch epoch;
  std::uint64_t unused = 0;  // by state format 5
  protocol::Operation operation;
  static constexpr auto fields = codec::fields<&Fact::after, &Fact::epoch, &Fact::unused, &Fact::operation>;

  // Without `previous`, on which neither effects nor fees depend.
  [[nodiscard]] protocol::Request request(const protocol::Uid& account, std::uint64_t number) const {
    return {epoch, account, protocol::SequenceNumber(number), {}, operation};
  }
};

// An account's certified requests, from its first on. Any two chains of one account differ in a request that both have.
struct AuditedChain {
  std::uint64_t id = 0;  // within the account
  ListTail facts;
  AccountTotals last;
  protocol::Hash origin;  // that the first request names
  static constexpr auto fields =
      codec::fields<&AuditedChain::id, &AuditedChain::facts, &AuditedChain::last, &AuditedChain::origin>;
};

// Who signed a certificate.
struct Signers {
  protocol::Epoch epoch;
  Bytes seats;  // one bit for each
  friend auto operator<=>(const Signers&, const Signers&) = default;
  static constexpr auto fields = codec::fields<&Signers::epoch, &Signers::seats>;
};

// A credit that a source claims.
struct Receipt {
  protocol::ReceivedCredit credit;
  protocol::Balance total = 0;  // with all earlier ones
  static constexpr auto fields = codec::fields<&Receipt::credit, &Receipt::total>;
};

struct Counters {
  std::uint64_t requests = 0;
  std::uint64_t credits = 0;
  friend bool operator==(const Counters&, const Counters&) = default;
  static constexpr auto fields = codec::fields<&Counters::requests, &Counters::credits>;
};

// What one source has published of an account.
struct View {
  SourceId source = 0;
  std::uint64_t requests = 0;
  ListTail receipts;
  protocol::Balance credited = 0;
  std::uint64_t funded_by = 0;  // 1 + the arrival of the credit by the only request that can open the account; 0: none
  // The last heads that added history, each with the counters before it; oldest first.
  std::vector<std::pair<std::uint64_t, Counters>> changes;
  // How far the books of one scan reach (book_set_reader.h).
  std::uint64_t scan = 0;
  Counters scanned;
  std::optional<Counters> row;
  bool superseded = false;  // the row differs from the ledger
  std::uint64_t chain = 0;  // the id of the one that begins with its requests
  Signers signers;          // of its last request
  static constexpr auto fields =
      codec::fields<&View::source, &View::requests, &View::receipts, &View::credited, &View::funded_by, &View::changes,
                    &View::scan, &View::scanned, &View::row, &View::superseded, &View::chain, &View::signers>;

  [[nodiscard]] Counters counters() const { return {requests, receipts.size}; }
  // Call before this head adds history. `table_since`: the head that brought the account's table, until that is checked.
  void note_change(std::uint64_t head, std::optional<std::uint64_t> table_since);
  // `head`: the present one, or `table_since`.
  [[nodiscard]] Counters counters_before(std::uint64_t head) const;
  // The head that brought this request; 1 if that was more than a few rounds ago.
  [[nodiscard]] std::uint64_t head_of_request(std::uint64_t number) const;
};

struct Opening {
  protocol::Hash origin;  // of the opening request; of a genesis account, the network
  protocol::PublicKey owner;
  static constexpr auto fields = codec::fields<&Opening::origin, &Opening::owner>;
};

struct AuditedAccount {
  AccountKey key;      // the key
  AuditedChain chain;  // that the ledger follows
  std::vector<AuditedChain> rivals;
  // The ledger (ledger.h):
  std::uint64_t withdrawn = 0;   // so many of the chain's last facts are not in it
  protocol::Balance income = 0;  // the genesis balance and all credits, without fees
  std::uint64_t credits = 0;
  std::optional<Opening> opening;
  std::vector<View> views;
  using Self = AuditedAccount;
  static constexpr auto fields = codec::fields<&Self::chain, &Self::rivals, &Self::withdrawn, &Self::income,
                                               &Self::credits, &Self::opening, &Self::views>;

  [[nodiscard]] std::uint64_t accepted() const { return chain.facts.size - withdrawn; }
  template <class Record>
  [[nodiscard]] static auto& chain_in(Record& record, const View& view) {
    if (view.chain == record.chain.id) return record.chain;
    const auto rival = std::ranges::find(record.rivals, view.chain, &AuditedChain::id);
    ZEF_CHECK(rival != record.rivals.end());
    return *rival;
  }
  [[nodiscard]] AuditedChain& chain_of(const View& view) { return chain_in(*this, view); }
  [[nodiscard]] const AuditedChain& chain_of(const View& view) const { return chain_in(*this, view); }
  [[nodiscard]] const View* view_of(SourceId source) const;  // nullptr: the source does not mention the account
};

inline constexpr std::string_view account_table = "account_page";

class Accounts {
 public:
  // All must outlive this.
  Accounts(StateFile& file, const protocol::Genesis& genesis, const protocol::Network& network);

  // An account that was never stored is in its initial state.
  [[nodiscard]] AuditedAccount load(const AccountKey& key);
  void store(AuditedAccount& record);
  void flush() { records_.flush(); }  // before the file commits
  // Stored accounts in their order: the first one from a shard on, and the one after another.
  [[nodiscard]] std::optional<AuditedAccount> first(protocol::ShardId from = {}) { return above(key_of(from.value())); }
  [[nodiscard]] std::optional<AuditedAccount> after(const AuditedAccount& record) { return above(key_of(record.key)); }

  // References are valid until the next call.
  void append(const AccountKey& key, AuditedChain& chain, const Fact& fact);
  [[nodiscard]] const Fact& fact(const AccountKey& key, const AuditedChain& chain, std::uint64_t number);
  [[nodiscard]] AccountTotals totals_after(const AccountKey& key, const AuditedChain& chain, std::uint64_t requests);
  // Empty if the account still has the owner for whom it was opened.
  [[nodiscard]] std::optional<protocol::PublicKey> changed_owner(const AccountKey& key, const AuditedChain& chain,
                                                                 const AccountTotals& totals);

  // The view's next request is not that of its chain: moves it to a chain that has this request, or to a new one.
  void depart(AuditedAccount& record, View& view, const protocol::Hash& next);
  // The number of requests that both begin with.
  [[nodiscard]] std::uint64_t common(const AccountKey& key, const AuditedChain& one, const AuditedChain& other);
  [[nodiscard]] std::uint64_t common(const AuditedAccount& record, const AuditedChain& chain, const View& view) {
    return std::min(view.requests, common(record.key, chain, record.chain_of(view)));
  }

  void append(const AccountKey& key, View& view, const protocol::ReceivedCredit& credit);
  [[nodiscard]] const Receipt& receipt(const AccountKey& key, const View& view, std::uint64_t arrival);
  [[nodiscard]] protocol::Balance credited_after(const AccountKey& key, const View& view, std::uint64_t credits);

  [[nodiscard]] bool is_genesis(const protocol::Uid& uid) const;
  [[nodiscard]] protocol::Balance genesis_balance(const protocol::Uid& uid) const;  // 0 for other accounts

  // Rows of the source whose counters differ from the ledger's.
  [[nodiscard]] std::uint64_t& superseded(SourceId source) { return superseded_[source]; }

 private:
  std::optional<AuditedAccount> above(ByteView key);
  std::optional<AuditedAccount> decode(const PagedTable::Entry* entry);

  const protocol::Genesis& genesis_;
  const protocol::Network& network_;
  StateFile& file_;
  PagedTable records_;
  Lists<Fact> facts_;
  Lists<Receipt> receipts_;
  std::map<SourceId, std::uint64_t> superseded_;
};

}  // namespace zef::audit
