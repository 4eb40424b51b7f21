#include "sim/shop.h"

#include "client/arrivals.h"
#include "client/foreign_proof.h"
#include "client/receipt.h"
#include "protocol/votes.h"

namespace zef::sim {

using namespace protocol;
using std::chrono::milliseconds;
using std::chrono::seconds;

struct Shop::Process : ClientProcess {
  using ClientProcess::ClientProcess;
  TaskScope scope;
};

Shop::Shop(User::World world, std::vector<Uid> accounts, SimRng rng)
    : world_(world),
      accounts_(std::move(accounts)),
      rng_(rng),
      site_(world.network.new_site()),
      machine_(world.schedule.make_process()),
      rules_(world.genesis) {
  for (const Uid& account : accounts_) world_.reports.watch(account);
}
Shop::~Shop() { stop(); }

void Shop::start(bool restarts) {
  if (restarts) return supervisor_.spawn(supervise());
  start_process();
}

void Shop::stop() {
  supervisor_.clear();
  if (process_) process_->executor.kill();
  process_.reset();
}

Task<void> Shop::supervise() {
  while (true) {
    start_process();
    co_await sleep_for(machine_, rng_.between(milliseconds(200), seconds(8)));
    process_->executor.kill();
    process_.reset();
    co_await sleep_for(machine_, rng_.between(milliseconds(1), seconds(rng_.chance(250'000) ? 60 : 1)));
  }
}

void Shop::start_process() {
  process_ = std::make_unique<Process>(world_.schedule, world_.network, site_, rules_, world_.validators, rng_.fork());
  process_->scope.spawn(watch(*process_));
  process_->scope.spawn(check_receipts(*process_));
}

Task<void> Shop::watch(Process& process) {
  if (saved_.empty()) saved_ = client::Arrivals(process.quorum, {}).state();
  client::Arrivals arrivals(process.quorum, accounts_);
  const auto resumed = arrivals.resume(saved_, client::Arrivals::Others::are_told_whole);
  if (!resumed) co_return world_.journal.violation("reports", "shop", "the shop's state: " + resumed.error().message);
  while (true) {
    if (const auto arrived = co_await arrivals.next()) {
      for (const client::Arrival& arrival : *arrived) {
        world_.journal.event("the shop reports request {} of account {} ", arrival.credit.sequence_number.value(),
                             arrival.credit.sender.text());
        world_.reports.received(arrival.account, arrival.credit);
      }
      world_.journal.count("payments that the shop reported", arrived->size());
      saved_ = arrivals.state();
    }
    co_await sleep_for(process.executor, process.rng.between(milliseconds(200), seconds(2)));
  }
}

Task<void> Shop::check_receipts(Process& process) {
  std::vector<Proof>& receipts = world_.workload.receipts;
  while (true) {
    co_await sleep_for(process.executor, milliseconds(300));
    if (receipts.empty()) continue;
    const Proof proof = std::move(receipts.back());
    receipts.pop_back();
    const auto requests = requests_of(rules_, proof);
    if (!requests || rules_.find(epoch_of(proof.certificate.value)) == nullptr) continue;
    const Request& claimed = *requests->back().request;
    const auto checked = client::check_receipt(rules_, client::write_receipt(rules_, proof, claimed.sequence_number));
    world_.journal.count(checked ? "receipts accepted" : "receipts refused");
    if (checked) world_.reports.proven(*checked);
    if (co_await client::execute_foreign(process.quorum, proof)) world_.reports.acknowledged(claimed);
  }
}

}  // namespace zef::sim
