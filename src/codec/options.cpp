#include "codec/options.hpp"

#include <fstream>

#include "base/read_files.hpp"
#include "drom/base/json.hpp"
#include "drom/spi/data_format.hpp"
#include "model/body_text.hpp"

namespace drom::codec {

namespace fs = std::filesystem;

OptionSpec result_size_option() {
  return {.name = "maxResultSize",
          .type = OptionType::size,
          .doc = "A message fails if its result needs more memory.",
          .fallback = "512MB",
          .minimum = 1};
}

OptionSpec decompressed_size_option() {
  return {.name = "maxDecompressedSize",
          .type = OptionType::size,
          .doc = "A message fails if it unpacks to more.",
          .fallback = "256MB",
          .minimum = 1};
}

OptionSpec tree_type_option() {
  return {
      .name = "unmarshalType",
      .doc =
          "Accepted when it is a generic type (JsonNode, Map, List); the result is a tree anyway."};
}

OptionSpec naming_option() {
  return {.name = "includeType",
          .type = OptionType::enumeration,
          .doc =
              "Unmarshal states the type of a value in the key @type: where marshal could take "
              "it for another one, or also for each record that is read, or nowhere.",
          .fallback = "ambiguous",
          .values = {"ambiguous", "always", "never"}};
}

OptionSpec content_type_option(std::string_view type) {
  return flag("contentTypeHeader",
              "Marshal sets the header Content-Type to " + std::string(type) + ".", "true");
}

std::string_view type_if_wanted(const Config& config, std::string_view type) {
  return config.flag("contentTypeHeader") ? type : "";
}

Naming naming_of(const Config& config) {
  const std::string& text = config.text("includeType");
  return text == "always" ? Naming::always : text == "never" ? Naming::never : Naming::ambiguous;
}

void add_mapper_options(ConfigSpec& spec, const std::string& content_type) {
  const std::string unused = "Has no effect: there are no Java classes.";
  spec.options.push_back(flag("contentTypeHeader",
                              "Marshal sets the header Content-Type to " + content_type + ".",
                              "true"));
  spec.options.push_back(tree_type_option());
  for (const char* name : {"moduleClassNames", "jsonView"})
    spec.options.push_back({.name = name, .doc = unused});
  for (const char* name : {"useDefaultObjectMapper", "autoDiscoverObjectMapper",
                           "autoDiscoverSchemaResolver", "allowJmsType", "allowUnmarshallType"})
    spec.options.push_back(flag(name, unused, ""));
  for (const char* name : {"objectMapper", "xmlMapper", "moduleRefs"})
    spec.foreign.push_back({name, "leave it out: there are no Java classes here"});
  for (const char* name : {"timezone", "dateFormatPattern"})
    spec.foreign.push_back(
        {name, "times are written in ISO 8601 and UTC; ${date:...} gives other forms"});
}

bool check_tree_type(const Config& config, std::string_view option, BuildContext& context) {
  const std::string& type = config.text(option);
  const std::string_view simple = std::string_view(type).substr(type.rfind('.') + 1);
  for (const char* generic :
       {"", "JsonNode", "ObjectNode", "ArrayNode", "Map", "HashMap", "LinkedHashMap", "List",
        "ArrayList", "LinkedList", "Collection", "Object", "JsonObject", "JsonArray"})
    if (simple == generic) return true;
  context.diagnostics().error(
      "E0505", config.where(option), "the body cannot be read into the class '" + type + "'",
      "leave " + std::string(option) + " out: the body becomes a tree with the same fields");
  return false;
}

std::nullptr_t refuse(const Error& error, const Location& where, BuildContext& context) {
  context.diagnostics().error("E0505", where, error.what, error.hint);
  return nullptr;
}

Result<std::unique_ptr<DataFormat>> format_from(const FormatInfo& info, const Config& options,
                                                BuildContext& context) {
  if (std::unique_ptr<DataFormat> format = info.make(options, context)) return format;
  return Error(ErrorKind::config, "the data format " + info.name + " cannot be used");
}

Result<std::unique_ptr<DataFormat>> format_from_texts(
    const FormatInfo& info, const std::vector<std::pair<std::string, std::string>>& texts,
    const Location& where, BuildContext& context) {
  std::vector<OptionText> options;
  for (const auto& [name, text] : texts) {
    OptionText& written = options.emplace_back();
    written.name = name;
    written.text = text;
    written.where = where;
    written.data = true;
  }
  Diagnostics problems;
  const Config own = Config::validate(info.spec(), options, where, context.properties(), problems);
  if (!problems.has_errors()) return format_from(info, own, context);
  return Error(ErrorKind::config, problems.items().front().what, problems.items().front().hint);
}

Result<fs::path> find_schema(std::string_view name, const Location& where) {
  const auto strip = [&](const std::string& scheme, std::string_view slashes) {
    if (!name.starts_with(scheme + ":")) return false;
    name.remove_prefix(scheme.size() + 1);
    if (name.starts_with(slashes)) name.remove_prefix(slashes.size());
    return true;
  };
  strip("resource", "");
  strip("classpath", "/");
  const bool is_file = strip("file", "//");
  if (name.contains("://"))
    return Error(ErrorKind::config, "schemas are not fetched from the network",
                 "save the schema as a file beside the route");
  const fs::path beside = (where.file ? fs::path(*where.file).parent_path() : fs::path()) / name;
  std::error_code missing;
  for (const fs::path& path : {is_file ? fs::path(name) : beside, beside, fs::path(name)})
    if (fs::is_regular_file(path, missing)) return path;
  return Error(ErrorKind::config, "there is no schema file '" + std::string(name) + "'",
               "it is looked for beside the route file and in the working directory",
               LoadCause::absent);
}

Result<std::string> read_schema(const Result<fs::path>& path) {
  if (!path) return path.error();
  const auto failure = [&](const std::string& why) {
    return Error(ErrorKind::config, "cannot read the schema '" + path->string() + "': " + why);
  };
  ReadFiles::note(*path);
  std::error_code error;
  const uintmax_t size = fs::file_size(*path, error);
  if (error) return failure(error.message());
  if (size > uintmax_t{16} << 20) return failure("it has more than 16 MiB");
  std::string out(size, '\0');
  if (!std::ifstream(*path, std::ios::binary).read(out.data(), std::ssize(out)))
    return failure(std::generic_category().message(errno));
  return out;
}

Result<Value> read_json_schema(const Result<fs::path>& path) {
  Result<std::string> bytes = read_schema(path);
  if (!bytes) return bytes.error();
  const Value content = Bytes(std::move(*bytes));
  std::string buffer;
  const Result<std::string_view> text = text_to_parse(content, buffer);
  Result<Value> document = text ? parse_json(*text) : text.error();
  if (document) return document;
  return Error(ErrorKind::config, path->string() + ": " + document.error().what);
}

}  // namespace drom::codec
