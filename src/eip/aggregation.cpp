#include "eip/aggregation.hpp"

#include <array>

#include "base/thrown.hpp"
#include "drom/base/json.hpp"
#include "eip/body_type.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

// A handled error also wins over later parts: the handler's reply is kept.
Exchange latest(std::optional<Exchange> merged, Exchange part) {
  if (merged && merged->flow == Flow::stopped && merged->handled && !part.failed())
    return std::move(*merged);
  if (merged && !part.failed()) carry_error(part, *merged);
  return part;
}

Exchange errors_only(std::optional<Exchange> merged, Exchange part) {
  Exchange out = merged ? std::move(*merged) : Exchange();
  carry_error(out, part);
  return out;
}

// Objects merge by field and lists are joined. Otherwise the later value wins.
void merge_values(Value& into, const Value& from) {
  if (into.is_list() && from.is_list()) {
    List& list = into.list();
    list.insert(list.end(), from.as_list()->begin(), from.as_list()->end());
  } else if (into.is_object() && from.is_object()) {
    for (const auto& [name, value] : *from.as_object()) {
      if (Value* const known = into.object().find(name)) {
        merge_values(*known, value);
      } else {
        into.object().append(name, value);
      }
    }
  } else {
    into = from;
  }
}

Result<void> add_json(Value& all, const Value& body) {
  const bool is_text = body.is_text() || body.is_bytes();
  if (is_text && body.letters().empty()) return {};
  const Result<Value> document = is_text ? parse_json(body.letters()) : body;
  if (!document) return document.error();
  if (document->is_null()) return {};
  const bool fits =
      all.is_null() ? document->is_object() || document->is_list() : all.kind() == document->kind();
  if (!fits)
    return Error(ErrorKind::data,
                 "cannot merge a body of kind " + std::string(to_string(document->kind())),
                 "JsonMerge takes either JSON objects or JSON lists");
  merge_values(all, *document);
  return {};
}

Exchange merged_json(std::optional<Exchange> merged, Exchange part) {
  const Value body = std::exchange(part.message.body, Value());
  if (!part.failed()) {
    Result<void> added = add_json((merged ? *merged : part).message.body, body);
    if (!added) part.fail(std::move(added.error()));
  }
  if (!merged) return part;
  carry_error(*merged, part);
  return std::move(*merged);
}

MergeRule make(decltype(AggregationStrategy::merge) function) {
  return {std::make_shared<const AggregationStrategy>(AggregationStrategy{std::move(function)})};
}

MergeRule json_merge() {
  MergeRule out = make(merged_json);
  out.grows = true;
  return out;
}

MergeRule collecting(const Collector& collector) {
  MergeRule out = make([collector](std::optional<Exchange> merged, Exchange part) {
    Value first = merged ? Value() : collector.empty();
    Result<void> added = collector.add(merged ? merged->message.body : first, part);
    if (!added) part.fail(std::move(added.error()));
    if (!merged) {
      collector.put(std::move(first), part);
      return part;
    }
    carry_error(*merged, part);
    return std::move(*merged);
  });
  out.collector = collector;
  out.grows = true;
  return out;
}

template <Collector::Kind kind>
MergeRule collecting_of() {
  return collecting({.kind = kind});
}

constexpr std::string_view kSuffix = "AggregationStrategy";

struct BuiltIn {
  std::string_view name;  // Camel's class without kSuffix
  const char* bean_type;
  MergeRule (*make)();
  const char* doc;
};
constexpr std::array kBuiltIn = {
    BuiltIn{"UseLatest", "drom.useLatest", use_latest, "Keeps the latest message."},
    BuiltIn{"UseOriginal", "drom.useOriginal", use_original,
            "Keeps the message that entered the step."},
    BuiltIn{"GroupedBody", "drom.groupedBody", collecting_of<Collector::Kind::bodies>,
            "Makes a list of the bodies that are not null."},
    BuiltIn{"GroupedMessage", "drom.groupedMessage", collecting_of<Collector::Kind::messages>,
            "Makes a list of objects with `body` and `headers`."},
    BuiltIn{"GroupedExchange", "drom.groupedExchange", collecting_of<Collector::Kind::exchanges>,
            "Makes a list of objects with `message` and `properties`."},
    BuiltIn{"String", "drom.joinedText", collecting_of<Collector::Kind::text>,
            "Joins the bodies as text."},
    BuiltIn{
        "JsonMerge", "drom.jsonMerge", json_merge,
        "Merges JSON bodies: objects by field at every depth, lists one after the other; otherwise the later value wins."}};

MergeRule built_in(std::string_view name) {
  if (name.starts_with("#class:")) name.remove_prefix(7);
  name.remove_prefix(name.rfind('.') + 1);
  if (name.ends_with(kSuffix)) name.remove_suffix(kSuffix.size());
  for (const BuiltIn& one : kBuiltIn)
    if (one.name == name) return one.make();
  return {};
}

ConfigSpec strategy_bean_spec(const BuiltIn& strategy) {
  ConfigSpec spec;
  spec.name = strategy.bean_type;
  spec.title = "Aggregation strategy " + std::string(strategy.name);
  spec.doc = strategy.doc;
  if (strategy.name == "String")
    spec.options = {{.name = "delimiter", .doc = "The text between two bodies.", .example = ";"}};
  spec.example = "- beans:\n    - name: merge\n      type: " + spec.name + "\n";
  return spec;
}

