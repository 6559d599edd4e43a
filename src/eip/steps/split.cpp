// Splitter: runs each part of a message through the children. The original continues unchanged
// unless a strategy merges the parts. Lists give one part per element, texts are cut at the
// delimiter, anything else is one part; empty input gives none. Parts carry CamelSplitIndex,
// CamelSplitSize (streaming: only the last) and CamelSplitComplete; the original gets
// CamelSplitSize. Error rules and transactions: fan_out.hpp.
#include "base/charset.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "eip/aggregation.hpp"
#include "eip/batch/batch_plan.hpp"
#include "eip/fan_out.hpp"
#include "eip/send/written_targets.hpp"
#include "eip/step_reads.hpp"
#include "eip/steps/split/restore.hpp"
#include "eip/steps/split/split_pieces.hpp"
#include "expr/abilities.hpp"
#include "model/attachment.hpp"
#include "model/body_text.hpp"
#include "model/element_tree.hpp"
#include "model/error_place.hpp"
#include "model/part_bytes.hpp"
#include "model/polled_row.hpp"
#include "spi/attachments/postponed.hpp"
#include "spi/call_id.hpp"
#include "spi/comma_cut.hpp"
#include "spi/declared_lists.hpp"
#include "spi/grouped_messages.hpp"
#include "spi/lazy_rows.hpp"
#include "spi/route_graph.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

struct SplitOptions {
  ExpressionPtr expression;
  bool of_body = false;   // the expression is ${body}
  std::string delimiter;  // empty: texts stay whole
  bool names_delimiter = false;
  bool of_name = false;  // the expression only names a field, header, property or variable
  bool single = false;   // lists and maps stay whole too
  bool streaming = false;
  bool reads_entries = false;  // its steps name `${body.key}` or `${body.value}`
  bool collects = false;       // its result is the list of the parts
  bool takes_batches = false;
  std::string name;  // the last one of such an expression
  const DeclaredLists* declared = nullptr;
  size_t group = 0;
  std::unique_ptr<Pipeline> children;
};

bool is_empty_list(const Value& value) {
  if (const List* const list = value.as_list()) return list->empty();
  const std::string_view text = trim(value.raw(), " \t\r\n");
  return text.starts_with('[') && trim(text.substr(1), " \t\r\n") == "]";
}

// At any depth, also with the value null.
bool has_field(const Value& document, const std::string& name) {
  const auto has = [&](const Value& part) { return !part.is_text() && has_field(part, name); };
  if (const List* const list = document.as_list()) return std::ranges::any_of(*list, has);
  const Object* const object = document.as_object();
  if (!object) return document.raw().find('"' + name + '"') != kNone;
  return object->find(name) || std::ranges::any_of(*object, has, &Object::Entry::second);
}

class SplitParts final : public PartSource {
 public:
  SplitParts(Exchange& original, SplitPieces& pieces, const SplitOptions& options,
             const EvalEnv& env, std::shared_ptr<const GroupedMessages> members)
      : pieces_(pieces),
        members_(std::move(members)),
        options_(options),
        per_part_(std::max<size_t>(options.group, 1)),
        place_(call_place(original)) {
    if (pieces.size()) size_ = (*pieces.size() + per_part_ - 1) / per_part_;
    Value body = std::exchange(original.message.body, Value());  // can be large
    bare_ = correlated_copy(original, env);
    original.message.body = std::move(body);
    bare_.message.stream = nullptr;
    bare_.message.described = BodyMark();
    prepare_parts(bare_, members_ != nullptr);
    if (std::string outer = part_number(original); !outer.empty())
      attach(bare_, std::make_shared<OuterPart>(OuterPart{std::move(outer)}));
    std::swap(headers_, bare_.message.headers);
    std::swap(properties_, bare_.properties);
    properties_.erase("CamelSplitIndex");  // of a split around this one
    properties_.erase("CamelSplitSize");
    properties_.set("CamelSplitComplete", false);
    if (!options.streaming) properties_.set("CamelSplitSize", count());
    properties_.append("CamelSplitIndex", 0);
  }

