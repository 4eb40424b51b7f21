#include "setup/recovery.h"

#include <algorithm>

#include "client/account_driver.h"
#include "client/connection/endpoints.h"
#include "daemon/store_access.h"
#include "daemon/store_setup.h"
#include "files/files.h"
#include "ledger/identity/reserved_store.h"
#include "migration/sweeper.h"
#include "protocol/address.h"
#include "protocol/vacant_seats.h"
#include "reconfig/descriptor.h"
#include "reconfig/proposal.h"
#include "reconfig/swept.h"
#include "setup/catch_up.h"
#include "setup/interim_validator.h"
#include "setup/recovery_plan.h"
#include "setup/recovery_reward.h"

namespace zef::setup {
namespace {

constexpr Duration poll_period = std::chrono::seconds(1);
constexpr Duration sweep_pause_max = std::chrono::minutes(1);
constexpr Duration interim_trial = std::chrono::seconds(15);  // for a proxy to notice the interim validator
constexpr int attempts_max = 5;                               // of a catch-up, and of a sweep

// What keeps the validator `name` from being up to date; empty if nothing does.
std::string remainder_of(const migration::SweepReport& report, const std::string& name) {
  for (const auto* accounts : {&report.left, &report.unfinished})
    if (!accounts->empty())
      return fmt::format("account {}: {}", accounts->front().account.text(), accounts->front().why);
  if (report.lagging.contains(name)) return fmt::format("{} has {} accounts behind", name, report.lagging.at(name));
  return std::ranges::count(report.silent, name) > 0 ? name + " does not respond" : "";
}

using config::toml_string;

config::NewKeys keys_of(const ValidatorDirectory& directory, const RecoveryRecord& record) {
  config::NewKeys keys{
      {"store", toml_string(record.store)}, {"store-id", toml_string(record.store_id->hex())}, {"newcomer", "true"}};
  if (!record.anchor.empty()) keys.emplace_back("anchor", toml_string(record.anchor));
  const auto add_if_absent = [&](const char* key, const std::filesystem::path& path) {
    if (directory.written(key).empty()) keys.emplace_back(key, toml_string(directory.spelling_of(path)));
  };
  add_if_absent("genesis", directory.genesis_path());
  add_if_absent("network", directory.network_path());
  if (directory.has_separate_signer()) return keys;
  keys.emplace_back("key", toml_string(record.new_key.key));
  if (!record.new_key.passphrase_file.empty())
    keys.emplace_back("passphrase-file", toml_string(record.new_key.passphrase_file));
  if (record.new_key.key.starts_with("pkcs11:")) add_if_absent("pin-refusal-file", directory / "pin-refused");
  return keys;
}

// K2. Initialises the store and its anchor. Once `record` shows that this is done, it only checks the store's id.
Result<void> install_store(const ValidatorDirectory& directory, PeerSession& peers, RecoveryRecord& record) {
  daemon::StoreAccess access;
  ZEF_TRY(access.reach(record.store));
  if (record.store_id) {
    ZEF_TRY_ASSIGN(const auto& id, access.run(ledger::read_store_id(access.store())));
    if (id != record.store_id)
      return fail(ErrorKind::refused,
                  fmt::format("the store that this recovery created is no longer at {}: if it is lost too, recover "
                              "again with another empty --store",
                              record.store));
    if (record.initialised) return {};
  }
  ZEF_TRY(peers.learn_epochs());
  ZEF_TRY(check_never_seated(peers.network, record.new_key.public_key));  // the record may be from a backup
  if (!record.store_id) {
    ZEF_TRY_SET(record.store_id,
                access.run(ledger::reserve_store(access.store(), access.rng, record.new_key.public_key)));
    ZEF_TRY(record.save(directory));
  }
  ZEF_TRY(daemon::initialise({.store = {.url = record.store},
                              .guard = {.id = record.store_id->hex()},
                              .identity = {peers.network.id, record.seat},
                              .workers = directory.initial_workers(),
                              .epochs = &peers.network,
                              .newcomer = true,
                              .anchor = record.anchor}));
  record.initialised = true;
  return record.save(directory);
}

// Keeps the operator's other settings and comments, and saves the old file as zef.before-recovery-N.toml. Idempotent.
Result<void> install_configuration(const ValidatorDirectory& directory, const RecoveryRecord& record) {
  if (directory.written("store-id") == record.store_id->hex()) return {};
  ZEF_TRY_ASSIGN(const auto& text,
                 config::with_changes(directory.file(), keys_of(directory, record),
                                      listeners_for(record.old_address, ""), listeners_for(record.address, "")));
  const auto saved = directory / fmt::format("zef.before-recovery-{}.toml", record.number);
  if (!is_present(saved)) ZEF_TRY(files::write_file(saved, as_bytes(directory.file().text), 0600));
  return directory.write(text);
}

class Recovery {
 public:
  Recovery(const ValidatorDirectory& directory, PeerSession& peers, std::vector<RecoveryRecord> records,
           std::string reward, const RecoveryOutput& output)
      : directory_(directory),
        peers_(peers),
        output_(output),
        reward_(std::move(reward)),
        records_(std::move(records)),
        record_(records_.back()),
        path_(record_.path(directory)),
        validator_(peers.loop, directory, record_) {}

