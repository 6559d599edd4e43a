// The registry of one engine: components, steps, data formats, languages, bean types, named beans
// and named C++ functions.
// Filled by register_xxx(Registry&) calls before the start; there is no static registration.
// Load time, one thread; read-only afterwards.
#pragma once

#include <any>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <typeindex>
#include <vector>

#include "drom/base/error.hpp"
#include "drom/config/config.hpp"
#include "drom/spi/endpoint.hpp"
#include "drom/spi/route_spec.hpp"

namespace drom {

class BuildContext;
class DataFormat;     // drom/spi/data_format.hpp
struct LanguageInfo;  // drom/config/language.hpp

// A header by which Camel routes choose a target. Endpoint options do that here, so a step that
// sets the header is reported at load time.
struct SteeringHeader {
  std::string prefix;
  std::string instead;       // the hint
  bool with_bridge = false;  // only a warning: an endpoint with bridgeEndpoint obeys the header
};

// Whether the sends of a component stay inside the process. Message data may name such an endpoint,
// but not its options.
enum class InProcess : uint8_t {
  no,
  yes,
  drops_options,  // options from message data are dropped, not refused: none affects routing
};

// What `drom prove` needs to write a cure for a route with this component.
struct CureHints {
  std::string id_option = {};  // gives a send its id; empty: the header eventId does
  // In Simple: what names a message of a source in each delivery. Empty: its message_id_headers.
  std::string message_id = {};
  // Without these options it loses no message, keeps the order, and adds nothing at a repeat.
  std::vector<std::string> risky_options = {};
};

// The header in which a source counts the deliveries of a message, for the spans of its routes.
struct AttemptHeader {
  std::string name = {};      // empty: it does not count
  int64_t first = 0;          // its value in the first delivery
  bool only_if_kept = false;  // on other messages, the header is left from an earlier route
};

// Why `toD` can have several sends under way without changing the order at any receiver.
struct Pipelining {
  bool separate_paths = false;   // each path is a queue of its own
  bool ordered_paths = false;    // sends to several paths arrive in the order of their calls
  bool ordered_options = false;  // so do sends to one path with different options
};

struct ComponentInfo {
  std::string scheme;
  ConfigSpec (*spec)() = nullptr;
  // `config` holds path, query and parameters, validated. Errors of kind config are reported with
  // the location of the URI.
  Result<std::unique_ptr<Endpoint>> (*make)(const Config& config, BuildContext& context) = nullptr;
  std::vector<std::string> aliases = {};  // further schemes ("https" of "http")
  bool path_is_code = false;              // e.g. SQL: the path must not contain message data
  std::vector<SteeringHeader> steering = {};
  bool calls_route = false;  // a send runs the route that starts at the same URI, in the same unit
  bool stands_in = false;    // replaces the components that --stub names
  InProcess in_process = InProcess::no;
  // The headers that identify a message of a source, with the same values in each delivery.
  std::vector<std::string> message_id_headers = {};
  // A target can refuse a message for its headers. It goes without saying with message_id_headers.
  bool limits_size = false;
  // `--stub '*'` replaces it although it exists. Earlier releases lacked it, so a dry run that
  // relies on its stub would start to reach real servers, or to trigger routes that do.
  bool stubbed_by_star = false;
  CureHints cure = {};
  AttemptHeader attempts = {};
  // It reaches only the process, its data sources and local folders, so `drom prove` runs it as it
  // is. It goes without saying if it stays_in_process().
  bool local = false;
  bool queues = false;            // a route at the same URI takes the message later
  bool sends_list_items = false;  // each item of a list is a message of its own
  bool replaces =
      false;  // set by add(): the scheme had another component, whose alias does not hold
  // True if a computed URI with these options sends the body only when it delivers a stored message.
  bool (*leaves_body)(const std::vector<std::string>& options) = nullptr;
  bool only_shows = false;  // as StepTraits::only_shows
  // Of computed URIs with this query, in lower case. Null: none pipelines.
  Pipelining (*pipelining)(std::string_view query) = nullptr;

