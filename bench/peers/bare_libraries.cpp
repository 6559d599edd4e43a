// bare_libraries NAME INPUT [SCHEMA]: does the work of a step with its library alone, for a second.
// Prints how many times a second, and then the result. INPUT and SCHEMA are files.
#include <avro.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <libxslt/transform.h>
#include <libxslt/xsltutils.h>
#include <zlib.h>

#include <boost/json.hpp>
#include <chrono>
#include <fstream>
#include <functional>
#include <iostream>
#include <map>
#include <sstream>
#include <valijson/adapters/boost_json_adapter.hpp>
#include <valijson/schema_parser.hpp>
#include <valijson/validator.hpp>

namespace {

namespace json = boost::json;
using Text = const std::string&;
using Work = std::function<std::string(Text input)>;

std::string contents(const char* path) {
  return (std::ostringstream() << std::ifstream(path).rdbuf()).str();
}

const char* letters(const xmlChar* text) { return reinterpret_cast<const char*>(text); }
xmlDoc* parse_xml(Text text) {
  return xmlReadMemory(text.data(), static_cast<int>(text.size()), nullptr, nullptr, 0);
}

Work xslt(Text sheet_text) {
  return [sheet = xsltParseStylesheetDoc(parse_xml(sheet_text))](Text input) {
    xmlDoc* const document = parse_xml(input);
    xmlDoc* const result = xsltApplyStylesheet(sheet, document, nullptr);
    xmlChar* text = nullptr;
    int size = 0;
    xsltSaveResultToString(&text, &size, result, sheet);
    std::string out(letters(text), static_cast<size_t>(size));
    xmlFree(text);
    xmlFreeDoc(result);
    xmlFreeDoc(document);
    return out;
  };
}

// NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth
json::value to_json(const xmlNode* element) {
  if (!element->properties && element->children->type == XML_TEXT_NODE)
    return letters(element->children->content);
  json::object out;
  for (const xmlAttr* one = element->properties; one; one = one->next)
    out[letters(one->name)] = letters(one->children->content);
  for (const xmlNode* child = element->children; child; child = child->next) {
    json::value& place = out[letters(child->name)];
    if (!place.is_null() && !place.is_array()) place = json::array({place});
    (place.is_array() ? place.as_array().emplace_back(nullptr) : place) = to_json(child);
  }
  return out;
}

Work xml_to_json(Text) {
  return [](Text input) {
    xmlDoc* const document = parse_xml(input);
    std::string out = json::serialize(to_json(xmlDocGetRootElement(document)));
    xmlFreeDoc(document);
    return out;
  };
}

Work json_schema(Text schema_text) {
  using Adapter = valijson::adapters::BoostJsonAdapter;
  const auto schema = std::make_shared<valijson::Schema>();
  const json::value parsed = json::parse(schema_text);
  valijson::SchemaParser().populateSchema(Adapter(parsed), *schema);
  return [schema, validator = std::make_shared<valijson::Validator>()](Text input) {
    const json::value document = json::parse(input);
    return validator->validate(*schema, Adapter(document), nullptr) ? input : "invalid";
  };
}

// This and the next read a message and write it again.
Work avro(Text schema_text) {
  avro_schema_t schema = nullptr;
  avro_schema_from_json_length(schema_text.data(), schema_text.size(), &schema);
  avro_value_t value;
  avro_generic_value_new(avro_generic_class_from_schema(schema), &value);
  return [value, reader = avro_reader_memory(nullptr, 0),
          writer = avro_writer_memory(nullptr, 0)](Text input) mutable {
    std::string out(input.size(), '\0');
    avro_reader_memory_set_source(reader, input.data(), std::ssize(input));
    avro_value_read(reader, &value);
    avro_writer_memory_set_dest(writer, out.data(), std::ssize(out));
    avro_value_write(writer, &value);
    return out;
  };
}

Work protobuf(Text descriptors) {
  using namespace google::protobuf;
  FileDescriptorSet files;
  files.ParseFromString(descriptors);
  const auto pool = std::make_shared<DescriptorPool>();
  const auto factory = std::make_shared<DynamicMessageFactory>();
  const Message* const type =
      factory->GetPrototype(pool->BuildFile(files.file(0))->message_type(0));
  return [pool, factory, type](Text input) {
    const std::unique_ptr<Message> message(type->New());
    message->ParseFromString(input);
    return message->SerializeAsString();
  };
}

// Compresses, and expands again.
Work gzip(Text) {
  return [](Text input) {
    constexpr int kGzipWindow = 15 + 16;
    const auto pass = [](z_stream& stream, auto step, Text from, size_t room) {
      std::string out(room, '\0');
      stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(from.data()));
      stream.avail_in = static_cast<uInt>(from.size());
      stream.next_out = reinterpret_cast<Bytef*>(out.data());
      stream.avail_out = static_cast<uInt>(room);
      step(&stream, Z_FINISH);
      out.resize(stream.total_out);
      return out;
    };
    z_stream packs{}, expands{};
    deflateInit2(&packs, Z_DEFAULT_COMPRESSION, Z_DEFLATED, kGzipWindow, 8, Z_DEFAULT_STRATEGY);
    const std::string packed = pass(packs, deflate, input, deflateBound(&packs, input.size()));
    deflateEnd(&packs);
    inflateInit2(&expands, kGzipWindow);
    std::string out = pass(expands, inflate, packed, input.size());
    inflateEnd(&expands);
    return out;
  };
}

}  // namespace

int main(int count, char** arguments) {
  const std::map<std::string, Work (*)(Text)> all = {
      {"xslt", xslt}, {"xml", xml_to_json},   {"json-schema", json_schema},
      {"avro", avro}, {"protobuf", protobuf}, {"gzip", gzip}};
  if (count < 3) return 64;
  const Work work = all.at(arguments[1])(count > 3 ? contents(arguments[3]) : "");
  const std::string input = contents(arguments[2]);
  const auto start = std::chrono::steady_clock::now();
  std::chrono::duration<double> took{};
  double runs = 0;
  std::string result;
  for (; took.count() < 0.3; took = std::chrono::steady_clock::now() - start)
    for (int i = 0; i < 100; ++i, ++runs) result = work(input);
  std::cout << runs / took.count() << "\n" << result;
}
