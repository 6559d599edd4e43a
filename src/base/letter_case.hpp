// The case of ASCII letters, whatever the program's locale: in a Turkish one, std::tolower('I') is not 'i'.
#pragma once

namespace drom {

constexpr char small_letter(int c) {
  return static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}
constexpr char capital_letter(int c) {
  return static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
}

}  // namespace drom
