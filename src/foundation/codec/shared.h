// An immutable value that its copies share. Its bytes are those of the value itself.
#pragma once

#include <memory>

#include "codec/bcs.h"

namespace zef::codec {

namespace detail {
template <class T>
inline constexpr bool is_shared = false;
}

template <class T>
class Shared {
 public:
  using value_type = T;
  Shared() : Shared(T{}) {}
  Shared(T value) : value_(std::make_shared<const T>(std::move(value))) {}
  Shared(std::shared_ptr<const T> value) : value_(std::move(value)) { ZEF_CHECK(value_); }

  const T& operator*() const { return *value_; }
  const T* operator->() const { return value_.get(); }
  operator const T&() const { return *value_; }
  [[nodiscard]] const std::shared_ptr<const T>& pointer() const { return value_; }
  friend bool operator==(const Shared& a, const Shared& b) { return *a == *b; }

  void encode(Writer& writer) const { write(writer, *value_); }
  static Shared decode(Reader& reader) { return read<T>(reader); }

 private:
  std::shared_ptr<const T> value_;
};

template <class T>
inline constexpr bool detail::is_shared<Shared<T>> = true;

}  // namespace zef::codec
