#include "crypto/passphrase.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <pty.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <csignal>
#include <functional>
#include <string>

#include "base/testing/temp_directory.h"
#include "crypto/secret_text.h"
#include "files/private_file.h"

namespace zef::crypto {
namespace {

Result<std::string> text_of(const Result<SecretBytes>& secret) {
  if (!secret) return std::unexpected(secret.error());
  return std::string(as_text(secret->view()));
}

// From a pipe that holds `text`.
Result<std::string> from_pipe(std::string_view text, std::string* rest = nullptr) {
  int ends[2];
  EXPECT_EQ(::pipe2(ends, O_CLOEXEC), 0);
  EXPECT_EQ(::write(ends[1], text.data(), text.size()), static_cast<ssize_t>(text.size()));
  ::close(ends[1]);
  const auto passphrase = text_of(passphrase_from_descriptor(ends[0]));
  if (rest != nullptr) {
    char buffer[100];
    const ssize_t got = ::read(ends[0], buffer, sizeof buffer);
    rest->assign(buffer, static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  }
  ::close(ends[0]);
  return passphrase;
}

TEST(PassphraseFromDescriptor, takes_one_line) {
  EXPECT_EQ(from_pipe("secret\n"), "secret");
  EXPECT_EQ(from_pipe("secret"), "secret");
  EXPECT_EQ(from_pipe("secret\r\n"), "secret");
  EXPECT_EQ(from_pipe(" with spaces \n"), " with spaces ");
}

TEST(PassphraseFromDescriptor, leaves_what_follows_the_line) {
  std::string rest;
  EXPECT_EQ(from_pipe("first\nsecond\n", &rest), "first");
  EXPECT_EQ(rest, "second\n");
}

TEST(PassphraseFromDescriptor, refuses_nothing_and_too_much) {
  for (const char* empty : {"", "\n", "\r\n"}) EXPECT_EQ(from_pipe(empty).error().kind, ErrorKind::invalid_input);
  const std::string longest(passphrase_size_max, 'x');
  EXPECT_EQ(from_pipe(longest), longest);
  EXPECT_EQ(from_pipe(longest + "\r\n"), longest);
  EXPECT_EQ(from_pipe(longest + "x").error().kind, ErrorKind::invalid_input);
  EXPECT_EQ(from_pipe(longest + longest).error().kind, ErrorKind::invalid_input);
  EXPECT_EQ(text_of(passphrase_from_descriptor(-1)).error().kind, ErrorKind::io);
}

// "sécret" and U+1F511, as editors save it.
const std::string shown =
    "s\xc3\xa9"
    "cret\xf0\x9f\x94\x91";
std::string utf16(std::string_view line_end, bool little) {
  std::u16string text =
      u"\ufeff"
      u"s\u00e9cret\U0001f511";
  for (const char c : line_end) text += static_cast<char16_t>(c);
  std::string bytes;
  for (const char16_t unit : text) {
    const char high = static_cast<char>(unit >> 8), low = static_cast<char>(unit & 0xff);
    bytes += little ? std::string{low, high} : std::string{high, low};
  }
  return bytes;
}

TEST(PassphraseFromDescriptor, is_what_the_text_shows_whatever_mark_it_begins_with) {
  for (const char* end : {"", "\n", "\r\n"}) {
    EXPECT_EQ(from_pipe("\xef\xbb\xbf" + shown + end), shown);
    EXPECT_EQ(from_pipe(utf16(end, true)), shown);
    EXPECT_EQ(from_pipe(utf16(end, false)), shown);
  }
  std::string rest;
  EXPECT_EQ(from_pipe(utf16("\r\n", true) + "second", &rest), shown);
  EXPECT_EQ(rest, "second");
}

TEST(PassphraseFromFile, is_what_the_text_shows_whatever_mark_it_begins_with) {
  const testing::TempDirectory directory;
  int number = 0;
  const auto read = [&](const std::string& content) {
    const auto path = directory.path() / std::to_string(number++);
    EXPECT_TRUE(files::write_private_file(path, as_bytes(content)).has_value());
    return text_of(passphrase_from_file(path));
  };
  for (const char* end : {"", "\n", "\r\n", "\r\n\r\n", "\n\n", "\n  \n", "\r\n\t\r\n"}) {
    EXPECT_EQ(read(shown + end), shown);
    EXPECT_EQ(read("\xef\xbb\xbf" + shown + end), shown);
    EXPECT_EQ(read(utf16(end, true)), shown);
    EXPECT_EQ(read(utf16(end, false)), shown);
  }
  for (const std::string& broken : {std::string("\xff\xfes"), std::string("\xff\xfe\0\xd8s\0", 6)}) {
    const auto refused = read(broken);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().kind, ErrorKind::invalid_input);
    EXPECT_NE(refused.error().message.find("save it as UTF-8"), std::string::npos);
  }
}

TEST(PassphraseFromFile, opens_what_was_sealed_under_the_mark) {
  const testing::TempDirectory directory;
  const auto path = directory.path() / "marked";
  ASSERT_TRUE(files::write_private_file(path, as_bytes("\xef\xbb\xbfsecret\r\n")).has_value());
  const auto passphrase = passphrase_from_file(path);
  ASSERT_TRUE(passphrase);
  const auto opened_under = [&](std::string_view sealed) {
    return open_with(*passphrase, [&](const SecretBytes& secret) -> Result<std::string> {
      if (as_text(secret.view()) != sealed)
        return fail(ErrorKind::refused, "tried " + std::string(as_text(secret.view())));
      return std::string(sealed);
    });
  };
  EXPECT_EQ(opened_under("secret"), "secret");
  EXPECT_EQ(opened_under("\xef\xbb\xbfsecret"), "\xef\xbb\xbfsecret");
  EXPECT_EQ(opened_under("other").error().message, "tried secret");
}

TEST(PassphraseFromFile, opens_with_spaces_at_its_end_or_without) {
  const testing::TempDirectory directory;
  const auto path = directory.path() / "spaces";
  ASSERT_TRUE(files::write_private_file(path, as_bytes(" two words \t\r\n")).has_value());
  const auto passphrase = passphrase_from_file(path);
  ASSERT_TRUE(passphrase);
  EXPECT_EQ(as_text(passphrase->view()), " two words \t");
  for (const std::string_view sealed : {" two words \t", " two words", "two words"}) {
    const auto opened = open_with(*passphrase, [&](const SecretBytes& secret) -> Result<void> {
      if (as_text(secret.view()) != sealed) return fail(ErrorKind::refused, "wrong");
      return {};
    });
    EXPECT_EQ(opened.has_value(), sealed != "two words") << sealed;
  }
}

TEST(Passphrase, opens_with_composed_or_decomposed_accents) {
  const auto opens = [](std::string_view given, std::string_view sealed) {
    const Passphrase passphrase(secret_copy(as_bytes(given)));
    const auto open = [&](const SecretBytes& secret) -> Result<void> {
      if (as_text(secret.view()) != sealed) return fail(ErrorKind::refused, "wrong");
      return {};
    };
    return open_with(passphrase, open).has_value();
  };
  const std::string composed = "cr\u00e8me br\u00fbl\u00e9e \ud55c";
  const std::string decomposed = "cre\u0300me bru\u0302le\u0301e \u1112\u1161\u11ab";
  const std::string mixed = "cre\u0300me br\u00fbl\u00e9e \ud55c";
  for (const std::string& given : {composed, decomposed, mixed}) {
    EXPECT_TRUE(opens(given, given));
    EXPECT_TRUE(opens(given, composed));
    EXPECT_TRUE(opens(given, decomposed));
    EXPECT_FALSE(opens(given, "creme brulee \ud55c"));
  }
}

TEST(Passphrase, costs_no_second_derivation_unless_it_has_another_spelling) {
  for (const std::string_view text : {"secret", "\u20ac\u00df", "s\xe9 is Windows-1252"})
    EXPECT_TRUE(other_readings(Passphrase(secret_copy(as_bytes(text)))).empty()) << text;
  EXPECT_EQ(other_readings(Passphrase(secret_copy(as_bytes("\u00e9")))).size(), 1U);
}

TEST(PassphraseFromFile, says_that_accents_may_be_saved_in_another_way) {
  const testing::TempDirectory directory;
  const auto refused = [&](const std::string& content) {
    const auto path = directory.path() / std::to_string(content.size());
    EXPECT_TRUE(files::write_private_file(path, as_bytes(content)).has_value());
    const auto passphrase = passphrase_from_file(path);
    EXPECT_TRUE(passphrase);
    return open_with(*passphrase, [](const SecretBytes&) -> Result<void> { return fail(ErrorKind::refused, "wrong"); })
        .error()
        .message;
  };
  EXPECT_EQ(refused("secret"), "wrong");
  EXPECT_NE(refused("s\xe9"
                    "cret\n")
                .find("wrong; it has characters beyond ASCII"),
            std::string::npos);  // Windows-1252
}

TEST(PassphraseFromFile, takes_the_line_and_nothing_wider_than_0600) {
  const testing::TempDirectory directory;
  const auto path = directory.path() / "passphrase";
  ASSERT_TRUE(files::write_private_file(path, as_bytes("secret\n")).has_value());
  EXPECT_EQ(text_of(passphrase_from_file(path)), "secret");
  ASSERT_EQ(::chmod(path.c_str(), 0640), 0);
  const auto wide = text_of(passphrase_from_file(path));
  EXPECT_EQ(wide.error().kind, ErrorKind::refused);
  EXPECT_NE(wide.error().message.find("chmod 600"), std::string::npos);
  EXPECT_EQ(text_of(passphrase_from_file(directory.path() / "none")).error().kind, ErrorKind::not_found);
}

TEST(PassphraseFromFile, refuses_several_lines_and_none) {
  const testing::TempDirectory directory;
  ASSERT_TRUE(files::write_private_file(directory.path() / "two", as_bytes("one\ntwo\n")).has_value());
  EXPECT_EQ(text_of(passphrase_from_file(directory.path() / "two")).error().kind, ErrorKind::invalid_input);
  ASSERT_TRUE(files::write_private_file(directory.path() / "empty", as_bytes("\n")).has_value());
  EXPECT_EQ(text_of(passphrase_from_file(directory.path() / "empty")).error().kind, ErrorKind::invalid_input);
}

// A child process at a terminal of its own asks for a passphrase; the test sits at the keyboard.
class Prompt : public ::testing::Test {
 protected:
  void start(Confirm confirm) {
    start([confirm] { return passphrase_from_prompt("Passphrase: ", confirm); });
  }
  void start(const std::function<Result<SecretBytes>()>& ask) {
    char name[100];
    ASSERT_EQ(::openpty(&keyboard_, &terminal_, name, nullptr, nullptr), 0);
    int ends[2];
    ASSERT_EQ(::pipe(ends), 0);
    child_ = ::fork();
    ASSERT_GE(child_, 0);
    if (child_ == 0) {
      ::setsid();
      ::signal(SIGINT, SIG_DFL);             // a shell starts background jobs with it ignored, and so would this child
      const int own = ::open(name, O_RDWR);  // becomes the terminal that sends Ctrl-C
      const auto passphrase = ask();
      const std::string answer =
          passphrase ? "got " + std::string(as_text(passphrase->view())) : "failed " + passphrase.error().message;
      [[maybe_unused]] const ssize_t written = ::write(ends[1], answer.data(), answer.size());
      ::close(own);
      ::_exit(0);
    }
    ::close(ends[1]);
    answer_ = ends[0];
  }
  void TearDown() override {
    if (child_ > 0 && !reaped_) {
      ::kill(child_, SIGKILL);
      ::waitpid(child_, nullptr, 0);
    }
    for (const int fd : {keyboard_, terminal_, answer_})
      if (fd >= 0) ::close(fd);
  }

