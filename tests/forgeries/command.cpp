#include "command.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "cli/commands.h"
#include "files/descriptor.h"
#include "shard/testing/must.h"

namespace zef::forgeries {
namespace {

using shard::testing::must;

constexpr unsigned watch_seconds_max = 120;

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
int wait_for(::pid_t child) {
  int status = 0;
  must(::waitpid(child, &status, 0) == child);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

int spawn(const std::string& program, std::vector<const char*> arguments) {
  arguments.push_back(nullptr);
  ::pid_t child = 0;
  must(::posix_spawn(&child, program.c_str(), nullptr, nullptr, const_cast<char**>(arguments.data()), environ) == 0);
  return wait_for(child);
}

}  // namespace

std::vector<const char*> Commands::arguments_of(const std::vector<std::string>& words) {
  ++count_;
  std::vector<const char*> arguments{"zef"};
  transcript_ = "zef";
  for (const std::string& word : words) {
    arguments.push_back(word.c_str());
    transcript_ += " " + word;
  }
  return arguments;
}

Output Commands::watch(const std::vector<std::string>& words,
                       const std::function<bool(const codec::Json&)>& wants_more) {
  std::vector<const char*> arguments = arguments_of(words);
  std::array<int, 2> ends{};
  std::fflush(stdout);
  must(::pipe2(ends.data(), O_CLOEXEC) == 0);
  const ::pid_t child = ::fork();
  must(child >= 0);
  if (child == 0) {
    ::dup2(ends[1], STDOUT_FILENO);
    ::alarm(watch_seconds_max);
    if (program_.empty()) ::_exit(call(arguments));
    arguments.push_back(nullptr);
    ::execv(program_.c_str(), const_cast<char**>(arguments.data()));
    ::_exit(127);
  }
  ::close(ends[1]);
  const files::Descriptor pipe(ends[0]);
  Output output;
  std::string text;
  std::array<char, 4096> buffer{};
  bool goes_on = true;
  std::exception_ptr failure;
  for (::ssize_t size = 0; (size = ::read(pipe.get(), buffer.data(), buffer.size())) > 0;) {
    text.append(buffer.data(), static_cast<std::size_t>(size));
    for (std::size_t end = 0; goes_on && (end = text.find('\n')) != std::string::npos; text.erase(0, end + 1)) {
      transcript_ += "\n  " + text.substr(0, end);
      output.json = codec::parse_json(text.substr(0, end)).value_or(codec::Json());
      try {
        goes_on = wants_more(output.json);
      } catch (const std::exception&) {
        failure = std::current_exception();
        goes_on = false;
      }
      if (!goes_on) ::kill(child, SIGTERM);
    }
  }
  output.status = wait_for(child);
  if (failure) std::rethrow_exception(failure);
  return output;
}

Output Commands::run(const std::vector<std::string>& words) {
  const std::vector<const char*> arguments = arguments_of(words);
  const Capture capture;
  const int status = program_.empty() ? call(arguments) : spawn(program_, arguments);
  const std::string text = capture.text();
  transcript_ += "\n  " + text;
  return {status, codec::parse_json(text).value_or(codec::Json())};
}

}  // namespace zef::forgeries
