#include <algorithm>
#include <array>

#include "dsl/yaml_node_reader.hpp"
#include "dsl/yaml_routes.hpp"
#include "engine/stand_ins.hpp"
#include "spi/named_format.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

constexpr std::array<std::string_view, 8> kJavaOnly = {
    "factoryBean", "factoryMethod", "builderClass", "builderMethod",
    "initMethod",  "destroyMethod", "script",       "scriptLanguage"};

// The engine starts and stops every bean itself.
bool is_lifecycle(const YamlEntry& entry) {
  const std::string& method = entry.value.text;
  if (entry.name == "initMethod") return method == "start" || method == "init";
  return entry.name == "destroyMethod" && (method == "close" || method == "stop");
}

// The older form of a map: a list of {key, value}.
YamlNode as_map(YamlNode node) {
  const auto is_pair = [](const YamlNode& item) { return item.find("key") && item.find("value"); };
  if (!node.is_list() || !std::ranges::all_of(node.items, is_pair)) return node;
  node.kind = YamlNode::Kind::map;
  for (const YamlNode& item : node.items)
    node.entries.push_back({item.find("key")->text, item.where, *item.find("value")});
  return node;
}

void add_bean(BeanSpec bean, ContextSpec& out, YamlContext& context) {
  for (const BeanSpec& other : out.beans) {
    if (other.name != bean.name) continue;
    context.error("E0313", bean.where, "the bean name '" + bean.name + "' is used twice",
                  "the first is at " + other.where.text());
    return;
  }
  out.beans.push_back(std::move(bean));
}

void read_bean(const YamlNode& node, ContextSpec& out, YamlContext& context) {
  if (!node.is_map()) {
    context.wrong_kind(node, "a bean", "a map", "write `name:`, `type:` and `properties:`");
    return;
  }
  BeanSpec bean;
  bean.where = node.where;
  Trial trial(context.registry, context.diagnostics);
  for (const YamlEntry& entry : node.entries) {
    if (is_lifecycle(entry)) continue;
    if (entry.name == "name" || entry.name == "type") {
      if (entry.value.is_list() || entry.value.is_map()) {
        context.wrong_kind(entry.value, "'" + entry.name + "' of a bean", "a text");
      } else if (entry.name == "name") {
        bean.name = entry.value.text;
      } else {
        // "#class:com.acme.Foo" is Camel's form for a class.
        const std::string_view type = entry.value.text;
        bean.type = type.starts_with("#class:") ? type.substr(7) : type;
        bean.type_where = entry.value.where;
      }
    } else if (entry.name == "constructors") {
      read_flat(entry.value, "", "'constructors'", bean.constructors, context);
    } else if (entry.name == "properties" || entry.name == "property") {
      read_flat(as_map(entry.value), "", "'properties'", bean.properties, context);
    } else if (std::find(kJavaOnly.begin(), kJavaOnly.end(), entry.name) != kJavaOnly.end()) {
      context.error("E0303", entry.name_where,
                    "'" + entry.name + "' of a bean is known in Camel, not supported",
                    "beans are made from `properties` and `constructors`", LoadCause::replaceable);
    } else {
      context.error("E0201", entry.name_where, "unknown option '" + entry.name + "' for a bean",
                    did_you_mean(entry.name, {"name", "type", "properties"}));
    }
  }
  if (trial.excuse(StandIn::nothing)) return;
  if (bean.name.empty())
    context.error("E0202", node.where, "the bean needs 'name'", "routes refer to it by this name");
  if (bean.type.empty())
    context.error("E0202", node.where, "the bean needs 'type'",
                  bean_type_hint("", context.registry));
  if (bean.name.empty() || bean.type.empty()) return;
  add_bean(std::move(bean), out, context);
}

void add_format(StepSpec format, ContextSpec& out, YamlContext& context) {
  const std::string id(format.text("id"));
  if (id.empty())
    return context.error("E0202", format.where, "the data format needs 'id'",
                         "routes refer to it by `custom: {ref: ID}`");
  std::erase_if(format.options, [](const OptionText& option) { return option.name == "id"; });
  add_bean({id, std::string(kFormatBeanPrefix) + format.name, format.where, format.where,
            std::move(format.options)},
           out, context);
}

}  // namespace

void read_beans(const YamlEntry& entry, ContextSpec& out, YamlContext& context) {
  if (!entry.value.is_list()) {
    context.wrong_kind(entry.value, "beans", "a list", "start each bean with '- name:'");
    return;
  }
  for (const YamlNode& node : entry.value.items) read_bean(node, out, context);
}

void read_data_formats(const YamlEntry& entry, ContextSpec& out, YamlContext& context) {
  if (!entry.value.is_list())
    return context.wrong_kind(entry.value, "dataFormats", "a list", "start each format with '- '");
  ConfigSpec spec = context.registry.step_spec("marshal");
  spec.options.clear();
  for (const YamlNode& node : entry.value.items) {
    StepSpec item;
    Trial trial(context.registry, context.diagnostics);
    read_node(spec, node, item, context);
    if (trial.excuse(StandIn::nothing)) continue;
    for (StepSpec& format : item.clauses) add_format(std::move(format), out, context);
  }
}

}  // namespace drom