// BeanInfo takes plain functions, so each strategy needs its own.
template <size_t index = 0>
void register_beans_from(Registry& registry) {
  static constexpr BuiltIn kOne = kBuiltIn[index];
  const auto bind = [](const std::string& name, const Config& config, BuildContext& context) {
    MergeRule rule = kOne.name == "String"
                         ? collecting({Collector::Kind::text, config.text("delimiter")})
                         : kOne.make();
    context.registry().bind(name, std::make_shared<AggregationStrategy>(*rule.strategy));
    context.registry().bind(name, std::make_shared<MergeRule>(std::move(rule)));
    return Result<void>();
  };
  BeanInfo info{kOne.bean_type, [] { return strategy_bean_spec(kOne); }, bind, {}};
  if (kOne.name != "JsonMerge")
    info.aliases = {
        std::string("org.apache.camel.processor.aggregate.").append(kOne.name).append(kSuffix)};
  registry.add(std::move(info));
  registry.allow_copies(PartKind::bean_type, kOne.bean_type);
  if constexpr (index + 1 < kBuiltIn.size()) register_beans_from<index + 1>(registry);
}

Value value_of(const Message& message) {
  Object out;
  out.append("body", message.body);
  out.append("headers", visible_headers(message));
  return out;
}

}  // namespace

void carry_error(Exchange& to, Exchange& from) {
  if (!from.failed()) return;
  to.error_exhausted = from.error_exhausted;
  to.fail(std::move(*from.error));
}

Object visible_headers(const Message& message) {
  Object headers;
  headers.ignore_case();
  for (const Headers::Entry& entry : message.headers)
    if (entry.origin != HeaderOrigin::server && !is_private_header(entry.first) &&
        !headers.find(entry.first))
      headers.append(entry.first, entry.second);
  return headers;
}

Result<void> Collector::add(Value& all, const Exchange& part) const {
  const Value& body = part.message.body;
  if (kind == Kind::messages) {
    all.list().push_back(value_of(part.message));
  } else if (kind == Kind::exchanges) {
    Object item;
    item.append("message", value_of(part.message));
    item.append("properties", part.properties);
    all.list().emplace_back(std::move(item));
  } else if (kind == Kind::bodies && !body.is_null()) {
    List& bodies = all.list();
    // Small lists grow fourfold, which halves their moves.
    if (bodies.size() == bodies.capacity() && bodies.size() < 128)
      bodies.reserve(std::max<size_t>(2, 4 * bodies.size()));
    bodies.push_back(body);
  } else if (!body.is_null()) {
    const Result<Value> text = convert(body, BodyType::text);
    if (!text) return text.error();
    if (!all.text().empty()) all.text() += delimiter;
    all.text() += text->raw();
  }
  return {};
}

void Collector::put(Value all, Exchange& first) const {
  // A text that has grown in place is shared with its copies only as a new value.
  first.message.body = all.is_text() ? Value(std::move(all.text())) : std::move(all);
  if (keeps_headers()) first.message.headers.clear();
}

void register_strategy_beans(Registry& registry) { register_beans_from(registry); }

MergeRule use_latest() {
  MergeRule out = make(latest);
  out.keeps_one = true;
  return out;
}

MergeRule use_original() {
  MergeRule out = make(errors_only);
  out.keeps_original = true;
  return out;
}

MergeRule merge_rule(const Config& config, MergeRule fallback, BuildContext& context) {
  if (!config.has("aggregationStrategy")) return fallback;
  const std::string& written = config.text("aggregationStrategy");
  const std::string_view name = bean_name(written);
  if (const auto* rule = context.registry().find<MergeRule>(name)) return *rule;
  // The registry outlives every plan, so that a pointer without ownership is enough.
  if (const auto* bean = context.registry().find<AggregationStrategy>(name))
    return {std::shared_ptr<const AggregationStrategy>(std::shared_ptr<void>(), bean), false};
  MergeRule out = built_in(written);
  if (out.strategy) return out;
  std::vector<std::string> known = context.registry().names<AggregationStrategy>();
  for (const BuiltIn& one : kBuiltIn)
    known.push_back(std::string(one.name).append(name.size() > kSuffix.size() ? kSuffix : ""));
  context.diagnostics().error("E0502", config.where("aggregationStrategy"),
                              "no aggregation strategy '" + written + "'",
                              did_you_mean(name, known));
  return {};
}

bool collects_a_list(std::string_view written, const Registry& registry) {
  const std::string_view name = bean_name(written);
  const MergeRule* const bean = registry.find<MergeRule>(name);
  if (!bean && registry.find<AggregationStrategy>(name)) return false;
  const std::optional<Collector> collector = bean ? bean->collector : built_in(name).collector;
  return collector && collector->kind != Collector::Kind::text;
}

Result<Exchange> merge(const AggregationStrategy& strategy, std::optional<Exchange> merged,
                       Exchange part) {
  try {
    return strategy.merge(std::move(merged), std::move(part));
  } catch (...) {
    return caught_error("the aggregation strategy threw");
  }
}

}  // namespace drom
