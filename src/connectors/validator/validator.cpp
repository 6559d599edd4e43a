// validator: checks XML against an XML Schema 1.0, with libxml2.
#include "codec/validator.hpp"

#include <libxml/parser.h>
#include <libxml/parserInternals.h>
#include <libxml/xmlschemas.h>

#include <mutex>

#include "base/c_locale.hpp"
#include "base/read_files.hpp"
#include "codec/xml/document.hpp"

namespace drom {
namespace {

using codec::Findings;

template <class T>
using Owned = std::unique_ptr<T, void (*)(T*)>;

// The parameter is const in newer versions of the library.
void collect(void* findings, auto* error) {
  // The library only warns about an import that it cannot read.
  if (error->level == XML_ERR_WARNING && error->code != XML_SCHEMAP_WARN_UNLOCATED_SCHEMA) return;
  std::string place = error->file ? std::string(error->file) + " " : "";
  if (error->line > 0) place += "line " + std::to_string(error->line) + ": ";
  static_cast<Findings*>(findings)->add(place + xml::one_line(error->message));
}

xmlParserInput* load_local_file(const char* url, const char*, xmlParserCtxt* parser) {
  const std::string_view name = url ? url : "";
  // The library retries a name with its escapes decoded.
  const std::string_view head = name.substr(0, name.find('/'));
  const bool local = head == "file:" || head.find_first_of(":%") == std::string_view::npos;
  if (local) ReadFiles::note(name.substr(head == "file:" ? head.size() : 0));
  return local && url ? xmlNewInputFromFile(parser, url) : nullptr;
}

Result<std::shared_ptr<xmlSchema>> load_schema(const std::filesystem::path& path) {
  static std::mutex loader_mutex;  // the library has one loader for the whole process
  const std::lock_guard lock(loader_mutex);
  Findings findings;
  // The program's own threads can parse meanwhile.
  static std::atomic<xmlExternalEntityLoader> previous;  // lint: allow(global) as the library's is
  thread_local bool loads = false;
  previous = xmlGetExternalEntityLoader();
  loads = true;
  xmlSetExternalEntityLoader([](const char* url, const char* id, xmlParserCtxt* parser) {
    return (loads ? load_local_file : previous.load())(url, id, parser);
  });
  void* const own_context = xmlStructuredErrorContext;
  const xmlStructuredErrorFunc own_handler = xmlStructuredError;
  xmlSetStructuredErrorFunc(&findings, collect);
  std::error_code ignored;  // an empty path fails below
  const Owned<xmlSchemaParserCtxt> parser(
      xmlSchemaNewParserCtxt(std::filesystem::absolute(path, ignored).c_str()),
      xmlSchemaFreeParserCtxt);
  xmlSchemaSetParserStructuredErrors(parser.get(), collect, &findings);
  const CLocale locale;
  std::shared_ptr<xmlSchema> schema(xmlSchemaParse(parser.get()), xmlSchemaFree);
  xmlSetStructuredErrorFunc(own_context, own_handler);
  loads = false;
  xmlSetExternalEntityLoader(previous);
  const std::string subject = "cannot load the schema";
  const Result<void> clean = findings.result(subject);
  if (schema && clean) return schema;
  return Error(ErrorKind::config, clean ? subject : clean.error().what,
               "it must be XML Schema 1.0, and what it includes or imports must be local files");
}

Result<void> validate(xmlSchema* schema, const Value& value) {
  const Result<xml::Document> document = xml::parse(value);
  if (!document) return document.error();
  Findings findings;
  const Owned<xmlSchemaValidCtxt> run(xmlSchemaNewValidCtxt(schema), xmlSchemaFreeValidCtxt);
  xmlSchemaSetValidStructuredErrors(run.get(), collect, &findings);
  const CLocale locale;
  if (xmlSchemaValidateDoc(run.get(), document->get()) == 0) return {};
  const std::string subject = "the XML does not match the schema";
  const Result<void> clean = findings.result(subject);
  return clean ? Error(ErrorKind::data, subject) : clean.error();
}

ConfigSpec xsd_spec() {
  ConfigSpec spec = codec::validator_spec("validator", "order.xsd");
  spec.title = "XML Schema Validator";
  spec.doc =
      "Fails a message whose XML does not match an XML Schema 1.0. Nothing is fetched from the network.";
  spec.options.push_back({.name = "schemaLanguage",
                          .type = OptionType::enumeration,
                          .doc = "There is only this one.",
                          .values = {"http://www.w3.org/2001/XMLSchema"}});
  spec.options.push_back(flag("useSharedSchema", "Has no effect: it avoids a bug of Java.", ""));
  for (const char* name : {"resourceResolver", "resourceResolverFactory", "schemaFactory"})
    spec.foreign.push_back({name, "leave it out: includes and imports are relative to the schema"});
  return spec;
}

Result<std::unique_ptr<Endpoint>> make_xsd(const Config& config, BuildContext&) {
  if (const Result<void> loaded = xml::prepare(); !loaded) return loaded.error();
  const auto path = codec::find_schema(config.text("resourceUri"), config.where());
  if (!path) return path.error();
  const Result<std::shared_ptr<xmlSchema>> loaded = load_schema(*path);
  if (!loaded) return loaded.error();
  const std::string package = "org.apache.camel.support.processor.validation.";
  return codec::validator_endpoint(
      {.scheme = "validator",
       .check = [schema = *loaded](const Value& value) { return validate(schema.get(), value); },
       .invalid = package + "SchemaValidationException",
       .no_body = package + "NoXmlBodyValidationException",
       .no_header = package + "NoXmlHeaderValidationException"},
      config);
}

}  // namespace

void register_validator_connector(Registry& registry) {
  registry.add(ComponentInfo{.scheme = "validator",
                             .spec = xsd_spec,
                             .make = make_xsd,
                             .path_is_code = true,
                             .local = true});
  registry.allow_copies(PartKind::component, "validator");
}

}  // namespace drom
