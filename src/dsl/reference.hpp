// Generates reference pages from the ConfigSpecs of all registered features and of the nodes that
// enclose steps: Markdown for docs/reference, plain text for `drom doc NAME`. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drom/spi/registry.hpp"

namespace drom {

enum class ReferenceKind : uint8_t { component, step, bean, route, format, language };

struct ReferenceEntry {
  ReferenceKind kind = ReferenceKind::step;
  ConfigSpec spec;
  std::vector<std::string> aliases;         // further schemes or types
  std::vector<std::string> languages = {};  // those that an inline expression can have

  // "components/kafka.md", below docs/reference.
  std::string path() const;
  std::string_view kind_name() const;  // "component"
};

// All of the registry, and from, route, onException ...; by kind, then by name.
std::vector<ReferenceEntry> reference_entries(const Registry& registry);
// All entries with this name or alias: `log` is both a step and a component. If there are none, see
// reference_names().
std::vector<ReferenceEntry> find_reference(const Registry& registry, std::string_view name);
std::vector<std::string> reference_names(const Registry& registry);

std::string reference_markdown(const ReferenceEntry& entry);
// At most `width` columns, for a terminal.
std::string reference_text(const ReferenceEntry& entry, size_t width = 100);
std::string reference_option_text(const ConfigSpec& spec, const OptionSpec& option);
// A paragraph in lines of that width, each with so many blanks before it.
std::string wrapped_text(std::string_view text, size_t indentation, size_t width = 100);

struct ReferenceFile {
  std::string path;  // below docs/reference
  std::string text;
};
// Every generated file of docs/reference: the pages, README.md with the list of them, errors.md
// and routes.schema.json.
std::vector<ReferenceFile> reference_files(const Registry& registry);

}  // namespace drom