  Result<void> run() {
    const daemon::KeyFlags key = record_.new_key.flags(directory_);
    output_.progress("the new key is " + key.key);
    if (!key.passphrase.file.empty()) output_.progress("its passphrase is in " + key.passphrase.file.string());
    ZEF_TRY(install_store(directory_, peers_, record_));
    output_.progress("the new store has the id " + record_.store_id->hex());
    ZEF_TRY(install_configuration(directory_, record_));
    output_.progress(directory_.config_path().string() +
                     (directory_.has_separate_signer() ? " names the new store" : " names the new key and store"));
    if (record_.complete) {
      output_.progress("this recovery was completed earlier; to recover again, name another empty --store");
      return transfer_reward();
    }
    ZEF_TRY(obtain_seat());
    auto finished = finish();
    if (!finished)
      finished.error().message += ". The new key is in the committee: start the validator, then repeat this command";
    return finished;
  }

 private:
  [[nodiscard]] bool is_seated() const { return peers_.is_member(record_.new_key.public_key); }
  [[nodiscard]] protocol::Epoch epoch() const { return peers_.network.newest().epoch; }
  [[nodiscard]] const protocol::ValidatorInfo& seat() const {
    return peers_.network.newest().committee.validators()[record_.seat.value()];
  }
  [[nodiscard]] protocol::NewEpoch with_new_key() const {
    protocol::NewEpoch next = peers_.unchanged();
    protocol::Seat& own = next.seats.at(record_.seat.value());
    own.validator.public_key = record_.new_key.public_key;
    if (!is_seated()) own.address = record_.address;
    return next;
  }

  [[nodiscard]] protocol::Seat own_seat() const { return with_new_key().seats.at(record_.seat.value()); }

  Result<void> obtain_seat() {
    (void)peers_.learn_epochs();  // a quorum may need the new validator
    if (record_.seat.value() >= peers_.network.newest().committee.size())
      return fail(ErrorKind::unavailable, "no known epoch has this validator's seat: retry when a quorum responds");
    ZEF_TRY(serve());
    output_.progress("the new validator serves at " + record_.address);
    ZEF_TRY(peers_.learn_epochs());
    while (!is_seated()) {  // once more for each other proposal that is adopted first
      if (!peers_.is_member(record_.old_key.public_key))
        return fail(ErrorKind::refused,
                    fmt::format("in epoch {}, the seat of {} is vacant or has a key that is not this recovery's: "
                                "contact the other operators",
                                epoch().value(), seat().name));
      const protocol::Epoch current = epoch();
      ZEF_TRY(print_propose_command());
      if (!record_.caught_up) ZEF_TRY(catch_up());
      ZEF_TRY(propose(current));
      while (epoch() == current) {
        peers_.pause(poll_period);
        (void)peers_.learn_epochs();  // the wait outlasts an outage
        ZEF_TRY(serve());
      }
    }
    output_.progress(fmt::format("the new key is in the committee of epoch {}", epoch().value()));
    return {};
  }

