#include "command.h"

#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/commands.h"
#include "files/descriptor.h"
#include "shard/testing/must.h"

namespace zef::forgeries {
namespace {

using shard::testing::must;

// Collects the standard output of this process and its children.
class Capture {
 public:
  Capture() {
    std::fflush(stdout);
    must(original_.valid() && ::dup2(file_.get(), STDOUT_FILENO) >= 0);
  }
  ~Capture() { ::dup2(original_.get(), STDOUT_FILENO); }

  [[nodiscard]] std::string text() const {
    std::fflush(stdout);
    std::string text(static_cast<std::size_t>(::lseek(file_.get(), 0, SEEK_END)), '\0');
    must(::pread(file_.get(), text.data(), text.size(), 0) == std::ssize(text));
    return text;
  }

 private:
  files::Descriptor original_{::dup(STDOUT_FILENO)};
  files::Descriptor file_{::memfd_create("output", MFD_CLOEXEC)};
};

int call(const std::vector<const char*>& arguments) {
  terminal::Program program;
  cli::add_audit_commands(program);
  program.app.parse(static_cast<int>(arguments.size()), arguments.data());
  const auto code = program.chosen();
  if (!code) std::puts(code.error().message.c_str());
  return static_cast<int>(code ? *code : terminal::exit_code_of(code.error().kind));
}

// A negative status is the signal that ended the program.
int spawn(const std::string& program, std::vector<const char*> arguments) {
  arguments.push_back(nullptr);
  ::pid_t child = 0;
  int status = 0;
  must(::posix_spawn(&child, program.c_str(), nullptr, nullptr, const_cast<char**>(arguments.data()), environ) == 0);
  must(::waitpid(child, &status, 0) == child);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

}  // namespace

Output Commands::run(const std::vector<std::string>& words) {
  ++count_;
  std::vector<const char*> arguments{"zef"};
  transcript_ = "zef";
  for (const std::string& word : words) {
    arguments.push_back(word.c_str());
    transcript_ += " " + word;
  }
  const Capture capture;
  const int status = program_.empty() ? call(arguments) : spawn(program_, arguments);
  const std::string text = capture.text();
  transcript_ += "\n  " + text;
  return {status, codec::parse_json(text).value_or(codec::Json())};
}

}  // namespace zef::forgeries
