#include "rest/openapi_document.hpp"

#include <algorithm>
#include <filesystem>

#include "base/charset.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "base/utf8.hpp"
#include "config/yaml_tree.hpp"
#include "drom/base/json.hpp"
#include "rt/files/text_file.hpp"

namespace drom {
namespace {

namespace fs = std::filesystem;

constexpr uintmax_t kBytesMax = 10 * 1024 * 1024;
constexpr int kReferencesMax = 10;  // length of a reference chain

// Beside the route file, else in the working directory.
std::string file_name(std::string name, const Location& where) {
  for (const std::string_view prefix : {"classpath:", "file:"})
    if (name.starts_with(prefix)) name.erase(0, prefix.size());
  if (!where.file || fs::path(name).is_absolute()) return name;
  const fs::path beside = fs::path(*where.file).parent_path() / name;
  std::error_code ignored;  // if missing, the name is tried as written
  return fs::exists(beside, ignored) ? beside.string() : name;
}

template <class... Names>
bool is_one_of(std::string_view text, Names... names) {
  return ((text == names) || ...);
}

// Only these fields read True (Python), yes and on as booleans; `enum: [yes]` holds a string.
bool is_flag(std::string_view name) {
  return is_one_of(name, "required", "deprecated", "nullable", "explode", "allowReserved",
                   "allowEmptyValue", "readOnly", "writeOnly", "uniqueItems");
}

Value scalar(const YamlNode& node, std::string_view name) {
  if (!node.plain || is_one_of(name, "openapi", "version", "title", "description", "operationId"))
    return Value(node.text);
  const std::string& text = node.text;
  if (is_one_of(text, "True", "TRUE")) return true;
  if (is_one_of(text, "False", "FALSE")) return false;
  if (is_one_of(text, "~", "Null", "NULL")) return Value();
  if (is_flag(name)) {
    if (is_one_of(text, "yes", "Yes", "YES", "on", "On", "ON", "y", "Y")) return true;
    if (is_one_of(text, "no", "No", "NO", "off", "Off", "OFF", "n", "N")) return false;
  }
  return to_value(node);
}

Value tree(const YamlNode& node, std::string_view name) {
  if (node.is_scalar()) return scalar(node, name);
  if (node.is_list()) {
    List out;
    for (const YamlNode& item : node.items) out.push_back(tree(item, ""));
    return Value(std::move(out));
  }
  if (!node.is_map()) return Value();
  Object out;
  for (const YamlEntry& entry : node.entries) out.append(entry.name, tree(entry.value, entry.name));
  return Value(std::move(out));
}

// Unescapes a JSON pointer in a URI: %7B, then ~1 and ~0 (RFC 6901).
std::string unescape(std::string_view text) {
  return replace_all(replace_all(percent_decode(text), "~1", "/"), "~0", "~");
}

const Value* element(const Value* of, const std::string& token) {
  const List* const list = of ? of->as_list() : nullptr;
  size_t index = 0;
  if (!list) return member(of, token);
  return to_number(token, index) && index < list->size() ? &(*list)[index] : nullptr;
}

}  // namespace

const Value* member(const Value* of, std::string_view name) {
  const Object* const object = of ? of->as_object() : nullptr;
  return object ? object->find(name) : nullptr;
}

std::string member_text(const Value* of, std::string_view name) {
  const Value* const value = member(of, name);
  return value && !value->is_null() && !value->is_list() && !value->is_object() ? value->to_text()
                                                                                : std::string();
}

std::optional<OpenapiDocument> OpenapiDocument::load(std::string name, const Location& where,
                                                     Diagnostics& diagnostics) {
  const auto fail = [&](const std::string& what, std::string hint) {
    diagnostics.error("E0319", where, "the specification '" + name + "' " + what, std::move(hint));
    return std::nullopt;
  };
  const std::string file = file_name(name, where);
  std::error_code error;
  const uintmax_t size = fs::file_size(file, error);
  std::optional<std::string> text = file::read_text(file);
  if (error || !text)
    return fail("cannot be read", "the path is taken from the folder of the route file");
  if (size > kBytesMax) return fail("is too large", "it may have 10 MB");
  Result<std::string> decoded = decode_text(*text, "UTF-8");
  if (!decoded) return fail("is no text: " + decoded.error().what, "save it as UTF-8");
  const size_t first = decoded->find_first_not_of(" \t\r\n");
  std::optional<Value> root;
  if (first != std::string::npos && (*decoded)[first] == '{') {
    Result<Value> parsed = parse_json(*decoded);
    if (!parsed) return fail("is no JSON: " + parsed.error().what, "");
    root = std::move(*parsed);
  } else {
    diagnostics.add_source(file, *decoded);
    const auto parsed = parse_yaml(*decoded, std::make_shared<const std::string>(file), diagnostics,
                                   YamlAnchors::copied);
    if (!parsed) return std::nullopt;
    root = tree(*parsed, "");
  }
  if (!member_text(&*root, "openapi").starts_with("3."))
    return fail("is no OpenAPI 3 document", "its member `openapi` must begin with 3");
  return OpenapiDocument(std::move(*root), fs::path(file).filename().string());
}

const Value* OpenapiDocument::find(std::string_view reference) const {
  const size_t hash = std::min(reference.find('#'), reference.size());
  std::string_view file = reference.substr(0, hash);
  if (file.starts_with("./")) file.remove_prefix(2);
  if (!file.empty() && file != file_) return nullptr;
  std::string_view rest = reference.substr(std::min(hash + 1, reference.size()));
  const Value* out = &root_;
  while (out && rest.starts_with('/')) {
    const size_t end = std::min(rest.find('/', 1), rest.size());
    out = element(out, unescape(rest.substr(1, end - 1)));
    rest.remove_prefix(end);
  }
  return rest.empty() ? out : nullptr;
}

const Value* OpenapiDocument::resolve(const Value* value, std::string* broken) const {
  std::string reference = member_text(value, "$ref");
  for (int i = 0; i < kReferencesMax && value && !reference.empty(); ++i) {
    value = find(reference);
    std::string next = member_text(value, "$ref");
    if (value && next.empty()) return value;
    if (value) reference = std::move(next);
  }
  if (reference.empty()) return value;
  if (broken) *broken = std::move(reference);
  return nullptr;
}

}  // namespace drom
