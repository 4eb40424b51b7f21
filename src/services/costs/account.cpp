#include "costs/account.h"

#include <algorithm>

namespace zef::costs {
namespace {

struct Span {
  WallTime from, to;
};

// How long at least one of these lasted.
Duration covered(std::vector<Span> spans) {
  std::ranges::sort(spans, {}, &Span::from);
  Duration sum{};
  WallTime end = WallTime::min();
  for (const Span& span : spans) {
    if (span.to <= end) continue;
    sum += span.to - std::max(span.from, end);
    end = span.to;
  }
  return sum;
}

}  // namespace

Account account_between(const Register& all, WallTime from, WallTime to) {
  Account account;
  std::vector<Span> spans;
  const auto ran = [&](WallTime begin, WallTime end) {
    begin = std::max(begin, from);
    end = std::min(end, to);
    if (begin < end) spans.push_back({begin, end});
  };
  WallTime known_from = WallTime::max();  // processes are remembered from here on
  for (const ProcessInfo& process : all.processes) {
    known_from = std::min(known_from, process.began);
    account.until = std::max(account.until, std::min(process.seen, to));
    ran(process.began, process.seen);
  }
  for (const UsagePeriod& period : all.history) {
    const WallTime end = period.from + period.length;
    if (end <= from || period.from >= to) continue;
    account.used += period.used;
    if (end <= known_from) ran(period.from, end);
  }
  account.time = covered(std::move(spans));
  return account;
}

std::vector<UsagePeriod> join_roles(const std::vector<UsagePeriod>& history) {
  std::vector<UsagePeriod> joined;
  for (const UsagePeriod& period : history) {
    const bool same = !joined.empty() && joined.back().from == period.from && joined.back().length == period.length;
    if (same)
      joined.back().used += period.used;
    else
      joined.push_back({.role = {}, .from = period.from, .length = period.length, .used = period.used});
  }
  return joined;
}

}  // namespace zef::costs
