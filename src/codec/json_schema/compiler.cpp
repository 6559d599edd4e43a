#include "codec/json_schema/compiler.hpp"

#include "base/to_number.hpp"
#include "codec/options.hpp"
#include "config/option_value.hpp"
#include "net/http/wire/http_text.hpp"

namespace drom::json_schema {
namespace {

namespace fs = std::filesystem;

bool has_scheme(const std::string& uri) { return uri.find(':') < uri.find('/'); }

std::string unescaped(const std::string& text) {
  return http::unescape_bytes(text, false).value_or(text);
}

// The address and the fragment.
std::pair<std::string, std::string> split_uri(const std::string& uri) {
  const size_t hash = uri.find('#');
  return {uri.substr(0, hash), hash == std::string::npos ? "" : unescaped(uri.substr(hash + 1))};
}

// URIs are only keys here, so they are normalised as paths: https:/host/name.
std::string absolute(const std::string& base, const std::string& address) {
  if (address.empty()) return base;
  if (has_scheme(address)) return fs::path(address).lexically_normal();
  if (address.starts_with('/') && has_scheme(base))
    return base.substr(0, base.find('/', base.find('/') + 1)) + address;
  return fs::path(base).replace_filename(address).lexically_normal();
}

const Value* at_pointer(const Value* value, std::string_view pointer) {
  while (value && !pointer.empty()) {
    std::string key(pointer.substr(1, pointer.find('/', 1) - 1));
    pointer.remove_prefix(key.size() + 1);
    for (size_t at = key.find('~'); at != std::string::npos; at = key.find('~', at + 1))
      key.replace(at, 2, key[at + 1] == '1' ? "/" : "~");
    size_t index = 0;
    if (const List* const list = value->as_list();
        list && to_number(key, index) && index < list->size()) {
      value = &(*list)[index];
    } else {
      value = value->is_object() ? value->as_object()->find(key) : nullptr;
    }
  }
  return value;
}

int draft_of(std::string_view uri) {
  for (const auto& [path, draft] : {std::pair{"draft-04/schema", 4},
                                    {"draft-06/schema", 6},
                                    {"draft-07/schema", 7},
                                    {"draft/2019-09/schema", 2019},
                                    {"draft/2020-12/schema", 2020},
                                    {"schema", 2019}})
    if (uri.contains(std::string("//json-schema.org/") + path)) return draft;
  return 0;
}

}  // namespace

Compiler::Compiler(std::optional<bool> formats) : asserts_formats(formats) {
  // Annotations, and keywords that others read.
  for (const char* name : {"$schema",          "$id",           "id",          "$anchor",
                           "$comment",         "title",         "description", "default",
                           "example",          "examples",      "deprecated",  "readOnly",
                           "writeOnly",        "contentSchema", "javaType",    "version",
                           "minContains",      "maxContains",   "$vocabulary", "$dynamicAnchor",
                           "$recursiveAnchor", "discriminator"})
    keywords_[name] = nullptr;
  add_assertions(keywords_);
  add_applicators(keywords_);
}

Result<void> Compiler::compile(const fs::path& file) {
  load(file, file.lexically_normal(), {.file = file, .base = ""});
  return link();
}

Result<void> Compiler::compile(const Value& document, const Object& references) {
  given_ = &references;
  add(document, {.file = "", .base = "(schema)", .draft = 7});
  return link();
}

Result<void> Compiler::link() {
  for (; !references_.empty() && !error_; references_.pop_front())
    *references_.front().target = resolve(references_.front());
  return error_ ? *error_ : Result<void>();
}

void Compiler::fail(const Place& place, const std::string& what, std::string hint,
                    LoadCause cause) {
  if (!error_)
    error_.emplace(ErrorKind::config,
                   place.file.filename().string() + "#" + place.pointer + ": " + what,
                   std::move(hint), cause);
}

void Compiler::load(const fs::path& file, const std::string& uri, const Place& from) {
  Result<Value> read = codec::read_json_schema(file);
  if (!read) return fail(from, read.error().what);
  const Value& document =
      documents_.emplace(file.lexically_normal(), std::move(*read)).first->second;
  add(document, {.file = file, .base = uri, .draft = from.draft});
}

void Compiler::load_reference(const std::string& address, const std::string& uri,
                              const Place& from) {
  if (given_) {
    for (const auto& [name, document] : *given_)
      if (absolute(from.base, name) == uri || absolute("", name) == uri)
        return add(document, {.file = name, .base = uri, .draft = from.draft});
    return fail(from, in_quotes(address) + " is not among the references of the schema");
  }
  const Location beside{.file = std::make_shared<std::string>(from.file)};
  const Result<fs::path> file = has_scheme(address) ? codec::find_schema(address, beside)
                                                    : from.file.parent_path() / unescaped(address);
  file ? load(*file, uri, from)
       : fail(from, file.error().what, "refer to a local file by a relative path",
              file.error().cause);
}

void Compiler::add(const Value& document, Place place) {
  const std::string uri = place.base;
  node(document, place);
  if (document.is_object()) identify(document, place);
  resources_.emplace(uri, Resource{&document, place});
}

void Compiler::identify(const Value& schema, Place& place) {
  const Object& object = *schema.as_object();
  if (const Value* const uri = object.find("$schema")) place.draft = draft_of(uri->raw());
  if (place.draft == 0)
    fail(place, "this $schema is not supported", "use draft 4, 6, 7, 2019-09 or 2020-12",
         LoadCause::unsupported);
  const Value* const id = object.find(place.draft == 4 ? "id" : "$id");
  if (id && (place.draft > 7 || place.pointer.empty() || !object.find("$ref"))) {
    const auto [address, anchor] = split_uri(id->to_text());
    place.base = absolute(place.base, address);
    resources_.emplace(place.base + (anchor.empty() ? "" : "#" + anchor), Resource{&schema, place});
  }
  for (const char* name : {"$anchor", "$dynamicAnchor"})
    if (const Value* const anchor = object.find(name))
      resources_.emplace(place.base + "#" + anchor->to_text(), Resource{&schema, place});
}

const Node* Compiler::node(const Value& schema, Place place) {
  if (nodes_.contains(&schema)) return nodes_[&schema];
  Node& checks = out->nodes.emplace_back();
  nodes_[&schema] = &checks;
  const Object* const object = schema.as_object();
  if (!object) {
    if (!schema.is_bool()) fail(place, "a schema is an object, true or false");
    if (schema == false)
      checks.emplace_back(
          [](const Value&, Run& run, Seen&) { return run.reject("is not allowed"); });
    return &checks;
  }
  identify(schema, place);
  const bool only_reference = place.draft <= 7 && object->find("$ref");
  for (const bool last : {false, true}) {
    for (const auto& [name, value] : *object) {
      if (name.starts_with("unevaluated") != last) continue;
      Check check = check_of({*this, *object, place, name, value});
      if (check && (!only_reference || name == "$ref")) checks.push_back(std::move(check));
    }
  }
  return &checks;
}

Check Compiler::check_of(const Keyword& keyword) {
  if (keyword.name == "$ref") {
    if (!keyword.value.is_text()) return keyword.fail("expected a text");
    const auto target = std::make_shared<const Node*>();
    references_.push_back({keyword.value.to_text(), keyword.place.below("$ref"), target});
    return [target](const Value& value, Run& run, Seen& seen) {
      return run.apply(**target, value, &seen);
    };
  }
  if (const auto found = keywords_.find(keyword.name); found != keywords_.end())
    return found->second ? found->second(keyword) : nullptr;
  const std::string& name = keyword.name;
  if (name == "$dynamicRef" || name == "$recursiveRef")
    return keyword.fail("this keyword cannot be checked", "use $ref");
  if (given_ || name.starts_with("x-") || name.starts_with("connect.")) return nullptr;
  // A slip in a keyword would switch its check off. Short ones resemble too many other words.
  std::vector<std::string> similar;
  for (const auto& [known, make] : keywords_)
    if (make && known.size() > 6 && std::abs(std::ssize(known) - std::ssize(name)) <= 1)
      similar.push_back(known);
  const std::string near = did_you_mean(name, similar);
  if (near.starts_with("did you mean") && !name.contains('_'))
    return keyword.fail("this keyword cannot be checked", near + " A note can begin with x-");
  return keyword.ignore("the keyword " + in_quotes(name));
}

const Node* Compiler::resolve(const Reference& reference) {
  const Place& from = reference.place;
  const auto [address, fragment] = split_uri(reference.text);
  const std::string uri = absolute(from.base, address);
  if (!resources_.contains(uri)) load_reference(address, uri, from);
  if (error_) return nullptr;
  auto [schema, place] = resources_.at(uri);
  if (fragment.empty() || fragment.starts_with('/')) {
    schema = at_pointer(schema, fragment);
    place.pointer += fragment;
  } else {
    const auto anchor = resources_.find(place.base + "#" + fragment);
    schema = anchor == resources_.end() ? nullptr : anchor->second.schema;
  }
  if (schema) return node(*schema, place);
  fail(from, in_quotes(reference.text) + " names nothing");
  return nullptr;
}

Check Keyword::fail(const std::string& what, std::string hint) const {
  compiler.fail(place.below(name), what, std::move(hint));
  return nullptr;
}

Check Keyword::ignore(const std::string& what) const {
  compiler.out->ignored.emplace(what, place.file.filename().string() + "#" + place.pointer);
  return nullptr;
}

const Node* Keyword::child(const std::string& keyword) const {
  const Value* const found = schema.find(keyword);
  return found ? compiler.node(*found, place.below(keyword)) : nullptr;
}

const Node* Keyword::part(const std::string& key, const Value& subschema) const {
  return compiler.node(subschema, place.below(name + "/" + key));
}

std::optional<expr::Regex> Keyword::regex(const std::string& pattern) const {
  // In ECMAScript, $ does not match before a final line break.
  const bool anchored = pattern.ends_with('$') && !pattern.ends_with("\\$");
  Result<expr::Regex> out = expr::Regex::compile(anchored ? pattern + "\\z" : pattern);
  if (out) return std::move(*out);
  fail(out.error().what);
  return std::nullopt;
}

size_t Keyword::count(const Value& number) const {
  const int64_t out = number.is_number() ? number.to_int().value_or(-1) : -1;
  if (out < 0) fail("expected a whole number from 0");
  return out;
}

}  // namespace drom::json_schema
