#include "migration/contact_duty.h"

#include <fmt/core.h>

#include "base/log.h"
#include "base/parallel.h"
#include "base/text.h"
#include "base/unix_time.h"
#include "client/quorum/reports.h"
#include "ledger/reports.h"
#include "net/http_address.h"
#include "net/own_address.h"
#include "protocol/directory.h"

namespace zef::migration {
namespace {

// After a start or a new epoch, workers need a moment, and clients should not have to wait for the next probe.
constexpr unsigned first_contact_rounds_max = 6;

// A healer shows its contacts to each peer once, and keeps those of the response. Of any two validators, the one that
// starts later thus informs both. A silent peer is tried again at the next probe, so this duty never asks for one.
class ContactDuty {
 public:
  ContactDuty(Healer& healer, GatewayHints hints) : healer_(healer), hints_(std::move(hints)) {}

  Task<Healer::Step> run(Reach reach) {
    const bool is_new = std::exchange(epoch_, quorum_.network().epoch) != quorum_.network().epoch;
    if (is_new) informed_.clear();
    Backoff pauses(std::chrono::milliseconds(250), std::chrono::seconds(4));
    for (unsigned round = 1; !co_await exchange_with_all(reach) && is_new && round < first_contact_rounds_max; ++round)
      co_await sleep_for(quorum_.executor(), pauses.take());
    co_return Healer::Step::done;
  }

 private:
  // Returns false if another round may soon do more.
  Task<bool> exchange_with_all(Reach reach) {
    if (!stored_) {  // a query would wake a resting validator
      auto read = co_await ledger::read_contacts(healer_.parts().store);
      if (healer_.parts().on_saved) healer_.parts().on_saved();
      if (!read) co_return false;
      stored_ = known_ = std::move(*read);
    }
    merge_contacts(quorum_.network(), known_, {});
    if (!co_await renew_own_contact()) co_return false;
    is_complete_ = true;
    co_await inform_own_validator();
    std::vector<ValidatorConnection*> peers = members(/*also_previous=*/healer_.status().sweep.swept < epoch_);
    std::erase_if(peers, [&](const ValidatorConnection* it) {
      return it->info().public_key == own_key_ || informed_.contains(it->info().public_key) ||
             (reach == Reach::unhosted && net::is_http(it->address()));
    });
    co_await in_parallel(quorum_.executor(), peers.size(), peers.size(),
                         [&](std::size_t i) { return exchange_with(*peers[i]); });
    co_return is_complete_ && !own_contact_to_sign();  // a peer may have an earlier store's contact
  }

  // Each key once, with its newest connection.
  [[nodiscard]] std::vector<ValidatorConnection*> members(bool also_previous) {
    std::vector<ValidatorConnection*> all;
    std::set<PublicKey> keys;
    const std::uint64_t newest = quorum_.network().epoch.value();
    for (const std::uint64_t epoch : {newest, also_previous && newest > 0 ? newest - 1 : newest})
      for (BatchLink* member : healer_.links().members(Epoch(epoch)))
        if (ValidatorConnection& it = member->validator(); it.weight() > 0 && keys.insert(it.info().public_key).second)
          all.push_back(&it);
    return all;
  }

  // Empty if the known contact is right, or the key is not listed.
  [[nodiscard]] std::optional<ValidatorContact> own_contact_to_sign() {
    for (const ValidatorConnection* member : members(/*also_previous=*/true)) {
      if (member->info().public_key != own_key_) continue;
      ValidatorContact wanted{own_key_, to_unix_ms(quorum_.executor().wall_now()), net::to_string(member->address()),
                              gateway_to_publish(hints_, member->address())};
      const ValidatorContact* known = find_contact(known_, own_key_);
      if (known == nullptr) return wanted;
      if (known->address == wanted.address && known->gateway == wanted.gateway) break;
      wanted.issued_ms = std::max(wanted.issued_ms, known->issued_ms + 1);
      return wanted;
    }
    return std::nullopt;
  }

