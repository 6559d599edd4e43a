// The expression languages of one engine: the built-in ones and those that plugins add. The
// registry owns the table. Filled at load time on one thread; read-only afterwards.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "drom/config/config.hpp"

namespace drom {

struct LanguageInfo {
  std::string name;
  // The options of the long form, `NAME: {expression: text, ...}`. If `scalar` names one of them,
  // that option is another name for `expression`.
  ConfigSpec (*spec)() = nullptr;
  // `options` are validated and exclude the text. On failure returns null and fills `error`.
  std::function<ExpressionPtr(std::string_view text, ExpressionUse use, const Config& options,
                              ExpressionError& error)>
      compile = nullptr;
  bool trims = true;  // the YAML reader removes white space around the text
};

class Languages {
 public:
  static const Languages& builtin();

  // Replaces a language of the same name.
  void add(LanguageInfo info);
  // Null for built-in and unknown languages.
  const LanguageInfo* plugin(std::string_view name) const;
  bool has(std::string_view name) const;  // also csimple and file, other names of simple
  const std::vector<std::string>& names() const { return names_; }  // sorted
  // The nearest name, else all names.
  std::string suggest(std::string_view wrong) const;
  ConfigSpec spec(std::string_view name) const;
  // The options beside the text.
  ConfigSpec options(std::string_view name) const;

  // Compiles `text`, which is the text of `written` with placeholders resolved. Returns null after
  // it has filled `error` or, for a wrong option, reported to `diagnostics`.
  ExpressionPtr compile(const ExpressionSpec& written, std::string_view text, ExpressionUse use,
                        const PropertySource& properties, Diagnostics& diagnostics,
                        ExpressionError& error) const;

  // Told of each expression that is compiled. Can be null.
  std::function<void(std::string_view language, std::string_view text, const Reads&)> watcher;

 private:
  std::vector<std::string> names_ = expression_languages();
  std::map<std::string, LanguageInfo, std::less<>> plugins_;
};

}  // namespace drom
