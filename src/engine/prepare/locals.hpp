// The parameters of one use of a template. Each value becomes a property with a unique name, and
// the template's placeholders are renamed to it. Defaults, {{?optional}} and escaping in URIs
// therefore work as for any property. Load time, one thread.
#pragma once

#include "engine/engine_properties.hpp"

namespace drom {

class Locals {
 public:
  // `prefix` makes the names of the properties unique.
  Locals(std::string prefix, EngineProperties& properties, const Registry& registry,
         Diagnostics& diagnostics)
      : prefix_(std::move(prefix)),
        properties_(properties),
        registry_(registry),
        diagnostics_(diagnostics) {}

  enum class Kind : uint8_t {
    given,
    unset,        // hides a global property of the same name
    fallback,     // can refer to other parameters
    per_message,  // an expression, valid only where `simple` is evaluated
  };
  // The first value of a name wins.
  void add(const std::string& name, std::string value, Kind kind = Kind::given);
  // Call once, after all add().
  void apply(RouteSpec& route, std::vector<BeanSpec>& beans);

  bool used(const std::string& name) const { return used_.contains(name); }
  size_t bytes() const { return bytes_; }  // about the memory of what was filled in

 private:
  struct Local {
    std::string value;
    Kind kind;
  };
  void fill(StepSpec& node);
  void fill(std::vector<OptionText>& options);
  void fill(OptionText& option, bool evaluated);
  void fill(std::string& text, const Location& where, bool evaluated);
  void fill_last(std::string& text, size_t begin, const Location& where, bool evaluated);
  void fill_precondition(std::string& text);

  std::string prefix_;
  EngineProperties& properties_;
  const Registry& registry_;
  Diagnostics& diagnostics_;
  std::map<std::string, Local, std::less<>> locals_;
  std::set<std::string> used_;
  std::string_view defining_;  // in its own default, a name means the global property
  size_t bytes_ = 0;
};

}  // namespace drom
