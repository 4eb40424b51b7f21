// The handlers of the shop and the faucet, without sockets.
#include <gtest/gtest.h>

#include "protocol/address.h"
#include "shop/requests.h"
#include "shop/testing/handlers.h"
#include "wallet/testing/paying.h"
#include "wallet/testing/wallets.h"

namespace zef::shop {
namespace {

TEST_F(Handlers, every_endpoint_of_the_shop_needs_a_token) {
  const codec::Json paths = ask_shop(get("/v1/openapi.json")).json()["paths"];
  std::size_t protected_endpoints = 0;
  for (const auto& [path, methods] : paths.items()) {
    if (path == "/healthz" || path == "/readyz" || path == "/v1/openapi.json") continue;
    for (const auto& method : methods.items()) {
      const Recorded refused =
          ask_shop(method.key() == "post" ? post(path, "{}") : get(path), {{"authorization", "Bearer x"}});
      EXPECT_EQ(refused.status(), 401U) << path;
      EXPECT_EQ(refused.header("WWW-Authenticate"), "Bearer");
      ++protected_endpoints;
    }
  }
  EXPECT_EQ(protected_endpoints, 22U);
}

TEST_F(Handlers, the_shop_pays_once_for_a_key_and_within_the_tokens_limit_with_its_fees) {
  restart_as("poor");
  const net::HttpRequest payment = post("/v1/payments", R"({"from": "0", "to": "3", "amount": 200})");
  EXPECT_EQ(
      ask_shop(post("/v1/accounts", R"({"from": "0", "amount": 100})"), {{"idempotency-key", "o"}}).json()["title"],
      "LimitReached");
  EXPECT_EQ(ask_shop(payment).status(), 400U);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(ask_shop(payment, {{"idempotency-key", "a/b"}}).json()["sequence_number"], "0");
  EXPECT_EQ(ask_shop(payment, {{"idempotency-key", "c"}}).json()["title"], "LimitReached");
  EXPECT_EQ(ask_shop(get("/v1/payments/a%2Fb")).json()["status"], "done");
  EXPECT_EQ(ask_shop(get("/v1/payments")).header("Allow"), "POST");
  EXPECT_EQ(ask_shop(get("/v1/accounts")).json()["accounts"].size(), 2U);
}

TEST_F(Handlers, the_shop_keeps_invoices_and_streams_events_unbuffered) {
  EXPECT_EQ(ask_shop(post("/v1/invoices", R"({"reference": "r", "account": "5", "amount": 1})")).status(), 404U);
  EXPECT_EQ(ask_shop(post("/v1/invoices", R"({"reference": "r", "account": "0", "amount": "1"})")).status(), 200U);
  EXPECT_EQ(ask_shop(get("/v1/invoices/r")).json()["settled"], false);
  EXPECT_EQ(ask_shop(get("/v1/events?after=1")).status(), 409U);
  const Recorded stream = ask_shop(get("/v1/events"), {{"accept", "text/event-stream"}});
  EXPECT_TRUE(stream.streaming);
  EXPECT_EQ(stream.header("X-Accel-Buffering"), "no");
}

TEST_F(Handlers, a_key_pays_once_whether_it_is_quoted_or_not) {
  for (const char* key : {R"(a"b)", R"("a\"b")", R"("a\"b";version=1)"})
    EXPECT_EQ(pay(key).json()["sequence_number"], "0") << key;
  EXPECT_EQ(pay(R"("")").status(), 400U);
  EXPECT_EQ(operations_of_the_shop(), 1U);
}

TEST_F(Handlers, a_new_key_is_ascii_and_has_one_value) {
  for (const char* key : {"M\xfcller", "M\xc3\xbcller", "a\nb", "\"a\";x\nb"})
    EXPECT_EQ(pay(key).status(), 400U) << key;
  EXPECT_EQ(operations_of_the_shop(), 0U);
  const protocol::Uid till = protocol::Uid::genesis(0);
  const protocol::Payment payment{protocol::Account{protocol::Uid::genesis(3)}, protocol::Amount(10), {}};
  const protocol::Payment tag = wallet::reference_tag(services_.session->network.id, till, "/M\xc3\xbcller");
  ASSERT_TRUE(services_.net.run(services_.net.account(*customers_, 0)->run(protocol::Transfer{{payment, tag}})));
  EXPECT_EQ(pay("M\xc3\xbcller").json()["sequence_number"], "0") << "an earlier release has paid it";
}

TEST_F(Handlers, keys_that_an_earlier_release_stored_with_quotes_or_a_name_do_not_pay_again) {
  const protocol::Payment payment{protocol::Account{protocol::Uid::genesis(3)}, protocol::Amount(10), {}};
  for (const char* reference : {R"(shop/"a")", "retired/b"})
    ASSERT_TRUE(services_.net.run(
        wallet::testing::transfer_once(*services_.session->wallet, protocol::Uid::genesis(0), {payment}, reference)));
  ASSERT_TRUE(services_.file->reserve("retired/b", "retired", 1, payment.amount, payment.amount));
  services_.stop();
  services_.start();
  EXPECT_EQ(pay("a").json()["sequence_number"], "0");
  EXPECT_EQ(pay("b").json()["sequence_number"], "1");
  EXPECT_EQ(operations_of_the_shop(), 2U);
}

TEST_F(Handlers, a_key_names_the_payment_that_a_command_has_made_under_that_reference) {
  back_up();
  const protocol::Payment payment{protocol::Account{protocol::Uid::genesis(3)}, protocol::Amount(10), {}};
  ASSERT_TRUE(services_.net.run(
      wallet::testing::transfer_once(*services_.session->wallet, protocol::Uid::genesis(0), {payment}, "a")));
  for (const bool restored : {false, true}) {
    if (restored) restore();
    EXPECT_EQ(pay("a", 11).status(), 422U);
    EXPECT_EQ(ask_shop(get("/v1/payments/a")).json()["title"], "AmbiguousKey");
    EXPECT_EQ(pay("a").json()["sequence_number"], "0");
    EXPECT_EQ(ask_shop(get("/v1/payments/a")).json()["amount"], "10");
  }
  EXPECT_EQ(operations_of_the_shop(), 1U);
  EXPECT_EQ(pay("/a").json()["sequence_number"], "1") << "another key";
}

TEST_F(Handlers, a_key_does_not_pay_again_from_another_account_after_a_restore) {
  back_up();
  EXPECT_EQ(pay("k").status(), 200U);
  token_ = "both";
  restore({"both"});
  const net::HttpRequest payment = post("/v1/payments", R"({"from": "1", "to": "3", "amount": 10})");
  EXPECT_EQ(ask_shop(payment, {{"idempotency-key", "k"}}).status(), 422U);
  EXPECT_EQ(ask_shop(payment, {{"idempotency-key", "new"}}).json()["sequence_number"], "0");
}

TEST_F(Handlers, a_new_key_waits_until_every_account_of_its_token_is_read) {
  back_up();
  EXPECT_EQ(pay("k").status(), 200U);
  token_ = "both";
  set_network_offline(true);
  restore({"both"});
  const net::HttpRequest payment = post("/v1/payments", R"({"from": "1", "to": "3", "amount": 10})");
  EXPECT_EQ(ask_shop(payment, {{"idempotency-key", "k"}}).status(), 503U);
  set_network_offline(false);
  unsigned status = 503;
  ASSERT_TRUE(eventually([&] { return (status = ask_shop(payment, {{"idempotency-key", "k"}}).status()) != 503; }));
  EXPECT_EQ(status, 422U);
}

TEST_F(Handlers, a_key_does_not_pay_again_beside_an_account_that_the_wallet_lacks) {
  protocol::Transfer transfer{{{protocol::Account{protocol::Uid::genesis(3)}, protocol::Amount(10), {}}}};
  wallet::testing::Person other(services_.net, services_.directory / "other", 4, 1);
  ASSERT_TRUE(services_.net.run(
      wallet::testing::transfer_once(other.wallet(), protocol::Uid::genesis(4), {transfer.payments.front()}, "/k")));
  restart_as("wide");
  EXPECT_EQ(pay("k").status(), 422U);
  EXPECT_EQ(pay("new").json()["sequence_number"], "0");
}

TEST_F(Handlers, only_open_accounts_are_paid) {
  const auto pay_unopened = [&](const std::string& more) {
    return ask_shop(post("/v1/payments", R"({"from": "0", "to": "3/7", "amount": 10)" + more + "}"),
                    {{"idempotency-key", "k"}});
  };
  EXPECT_EQ(pay_unopened("").json()["title"], "NotOpen");
  const Recorded refused = pay_unopened(R"(, "new_account": true)");
  EXPECT_EQ(refused.status(), 400U);
  EXPECT_TRUE(refused.page->body.contains("have the account opened first")) << refused.page->body;
  EXPECT_EQ(operations_of_the_shop(), 0U);
}

TEST_F(Handlers, a_key_pays_once_across_a_restore_and_a_renamed_token) {
  back_up();
  EXPECT_EQ(pay("a").status(), 200U);
  EXPECT_EQ(pay("b").status(), 200U);
  token_ = "next";
  restore({"next"});
  EXPECT_EQ(ask_shop(get("/v1/payments/b")).json()["sequence_number"], "1");
  EXPECT_EQ(pay("a", 11).status(), 422U);
  EXPECT_EQ(pay("a").json()["sequence_number"], "0");
  EXPECT_EQ(ask_shop(get("/v1/payments/c")).status(), 404U);
  EXPECT_EQ(operations_of_the_shop(), 2U);
}

TEST_F(Handlers, a_token_cannot_use_the_key_of_another) {
  services_.stop();
  services_.start({"shop", "till"});
  EXPECT_EQ(pay("1", 10).status(), 200U);
  token_ = "till";
  EXPECT_EQ(pay("1", 10).status(), 503U) << "a 4xx would say that this payment was not made";
  EXPECT_EQ(pay("1", 20).status(), 422U);
  EXPECT_EQ(operations_of_the_shop(), 1U);
}

TEST_F(Handlers, after_a_restore_a_token_is_never_shown_the_payment_of_another) {
  services_.stop();
  services_.start({"shop", "till"});
  back_up();
  pay("both", 10);
  pay("one", 11);
  const protocol::Payment earlier{protocol::Account{protocol::Uid::genesis(3)}, protocol::Amount(20), {}};
  ASSERT_TRUE(services_.net.run(
      wallet::testing::transfer_once(*services_.session->wallet, protocol::Uid::genesis(0), {earlier}, "till/both")));
  const auto shown = [&](const char* token, const std::string& key) {
    token_ = token;
    const codec::Json json = ask_shop(get("/v1/payments/" + key)).json();
    return json.contains("amount") ? json["amount"] : json["title"];
  };
  for (const char* first : {"shop", "renamed"}) {
    restore({first, "till"});
    EXPECT_EQ(shown(first, "both"), "10");
    EXPECT_EQ(shown("till", "both"), "20");
    EXPECT_EQ(shown("till", "one"), "AmbiguousKey");
    EXPECT_EQ(shown(first, "one"), "AmbiguousKey");
    EXPECT_EQ(pay("one", 11).status(), 200U);
    EXPECT_EQ(shown(first, "one"), "11");
    EXPECT_EQ(shown("till", "one"), "NotFound");
  }
  token_ = "renamed";
  restore({"shop", "renamed"});
  EXPECT_EQ(pay("both", 20).json()["sequence_number"], "2");
  EXPECT_EQ(operations_of_the_shop(), 3U);
}

TEST_F(Handlers, a_key_does_not_pay_again_if_another_token_uses_it_for_another_account_after_a_restore) {
  back_up();
  EXPECT_EQ(pay("k").status(), 200U);
  restore({"shop", "other"});
  token_ = "other";
  EXPECT_EQ(
      ask_shop(post("/v1/payments", R"({"from": "1", "to": "3", "amount": 7})"), {{"idempotency-key", "k"}}).status(),
      422U);
  token_ = "shop";
  EXPECT_EQ(ask_shop(get("/v1/payments/k")).json()["from"], "0");
  EXPECT_EQ(pay("k").json()["sequence_number"], "0");
  EXPECT_EQ(operations_of_the_shop(), 1U);
}

TEST_F(Handlers, a_late_payment_that_was_refunded_settles_nothing_after_a_restore) {
  create_invoice();
  back_up();
  ask_shop(post("/v1/invoices/r/cancel", ""));
  customer_pays(4, 50, "r");
  EXPECT_EQ(refund("late").status(), 200U);
  restore();
  EXPECT_EQ(events_of("payment.received").back()["data"]["payments"][0]["invoice"]["settled_now"], false);
  EXPECT_EQ(ask_shop(get("/v1/invoices/r")).json()["refunded"], "50");
  EXPECT_EQ(ask_shop(post("/v1/invoices/r/accept", "")).status(), 409U);
}

TEST_F(Handlers, a_refunded_payment_cannot_be_accepted_right_after_a_restore) {
  create_invoice();
  customer_pays(4, 30, "r");
  back_up();
  EXPECT_EQ(refund("part").status(), 200U);
  set_network_offline(true);
  restore();
  EXPECT_EQ(ask_shop(post("/v1/invoices/r/accept", "")).status(), 503U);
  set_network_offline(false);
  EXPECT_TRUE(eventually([&] { return ask_shop(post("/v1/invoices/r/accept", "")).status() == 409; }));
  EXPECT_EQ(ask_shop(get("/v1/invoices/r")).json()["settled"], false);
}

TEST_F(Handlers, a_checked_address_is_the_same_request_as_its_uid_and_a_wrong_one_is_refused) {
  const auto address = [&](std::uint64_t account) {
    return protocol::format_address(services_.net.network.id(), protocol::Uid::genesis(account));
  };
  const auto pay_to = [&](const std::string& to) {
    return ask_shop(post("/v1/payments", codec::Json{{"from", address(0)}, {"to", to}, {"amount", 10}}.dump()),
                    {{"idempotency-key", "k"}});
  };
  const std::string wrong = "5" + address(3).substr(1);
  const Recorded refused = pay_to(wrong);
  EXPECT_EQ(refused.status(), 400U);
  EXPECT_TRUE(refused.page->body.contains("to: ")) << refused.page->body;
  const codec::Json paid = pay_to(address(3)).json();
  EXPECT_EQ(paid["to"], "3");
  EXPECT_EQ(pay("k").json(), paid);
  EXPECT_EQ(operations_of_the_shop(), 1U);

  const codec::Json invoice =
      ask_shop(post("/v1/invoices", codec::Json{{"reference", "r"}, {"account", address(0)}, {"amount", 50}}.dump()))
          .json();
  EXPECT_EQ(invoice, create_invoice().json());
  EXPECT_EQ(invoice["address"], address(0));
  EXPECT_TRUE(invoice["link"].get<std::string>().starts_with("#pay=" + address(0) + "&"));
  EXPECT_EQ(ask_shop(get("/v1/accounts")).json()["accounts"][1]["address"], address(1));
  customer_pays(4, 50, "r");
  EXPECT_EQ(refund("back", codec::Json{{"to", wrong}}.dump()).status(), 400U);
  EXPECT_EQ(refund("back", codec::Json{{"to", address(4)}}.dump()).json()["to"], "4");
  EXPECT_EQ(refund("back", R"({"to": "4"})").json()["sequence_number"], "1");

  EXPECT_EQ(grant("account", wrong).status(), 400U);
  EXPECT_EQ(grant("account", address(6)).json()["address"], address(6));
  EXPECT_EQ(grant("account", "6").json()["repeated"], true);
}

TEST_F(Handlers, a_body_with_two_values_for_one_key_is_refused) {
  const auto pay_twice = [&](const std::string& second) {
    return ask_shop(post("/v1/payments", R"({"from": "0", "to": "3", "amount": 10, "amount": )" + second + "}"),
                    {{"idempotency-key", "k"}});
  };
  EXPECT_TRUE(pay_twice("20").page->body.contains(R"(\"amount\" is repeated)"));
  EXPECT_EQ(operations_of_the_shop(), 0U);
  EXPECT_EQ(pay_twice("10").status(), 200U);
}

TEST_F(Handlers, a_payment_that_is_in_flight_or_cannot_be_checked_is_not_reported_as_missing) {
  net::HttpRequest request = post("/v1/payments", R"({"from": "0", "to": "3", "amount": 10})");
  request.headers = {{"authorization", "Bearer " + testing::Services::secret_of("shop")}, {"idempotency-key", "a"}};
  back_up();
  const auto paying = rest::testing::dispatch(services_.shop->router(), request);
  EXPECT_EQ(ask_shop(get("/v1/payments/a")).json()["title"], "UnderWay");
  ASSERT_TRUE(eventually([&] { return paying->status() == 200; }));
  set_network_offline(true);
  restore();
  EXPECT_EQ(ask_shop(get("/v1/payments/a")).status(), 503U);
  EXPECT_EQ(pay("a").status(), 503U);
}

TEST_F(Handlers, refunds_never_exceed_the_payments_even_after_a_restore) {
  back_up();
  create_invoice();
  EXPECT_EQ(refund("early").json()["title"], "RefundTooLarge");
  customer_pays(4, 50, "r");
  EXPECT_EQ(refund("part", R"({"amount": 20})").json()["to"], "4");
  restore();
  EXPECT_EQ(refund("part", R"({"amount": 20})").json()["sequence_number"], "0") << "although the invoice is lost";
  EXPECT_EQ(refund("part", R"({"amount": 21})").status(), 422U);
  EXPECT_EQ(refund("unused").status(), 404U);
  EXPECT_EQ(create_invoice().json()["status"], "settled");
  EXPECT_EQ(refund("more", R"({"amount": 31})").json()["title"], "RefundTooLarge");
  EXPECT_EQ(refund("part", R"({"amount": 20})").json()["sequence_number"], "0");
  EXPECT_EQ(refund("part", R"({"amount": 21})").status(), 422U);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(refund("rest").json()["amount"], "30");
  EXPECT_EQ(ask_shop(get("/v1/invoices/r")).json()["refunded"], "50");
  EXPECT_EQ(operations_of_the_shop(), 2U);
}

TEST_F(Handlers, a_refund_with_its_amount_in_the_query_pays_nothing) {
  create_invoice();
  customer_pays(4, 50, "r");
  const Recorded refused = ask_shop(post("/v1/invoices/r/refunds?amount=5", ""), {{"idempotency-key", "a"}});
  EXPECT_EQ(refused.status(), 400U);
  EXPECT_TRUE(refused.page->body.contains("no parameter 'amount'")) << refused.page->body;
  EXPECT_EQ(operations_of_the_shop(), 0U);
  EXPECT_EQ(ask_shop(get("/v1/invoices/r?nocache=1")).status(), 400U);
}

TEST_F(Handlers, null_omits_a_field_except_the_amount_and_recipient_of_a_refund) {
  const std::string terms = R"({"reference": "r", "account": "0", "amount": 50, )";
  EXPECT_EQ(ask_shop(post("/v1/invoices", terms + R"("description": null, "expires_in": null})")).status(), 200U);
  EXPECT_EQ(ask_shop(post("/v1/invoices", terms + R"("expiry": null})")).status(), 400U);
  customer_pays(4, 50, "r");
  for (const char* body : {R"({"amount": null})", R"({"to": null})"}) EXPECT_EQ(refund("a", body).status(), 400U);
  EXPECT_EQ(operations_of_the_shop(), 0U);
}

TEST_F(Handlers, refusals_state_amounts_in_the_currency) {
  services_.file->set_currency(protocol::Currency::parse("EUR:2").value());
  create_invoice();
  customer_pays(4, 50, "r");
  const Recorded excessive = refund("a", R"({"amount": 51})");
  EXPECT_TRUE(excessive.page->body.contains("has received 0.50 EUR, of which 0.00 EUR")) << excessive.page->body;

  const protocol::Uid account = protocol::Uid::genesis(0);
  const protocol::Payment some{protocol::Account{protocol::Uid::genesis(3)}, protocol::Amount(1), {}};
  ASSERT_TRUE(services_.net.run(wallet::completed(
      services_.session->wallet->payments().pay({.from = account, .payments = {some}, .everything = true}))));
  const Recorded unfunded = pay("b");
  EXPECT_TRUE(unfunded.page->body.contains("the account holds 0.00 EUR")) << unfunded.page->body;
}

TEST_F(Handlers, a_refund_to_one_of_several_payers_needs_a_recipient) {
  create_invoice();
  customer_pays(4, 30, "r");
  customer_pays(5, 30, "r");
  EXPECT_EQ(refund("a").json()["title"], "SeveralPayers");
  EXPECT_EQ(refund("a", R"({"to": "5", "amount": 10})").json()["to"], "5");
}

TEST_F(Handlers, a_refund_to_an_account_with_a_new_owner_needs_a_recipient) {
  create_invoice();
  customer_pays(4, 50, "r");
  const auto customer = services_.net.account(*customers_, 4);
  ASSERT_TRUE(services_.net.run(customer->run(protocol::Skip{})));
  EXPECT_EQ(refund("a", R"({"amount": 10})").json()["to"], "4");
  ASSERT_TRUE(services_.net.run(customer->run(protocol::ChangeOwner{services_.net.key(6).public_key()})));
  EXPECT_EQ(refund("a", R"({"amount": 10})").json()["to"], "4") << "a repetition";
  EXPECT_EQ(refund("b").json()["title"], "OwnerChanged");
  EXPECT_EQ(refund("b", R"({"to": "5"})").json()["amount"], "40");
}

TEST_F(Handlers, an_invoice_is_repeated_only_by_the_same_request) {
  const codec::Json order{{"reference", "r"},      {"account", "0"},    {"amount", 50},
                          {"description", "loaf"}, {"expires_in", 900}, {"return_url", "https://shop.example/a"}};
  const codec::Json invoice = ask_shop(post("/v1/invoices", order.dump())).json();
  EXPECT_EQ(ask_shop(post("/v1/invoices", order.dump())).json(), invoice);
  const codec::Json others{{"description", "tart"}, {"expires_in", 600}, {"return_url", "https://shop.example/b"}};
  for (const auto& [field, value] : others.items()) {
    codec::Json changed = order;
    changed[field] = value;
    EXPECT_EQ(ask_shop(post("/v1/invoices", changed.dump())).status(), 409U) << field;
    changed.erase(field);
    EXPECT_EQ(ask_shop(post("/v1/invoices", changed.dump())).status(), 409U) << field;
  }
}

TEST_F(Handlers, after_a_restore_events_keep_their_keys_and_order_and_a_stale_cursor_is_refused) {
  create_invoice();
  back_up();
  customer_pays(5, 30, "r");
  customer_pays(4, 20, "r");
  const codec::Json before = ask_shop(get("/v1/events")).json();
  EXPECT_EQ(before["next"], 3);
  restore();
  const codec::Json after = ask_shop(get("/v1/events")).json();
  ASSERT_EQ(after["events"].size(), 3U);
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_EQ(after["events"][i]["key"], before["events"][i]["key"]);
    EXPECT_EQ(after["events"][i]["data"], before["events"][i]["data"]);
  }
  EXPECT_EQ(ask_shop(get("/v1/events?after=1")).json()["title"], "ForeignCursor");
  EXPECT_EQ(ask_shop(get("/v1/events"), {{"accept", "text/event-stream"}, {"last-event-id", "2"}}).status(), 409U);
}

TEST_F(Handlers, a_missing_state_file_is_refused_and_an_empty_one_does_not_reuse_its_ids) {
  customer_pays(4, 30, "");
  EXPECT_EQ(open_state_file(*services_.session, services_.directory / "missing").error().kind, ErrorKind::not_found);
  EXPECT_FALSE(std::filesystem::exists(services_.directory / "missing"));
  services_.stop();
  std::filesystem::resize_file(services_.directory / "wallet.shop", 0);
  services_.start();
  customer_pays(5, 30, "");
  EXPECT_EQ(ask_shop(get("/v1/events?after=1")).status(), 409U);
}

TEST_F(Handlers, an_invoice_expires_only_after_the_payments_up_to_its_deadline_are_read) {
  set_network_offline(true);
  ASSERT_TRUE(eventually([&] { return ask_shop(get("/readyz")).status() == 503; }));
  ask_shop(post("/v1/invoices", R"({"reference": "r", "account": "0", "amount": 5, "expires_at": 1000000000})"));
  const MonotonicTime later = services_.session->loop.now() + std::chrono::milliseconds(100);  // several reads
  ASSERT_TRUE(eventually([&] { return services_.session->loop.now() > later; }));
  EXPECT_EQ(ask_shop(get("/v1/invoices/r")).json()["status"], "open");
  set_network_offline(false);
  EXPECT_TRUE(eventually([&] { return ask_shop(get("/v1/invoices/r")).json()["status"] == "expired"; }));
  EXPECT_EQ(ask_shop(get("/readyz")).status(), 200U);
}

TEST_F(Handlers, the_shop_is_not_ready_from_a_failed_write_until_its_file_works_again) {
  std::filesystem::rename(services_.directory / "wallet.shop", services_.directory / "away");
  EXPECT_EQ(create_invoice().status(), 500U);
  ASSERT_TRUE(eventually([&] { return ask_shop(get("/readyz")).page->body.contains("state file"); }));
  std::filesystem::rename(services_.directory / "away", services_.directory / "wallet.shop");
  EXPECT_TRUE(eventually([&] { return ask_shop(get("/readyz")).status() == 200; }));
  EXPECT_EQ(create_invoice().status(), 200U);
}

TEST_F(Handlers, bad_invoices_and_list_parameters_are_refused_by_name) {
  for (const std::string field : {R"("expires_in": 0)", R"("expires_at": 900)", R"("expires_at": 1900000000000)",
                                  R"("count_earlier": "yes")", R"("description": 5)"}) {
    const Recorded refused =
        ask_shop(post("/v1/invoices", R"({"reference": "r", "account": "0", "amount": 5, )" + field + "}"));
    EXPECT_EQ(refused.status(), 400U);
    EXPECT_TRUE(refused.page->body.contains(field.substr(1, field.find(':') - 2))) << refused.page->body;
  }
  for (const std::string query : {"status=paid", "limit=0", "limit=1001", "cursor=18446744073709551615", "state=open"})
    EXPECT_EQ(ask_shop(get("/v1/invoices?" + query)).status(), 400U) << query;
  EXPECT_EQ(ask_shop(get("/v1/invoices")).json().dump(), R"({"invoices":[],"next":null})");
}

TEST_F(Handlers, the_faucet_counts_fees_against_its_daily_limit) {
  EXPECT_EQ(grant("account", "4").status(), 200U);
  EXPECT_EQ(grant("account", "5").status(), 200U);
  EXPECT_GT(faucet_has_spent(), 2700) << "so a third grant is too much, but only with its fee";
  EXPECT_EQ(grant("account", "6").json()["title"], "EmptyForToday");
  EXPECT_LE(faucet_has_spent(), 4000);
}

TEST_F(Handlers, the_faucet_counts_no_grant_that_was_never_released) {
  for (const auto& validator : services_.net.validators)
    validator->refuse<protocol::SubmitAttempt>(protocol::Unavailable{});
  for (std::size_t i = 0; i < FaucetOptions().an_address; ++i) ASSERT_EQ(grant("account", "4").status(), 503U);
  for (const auto& validator : services_.net.validators) validator->intercept(nullptr);
  EXPECT_EQ(grant("account", "4").status(), 200U);
}

TEST_F(Handlers, a_restored_shop_completes_a_payment_that_one_validator_holds) {
  back_up();
  for (std::size_t i = 1; i < 4; ++i) services_.net[i].refuse_releases(true);
  ASSERT_EQ(pay("k").status(), 503U);
  restore();
  for (const auto& validator : services_.net.validators) validator->refuse_releases(false);
  EXPECT_EQ(ask_shop(get("/v1/payments/k")).json()["status"], "done");
  EXPECT_EQ(operations_of_the_shop(), 1U);
}

TEST_F(Handlers, a_return_that_loses_its_number_frees_its_payment_and_the_daily_limit) {
  restart_as("poor");
  customer_pays(2, 60, "typo");
  ASSERT_EQ(create_invoice().status(), 200U);
  const std::string id = ask_shop(get("/v1/unmatched-payments")).json()["payments"][0]["id"];
  for (const auto& validator : services_.net.validators) validator->refuse_releases(true);
  ASSERT_EQ(ask_shop(post("/v1/unmatched-payments/" + id + "/return", ""), {{"idempotency-key", "r"}}).status(), 503U);
  // A retry that the shop has begun meanwhile must fail too. No other one begins until the shop's loop turns.
  services_.net.executor.advance(std::chrono::minutes(10));
  for (const auto& validator : services_.net.validators) validator->refuse_releases(false);
  ASSERT_TRUE(services_.net.run(services_.net.account(*customers_, 0)->run(protocol::Skip{})));
  const std::string body = codec::Json{{"payment", id}}.dump();
  EXPECT_TRUE(eventually([&] { return ask_shop(post("/v1/invoices/r/assign", body)).status() == 200U; }));
  EXPECT_EQ(pay("k", 200).status(), 200U);
}

TEST_F(Handlers, the_faucet_does_not_pay_a_new_account_again_under_its_uid) {
  const codec::Json opened = grant("public_key", protocol::testing::test_key(5).public_key().hex()).json();
  const codec::Json again = grant("account", opened["account"]).json();
  EXPECT_EQ(again["repeated"], true);
  EXPECT_EQ(again["sequence_number"], opened["sequence_number"]);
}

TEST(ClientAddress, is_the_proxys_own_entry_and_only_behind_a_proxy) {
  net::HttpRequest request = get("/");
  request.peer = "10.0.0.1:5";
  request.headers["x-forwarded-for"] = "1.1.1.1, 2.2.2.2\n10.0.0.2:77";
  EXPECT_EQ(client_address_of(request, false), "10.0.0.1");
  EXPECT_EQ(client_address_of(request, true), "10.0.0.2");
}

}  // namespace
}  // namespace zef::shop
