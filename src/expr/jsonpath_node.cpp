#include "expr/jsonpath_node.hpp"

#include "drom/base/json.hpp"
#include "expr/jsonpath_template.hpp"
#include "expr/path.hpp"
#include "expr/references.hpp"
#include "expr/scan.hpp"
#include "expr/suggest.hpp"

namespace drom::expr {
namespace {

// `path` is null if it is filled in for each message.
Reads query_reads(const Node& input, const JsonPath* path) {
  Reads out = input.reads();
  if (!path || !input.is_body()) return out;
  if (path->segments.empty()) {
    if (path->function == JsonFunction::length) out.body_parts.insert("length()");
  } else if (!path->segments[0].descendant) {
    for (const JsonSelector& one : path->segments[0].selectors)
      out.body_parts.insert(one.kind == JsonSelector::Kind::name    ? one.name
                            : one.kind == JsonSelector::Kind::index ? std::to_string(one.index)
                                                                    : "*");
  }
  return out;
}

class JsonPathNode final : public Node {
 public:
  JsonPathNode(NodePtr input, JsonPath path) : input_(std::move(input)), path_(std::move(path)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    Result<Operand> input = input_->evaluate(frame);
    if (!input || input->get().is_null()) return input;
    const Result<Operand> document = document_of(frame, std::move(*input));
    if (!document) return document.error();
    Result<Value> found = path_.evaluate(document->get(), JsonPath::Missing::gives_null, &frame);
    if (!found) return std::move(found.error());
    return Operand(std::move(*found));
  }
  Reads reads() const override { return query_reads(*input_, &path_); }

 private:
  NodePtr input_;
  JsonPath path_;
};

struct Settings {
  bool suppress = false;       // a missing value is null
  bool allow_simple = true;    // ${...} in the path
  bool allow_easy = true;      // `price < 10` as a predicate
  bool write_as_text = false;  // each result as JSON text
  bool unpack = false;         // a list of one value is that value
  bool always_list = false;
};

class Language final : public Node {
 public:
  Language(NodePtr input, JsonPathTemplate path, Settings settings)
      : input_(std::move(input)), path_(std::move(path)), settings_(settings) {}

  Result<Operand> evaluate(Frame& frame) const override {
    Result<Value> found = find(frame);
    if (!found) return std::move(found.error());
    Value out = std::move(*found);
    const List* const list = out.as_list();
    if (settings_.unpack && list && list->size() == 1) out = Value(list->front());
    if (settings_.always_list && !out.is_list()) out = Value(out.is_null() ? List() : List{out});
    return Operand(settings_.write_as_text ? as_text(out) : std::move(out));
  }
  Reads reads() const override { return query_reads(*input_, path_.fixed()) | path_.reads(); }

 private:
  Result<Value> find(Frame& frame) const {
    Result<Operand> input = input_->evaluate(frame);
    if (!input) return std::move(input.error());
    const Value& given = input->get();
    const bool readable =
        given.is_text() || given.is_bytes() || given.is_list() || given.is_object();
    if (!readable && settings_.suppress) return Value();
    if (!readable)
      return data_error("there is no JSON to look into, but " +
                        std::string(to_string(given.kind())));
    const Result<Operand> document = document_of(frame, std::move(*input));
    if (!document) return document.error();
    Result<std::shared_ptr<const JsonPath>> path = path_.fill(frame);
    if (!path) return std::move(path.error());
    return (*path)->evaluate(
        document->get(),
        settings_.suppress ? JsonPath::Missing::gives_null : JsonPath::Missing::fails, &frame);
  }

  // Converts each item or member separately, so that split still sees the parts.
  static Value as_text(const Value& value) {
    if (const List* list = value.as_list()) {
      List out;
      for (const Value& item : *list) out.emplace_back(to_json(item));
      return Value(std::move(out));
    }
    if (const Object* object = value.as_object()) {
      Object out;
      for (const Object::Entry& entry : *object) out.append(entry.first, to_json(entry.second));
      return Value(std::move(out));
    }
    return value.is_null() ? value : Value(to_json(value));
  }

  NodePtr input_;
  JsonPathTemplate path_;
  Settings settings_;
};

bool read_flag(std::string_view text, bool& out, ExpressionError& error) {
  const std::optional<bool> flag = Value(text).to_bool();
  if (flag) out = *flag;
  if (!flag) error.what = "'" + error.option + "' of jsonpath must be true or false";
  return flag.has_value();
}

// Jayway's options, several with commas between them.
bool read_jayway(std::string_view text, Settings& out, ExpressionError& error) {
  while (!text.empty()) {
    const size_t comma = std::min(text.find(','), text.size());
    const std::string_view name = Piece{text.substr(0, comma)}.trimmed().text;
    text.remove_prefix(std::min(comma + 1, text.size()));
    if (name == "SUPPRESS_EXCEPTIONS" || name == "DEFAULT_PATH_LEAF_TO_NULL") {
      out.suppress = true;
    } else if (name == "ALWAYS_RETURN_LIST") {
      out.always_list = true;
    } else {
      error.what = "'" + std::string(name) + "' is no option of jsonpath";
      error.hint =
          suggest(name, {"SUPPRESS_EXCEPTIONS", "DEFAULT_PATH_LEAF_TO_NULL", "ALWAYS_RETURN_LIST"});
      return false;
    }
  }
  return true;
}

}  // namespace

NodePtr make_jsonpath(NodePtr input, JsonPath path) {
  return std::make_unique<JsonPathNode>(std::move(input), std::move(path));
}

NodePtr compile_jsonpath(std::string_view text, ExpressionUse use, const ExpressionOptions& options,
                         ExpressionError& error) {
  Settings settings;
  settings.suppress = use == ExpressionUse::predicate;  // what is absent is false
  NodePtr input = make_body();
  const std::pair<std::string_view, bool*> flags[] = {{"suppressExceptions", &settings.suppress},
                                                      {"allowSimple", &settings.allow_simple},
                                                      {"allowEasyPredicate", &settings.allow_easy},
                                                      {"writeAsString", &settings.write_as_text},
                                                      {"unpackArray", &settings.unpack}};
  for (const auto& [name, value] : options) {
    error.option = name;
    if (name == "source") input = make_source(value);
    if (name == "option" && !read_jayway(value, settings, error)) return nullptr;
    for (const auto& [flag, target] : flags)
      if (flag == name && !read_flag(value, *target, error)) return nullptr;
  }
  error.option.clear();
  const bool easy = settings.allow_easy && use == ExpressionUse::predicate;
  std::optional<JsonPathTemplate> path =
      JsonPathTemplate::compile(text, settings.allow_simple, easy, error);
  if (!path) return nullptr;
  return std::make_unique<Language>(std::move(input), std::move(*path), settings);
}

}  // namespace drom::expr
