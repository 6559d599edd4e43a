// drom_write_proxies FILE: writes register_plugins for the shared form (cmake/DromShared.cmake). It
// registers the names of the installed connectors without loading them.
#include <fstream>
#include <iomanip>

#include "drom/spi/registry.hpp"

namespace drom {

std::map<std::string, void (*)(Registry&)> separate_connectors();  // written by the build

namespace {

void write_texts(std::ostream& out, const std::vector<std::string>& texts) {
  for (const std::string& text : texts) out << std::quoted(text) << ", ";
}

// The entry has every field of `info`: the planner reads them without loading the connector.
void write_component(std::ostream& out, const ComponentInfo& info) {
  const auto scheme = std::quoted(info.scheme);
  out << "    into.add(ComponentInfo{" << scheme << ", [] { return file.endpoint_spec(" << scheme
      << "); },\n      [](const Config& c, BuildContext& b) { return file.make_endpoint(" << scheme
      << ", c, b); },\n      {";
  write_texts(out, info.aliases);
  out << "}, " << info.path_is_code << ", {";
  for (const SteeringHeader& header : info.steering)
    out << "{" << std::quoted(header.prefix) << ", " << std::quoted(header.instead) << ", "
        << header.with_bridge << "}, ";
  out << "}, " << info.calls_route << ", " << info.stands_in << ", InProcess{"
      << static_cast<int>(info.in_process) << "}, {";
  write_texts(out, info.message_id_headers);
  out << "}, " << info.limits_size << ", " << info.stubbed_by_star << ",\n      {"
      << std::quoted(info.cure.id_option) << ", " << std::quoted(info.cure.message_id) << ", {";
  write_texts(out, info.cure.risky_options);
  out << "}}, {" << std::quoted(info.attempts.name) << ", " << info.attempts.first << ", "
      << info.attempts.only_if_kept << "}, " << info.local << ", " << info.queues << ", "
      << info.sends_list_items << "});\n";
  if (info.leaves_body) out << "#error " << info.scheme << ": a proxy cannot have leaves_body\n";
}

void write_bean(std::ostream& out, const BeanInfo& info) {
  const auto type = std::quoted(info.type);
  out << "    into.add(BeanInfo{" << type << ", [] { return file.bean_spec(" << type << "); },\n"
      << "      [](const std::string& n, const Config& c, BuildContext& b) { return file.make_bean("
      << type << ", n, c, b); },\n      {";
  write_texts(out, info.aliases);
  out << "}, {";
  write_texts(out, info.constructor);
  out << "}});\n";
}

void write_copies(std::ostream& out, const Registry& own, PartKind kind,
                  const std::vector<std::string>& names) {
  for (const std::string& name : names)
    if (own.allows_copies(kind, name))
      out << "    into.allow_copies(PartKind{" << static_cast<int>(kind) << "}, "
          << std::quoted(name) << ");\n";
}

bool write(std::ostream& out) {
  out << std::boolalpha << "#include \"app/shared_connector.hpp\"\n"
      << "namespace drom {\n"
      << "void register_inner_plugins(Registry&);\n"
      << "void register_plugins(Registry& into) {\n  register_inner_plugins(into);\n";
  for (const auto& [name, fill] : separate_connectors()) {
    Registry own;
    own.per_thread(fill);
    if (!own.step_names().empty() || !own.format_names().empty() || !own.expanders().empty())
      out << "#error " << name
          << ": a shared connector can register only components and bean types\n";
    out << "  if (static SharedConnector file(" << std::quoted(name) << "); file.installed()) {\n";
    for (const std::string& scheme : own.component_names())
      write_component(out, *own.component(scheme));
    for (const std::string& type : own.bean_types()) write_bean(out, *own.bean_type(type));
    write_copies(out, own, PartKind::component, own.component_names());
    write_copies(out, own, PartKind::bean_type, own.bean_types());
    out << "  }\n";
  }
  return (out << "}\n}\n").flush().good();
}

}  // namespace
}  // namespace drom

int main(int count, char** arguments) {
  std::ofstream out(count == 2 ? arguments[1] : "");
  return drom::write(out) ? 0 : 1;
}
