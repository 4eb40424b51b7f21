#include "costs/price_sheet.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <filesystem>

#include "codec/json.h"
#include "files/files.h"

namespace zef::costs {
namespace {

using codec::Json;

constexpr std::string_view format = "zefchain-prices-1";
constexpr std::uint64_t file_size_max = 1U << 20;

struct SheetError {
  std::string what;
};

void check_keys(const Json& object, const std::string& location, std::initializer_list<std::string_view> allowed) {
  if (!object.is_object()) throw SheetError{location + ": expected an object"};
  for (const auto& [key, value] : object.items())
    if (std::ranges::find(allowed, key) == allowed.end())
      throw SheetError{
          fmt::format("{}: unknown field \"{}\"; the valid fields are {}", location, key, fmt::join(allowed, ", "))};
}

std::string text_at(const Json& object, const std::string& location, const char* key) {
  const auto found = object.find(key);
  if (found == object.end() || !found->is_string())
    throw SheetError{fmt::format("{}.{}: expected a string", location, key)};
  return found->get<std::string>();
}

bool is_date(std::string_view text) {  // YYYY, YYYY-MM, YYYY-MM-DD
  if (text.empty()) return true;
  if (text.size() != 4 && text.size() != 7 && text.size() != 10) return false;
  for (std::size_t i = 0; i < text.size(); ++i)
    if (i == 4 || i == 7 ? text[i] != '-' : text[i] < '0' || text[i] > '9') return false;
  return true;
}

Price price_from(const Json& json, const std::string& location) {
  check_keys(json, location, {"dollars", "date", "source"});
  const auto dollars = json.find("dollars");
  if (dollars == json.end() || !dollars->is_number() || !(dollars->get<double>() >= 0) ||
      !std::isfinite(dollars->get<double>()))
    throw SheetError{location + ".dollars: expected a number that is not negative, such as 0.0004"};
  Price price{.dollars = dollars->get<double>(),
              .date = text_at(json, location, "date"),
              .source = text_at(json, location, "source")};
  if (!is_date(price.date)) throw SheetError{location + ".date: expected YYYY-MM-DD, YYYY-MM, YYYY or \"\""};
  if (price.source.empty()) throw SheetError{location + ".source: expected the source of the price, such as a URL"};
  return price;
}

}  // namespace

std::optional<double> PriceSheet::dollars(std::string_view price) const {
  const auto found = prices.find(price);
  return found == prices.end() ? std::nullopt : std::optional(found->second.dollars);
}

Result<PriceSheet> parse_price_sheet(const std::string& name, std::string_view text) {
  const auto fault = [&name](const std::string& what) {
    return fail(ErrorKind::invalid_input, fmt::format("price sheet {}: {}", name, what));
  };
  const auto json = codec::parse_json(text);
  if (!json) return fault(json.error());
  try {
    check_keys(*json, "sheet", {"format", "title", "prices"});
    if (text_at(*json, "sheet", "format") != format)
      return fault(fmt::format("its format is not \"{}\", the only format that this program reads", format));
    PriceSheet sheet{.name = name, .title = text_at(*json, "sheet", "title"), .prices = {}};
    const auto prices = json->find("prices");
    if (prices == json->end() || !prices->is_object()) throw SheetError{"prices: expected an object"};
    for (const auto& [key, value] : prices->items()) {
      if (std::ranges::find(price_names, key) == price_names.end())
        throw SheetError{
            fmt::format("prices: unknown price \"{}\"; the valid names are {}", key, fmt::join(price_names, ", "))};
      sheet.prices.emplace(key, price_from(value, "prices." + key));
    }
    return sheet;
  } catch (const SheetError& error) {
    return fault(error.what);
  }
}

std::vector<PriceSheet> known_price_sheets() {
  std::vector<PriceSheet> sheets;
  for (const DataFile& file : data_files)  // others hold what was measured
    if (auto sheet = parse_price_sheet(std::string(file.name), file.text)) sheets.push_back(std::move(*sheet));
  return sheets;
}

Result<PriceSheet> find_price_sheet(const std::string& name_or_file) {
  std::string known;
  for (PriceSheet& sheet : known_price_sheets()) {
    if (sheet.name == name_or_file) return std::move(sheet);
    known += (known.empty() ? "" : ", ") + sheet.name;
  }
  std::error_code ignored;
  if (!std::filesystem::exists(name_or_file, ignored))
    return fail(
        ErrorKind::invalid_input,
        fmt::format("unknown price sheet \"{}\": use one of {}, or the path of your own file (see 'zef costs prices')",
                    name_or_file, known));
  ZEF_TRY_ASSIGN(const auto& bytes, files::read_file(name_or_file, file_size_max));
  return parse_price_sheet(name_or_file, as_text(bytes));
}

std::string_view price_sheet_of_store(std::string_view url) {
  if (url.starts_with("s3:")) return url.contains("r2.cloudflarestorage") ? "r2" : "s3-standard";
  if (url.starts_with("gcs:")) return "gcs";
  if (url.starts_with("azure:")) return "azure-hot";
  return "machine";
}

}  // namespace zef::costs
