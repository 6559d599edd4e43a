#include <algorithm>

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "config/suggest.hpp"
#include "engine/checks/checks.hpp"
#include "engine/prepare/walk.hpp"
#include "expr/guess.hpp"
#include "spi/exception_match.hpp"

namespace drom {
namespace {

bool lists_errors(std::string_view option) {
  return is_among(folded_name(option.substr(option.rfind('.') + 1)),
                  {"exception", "recordexception", "ignoreexception"});
}

// An SQLSTATE, or a code like ENOENT and amqp:not-found. Servers have too many to list them.
bool is_server_code(std::string_view name) {
  if (name.starts_with("E0")) return false;
  if (name.find_first_not_of("0123456789") == std::string_view::npos) return name.size() == 5;
  return name.contains(':') ||
         name.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == std::string_view::npos;
}

class ErrorNames {
 public:
  ErrorNames(BuildContext& context, Diagnostics& out)
      : context_(context),
        out_(out),
        has_hidden_names_(!context.registry().processor_names().empty() ||
                          !std::ranges::all_of(context.diagnostics().items(), is_plain_warning)) {}

  // Only the parts that a program adds to the built-in ones are not per thread.
  void learn(const WrittenEndpoint& endpoint) {
    has_hidden_names_ |=
        (endpoint.rules && endpoint.rules->names_errors) ||
        !context_.registry().is_per_thread(PartKind::component, endpoint.component->scheme);
  }

  void learn(const StepSpec& node) {
    has_hidden_names_ |= !node.where.file || node.function ||
                         !context_.registry().is_per_thread(PartKind::step, node.name);
    for (const OptionText& option : node.options) {
      if (option.name == "exceptionType") thrown_.push_back(resolved(option));
      const std::string& text = option.is_expression ? option.expression.text : option.text;
      has_hidden_names_ |= option.expression.native || text.contains("throwException(");
    }
  }

  void check(const std::vector<OptionText>& options) {
    for (const OptionText& option : options)
      if (lists_errors(option.name))
        for (const std::string& name : split_list(resolved(option)))
          if (const std::string cure = cure_for(name); !cure.empty())
            out_.warning(code_of(Guess::unknown_error), option.where,
                         "no error matches '" + name + "'", cure);
  }

 private:
  // After an error or with a stand-in, the part that throws can be missing.
  static bool is_plain_warning(const Diagnostic& one) {
    return one.severity == Severity::warning && one.excused.empty();
  }

  std::string resolved(const OptionText& option) const {
    Diagnostics reported;
    return resolve_placeholders(joined_text(option), context_.properties(), {}, reported)
        .value_or("");
  }

  // Empty if the name can be right.
  std::string cure_for(const std::string& name) const {
    if (can_match_an_error(name, thrown_)) return {};
    if (name == "cancelled") return "remove it: at a shutdown the message returns to its source";
    for (const GuessRule& rule : guess_rules()) {
      if (rule.code == name) return {};
      if (rule.name == name) return "write its code, " + std::string(rule.code);
    }
    const std::vector<std::string> kinds = error_kind_names();
    const std::string* const kind = near_candidate(name, kinds);
    if (kind && folded_name(*kind) == folded_name(name)) return did_you_mean(name, kinds);
    if (is_server_code(name)) return {};
    if (kind) return did_you_mean(name, kinds);

    std::vector<std::string> classes = exception_class_names();
    const std::string simple = name.substr(name.rfind('.') + 1);
    const bool is_known = std::ranges::count(classes, simple) > 0;
    const bool is_misspelt = !is_known && near_candidate(simple, classes);
    // MyException is near to IOException.
    const bool is_standard = name.starts_with("java.") || name.starts_with("org.apache.camel.");
    if (is_misspelt && is_standard) return did_you_mean(simple, classes);
    if (has_hidden_names_) return {};
    if (near_candidate(name, thrown_)) return did_you_mean(name, thrown_);
    if (is_misspelt && simple == name) return did_you_mean(simple, classes);
    return "no step throws it; name a kind of error: " + separated(kinds, ", ");
  }

  BuildContext& context_;
  Diagnostics& out_;
  bool has_hidden_names_;  // code or a server can give an error any type
  std::vector<std::string> thrown_;
};

}  // namespace

void check_error_names(const ContextSpec& spec, std::span<const WrittenEndpoint> endpoints,
                       BuildContext& context, Diagnostics& out) {
  ErrorNames names(context, out);
  const std::vector<const StepSpec*> nodes = enabled_nodes(spec);
  for (const WrittenEndpoint& endpoint : endpoints) names.learn(endpoint);
  for (const StepSpec* const node : nodes) names.learn(*node);
  for (const StepSpec* const node : nodes) names.check(node->options);
  for (const BeanSpec& bean : spec.beans) names.check(bean.properties);
}

}  // namespace drom
