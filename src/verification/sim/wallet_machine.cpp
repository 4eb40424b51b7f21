#include "sim/wallet_machine.h"

#include <cstdlib>

#include "base/concurrent.h"
#include "sim/frames.h"
#include "wallet/payments.h"
#include "wallet/wallet.h"

namespace zef::sim {

using namespace protocol;
using std::chrono::milliseconds;
using Report = PaymentJudge::Report;
namespace fs = std::filesystem;

namespace {

constexpr std::size_t invoices = 3;

crypto::SecretBytes passphrase() {
  crypto::SecretBytes secret(1);
  *secret.data() = 'x';
  return secret;
}

// In memory if possible, because the wallet waits for the disk at every commit.
fs::path make_directory() {
  std::string name =
      (fs::is_directory("/dev/shm") ? fs::path("/dev/shm") : fs::temp_directory_path()) / "zef-sim-XXXXXX";
  ZEF_CHECK(::mkdtemp(name.data()) != nullptr);
  return name;
}

// Copies what a kill would leave of a wallet: its file and its WAL, without any shutdown. An existing file keeps its
// inode, so the wallet cannot tell that it was restored.
void copy_wallet(const fs::path& from, const fs::path& to) {
  fs::remove(to.string() + "-wal");
  fs::remove(to.string() + "-shm");
  for (const char* suffix : {"", "-wal"})
    if (fs::exists(from.string() + suffix))
      fs::copy_file(from.string() + suffix, to.string() + suffix, fs::copy_options::overwrite_existing);
}

}  // namespace

struct WalletMachine::Process : ClientProcess {
  using ClientProcess::ClientProcess;
  ~Process() { executor.kill(); }

