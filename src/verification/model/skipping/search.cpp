// The model's adversary, its properties, and the breadth-first search.
#include <algorithm>
#include <utility>

#include "model/seen.h"
#include "model/skipping/rules.h"

namespace zef::model::skipping {
namespace {

constexpr Ballots first_request = 0b0101010, second_request = 0b1010100;  // in any epoch

struct State {
  Validators validators;
  Ballots prepared = 0, certified = 0;  // the certificates of Prepare votes and of final ones
  std::array<std::uint8_t, 6> padding{};
  auto operator<=>(const State&) const = default;

  // As a bound: `pair` if both are.
  [[nodiscard]] Request certified_requests() const {
    return ((certified & first_request) != 0 ? 1 : 0) | ((certified & second_request) != 0 ? 2 : 0);
  }
};
static_assert(std::has_unique_object_representations_v<State>);
using Words = std::array<std::uint64_t, sizeof(State) / sizeof(std::uint64_t)>;

// The same state with the two requests exchanged.
State mirrored(State state) {
  const auto other = [](int request) {
    return static_cast<Request>(request == 1 || request == 2 ? 3 - request : request);
  };
  const auto other_lock = [&](Ballot it) { return it == 0 ? it : ballot_of(epoch_of(it), other(request_of(it))); };
  const auto exchange = [](Ballots& votes) {
    votes = static_cast<Ballots>((votes & first_request) << 1 | (votes & second_request) >> 1);
  };
  exchange(state.prepared);
  exchange(state.certified);
  for (Validator& it : state.validators) {
    for (Request* request : {&it.fast, &it.prepared, &it.bound}) *request = other(*request);
    for (Ballot* lock : {&it.lock, &it.inherited}) *lock = other_lock(*lock);
    if (it.kept != 0) it.kept = static_cast<std::uint8_t>(1 + other(it.kept - 1));
    exchange(it.prepares);
    exchange(it.confirms);
    for (Standings& given : it.given)
      for_each_in(std::exchange(given, 0),
                  [&](Standing one) { given |= Standing{other(one.named), other_lock(one.lock)}.bit(); });
  }
  return state;
}

std::string text_of(const State& state) {
  const auto name = [](Request request) { return std::string(1, "-xy*"[request]); };
  std::string text;
  for (const Validator& it : state.validators) {
    text += " [epoch " + std::to_string(it.epoch);
    if (it.has_opened) {
      text += " child votes from " + std::to_string(it.child_votes_from) + "]";
      continue;
    }
    text += " learned " + std::to_string(it.learned) + " fast " + name(it.fast) + " bound " + name(it.bound);
    if (const Ballot lock = std::max(it.lock, it.inherited); lock != 0)
      text += " lock " + std::to_string(epoch_of(lock)) + name(request_of(lock));
    text += "]";
  }
  return text + " certified " + name(state.certified_requests()) + "\n";
}

class Searcher {
 public:
  explicit Searcher(const Search& search) : rules_{search} {}

  SearchResult run() {
    SearchResult result;
    State first;
    for (std::size_t seat = 0; seat < first.validators.size(); ++seat)
      rules_.give_standings(first.validators[seat], seat);
    add(first);
    for (at_ = 0; at_ < seen_.size() && result.violated.empty(); ++at_, ++result.states) {
      const State state = state_at(at_);
      std::array<Standings, epochs_max> entries{};
      for (int epoch = 0; epoch < rules_.epochs(); ++epoch)
        entries.at(static_cast<std::size_t>(epoch)) = rules_.entries_after(state.validators, epoch, state.prepared);
      result.violated = violation_in(state, entries.at(static_cast<std::size_t>(rules_.epochs() - 1)));
      if (!result.violated.empty())
        for (const std::uint32_t index : seen_.path_to(at_)) result.trace += text_of(state_at(index));
      for (std::size_t seat = 0; seat < state.validators.size(); ++seat) add_steps(state, seat, entries);
    }
    return result;
  }

 private:
  [[nodiscard]] State state_at(std::uint32_t index) const {
    Words words;
    std::ranges::copy(seen_.at(index), words.begin());
    return std::bit_cast<State>(words);
  }

  // ---- properties

  [[nodiscard]] std::string violation_in(const State& state, Standings last_entries) const {
    const Request certified = state.certified_requests();
    if (certified == pair) return "I1";
    bool is_lost = false;
    for_each_in(certified != 0 ? last_entries : 0, [&](Standing entry) {
      is_lost |= (entry.named & certified) == 0 && (entry.lock == 0 || request_of(entry.lock) != certified);
    });
    if (is_lost) return "no loss";
    int latest_start = 0;
    for (const Validator& it : state.validators) latest_start = std::max(latest_start, it.has_opened ? +it.epoch : 0);
    for (int epoch = 0; epoch < latest_start; ++epoch) {
      int voters = 0;
      for (std::size_t seat = 0; const Validator& it : state.validators)
        voters += rules_.is_member(seat++, epoch) && it.has_opened && it.child_votes_from <= epoch ? 1 : 0;
      if (voters >= 2) return "child";
    }
    return {};
  }

