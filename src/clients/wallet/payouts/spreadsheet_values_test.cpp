#include "wallet/payouts/spreadsheet_values.h"

#include <gtest/gtest.h>

namespace zef::wallet {
namespace {

TEST(SpreadsheetValues, recognises_what_spreadsheets_write) {
  for (const char* text : {"123",
                           "2027.1",
                           "2027,1",
                           "1,234.50",
                           "-5",
                           "(5)",
                           "12.5%",
                           "1,00\u00a0€",
                           "1.2e-05",
                           "5/1/2027",
                           "01.05.27",
                           "2027-05-01",
                           "Jun-27",
                           "1. Mär",
                           "févr.-27",
                           "12:30:00 PM",
                           "2027-05-01 12:30:00",
                           "10001:01:00",
                           "TRUE",
                           "WAHR"})
    EXPECT_TRUE(looks_like_value(text)) << text;
  for (const char* text : {"may-ann", "ref-123", "2027-05-bob", "2027-05-001", "202705-1", "INV12", "may", ""})
    EXPECT_FALSE(looks_like_value(text)) << text;
}

bool are_distinct_values(const char* one, const char* other) {
  if (!looks_like_value(other)) return digits_of(one) != digits_of(other) || !may_have_same_letters(one, other);
  const auto first = value_of(one);
  const auto second = value_of(other);
  return first && second && first->form == second->form && first->value != second->value;
}

TEST(SpreadsheetValues, tells_the_next_month_from_a_rewritten_reference) {
  using Pairs = std::vector<std::pair<const char*, const char*>>;
  for (const auto& [one, other] : Pairs{{"99", "100"},
                                        {"000123", "000124"},
                                        {"2027-05-06", "2027-06-05"},
                                        {"31.05.2027", "30.06.2027"},
                                        {"2027.10", "2027.11"},
                                        {"May 2027", "June 2027"},
                                        {"Müller-2027-05", "Müller-2027-06"},
                                        {"may-müller", "june-müller"},
                                        {"ref-05-bob", "ref-06-bob"},
                                        {"ref-05-bob", "ref-05-bob-bonus"}})
    EXPECT_TRUE(are_distinct_values(one, other)) << one;
  for (const auto& [one, other] : Pairs{{"000123", "123"},
                                        {"2027.10", "2027.1"},
                                        {"12E3", "12000"},
                                        {"2027-05-01", "5/1/2027"},
                                        {"05/01/27", "01/05/27"},
                                        {"May-27", "Mai-27"},
                                        {"lohn-05-Müller", "lohn-05-Muller"},
                                        {"lohn-05-Mueller", "lohn-05-Müller"},
                                        {"INV–2027–7", "INV-2027-7"},
                                        {"3f2504e0-4f89-41d3", "3F2504E04F8941D3"},
                                        {"000123", "'000123"},
                                        {"2027-05-müller", "2027-05-mÃ¼ller"},
                                        {"ref-05-Иван", "ref-05-????"},
                                        {"ref-05-Łukasz", "ref-05-?ukasz"},
                                        {"ref-05-jos\u00e9", "ref-05-jose\u0301"},
                                        {"1234567890123456789", "1234567890123456800"},
                                        {"1234567890123456789", "1234567890123460000"}})
    EXPECT_FALSE(are_distinct_values(one, other)) << one;
}

}  // namespace
}  // namespace zef::wallet