  std::string why_not_serving() {
    if (peers_.why_not_ready(with_new_key(), record_.seat).empty()) return "";
    const protocol::Seat own = own_seat();  // which announcements do not reach
    migration::SeatLink link(peers_.loop, *peers_.transport, peers_.network, record_.seat, own.validator,
                             client::address_of(own));
    (void)peers_.run(peers_.quorum->teach(link.connection()));
    return peers_.why_not_ready(with_new_key(), record_.seat);
  }

  // K3. Returns once the new key responds at the public address, from the operator's servers or from the interim one.
  // An interim validator that the address has never reached is stopped, because those servers may need its ports.
  Result<void> serve() {
    std::optional<MonotonicTime> deadline;
    for (std::string reported; !why_not_serving().empty(); peers_.pause(poll_period)) {
      auto started = interim_ == Interim::stopped ? Result<void>() : validator_.start();
      if (!deadline) deadline = peers_.loop.now() + interim_trial;
      const std::string why = why_not_serving();
      if (why.empty()) break;
      if (!started && started.error().kind == ErrorKind::io)
        started.error().message += ". Stop any process of the old validator, then repeat this command";
      ZEF_TRY(started);
      if (std::exchange(reported, why) != why)
        output_.warning(fmt::format("waiting for the validator at {}, which {}", record_.address, why));
      if (interim_ != Interim::untried || peers_.loop.now() < *deadline) continue;
      validator_.stop();
      interim_ = Interim::stopped;
      output_.warning(fmt::format(
          "{} does not reach this command's own validator, which has stopped and freed its ports. Start your servers "
          "with the settings in {}, here or on other machines, and this command continues. Or set {} in [validator], "
          "and repeat this command",
          record_.address, directory_.config_path().string(), listener_keys(record_.address)));
    }
    if (deadline && interim_ == Interim::untried) interim_ = Interim::reached;
    return {};
  }

  // The consents give the new key its budget for the catch-up (H4), and the adoption waits for that (E13).
  Result<void> print_propose_command() {
    protocol::Uid reward;
    if (has_proposal()) {
      ZEF_TRY(check_proposed_reward());
      ZEF_TRY_ASSIGN(const auto& proposal, reconfig::read_proposal(proposal_path(), peers_.network.newest()));
      reward = proposal.next.seats.at(record_.seat.value()).validator.reward_account;
    } else {
      ZEF_TRY_SET(reward, choose_reward_account(directory_, peers_, record_, reward_));
    }
    reward_account_ = reward;
    output_.progress("confirm the new key with the other operators through another channel:");
    output_.progress(fmt::format("  {} signs with the new key {}", seat().name, record_.new_key.public_key.hex()));
    output_.progress("one of them then runs this, and the others run 'zef epoch approve' with the ID that it prints:");
    output_.progress(fmt::format("  zef epoch propose --replace {0}={1}@{2} --reward {0}={3}", seat().name,
                                 record_.new_key.public_key.hex(), record_.address, reward.text()));
    return {};
  }