  bool stays_in_process() const { return calls_route || stands_in || in_process != InProcess::no; }
};

// How `drom prove` can blame a step for a finding.
enum class StepRole : uint8_t {
  other,
  sets_value,  // a header, property or variable, which can become an id
  catches,     // the errors of its children
  splits,      // its children run for each part, with CamelSplitIndex
  taps,        // it sends a copy, for which nothing waits
  holds,       // its children can run after the source was acknowledged
  groups,      // its children run for a group of messages
  saga,
  saga_step,
  saga_decision,  // a saga takes it by itself, without a span
};

struct StepTraits {
  bool pure = false;          // only rewrites the message, so it can be repeated with its parent
  bool takes_rest = false;    // written without `steps`, it takes all steps that follow
  bool takes_format = false;  // its clauses are the data formats
  bool opens_unit = false;    // its children run in a unit of work

  bool only_sends = false;      // it sends the message to its option `uri` and does nothing else
  bool computes_uri = false;    // ${...} in its `uri` and parameters is evaluated for each message
  bool lists_targets = false;   // its expression names the endpoints that it sends to
  bool calls_template = false;  // the route template `name` replaces it before the build
  bool transparent = false;     // interceptors see only its children

  std::string_view delimiter_option = {};  // the option that separates listed targets
  // True if, as written, it reads a streamed body piece by piece.
  bool (*streams)(const StepSpec& spec) = nullptr;
  // True if, as written directly in a route, it takes the steps that follow in addition to its own.
  bool (*takes_rest_of_route)(const StepSpec& spec) = nullptr;

  bool has_span = false;          // it waits or encloses work, so traces show it by default
  bool in_history = false;        // the history records it also if it went well at once
  bool marks_duplicates = false;  // it sets CamelDuplicateMessage, which the history records
  bool chooses = false;           // only some messages reach its children

  StepRole role = StepRole::other;
  std::string_view store_option = {};  // without it, the step keeps its state in memory

  bool polls = false;        // it reads from one endpoint, which can be computed
  bool copies = false;       // as Registry::allow_copies()
  bool never_waits = false;  // but for its children or its target. It goes without saying if pure
  bool keeps_body = false;   // it passes the body on, and reads it only in its options and children
  bool only_shows = false;   // it shows the message to a person, and so needs no reply of a send
  bool ends_message = false;  // no later step of its route runs
};

struct StepInfo {
  std::string name;
  ConfigSpec (*spec)() = nullptr;
  // Problems go to context.diagnostics(); the Step may then be empty.
  Step (*make)(const StepSpec& spec, const Config& config, BuildContext& context) = nullptr;
  StepTraits traits = {};
};

struct FormatInfo {
  std::string name;  // the clause: `marshal: {NAME: {...}}`
  ConfigSpec (*spec)() = nullptr;
  // Null after a problem was reported to context.diagnostics().
  std::unique_ptr<DataFormat> (*make)(const Config& config, BuildContext& context) = nullptr;
  // False: `marshal` sets no Content-Type if its result goes to a variable.
  bool always_sets_type = true;
};

// Adds routes to those of the files, before any route is built.
struct ExpanderInfo {
  std::string name;
  void (*expand)(ContextSpec& spec, const PropertySource& properties,
                 Diagnostics& diagnostics) = nullptr;
};

// A bean type that YAML `beans` can create ("#class:drom.sqlite", "drom.postgres").
struct BeanInfo {
  std::string type;
  ConfigSpec (*spec)() = nullptr;
  // Stores the bean with context.registry().bind(name, shared_ptr).
  Result<void> (*make)(const std::string& name, const Config& config,
                       BuildContext& context) = nullptr;
  std::vector<std::string> aliases;  // equivalent Java class names
  // The options that the arguments of the Java constructor stand for, in order.
  std::vector<std::string> constructor = {};
  // As ComponentInfo::stubbed_by_star, for a bean with these options. Null: never.
  bool (*stubbed_by_star)(const Config& config) = nullptr;
};

// What a registry holds under a name.
enum class PartKind : uint8_t { component, step, format, language, bean_type, bean, function };

class Registry {
 public:
  void add(ComponentInfo info);
  void add(StepInfo info);
  void add(BeanInfo info);
  // These are not overloads of add(), so that add({"name", spec, make}) stays unambiguous.
  void add_format(FormatInfo info);
  void add_language(LanguageInfo info);
  void add_expander(ExpanderInfo info);
  const ComponentInfo* component(std::string_view scheme) const;
  const ComponentInfo* component_of(std::string_view uri) const {
    return component(uri.substr(0, uri.find(':')));
  }
  const StepInfo* step(std::string_view name) const;
  const BeanInfo* bean_type(std::string_view type) const;
  const FormatInfo* format(std::string_view name) const;
  const Languages& languages() const;
  const std::vector<ExpanderInfo>& expanders() const { return expanders_; }
  const ComponentInfo* stand_in() const;  // null: no component has `stands_in`
  // The spec of a registered step, with all data formats as clauses if it takes one.
  ConfigSpec step_spec(std::string_view name) const;
  std::vector<std::string> format_names() const;
  std::vector<std::string> component_names() const;
  std::vector<std::string> step_names() const;
  std::vector<std::string> bean_types() const;
  // Bean types to suggest in hints; excludes Java driver classes.
  std::vector<std::string> own_bean_types() const;