  const CallPlacePtr& place() const { return place_; }
  int64_t count() const { return static_cast<int64_t>(size_.value_or(next_)); }

  std::optional<size_t> size() const override { return size_; }
  bool ready() const override { return pieces_.ready(per_part_); }
  async<Result<void>> fill() override { return pieces_.fill(); }

  AsyncProcessor* next(Exchange& part) override {
    if (pieces_.empty()) return nullptr;
    renew(part);
    part.message.body = options_.group > 0 ? take_group() : pieces_.take();
    set_part_headers(part.message.body, part.message.headers);
    // The model gets the index too, so that it still equals the properties of this part.
    const auto index = static_cast<int64_t>(next_++);
    std::prev(part.properties.end())->second = index;
    std::prev(properties_.end())->second = index;
    if (place_) enter_part(part, place_, index);
    if (members_)
      members_->enter(part, next_ - 1);
    else
      unwrap_grouped(part, next_ - 1);
    if (pieces_.done()) {
      part.properties.set("CamelSplitComplete", true);
      part.properties.set("CamelSplitSize", count());
    }
    return options_.children.get();
  }

 private:
  // Reusing the headers and properties of the previous part allocates nothing.
  void renew(Exchange& part) const noexcept {
    restore(part.message.headers, headers_);
    restore(part.properties, properties_);
    part.reset_to(bare_);
  }

  Value take_group() {
    List group;
    while (group.size() < per_part_ && !pieces_.empty()) group.push_back(pieces_.take());
    return group;
  }

  SplitPieces& pieces_;
  const std::shared_ptr<const GroupedMessages> members_;  // whose items are the parts; can be null
  const SplitOptions& options_;
  const size_t per_part_;
  const CallPlacePtr place_;
  std::optional<size_t> size_;
  Exchange bare_;  // without body and the two below
  Headers headers_;
  Properties properties_;  // the last is CamelSplitIndex
  size_t next_ = 0;
};

class Split final : public AsyncProcessor {
 public:
  Split(SplitOptions options, FanOut fan_out)
      : options_(std::move(options)), fan_out_(std::move(fan_out)) {}

  bool takes_streams() const override { return options_.streaming; }
  bool takes_batches() const override { return options_.takes_batches; }

  async<> run(Batch& batch, Scope& scope) override {
    const EvalScope eval = scope.eval();
    for (Exchange& exchange : batch) {
      Result<std::unique_ptr<SplitPieces>> pieces = co_await open(exchange, eval, scope);
      if (!pieces) {
        exchange.fail(std::move(pieces.error()));
        continue;
      }
      const std::shared_ptr<const GroupedMessages> members = members_of(exchange);
      const Headers of_list = members ? exchange.message.headers : Headers();
      SplitParts parts(exchange, **pieces, options_, scope.env, members);
      co_await fan_out_.run(exchange, parts, scope);
      if (members) members->leave(exchange, of_list, options_.collects);
      return_to(exchange, parts.place());
      // Each part keeps the counts of its own split.
      if (!exchange.properties.find("CamelSplitIndex"))
        exchange.properties.set("CamelSplitSize", parts.count());
    }
  }

 private:
  std::shared_ptr<const GroupedMessages> members_of(const Exchange& exchange) const {
    const bool items = options_.of_body && !options_.single && options_.group == 0;
    return items ? grouped_bodies(exchange) : nullptr;
  }

