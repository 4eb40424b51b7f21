// What a provider takes for what a validator uses: files of prices, each with its source and date. Some are part of the
// program (costs/data/); operators write their own in the same form:
//
//   {"format": "zefchain-prices-1", "title": "Amazon S3 Standard, us-east-1",
//    "prices": {"million_puts": {"dollars": 5, "date": "2026-06", "source": "https://..."}, ...}}
//
// A price that is not known is left out, and bills report that. The dollars may be of any currency, as long as all are.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/data_file.h"
#include "base/result.h"

namespace zef::costs {

// The files of costs/data/, in the order of their names, which omit ".json".
extern const DataFiles data_files;

inline constexpr std::array<std::string_view, 13> price_names{
    "million_puts",        // and of each million of the next three
    "million_lists",       //
    "million_gets",        //
    "million_deletes",     //
    "gb_month_stored",     //
    "gb_written",          // to the store; most providers take nothing
    "gb_read",             // from it, in its own region
    "gb_sent",             // to clients, over the internet
    "core_hour",           // of a machine, with its memory
    "container_hour",      // of one vCPU with the memory of the provider's file in deploy/hosted
    "load_balancer_hour",  // in front of a pool
    "idle_after_wake",     // the container time from a rest until the platform stops the instance
    "million_kms_signatures",
};

struct Price {
  double dollars = 0;
  std::string date;  // YYYY, YYYY-MM or YYYY-MM-DD, as the source has it; empty: it has none
  std::string source;
};

struct PriceSheet {
  std::string name;  // "s3-standard", or the file
  std::string title;
  std::map<std::string, Price, std::less<>> prices;

  [[nodiscard]] std::optional<double> dollars(std::string_view price) const;
};

// invalid_input, naming the field.
[[nodiscard]] Result<PriceSheet> parse_price_sheet(const std::string& name, std::string_view text);
// Those that are part of the program.
[[nodiscard]] std::vector<PriceSheet> known_price_sheets();
// One of these, or a file. invalid_input lists them.
[[nodiscard]] Result<PriceSheet> find_price_sheet(const std::string& name_or_file);
// Which of them fits the store of this URL.
[[nodiscard]] std::string_view price_sheet_of_store(std::string_view url);

}  // namespace zef::costs
