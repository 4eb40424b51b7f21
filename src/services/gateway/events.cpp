#include "gateway/events.h"

#include <algorithm>
#include <utility>

#include "codec/json.h"

namespace zef::gateway {

using namespace protocol;

void Events::add(const SignedAccountState& now, std::optional<std::uint64_t> after, const std::string& peer,
                 std::unique_ptr<net::HttpStream> stream) {
  if (streams() >= options_.streams_max) end(*open_.at(sources_.who_gives_way_to(peer).value()));
  const Uid& account = now.state.account;
  Readers& readers = accounts_[account];
  Reader& reader = readers.emplace_back(Reader{.id = net::ConnectionId{++added_},
                                               .peer = peer,
                                               .stream = {executor_, std::move(stream)},
                                               .known = after.value_or(now.state.received)});
  open_.emplace(reader.id, &reader);
  sources_.add(peer, reader.id);
  std::string text;
  send_state(reader, now, text);
  if (readers.size() == 1) scope_.spawn(watch(account));
}

void Events::end(Reader& reader) {
  reader.stream.end();
  sources_.remove(reader.peer, reader.id);
  open_.erase(reader.id);
}

Task<> Events::watch(Uid account) {
  Readers& readers = accounts_.at(account);  // stays where it is
  while (true) {
    const bool has_backlog = co_await poll(account, readers);
    if (!has_backlog) co_await sleep_for(executor_, options_.period);
    for (Reader& reader : readers) {
      reader.stream.keep_alive();
      if (!reader.stream.open()) end(reader);
    }
    readers.remove_if([](const Reader& reader) { return !reader.stream.open(); });
    if (readers.empty()) break;
  }
  accounts_.erase(account);
}

// `text` is made once for all readers.
void Events::send_state(Reader& reader, const SignedAccountState& now, std::string& text) {
  if (reader.known >= now.state.received) reader.has_caught_up = true;
  if (reader.known != now.state.received || reader.sent == now.state) return;
  if (text.empty()) text = rest::event_text(reader.known, "state", codec::json_line(codec::to_json(now)));
  reader.stream.send(text);
  reader.sent = now.state;
}

const Events::Reader* Events::next_to_serve(const Readers& readers, std::uint64_t until) {
  const Reader* next = nullptr;
  for (const Reader& reader : readers) {
    if (!reader.stream.open() || reader.known >= until) continue;
    if (next == nullptr || (reader.has_caught_up && (!next->has_caught_up || reader.known < next->known)))
      next = &reader;
  }
  return next;
}

Task<bool> Events::poll(const Uid& account, Readers& readers) {
  const auto answer = co_await ask_(QueryAccount{account, {}});
  const auto* now = answer ? std::get_if<SignedAccountState>(&*answer) : nullptr;
  if (now == nullptr) co_return false;
  std::string text;
  MonotonicTime backlog_end = MonotonicTime::max();
  while (true) {
    for (Reader& reader : readers) send_state(reader, *now, text);
    const Reader* next = next_to_serve(readers, now->state.received);
    if (next == nullptr) co_return false;
    if (!next->has_caught_up) {
      if (executor_.now() >= backlog_end) co_return true;
      backlog_end = std::min<MonotonicTime>(backlog_end, executor_.now() + options_.period);
    }
    const bool was_read = co_await send_page(account, readers, next->known);
    if (!was_read) co_return false;
  }
}

Task<bool> Events::send_page(const Uid& account, Readers& readers, std::uint64_t from) {
  const auto answer = co_await ask_(QueryReceived{account, from, options_.page});
  const auto* page = answer ? std::get_if<ReceivedPage>(&*answer) : nullptr;
  if (page == nullptr || page->credits.empty()) co_return false;
  for (std::size_t i = 0; i < page->credits.size(); ++i) {
    const std::uint64_t number = from + i;
    std::string text;
    for (Reader& reader : readers) {
      if (reader.known != number) continue;
      if (text.empty())
        text = rest::event_text(number + 1, "credit", codec::json_line(codec::to_json(page->credits[i])));
      reader.stream.send(text);
      reader.known = number + 1;
    }
  }
  co_return true;
}

}  // namespace zef::gateway
