// Makes routes from route templates and kamelets by filling in their parameters. The total size of
// what it makes is limited. Load time, one thread.
#pragma once

#include "engine/engine_properties.hpp"
#include "spi/specs/route_template.hpp"

namespace drom {

struct TemplateUse {
  std::string name;
  std::string route_id;  // can be empty
  Location where;
  std::vector<OptionText> values;
  std::vector<BeanSpec> beans;
  std::set<std::string> per_message;  // those of the values that are expressions
};

class Templates {
 public:
  Templates(ContextSpec& spec, EngineProperties& properties, BuildContext& context);

  // Null: there is none. Reports only the errors of a file that it reads.
  const RouteTemplateSpec* find(const TemplateUse& use);
  // Adds the beans of this use to the spec. nullopt: reported.
  std::optional<RouteSpec> instantiate(TemplateUse use);
  // Adds the routes of all templatedRoute items to the spec.
  void add_templated_routes();

 private:
  bool complete(const RouteTemplateSpec& source, TemplateUse& use);
  void report_unknown(const TemplateUse& use);

  ContextSpec& spec_;
  EngineProperties& properties_;
  BuildContext& context_;
  std::map<std::string, std::shared_ptr<const RouteTemplateSpec>> known_;
  size_t uses_ = 0;
  size_t bytes_ = 0;
};

}  // namespace drom
