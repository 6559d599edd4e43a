// xslt: its options, and what runs in the engine. It reads the files at load time; the library runs
// here within a small budget, and else in child processes, where time and memory are limited.
#include <algorithm>
#include <array>
#include <filesystem>
#include <set>

#include "base/charset.hpp"
#include "base/utf8.hpp"
#include "codec/options.hpp"
#include "codec/xml/document.hpp"
#include "config/slow_ways.hpp"
#include "connectors/xslt/parameter_use.hpp"
#include "connectors/xslt/transformer.hpp"
#include "expr/host.hpp"
#include "model/typed_body.hpp"
#include "rt/files/text_file.hpp"
#include "spi/attachments/recall.hpp"
#include "spi/capabilities.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/sandboxed_expression.hpp"

namespace drom {
namespace {

struct Stylesheet {
  Sandbox sandbox{"xslt", xslt::make_transformer};
  std::string path;
  Object files;  // by the names that the library asks for
  std::vector<std::string> parameters;
  std::set<std::string> texts;  // the parameters that take a Boolean as a string
  std::set<std::string>
      doubtful;  // those of them that can be needed as Booleans, until the log says so
  std::unique_ptr<xslt::InProcess> in_process;  // null: always in a child
  ExpressionPtr source;
  Sandbox::Limits limits{};
  bool as_bytes = false;
  bool needs_input = true;
};

// A target would encode the result in the charset of the input's Content-Type.
void set_result(Message& message, Value result) {
  message.body = std::move(result);
  const std::string_view declared = declared_charset(message.body.raw());
  if (declared.empty() || !is_utf8_charset(declared)) return;
  const auto type = std::ranges::find_if(message.headers, [](const Headers::Entry& entry) {
    return iequals(entry.first, "Content-Type");
  });
  if (type == message.headers.end()) return;
  std::string text = type->second.to_text();
  fit_utf8(text);
  if (text != type->second.raw()) message.headers.set("Content-Type", text, type->origin);
}

void choose_types(Stylesheet& sheet, const std::string& rule) {
  std::string sheets;
  for (const auto& [name, content] : sheet.files) sheets += content.raw();
  for (const std::string& name : sheet.parameters) {
    const xslt::ParameterUse use = xslt::use_of_parameter(sheets, name);
    if (rule == "string" || (rule == "byUse" && use.compared)) sheet.texts.insert(name);
    if (rule == "byUse" && use.compared && use.tested) sheet.doubtful.insert(name);
  }
}

class XsltProducer final : public Producer {
 public:
  explicit XsltProducer(std::shared_ptr<Stylesheet> sheet) : sheet_(std::move(sheet)) {}

  bool takes_batches() const override { return true; }
  SendTraits traits() const override { return {.only_rewrites = true}; }
  async<> run(Batch& batch, Scope& scope) override {
    std::vector<std::pair<Exchange*, Sandbox::Call>> jobs;
    for (Exchange& exchange : batch) {
      Result<List> request = request_for(exchange, scope);
      if (!request) {
        exchange.fail(std::move(request.error()));
      } else if (auto result =
                     sheet_->in_process ? sheet_->in_process->run(*request) : std::nullopt) {
        set_result(exchange.message, std::move(*result));
      } else {
        jobs.emplace_back(&exchange, call_for(exchange, std::move(*request)));
      }
    }
    std::vector<Sandbox::Call*> calls;
    calls.reserve(jobs.size());
    for (auto& job : jobs) calls.push_back(&job.second);
    if (!calls.empty()) co_await sheet_->sandbox.call_all(calls);
    for (auto& [exchange, call] : jobs) {
      if (*call.result) {
        set_result(exchange->message, std::move(**call.result));
      } else {
        const Error* const recalled = Recall::reason_for(*exchange);
        exchange->fail(recalled ? *recalled : call.result->error());
      }
    }
  }

 private:
  Sandbox::Call call_for(Exchange& exchange, List request) const {
    const auto answer = [&files = sheet_->files](std::string_view, std::string_view name) {
      const Value* const content = files.find(name);
      return content ? *content : Value();
    };
    return {.request = std::move(request),
            .limits = sheet_->limits,
            .answer = answer,
            .wanted = [&exchange] { return !Recall::reason_for(exchange); }};
  }

  Result<List> request_for(const Exchange& exchange, Scope& scope) const {
    Result<Value> input = sheet_->source->evaluate(exchange, scope.eval());
    if (!input) return input.error();
    if (input->is_null() && sheet_->needs_input)
      return Error(ErrorKind::data, "there is no XML to transform",
                   "set failOnNullBody=false if the stylesheet needs none");
    if (input->is_null()) input = Value("<empty/>");
    Object parameters;
    for (const std::string& name : sheet_->parameters) {
      const Value* value = exchange.variables.find(name);
      if (!value) value = exchange.message.headers.find(name);
      if (!value) value = exchange.properties.find(name);
      if (!value || value->is_null()) continue;
      if (value->is_bool() && !sheet_->texts.contains(name)) {
        parameters.set(name, *value);
        continue;
      }
      if (value->is_bool() && sheet_->doubtful.erase(name) > 0)
        scope.log.warn(
            scope.route,
            sheet_->path + " compares $" + name +
                ", so it gets a string, which XPath takes for true where a Boolean is expected: write booleanParameters=boolean and string($" +
                name + ") in comparisons with nodes, or booleanParameters=string");
      std::string text = value->to_text();
      // The library would copy them into the result, which is then no XML.
      const auto control = [](unsigned char c) {
        return c < ' ' && c != '\t' && c != '\n' && c != '\r';
      };
      if (!is_plain_text(text) || std::ranges::any_of(text, control))
        return Error(ErrorKind::data, "the parameter '" + name + "' has bytes that XML cannot hold",
                     "remove the header, or encode it as base64");
      parameters.set(name, std::move(text));
    }
    return List{sheet_->path, std::move(*input), std::move(parameters), sheet_->as_bytes};
  }

