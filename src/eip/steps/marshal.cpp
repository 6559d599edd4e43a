// marshal and unmarshal: write and read the body in one of the registered data formats.
#include <algorithm>

#include "base/charset.hpp"
#include "base/utf8.hpp"
#include "eip/steps/marshal/through_variables.hpp"
#include "eip/steps/marshal/written_rows.hpp"
#include "model/attachment.hpp"
#include "model/element_tree.hpp"
#include "spi/attachments/failed_answer.hpp"
#include "spi/fetching_format.hpp"
#include "spi/lazy_rows.hpp"
#include "spi/route_graph.hpp"
#include "spi/sent_type.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

using FormatPtr = std::unique_ptr<DataFormat>;

class Marshal final : public Processor {
 public:
  Marshal(FormatPtr format, bool allow_null, bool sets_type)
      : format_(std::move(format)), allow_null_(allow_null), sets_type_(sets_type) {}
  bool takes_streams() const override { return format_->traits().writes_in_parts; }
  void run(Batch& batch, Scope&) override {
    for (Exchange& exchange : batch) {
      Message& message = exchange.message;
      if (message.stream) {
        message.stream = written_rows(message, *format_);
      } else if (message.body.is_null() && allow_null_) {
        continue;
      } else if (Result<Value> text = written(message)) {
        FailedAnswer::convert_body(exchange, std::move(*text));
      } else {
        exchange.fail(std::move(text.error()));
        continue;
      }
      const std::string_view type = format_->content_type();
      if (type.empty() || !sets_type_) continue;
      message.headers.set("Content-Type", type);
      if (type != kTypeOfJson) note_marshalled_type(exchange, type);
    }
  }

 private:
  Result<Value> written(Message& message) const {
    Result<Value> out = format_->marshal_with_headers(message.body, message.headers);
    if (!out || !out->is_text()) return out;
    const size_t bad = find_invalid_utf8(out->raw());
    if (bad == std::string_view::npos) return out;
    return error_in_line(out->raw(), bad, "the body holds a text that is not UTF-8",
                         "it can be the name of a file in another charset; rename the file");
  }

  FormatPtr format_;
  bool allow_null_;
  bool sets_type_;
};

// A body that cannot be read stays as it was: the error handler gets the original bytes.
class Unmarshal final : public Processor {
 public:
  Unmarshal(FormatPtr format, bool allow_null)
      : format_(std::move(format)),
        allow_null_(allow_null),
        reads_elements_(format_->traits().has_elements) {}
  bool takes_streams() const override { return LazyRows::cutter_of(*format_) != nullptr; }
  void run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      if (exchange.message.stream) {
        exchange.message.stream =
            std::make_shared<LazyRows>(exchange.message, *format_, scope.eval());
        continue;
      }
      Value& body = exchange.message.body;
      if (!body.is_text() && !body.is_bytes() && !body.is_null() && !std::exchange(told_, true))
        scope.log.warn(scope.route, "unmarshal has read nothing: the body is a value already (" +
                                        std::string(to_string(body.kind())) +
                                        "), as of a form or of sql:");
      if (body.is_null()) {
        if (!allow_null_)
          exchange.fail(Error(ErrorKind::data, "there is no body to unmarshal",
                              "set allowNullBody: true if that is fine"));
        continue;
      }
      Result<Value> read = format_->unmarshal_with_headers(body, exchange.message.headers);
      if (read.ok()) {
        FailedAnswer::convert_body(exchange, std::move(*read));
        if (reads_elements_) mark_elements(exchange);
      } else {
        exchange.fail(std::move(read.error()));
      }
    }
  }

 private:
  static void mark_elements(Exchange& exchange) {
    detach<ElementTree>(exchange);  // a loop would keep all its documents
    attach_lasting(exchange, typeid(ElementTree),
                   std::make_shared<ElementTree>(exchange.message.body));
  }

  FormatPtr format_;
  bool allow_null_;
  bool reads_elements_;
  bool told_ = false;  // the warning about an already parsed body has been logged
};

ConfigSpec marshal_spec() {
  ConfigSpec spec;
  spec.name = "marshal";
  spec.title = "Marshal";
  spec.doc = "Writes the body in a data format, so that it can be sent.";
  spec.options = {option(
      "allowNullBody", OptionType::boolean,
      "True: a message without a body, such as a tombstone, stays as it is. False: the format writes its null.",
      "true")};
  add_body_variables(spec);
  spec.example = "- marshal:\n    json: {}\n";
  return spec;
}

ConfigSpec unmarshal_spec() {
  ConfigSpec spec;
  spec.name = "unmarshal";
  spec.title = "Unmarshal";
  spec.doc =
      "Reads the body by a data format into values that expressions can access. What cannot be "
      "read fails with kind data, and the body keeps its original bytes.";
  spec.options = {
      option("allowNullBody", OptionType::boolean, "An empty body is no error.", "false")};
  add_body_variables(spec);
  spec.example = "- unmarshal:\n    json: {}\n";
  return spec;
}

// Returns null after reporting an error.
FormatPtr make_format(const StepSpec& spec, BuildContext& context) {
  if (spec.clauses.size() != 1) {
    context.diagnostics().error("E0503", spec.where, spec.name + " needs exactly one data format",
                                "write `json: {}`");
    return nullptr;
  }
  const StepSpec& clause = spec.clauses.front();
  const FormatInfo* const format = context.registry().format(clause.name);
  if (!format) {
    context.diagnostics().error("E0503", clause.where, "unknown data format '" + clause.name + "'",
                                did_you_mean(clause.name, context.registry().format_names()));
    return nullptr;
  }
  return format->make(clause_config(format->spec(), clause, context), context);
}

// If the result goes to a variable, only the formats that set their type in Camel do so.
bool sets_type(const StepSpec& spec, const Config& config, BuildContext& context) {
  return !config.has("variableReceive") ||
         context.registry().format(spec.clauses.front().name)->always_sets_type;
}

template <Conversion conversion>
Step make_step(const StepSpec& spec, const Config& config, BuildContext& context) {
  FormatPtr format = make_format(spec, context);
  if (!format) return {};
  DataFormat& used = *format;
  std::unique_ptr<Processor> plain;
  if constexpr (conversion == Conversion::marshal) {
    plain = std::make_unique<Marshal>(std::move(format), config.flag("allowNullBody"),
                                      sets_type(spec, config, context));
    // A source streams a large body only for a route that can take it in pieces.
    if (plain->takes_streams()) RouteGraph::current(context).downstream.splits_stream = true;
  } else {
    plain = std::make_unique<Unmarshal>(std::move(format), config.flag("allowNullBody"));
  }
  Result<Step> step = after_fetch(through_variables(std::move(plain), config), used, conversion,
                                  config.text("variableSend"));
  if (step) return std::move(*step);
  context.diagnostics().error("E0505", spec.where, step.error().what, step.error().hint);
  return {};
}

}  // namespace

void register_marshal_step(Registry& registry) {
  registry.add(StepInfo{"marshal",
                        marshal_spec,
                        make_step<Conversion::marshal>,
                        {.takes_format = true, .copies = true, .never_waits = true}});
  registry.add(StepInfo{"unmarshal",
                        unmarshal_spec,
                        make_step<Conversion::unmarshal>,
                        {.takes_format = true, .copies = true, .never_waits = true}});
}

}  // namespace drom
