#include "drom/spi/registry.hpp"

#include "drom/config/language.hpp"
#include "drom/spi/thread_safe.hpp"

namespace drom {
namespace {

template <class Map>
auto* find_in(Map& map, std::string_view name) {
  const auto it = map.find(name);
  return it == map.end() ? nullptr : &it->second;
}

template <class Map>
std::vector<std::string> keys(const Map& map) {
  std::vector<std::string> out;
  for (const auto& [name, ignored] : map) out.push_back(name);
  return out;
}

}  // namespace

void Registry::add(ComponentInfo info) {
  note_added(PartKind::component, info.scheme);
  if (const ComponentInfo* const earlier = component(info.scheme))
    info.replaces = earlier->replaces || earlier->make != info.make;
  for (const std::string& alias : info.aliases) aliases_[alias] = info.scheme;
  components_[info.scheme] = std::move(info);
}

void Registry::add(StepInfo info) {
  note_added(PartKind::step, info.name);
  if (info.traits.copies) allow_copies(PartKind::step, info.name);
  steps_[info.name] = std::move(info);
}

void Registry::add(BeanInfo info) {
  note_added(PartKind::bean_type, info.type);
  for (const std::string& alias : info.aliases) aliases_["bean " + alias] = info.type;
  bean_types_[info.type] = std::move(info);
}

void Registry::add_format(FormatInfo info) {
  note_added(PartKind::format, info.name);
  formats_[info.name] = std::move(info);
}

// Copies of a registry share the table, so it is replaced and not changed.
void Registry::add_language(LanguageInfo info) {
  note_added(PartKind::language, info.name);
  auto table = std::make_shared<Languages>(languages());
  table->add(std::move(info));
  languages_ = std::move(table);
}

const Languages& Registry::languages() const {
  return languages_ ? *languages_ : Languages::builtin();
}

void Registry::add_expander(ExpanderInfo info) {
  std::erase_if(expanders_, [&](const ExpanderInfo& other) { return other.name == info.name; });
  expanders_.push_back(std::move(info));
}

const FormatInfo* Registry::format(std::string_view name) const {
  const FormatInfo* const found = find_in(formats_, name);
  if (found && watcher_) watcher_(PartKind::format, name, {}, {});
  return found;
}

const ComponentInfo* Registry::stand_in() const {
  for (const auto& [scheme, info] : components_)
    if (info.stands_in) return &info;
  return nullptr;
}

ConfigSpec Registry::step_spec(std::string_view name) const {
  const StepInfo* const info = step(name);
  DROM_ASSERT(info);
  ConfigSpec spec = info->spec();
  if (info->traits.takes_format)
    for (const auto& [ignored, format] : formats_) spec.clauses.push_back(format.spec());
  return spec;
}

const ComponentInfo* Registry::component(std::string_view scheme) const {
  if (const auto* found = find_in(components_, scheme)) return found;
  const auto* target = find_in(aliases_, scheme);
  return target ? find_in(components_, *target) : nullptr;
}

const StepInfo* Registry::step(std::string_view name) const { return find_in(steps_, name); }

const BeanInfo* Registry::bean_type(std::string_view type) const {
  if (const auto* found = find_in(bean_types_, type)) return found;
  const auto* target = find_in(aliases_, "bean " + std::string(type));
  return target ? find_in(bean_types_, *target) : nullptr;
}

std::vector<std::string> Registry::component_names() const { return keys(components_); }
std::vector<std::string> Registry::format_names() const { return keys(formats_); }
std::vector<std::string> Registry::step_names() const { return keys(steps_); }
std::vector<std::string> Registry::bean_types() const { return keys(bean_types_); }

std::vector<std::string> Registry::own_bean_types() const {
  std::vector<std::string> out = bean_types();
  std::erase_if(out, [](const std::string& type) {
    return type.starts_with("com.") || type.starts_with("org.");
  });
  return out;
}

void Registry::bind_processor(std::string name, ProcessFunction function) {
  if (!is_thread_safe(function)) note_added(PartKind::function, name);
  processors_[std::move(name)] = std::move(function);
}

const ProcessFunction* Registry::processor(std::string_view name) const {
  const ProcessFunction* const found = find_in(processors_, name);
  if (found && watcher_) watcher_(PartKind::function, name, {}, {});
  return found;
}

std::vector<std::string> Registry::processor_names() const { return keys(processors_); }

void Registry::note_added(PartKind kind, const std::string& name) {
  if (!filling_) single_.emplace(kind, name);
}

void Registry::per_thread(cpp_detail::Callback<void(Registry&)> fill) {
  const bool nested = std::exchange(filling_, true);
  try {
    fill(*this);
  } catch (const Error::Exception& raised) {
    fill_errors_.push_back(raised.error);
  }
  filling_ = nested;
  if (!nested) fills_.push_back(std::move(fill));
}

void Registry::allow_copies(PartKind kind, std::string name) {
  copied_.emplace(kind, std::move(name));
}

bool Registry::is_per_thread(PartKind kind, std::string_view name) const {
  return !single_.contains({kind, std::string(name)});
}

bool Registry::allows_copies(PartKind kind, std::string_view name) const {
  const bool needs_none = kind == PartKind::bean || kind == PartKind::function ||
                          (kind == PartKind::language && !languages().plugin(name));
  return is_per_thread(kind, name) && (needs_none || copied_.contains({kind, std::string(name)}));
}

Registry Registry::for_another_thread() const {
  Registry out;
  for (const auto& fill : fills_) out.per_thread(fill);
  for (const auto& [name, function] : processors_)
    if (is_thread_safe(function) || !out.processor(name)) out.bind_processor(name, function);
  return out;
}

void Registry::watch(const Watcher& watcher) {
  filling_ = true;
  watcher_ = watcher;
  auto table = std::make_shared<Languages>(languages());
  table->watcher = std::bind_front(watcher, PartKind::language);
  languages_ = std::move(table);
}

}  // namespace drom
