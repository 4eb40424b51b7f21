// JSON Schema (2020-12) of what codec/json.h writes and reads, from the same lists of fields. So an API description
// matches the program.
#pragma once

#include <initializer_list>
#include <limits>
#include <string>
#include <typeindex>
#include <unordered_map>

#include "codec/json.h"

namespace zef::codec {

// Gathers the structs that schemas refer to, by name.
class Schemas {
 public:
  // The argument is the prefix of references to structs, such as "#/components/schemas/".
  explicit Schemas(std::string location) : location_(std::move(location)) {}

  template <class T>
  [[nodiscard]] Json of();
  // By name; whole once all schemas have been asked for.
  [[nodiscard]] const Json& structs() const { return structs_; }

 private:
  // The templates only describe a type; the functions of json_schema.cpp build the JSON.
  struct Member {
    std::string_view name;
    Json (*schema)(Schemas&);
    bool required = true;
  };
  template <class T>
  static Json schema_of(Schemas& schemas) {
    return schemas.of<T>();
  }

  [[nodiscard]] Json reference(std::string_view name, std::type_index type, std::initializer_list<Member> members);
  [[nodiscard]] Json object(std::initializer_list<Member> members);
  [[nodiscard]] Json one_of(std::initializer_list<Member> alternatives);
  [[nodiscard]] static Json plain(const char* type);
  [[nodiscard]] static Json integer(std::uint64_t max);
  [[nodiscard]] static Json matching(const char* pattern);
  [[nodiscard]] static Json hex(std::size_t bytes);
  [[nodiscard]] static Json array(Json items);
  [[nodiscard]] static Json array(Json items, std::size_t min, std::size_t max);
  [[nodiscard]] static Json nullable(Json value);
  [[nodiscard]] static Json pair(Json first, Json second);

  std::string location_;
  Json structs_ = Json::object();
  std::unordered_map<std::string, std::type_index> types_;  // a name means one type
};

template <class T>
Json Schemas::of() {
  using namespace detail;
  if constexpr (TextForm<T> || std::same_as<T, std::string>) {
    return plain("string");
  } else if constexpr (HasFields<T>) {
    return [this]<auto... Members>(Fields<Members...>) {
      return reference(type_name<T>, typeid(T),
                       {{member_name<Members>, schema_of<std::remove_cvref_t<decltype(std::declval<T&>().*Members)>>,
                         !is_omitted_if_empty<Members>}...});
    }(T::fields);
  } else if constexpr (std::same_as<T, bool>) {
    return plain("boolean");
  } else if constexpr (std::unsigned_integral<T>) {
    return integer(std::numeric_limits<T>::max());
  } else if constexpr (std::same_as<T, __int128>) {
    return matching("^-?[0-9]+$");
  } else if constexpr (StrongNumber<T>) {
    return integer(T::max);
  } else if constexpr (is_fixed_bytes<T>) {
    return hex(T::size);
  } else if constexpr (is_vector<T>) {
    if constexpr (std::same_as<typename T::value_type, std::uint8_t>) {
      return matching("^([0-9a-f]{2})*$");
    } else if constexpr (is_bounded<T>) {
      return array(of<typename T::value_type>(), T::min_size, T::max_size_allowed);
    } else {
      return array(of<typename T::value_type>());
    }
  } else if constexpr (is_optional<T>) {
    return nullable(of<typename T::value_type>());
  } else if constexpr (is_variant<T>) {
    return [this]<class... As>(std::type_identity<std::variant<As...>>) {
      return one_of({{type_name<As>, schema_of<As>}...});
    }(std::type_identity<T>());
  } else if constexpr (is_pair<T>) {
    Json first = of<typename T::first_type>();  // in this order: structs are listed as they are met
    return pair(std::move(first), of<typename T::second_type>());
  } else {
    static_assert(unsupported<T>, "give the type `fields`, or text and parse");
  }
}

}  // namespace zef::codec
