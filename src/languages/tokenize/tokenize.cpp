// The language tokenize: cuts a text into a list of texts, usually for split.
#include "config/option_value.hpp"
#include "drom/config/language.hpp"
#include "drom/spi/registry.hpp"
#include "languages/tokenize/cut.hpp"
#include "model/body_text.hpp"
#include "spi/comma_cut.hpp"
#include "spi/streaming.hpp"

namespace drom {
namespace tokenize {
namespace {

ConfigSpec language_spec() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "tokenize";
  spec.title = "Tokenize";
  spec.doc =
      "Cuts a text into a list of texts, usually for split. It cuts at a separator, between a "
      "start and an end token, or by XML element.";
  spec.scalar = "token";
  spec.options = {
      {.name = "token",
       .doc = "The separator (a text or a regular expression), the start token, or the name of the "
              "XML element. With ${...} it is evaluated for each message and taken literally.",
       .required = true},
      {.name = "regex",
       .type = boolean,
       .doc =
           "The token is a regular expression even if it is one character or matches an empty "
           "text. An invalid one is an error. A line feed then leaves a carriage return in its part.",
       .fallback = "false"},
      {.name = "endToken", .doc = "The parts are the texts between `token` and this."},
      {.name = "includeTokens",
       .type = boolean,
       .doc = "The parts keep `token` and `endToken`.",
       .fallback = "false"},
      {.name = "xml",
       .type = boolean,
       .doc = "The parts are the XML elements that `token` names.",
       .fallback = "false"},
      {.name = "inheritNamespaceTagName",
       .doc = "The enclosing XML element whose namespaces each part gets. `*` wraps each part in "
              "its enclosing elements."},
      {.name = "group",
       .doc = "Joins this many parts into one: a number or ${...}.",
       .fallback = "1"},
      {.name = "groupDelimiter",
       .doc = "Joins the parts of a group. Default: the token; nothing for XML."},
      {.name = "skipFirst",
       .type = boolean,
       .doc = "Drops the first part, such as a header line.",
       .fallback = "false"},
      {.name = "source",
       .doc = "Replaces the body as input: header:NAME, exchangeProperty:NAME or variable:NAME."},
      {.name = "maxResultSize",
       .type = size,
       .doc = "A message fails if its parts need more memory.",
       .fallback = "512MB",
       .minimum = 1},
  };
  spec.example =
      "- split:\n"
      "    tokenize: {token: \"\\n\", skipFirst: true}\n"
      "    steps:\n"
      "      - log: \"${body}\"\n";
  return spec;
}

bool is_computed(std::string_view text) {
  return text.find('}', text.find("${")) != std::string_view::npos;
}

Result<size_t> group_size(std::string_view text) {
  const std::optional<int64_t> size = parse_integer(text);
  if (size && *size > 0) return static_cast<size_t>(*size);
  return Error(ErrorKind::data,
               "'group' of tokenize must be a whole number above 0, not " + in_quotes(text));
}

struct Settings {
  ExpressionPtr token, end_token, group;
  ExpressionPtr source;  // null: the body
  std::string source_name;
  std::optional<Separator> separator;  // of a token that is known at load time
  std::optional<std::string> joint;
  std::string parent;
  bool xml = false;
  bool pair = false;
  bool include_tokens = false;
  bool skip_first = false;
  size_t bytes_max = 0;
};

class Tokenize final : public Expression, public CuttingExpression {
 public:
  explicit Tokenize(Settings settings) : settings_(std::move(settings)) {
    reads_ = settings_.source ? settings_.source->reads() : Reads{.body = true};
    for (const ExpressionPtr& one : {settings_.token, settings_.end_token, settings_.group})
      reads_ |= one->reads();
  }

  Result<Value> evaluate(const Exchange& exchange, const EvalScope& scope) const override {
    const Result<std::unique_ptr<TextCutter>> made = make_cutter(exchange, scope);
    if (!made) return made.error();
    const Result<Value> source =
        settings_.source ? settings_.source->evaluate(exchange, scope) : Value();
    if (!source) return source.error();
    if (settings_.source && source->is_null())
      return Error(ErrorKind::data,
                   "the source " + in_quotes(settings_.source_name) + " of tokenize is not set");
    std::string buffer;
    const Result<std::string_view> text =
        text_to_parse(settings_.source ? *source : exchange.message.body, buffer);
    if (!text) return text.error();
    if (cuts_at_commas())
      if (const Result<void> fine = check_comma_cut({.text = *text}, CommaChoice::written, scope);
          !fine)
        return fine.error();
    List parts;
    const Result<size_t> done = (*made)->cut({.text = *text}, parts);
    if (!done) return done.error();
    return Value(std::move(parts));
  }

  Result<std::unique_ptr<TextCutter>> cutter(const Exchange& exchange,
                                             const EvalScope& scope) const override {
    if (settings_.source || (settings_.separator && settings_.separator->needs_whole_text) ||
        settings_.token->reads_body() || settings_.end_token->reads_body() ||
        settings_.group->reads_body())
      return std::unique_ptr<TextCutter>();
    Result<std::unique_ptr<TextCutter>> made = make_cutter(exchange, scope);
    if (!made || !cuts_at_commas()) return made;
    return checking_comma_cut(std::move(*made), CommaChoice::written, scope);
  }

