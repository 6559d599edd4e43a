#include "engine/engine_properties.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "config/placeholder_functions.hpp"
#include "config/properties.hpp"

namespace drom {
namespace {

// Shorter values occur in other text by chance, and masking them there would reveal them.
constexpr size_t kMaskedMin = 4;
// For what is a secret only by a guess, such as a property with a telling name.
constexpr size_t kGuessedMin = 8;
// Of the token in a URL, so that receivers can be told apart.
constexpr size_t kTokenShown = 4;

// Names in other groups are partly the user's: camel.variable.a-b is not camel.variable.ab.
bool has_fixed_name(std::string_view setting) {
  constexpr std::string_view kGroups[] = {
      "camel.main", "camel.springboot", "camel.server",       "camel.management",
      "camel.ssl",  "camel.component",  "camel.resilience4j", "camel.faulttolerance"};
  return std::ranges::any_of(
      kGroups, [&](std::string_view group) { return setting_below(setting, group).has_value(); });
}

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

Location EngineProperties::where(std::string_view name) const {
  const auto* const list = dynamic_cast<const PropertyList*>(given_.get());
  return list ? list->where(name) : Location();
}

void EngineProperties::begin_settings() {
  const auto* const list = dynamic_cast<const PropertyList*>(given_.get());
  std::vector<std::string> all = list ? list->names() : std::vector<std::string>();
  for (const auto& [name, value] : own_) all.push_back(name);
  for (const std::string& name : all) {
    if (!setting_below(name, "camel")) continue;
    settings_.push_back(name);
    if (has_fixed_name(name)) spellings_.emplace(folded_setting(name), name);
  }
}

bool EngineProperties::was_read(std::string_view setting) const {
  const std::lock_guard lock(notes_mutex_);
  return read_.contains(folded_setting(setting));
}

void EngineProperties::note_read(std::string_view prefix) const {
  const std::lock_guard lock(notes_mutex_);
  read_.insert(folded_setting(prefix));
}

void EngineProperties::note_if_secret(std::string_view name,
                                      const std::optional<std::string>& value) const {
  if (!value || value->size() < kGuessedMin) return;
  for (const std::string& token : path_tokens(*value)) {
    const std::lock_guard lock(notes_mutex_);
    guessed_secrets_.add(token.substr(kTokenShown));
    named_secrets_.add(token.substr(kTokenShown));
    has_secrets_ = true;
  }
  const bool is_folder = value->starts_with('/') && name.ends_with("PWD");
  if (is_folder || !names_a_secret(name)) return;
  note_secret_option(*value);
  const std::lock_guard lock(notes_mutex_);
  named_secrets_.add(*value);
}

// A word such as `postgres` stands in other text too, and so does the address in a secret URL, or in an
// option that could hold one.
void EngineProperties::note_secret_option(const std::string& value) const {
  const bool word = value.find_first_not_of("abcdefghijklmnopqrstuvwxyz-_") == kNone;
  const bool hosts =
      value.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.:,[] ") == kNone &&
      value.find_first_of(".:") != kNone;
  if (value.size() < kGuessedMin || word || hosts || value.find("://") != kNone) return;
  const std::lock_guard lock(notes_mutex_);
  guessed_secrets_.add(value);
  has_secrets_ = true;
}

std::optional<std::string> EngineProperties::property(std::string_view key) const {
  const bool setting = !settings_.empty() && key.starts_with("camel.");
  const auto written = setting ? spellings_.find(folded_setting(key)) : spellings_.end();
  std::optional<std::string> value = find(written == spellings_.end() ? key : written->second);
  if (value && (setting || key.starts_with("drom."))) note_read(key);
  note_if_secret(key, value);
  return value;
}

std::optional<std::string> EngineProperties::find(std::string_view key) const {
  if (auto value = given_->property(key)) return value;
  const auto found = own_.find(key);
  return found == own_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<std::string> EngineProperties::environment(std::string_view name) const {
  if (auto value = given_->environment(name)) {
    note_if_secret(name, value);
    return value;
  }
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
  if (value->ok()) note_secret(function, **value);
  return value;
}

void EngineProperties::note_secret(std::string_view function, const std::string& value) const {
  if (function == "configmap" || value.size() < kMaskedMin) return;
  secrets_.add(value);
  has_secrets_ = has_vault_secrets_ = true;
}

// The same properties with vaults that have read nothing yet. It holds no lock while it reads.
class EngineProperties::Anew final : public PropertySource {
 public:
  explicit Anew(const EngineProperties& first) : first_(first), vaults_(*first.given_) {}
  std::optional<std::string> property(std::string_view key) const override {
    return first_.property(key);
  }
  std::optional<std::string> environment(std::string_view name) const override {
    return first_.environment(name);
  }
  std::optional<Result<std::string>> call(std::string_view function,
                                          std::string_view argument) const override {
    std::optional<Result<std::string>> before = first_.call(function, argument);
    if (!is_vault(function) || !before->ok()) return before;
    const std::string vault(function);
    std::optional<Result<std::string>> value = first_.given_->call(function, argument);
    if (!value) value = vaults_.read(vault, std::string(argument));
    by_command_ = by_command_ || vaults_.runs_command(vault);
    if (!value->ok()) return Error(kProviderAbsent, value->error().what);
    if ((*value)->empty() && !(*before)->empty()) return Error(kProviderAbsent, "it is empty");
    const std::lock_guard lock(first_.mutex_);
    first_.note_secret(function, **value);
    return value;
  }
  bool by_command() const { return by_command_; }

 private:
  const EngineProperties& first_;
  mutable Vaults vaults_;
  mutable bool by_command_ = false;
};

Result<Renewed> EngineProperties::resolve_anew(std::span<const std::string> written) const {
  const Anew source(*this);
  Renewed out;
  for (const std::string& text : written) {
    Diagnostics problems;
    out.texts.push_back(resolve_placeholders(text, source, {}, problems).value_or(""));
    if (problems.has_errors()) return Error(kProviderAbsent, masked(problems.items().front().what));
  }
  out.by_command = source.by_command();
  return out;
}

void EngineProperties::note_origins(const std::string& uri, UriOrigins origins) const {
  const std::lock_guard lock(mutex_);
  origins_.emplace(uri, std::move(origins));
}

Renewable::UriOrigins EngineProperties::origins_of(const std::string& uri) const {
  const std::lock_guard lock(mutex_);
  const auto found = origins_.find(uri);
  return found == origins_.end() ? UriOrigins() : found->second;
}

std::string EngineProperties::masked(std::string text) const {
  if (!has_secrets_) return text;
  text = masked_vault_secrets(std::move(text));
  const std::shared_lock lock(notes_mutex_);
  return guessed_secrets_.masked(std::move(text));
}

std::string EngineProperties::masked_vault_secrets(std::string text) const {
  if (!has_vault_secrets_) return text;
  const std::lock_guard lock(mutex_);
  return secrets_.masked(std::move(text));
}

std::string EngineProperties::masked_label(std::string text) const {
  text = masked_vault_secrets(std::move(text));
  if (!text.contains(':')) return text;
  const std::lock_guard lock(notes_mutex_);
  return named_secrets_.masked(std::move(text));
}

std::shared_ptr<Log> EngineProperties::masking(std::shared_ptr<Log> log) const {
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
