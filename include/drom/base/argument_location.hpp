// For every call of a chain, clang's std::source_location is the start of the chain. That of a converted
// argument is right, so steps take their line from one. Load time.
#pragma once

#include <concepts>
#include <source_location>
#include <string>

namespace drom::cpp_detail {

#ifdef __clang__
inline constexpr bool kPlacesArguments = true;
#else
inline constexpr bool kPlacesArguments = false;
#endif

struct ArgumentLocation {
  // `call` stays if the argument was made elsewhere.
  std::source_location of(std::source_location call) const {
    const bool is_in_call = is_known && at.line() > call.line() &&
                            std::string_view(at.file_name()) == call.file_name() &&
                            std::string_view(at.function_name()) == call.function_name();
    return is_in_call ? at : call;
  }
  std::source_location at = {};
  bool is_known = false;
};

// NOLINTBEGIN(google-explicit-constructor)
struct PlacedText : std::string {
  template <std::convertible_to<std::string> T>
  PlacedText(const T& text, std::source_location at = std::source_location::current())
      : std::string(converted(text)), place{at, kPlacesArguments} {}
  PlacedText(const char* text, std::source_location at = std::source_location::current())
      : std::string(text), place{at, kPlacesArguments} {}
  // The lists in braces that make a std::string.
  PlacedText() = default;
  PlacedText(std::initializer_list<char> letters) : std::string(letters) {}
  template <class... Parts>
    requires(sizeof...(Parts) > 1 && std::constructible_from<std::string, Parts...>)
  PlacedText(Parts... parts) : std::string(parts...) {}

  ArgumentLocation place;

 private:
  static std::string converted(std::string text) { return text; }
};
// NOLINTEND(google-explicit-constructor)

}  // namespace drom::cpp_detail
