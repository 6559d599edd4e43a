// Typed events in the fluent DSL, written as the steps that a route file would have.
#include "drom/dsl/steps.hpp"

#include "model/attachment.hpp"
#include "model/error_place.hpp"
#include "spi/call_id.hpp"

namespace drom {
namespace {

struct HandledBody {
  static void keep(Exchange& event) {
    attach(event, std::make_shared<HandledBody>(HandledBody{event.message.body}));
  }
  static void restore(Exchange& event) {
    if (const auto kept = attached<HandledBody>(event)) event.message.body = kept->body;
    detach<HandledBody>(event);
  }
  Value body;
};

Result<std::string> id_of_whole_event(const Exchange& event) {
  if (part_number(event).empty()) return event.header<std::string>(kEventId);
  return Error(ErrorKind::bug,
               "the parts of a split can share their eventId, so handle() would skip all but one",
               "split inside handle(), or use idempotent_consumer() with a key for each part");
}

}  // namespace

Steps& Steps::send_event(const std::string& outbox, const std::string& type, bool has_key,
                         bool is_optional, Here here) {
  using Kept = cpp_detail::IntoEvent;
  const auto send = [&](Steps& steps) {
    steps.to(outbox, {{"type", type}}, here);
    StepSpec& step = steps.steps_->back();
    step.parameters.back().data = true;
    const auto add_parameter = [&](const char* name, const char* property) {
      OptionText& parameter = step.parameters.emplace_back();
      parameter.name = name;
      parameter.expression = exchange_property(property).spec();
      parameter.is_expression = true;
      parameter.where = parameter.expression.where = step.where;
    };
    add_parameter("payload", Kept::kPayload);
    if (has_key) add_parameter("key", Kept::kKey);
  };
  if (is_optional)
    return filter([](const Exchange& made) { return made.properties.find(Kept::kPayload); }, send,
                  here);
  send(*this);
  return *this;
}

Steps& Steps::handle_event(const std::string& inbox, const std::string& type,
                           ProcessFunction handler, const Block& body, Here here) {
  // The id names the consumer in the inbox, so handlers can be added and moved.
  const std::string name = "handle-" + type;
  const auto work = [&](Steps& steps) {
    steps.process(std::move(handler), here);
    if (body) body(steps);
  };
  const auto restore = [&](Steps& steps) { steps.process(HandledBody::restore, here); };
  // A dead letter must be the event, and not what the handler has made of it.
  const auto once = [&](Steps& steps) {
    steps.process(HandledBody::keep, here)
        .do_try([&](Try& block) { block.steps(work).do_finally(restore, here); }, here);
  };
  const auto guarded = [&](Steps& steps) {
    steps.idempotent_consumer(id_of_whole_event, inbox, once, here).id(name);
  };
  return filter(
      [type](const Exchange& event) { return event.header<std::string>("eventType") == type; },
      [&](Steps& steps) { steps.transacted(guarded, here); }, here);
}

}  // namespace drom