  // The new validator's own healer does the same, and each skips what the other has done.
  Result<void> catch_up() {
    output_.progress("catching up with the other validators");
    CatchUp catch_up(peers_, record_.seat, own_seat(), {});
    for (int attempt = 1;; ++attempt) {
      auto totals = peers_.run(catch_up.run());
      if (totals) {
        record_.caught_up = true;
        ZEF_TRY(record_.save(directory_));
        output_.progress(fmt::format("caught up on {} accounts", terminal::grouped(totals->accounts)));
        return {};
      }
      if (totals.error().kind != ErrorKind::unavailable) return std::unexpected(std::move(totals.error()));
      if (attempt == attempts_max)
        return fail(ErrorKind::unavailable,
                    "the catch-up is incomplete, so repeat this command: " + totals.error().message);
      peers_.pause(poll_period);
      ZEF_TRY(serve());
    }
  }

  // E9: the key with which a sweep ends abandoned instances. Empty if neither key is a member's and opens.
  [[nodiscard]] std::optional<crypto::SigningKey> open_member_key() const {
    const protocol::Network& before =
        peers_.network.in(protocol::Epoch(std::max<std::uint64_t>(epoch().value(), 1) - 1));
    for (const RecordedKey* one : {&record_.new_key, &record_.old_key}) {
      if (!peers_.is_member(one->public_key) && !before.committee.is_member(one->public_key)) continue;
      if (auto key = one->open(directory_)) return std::move(*key);
    }
    return std::nullopt;
  }

  bool is_swept() {
    return peers_.run(reconfig::check_swept(*peers_.quorum, [](const std::string&) {})).has_value();
  }

  // Whether only a payment that no sweep can finish keeps the account in its epoch. Such a payment survives an epoch.
  bool awaits_owner(const protocol::Uid& account) {
    const auto holds = peers_.run(peers_.quorum->holds_on(account));
    return !holds.empty() && std::ranges::all_of(holds, [](const protocol::Refusal& held) {
      const auto* begun = std::get_if<protocol::PreviousRequestPending>(&held);
      return begun != nullptr && !std::holds_alternative<protocol::LockInto>(begun->pending.operation);
    });
  }

  // What `zef epoch draft` requires of the current epoch. It waits for that, because another epoch would leave an
  // undecided instance locked permanently (E9). Also returns once another epoch or an operator's own proposal exists.
  Result<void> finish_current_epoch(protocol::Epoch current) {
    if (current == protocol::first_epoch || epoch() != current) return {};
    bool swept = is_swept();
    const auto key = swept ? std::optional<crypto::SigningKey>() : open_member_key();
    std::string reported;
    for (Duration delay = poll_period;; delay = std::min<Duration>(2 * delay, sweep_pause_max)) {
      migration::Sweeper sweeper(*peers_.quorum, {.at_once = reconfig::sweep_at_once, .member = key});
      const migration::SweepReport report = peers_.run(swept ? sweeper.settle_bounds() : sweeper.run());
      if (swept || is_swept()) {
        if (const std::string text = reconfig::bound_accounts_hazard(report); !text.empty()) output_.warning(text);
        return {};
      }
      if (epoch() != current) return {};
      const auto only_owner = [this](const migration::SweepReport::Left& one) { return awaits_owner(one.account); };
      if (!report.left.empty() && std::ranges::all_of(report.left, only_owner))
        return fail(ErrorKind::refused,
                    fmt::format("{} accounts wait for their owners, such as {}. If they never finish, run 'zef epoch "
                                "draft --leave-behind --replace {} --out {}'. Then repeat this command",
                                terminal::grouped(report.left.size()), remainder_of(report, ""),
                                (path_ / "descriptor.json").string(), proposal_path().string()));
      const std::string why =
          report.left.empty() ? "'zef epoch status' names the validators that lag" : remainder_of(report, "");
      if (std::exchange(reported, why) != why)
        output_.warning(
            fmt::format("waiting for all accounts to enter epoch {}: ask another operator to run 'zef epoch sweep' "
                        "with their key ({})",
                        current.value(), why));
      peers_.pause(delay);
      ZEF_TRY(serve());
      swept = is_swept();
      if (epoch() != current || has_proposal()) return {};
    }
  }

