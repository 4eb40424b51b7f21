#include "conspiracy.h"

#include <fmt/format.h>

#include <fstream>

#include "protocol/effects.h"

namespace zef::forgeries {

using namespace protocol;
namespace fs = std::filesystem;

namespace {

constexpr std::array<std::string_view, 8> lies{"none",         "forged payment", "forged closure",   "forged opening",
                                               "forged epoch", "hidden epochs",  "omitted spending", "damaged copy"};
constexpr Epoch newest_epoch(2);

}  // namespace

Conspiracy::Conspiracy(const CommitteeRun& real, const fs::path& directory, sim::SimRng random)
    : real_(real), directory_(directory), random_(random) {
  fs::remove_all(directory);
  lie_ = random_.one_of(lies);
  victim_ = lie_ == "omitted spending" ? Uid::genesis(random_.pick(CommitteeRun::forgers_accounts))
                                       : random_.one_of(real.accounts());
  add_honest();
  add_forgers();
}

Holdings Conspiracy::capture(std::size_t time, std::size_t spread, const std::optional<Uid>& withheld) {
  const auto& events = real_.events();
  Holdings holdings;
  for (const Uid& account : real_.accounts()) {
    Holdings all;
    for (std::size_t i = 0, end = std::min(events.size(), time + random_.pick(spread + 1)); i < end; ++i)
      if (events[i].request.account != withheld || i < real_.start_of(newest_epoch))
        CommitteeRun::execute(events[i].proof, all);
    holdings[account] = std::move(all[account]);
  }
  return holdings;
}

// A quorum executes every request, so the forger can keep its own from at most f honest members.
void Conspiracy::add_honest() {
  const TestNetwork& net = real_.net();
  const auto& epochs = net.network().epochs->decisions();
  const std::size_t now = real_.events().size(), earliest = real_.start_of(newest_epoch);
  are_level_ = random_.pick(3) == 0;
  for (std::size_t seat = 0; seat < real_.size() - real_.faulty(); ++seat) {
    const bool is_deprived = !are_level_ && seat < real_.faulty() && lie_ == "omitted spending";
    const auto withheld = is_deprived ? std::optional(victim_) : std::nullopt;
    const std::size_t second = are_level_ || is_deprived ? now : random_.between(earliest, now);
    const std::size_t spread = are_level_ ? 0 : random_.pick(2) * random_.pick(second - earliest + 1);
    // The first head may have effects in flight, even those of epoch 0, as at a member that is still catching up.
    const std::size_t first = are_level_ ? earliest : random_.pick(second - spread + 1);
    const std::size_t first_spread = are_level_ ? 0 : random_.pick(2) * (second - spread - first);
    publishers_.push_back({Source(directory_ / fmt::format("member-{}", seat), net.validator_key(seat, newest_epoch)),
                           seat,
                           {capture(first, first_spread, withheld), capture(second - spread, spread, withheld)},
                           epochs});
    honest_.push_back(publishers_.back().source.url());
  }
}

Adoption Conspiracy::forge_epoch() {
  const TestNetwork& net = real_.net();
  Adoption decision = net.network().epochs->decisions().front();
  for (Seat& seat : decision.what.next.seats)
    seat.validator.public_key = forged_keys_.emplace_back(protocol::testing::test_key(random_.next())).public_key();
  decision.votes.clear();
  for (const std::size_t seat : real_.leaked_quorum())
    decision.votes.emplace_back(ValidatorIndex(static_cast<std::uint16_t>(seat)),
                                net.sign(decision.what, net.validator_key(seat)));
  return decision;
}

Proof Conspiracy::certify(const Request& request) const {
  if (request.epoch == first_epoch) return real_.net().proof(request, real_.leaked_quorum());
  Proof proof = real_.net().proof(request);
  for (auto& [seat, signature] : proof.certificate.votes)
    signature = real_.net().sign(proof.certificate.value, forged_keys_.at(seat.value()));
  return proof;
}

void Conspiracy::forge(Holdings& holdings, std::uint64_t number, Operation operation) {
  const TestNetwork& net = real_.net();
  std::vector<Proof>& proofs = holdings[victim_].proofs;
  proofs.resize(number);
  for (auto& [account, holding] : holdings)
    std::erase_if(holding.credits,
                  [&](const auto& it) { return it.sender == victim_ && it.sequence_number.value() >= number; });
  Request request{Epoch(forged_epochs_.size()), victim_, SequenceNumber(number), Hash{net.id().bytes},
                  std::move(operation)};
  if (number > 0)
    request.previous = real_.find(victim_, number - 1)->hash;
  else if (const auto parent = victim_.parent())
    request.previous = real_.find(*parent, victim_.parts().back())->hash;
  if (auto* open = std::get_if<OpenAccount>(&request.operation)) open->new_id = victim_.child(request.sequence_number);
  CommitteeRun::execute(certify(request), holdings);
}

void Conspiracy::add_forgers() {
  const TestNetwork& net = real_.net();
  std::vector<Adoption> epochs = net.network().epochs->decisions();
  if (lie_ == "forged epoch") epochs = forged_epochs_ = {forge_epoch()};
  if (lie_ == "hidden epochs") epochs.clear();
  const std::size_t time = epochs.size() < 2 ? real_.start_of(Epoch(1)) : real_.events().size();
  Holdings holdings = capture(time, 0, lie_ == "omitted spending" ? std::optional(victim_) : std::nullopt);
  const std::uint64_t next = holdings[victim_].proofs.size();
  const std::uint64_t number = random_.pick(2) == 0 ? next : random_.pick(next + 1);
  if (lie_ == "forged closure")
    forge(holdings, number, CloseAccount{});
  else if (lie_ == "forged opening")
    forge(holdings, number, OpenAccount{{}, net.account_key(0).public_key(), Amount(777)});
  else if (lie_ == "forged payment" || epochs.size() < 2)
    forge(holdings, number, protocol::testing::pay(net.uid(0), 777));
  const bool lies_at_once = random_.pick(2) == 0;
  for (std::size_t i = 0, count = random_.between(1, real_.faulty()); i < count; ++i) {
    const bool is_retired = random_.pick(4) == 0;
    const std::size_t seat = is_retired ? real_.replaced()[i] : real_.size() - 1 - i;
    const crypto::SigningKey& key =
        !forged_keys_.empty() && random_.pick(2) == 0 ? forged_keys_[seat] : net.validator_key(seat);
    // Names sort before or after those of the members.
    forgers_.push_back(directory_ / fmt::format("{}-{}", random_.pick(2) == 0 ? "forger" : "rogue", i));
    if (i == 0 && lie_ == "damaged copy")
      copy_ = forgers_.back();
    else
      publishers_.push_back(
          {Source(forgers_.back(), key), seat, {lies_at_once ? holdings : Holdings(), holdings}, epochs});
  }
}

void Conspiracy::damage_copy() {
  const fs::path copy = copy_ + ".new";
  fs::copy(honest_.back(), copy, fs::copy_options::recursive);
  const fs::path part = copy / random_.one_of(std::array{"certified/epochs", "certified/heads", "certified/catalogs",
                                                         "certified/books", "states/tables"});
  std::vector<fs::path> files{fs::directory_iterator(part), fs::directory_iterator()};
  std::ranges::sort(files);
  if (!files.empty()) {
    const fs::path file = random_.one_of(files);
    if (random_.pick(2) == 0)
      fs::remove(file);
    else
      std::fstream(file, std::ios::in | std::ios::out | std::ios::binary)
          .seekp(static_cast<std::streamoff>(random_.pick(fs::file_size(file))))
          .put('?');
  }
  fs::remove_all(copy_);
  fs::rename(copy, copy_);
}

void Conspiracy::publish(std::size_t head) {
  for (Publisher& publisher : publishers_) {
    if (head == 0)
      for (const Adoption& decision : publisher.epochs) publisher.source.publish(decision);
    publisher.source.publish(publication_of(real_.net(), publisher.seat, publisher.heads.at(head)));
  }
  if (!copy_.empty()) damage_copy();
}

}  // namespace zef::forgeries
