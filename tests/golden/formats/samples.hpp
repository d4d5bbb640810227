// SPDX-License-Identifier: GPL-2.0-or-later
// Makes sample values, and lists what a value contains. A field's value follows from its name. The codec's fields()
// cannot serve for that: it has no names, so two swapped fields would also swap their values and give the same bytes.
#pragma once

#include <algorithm>
#include <bit>
#include <boost/core/demangle.hpp>
#include <boost/preprocessor/seq/for_each.hpp>
#include <boost/preprocessor/stringize.hpp>
#include <boost/preprocessor/variadic/to_seq.hpp>
#include <concepts>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <typeinfo>
#include <utility>
#include <variant>
#include <vector>

#include "common/base/text.hpp"
#include "common/base/time.hpp"

namespace systole::formats {

using Values = std::set<std::string>;  // each is PATH=VALUE

/// Visits each field of a value. It either fills them, or collects them in `values`.
struct Walker {
  bool fills = false;
  /// After all rounds, each enumerator has occurred, and any two flags have differed.
  std::size_t round = 0, rounds = 1, flags = 0;
  std::string path = {};
  std::set<unsigned> numbers = {};
  Values values = {};

  unsigned unique_number() {
    unsigned number = 0;
    for (const char c : path) number = (number * 31 + static_cast<unsigned char>(c)) % 887;
    while (!numbers.insert(number).second) ++number;
    return 100 + number;
  }
  void note(const std::string& value) { values.insert(path + "=" + value); }
  void field(std::string_view name, auto& value) {
    const std::size_t size = path.size();
    path.append(".").append(name);
    walk(*this, value);
    path.resize(size);
  }
  void fields(std::string_view list, auto&... each) {
    const std::vector<std::string> names = split(list, ',');
    std::size_t at = 0;
    (field(trim(names[at++]), each), ...);
  }
};

inline void walk(Walker& walker, bool& flag) {
  if (!walker.fills) return walker.note(flag ? "true" : "false");
  flag = (++walker.flags >> walker.round & 1) != 0;
  walker.rounds = std::max<std::size_t>(walker.rounds, std::bit_width(walker.flags + 1));
}
inline void walk(Walker& walker, std::string& text) {
  if (!walker.fills) return walker.note(text);
  text = walker.path.substr(walker.path.rfind('.') + 1) + std::to_string(walker.unique_number());
}
template <std::integral Number>
void walk(Walker& walker, Number& number) {
  if (!walker.fills) return walker.note(std::to_string(number));
  number = static_cast<Number>(walker.unique_number());
}
inline void walk(Walker& walker, Duration& duration) {
  if (!walker.fills) return walker.note(std::to_string(duration / 1ns) + "ns");
  duration = 1s * walker.unique_number();
}
inline void walk(Walker& walker, Time& time) {
  Duration since_boot = time.time_since_epoch();
  walk(walker, since_boot);
  time = Time(since_boot);
}
template <class T>
void walk(Walker& walker, std::optional<T>& value) {
  if (walker.fills) value.emplace();
  value ? walk(walker, *value) : walker.note("none");
}
template <class A, class B>
void walk(Walker& walker, std::pair<A, B>& pair) {
  walker.fields("key, value", pair.first, pair.second);
}
template <class T>
void walk(Walker& walker, std::vector<T>& list) {
  if (walker.fills) list = std::vector<T>(2);
  for (std::size_t at = 0; at < list.size(); ++at) walker.field(std::to_string(at), list[at]);
}
template <class K, class V>
void walk(Walker& walker, std::map<K, V>& map) {
  if (walker.fills) {
    std::pair<K, V> pair;
    walk(walker, pair);
    map.insert(pair);
  } else {
    for (std::pair<K, V> pair : map) walk(walker, pair);
  }
}
template <class T>
std::string type_name() {
  const std::string name = boost::core::demangle(typeid(T).name());
  return name.ends_with('>') ? "variant" : name.substr(name.rfind(':') + 1);
}
/// The variant keeps its alternative.
template <class... T>
void walk(Walker& walker, std::variant<T...>& value) {
  std::visit(
      [&]<class Alternative>(Alternative& each) {
        walker.note(type_name<Alternative>());
        if constexpr (!std::is_empty_v<Alternative>) walk(walker, each);
      },
      value);
}
template <class Enum>
void walk_enum(Walker& walker, Enum& value, std::initializer_list<Enum> all) {
  walker.rounds = std::max(walker.rounds, all.size());
  if (walker.fills) value = all.begin()[walker.round % all.size()];
}

/// An overload corrects a filled struct whose reader does not accept arbitrary values.
void make_valid(auto& /*filled*/) {}

template <class T>
std::vector<T> samples(const T& blank = {}) {
  std::vector<T> all;
  for (std::size_t rounds = 1; all.size() < rounds;) {
    Walker walker{.fills = true, .round = all.size()};
    walk(walker, all.emplace_back(blank));
    rounds = walker.rounds;
  }
  return all;
}

Values values_of(auto value) {
  Walker walker;
  walk(walker, value);
  return walker.values;
}

}  // namespace systole::formats

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names.
/// Names the fields of a struct. Any others keep their defaults.
#define FIELDS(Type, ...)                                                        \
  inline void walk(Walker& walker, Type& whole) {                                \
    struct Named : Type {                                                        \
      void visit(Walker& visitor) { visitor.fields(#__VA_ARGS__, __VA_ARGS__); } \
    } named{whole};                                                              \
    named.visit(walker);                                                         \
    whole = named;                                                               \
    if (walker.fills) make_valid(whole);                                         \
  }
#define ENUMERATOR_CASE(unused, Type, name) \
  case Type::name:                          \
    return walker.note(BOOST_PP_STRINGIZE(name));
/// Names all values of an enum. The compiler reports a missing one.
#define ENUMERATORS(Type, ...)                                                                             \
  inline void walk(Walker& walker, Type& value) {                                                          \
    using enum Type;                                                                                       \
    walk_enum(walker, value, {__VA_ARGS__});                                                               \
    switch (value) { BOOST_PP_SEQ_FOR_EACH(ENUMERATOR_CASE, Type, BOOST_PP_VARIADIC_TO_SEQ(__VA_ARGS__)) } \
  }
// NOLINTEND(bugprone-macro-parentheses)