  std::unique_ptr<wallet::Wallet> wallet;
  TaskScope scope;
};

WalletMachine::WalletMachine(User::World world, PaymentJudge& judge, std::uint64_t account, const KeySeed& seed,
                             std::size_t number, SimRng rng)
    : world_(world),
      judge_(judge),
      account_(Uid::genesis(account)),
      number_(number),
      rng_(rng),
      site_(world.network.new_site()),
      machine_(world.schedule.make_process()),
      rules_(world.genesis),
      directory_(make_directory()) {
  std::vector<wallet::NewAccount> accounts;
  accounts.push_back({account_, crypto::SigningKey::from_seed(seed),
                      client::genesis_chain(world.genesis, rules_, account, true), "", std::nullopt});
  ZEF_CHECK(wallet::Wallet::create(directory_ / "original", rules_.id, passphrase(), std::move(accounts),
                                   machine_.wall_now(), crypto::seal_parameters_min,
                                   crypto::RecoveryPhrase::from_entropy(seed).value()));
  copy_wallet(directory_ / "original", directory_ / "backup");
  if (number == 0)
    fs::rename(directory_ / "original", directory_ / "wallet");
  else
    copy_wallet(directory_ / "original", directory_ / "wallet");
  for (std::size_t i = 0; i < invoices; ++i) {
    due_.push_back({fmt::format("invoice {}", i)});
    due_.push_back({fmt::format("own {}.{}", number, i), true});
    if (rng_.chance(500'000)) std::swap(due_[due_.size() - 1], due_[due_.size() - 2]);
  }
}

WalletMachine::~WalletMachine() {
  process_.reset();
  std::error_code ignored;
  fs::remove_all(directory_, ignored);
}

void WalletMachine::start() {
  process_ = std::make_unique<Process>(world_.schedule, world_.network, site_, rules_, world_.validators, rng_.fork());
  process_->wallet = wallet::Wallet::open(directory_ / "wallet", process_->executor, rules_).value();
  ZEF_CHECK(process_->wallet->unlock(passphrase()));
  process_->wallet->connect(process_->quorum);
  process_->scope.spawn(live(*process_));
}

void WalletMachine::pay_once_more() {
  due_.push_back({"last invoice"});
  process_->scope.spawn(live(*process_));
}

// A kill is most harmful just after the release has left.
void WalletMachine::overhear(const Sent& sent) {
  const auto submit = sent.client == site_ ? message_in<SubmitRelease>(sent) : std::nullopt;
  if (!submit) return;
  judge_.released(submit->release.request());
  if (rng_.chance(40'000)) kill_after(Duration::zero());
}

Task<void> WalletMachine::live(Process& process) {
  while (!due_.empty()) {
    constexpr Duration period = milliseconds(250);  // the machines pay at the same moments
    co_await sleep_for(process.executor, period - process.executor.now().time_since_epoch() % period);
    if (rng_.chance(300'000)) kill_after(rng_.between(milliseconds(1), milliseconds(rng_.chance(700'000) ? 40 : 400)));
    Concurrent first(process.executor, pay(process, due_.front()));
    // A second payment that waits takes the certificate of the first along.
    const bool is_second_done = due_.size() > 1 && rng_.chance(500'000) && co_await pay(process, due_[1]);
    const bool is_first_done = co_await first.result();
    if (is_second_done) due_.erase(due_.begin() + 1);
    if (is_first_done) due_.pop_front();
    if (!is_first_done && !is_second_done) continue;
    world_.liveness.paid(account_);
    if (!rng_.chance(200'000)) continue;
    copy_wallet(directory_ / "wallet", directory_ / "backup");
    since_backup_.clear();
  }
  machine_.cancel(death_);
}

Task<bool> WalletMachine::pay(Process& process, Due& due) {
  if (due.was_tried && due.is_private) {
    const Report found = report(process, due);
    world_.journal.count(found == Report::unknown ? "wallets: interrupted before the release"
                                                  : "wallets: interrupted after the release");
    if (found == Report::done || (found == Report::unknown && rng_.chance(600'000))) co_return true;
    if (found == Report::pending && rng_.chance(500'000)) {  // as `zef wallet sync`, which signs nothing new
      const auto finished = co_await process.wallet->accounts().finish_own(account_);
      if (!finished) world_.liveness.payment_failed(account_, finished.error().message);
      co_return false;
    }
  }
  due.was_tried = true;
  judge_.requested(due.reference);
  if (std::ranges::count(since_backup_, due.reference) == 0) since_backup_.push_back(due.reference);
  world_.journal.event("machine {} pays '{}' from account {} ", number_, due.reference, account_.text());
  Payment payment{Account{Uid::genesis(1)}, Amount(25), {}};
  payment.memo.assign(due.reference.begin(), due.reference.end());
  const auto paid = co_await wallet::completed(
      process.wallet->payments().pay({.from = account_, .payments = {payment}, .references = {due.reference}}));
  if (paid)
    judge_.reported_done(due.reference);
  else
    world_.liveness.payment_failed(account_, paid.error().message);
  co_return paid.has_value();
}

Report WalletMachine::report(Process& process, const Due& due) {
  const auto found = process.wallet->references().find(account_, due.reference).value();
  const Report report = !found ? Report::unknown : found->done ? Report::done : Report::pending;
  judge_.reported(due.reference, report);
  return report;
}

void WalletMachine::kill_after(Duration delay) {
  if (world_.liveness.is_calm()) return;
  machine_.cancel(death_);
  death_ = machine_.after(delay, [this] { kill(); });
}

void WalletMachine::kill() {
  if (!process_) return;
  const bool restores = rng_.chance(250'000);
  world_.journal.event("machine {} of account {} is killed{}", number_, account_.text(),
                       restores ? ", and restored from its backup" : "");
  world_.journal.count(restores ? "wallets: restores" : "wallets: kills");
  copy_wallet(directory_ / "wallet", directory_ / "killed");
  process_.reset();
  copy_wallet(directory_ / (restores ? "backup" : "killed"), directory_ / "wallet");
  if (restores) {  // the owner repeats every payment that the backup may lack
    std::erase_if(due_, [&](const Due& it) { return std::ranges::count(since_backup_, it.reference) > 0; });
    for (const std::string& reference : since_backup_) due_.push_front({reference});
  }
  machine_.after(rng_.between(milliseconds(1), milliseconds(500)), [this] { start(); });
}

}  // namespace zef::sim