  // ---- the adversary

  void add_steps(const State& state, std::size_t seat, const std::array<Standings, epochs_max>& entries) {
    const Validator& validator = state.validators[seat];
    if (validator.has_opened || std::ranges::none_of(rules_.search.members, [&](int it) { return it >> seat & 1; }))
      return;
    const auto deliver = [&](auto handle) {
      State next = state;
      handle(next.validators[seat]);
      if (next.validators[seat] == validator) return;
      rules_.give_standings(next.validators[seat], seat);
      add(next);
    };
    const Orders orders = rules_.search.orders;
    for (int epoch = validator.learned + 1; epoch <= rules_.epochs(); ++epoch)
      deliver([&](Validator& it) { it.learned = static_cast<std::uint8_t>(epoch); });
    const auto requests = static_cast<Request>(rules_.is_member(seat, validator.epoch) ? rules_.search.requests : 0);
    for (Request request = 1; request <= requests; ++request) {
      if (orders != Orders::attempts) deliver([&](Validator& it) { rules_.on_fast_order(it, request); });
      if (orders != Orders::attempts && orders != Orders::both) continue;
      deliver([&](Validator& it) { rules_.on_attempt(it, request, state.prepared); });
      deliver([&](Validator& it) { rules_.on_release(it, request, state.prepared); });
    }
    for (int left = 0; left + 1 < rules_.epochs(); ++left)
      for_each_in(rules_.is_member(seat, left + 1) ? entries.at(static_cast<std::size_t>(left)) : 0,
                  [&](Standing entry) { deliver([&](Validator& it) { rules_.on_standings(it, left, entry); }); });
    if (orders == Orders::opening && state.certified != 0) deliver([&](Validator& it) { rules_.on_opening(it); });
  }

  // ---- equivalent states

  void add(State state) {
    form_certificates(state, &Validator::prepares, state.prepared);
    form_certificates(state, &Validator::confirms, state.certified);
    state.certified = static_cast<Ballots>(state.certified_requests() << 1);  // their epochs no longer matter
    drop_unused_standings(state);
    if (rules_.search.requests == 1) {
      state = sorted(state);
    } else {
      state = std::min(sorted(state), sorted(mirrored(state)));
    }
    seen_.add(std::bit_cast<Words>(state), at_);
  }

  // Also drops each vote that no other validator can join any more.
  void form_certificates(State& state, Ballots Validator::* votes, Ballots& certificates) const {
    Ballots once = 0;
    for (const Validator& it : state.validators) {
      certificates |= once & it.*votes;
      once |= it.*votes;
    }
    for (std::size_t seat = 0; seat < state.validators.size(); ++seat) {
      unsigned open = 0;
      for (std::size_t other = 0; other < state.validators.size(); ++other) {
        const Validator& it = state.validators[other];
        const int first = rules_.breaks(Rule::votes_in_ended_epoch) ? it.epoch : std::max(it.epoch, it.learned);
        for (int epoch = first; other != seat && epoch < rules_.epochs(); ++epoch)
          if (rules_.is_member(other, epoch)) open |= 0b110U << (2 * epoch);
      }
      state.validators[seat].*votes &= static_cast<Ballots>(open & ~unsigned{certificates});
    }
  }

  // Standings matter while a member of the next epoch can enter it or narrow its bound.
  void drop_unused_standings(State& state) const {
    for (int left = 0; left + 1 < rules_.epochs(); ++left) {
      bool are_used = false;
      for (std::size_t seat = 0; const Validator& it : state.validators)
        are_used |= rules_.is_member(seat++, left + 1) && !it.has_opened &&
                    (it.epoch <= left || (it.epoch == left + 1 && it.bound != 0));
      for (Validator& it : state.validators) {
        if (!are_used) it.given.at(static_cast<std::size_t>(left)) = 0;
        if (!are_used && it.epoch == left + 1) it.kept = 0;
      }
    }
    for (Validator& it : state.validators)
      if (it.epoch < it.learned && !rules_.breaks(Rule::votes_in_ended_epoch)) it.prepared = 0;
  }

  // Validators 1 and 2 are members of every epoch, and so is validator 0 if the seats never change.
  [[nodiscard]] State sorted(State state) const {
    const auto& members = rules_.search.members;
    const bool has_same_seats = std::ranges::count(members, members.front()) == std::ssize(members);
    std::sort(state.validators.begin() + (has_same_seats ? 0 : 1), state.validators.begin() + 3);
    return state;
  }

  Rules rules_;
  Seen<std::uint64_t> seen_{Words().size()};
  std::uint32_t at_ = Seen<std::uint64_t>::none;  // the state whose successors are being added
};

}  // namespace

SearchResult run(const Search& search) {
  ZEF_CHECK(!search.members.empty() && search.members.size() <= epochs_max && search.members.front() == 0b0111);
  ZEF_CHECK(std::ranges::all_of(search.members, [](int it) { return it == 0b0111 || it == 0b1110; }));
  return Searcher(search).run();
}

}  // namespace zef::model::skipping
