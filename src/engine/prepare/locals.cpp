#include "engine/prepare/locals.hpp"

#include <algorithm>
#include <cctype>

#include "base/text.hpp"
#include "config/placeholder_functions.hpp"
#include "config/secrets.hpp"
#include "engine/prepare/walk.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

constexpr size_t kWordMax = 64;
constexpr size_t kLocalNestingMax = 20;

// A word needs no escaping. It is written in place, so that messages and ids show it.
bool is_word(std::string_view text) {
  return !text.empty() && text.size() <= kWordMax &&
         std::ranges::all_of(text, [](char c) { return is_letter_or_digit(c, "-_."); });
}

}  // namespace

void Locals::add(const std::string& name, std::string value, Kind kind) {
  bytes_ += sizeof(Local) + name.size() + value.size();
  locals_.emplace(name, Local{std::move(value), kind});
}

void Locals::apply(RouteSpec& route, std::vector<BeanSpec>& beans) {
  for (auto& [name, local] : locals_) {
    defining_ = name;
    if (local.kind == Kind::fallback) fill(local.value, route.where, false);
    if (local.kind != Kind::unset) properties_.set(prefix_ + name, local.value);
  }
  defining_ = {};
  fill(route.id, route.where, false);
  fill(route.options);
  if (OptionText* const condition = find_text(route.options, "precondition"))
    fill_precondition(condition->text);
  walk(route, [this](StepSpec& node) { fill(node); });
  for (BeanSpec& bean : beans) {
    fill(bean.type, bean.where, false);
    fill(bean.properties);
    fill(bean.constructors);
  }
}

void Locals::fill(StepSpec& node) {
  bytes_ += sizeof(node);
  const StepTraits traits = traits_of(node, registry_);
  const bool computed = traits.only_sends && traits.computes_uri;
  for (OptionText& option : node.options)
    fill(option, option.name == "message" || (computed && option.name == "uri"));
  for (OptionText& option : node.parameters) fill(option, computed);
  if (node.text("precondition") != "true") return;
  for (StepSpec& clause : node.clauses)
    for (OptionText& option : clause.options) fill_precondition(option.expression.text);
}

void Locals::fill(std::vector<OptionText>& options) {
  for (OptionText& option : options) fill(option, false);
}

void Locals::fill(OptionText& option, bool evaluated) {
  ExpressionSpec& expression = option.expression;
  const std::string_view text = expression.text;
  if (expression.language == "constant" && text.starts_with("{{") && text.ends_with("}}")) {
    const auto local = locals_.find(text.substr(2, text.size() - 4));
    if (local != locals_.end() && local->second.kind == Kind::per_message)
      expression.language = "simple";
  }
  if (option.text.starts_with("#property:"))
    option.text = "{{" + option.text.substr(option.text.find(':') + 1) + "}}";
  bytes_ += sizeof(option);
  fill(option.name, option.where, false);
  fill(option.text, option.where, evaluated);
  fill(expression.text, option.where, expression.language == "simple");
  for (std::string& value : option.values) fill(value, option.where, false);
  for (auto& [name, value] : expression.options) fill(value, option.where, false);
}

void Locals::fill(std::string& text, const Location& where, bool evaluated) {
  std::string out;
  std::vector<size_t> open;
  for (size_t at = !text.contains("{{") ? text.size() : 0; at < text.size();) {
    const std::string_view rest = std::string_view(text).substr(at);
    const bool opens = rest.starts_with("{{") && !rest.starts_with("{{{");
    const bool doubled = rest.starts_with("{{{{");
    const bool closes = rest.starts_with("}}") && !open.empty();
    const size_t size = rest.starts_with("\\{{") ? 3 : opens || doubled || closes ? 2 : 1;
    if (opens || doubled) open.push_back(out.size());
    out += rest.substr(0, size);
    at += size;
    if (!closes) continue;
    if (open.size() <= kLocalNestingMax) fill_last(out, open.back(), where, evaluated);
    open.pop_back();
  }
  if (!out.empty()) text = std::move(out);
  bytes_ += sizeof(std::string) + text.size();
}

// `text` ends with the placeholder that starts at `begin`.
void Locals::fill_last(std::string& text, size_t begin, const Location& where, bool evaluated) {
  const char sign = text[begin + 2];
  const size_t from = begin + (sign == '?' || sign == '!' ? 3 : 2);
  const size_t to = text.find_first_of(":?}", from);
  const std::string name = text.substr(from, to - from);
  if (text[to] == ':' && (name == "env" || name == "sys" || is_placeholder_function(name))) return;
  const auto found = locals_.find(name);
  if (found == locals_.end() || name == defining_) return;
  used_.insert(name);
  const Local& local = found->second;
  if (local.kind == Kind::per_message && !evaluated)
    diagnostics_.error("E0421", where,
                       "toD takes the parameter '" + name +
                           "' from the message, but here it is needed when the route is loaded",
                       "use it only in `simple`, `log` and `toD`, or give it a fixed value");
  const bool in_place =
      local.kind == Kind::per_message || (is_word(local.value) && !is_secret_name(name));
  if (in_place && sign != '!') {
    text.replace(begin, std::string::npos, local.value);
  } else {
    text.insert(from, prefix_);
  }
}

// As in Camel, ${properties:name} sees parameters only while the route is loaded.
void Locals::fill_precondition(std::string& text) {
  for (const std::string_view call : {"${properties:", "${propertiesExist:", "${propertiesExist:!"})
    for (size_t at = 0; (at = text.find(call, at)) != std::string::npos;) {
      at += call.size();
      const std::string name = text.substr(at, text.find_first_of(":}", at) - at);
      if (!locals_.contains(name)) continue;
      used_.insert(name);
      text.insert(at, prefix_);
    }
}

}  // namespace drom