 private:
  bool cuts_at_commas() const { return settings_.separator && settings_.separator->text == ","; }

  Result<std::unique_ptr<TextCutter>> make_cutter(const Exchange& exchange,
                                                  const EvalScope& scope) const {
    const Result<Value> token = settings_.token->evaluate(exchange, scope);
    const Result<Value> end = settings_.end_token->evaluate(exchange, scope);
    const Result<Value> group = settings_.group->evaluate(exchange, scope);
    for (const Result<Value>* value : {&token, &end, &group})
      if (!value->ok()) return value->error();
    const Result<size_t> size = group_size(group->to_text());
    if (!size) return size.error();
    Pair tokens{token->to_text(), end->to_text(), settings_.include_tokens};
    if (tokens.start.empty() || (settings_.pair && tokens.end.empty()))
      return Error(ErrorKind::data, "a token of tokenize is empty for this message");
    Separator separator = settings_.separator.value_or(
        Separator{.text = tokens.start, .takes_return = tokens.start == "\n"});
    Grouping grouping{.skip_first = settings_.skip_first,
                      .group = *size,
                      .joint = settings_.joint.value_or(settings_.xml ? "" : separator.text),
                      .bytes_max = settings_.bytes_max};
    if (settings_.xml) return cut_elements(tokens.start, settings_.parent, std::move(grouping));
    if (settings_.pair) return cut_between(std::move(tokens), std::move(grouping));
    return cut_at(std::move(separator), std::move(grouping));
  }

  Settings settings_;
};

// `what` is empty when the options fit together.
ExpressionError check(std::string_view token, const Config& options) {
  const bool xml = options.flag("xml");
  const bool pair = !options.text("endToken").empty();
  if (token.empty()) return {"the token of tokenize is empty", "write it in quotes: \" \""};
  if (xml + pair + options.flag("regex") > 1)
    return {"tokenize takes only one of xml, endToken and regex", "remove the others"};
  if (options.flag("includeTokens") && !pair)
    return {"includeTokens needs endToken", "add endToken, or remove includeTokens"};
  if (options.given("inheritNamespaceTagName") && !xml)
    return {"inheritNamespaceTagName needs xml", "add `xml: true`"};
  if (options.flag("regex") && is_computed(token))
    return {"a message cannot supply the regular expression of tokenize", "remove `regex`"};
  const Result<size_t> group = group_size(options.text("group"));
  if (!group && !is_computed(options.text("group"))) return {group.error().what, ""};
  return {};
}

ExpressionPtr compile_text(std::string_view text, ExpressionError& error) {
  if (is_computed(text)) return compile_expression("simple", text, ExpressionUse::value, error);
  return compile_expression("constant", with_controls(text), ExpressionUse::value, error);
}

// A name without a prefix is a variable.
ExpressionPtr compile_source(std::string_view source, ExpressionError& error) {
  constexpr std::pair<std::string_view, std::string_view> kLanguages[] = {
      {"header:", "header"},
      {"property:", "exchangeProperty"},
      {"exchangeProperty:", "exchangeProperty"},
      {"variable:", "variable"}};
  if (source.empty() || source == "body") return nullptr;
  for (const auto& [prefix, language] : kLanguages)
    if (source.starts_with(prefix))
      return compile_expression(language, source.substr(prefix.size()), ExpressionUse::value,
                                error);
  return compile_expression("variable", source, ExpressionUse::value, error);
}

ExpressionPtr compile(std::string_view token, ExpressionUse, const Config& options,
                      ExpressionError& error) {
  error = check(token, options);
  if (!error.what.empty()) return nullptr;
  Settings settings;
  settings.token = compile_text(token, error);
  settings.end_token = compile_text(options.text("endToken"), error);
  settings.group = compile_text(options.text("group"), error);
  settings.source_name = options.text("source");
  settings.source = compile_source(settings.source_name, error);
  if (!error.what.empty()) return nullptr;
  if (options.given("groupDelimiter"))
    settings.joint = with_controls(options.text("groupDelimiter"));
  settings.parent = options.text("inheritNamespaceTagName");
  settings.xml = options.flag("xml");
  settings.pair = !options.text("endToken").empty();
  settings.include_tokens = options.flag("includeTokens");
  settings.skip_first = options.flag("skipFirst");
  settings.bytes_max = static_cast<size_t>(options.integer("maxResultSize"));
  if (!settings.xml && !settings.pair && !is_computed(token)) {
    Result<Separator> separator = read_separator(token, options.flag("regex"));
    if (!separator) {
      error = {separator.error().what, separator.error().hint};
      return nullptr;
    }
    settings.separator = std::move(*separator);
  }
  return std::make_shared<Tokenize>(std::move(settings));
}

}  // namespace
}  // namespace tokenize

void register_tokenize_language(Registry& registry) {
  registry.add_language({.name = "tokenize",
                         .spec = tokenize::language_spec,
                         .compile = tokenize::compile,
                         .trims = false});
  registry.allow_copies(PartKind::language, "tokenize");
}

}  // namespace drom