  Task<bool> renew_own_contact() {
    const std::optional<ValidatorContact> wanted = own_contact_to_sign();
    if (!wanted) co_return true;
    const auto signature = co_await sign_as_validator(healer_.parts().call_worker, *wanted);
    if (!signature || !take(Contacts{SignedContact{*wanted, *signature}})) co_return false;
    log::info("healer", "publishing this validator's address {}, {}", wanted->address,
              wanted->gateway.empty() ? "but no gateway: JavaScript clients and the web UI need --gateway-url"
                                      : "and its gateway " + wanted->gateway);
    informed_.clear();
    co_return true;
  }

  bool take(const Contacts& shown) {
    const auto newer = newer_contacts(quorum_.network(), known_, shown);
    if (newer) merge_contacts(quorum_.network(), known_, *newer);
    return newer.has_value();
  }

  Task<std::optional<Contacts>> show_known(ValidatorConnection& validator) {
    const DriverOptions& options = quorum_.options();
    const auto query = std::make_shared<const Bytes>(codec::encode(Query(QueryContacts{known_})));
    auto answer = co_await validator.ask_encoded(
        query, net::is_http(validator.address()) ? options.start_time_max : options.query_time_max);
    auto* its = answer ? std::get_if<KnownContacts>(&*answer) : nullptr;
    if (its == nullptr || !take(its->contacts)) co_return std::nullopt;
    co_return std::move(its->contacts);
  }

  [[nodiscard]] static bool lacks(const Contacts& contacts, const ValidatorContact& wanted) {
    const ValidatorContact* found = find_contact(contacts, wanted.validator);
    return found == nullptr || found->issued_ms < wanted.issued_ms;
  }

  Task<> inform_own_validator() {
    const auto lacks_any = [this] {
      return std::ranges::any_of(known_, [this](const SignedContact& it) { return lacks(*stored_, it.contact); });
    };
    const auto turn = co_await informing_.enter(false);
    if (!lacks_any()) co_return;
    if (auto its = co_await show_known(healer_.parts().own)) stored_ = std::move(*its);
    if (lacks_any()) is_complete_ = false;
  }

  Task<> exchange_with(ValidatorConnection& peer) {
    const PublicKey& key = peer.info().public_key;
    const auto its = co_await show_known(peer);
    if (!its) co_return;
    if (const ValidatorContact* own = find_contact(known_, own_key_); own != nullptr && lacks(*its, *own))
      is_complete_ = false;  // it may not know the epoch yet
    else
      informed_.insert(key);
    co_await inform_own_validator();
    // H5: a validator at a URL starts its healer only for clients.
    if (net::is_http(peer.address()) && find_contact(known_, key) == nullptr && prompted_.insert(key).second)
      (void)co_await client::ask_report(peer, quorum_.network(), /*fresh=*/true);
  }

  Healer& healer_;
  GatewayHints hints_;
  QuorumDriver& quorum_ = healer_.parts().quorum;
  PublicKey own_key_ = healer_.parts().own.info().public_key;
  std::optional<Epoch> epoch_;
  Contacts known_;
  std::optional<Contacts> stored_;  // what the own validator is known to have; empty until the store is read
  std::set<PublicKey> informed_;    // the peers that have the own contact, and were asked in this epoch
  std::set<PublicKey> prompted_;
  bool is_complete_ = false;  // of the current round
  client::PrioritySemaphore informing_{quorum_.executor(), 1};
};

}  // namespace

std::string gateway_to_publish(const GatewayHints& hints, const net::Address& address) {
  if (!hints.configured.empty()) return hints.configured == "none" ? "" : hints.configured;
  if (net::is_http(address)) return address.host;
  const UrlParts url = split_url(hints.listener);
  const auto listener = net::parse_address(url.authority);
  if (!listener) return "";
  const bool is_local = is_loopback(listener->host) && is_loopback(address.host);
  if (is_local) return hints.listener;
  if (!net::is_every_address(listener->host) && listener->host != address.host) return "";
  return fmt::format("{}://{}", url.scheme, net::to_string({.host = address.host, .port = listener->port}));
}

void add_contact_duty(Healer& healer, GatewayHints hints) {
  const auto duty = std::make_shared<ContactDuty>(healer, std::move(hints));
  healer.add_duty([duty](Reach reach) { return duty->run(reach); });
}

}  // namespace zef::migration
