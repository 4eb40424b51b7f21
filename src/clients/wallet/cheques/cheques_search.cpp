// Finds the cheques that other copies of the wallet wrote, or this one before it was restored.
//
// The validators' owner indexes cannot help, because the key of a cheque depends on its UID. So the search reads the
// history of each possible writer once, and tests the owner of every child that the account opened.
//
// A test derives 256 keys. A cheque's key is unknown before its opening, so each owner is tested only where it first appears.
#include <fmt/core.h>

#include <set>

#include "base/parallel.h"
#include "wallet/accounts/cheque_stubs.h"
#include "wallet/accounts/history_pages.h"
#include "wallet/accounts/openings.h"
#include "wallet/cheques/cheque_file.h"
#include "wallet/file/phrase_keys.h"

namespace zef::wallet {

class Cheques::Search {
 public:
  explicit Search(Cheques& cheques) : cheques_(cheques), cheque_file_(file_) {}

  Task<Outcome<std::vector<Cheque>>> run() {
    ZEF_CO_TRY_SET(drafts_, or_storage(cheque_file_.drafts()));
    ZEF_CO_TRY_SET(searched_, or_storage(cheque_file_.searches()));
    ZEF_CO_TRY_ASSIGN(const auto& accounts, or_storage(file_.accounts()));
    for (const StoredAccount& one : accounts)
      if (one.announced) visit(one.chain.account);
    for (const auto& [account, next] : searched_)
      if (next != finished) visit(account);
    ZEF_CO_TRY_ASSIGN(const auto& phrases, or_storage(keys_.all_phrases()));
    std::vector<PublicKey> stub_keys;
    for (const PhraseKeys* keys : phrases) stub_keys.push_back(keys->stub_key());
    ZEF_CO_TRY_ASSIGN(const auto& writers, co_await find_cheque_writers(drivers_.quorum(), std::move(stub_keys)));
    for (const Uid& writer : writers) visit(writer);
    while (!due_.empty()) {  // each round is one level deeper
      const std::vector<Uid> now = std::exchange(due_, {});
      co_await in_parallel(drivers_.executor(), now.size(), accounts_at_once,
                           [&](std::size_t i) { return keep_failure(search(now[i])); });
    }

    ZEF_CO_TRY_ASSIGN(auto& all, or_storage(cheque_file_.cheques()));
    co_await in_parallel(drivers_.executor(), all.size(), accounts_at_once,
                         [&](std::size_t i) { return keep_failure(update(&all[i])); });
    if (failure_) co_return std::unexpected(*failure_);
    co_return std::move(all);
  }

 private:
  static constexpr std::size_t accounts_at_once = 16;
  static constexpr SequenceNumber finished{SequenceNumber::max};  // the position of an account that is closed

  void visit(const Uid& account) {
    if (visited_.insert(account).second) due_.push_back(account);
  }

  // After one failure nothing more is started: without a quorum, each query would wait for its time limit.
  Task<void> keep_failure(Task<Outcome<void>> task) {
    if (failure_) co_return;
    auto done = co_await std::move(task);
    if (!done) failure_ = std::move(done.error());
  }

  Task<Outcome<void>> search(Uid account) {
    const SequenceNumber start = searched_[account];
    if (start == finished) co_return Outcome<void>{};
    const auto summary = co_await drivers_.quorum().query_account(account);
    if (!summary && summary.error().kind == FailureKind::not_found) co_return Outcome<void>{};
    if (!summary) co_return std::unexpected(summary.error());
    std::set<PublicKey> tested;
    for (SequenceNumber next = start, saved = start; next < summary->next;) {
      ZEF_CO_TRY_SET(next, co_await read_from(account, next, summary->next, tested));
      if (next.value() - saved.value() < history_page_requests_max) continue;
      ZEF_CO_TRY(or_storage(cheque_file_.put_search(account, next)));  // an interrupted search resumes here
      saved = next;
    }
    const SequenceNumber reached = summary->closed ? finished : summary->next;
    co_return reached > start ? or_storage(cheque_file_.put_search(account, reached)) : Outcome<void>{};
  }

  // Examines one request from the file, or else a page from the validators. Returns the next number to read.
  Task<Outcome<SequenceNumber>> read_from(Uid account, SequenceNumber from, SequenceNumber to,
                                          std::set<PublicKey>& tested) {
    ZEF_CO_TRY_ASSIGN(const auto& stored, or_storage(file_.request(account, from)));
    if (stored && stored->state == RequestState::executed) {
      // What this file signed is a cheque only if it had a draft. A delivered one is recorded already.
      if (!stored->order || (account.depth() < Uid::depth_max && drafts_.contains(account.child(from))))
        ZEF_CO_TRY(examine(stored->request, tested));
      co_return SequenceNumber(from.value() + 1);
    }
    ZEF_CO_TRY_ASSIGN(const auto& page, co_await fetch_operations(drivers_.quorum(), account, from, to));
    for (const Request& request : page) ZEF_CO_TRY(examine(request, tested));
    co_return SequenceNumber(from.value() + page.size());
  }

  Outcome<void> examine(const Request& request, std::set<PublicKey>& tested) {
    const auto* open = std::get_if<OpenAccount>(&request.operation);
    if (open == nullptr) return {};
    ZEF_TRY_ASSIGN(const bool mine, or_storage(keys_.recognise(open->new_owner)));
    if (mine) {  // an account that may have written cheques itself, even if it is closed by now
      visit(open->new_id);
      return or_storage(cheque_file_.put_search(open->new_id, SequenceNumber(0)));
    }
    if (open->funding == Amount(0) || !tested.insert(open->new_owner).second) return {};
    const auto link = cheques_.link_of(open->new_id, open->new_owner);
    if (link) ZEF_TRY(cheques_.record(request));
    if (!link && link.error().kind != FailureKind::not_found) return std::unexpected(link.error());
    return {};
  }

  Task<Outcome<void>> update(Cheque* cheque) {
    const ChequeState before = cheque->state;
    if (before == ChequeState::claimed) co_return Outcome<void>{};  // its link controls nothing
    ZEF_CO_TRY_SET(*cheque, co_await cheques_.fetch_state(*cheque));
    co_return cheque->state == before ? Outcome<void>{}
                                      : or_storage(cheque_file_.set_state(cheque->uid, cheque->state));
  }

  Cheques& cheques_;
  WalletFile& file_ = cheques_.file_;
  Keys& keys_ = cheques_.keys_;
  Drivers& drivers_ = cheques_.drivers_;
  ChequeFile cheque_file_;
  std::map<Uid, PublicKey> drafts_;
  std::map<Uid, SequenceNumber> searched_;
  std::set<Uid> visited_;
  std::vector<Uid> due_;
  std::optional<Failure> failure_;
};

Result<std::vector<Cheque>> Cheques::known() { return ChequeFile(file_).cheques(); }

Result<void> Cheques::add_writers(const std::vector<Uid>& accounts) {
  for (const Uid& account : accounts) ZEF_TRY(ChequeFile(file_).put_search(account, SequenceNumber(0)));
  return {};
}

Task<Outcome<std::vector<Cheque>>> Cheques::refresh() {
  ZEF_CO_TRY(check_ready());
  ZEF_CO_TRY(co_await require_newest_epoch(drivers_.quorum()));
  Search search(*this);
  co_return co_await search.run();
}

}  // namespace zef::wallet
