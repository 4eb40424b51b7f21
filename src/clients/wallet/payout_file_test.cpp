#include "wallet/payout_file.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

namespace zef::wallet {
namespace {

std::string read_as_text(std::string_view content) {
  const auto table = read_payout_table(content);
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
           "recipient,amount,memo,reference\n3/1,1500,\"a, b\",007", "3/1,\"1,500\",\"a, b\",=\"007\",,\r,,,\r",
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
                                                        {"1;5;;", "reference is missing"},
                                                        {"1;5;a;b;x", "5 cells"},
                                                        {"1;5;caf\xe9;x", "not UTF-8"},
                                                        {"1;5;;first", "line 2 has"},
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

}  // namespace
}  // namespace zef::wallet
