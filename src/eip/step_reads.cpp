#include "eip/step_reads.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "config/resource.hpp"
#include "config/uri_text.hpp"

namespace drom {
namespace {

// lint: allow(plugin-name) the header that a statement leaves
constexpr const char* kUpdateCounts[] = {"CamelSqlUpdateCount", "CamelJdbcUpdateCount"};

}  // namespace

bool reads_update_count(const Reads& reads) {
  return reads.headers.any || std::ranges::any_of(reads.headers.known, [](const std::string& name) {
           return iequals(name, kUpdateCounts[0]) || iequals(name, kUpdateCounts[1]);
         });
}

ResolvedTarget resolved_target(const StepSpec& send, BuildContext& context) {
  const OptionText* const written = send.find("uri");
  if (!written) return {};
  Diagnostics repeated;
  const std::string uri = resolve_uri(written->text, context.properties(), written->where, repeated)
                              .value_or(written->text);
  const size_t query = std::min(question_mark(uri), uri.size());
  const size_t path = std::min(std::min(uri.find(':'), query) + 1, query);
  ResolvedTarget out{uri.substr(path, query - path), uri.substr(query)};
  const ComponentInfo* const component = context.registry().component_of(uri);
  const bool is_code = component && component->path_is_code;
  const ConfigSpec spec = is_code ? component->spec() : ConfigSpec();
  const auto of_path = std::ranges::find_if(spec.options, &OptionSpec::path);
  for (const OptionText& one : send.parameters) {
    const bool is_path = of_path != spec.options.end() && one.name == of_path->name;
    (is_path ? out.path : out.options.append("&" + one.name + "=")) += resolved_text(one, context);
  }
  // lint: allow(plugin-name) the prefixes of a resource
  for (const std::string_view scheme : {"classpath:", "file:"})
    if (const size_t at = out.path.find(scheme); is_code && at < out.path.find_first_of(" \t\r\n"))
      out.path = read_resource("resource:file:" + out.path.substr(at + scheme.size()),
                               written->where, repeated)
                     .value_or(out.path);
  return out;
}

// NOLINTBEGIN(misc-no-recursion): as deep as the steps are nested
Reads own_reads_of(const StepSpec& step, BuildContext& context) {
  Reads out;
  // Code and strategies get all headers, and variableReceive keeps them.
  out.headers.any = step.function || is_among(step.name, {"process", "bean", "merge"}) ||
                    step.find("aggregationStrategy") || step.find("variableReceive");
  // An option or the parameter of a statement can also name this header without an expression.
  const auto add_count = [&](std::string_view text) {
    if (ascii_lower(text).contains("updatecount")) out.headers.known.insert(kUpdateCounts[0]);
  };
  for (const auto* const options : {&step.options, &step.parameters})
    for (const OptionText& option : *options) {
      out |= option_reads(option, context);
      if (!option.is_expression) add_count(resolved_text(option, context));
    }
  if (const OptionText* const uri = step.find("uri")) {
    const std::string path = resolved_target(step, context).path;
    out |= text_reads(path, uri->where, context);
    add_count(path);
  }
  for (const StepSpec& clause : step.clauses) out |= own_reads_of(clause, context);
  return out;
}

Reads reads_of(const StepSpec& step, BuildContext& context) {
  Reads out = own_reads_of(step, context);
  for (const StepSpec& inner : step.steps) out |= reads_of(inner, context);
  for (const StepSpec& clause : step.clauses)
    for (const StepSpec& inner : clause.steps) out |= reads_of(inner, context);
  return out;
}
// NOLINTEND(misc-no-recursion)

}  // namespace drom
