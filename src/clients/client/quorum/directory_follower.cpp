#include "client/quorum/directory_follower.h"

#include <fmt/core.h>

#include "base/log.h"
#include "client/connection/download.h"
#include "client/quorum/verdict.h"
#include "net/http_address.h"
#include "protocol/directory.h"

namespace zef::client {

DirectoryFollower::DirectoryFollower(Executor& executor, const Network& network, const SavedDirectory& saved)
    : executor_(executor),
      network_(network),
      url_(saved.url),
      hosts_(saved.is_private ? AllowedHosts::any : AllowedHosts::public_only) {}

Result<std::unique_ptr<DirectoryFollower>> DirectoryFollower::open(Executor& executor, const Network& network,
                                                                   const SavedDirectory& saved) {
  std::unique_ptr<DirectoryFollower> follower(new DirectoryFollower(executor, network, saved));
  if (const auto learnt = learn_directory(network, follower->contacts_, saved.directory); !learnt)
    return fail(ErrorKind::corrupt, "the saved directory " + learnt.error());
  follower->applied_ = {network.newest().epoch, follower->contacts_};
  return follower;
}

SavedDirectory DirectoryFollower::saved() const {
  return {url_, hosts_ == AllowedHosts::any, {network_.id, network_.epochs->decisions(), contacts_}};
}

// ---- addresses

std::optional<net::Address> DirectoryFollower::address_in_contact(const PublicKey& key) const {
  const ValidatorContact* contact = find_contact(contacts_, key);
  if (contact == nullptr) return std::nullopt;
  auto address = net::parse_public_address(contact->address);
  return address ? std::optional(std::move(*address)) : std::nullopt;
}

std::vector<net::Address> DirectoryFollower::first_addresses() const {
  std::vector<net::Address> addresses;
  for (const ValidatorInfo& member : network_.in(first_epoch).committee.validators())
    addresses.push_back(address_in_contact(member.public_key).value_or(net::Address{}));
  return addresses;
}

bool DirectoryFollower::locates_quorum() const {
  const Network& newest = network_.newest();
  if (newest.epoch > first_epoch) return true;  // the adoption has them
  Weight located = 0;
  for (const ValidatorInfo& member : newest.committee.validators())
    if (address_in_contact(member.public_key)) located += member.weight;
  return located >= newest.committee.quorum();
}

// An adopted address overrides a contact's, so contacts locate only the keys that no later epoch has kept.
void DirectoryFollower::apply() {
  if (quorum_ == nullptr || applied_ == std::pair(network_.newest().epoch, contacts_)) return;
  if (applied_.first != network_.newest().epoch) {
    ++moves_;
    is_searching_ = false;  // the new committee is asked first
  }
  applied_ = {network_.newest().epoch, contacts_};
  quorum_->follow_epochs();
  QuorumDriver& founders = quorum_->in(first_epoch);
  const Network* second = network_.find(Epoch(1));
  for (std::size_t seat = 0; seat < founders.size(); ++seat) {
    ValidatorConnection& member = founders.validator(seat);
    const auto address = address_in_contact(member.info().public_key);
    if (!address || *address == member.address()) continue;
    if (second != nullptr && second->committee.is_member(member.info().public_key)) continue;
    member.set_address(*address);
    ++moves_;
  }
  if (on_change_) on_change_();
}

void DirectoryFollower::follow(QuorumDriver& quorum, std::function<void()> on_change) {
  ZEF_CHECK(quorum_ == nullptr);
  quorum_ = &quorum;
  on_change_ = std::move(on_change);
  quorum.on_epochs([this] {
    apply();
    start_downloads();
  });
  quorum.on_no_quorum([this](Duration limit) { return search(limit); });
  // The previous session may have ended before it learnt a new member's gateway.
  const auto lacks_contact = [this](const ValidatorInfo& it) {
    return it.weight > 0 && find_contact(contacts_, it.public_key) == nullptr;
  };
  if (std::ranges::any_of(network_.newest().committee.validators(), lacks_contact)) start_downloads();
}

// ---- downloads

Task<Result<void>> DirectoryFollower::read(std::string gateway, bool is_first) {
  ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await download(executor_, gateway, "/v1/directory", hosts_));
  const auto directory = codec::decode<CommitteeDirectory>(bytes);
  // H14: the fastest gateway must not choose the epoch for a client that can ask the validators.
  if (directory && directory->adoptions.size() > network_.newest().epoch.value() && !is_first && !is_searching_ &&
      locates_quorum())
    co_return fail(ErrorKind::cancelled, fmt::format("the directory of {} is ahead of the validators", gateway));
  std::expected<void, std::string> learnt = std::unexpected("is malformed");
  if (directory) learnt = learn_directory(network_, contacts_, *directory);
  apply();
  if (learnt) co_return Result<void>{};
  co_return fail(ErrorKind::refused,
                 fmt::format("the directory of {} {}; do not trust that server, and use another validator's gateway",
                             gateway, learnt.error()));
}

Task<Result<void>> DirectoryFollower::read_first() {
  next_download_[std::nullopt] = executor_.now() + download_gap;
  return read(url_, /*is_first=*/true);
}

void DirectoryFollower::start_downloads() {
  std::vector<std::pair<Source, std::string>> sources{{std::nullopt, url_}};
  for (const SignedContact& one : contacts_)
    if (const auto gateway = net::parse_public_address(one.contact.gateway);
        gateway && net::is_http(*gateway) && gateway->host != url_)
      sources.emplace_back(one.contact.validator, gateway->host);
  for (auto& [source, gateway] : sources) {
    const auto next = next_download_.try_emplace(source, MonotonicTime::min()).first;
    if (executor_.now() < next->second) continue;
    next->second = MonotonicTime::max();
    ++downloads_;
    scope_.spawn(read_source(source, std::move(gateway)));
  }
}

Task<> DirectoryFollower::read_source(Source source, std::string gateway) {
  const std::pair before(network_.newest().epoch, contacts_.size());
  const auto merged = co_await read(std::move(gateway), /*is_first=*/false);
  if (!merged) log::debug("client", "ignoring a directory: {}", merged.error().message);
  const bool is_postponed = !merged && merged.error().kind == ErrorKind::cancelled;
  next_download_[source] = executor_.now() + (is_postponed ? Duration() : download_gap);
  if (before != std::pair(network_.newest().epoch, contacts_.size())) start_downloads();  // of new members
  if (--downloads_ == 0) is_searching_ = false;
  download_ended_.set();
  download_ended_.reset();
}

Task<> DirectoryFollower::read_all(Duration limit) {
  const MonotonicTime deadline = executor_.now() + limit;
  start_downloads();
  while (downloads_ > 0 && executor_.now() < deadline)
    (void)co_await download_ended_.wait_for(deadline - executor_.now());
}

// Returns whether the driver has got an epoch or an address since the last such result.
Task<bool> DirectoryFollower::search(Duration limit) {
  const MonotonicTime deadline = executor_.now() + limit;
  const std::uint64_t reported = moves_reported_;
  start_downloads();
  is_searching_ = downloads_ > 0;
  while (moves_ == reported && downloads_ > 0 && executor_.now() < deadline)
    (void)co_await download_ended_.wait_for(deadline - executor_.now());
  moves_reported_ = moves_;
  co_return moves_ != reported;
}

}  // namespace zef::client