  // Null: the expression is evaluated over the whole body.
  Result<std::unique_ptr<TextCutter>> cutter(const Exchange& exchange,
                                             const EvalScope& eval) const {
    using Cutter = std::unique_ptr<TextCutter>;
    BodyStream* const stream = exchange.message.stream.get();
    if (!options_.streaming || options_.single) return Cutter();
    if (stream ? !stream->rewind() : exchange.message.body.raw().size() < kStreamedFromBytes)
      return Cutter();
    if (const auto* rows = dynamic_cast<const LazyRows*>(stream))
      return options_.of_body ? rows->cutter() : Cutter();
    if (stream && options_.of_body && !options_.names_delimiter)
      return checking_comma_cut(delimiter_cutter(options_.delimiter), CommaChoice::by_default,
                                eval);
    if (stream && options_.of_body && !options_.delimiter.empty())
      return delimiter_cutter(options_.delimiter);
    const auto* const cutting = dynamic_cast<const CuttingExpression*>(options_.expression.get());
    return cutting ? cutting->cutter(exchange, eval) : Cutter();
  }

  // A polled row or an XML element is cut into its fields only for steps that are written for them.
  bool stays_whole(const Value& value, const Exchange& exchange) const {
    if (options_.single) return !value.is_null();
    if (!value.is_object() && (!value.is_text() || options_.names_delimiter)) return false;
    const auto tree = attached<ElementTree>(exchange);
    if (!PolledRow::is(value, exchange) && !(tree && tree->has(value))) return false;
    if (value.is_text()) return true;
    const Object& row = *value.as_object();
    return !options_.reads_entries || row.find("key") || row.find("value");
  }

  // Binary data is cut as it is, and all other bytes as a text.
  static Result<void> decode(Value& value) {
    const bool is_raw = value.is_bytes() && !value.as_bytes()->encoded();
    if (!is_raw || (!is_undecoded_text(value) && is_utf8_charset(text_charset(value.raw(), ""))))
      return {};
    if (!value.as_bytes()->is_received()) return {};
    std::string buffer;
    const Result<std::string_view> text = text_to_parse(value, buffer);
    if (!text) return text.error();
    if (!buffer.empty()) value = std::move(buffer);
    return {};
  }

  Result<void> check_guesses(const Value& value, const Exchange& exchange,
                             const EvalScope& eval) const {
    const Value& body = exchange.message.body;
    if (options_.of_name && !knows_name_)
      knows_name_ = !value.is_null() || options_.declared->names.contains(options_.name) ||
                    has_field(body, options_.name);
    if (options_.of_name && !knows_name_)
      return guessed(eval, Guess::no_match,
                     "the value to split is missing or null, so no part runs",
                     "check the name; for an optional list, write `jq: .items[]?`");
    if (value.is_object() && !options_.reads_entries && (options_.of_body || options_.of_name))
      return guessed(
          eval, Guess::mixed_kinds,
          "the value to split is one object, so each of its fields becomes a part",
          "select it with `jq`, which keeps an object whole, or with `jq: to_entries` for its fields");
    if (options_.collects && !options_.of_body && (value.is_null() || is_empty_list(value)) &&
        !is_empty_list(body))
      return guessed(
          eval, Guess::no_match,
          "there is no part to collect, so the body stays as it was, and is no empty list",
          "handle an empty list in a `choice` before the split");
    if (options_.names_delimiter || (!value.is_text() && !value.is_bytes())) return {};
    if (Result<void> fine = check_form_field(value, exchange.message, eval); !fine) return fine;
    return check_comma_cut({.text = value.letters()}, CommaChoice::by_default, eval);
  }

  async<Result<std::unique_ptr<SplitPieces>>> open(Exchange& exchange, const EvalScope& eval,
                                                   Scope& scope) {
    Result<std::unique_ptr<TextCutter>> lazy = cutter(exchange, eval);
    if (!lazy) co_return std::move(lazy.error());
    if (*lazy) co_return pieces_of(exchange.message, std::move(*lazy));
    if (exchange.message.stream) {
      Result<void> read = co_await read_in(exchange.message);
      if (!read) co_return std::move(read.error());
    }
    const auto evaluate = [&] { return options_.expression->evaluate(exchange, eval); };
    Result<Value> value = first_attempt(exchange, eval, evaluate);
    if (!value) co_await attempt_again(value, exchange, scope, eval, evaluate);
    if (!value) co_return std::move(value.error());
    if (stays_whole(*value, exchange)) *value = List(1, *value);
    if (!options_.delimiter.empty())
      if (Result<void> decoded = decode(*value); !decoded) co_return std::move(decoded.error());
    if (Result<void> fine = check_guesses(*value, exchange, eval); !fine)
      co_return std::move(fine.error());
    co_return pieces_of(std::move(*value), options_.delimiter);
  }