  [[nodiscard]] std::filesystem::path proposal_path() const { return path_ / "proposal.json"; }
  [[nodiscard]] bool has_proposal() const {
    const auto existing = reconfig::read_proposal(proposal_path(), peers_.network.newest());
    return existing && existing->next.seats.at(record_.seat.value()).validator.public_key == record_.new_key.public_key;
  }

  [[nodiscard]] Result<void> check_proposed_reward() const {
    if (reward_.empty()) return {};
    ZEF_TRY_ASSIGN(const auto& proposal, reconfig::read_proposal(proposal_path(), peers_.network.newest()));
    const protocol::Uid& proposed = proposal.next.seats.at(record_.seat.value()).validator.reward_account;
    if (protocol::parse_address(peers_.network.id, reward_) == proposed) return {};
    return fail(ErrorKind::refused,
                fmt::format("{} names the reward account {}: omit --reward, or delete that file if it has no votes yet",
                            proposal_path().string(), proposed.text()));
  }

  // K4. A file that is still valid is kept, because it may hold votes.
  Result<void> propose(protocol::Epoch current) {
    const std::filesystem::path file = proposal_path();
    if (!has_proposal()) ZEF_TRY(finish_current_epoch(current));
    if (epoch() != current) return {};
    if (!has_proposal()) {
      reconfig::EpochProposal proposal{};
      proposal.network = peers_.network.id;
      proposal.next = with_new_key();
      proposal.next.seats.at(record_.seat.value()).validator.reward_account = reward_account_;
      protocol::reassign_vacant_shares(proposal.next);
      if (const auto good = protocol::check_next(peers_.network.newest(), proposal.next); !good)
        return fail(ErrorKind::invalid_input, good.error());
      ZEF_TRY(reconfig::write_proposal(file, proposal));
    }
    output_.progress(fmt::format("the same proposal is in {}, for operators who vote with files", file.string()));
    output_.progress(fmt::format("waiting for a quorum to vote for epoch {}", epoch().value() + 1));
    return {};
  }

  // K5.
  Result<void> finish() {
    ZEF_TRY_ASSIGN(const auto& descriptor, reconfig::read_descriptor(path_ / "descriptor.json"));
    ZEF_TRY(files::write_file(directory_.descriptor_path(), as_bytes(reconfig::text_of(descriptor))));
    ZEF_TRY(files::write_file(directory_.joined_path(), as_bytes(peers_.network.id.hex() + "\n")));
    const Result<void> swept = sweep();
    ZEF_TRY(transfer_reward());  // which must not wait for other people's accounts
    ZEF_TRY(swept);
    record_.complete = true;
    return record_.save(directory_);
  }

  Result<void> sweep() {
    const auto key = open_member_key();
    for (int attempt = 1;; ++attempt) {
      (void)peers_.run(peers_.quorum->teach_all());
      const auto show = [line =
                             progress_line(peers_.loop, "migrating accounts")](const migration::SweepReport& so_far) {
        constexpr std::uint64_t steps = 1'000'000;
        line(static_cast<std::uint64_t>(so_far.share_done * steps), steps);
      };
      migration::Sweeper sweeper(*peers_.quorum, {.at_once = reconfig::sweep_at_once, .member = key, .progress = show});
      const migration::SweepReport report = peers_.run(sweeper.run());
      const std::string remainder = remainder_of(report, seat().name);
      if (remainder.empty()) {
        ZEF_TRY(peers_.run(reconfig::check_swept(*peers_.quorum, output_.warning)));
        for (const auto& one : report.stuck)
          output_.warning(fmt::format("account {} is stuck: {}", one.account.text(), one.why));
        output_.progress(fmt::format("all accounts have migrated to epoch {}", epoch().value()));
        return {};
      }
      if (attempt == attempts_max)
        return fail(ErrorKind::unavailable,
                    fmt::format("the sweep is incomplete: {}{}", remainder,
                                key ? "" : ". Ask another operator to run 'zef epoch sweep' with their key"));
      peers_.pause(poll_period);
      ZEF_TRY(serve());
    }
  }

