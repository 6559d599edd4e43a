// Precompiled for the layers that never wait.
#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "drom/config/config.hpp"
#include "drom/model/exchange.hpp"

// Never called. The functions of drom::precompiled make the compiler instantiate here, once, what
// a dozen files or more would each instantiate. `nm` on the objects of a test build lists that.
namespace drom::precompiled {

template <class T>
void use_value(T& value) {
  T other = std::move(value);
  if constexpr (std::is_default_constructible_v<T>) value = T();
  if constexpr (std::is_copy_assignable_v<T>) value = other;
  if constexpr (std::is_copy_constructible_v<T>) value = T(other);
}

template <class T>
void use_container(T& items) {
  use_value(items);
  for (auto& item : items) static_cast<void>(item);
  for (auto& item : std::as_const(items)) static_cast<void>(item);
  if (items.empty() || items.size() == 1) items.clear();
}

template <class T>
void use(T& value) {
  use_value(value);
}

template <class T>
void use(std::vector<T>& items) {
  use_value(items.front());
  items.reserve(1);
  items.push_back(std::move(items.back()));
  if constexpr (std::is_copy_constructible_v<T>) {
    use_container(items);
    items.push_back(std::as_const(items)[0]);
    items = {items[0]};
    items = std::vector<T>{items[0]};
  }
}

template <class T>
void use(std::optional<T>& value) {
  use_value(value);
  if (value.has_value() && value) value = std::optional<T>(std::move(*value));
  value = *std::as_const(value);
  value = std::optional<T>(std::nullopt);
  value.reset();
}

template <class T>
void use(Result<T>& result) {
  result = std::move(*result);
  result = std::move(result.error());
  if (result) result = std::as_const(result).error();
}

template <class T>
void use(std::unique_ptr<T>& pointer) {
  use_value(pointer);
  if (pointer) pointer.reset(&*pointer.operator->());
}

template <class T>
void use(std::shared_ptr<T>& pointer) {
  use_value(pointer);
  if (pointer) pointer = nullptr;
  static_cast<void>(&*pointer == pointer.operator->());
}

template <class T, class Less>
void use(std::map<std::string, T, Less>& map) {
  use_container(map);
  const std::string key;
  if (map.find(key) != map.end() || map.contains(key)) map[key] = map[std::string()];
}

template <class... T>
void use_all(T&... values) {
  (use(values), ...);
}

inline void instantiate(std::vector<std::string>& texts, List& list, std::vector<size_t>& sizes,
                        std::vector<int64_t>& numbers, std::vector<int>& ints,
                        std::vector<std::pair<std::string, std::string>>& pairs,
                        std::vector<Diagnostic>& diagnostics) {
  use_all(texts, list, sizes, numbers, ints, pairs, diagnostics);
}

inline void instantiate(std::optional<std::string>& text, std::optional<Value>& value,
                        std::optional<int64_t>& number, std::optional<size_t>& size,
                        std::optional<double>& real, std::optional<bool>& flag,
                        std::optional<Error>& error, std::optional<milliseconds>& time) {
  use_all(text, value, number, size, real, flag, error, time);
}

inline void instantiate(Result<Value>& value, Result<std::string>& text, Result<bool>& flag,
                        Result<milliseconds>& time, Object& object, Config& config,
                        std::shared_ptr<const Expression>& expression) {
  use_all(value, text, flag, time, object, config, expression);
}

inline void instantiate(std::set<std::string>& set, std::map<std::string, std::string>& map,
                        std::map<std::string, std::string, std::less<>>& transparent,
                        const std::string& key) {
  use_container(set);
  if (set.insert(key).second && set.contains(key)) set.insert(std::string());
  use_all(map, transparent);
}

inline bool instantiate(std::string& text, std::string_view view, milliseconds time,
                        std::chrono::steady_clock::time_point now, WallTime wall) {
  text = (text + text) + (text + (text + "") + text) + ("" + text) + ("" + std::to_string(0));
  text = std::string(view) + ' ' + std::string(view.begin(), view.end());
  time = std::max(time, std::min<milliseconds>(milliseconds(0), std::chrono::seconds(1)));
  time += std::chrono::duration_cast<milliseconds>(now + time - now + (wall + time - wall));
  return view.substr(view.find(' ')) == text || view.starts_with("") || view.ends_with(' ') ||
         time == time || time <= now - now || now < now || now == now || wall < wall;
}

inline void instantiate(Exchange& exchange, Message& message, ConfigSpec& spec) {
  use_all(exchange, message, spec.options, spec.clauses, spec.foreign);
}

}  // namespace drom::precompiled
