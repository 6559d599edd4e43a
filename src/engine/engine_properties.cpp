#include "engine/engine_properties.hpp"

#include "config/option_value.hpp"
#include "config/placeholder_functions.hpp"
#include "config/properties.hpp"
#include "config/uri_text.hpp"

namespace drom {
namespace {

// Shorter values occur in other text by chance, and masking them there would reveal them.
constexpr size_t kMaskedMin = 4;

class MaskingLog final : public Log {
 public:
  MaskingLog(std::shared_ptr<Log> log, const EngineProperties& properties)
      : log_(std::move(log)), properties_(properties) {}
  bool enabled(LogLevel level) const override { return log_->enabled(level); }
  void write(LogLevel level, std::string_view category, std::string_view message) override {
    if (!properties_.has_secrets()) return log_->write(level, category, message);
    log_->write(level, properties_.masked(std::string(category)),
                properties_.masked(std::string(message)));
  }

 private:
  std::shared_ptr<Log> log_;
  const EngineProperties& properties_;
};

}  // namespace

EngineProperties::EngineProperties(std::shared_ptr<const PropertySource> given,
                                   const Registry* registry)
    : given_(given ? std::move(given) : std::make_shared<PropertyTable>()),
      registry_(registry),
      vaults_(*given_) {}

void EngineProperties::describe(const BeanSpec& bean) {
  for (const OptionText& option : bean.properties)
    for (const char* const getter : {".", ".get", ".is"})
      bean_values_[bean.name + getter + folded_name(option.name)] = option.text;
}

std::set<std::string> EngineProperties::names() const {
  std::set<std::string> out;
  if (const auto* const list = dynamic_cast<const PropertyList*>(given_.get()))
    for (std::string& name : list->names()) out.insert(std::move(name));
  for (const auto& [name, value] : own_) out.insert(name);
  return out;
}

std::optional<std::string> EngineProperties::property(std::string_view key) const {
  if (auto value = given_->property(key)) return value;
  const auto found = own_.find(key);
  return found == own_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<std::string> EngineProperties::environment(std::string_view name) const {
  if (auto value = given_->environment(name)) return value;
  const auto found = own_.find("env:" + std::string(name));
  return found == own_.end() ? std::nullopt : std::optional(found->second);
}

Result<std::string> EngineProperties::bean_value(const std::string& reference) const {
  if (const auto* const bound = registry_->find<std::string>(reference)) return *bound;
  const size_t member = reference.rfind('.') + 1;
  const auto found =
      bean_values_.find(reference.substr(0, member) + folded_name(reference.substr(member)));
  if (found != bean_values_.end()) return found->second;
  return Error(kValueAbsent, "no bean has this property",
               "write NAME.PROPERTY of a bean under `beans`, or bind a std::string in C++");
}

Result<std::string> EngineProperties::service(std::string_view function,
                                              const std::string& name) const {
  const auto host = environment(name + "_SERVICE_HOST");
  const auto port = environment(name + "_SERVICE_PORT");
  std::optional<std::string> out = function == "service.port" ? port : host;
  if (out && function == "service") out = port ? std::optional(*host + ":" + *port) : port;
  if (out) return *out;
  return Error(kValueAbsent, "the environment does not name this service",
               "set " + name + "_SERVICE_HOST and " + name + "_SERVICE_PORT");
}

std::optional<Result<std::string>> EngineProperties::call(std::string_view function,
                                                          std::string_view argument) const {
  std::optional<Result<std::string>> value = given_->call(function, argument);
  const std::string name(argument);
  // lint: allow(plugin-name) a function of placeholders
  if (function == "bean") return value ? *value : bean_value(name);
  if (is_service_function(function)) return value ? *value : service(function, name);
  const std::lock_guard lock(mutex_);
  if (!value) value = vaults_.read(std::string(function), name);
  if (function == "configmap" || !value->ok() || (*value)->size() < kMaskedMin) return value;
  const std::string quoted = in_quotes(**value);  // messages shorten long values
  secrets_.insert({**value, escape_option_value(**value), quoted.substr(1, quoted.size() - 2)});
  has_secrets_ = true;
  return value;
}

std::string EngineProperties::masked(std::string text) const {
  const std::lock_guard lock(mutex_);
  const std::string original = text;  // secrets can overlap
  for (const std::string& secret : secrets_)
    for (size_t at = 0; (at = original.find(secret, at)) != std::string::npos; at += secret.size())
      text.replace(at, secret.size(), secret.size(), '*');
  return text;
}

std::shared_ptr<Log> EngineProperties::masking(std::shared_ptr<Log> log) const {
  if (!vaults_.has_provider_of_secrets()) return log;
  return std::make_shared<MaskingLog>(std::move(log), *this);
}

void EngineProperties::mask_since(Diagnostics earlier, Diagnostics& diagnostics) const {
  if (!has_secrets_) return;
  for (size_t i = earlier.items().size(); i < diagnostics.items().size(); ++i) {
    Diagnostic problem = diagnostics.items()[i];
    problem.what = masked(problem.what);
    problem.hint = masked(problem.hint);
    earlier.add(std::move(problem));
  }
  diagnostics = std::move(earlier);
}

}  // namespace drom