  // Only an outage is an error: the validator works without its fees.
  Result<void> transfer_reward() {
    if (!is_seated()) ZEF_TRY(peers_.learn_epochs());
    if (!is_seated()) return fail(ErrorKind::refused, "the key of this recovery has since left the committee");
    ZEF_TRY_ASSIGN(const auto& accounts,
                   peers_.run(reconfig::read_reward_accounts(*peers_.quorum, record_.seat.value())));
    for (const client::AccountSummary& state : accounts) ZEF_TRY(transfer_if_owned(state));
    return {};
  }

  Result<void> transfer_if_owned(const client::AccountSummary& state) {
    const protocol::Uid& account = state.account;
    const auto owner = std::ranges::find_if(
        records_, [&](const RecoveryRecord& one) { return state.owner == one.old_key.public_key; });
    const bool transfers = owner != records_.end();
    auto given = transfers ? give(account, owner->old_key) : Result<void>();
    if (!given && given.error().kind == ErrorKind::unavailable) return given;
    if (!given)
      output_.warning(fmt::format(
          "keep the old key, which still owns the reward account {}: {}. {}", account.text(), given.error().message,
          owner->old_key.key.empty() ? "Import it into a wallet, and transfer the account with 'zef wallet give'"
                                     : "Repeating this command retries the transfer"));
    else if (transfers || state.owner == record_.new_key.public_key)
      output_.progress(fmt::format("the new key owns the reward account {}", account.text()));
    else if (state.owner && account == seat().reward_account)  // an earlier one receives no more fees
      output_.progress(
          fmt::format("the reward account {} belongs to the key {}: if that key is not yours, redirect the fees with "
                      "'zef epoch propose --reward'",
                      account.text(), state.owner->hex()));
    return {};
  }

  // Nothing is saved: a repeated run signs the same request, or finishes the one that the validators hold.
  Result<void> give(const protocol::Uid& account, const RecordedKey& owner) {
    ZEF_TRY_ASSIGN(auto& new_key, record_.new_key.open(directory_));
    ZEF_TRY_ASSIGN(auto& old_key, owner.open(directory_));
    client::ChainState chain{};
    chain.account = account;
    chain.owner = owner.public_key;
    client::AccountDriver driver(*peers_.quorum, chain, std::move(old_key));
    const auto rotated = peers_.run(driver.rotate(std::move(new_key)));
    (void)peers_.run(peers_.quorum->finish_background(poll_period));
    if (rotated || driver.chain().owner == record_.new_key.public_key) return {};
    return std::unexpected(client::as_error(rotated.error()));
  }

  const ValidatorDirectory& directory_;
  PeerSession& peers_;
  const RecoveryOutput& output_;
  std::string reward_;            // RecoveryRequest::reward
  protocol::Uid reward_account_;  // as in the printed command
  std::vector<RecoveryRecord> records_;
  RecoveryRecord& record_;  // the last of them
  std::filesystem::path path_;
  InterimValidator validator_;
  enum class Interim { untried, reached, stopped } interim_ = Interim::untried;
};

}  // namespace

std::string_view listener_keys(const std::string& address) {
  if (address.starts_with("tls://")) return "tls-listen, certificate and certificate-key";
  if (address.starts_with("https://")) return "http-listen, https, certificate and certificate-key";
  return address.starts_with("http://") ? "http-listen" : "listen";
}

Result<void> recover(const ValidatorDirectory& directory, const RecoveryRequest& request,
                     const RecoveryOutput& output) {
  ZEF_TRY_ASSIGN(const auto& peers, PeerSession::open(directory));
  ZEF_TRY_ASSIGN(auto& records, plan_recovery(directory, *peers, request));
  return Recovery(directory, *peers, std::move(records), request.reward, output).run();
}

}  // namespace zef::setup
