// Helpers for implementing steps: option declarations in one line each, clauses with their own
// options, and name resolution with did-you-mean. Load time, one thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drom/spi/build_context.hpp"
#include "spi/load/failed_beans.hpp"

namespace drom {

OptionSpec option(std::string name, OptionType type, std::string doc, std::string fallback = {},
                  std::string example = {});
OptionSpec flag(std::string name, std::string doc, std::string fallback = "false");
OptionSpec secret(std::string name, std::string doc, std::string example = {});
OptionSpec required_option(std::string name, OptionType type, std::string doc);
OptionSpec enum_option(std::string name, std::vector<std::string> values, std::string doc,
                       std::string fallback = {});

OptionSpec number_option(std::string name, std::string doc, std::string fallback, int64_t minimum,
                         int64_t maximum, OptionType type = OptionType::integer);
// Sets inclusive bounds for a number, size or duration (ms).
OptionSpec bounded(OptionSpec spec, int64_t minimum, int64_t maximum);

inline OptionText option_text(std::string name, std::string text, const Location& where) {
  OptionText out;
  out.name = std::move(name);
  out.text = std::move(text);
  out.where = where;
  return out;
}

// The validated options of a clause (when, doCatch, json ...). `id`, `description`, `note` and
// `disabled` are allowed on every node and are left out here.
Config clause_config(const ConfigSpec& spec, const StepSpec& clause, BuildContext& context);
Config node_config(const ConfigSpec& spec, const std::vector<OptionText>& options,
                   const Location& where, BuildContext& context);
// `disabled: true` on a clause, placeholders resolved.
bool is_disabled(const StepSpec& clause, BuildContext& context);
// A clause or an unknown step has the defaults.
StepTraits traits_of(const StepSpec& node, const Registry& registry);
// A block around a streaming split must pass the stream on.
bool has_streaming_split(const StepSpec& step, const Registry& registry);

// "#name" and "#bean:name" mean the bean `name`.
std::string_view bean_name(std::string_view reference);
// Selects one of `names`. Returns "" if both `names` and `reference` are empty.
Result<std::string> choose_bean(const std::vector<std::string>& names, std::string_view reference,
                                std::string_view what, std::string_view option);

// The bean that `reference` names, or the only one of its type when it names none; null when there
// is none at all. `what` ("data source") and `option` ("dataSource") are words for errors.
template <class T>
Result<T*> named_or_only(const Registry& registry, std::string_view reference,
                         std::string_view what, std::string_view option) {
  const std::vector<std::string> names = registry.names<T>();
  Result<std::string> name = choose_bean(names, reference, what, option);
  if (!name && !reference.empty())
    return FailedBeans::instead_of(registry, bean_name(reference), what).value_or(name.error());
  if (!name) return name.error();
  return registry.find<T>(*name);
}

// Compiles a text that may hold ${...}; reports a syntax error at `where` and returns null.
ExpressionPtr compile_template(std::string_view text, const Location& where, BuildContext& context);

// The nearest type, else all of them: there are more than did_you_mean() lists.
inline std::string bean_type_hint(std::string_view wrong, const Registry& registry) {
  const std::vector<std::string> types = registry.own_bean_types();
  std::string hint = did_you_mean(wrong, types);
  if (hint.empty()) hint = did_you_mean("drom." + std::string(wrong), types);
  if (!hint.empty()) return hint;
  for (const std::string& type : types) hint += (hint.empty() ? "known: " : ", ") + type;
  return hint;
}

}  // namespace drom
