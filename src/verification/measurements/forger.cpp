#include "measurements/forger.h"

#include "demo/direct_orders.h"
#include "demo/network_check.h"
#include "protocol/signing.h"
#include "protocol/verification.h"

namespace zef::measurements {

using namespace demo;

namespace {

using namespace protocol;
using namespace std::chrono_literals;

constexpr Duration refusal_time_max = 10s;
constexpr int times_asked_max = 5;  // a timeout or an overload does not count as a refusal

using States = std::vector<std::optional<AccountState>>;

Task<States> look_at(client::QuorumDriver& current, Uid account) {
  States states = co_await states_of(current, std::move(account));
  for (auto& state : states)
    if (state) state->nonce = {};
  co_return states;
}

Task<bool> refuses(Executor& executor, client::ValidatorConnection& validator, Proof proof) {
  for (int i = 0; i < times_asked_max; ++i) {
    const auto answer = co_await validator.ask(SubmitProof{proof}, refusal_time_max);
    const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
    if (answer && refused == nullptr) co_return false;
    if (refused != nullptr && (std::holds_alternative<InvalidCertificate>(refused->why) ||
                               std::holds_alternative<TestimonyNeeded>(refused->why)))
      co_return true;
    co_await sleep_for(executor, 100ms);
  }
  co_return false;
}

}  // namespace

bool Forger::has_quorum() const {
  const Proof proof = forge(first_payment(Uid::genesis(0)), first_epoch);
  RootCaches caches{crypto::RootCache(1), crypto::RootCache(1)};
  return verify_certificate(network_, caches, proof.certificate);
}

Request Forger::first_payment(const Uid& account) const {
  return {.epoch = first_epoch,
          .account = account,
          .sequence_number = SequenceNumber(0),
          .previous = *Hash::from(network_.id.view()),
          .operation = Transfer{{Payment{Account{thief_}, Amount(1'000'000), {}}}}};
}

Proof Forger::forge(Request request, Epoch certified) const {
  Proof proof{.account = request.account};
  proof.certificate.value = certified == request.epoch ? Value{Confirm{request}} : Value{Late{certified, request}};
  const Hash leaf = signing_leaf(network_.id, proof.certificate.value);
  for (const auto& [seat, key] : keys_) proof.certificate.votes.emplace_back(seat, sign_leaf(network_, key, leaf));
  return proof;
}

Task<> Forger::pay_from(client::QuorumDriver& current, std::vector<Uid> accounts) {
  const States thief_before = co_await look_at(current, thief_);
  for (const Uid& account : accounts) {
    const States before = co_await look_at(current, account);
    if (!before.front()) {
      changed.push_back(account);
      continue;
    }
    const Request first = first_payment(account);
    Request next = first;
    next.sequence_number = before.front()->next;
    next.previous = before.front()->head;
    const Proof forged[] = {forge(next, first_epoch), forge(next, current.network().epoch), forge(first, first_epoch)};
    for (const Proof& proof : forged)
      for (std::size_t i = 0; i < current.size(); ++i) {
        ++sent;
        if (!co_await refuses(current.executor(), current.validator(i), proof)) ++accepted;
      }
    if (co_await look_at(current, account) != before) changed.push_back(account);
  }
  if (co_await look_at(current, thief_) != thief_before) changed.push_back(thief_);
}

Task<> Forger::deceive(Executor& executor, client::ValidatorConnection& newcomer, std::vector<Uid> accounts) {
  for (const Uid& account : accounts) {
    ++sent;
    if (!co_await refuses(executor, newcomer, forge(first_payment(account), first_epoch))) ++accepted;
  }
}

}  // namespace zef::measurements
