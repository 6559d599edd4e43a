#include "config/identifiers.hpp"

#include <cctype>

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "expr/doubts.hpp"

namespace drom {
namespace {

// "orderId" and "order_id" end with "id", and "paid" does not.
bool ends_with_word(std::string_view name, std::string_view word) {
  if (name.size() < word.size()) return false;
  const size_t at = name.size() - word.size();
  if (!iequals(name.substr(at), word)) return false;
  if (at == 0) return true;
  const auto before = static_cast<unsigned char>(name[at - 1]);
  return std::isalpha(before) == 0 ||
         (std::islower(before) != 0 && std::isupper(static_cast<unsigned char>(name[at])) != 0);
}

constexpr const char* kFileNoun = "the file name";

class ExpectedValue final : public Expression {
 public:
  ExpectedValue(ExpressionPtr inner, const char* noun)
      : Expression(inner->reads()), inner_(std::move(inner)) {
    written_as = {inner_->written_as.where, noun};
  }
  Result<Value> evaluate(const Exchange& exchange, const EvalScope& scope) const override {
    Result<Value> out = inner_->evaluate(exchange, scope);
    if (out && out->is_null()) {
      Result<void> told = guessed(
          scope, Guess::missing_part,
          std::string(written_as.identifier) + " is missing: its expression gives null",
          "refuse such messages with `validate`, or give a default as in ${VALUE ?: 0} or ${VALUE ?: null}",
          this);
      if (!told) out = std::move(told.error());
    }
    return out;
  }

 private:
  ExpressionPtr inner_;
};

}  // namespace

const char* identifier_named(std::string_view name) {
  static constexpr std::pair<std::string_view, const char*> kNouns[] = {
      {"key", "the key"},         {"id", "the id"},
      {"fileName", kFileNoun},    {"path", "the path"},
      {"url", "the URL"},         {"uri", "the URI"},
      {"topic", "the topic"},     {"delay", "the delay"},
      {"correlation", "the key"}, {"correlationExpression", "the key"}};
  for (const auto& [word, noun] : kNouns)
    if (ends_with_word(name, word)) return noun;
  return nullptr;
}

ExpressionPtr identifying(ExpressionPtr expression, const char* noun) {
  // One without a location can be registered, and so be in use elsewhere.
  if (expression && (expression->written_as.where || expression.use_count() == 1)) {
    expression->written_as.identifier = noun;
    expression->written_as.names_file = noun && std::string_view(noun) == kFileNoun;
  }
  return expression;
}

ExpressionPtr expecting_value(ExpressionPtr expression, std::string_view written,
                              const char* noun) {
  expression = identifying(std::move(expression), noun);
  if (!expression || written == "${null}" || written.contains(": null")) return expression;
  return std::make_shared<ExpectedValue>(std::move(expression), noun);
}

void check_constant_key(const OptionText& written, KeyUse use, Diagnostics& diagnostics) {
  const ExpressionSpec& spec = written.expression;
  const std::string_view text = trimmed(written.is_expression ? spec.text : written.text);
  const bool constant = written.is_expression && spec.language == "constant";
  if (written.data || (written.is_expression && !constant && spec.language != "simple")) return;
  const auto has = [&](std::string_view part) { return text.contains(part); };
  const bool computed = has("${") || has("$simple{");
  if (text.empty() || text.starts_with("resource:") || has("{{") || (computed && !constant)) return;
  const bool names_field = !constant && !has(":") && !has("-") && ends_with_word(text, "id");
  if (use == KeyUse::groups && !computed && !names_field && !expr::looks_like_path(text)) return;
  diagnostics.warning(
      code_of(Guess::constant_key), written.is_expression ? spec.where : written.where,
      use == KeyUse::groups
          ? "this key is a constant, so all messages share it"
          : "this key is a constant, so every message after the first counts as a duplicate",
      "compute it with `simple`, as in ${body[id]}");
}

}  // namespace drom
