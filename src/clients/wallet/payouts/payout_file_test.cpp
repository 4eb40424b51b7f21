#include "wallet/payouts/payout_file.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

namespace zef::wallet {
namespace {

std::string read_as_text(std::string_view content, const protocol::Currency& currency = {}) {
  const auto table = read_payout_table(content, currency);
  if (!table) return table.error().message;
  std::string text;
  for (const PayoutRow& row : table->rows)
    text += fmt::format("[{}|{}|{}|{}]", row.recipient, row.amount, row.memo, row.reference);
  for (const RowProblem& problem : table->problems) text += fmt::format("{}: {}", problem.line, problem.message);
  return text;
}

TEST(PayoutFile, reads_the_same_row_however_it_was_saved) {
  std::string utf16 = "\xff\xfe";
  for (const char c : std::string_view("3/1\t1500\ta, b\t007\r\n")) utf16 += {c, '\0'};
  for (const std::string& content : std::vector<std::string>{
           "recipient,amount,memo,reference\n3/1,1500,\"a, b\",007", "3/1,\"1,500.00\",\"a, b\",=\"007\",,\r,,,\r",
           "\ufeffsep=;\r\nPayroll, May;;;\r\n\r\nRef;Name;To;AMOUNT;Memo\r\n007;Ada; 3/1 ;1.500,00;a, b\r\n",
           "3/1|1\u00a0500|a, b|007\n", utf16})
    EXPECT_EQ(read_as_text(content), "[3/1|1500|a, b|007]") << content;
}

TEST(PayoutFile, names_the_line_and_the_cause_of_a_bad_row) {
  for (const auto& [row, cause] :
       std::vector<std::pair<std::string, std::string>>{{"1;1,500;;x", "could be a fraction"},
                                                        {"1;1.500;;x", "could be a fraction"},
                                                        {"1;15,50;;x", "whole number"},
                                                        {"1;-5;;x", "whole number"},
                                                        {"1;0;;x", "whole number"},
                                                        {"1;18446744073709551616;;x", "whole number"},
                                                        {"1;5;;1,23E+15", "has rounded"},
                                                        {"1;5;;1.23457e+15", "has rounded"},
                                                        {"3/1/27;5;;x", "into this date"},
                                                        {"2027/3/1;5;;x", "into this date"},
                                                        {"1;5;;#N/A", "error value"},
                                                        {"1;5;;#BEZUG!", "error value"},
                                                        {"1;5;;####", "error value"},
                                                        {"1;5;;NULL", "error value"},
                                                        {"1;5;;x\x1ay", "control character"},
                                                        {"1;5;;", "reference is missing"},
                                                        {"1;5;a;b;x", "5 cells"},
                                                        {"1;5;caf\xe9;x", "not UTF-8"},
                                                        {"1;5;;first", "line 2 has"},
                                                        {"1;5;;/first", "line 2 has"},
                                                        {"1;5;\"open;x", "never closed"},
                                                        {"1;5;\"a;x\n2;5;b\";y", "another row"},
                                                        {"1;5;" + std::string(65, 'm') + ";x", "65 bytes"}}) {
    const std::string text = read_as_text("recipient;amount;memo;reference\n1;5;\"two\r\nlines\";first\n" + row);
    EXPECT_TRUE(text.starts_with("[1|5|two\nlines|first]4: ") && text.contains(cause)) << text;
  }
}

TEST(PayoutFile, never_drops_a_payment_silently) {
  EXPECT_TRUE(
      read_as_text("1,5,,x\nrecipient,amount,memo,reference\n1,5,,y").contains("1: the row is above the header"));
  EXPECT_TRUE(read_as_text("recipient,amount\n1,5").contains("no column 'reference'"));
  EXPECT_TRUE(read_as_text("to,amount,amount,ref\n1,5,6,x").contains("two columns"));
  EXPECT_TRUE(read_as_text("to,amount,ref,note\n2,10,a,\"\n2,100,b,\"\n").contains("another row"));
  EXPECT_TRUE(read_as_text("to,amount,ref,memo\n2,1,500,may,\n").contains("5 cells"));
  EXPECT_TRUE(read_as_text("to,amount,ref\n2,\"1,500\",a\n2,\"2,00\",b").contains("could be a fraction"));
  EXPECT_TRUE(read_as_text("PK\3\4").contains("workbook"));
}

TEST(PayoutFile, never_drops_the_number_of_a_customer) {
  for (const std::string header : {"customer", "Customer ID"}) {
    const std::string start = "to," + header + ",amount,ref,staff number\n";
    for (const char* row : {"1,42,5000,a", "1,42.0,5000,a", "1,'42,5000,a", "1-4kxc,customer 42,5000,a"})
      EXPECT_TRUE(read_as_text(start + row + ",7").contains("pay the deposit address")) << row;
    for (const char* row : {"1,Ada,5000,a", "1,,5000,a", "1,2027-01-09,5000,a", "1.42-5zz7,42,5000,a"})
      EXPECT_TRUE(read_as_text(start + row + ",7").ends_with("|5000||a]")) << row;
  }
}

// The amounts of a file, or the first problem.
std::string amounts_of(const std::string& content, const protocol::Currency& currency = {}) {
  const auto table = read_payout_table(content, currency);
  if (!table) return table.error().message;
  if (!table->problems.empty()) return table->problems.front().message;
  std::string text;
  for (const PayoutRow& row : table->rows) text += fmt::format("{} ", row.amount);
  return text;
}

using FileCases = std::vector<std::pair<std::string, std::string>>;

TEST(PayoutFile, has_one_number_convention) {
  for (const auto& [rows, result] : FileCases{{"1,\"1,500\",a\n2,\"1,250,000\",b\n3,2500,c", "1500 1250000 2500 "},
                                              {"1,1.500,a\n2,1.250.000,b", "1500 1250000 "},
                                              {"1,1500.00,a\n2,\"1500,00\",b", "1500 1500 "}})
    EXPECT_EQ(amounts_of("to,amount,ref\n" + rows), result) << rows;
  for (const char* rows : {"1,\"187,125\",a\n2,1500,b", "1,\"187,125\",a\n2,1 500,b", "1,\"187,000\",a\n2,1.250.000,b",
                           "1,\"187,125\",a,\"0,5 %\"", "1,187.125,a\n2,1500,b", "1,\"250,000\",a\n2,900,b"})
    EXPECT_TRUE(amounts_of(std::string("to,amount,ref,rate\n") + rows).contains("could be a fraction")) << rows;
}

TEST(PayoutFile, has_one_unit) {
  const protocol::Currency euro{"EUR", 2};
  for (const char* content :
       {"to,Amount (EUR),ref\n1,1500,a\n2,12.5,b", "to;amount_eur;ref\n1;1.500;a\n2;12,50;b",
        "to,amount,currency,ref\n1,1'500.00,EUR,a\n2,12.50,eur,b", "to,amount,ref\n1,\"1,500.00 EUR\",a\n2,EUR 12.50,b",
        "to,amount,ref\n1,150000,a\n2,1250,b", "to;amount (EUR);ref\n1;1.500,00\u00a0€;a\n2;€12,50;b",
        "to,amount (units),ref\n1,150000,a\n2,1250,b"})
    EXPECT_EQ(amounts_of(content, euro), "150000 1250 ") << content;
  for (const auto& [content, cause] :
       FileCases{{"to,amount,ref\n1,12.00,a", "header 'amount (EUR)'"},
                 {"to,amount,Amount (eur),ref\n1,2700,2500.00,a", "two columns name the amount"},
                 {"to,amount,EUR-Amount,ref\n1,2700,2500.00,a", "two columns name the amount"},
                 {"to,amount,Betrag (EUR),ref\n1,2700,2500.00,a", "two columns name the amount"},
                 {"to,amount,amount due (€),ref\n1,2700,2500.00,a", "two columns name the amount"},
                 {"to,amount,ref\n1,\u25b225.00 EUR,a", "not a positive"},
                 {"to,amount (EUR),ref\n1,\u2043 €25.00,a", "not a positive"},
                 {"to,amount (USD),ref\n1,12,a", "currency is EUR"},
                 {"to,amount,ref\n1,12 €,a", "currency is EUR"},
                 {"to,amount,ref\n1,12 EUR,a\n2,13,b", "other rows are in EUR"},
                 {"to,amount,ccy,ref\n1,12,EUR,a", "looks like a currency"},
                 {"to,amount (EUR),ref\n1,\"1,500\",a", "could be a fraction"},
                 {"to,amount (EUR),ref\n1,0.125,a", "2 decimals"},
                 {"to;amount (EUR);ref\n1;2,000.00;a\n2;1,50;b", "one of them throughout"},
                 {"to;amount (EUR);ref\n1;1500,000;a", "could be a fraction"},
                 {"to,amount (EUR),ref,memo\n1,12,49,a\n2,30,50,b", "split"},
                 {"to,amount (EUR),ref,memo\n1,€1,500.00,a", "split"}})
    EXPECT_TRUE(amounts_of(content, euro).contains(cause)) << amounts_of(content, euro);
  EXPECT_EQ(amounts_of("to,amount,amount (USD),ref\n1,150000,1.5,a"), "150000 ");
  EXPECT_TRUE(amounts_of("to,amount,currency,ref\n1,25.00,USD,a").contains("no currency"));
  EXPECT_TRUE(amounts_of("1,25.00,USD,a").contains("looks like a currency"));
}

TEST(PayoutFile, reads_a_header_as_it_looks) {
  const protocol::Currency euro{"EUR", 2};
  for (const std::string header : {"Amount (€)", "amount in €", "Amount\u00a0(EUR)", "\"Amount \r\n(EUR)\"",
                                   "\"Amount, EUR\"", "Amount: EUR", "amount\uff08EUR\uff09", "Amo\u00adunt (EUR)"})
    EXPECT_EQ(amounts_of("to," + header + ",ref\r\n1,2500.00,a\r\n2,40,b\r\n", euro), "250000 4000 ") << header;
  for (const auto& [content, cause] :
       FileCases{{"to,Amount ($),ref\n1,12,a", "currency is EUR"},
                 {"to,\"Amount, USD\",ref\n1,12,a", "currency is EUR"},
                 {"to,amount,Betrag (€),ref\n1,2700,2500.00,a", "two columns name the amount"},
                 {"to,amount,\uff25\uff35\uff32,ref\n1,2700,2500.00,a", "two columns name the amount"}})
    EXPECT_TRUE(amounts_of(content, euro).contains(cause)) << amounts_of(content, euro);
  EXPECT_TRUE(amounts_of("to,Amount (€),ref\n1,12,a").contains("no currency"));
}

TEST(PayoutFile, refuses_base_units_below_a_title_that_names_the_currency) {
  const protocol::Currency euro{"EUR", 2};
  for (const std::string title : {"Payroll May, all amounts in EUR\n", "currency,eur\n\n", "All in Euros\n",
                                  "Payroll (€)\n", "Zahlungen TotalEur\n", "Eurobetrag Mai\n"}) {
    EXPECT_TRUE(amounts_of(title + "to,amount,ref\n1,2500,a", euro).contains("a title or header names EUR")) << title;
    EXPECT_EQ(amounts_of(title + "to,amount (EUR),ref\n1,2500,a", euro), "250000 ") << title;
    EXPECT_EQ(amounts_of(title + "to,amount (units),ref\n1,2500,a", euro), "2500 ") << title;
  }
}

TEST(PayoutFile, recognises_the_currency_as_a_word_in_any_case_and_column) {
  const protocol::Currency euro{"EUR", 2};
  for (const std::string header : {"Total eur", "All in Euros", "totalEur"})
    EXPECT_TRUE(amounts_of("to,amount,ref," + header + "\n1,2500,a,2500", euro).contains("two columns")) << header;
  for (const std::string cell : {"EUR", "eur", "€", "Euro", "2500 EUR", "€2500", "USD"})
    EXPECT_TRUE(amounts_of("to,amount,ref,ccy\n1,2500,a," + cell, euro).contains("the amount's currency")) << cell;
  EXPECT_TRUE(amounts_of("1,2500,eur,a", euro).contains("looks like a currency"));
  EXPECT_TRUE(amounts_of("to,amount (EUR),ref,ccy\n1,2500,a,USD", euro).contains("the amount's currency"));
  EXPECT_TRUE(amounts_of("to,amount,currency,ref,Euro rate\n1,2500,,a,1", euro).contains("header names EUR"));
  EXPECT_EQ(amounts_of("to,amount,currency,ref,Euro rate\n1,25.00,EUR,a,1", euro), "2500 ");
  EXPECT_EQ(amounts_of("Chauffeurs, May\nto,amount,ref,firm\n1,2500,a,Europa Ltd", euro), "2500 ");
}

TEST(PayoutFile, skips_the_end_mark_of_dos_only_on_a_line_of_its_own) {
  EXPECT_EQ(read_as_text("to,amount,ref\r\n1,5,a\r\n\x1a"), "[1|5||a]");
  EXPECT_TRUE(read_as_text("to,amount,ref\r\n1,5,a\x1a").contains("control character"));
  EXPECT_EQ(read_as_text("to,amount,ref\n1,5,a\n\x1a\n2,5,b\n"), "[1|5||a][2|5||b]3: the amount is missing");
}

TEST(PayoutFile, reads_an_account_that_was_saved_as_a_floating_point_number) {
  const auto table = read_payout_table("from,to,amount,ref\n3.0,17.0,5,1.0\n3,1.000,5,b\n3,v1.0,5,c", {});
  ASSERT_EQ(table.value().rows.size(), 3U);
  EXPECT_EQ(table->rows[0].from, "3");
  EXPECT_EQ(table->rows[0].recipient, "17");
  EXPECT_EQ(table->rows[0].reference, "1.0");
  EXPECT_EQ(table->rows[1].recipient, "1.000");
  EXPECT_EQ(table->rows[2].recipient, "v1.0");
}

TEST(PayoutFile, refuses_an_amount_that_a_comma_may_have_split) {
  for (const char* content : {"1,1,500,a", "to,amount,ref,memo\n1,1,500,a\n2,900,b", "to,amount,ref,memo\n1,1,500,a"})
    EXPECT_TRUE(amounts_of(content).contains("'1,500' may be one amount")) << content;
  for (const char* content : {"1,\"1\",500,a", "1;1;500;a", "to,amount,memo,ref\n1,1,500,a", "to,amount,ref\n1,1,500",
                              "to,amount,ref,memo\n1,1,500,", "1,1,17,a"})
    EXPECT_EQ(amounts_of(content), "1 ") << content;
  for (const char* rows : {"1,500,101,rent\n2,200,107,rent", "1,500,101,rent\n2,200,102,gas"})
    EXPECT_EQ(amounts_of(std::string("to,amount,ref,memo\n") + rows), "500 200 ") << rows;
}

}  // namespace
}  // namespace zef::wallet
