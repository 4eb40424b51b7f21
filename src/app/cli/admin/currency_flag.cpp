#include "cli/admin/currency_flag.h"

#include "client/tags.h"
#include "net/system_rng.h"
#include "protocol/effects.h"

namespace zef::cli {

void add_currency_option(CLI::App& app, std::optional<protocol::Currency>& currency) {
  const auto set = [&currency](const std::string& text) {
    currency = protocol::Currency::parse(text);
    if (!currency)
      throw CLI::ValidationError("--currency", "expected 3 to 8 capital letters and 0 to 9 decimals, such as EUR:2");
  };
  app.add_option_function<std::string>(
      "--currency", set,
      "Currency of a new network, as CODE:DECIMALS, such as EUR:6. It becomes part of the network's name, and cannot "
      "change. Default: none, so amounts are plain units");
}

std::string typical_fee_line(const protocol::Genesis& genesis) {
  using namespace protocol;
  const Currency currency = Currency::of_network(genesis.network_name);
  if (!currency) return "";
  net::SystemRng rng;
  const Payment one{protocol::Account{Uid::genesis(1)}, Amount(1), {}};
  const Request payment{
      first_epoch, Uid::genesis(0), {}, {}, client::tagged({&one, 1}, client::random_tag(rng), WallTime()).value()};
  const Amount fee = client::fee_with_tag(fee_of(Network(genesis), payment), payment.operation);
  return fmt::format("a typical payment costs a fee of {}\n", currency.format(fee));
}

}  // namespace zef::cli
