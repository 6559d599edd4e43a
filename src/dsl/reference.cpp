#include "dsl/reference.hpp"

#include <algorithm>

#include "config/error_codes.hpp"
#include "drom/config/language.hpp"
#include "drom/spi/route_specs.hpp"
#include "dsl/coverage.hpp"
#include "dsl/schema.hpp"
#include "spi/specs/around_specs.hpp"
#include "spi/specs/route_template.hpp"

namespace drom {
namespace {

struct KindWords {
  std::string_view name;
  std::string_view heading;
};

KindWords words(ReferenceKind kind) {
  switch (kind) {
    case ReferenceKind::component: return {"component", "Components"};
    case ReferenceKind::step: return {"step", "Steps"};
    case ReferenceKind::bean: return {"bean", "Beans"};
    case ReferenceKind::route: return {"route", "Around the steps"};
    case ReferenceKind::format: return {"format", "Data formats"};
    case ReferenceKind::language: return {"language", "Languages"};
  }
  return {};
}

std::string first_sentence(const std::string& doc) {
  const size_t end = doc.find(". ");
  return end == std::string::npos ? doc : doc.substr(0, end + 1);
}

std::string index_page(const std::vector<ReferenceEntry>& entries) {
  std::string out =
      "# Reference\n\n"
      "Made from the option specs of this build. `drom doc NAME` shows the same in a terminal; "
      "`drom schema` prints [routes.schema.json](routes.schema.json), by which editors complete "
      "and check route files, and `drom schema --tests` prints [that of test files](tests.schema.json). Error codes are explained in [errors.md](errors.md). "
      "[camel.md](camel.md) lists the components, steps, languages and data formats of Camel, with "
      "what is here for each.\n";
  const ReferenceEntry* before = nullptr;
  for (const ReferenceEntry& entry : entries) {
    if (!before || before->kind != entry.kind)
      out += "\n## " + std::string(words(entry.kind).heading) + "\n\n";
    out += "- [" + entry.spec.name + "](" + entry.path() + "): " + first_sentence(entry.spec.doc) +
           "\n";
    before = &entry;
  }
  return out;
}

}  // namespace

std::string_view ReferenceEntry::kind_name() const { return words(kind).name; }

std::string ReferenceEntry::path() const {
  return std::string(kind_name()) + "s/" + spec.name + ".md";
}

std::vector<ReferenceEntry> reference_entries(const Registry& registry) {
  std::vector<ReferenceEntry> out;
  for (const std::string& name : registry.component_names()) {
    const ComponentInfo& info = *registry.component(name);
    out.push_back({ReferenceKind::component, info.spec(), info.aliases});
  }
  for (const std::string& name : registry.step_names())
    out.push_back({ReferenceKind::step, registry.step_spec(name), {}});
  for (const std::string& type : registry.bean_types()) {
    const BeanInfo& info = *registry.bean_type(type);
    out.push_back({ReferenceKind::bean, info.spec(), info.aliases});
  }
  for (ConfigSpec (*spec)() :
       {from_spec, route_spec, on_exception_spec, default_error_handler_spec,
        dead_letter_channel_spec, no_error_handler_spec, route_configuration_spec, rest_spec,
        rest_configuration_spec, route_template_spec, templated_route_spec})
    out.push_back({ReferenceKind::route, spec(), {}});
  for (const ConfigSpec& spec : around_specs()) out.push_back({ReferenceKind::route, spec, {}});
  for (const std::string& name : registry.format_names())
    out.push_back({ReferenceKind::format, registry.format(name)->spec(), {}});
  const Languages& languages = registry.languages();
  for (const std::string& name : languages.names())
    out.push_back({ReferenceKind::language, languages.spec(name), {}});
  for (ReferenceEntry& entry : out) entry.languages = languages.names();
  return out;
}

std::vector<ReferenceEntry> find_reference(const Registry& registry, std::string_view name) {
  std::vector<ReferenceEntry> out;
  for (ReferenceEntry& entry : reference_entries(registry)) {
    const auto& aliases = entry.aliases;
    if (entry.spec.name == name || std::find(aliases.begin(), aliases.end(), name) != aliases.end())
      out.push_back(std::move(entry));
  }
  return out;
}

std::vector<std::string> reference_names(const Registry& registry) {
  std::vector<std::string> out;
  for (const ReferenceEntry& entry : reference_entries(registry)) out.push_back(entry.spec.name);
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

std::vector<ReferenceFile> reference_files(const Registry& registry) {
  const std::vector<ReferenceEntry> entries = reference_entries(registry);
  std::vector<ReferenceFile> out;
  out.push_back({"README.md", index_page(entries)});
  out.push_back({"errors.md", error_codes_page()});
  out.push_back({"camel.md", coverage_page(registry)});
  out.push_back({"routes.schema.json", route_file_schema(registry)});
  for (const ReferenceEntry& entry : entries)
    out.push_back({entry.path(), reference_markdown(entry)});
  return out;
}

}  // namespace drom
