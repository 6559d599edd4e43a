// The regular expressions that mean the same to the engine and to the Oniguruma of libjq, and whose
// work has a simple bound: classes, anchors, alternatives, and repetition of single characters.
// Immutable; any thread.
#pragma once

#include <optional>

#include "expr/regex.hpp"

namespace drom::jq::direct {

class Pattern {
 public:
  enum class Use : uint8_t { test, first, all };

  // Nullopt for any other pattern.
  static std::optional<Pattern> compile(std::string_view text, bool ignores_case, Use use);

  // The most steps of a search; nullopt if the libraries could disagree on this text.
  std::optional<size_t> steps_for(std::string_view text) const;
  const expr::Regex& regex() const { return *regex_; }

 private:
  bool read(std::string_view rest, Use use);
  bool read_escape(std::string_view& rest);
  bool read_class(std::string_view& rest);
  bool read_count(std::string_view& rest);

  std::optional<expr::Regex> regex_;
  double work_ = 0;  // of a search is work_ * size^degree_ at most
  int degree_ = 0;
  bool needs_ascii_ = false;
  bool needs_one_line_ = false;
};

}  // namespace drom::jq::direct
