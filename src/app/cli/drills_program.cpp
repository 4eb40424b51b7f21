#include "cli/drills_program.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace zef::cli {

namespace {

// Returns only if it fails.
Error execute_drills_program(const char* const* argv) {
  std::error_code unreadable;
  const std::filesystem::path self = std::filesystem::read_symlink("/proc/self/exe", unreadable);
  if (unreadable) return {ErrorKind::io, "cannot find zef-drills: /proc/self/exe: " + unreadable.message()};
  const std::filesystem::path path = self.parent_path() / "zef-drills";
  std::string cause = "it is zef under another name";  // which would execute itself without end
  if (!std::filesystem::equivalent(self, path, unreadable)) {
    ::execv(path.c_str(), const_cast<char* const*>(argv));
    cause = std::strerror(errno);
  }
  return {ErrorKind::io, fmt::format("cannot run {}, which has the benchmarks and drills: {}; in a checkout, run 'make "
                                     "build', and elsewhere install it beside zef",
                                     path.string(), cause)};
}

}  // namespace

void add_drills_names(terminal::Program& program) {
  terminal::add_group(program.app, "drill", drill_description);
  terminal::add_group(program.app, "bench", bench_description);
}

Result<void> forward_to_drills_program(int argc, const char* const* argv) {
  std::vector<std::string_view> words(argv + std::min(argc, 1), argv + argc);
  std::erase_if(words, [](std::string_view word) { return word.starts_with('-'); });  // no flag before them has a value
  const auto follows = [&](std::initializer_list<std::string_view> start) {
    return words.size() > start.size() && std::equal(start.begin(), start.end(), words.begin()) &&
           (words[start.size()] == "drill" || words[start.size()] == "bench");
  };
  if (follows({}) || follows({"help"})) return std::unexpected(execute_drills_program(argv));
  // Without that program, these two describe the other commands.
  if (follows({"completion", "words"}) || (!words.empty() && words.front() == "manual"))
    (void)execute_drills_program(argv);
  return {};
}

}  // namespace zef::cli
