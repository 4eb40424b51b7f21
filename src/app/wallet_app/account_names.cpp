#include "wallet_app/account_names.h"

#include "protocol/address.h"

namespace zef::wallet_app {
namespace {

// Digits and slashes, then a hyphen: whatever follows was meant as check characters, unless the whole is a name.
bool starts_like_address(std::string_view text) {
  const std::size_t end = text.find_first_not_of("0123456789/");
  return end != 0 && end != std::string_view::npos && text[end] == '-';
}

}  // namespace

bool resembles_address(const protocol::NetworkId& network, std::string_view text) {
  // parse_payee() calls a text mistyped only if it has the form of an address, which a typing error can destroy.
  constexpr std::size_t searched_bytes_max = 100;  // as a name has
  if (protocol::parse_payee(network, text)) return true;
  const auto fits = [&](const std::string& edited) {
    const auto written = protocol::split_payee(edited);
    return written && written->check && protocol::format_address(network, written->payee).ends_with(*written->check);
  };
  for (std::size_t at = 0; at <= text.size() && text.size() <= searched_bytes_max; ++at) {
    for (const char other : std::string_view("0123456789abcdefghjkmnpqrstvwxyz/.-"))
      if (fits(std::string(text).insert(at, 1, other)) || fits(std::string(text).replace(at, 1, 1, other))) return true;
    if (fits(std::string(text).erase(at, 1))) return true;
    if (at + 1 < text.size() && fits(std::string(text).replace(at, 2, {text[at + 1], text[at]}))) return true;
  }
  return false;
}

Result<std::optional<protocol::Payee>> resolve_payee(const protocol::NetworkId& network, const std::string& text,
                                                     const std::optional<protocol::Payee>& named) {
  auto read = protocol::parse_payee(network, text);
  if (named && resembles_address(network, text) && read != *named)
    return terminal::invalid_usage(
        "'{0}' is the name of account {1}, but could be a {2}checked address; rename the account with 'zef wallet name "
        "{1} NEW-NAME'",
        text, named->customer ? protocol::format_address(network, *named) : named->text(), read ? "" : "mistyped ");
  if (named) return named;
  if (read) return std::move(*read);
  if (read.error().kind == protocol::AddressError::Kind::malformed && !starts_like_address(text)) return std::nullopt;
  return fail(ErrorKind::invalid_input, read.error().message);
}

// Commands such as `restore` and `watch` run without a wallet.
void AccountNames::open() {
  session_ = WalletSession::open(flags_, Reach::offline, Keys::locked);
  if (session_)
    network_ = (*session_)->network.id;
  else if (const auto genesis = flags_.read_genesis())
    network_ = protocol::network_id_of(*genesis);
}

// Empty for a text that stays as it is.
Result<std::optional<protocol::Payee>> AccountNames::find(const std::string& text) {
  if (text.empty() || text == "burn" || protocol::Uid::parse(text)) return std::nullopt;
  if (!std::exchange(opened_, true)) open();
  if (!network_) return std::unexpected(session_.error());
  std::optional<protocol::Payee> named;
  if (session_) ZEF_TRY_SET(named, (*session_)->wallet->accounts().find_payee(text));
  return resolve_payee(*network_, text, named);
}

Result<void> AccountNames::replace(std::string& text) {
  ZEF_TRY_ASSIGN(const auto& found, find(text));
  if (found && found->customer)
    return terminal::invalid_usage(
        "'{}' is a deposit address, which can only receive a transfer; an account's own address is needed here", text);
  if (found) text = found->text();
  return {};
}

Result<void> AccountNames::replace_payee(std::string& text) {
  ZEF_TRY_ASSIGN(const auto& found, find(text));
  if (found) text = found->customer ? protocol::format_address(*network_, *found) : found->text();
  return {};
}

Result<void> AccountNames::check_recipient(const std::string& text) {
  const auto id = protocol::Uid::parse(text);
  if (!id && text != "burn") return {};
  if (!std::exchange(opened_, true)) open();
  if (!session_) return {};  // the command reports it
  const WalletSession& session = **session_;
  if (!has_read_labels_) {
    ZEF_TRY_ASSIGN(const auto& labels, session.wallet->accounts().ambiguous_labels());
    for (const wallet::Contact& label : labels) ambiguous_labels_.emplace(label.name, label.account);
    has_read_labels_ = true;
  }
  const auto named = ambiguous_labels_.find(text);
  if (named == ambiguous_labels_.end() || id == named->second) return {};
  const std::string other = id ? "is also the ID of " + session.address(*id) : std::string("also destroys the money");
  return terminal::invalid_usage(
      "the recipient '{0}' is the name of {1}, but {2}; write the checked address, or rename the account with 'zef "
      "wallet name {1} NEW-NAME'",
      text, session.address(named->second), other);
}

Result<void> AccountNames::replace(std::vector<std::string>& texts, std::size_t fields) {
  for (std::string& text : texts) {
    if (fields == 0) ZEF_TRY(replace(text));
    if (static_cast<std::size_t>(std::ranges::count(text, ':')) < fields) continue;
    for (std::size_t field = 0, begin = 0; field < fields; ++field) {
      const std::size_t size = text.find(':', begin) - begin;
      std::string account = text.substr(begin, size);
      if (field + 1 == fields) ZEF_TRY(check_recipient(account));
      ZEF_TRY(fields == 1 ? replace_payee(account) : replace(account));
      text.replace(begin, size, account);
      begin += account.size() + 1;
    }
  }
  return {};
}

}  // namespace zef::wallet_app
