// Reports changes of accounts as server-sent events:
//
//   credit   one that the account received: each once, in the order in which this validator learned of it. The event's id
//            is the number of credits with it: who comes back with that gets what came later
//   state    the account's signed state, at first and when it has changed. Its id is that of the last credit, so a
//            client has a cursor before it has a credit
//
// The gateway polls the validator once per period for each watched account, however many streams watch it. Streams that
// are up to date come first. The others catch up between the polls, the oldest stream first.
//
// Thread rule: the executor's thread.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>

#include "base/task.h"
#include "net/crowds.h"
#include "protocol/messages.h"
#include "rest/event_stream.h"

namespace zef::gateway {

class Events {
 public:
  struct Options {
    Duration period = std::chrono::seconds(1);  // between two polls of an account
    std::size_t streams_max = 5000;
    std::uint32_t page = 100;  // credits asked for at a time
  };
  // The result is empty if there is no response, or a refusal. The query is then repeated later.
  using Ask = std::function<Task<std::optional<protocol::Answer>>(protocol::Query)>;
  Events(Executor& executor, Ask ask, const Options& options)
      : executor_(executor), ask_(std::move(ask)), options_(options) {}

  // Whether add() may be called for this peer: there is room, or an address with more streams will lose one.
  [[nodiscard]] bool admits(const std::string& peer) const {
    return streams() < options_.streams_max || sources_.who_gives_way_to(peer);
  }
  // `now`: the account's current state. `after`: so many credits are known already; without it, all that it has now.
  void add(const protocol::SignedAccountState& now, std::optional<std::uint64_t> after, const std::string& peer,
           std::unique_ptr<net::HttpStream> stream);
  [[nodiscard]] std::size_t streams() const { return open_.size(); }

 private:
  struct Reader {
    net::ConnectionId id;
    std::string peer;
    rest::EventStream stream;
    std::uint64_t known = 0;                     // credits
    std::optional<protocol::AccountState> sent;  // the newest state
    bool has_caught_up = false;
  };
  using Readers = std::list<Reader>;

  Task<> watch(protocol::Uid account);
  Task<bool> poll(const protocol::Uid& account, Readers& readers);  // true: it took a period, and a backlog remains
  Task<bool> send_page(const protocol::Uid& account, Readers& readers, std::uint64_t from);  // false: none was read
  static const Reader* next_to_serve(const Readers& readers, std::uint64_t until);
  static void send_state(Reader& reader, const protocol::SignedAccountState& now, std::string& text);
  void end(Reader& reader);

  Executor& executor_;
  Ask ask_;
  Options options_;
  std::map<protocol::Uid, Readers> accounts_;
  std::map<net::ConnectionId, Reader*> open_;
  net::EvictionPolicy sources_;
  std::uint64_t added_ = 0;
  TaskScope scope_;  // last: what runs in it uses all of the above
};

}  // namespace zef::gateway
