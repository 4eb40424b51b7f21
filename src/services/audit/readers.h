// Runs the reading steps of all sources, and keeps a slow one from holding up the others.
//
// Without a share, sources are read one after another, to the end. With one, they are read concurrently, and a pass waits
// only that long. A source that is not done continues in the background, except while the workspace's `may_read` is reset.
//
// Thread rule: that of the workspace.
#pragma once

#include "audit/source.h"

namespace zef::audit {

class Readers {
 public:
  // The workspace and the sources must outlive this.
  Readers(Workspace& work, std::deque<Source>& sources, std::optional<Duration> share)
      : work_(work), sources_(sources), share_(share), lanes_(sources.size()) {}

  // Both return with no source running, until resume().
  Task<> read_news();
  Task<> read_further_back();
  // After a review that has taken this long. The next wait is longer if reviews would otherwise take much of the time.
  void resume(Duration review);
  // For how long the source has been reading; nothing if it is done.
  [[nodiscard]] std::optional<Duration> busy_for(const Source& source) const;

 private:
  struct Lane {
    std::optional<MonotonicTime> busy_since;
    bool is_awaited = false;  // it has started in this step
    bool is_reviewed = true;  // its last outcome; until then it does not start again, so that no error is missed
  };
  Task<> read_in_turn();
  Task<> run(Lane& lane, Task<> step);
  Task<> wait();

  Workspace& work_;
  std::deque<Source>& sources_;
  std::optional<Duration> share_;
  std::vector<Lane> lanes_;
  Duration review_{};
  bool has_any_ended_ = false;
  Event step_ended_{work_.executor};
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::audit
