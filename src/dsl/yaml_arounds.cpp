#include "dsl/yaml_arounds.hpp"

#include <algorithm>

#include "dsl/yaml_node_reader.hpp"
#include "spi/specs/around_specs.hpp"

namespace drom {

void read_around(const std::string& name, const YamlEntry& entry, std::vector<StepSpec>& out,
                 YamlContext& context) {
  StepSpec& around = out.emplace_back();
  around.name = name;
  around.where = entry.name_where;
  read_node(*around_spec(name), entry.value, around, context);
}

void take_arounds(YamlNode& from, std::vector<StepSpec>& out, YamlContext& context) {
  const auto steps = std::ranges::find(from.entries, "steps", &YamlEntry::name);
  if (steps == from.entries.end()) return;
  std::erase_if(steps->value.items, [&](const YamlNode& item) {
    if (item.entries.size() != 1) return false;
    const std::string name = context.modern_name(item.entries[0], around_spec);
    if (!around_spec(name)) return false;
    read_around(name, item.entries[0], out, context);
    return true;
  });
}

}  // namespace drom
