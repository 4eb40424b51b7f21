#include "wallet/payments/reference_spellings.h"

#include <utf8proc.h>

#include <algorithm>
#include <cstdlib>
#include <memory>

#include "base/bytes.h"

namespace zef::wallet {
namespace {

// Text that is not UTF-8 stays as it is.
std::string in_normal_form(const std::string& text, utf8proc_option_t form) {
  utf8proc_uint8_t* mapped = nullptr;
  const utf8proc_ssize_t size = utf8proc_map(as_bytes(text).data(), std::ssize(text), &mapped, form);
  const std::unique_ptr<utf8proc_uint8_t, decltype(&std::free)> owner(mapped, &std::free);
  return size > 0 ? std::string(mapped, mapped + size) : text;
}

}  // namespace

std::vector<std::string> spellings_of(const std::string& reference) {
  std::vector<std::string> spellings;
  for (const std::string& form :
       {reference, in_normal_form(reference, UTF8PROC_COMPOSE), in_normal_form(reference, UTF8PROC_DECOMPOSE)}) {
    if (std::ranges::count(spellings, form) > 0) continue;
    spellings.push_back(form);
    // The shop's keys "/R" and R differ, so "//R" has no shorter spelling.
    if (!form.starts_with("//")) spellings.push_back(form.starts_with('/') ? form.substr(1) : "/" + form);
  }
  return spellings;
}

std::string plain_spelling(const std::string& reference) {
  return in_normal_form(reference.starts_with('/') ? reference : "/" + reference, UTF8PROC_COMPOSE);
}

}  // namespace zef::wallet