  std::shared_ptr<Stylesheet> sheet_;
};

// Null if `name` is no local file.
Value read_sheet_file(std::string_view name, const std::filesystem::path& folder) {
  const std::string_view scheme = name.starts_with('/') ? "" : name.substr(0, name.find(':') + 1);
  if (!scheme.empty() && scheme != "file:" && scheme != "classpath:") return {};
  name.remove_prefix(scheme.size());
  if (scheme == "classpath:" && name.starts_with('/')) name.remove_prefix(1);
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(folder / name, ignored)) return {};
  std::optional<std::string> text = file::read_text(folder / name);
  return text ? Value(Bytes(std::move(*text))) : Value();
}

Result<void> load_sheet(Stylesheet& sheet, const Config& config) {
  const std::string& name = config.text("resourceUri");
  const auto found = codec::find_schema(name, config.where());
  if (!found)
    return Error(ErrorKind::config, "there is no stylesheet file '" + name + "'",
                 "it is looked for beside the route file and in the working directory, never on "
                 "the network",
                 LoadCause::absent);
  std::error_code ignored;
  const std::filesystem::path path = std::filesystem::absolute(*found, ignored).lexically_normal();
  sheet.path = path.string();
  const auto read = [&](std::string_view, std::string_view file) {
    if (!sheet.files.find(file)) sheet.files.set(file, read_sheet_file(file, path.parent_path()));
    return *sheet.files.find(file);
  };
  const Result<Value> names =
      sheet.sandbox.call({sheet.path}, {milliseconds(10'000), 512 << 20}, read);
  // Camel may be able to run the sheet, so a stub can stand in.
  if (!names)
    return Error(ErrorKind::config, names.error().what, names.error().hint, LoadCause::replaceable);
  for (const Value& one : *names->as_list()) sheet.parameters.push_back(one.to_text());
  choose_types(sheet, config.text("booleanParameters"));
  if (sheet.files.size() == 1)
    sheet.in_process = xslt::InProcess::make(sheet.path, sheet.files.begin()->second);
  SlowWays::compiling(config.where());
  if (!sheet.in_process)
    SlowWays::note(
        "xslt runs in a child process, since the sheet has several files or tests for extensions");
  return {};
}

ConfigSpec xslt_spec() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "xslt";
  spec.title = "XSLT";
  spec.doc =
      "Transforms XML with an XSLT 1.0 stylesheet. Variables, headers and properties fill its parameters as strings. A transformation reaches no file and no network.";
  spec.syntax = "xslt:resourceUri";
  spec.produces = true;
  spec.options = {
      {.name = "resourceUri",
       .doc = "The stylesheet: NAME, classpath:NAME or file:NAME. It is read when the route loads.",
       .example = "order.xsl",
       .required = true,
       .path = true},
      {.name = "output",
       .type = enumeration,
       .doc = "The result is a text, or bytes in the encoding of xsl:output; DOM is a text.",
       .fallback = "string",
       .values = {"string", "bytes", "DOM"}},
      {.name = "booleanParameters",
       .type = enumeration,
       .doc = "The type that a Boolean has as a parameter. With byUse it is a string if the sheet "
              "compares it by = or !=, and else a Boolean.",
       .fallback = "byUse",
       .values = {"byUse", "string", "boolean"}},
      flag("failOnNullBody", "A missing input is an error; else it is <empty/>.", "true"),
      {.name = "contentCache",
       .type = enumeration,
       .doc = "The files are read once.",
       .values = {"true"}},
      {.name = "allowTemplateFromHeader",
       .type = enumeration,
       .doc = "A message cannot choose the stylesheet.",
       .values = {"false"}},
      inert_option("transformerCacheSize", integer, "the compiled stylesheet is always kept"),
      inert_option("xpathTotalOpLimit", integer, "maxCpuTime limits the work"),
  };
  SandboxedExpression::add_options(spec);
  std::erase_if(spec.options, [](const OptionSpec& option) {
    return option.name == "resultType" || option.name == "suppressExceptions";
  });
  spec.foreign = {
      {"deleteOutputFile", "send the result to `file`"},
      {"uriResolver", "leave it out: includes and imports are relative to the stylesheet"},
      {"transformerFactoryClass", "leave it out: only XSLT 1.0 is available"}};
  spec.example = "- to: xslt:order.xsl\n";
  return spec;
}

Result<std::unique_ptr<Endpoint>> make_xslt(const Config& config, BuildContext&) {
  if (const Result<void> loaded = xml::prepare(); !loaded) return loaded.error();
  const auto sheet = std::make_shared<Stylesheet>();
  if (const Result<void> loaded = load_sheet(*sheet, config); !loaded) return loaded.error();
  sheet->source = expr::compile_source(config.text("source"));
  sheet->limits = {config.duration("maxCpuTime"), config.integer("maxMemory")};
  sheet->as_bytes = config.text("output") == "bytes";
  sheet->needs_input = config.flag("failOnNullBody");
  return endpoint_of({.uri = "xslt:" + config.text("resourceUri"),
                      .producer = [sheet] { return std::make_unique<XsltProducer>(sheet); }});
}

}  // namespace

void register_xslt_connector(Registry& registry) {
  registry.add(ComponentInfo{.scheme = "xslt",
                             .spec = xslt_spec,
                             .make = make_xslt,
                             .path_is_code = true,
                             .steering = {{"CamelXslt", "choose between several `to` with choice"}},
                             .local = true});
  registry.allow_copies(PartKind::component, "xslt");
}

}  // namespace drom
