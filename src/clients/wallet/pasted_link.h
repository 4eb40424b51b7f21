// Finds the parameters of a link in text that has passed through mail or chat: wrapped, quoted, escaped, or surrounded by
// other words. sdk/js/src/pasted_link.js does the same. Pure; any thread.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zef::wallet {

class PastedLink {
 public:
  explicit PastedLink(std::string_view text);

  [[nodiscard]] bool has(const std::string& name) const { return text_.contains(name + "="); }
  // The distinct values of a parameter that have this form, in lower case. A tracker may use the same name for others.
  [[nodiscard]] std::set<std::string> hex_values(const std::string& name, std::size_t digits) const;
  [[nodiscard]] std::set<std::string> account_values(const std::string& name) const;

 private:
  [[nodiscard]] std::vector<std::size_t> starts_of(const std::string& name) const;
  [[nodiscard]] std::size_t end_of_run(std::size_t start, std::string_view characters) const;
  [[nodiscard]] bool ends_word(std::size_t at) const;

  std::string text_;            // decoded, and without what can interrupt a link
  std::set<std::size_t> gaps_;  // where that was removed
};

}  // namespace zef::wallet
