#include "rest/routes.hpp"

#include "drom/base/json.hpp"
#include "drom/spi/thread_safe.hpp"
#include "rest/answer.hpp"
#include "rest/check.hpp"
#include "rest/model.hpp"
#include "rest/openapi.hpp"

namespace drom {
namespace {

void set_parameter(StepSpec& from, std::string name, std::string text) {
  OptionText option;
  option.name = std::move(name);
  option.text = std::move(text);
  option.where = from.where;
  from.parameters.push_back(std::move(option));
}

RouteSpec route_from(const std::string& path, const std::string& method, const Location& where) {
  RouteSpec out;
  out.where = where;
  out.from.name = "from";
  out.from.where = where;
  out.from.set("uri", "platform-http");
  out.from.options.back().where = where;
  set_parameter(out.from, "path", path);
  set_parameter(out.from, "httpMethodRestrict", method);
  return out;
}

void set_cors(StepSpec& from, const Pairs& headers) {
  for (const auto& [name, value] : cors_options(headers)) set_parameter(from, name, value);
}

std::string query_names(const RestOperation& operation) {
  std::string out;
  for (const RestParam& param : operation.params)
    if (param.options.text("type") == "query")
      out += (out.empty() ? "" : ",") + param.options.text("name");
  return out;
}

StepSpec call(ProcessFunction function, const Location& where) {
  StepSpec out;
  out.name = "process";
  out.where = where;
  out.function = thread_safe(std::move(function));  // they only read the contract
  return out;
}

RouteSpec operation_route(const RestModel& model, const RestOperation& operation) {
  const StepSpec& spec = *operation.spec;
  RouteSpec out = route_from(model.context_path + operation.path, operation.method, spec.where);
  out.id = operation.route_id;
  if (!operation.consumes.empty()) set_parameter(out.from, "consumes", operation.consumes);
  if (!operation.produces.empty()) set_parameter(out.from, "produces", operation.produces);
  if (!operation.keys.empty()) set_parameter(out.from, "idempotencyKeys", operation.keys);
  if (operation.login) {  // also an empty one, which the endpoint refuses
    set_parameter(out.from, "login", "");
    out.from.parameters.back().is_list = true;
    out.from.parameters.back().values = *operation.login;
  }
  if (std::string names = query_names(operation); !names.empty())
    set_parameter(out.from, "queryParameters", std::move(names));
  if (operation.cors) set_cors(out.from, model.cors_headers);
  for (const auto& [name, value] : model.endpoint_options)
    if (std::ranges::count(out.from.parameters, name, &OptionText::name) == 0)
      set_parameter(out.from, name, value);
  if (ProcessFunction check = make_rest_check(operation))
    out.steps.push_back(call(std::move(check), spec.where));
  for (const StepSpec& clause : spec.clauses)
    if (clause.name == "to") out.steps.push_back(clause);
  for (const StepSpec& step : spec.steps) out.steps.push_back(step);
  if (ProcessFunction answer = make_rest_answer(model, operation))
    out.steps.push_back(call(std::move(answer), spec.where));
  return out;
}

// Serves the document in both forms: the name below the path decides, else Accept.
ProcessFunction serve_document(std::string path, const Value& document) {
  return [path = std::move(path), json = to_json_pretty(document) + "\n",
          yaml = to_yaml(document)](Exchange& exchange) {
    Message& message = exchange.message;
    std::string_view name = message.headers.text("CamelHttpPath");
    name.remove_prefix(std::min(path.size(), name.size()));
    while (name.starts_with('/')) name.remove_prefix(1);
    const bool wants_yaml =
        name.ends_with(".yaml") || name.ends_with(".yml") ||
        (name.empty() && message.headers.text("Accept").find("yaml") != std::string_view::npos);
    message.body = Value(wants_yaml ? yaml : json);
    message.headers.set("Content-Type", wants_yaml ? "application/yaml" : "application/json");
    if (name.empty() || name == "openapi.json" || name == "openapi.yaml" || name == "openapi.yml")
      return;
    refuse_request(exchange, 404, "the document is openapi.json or openapi.yaml");
  };
}

RouteSpec document_route(const RestModel& model, const std::string& path, const Value& document,
                         const Location& where) {
  RouteSpec out = route_from(path, "get", where);
  set_parameter(out.from, "matchOnUriPrefix", "true");
  if (model.configuration.flag("enableCORS")) set_cors(out.from, model.cors_headers);
  out.steps.push_back(call(serve_document(path, document), where));
  return out;
}

// If all operations come from one contract, that document is served: it has more detail than a
// generated one.
bool is_contract_alone(const RestModel& model) {
  if (model.contracts.size() != 1) return false;
  const std::vector<StepSpec>& own = model.contracts.front().rest->clauses;
  return std::ranges::all_of(model.operations, [&](const RestOperation& operation) {
    return std::ranges::any_of(own, [&](const StepSpec& one) { return &one == operation.spec; });
  });
}

}  // namespace

void expand_rests(ContextSpec& spec, const PropertySource& properties, Diagnostics& diagnostics) {
  if (spec.rests.empty() && spec.rest_configuration.name.empty()) return;
  const bool wrong_before = diagnostics.has_errors();
  const RestModel model = read_rest_model(spec, properties, diagnostics);
  if (diagnostics.has_errors() && !wrong_before) return;
  // The model refers to `spec`, but not to its routes.
  for (const RestOperation& operation : model.operations)
    spec.routes.push_back(operation_route(model, operation));
  for (const RestModel::Contract& contract : model.contracts)
    if (!contract.path.empty())
      spec.routes.push_back(
          document_route(model, contract.path, contract.document, contract.where));
  if (model.api_path.empty()) return;
  const Value document =
      is_contract_alone(model) ? model.contracts.front().document : make_openapi(model);
  spec.routes.push_back(
      document_route(model, model.api_path, document, spec.rest_configuration.where));
  spec.routes.back().id = model.configuration.text("apiContextRouteId");
}

}  // namespace drom