  // Functions that YAML reaches by `process: {ref: name}` and `bean: {ref: name}`.
  void bind_processor(std::string name, CheckedFunction function);
  template <WaitingFunction F>
  void bind_processor(std::string name, F function) {
    bind_processor(std::move(name), as_process_function(std::move(function)));
  }
  const CheckedFunction* processor(std::string_view name) const;
  std::vector<std::string> processor_names() const;

  // Named beans by C++ type: a data source is bind<sql::Database>("orders", ...).
  template <class T>
  void bind(std::string name, std::shared_ptr<T> bean) {
    note_added(PartKind::bean, name);
    beans_[{std::type_index(typeid(T)), std::move(name)}] = std::move(bean);
  }
  template <class T>
  T* find(std::string_view name) const {
    auto it = beans_.find({std::type_index(typeid(T)), std::string(name)});
    if (it == beans_.end()) return nullptr;
    if (watcher_) watcher_(PartKind::bean, name, {}, {});
    return static_cast<T*>(it->second.get());
  }
  // As find(), but a missing bean raises an error of the kind config.
  template <class T>
  T& get(std::string_view name) const {
    T* const found = find<T>(name);
    if (!found)
      Error(ErrorKind::config, "no bean of this type has the name '" + std::string(name) + "'",
            "declare it; the beans of routes exist from build() on")
          .raise();
    return *found;
  }
  template <class T>
  std::vector<std::string> names() const {
    std::vector<std::string> out;
    for (const auto& [key, bean] : beans_)
      if (key.first == std::type_index(typeid(T))) out.push_back(key.second);
    return out;
  }

  // Several threads (EngineOptions::threads). Calls `fill` now, and again for the registry of each
  // further thread. A route that uses anything registered elsewhere stays on the thread of run().
  // An error that `fill` returns fails the build.
  void per_thread(cpp_detail::Callback<void(Registry&)> fill);
  // Inside per_thread(): a copy of this component, step, format, language or bean type on each
  // thread gives the results of a single one. Beans and functions need no such declaration.
  void allow_copies(PartKind kind, std::string name);
  bool allows_copies(PartKind kind, std::string_view name) const;
  bool is_per_thread(PartKind kind, std::string_view name) const;

  // For the engine. The result has what per_thread() makes, and copies of the other functions.
  Registry for_another_thread() const;
  const std::vector<Error>& fill_errors() const { return fill_errors_; }
  // Reports each look-up of a bean, function or format, and each expression with its text.
  using Watcher = std::function<void(PartKind kind, std::string_view name, std::string_view text,
                                     const Reads&)>;
  // What is added from here on counts as made for each thread.
  void watch(const Watcher& watcher);

 private:
  using PartNames = std::set<std::pair<PartKind, std::string>>;
  void note_added(PartKind kind, const std::string& name);

  std::vector<std::function<void(Registry&)>> fills_;
  std::vector<Error> fill_errors_;
  bool filling_ = false;
  PartNames copied_, single_;
  Watcher watcher_;
  std::map<std::string, ComponentInfo, std::less<>> components_;
  std::map<std::string, std::string, std::less<>> aliases_;
  std::map<std::string, StepInfo, std::less<>> steps_;
  std::map<std::string, FormatInfo, std::less<>> formats_;
  std::shared_ptr<const Languages> languages_;  // null: the built-in ones
  std::vector<ExpanderInfo> expanders_;
  std::map<std::string, BeanInfo, std::less<>> bean_types_;
  std::map<std::string, CheckedFunction, std::less<>> processors_;
  std::map<std::pair<std::type_index, std::string>, std::shared_ptr<void>> beans_;
};

}  // namespace drom