  // Reads the screen until it has shown `text` (again).
  void wait_for(std::string_view text) {
    while (screen_.find(text, seen_) == std::string::npos) {
      char buffer[200];
      const ssize_t got = ::read(keyboard_, buffer, sizeof buffer);
      ASSERT_GT(got, 0) << screen_;
      screen_.append(buffer, static_cast<std::size_t>(got));
    }
    seen_ = screen_.find(text, seen_) + text.size();
  }
  void type(std::string_view keys) {
    ASSERT_EQ(::write(keyboard_, keys.data(), keys.size()), static_cast<ssize_t>(keys.size()));
  }
  std::string answer() {
    std::string text;
    char buffer[200];
    for (ssize_t got = 0; (got = ::read(answer_, buffer, sizeof buffer)) > 0;)
      text.append(buffer, static_cast<std::size_t>(got));
    return text;
  }
  int wait_for_end() {
    int status = 0;
    EXPECT_EQ(::waitpid(child_, &status, 0), child_);
    reaped_ = true;
    return status;
  }
  [[nodiscard]] bool echoes() const {
    termios settings{};
    EXPECT_EQ(::tcgetattr(terminal_, &settings), 0);
    return (settings.c_lflag & ECHO) != 0;
  }

  std::string screen_;

 private:
  int keyboard_ = -1;
  int terminal_ = -1;
  int answer_ = -1;
  pid_t child_ = -1;
  bool reaped_ = false;
  std::size_t seen_ = 0;
};

TEST_F(Prompt, takes_a_line_without_showing_it) {
  start(Confirm::no);
  wait_for("Passphrase: ");
  EXPECT_FALSE(echoes());
  type("open sesame\n");
  EXPECT_EQ(answer(), "got open sesame");
  EXPECT_EQ(wait_for_end(), 0);
  wait_for("\n");
  EXPECT_EQ(screen_.find("sesame"), std::string::npos);
  EXPECT_TRUE(echoes());
}

TEST_F(Prompt, asks_twice_for_a_new_one) {
  start(Confirm::yes);
  wait_for("Passphrase: ");
  type("new one\n");
  wait_for("Again: ");
  type("new one\n");
  EXPECT_EQ(answer(), "got new one");
}

TEST_F(Prompt, refuses_two_different_ones) {
  start(Confirm::yes);
  wait_for("Passphrase: ");
  type("new one\n");
  wait_for("Again: ");
  type("new two\n");
  EXPECT_EQ(answer(), "failed the two passphrases differ");
}

TEST_F(Prompt, an_interrupt_ends_the_program_with_the_terminal_restored) {
  start(Confirm::no);
  wait_for("Passphrase: ");
  EXPECT_FALSE(echoes());
  type("half\x03");
  EXPECT_EQ(answer(), "");
  const int status = wait_for_end();
  ASSERT_TRUE(WIFSIGNALED(status));
  EXPECT_EQ(WTERMSIG(status), SIGINT);
  EXPECT_TRUE(echoes());
}

TEST_F(Prompt, asks_again_after_a_stop) {
  start(Confirm::no);
  wait_for("Passphrase: ");
  type("\x1a");  // Ctrl-Z; this child has no shell to go back to, so it goes on at once
  wait_for("Passphrase: ");
  EXPECT_FALSE(echoes());
  type("after\n");
  EXPECT_EQ(answer(), "got after");
}

TEST_F(Prompt, an_end_of_input_is_an_empty_passphrase) {
  start(Confirm::no);
  wait_for("Passphrase: ");
  type("\x04");
  EXPECT_EQ(answer(), "failed the passphrase is empty");
}

TEST_F(Prompt, takes_a_long_text_in_lines_that_are_typed) {
  start([] { return secret_text_from_prompt("Words: ", 3); });
  wait_for("Words: ");
  type("one two\n");
  wait_for("remaining words: ");
  EXPECT_FALSE(echoes());
  type("three\n");
  EXPECT_EQ(answer(), "got one two\nthree");
}

TEST_F(Prompt, takes_a_long_text_in_lines_that_are_pasted) {
  start([] { return secret_text_from_prompt("Words: ", 2); });
  wait_for("Words: ");
  type("one two\nthree four\nfive\n");
  EXPECT_EQ(answer(), "got one two\nthree four\nfive");
}

TEST_F(Prompt, an_empty_line_ends_a_long_text) {
  start([] { return secret_text_from_prompt("Words: ", 12); });
  wait_for("Words: ");
  type("one\n\n");
  EXPECT_EQ(answer(), "got one\n");
}

TEST(SecretText, comes_from_files_and_descriptors_without_a_mark) {
  const testing::TempDirectory directory;
  const auto path = directory.path() / "words";
  ASSERT_TRUE(files::write_private_file(path, as_bytes("\xef\xbb\xbfone\r\ntwo\n")).has_value());
  EXPECT_EQ(text_of(secret_text_from_file(path)), "one\r\ntwo\n");
  ASSERT_EQ(::chmod(path.c_str(), 0644), 0);
  EXPECT_EQ(text_of(secret_text_from_file(path)).error().kind, ErrorKind::refused);
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  EXPECT_EQ(text_of(secret_text_from_descriptor(file)), "one\r\ntwo\n");
  ::close(file);
  const int endless = ::open("/dev/zero", O_RDONLY | O_CLOEXEC);
  EXPECT_EQ(text_of(secret_text_from_descriptor(endless)).error().kind, ErrorKind::invalid_input);
  ::close(endless);
  EXPECT_EQ(text_of(secret_text_from_descriptor(-1)).error().kind, ErrorKind::io);
}

TEST(PassphraseFromPrompt, says_how_to_do_without_a_terminal) {
  const auto none = passphrase_from_prompt("Passphrase: ", Confirm::no, "/nonexistent/terminal");
  ASSERT_FALSE(none.has_value());
  EXPECT_EQ(none.error().kind, ErrorKind::invalid_input);
  EXPECT_NE(none.error().message.find("file descriptor"), std::string::npos);
  EXPECT_EQ(passphrase_from_prompt("Passphrase: ", Confirm::no, "/dev/null").error().kind, ErrorKind::io);
}

}  // namespace
}  // namespace zef::crypto
