#include "rest/contract.hpp"

#include <algorithm>
#include <set>

#include "base/text.hpp"
#include "drom/model/headers.hpp"
#include "drom/spi/route_specs.hpp"
#include "rest/openapi_document.hpp"

namespace drom {
namespace {

class ContractReader {
 public:
  ContractReader(const Config& options, Diagnostics& diagnostics)
      : diagnostics_(diagnostics),
        where_(options.where("specification")),
        name_(options.text("specification")) {}

  std::optional<RestContract> read() {
    document_ = OpenapiDocument::load(name_, where_, diagnostics_);
    if (!document_) return std::nullopt;
    RestContract out;
    rest_ = std::make_unique<StepSpec>(node("rest"));
    out.base_path = server_path();
    const Value* const paths = member(&document_->root(), "paths");
    if (paths && paths->is_object())
      for (const auto& [path, item] : *paths->as_object())
        if (path.starts_with('/')) read_path(path, item);
    out.rest = std::move(rest_);
    out.document = std::move(*document_).take();
    return out;
  }

 private:
  void fail(const std::string& what, std::string hint) {
    diagnostics_.error("E0319", where_, "the specification '" + name_ + "' " + what,
                       std::move(hint));
  }

  // "https://example.com/v1" and "/v1" -> "/v1".
  std::string server_path() const {
    const Value* const servers = member(&document_->root(), "servers");
    const List* const list = servers ? servers->as_list() : nullptr;
    if (!list || list->empty()) return {};
    std::string url = member_text(&list->front(), "url");
    const Value* const variables = member(&list->front(), "variables");
    if (variables && variables->is_object())
      for (const auto& [name, variable] : *variables->as_object())
        if (const size_t at = url.find("{" + name + "}"); at != std::string::npos)
          url.replace(at, name.size() + 2, member_text(&variable, "default"));
    const size_t scheme = url.find("://");
    if (scheme != std::string::npos) {
      const size_t slash = url.find('/', scheme + 3);
      url = slash == std::string::npos ? "" : url.substr(slash);
    }
    return url.find('{') == std::string::npos ? url : "";
  }

  // Resolves a required reference. Returns null after reporting an error.
  const Value* resolve(const Value* value) {
    std::string broken;
    const Value* const out = document_->resolve(value, &broken);
    if (!broken.empty() && broken_.insert(broken).second)
      fail("refers to '" + broken + "', which it does not hold",
           "references stay inside of the document: put other files into it");
    return out;
  }

  // Members beside a $ref override those of its target.
  void read_path(const std::string& path, const Value& item) {
    const Value* const shared = resolve(&item);
    const Value* const params = member(&item, "parameters");
    for (const std::string& verb : rest_verbs()) {
      const Value* operation = member(&item, verb);
      if (!operation) operation = member(shared, verb);
      if (operation)
        read_operation(path, verb, params ? params : member(shared, "parameters"), *operation);
    }
  }

  // As Camel makes it: GENOPID_GET.orders._id_
  static std::string made_id(const std::string& path, const std::string& verb) {
    std::string out = "GENOPID_" + ascii_upper(verb);
    for (const char c : path) out += c == '/' ? '.' : c == '{' || c == '}' ? '_' : c;
    return out;
  }

  void read_operation(const std::string& path, const std::string& verb, const Value* shared_params,
                      const Value& operation) {
    std::string id = member_text(&operation, "operationId");
    if (id.empty()) id = made_id(path, verb);
    StepSpec out = node(verb);
    set(out, "path", path);
    set(out, "id", id);
    const Value* const body = resolve(member(&operation, "requestBody"));
    set(out, "consumes", media_types(member(body, "content")));
    set(out, "produces", produced(member(&operation, "responses")));
    const Value* const own = member(&operation, "parameters");
    add_params(out, shared_params, own);
    add_params(out, own, nullptr);
    if (body) {
      StepSpec param = node("param");
      set(param, "name", "body");
      set(param, "type", "body");
      set(param, "required", is_required(body));
      out.clauses.push_back(std::move(param));
    }
    StepSpec to = node("to");
    set(to, "uri", "direct:" + id);
    out.clauses.push_back(std::move(to));
    rest_->clauses.push_back(std::move(out));
  }

