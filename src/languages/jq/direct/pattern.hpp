// The regular expressions that mean the same to PCRE2 and to the Oniguruma of libjq: classes, anchors,
// alternatives, groups, and repetition of what cannot be empty. Immutable; any thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

struct pcre2_real_code_8;

namespace drom::jq::direct {

struct Pattern {
  // Nullopt for any other pattern, and for flags other than g and i.
  static std::optional<Pattern> compile(std::string_view text, std::string_view flags);

  // False if the libraries could disagree on this text.
  bool can_search(std::string_view text) const;

  std::shared_ptr<pcre2_real_code_8> code;
  std::vector<std::string> names;  // of the groups; empty for one without a name
  bool global = false;
  bool ignores_case = false;
  bool has_classes = false;  // such as \w, whose members depend on the version of Unicode
  bool looks_back = false;   // with ^ or \b
};

}  // namespace drom::jq::direct
