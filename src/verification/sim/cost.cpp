#include "sim/cost.h"

#include <cstdint>
#include <cstdlib>
#include <new>

namespace zef::sim {
namespace {

constexpr std::uint64_t signature_ps = 15'000'000;  // one of several that are checked together
constexpr std::uint64_t allocation_ps = 50'000;     // with what is done with it
constexpr std::uint64_t byte_ps = 250;              // written and read once, some of them hashed

thread_local std::uint64_t picoseconds = 0;

}  // namespace

Duration cost_so_far() { return std::chrono::nanoseconds(picoseconds / 1000); }
void count_signature() { picoseconds += signature_ps; }

Uncounted::Uncounted() : before_(picoseconds) {}
Uncounted::~Uncounted() { picoseconds = before_; }

}  // namespace zef::sim

// For all of the program: what else allocates (arrays, aligned objects) does so by malloc, too.
void* operator new(std::size_t size) {
  zef::sim::picoseconds += zef::sim::allocation_ps + size * zef::sim::byte_ps;
  void* room = std::malloc(size == 0 ? 1 : size);  // NOLINT(cppcoreguidelines-no-malloc)
  if (room == nullptr) throw std::bad_alloc();
  return room;
}
void operator delete(void* room) noexcept { std::free(room); }               // NOLINT(cppcoreguidelines-no-malloc)
void operator delete(void* room, std::size_t) noexcept { std::free(room); }  // NOLINT(cppcoreguidelines-no-malloc)