  static std::string is_required(const Value* of) {
    return member_text(of, "required") == "true" ? "true" : "false";
  }

  // Parameters in `stronger` override those with the same name and kind.
  void add_params(StepSpec& out, const Value* params, const Value* stronger) {
    const List* const list = params ? params->as_list() : nullptr;
    if (!list) return;
    for (const Value& written : *list) {
      const Value* const param = resolve(&written);
      const std::string kind = member_text(param, "in");
      const std::string name = member_text(param, "name");
      if (kind != "query" && kind != "header" && kind != "path") continue;
      if (kind == "header" && is_said_elsewhere(name)) continue;
      if (has_param(stronger, name, kind)) continue;
      StepSpec clause = node("param");
      set(clause, "name", name);
      set(clause, "type", kind);
      set(clause, "required", is_required(param));
      const Value* const schema = schema_of(param);
      set(clause, "defaultValue", member_text(schema, "default"));
      add_allowed(clause, enum_of(schema));
      out.clauses.push_back(std::move(clause));
    }
  }

  // Media types and security define these headers; OpenAPI ignores such parameters (4.8.12).
  static bool is_said_elsewhere(std::string_view name) {
    return iequals(name, "Accept") || iequals(name, "Content-Type") ||
           iequals(name, "Authorization");
  }

  const Value* schema_of(const Value* param) const {
    const Value* const schema = member(param, "schema");
    const Value* const found = document_->resolve(schema);
    // A default can appear beside the reference.
    return member(schema, "default") ? schema : found;
  }

  // Generators wrap a named type: {allOf: [{$ref: ...}], default: ...}.
  const Value* enum_of(const Value* schema) const {
    const Value* const named = document_->resolve(schema);
    if (const Value* const values = member(named, "enum")) return values;
    const Value* const all = member(schema, "allOf");
    const List* const list = all ? all->as_list() : nullptr;
    return list && list->size() == 1 ? member(document_->resolve(&list->front()), "enum") : nullptr;
  }

  bool has_param(const Value* params, const std::string& name, const std::string& kind) const {
    const List* const list = params ? params->as_list() : nullptr;
    return list && std::ranges::any_of(*list, [&](const Value& written) {
             const Value* const param = document_->resolve(&written);
             return member_text(param, "name") == name && member_text(param, "in") == kind;
           });
  }

  void add_allowed(StepSpec& param, const Value* values) {
    const List* const list = values ? values->as_list() : nullptr;
    if (!list) return;
    for (const Value& value : *list) {
      StepSpec one = node("allowableValues");
      set(one, "value", value.to_text());
      param.clauses.push_back(std::move(one));
    }
  }

  // JSON goes first, as the default for a client that accepts all. ASP.NET lists text/plain first.
  static std::string media_types(const Value* content) {
    std::string json;
    std::string others;
    const Object* const types = content ? content->as_object() : nullptr;
    if (!types) return json;
    for (const auto& [type, schema] : *types) {
      std::string& out = type.starts_with("application/json") ? json : others;
      out += (out.empty() ? "" : ",") + type;
    }
    return json + (json.empty() || others.empty() ? "" : ",") + others;
  }

  // The media types of successful responses.
  std::string produced(const Value* responses) {
    const Object* const all = responses ? responses->as_object() : nullptr;
    if (!all) return {};
    for (const auto& [status, response] : *all) {
      if (!status.starts_with('2')) continue;
      std::string types = media_types(member(resolve(&response), "content"));
      if (!types.empty()) return types;
    }
    return {};
  }

  StepSpec node(std::string name) const {
    StepSpec out;
    out.name = std::move(name);
    out.where = where_;
    return out;
  }

  void set(StepSpec& out, std::string name, std::string text) const {
    if (text.empty()) return;
    OptionText option;
    option.name = std::move(name);
    option.text = std::move(text);
    option.where = where_;
    out.options.push_back(std::move(option));
  }

  Diagnostics& diagnostics_;
  Location where_;
  std::string name_;
  std::optional<OpenapiDocument> document_;
  std::unique_ptr<StepSpec> rest_;
  std::set<std::string> broken_;  // references that are reported
};

}  // namespace

std::optional<RestContract> read_contract(const Config& options, Diagnostics& diagnostics) {
  return ContractReader(options, diagnostics).read();
}

}  // namespace drom
