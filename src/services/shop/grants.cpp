#include "shop/grants.h"

#include <algorithm>

namespace zef::shop {

void Grants::add(Grant grant) {
  if (std::ranges::find(grants_, grant.number, &Grant::number) != grants_.end()) return;
  sum_ += grant.cost();
  grants_.push_back(std::move(grant));
}

void Grants::replace(std::deque<Grant> grants) {
  grants_ = std::move(grants);
  sum_ = 0;
  for (const Grant& grant : grants_) sum_ += grant.cost();
}

void Grants::forget(WallTime now) {
  while (!grants_.empty() && grants_.front().at + period <= now) {
    sum_ -= grants_.front().cost();
    grants_.pop_front();
  }
}

const Grant* Grants::find(const std::string& target, WallTime now) {
  forget(now);
  const auto found = std::ranges::find_if(grants_, [&, account = protocol::Uid::parse(target)](const Grant& grant) {
    return grant.target == target || grant.account == account;
  });
  return found == grants_.end() ? nullptr : &*found;
}

protocol::Balance Grants::sum(WallTime now) {
  forget(now);
  return sum_;
}

std::optional<Duration> Grants::count(const std::string& address, std::size_t most, WallTime now) {
  const auto is_over = [now](WallTime at) { return at + period <= now; };
  if (swept_ + std::chrono::hours(1) <= now) {  // addresses that never come back
    swept_ = now;
    std::erase_if(addresses_, [&](const auto& entry) { return is_over(entry.second.back()); });
  }
  std::deque<WallTime>& times = addresses_[address];
  while (!times.empty() && is_over(times.front())) times.pop_front();
  if (times.size() >= most) return times.front() + period - now;
  times.push_back(now);
  return std::nullopt;
}

void Grants::take_back(const std::string& address) {
  const auto found = addresses_.find(address);
  if (found == addresses_.end()) return;
  found->second.pop_back();
  if (found->second.empty()) addresses_.erase(found);
}

}  // namespace zef::shop