  SplitOptions options_;
  FanOut fan_out_;
  mutable bool knows_name_ = false;  // so a missing value is an optional list, and no misspelling
};

ConfigSpec split_spec() {
  ConfigSpec spec;
  spec.name = "split";
  spec.title = "Split";
  spec.doc =
      "Cuts a message into parts and runs its steps for each. The message that goes on after the "
      "block is the original one, or what `aggregationStrategy` or `merge` makes of the parts. A part that "
      "fails fails the whole step after the others had their turn; with stopOnException, or inside "
      "a transaction, the first failure ends it. Parts carry the properties CamelSplitIndex, "
      "CamelSplitSize and CamelSplitComplete. Without `steps` it takes all steps that follow, unless "
      "it merges or counts the parts.";
  OptionSpec delimiter =
      option("delimiter", OptionType::text,
             "Where texts are cut, literally; a line feed includes a carriage return before it. "
             "`false` leaves texts whole, `single` also lists and maps.",
             ",");
  delimiter.example = ";";
  spec.options = {
      required_option("expression", OptionType::expression,
                      "What is split: a list gives its elements, a map its entries (`${body.key}`, "
                      "`${body.value}`), a text is cut at the delimiter."),
      std::move(delimiter),
      {.name = "group",
       .type = OptionType::integer,
       .doc = "Each part is a list of up to this many elements. 0: no lists.",
       .fallback = "0",
       .minimum = 0},
      {.name = "maxFailedRecords",
       .type = OptionType::integer,
       .doc = "The step ends and fails when this many parts have failed. Fewer failures are only "
              "counted, in the property CamelSplitResult. 0: off.",
       .fallback = "0",
       .minimum = 0},
      {.name = "errorThreshold",
       .type = OptionType::number,
       .doc = "As maxFailedRecords, for the share of failures among the parts so far, up to 1.",
       .fallback = "0"},
  };
  FanOut::add_options(spec, FanOut::Parts::pieces);
  spec.inline_expression = "expression";
  spec.steps = StepsRule::optional;
  spec.example =
      "- split:\n    jsonpath: \"$.items[*]\"\n    steps:\n      - log: \"item ${body}\"\n";
  return spec;
}

bool read_failure_limits(const Config& config, GatherRules& rules, Diagnostics& diagnostics) {
  rules.failures_max = static_cast<size_t>(config.integer("maxFailedRecords"));
  rules.failure_share_max = config.number("errorThreshold");
  if (rules.failure_share_max < 0 || rules.failure_share_max > 1) {
    diagnostics.error("E0505", config.where("errorThreshold"),
                      "errorThreshold must be between 0 and 1", "write 0.05 for 5 %");
    return false;
  }
  if (!rules.counts_failures() || !rules.stop_on_exception) return true;
  diagnostics.error("E0505", config.where("stopOnException"),
                    "stopOnException contradicts maxFailedRecords and errorThreshold",
                    "remove one of them");
  return false;
}

// A filter, a function or `?.` can give null on purpose, and so can jq for the items of an empty list.
bool splits_named_value(const StepSpec& spec) {
  const OptionText* const option = spec.find("expression");
  if (!option || option->expression.language == "constant") return false;
  for (const auto& [name, value] : option->expression.options)
    if (name == "suppressExceptions" && value != "false") return false;
  const std::string& text = option->expression.text;
  return !text.empty() && text.find_first_of("(|?*/") == kNone && text.find("[]") == kNone;
}

