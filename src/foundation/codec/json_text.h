// The text that codec/json.h gives, written at once, without a tree of values in between: a tenth of the time. For
// frequent responses.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <string>

#include "codec/json.h"

namespace zef::codec {

template <class T>
void write_json(std::string& out, const T& value);

namespace detail {

template <class T, auto... Members>
void write_json_object(std::string& out, const T& value, Fields<Members...>) {
  out += '{';
  [[maybe_unused]] std::string_view before = "\"";
  ((is_omitted<Members>(value)
        ? void()
        : codec::write_json(out.append(std::exchange(before, ",\"")).append(member_name<Members>).append("\":"),
                            value.*Members)),
   ...);
  out += '}';
}

template <class Number>
void write_number(std::string& out, Number value) {
  std::array<char, 20> digits;  // of 64 bits
  out.append(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr);
}

inline void write_text(std::string& out, std::string_view text) {
  const bool plain = std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; });
  if (plain)
    out.append("\"").append(text).append("\"");
  else
    out += json_line(Json(text));
}

}  // namespace detail

// Appends the text of json_line(to_json(value)).
template <class T>
void write_json(std::string& out, const T& value) {
  using namespace detail;
  if constexpr (TextForm<T>) {
    write_text(out, value.text());
  } else if constexpr (HasFields<T>) {
    write_json_object(out, value, T::fields);
  } else if constexpr (std::same_as<T, bool>) {
    out += value ? "true" : "false";
  } else if constexpr (std::unsigned_integral<T>) {
    write_number(out, value);
  } else if constexpr (std::same_as<T, std::string>) {
    write_text(out, value);
  } else if constexpr (std::same_as<T, __int128>) {
    out += fmt::format("\"{}\"", value);  // format_to() would compile all of fmt's formatting again
  } else if constexpr (StrongNumber<T>) {
    write_number(out, value.value());
  } else if constexpr (is_fixed_bytes<T>) {
    out += '"' + value.hex() + '"';
  } else if constexpr (is_vector<T>) {
    if constexpr (std::same_as<typename T::value_type, std::uint8_t>) {
      out += '"' + to_hex(value) + '"';
    } else {
      out += '[';
      for (std::size_t i = 0; i < value.size(); ++i) {
        if (i > 0) out += ',';
        codec::write_json(out, value[i]);
      }
      out += ']';
    }
  } else if constexpr (is_optional<T>) {
    if (value)
      codec::write_json(out, *value);
    else
      out += "null";
  } else if constexpr (is_variant<T>) {
    std::visit(
        [&out]<class A>(const A& alternative) {
          out.append("{\"").append(type_name<A>).append("\":");
          codec::write_json(out, alternative);
          out += '}';
        },
        value);
  } else if constexpr (is_pair<T>) {
    out += '[';
    codec::write_json(out, value.first);
    out += ',';
    codec::write_json(out, value.second);
    out += ']';
  } else {
    static_assert(unsupported<T>, "give the type `fields`, or text and parse");
  }
}

}  // namespace zef::codec
