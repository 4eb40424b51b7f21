// Makes one payment with the wallet of a local network:  pay <directory> <from> <to> <amount>
#include <wallet/session.h>

#include <charconv>
#include <filesystem>
#include <iostream>
#include <string>
#include <string_view>

using zef::protocol::Account;
using zef::protocol::Amount;
using zef::protocol::Uid;

namespace {

int failed(std::string_view why) {
  std::cerr << "pay: " << why << "\n";
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 5) return failed("usage: pay <directory> <from> <to> <amount>");
  const std::filesystem::path directory = argv[1];
  const auto from = Uid::parse(argv[2]);
  const auto to = Uid::parse(argv[3]);
  const std::string_view digits = argv[4];
  std::uint64_t amount = 0;
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), amount);
  if (!from || !to || error != std::errc() || end != digits.end())
    return failed("<from> and <to> must be account IDs such as 3/0, and <amount> a whole number");

  const auto session = zef::wallet::Session::open({.wallet = directory / "wallet.sqlite",
                                                   .genesis = directory / "genesis.json",
                                                   .network = directory / "network.json"});
  if (!session) return failed(session.error().message);
  zef::wallet::Session& wallet = **session;

  const auto passphrase = zef::crypto::passphrase_from_file(directory / "passphrase");
  if (!passphrase) return failed(passphrase.error().message);
  if (const auto unlocked = wallet.unlock(*passphrase); !unlocked) return failed(unlocked.error().message);

  // Returns once a quorum has executed the payment. If the program is killed first, the account's next operation
  // completes this one.
  const auto paid = wallet.run(wallet.wallet->transfer(*from, {{.recipient = Account{*to}, .amount = Amount(amount)}}));
  if (!paid) return failed(paid.error().message);
  std::cout << "the payment is final; fee " << paid->fee.value() << "\n";

  const auto account = wallet.wallet->account(*from);
  if (!account) return failed(account.error().message);
  std::cout << "account " << from->text() << " is at operation " << account->chain.next.value() << "\n";
  return 0;
}