// A block before further steps only does something for some parts, unless it stops them.
void check_collected_parts(const StepSpec& spec, BuildContext& context) {
  for (const StepSpec& step : spec.steps)
    if (is_among(step.name, {"filter", "idempotentConsumer"}) && !step.steps.empty() &&
        step.text("skipDuplicate") != "false" &&
        simple_text(step.steps.front(), context) != "${null}" &&
        (&step == &spec.steps.back() || step.steps.front().name == "stop"))
      context.diagnostics().warning(
          code_of(Guess::no_effect), step.where,
          "'" + step.name + "' keeps no part out of the list that the split collects",
          "give the unwanted parts the body ${null} (duplicates need `skipDuplicate: false`), or use `choice` to change only some");
}

bool is_streaming(const StepSpec& spec) {
  return spec.find("streaming") && spec.text("streaming") != "false";
}

Step make_split(const StepSpec& spec, const Config& config, BuildContext& context) {
  RouteGraph::current(context).upstream.splits = true;
  SplitOptions options;
  options.expression = config.expression("expression");
  const std::optional<std::string> text = simple_text(spec, context);
  options.of_body = text == "${body}" || text == "${in.body}";
  options.of_name = !options.of_body && splits_named_value(spec);
  const std::string_view path = trim(config.text("expression"), "}]'\" ");
  options.name = path.substr(path.find_last_of(".['\"{") + 1);
  options.declared = &DeclaredLists::of(context);
  options.names_delimiter = config.given("delimiter");
  if (!options.names_delimiter) options.expression = keeping_results_whole(options.expression);
  options.delimiter = config.text("delimiter");
  options.single = iequals(options.delimiter, "single");
  if (options.delimiter == "false") options.delimiter.clear();
  options.reads_entries =
      std::ranges::any_of(reads_of(spec, context).body_parts, [](std::string_view part) {
        return is_among(part.substr(0, part.find('(')), {"key", "value", "getKey", "getValue"});
      });
  options.collects = config.has("aggregationStrategy") &&
                     collects_a_list(config.text("aggregationStrategy"), context.registry());
  if (options.collects) check_collected_parts(spec, context);
  options.streaming = config.flag("streaming");
  options.group = static_cast<size_t>(config.integer("group"));
  std::optional<FanOut> fan_out = FanOut::make(spec, config, FanOut::Parts::pieces, context);
  const sql::BatchBlock block = sql::BatchBlock::of(context);
  const size_t first_call = RouteGraph::of(context).next_call();
  options.children = context.build_pipeline(spec.steps);
  if (!options.children || !options.expression || !fan_out ||
      !read_failure_limits(config, fan_out->rules, context.diagnostics()))
    return Step();
  options.takes_batches = block.size > 1 && options.children->takes_batches() && !fan_out->prepare;
  PartBatches& batches = fan_out->batches;
  const auto plan = std::make_shared<PartPlan>(PartPlan{.steps = options.children.get(),
                                                        .route = std::string(context.route_id()),
                                                        .nested = context.in_unit()});
  if (config.flag("parallelProcessing") || fan_out->prepare)
    plan->of_split = {"the split has parallelProcessing or onPrepare", "remove that option"};
  else
    batches = PartBatches::of(*options.children, spec.steps, fan_out->rules, first_call, context);
  if (plan->nested)
    plan->of_split = {
        "the split at " + spec.where.text() + " is inside a transaction, which this block joins",
        "write `batch` there"};
  fan_out->plan = plan;
  Declarations::of(context).current().parts = plan;
  Declarations::of(context).splits.push_back(plan);
  // Each part is a list already.
  if (options.group > 1) batches.size = std::max<size_t>(batches.size / options.group, 1);
  plan->trip_max = batches.size;
  return Step(std::make_unique<Split>(std::move(options), std::move(*fan_out)));
}

}  // namespace

void register_split_step(Registry& registry) {
  registry.add(StepInfo{"split",
                        split_spec,
                        make_split,
                        {.streams = is_streaming,
                         .has_span = true,
                         .role = StepRole::splits,
                         .copies = true,
                         .never_waits = true}});
}

}  // namespace drom
