// Makes the beans that files and properties declare, under our type names or as Java classes. Load
// time, one thread.
#pragma once

#include "engine/engine_properties.hpp"

namespace drom {

class EngineContext;

// A bean of a Camel component class. Its name is another scheme of the component.
struct ComponentBean {
  std::string scheme;
};

void make_beans(ContextSpec& spec, EngineProperties& properties, EngineContext& context);

}  // namespace drom
