#include "spi/trace/places.hpp"

#include <algorithm>

#include "config/secrets.hpp"
#include "spi/forwarding.hpp"
#include "spi/route_graph.hpp"
#include "spi/span_names.hpp"

namespace drom {
namespace {

constexpr size_t kLabelMax = 120;

// One line, cut between two characters.
std::string short_label(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (out.size() >= kLabelMax && (byte & 0xc0U) != 0x80) return out + "...";
    if (byte > ' ') {
      out += c;
    } else if (!out.empty() && out.back() != ' ') {
      out += ' ';
    }
  }
  if (out.ends_with(' ')) out.pop_back();
  return out;
}

std::string option_as_written(const OptionText& option) {
  if (option.is_expression) return option.expression.text;
  std::string out = option.is_list ? std::string() : option.text;
  for (const std::string& value : option.values) out += (out.empty() ? "" : ", ") + value;
  return out;
}

// `${header.token} == 'abc'`: mask_secrets() knows only assignments.
std::string without_compared_secrets(std::string text) {
  constexpr std::string_view kWord =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
  for (size_t at = text.find_first_of(kWord); at != std::string::npos;) {
    const size_t end = text.find_first_not_of(kWord, at);
    if (end == std::string::npos) break;
    if (is_secret_name(std::string_view(text).substr(at, end - at)))
      return text.substr(0, text.find_first_not_of("}])'\"", end)) + " ...";
    at = text.find_first_of(kWord, end);
  }
  return text;
}

}  // namespace

// The value of a named thing is left out: that of a header can be a credential.
std::string label_of(const StepSpec& spec, std::string_view scalar) {
  for (const std::string_view name : {"uri", "name"})
    if (const OptionText* const option = spec.find(name))
      return mask_secrets(option_as_written(*option));
  const OptionText* option = spec.find("expression");
  if (!option) option = spec.find(scalar);
  if (!option) option = spec.find("exception");
  const auto expression = std::ranges::find_if(spec.options, &OptionText::is_expression);
  if (!option && expression != spec.options.end()) option = &*expression;
  if (option) return without_compared_secrets(mask_secrets(option_as_written(*option)));
  std::string out;
  for (const StepSpec& clause : spec.clauses) {
    if (clause.has_steps || !clause.steps.empty()) continue;
    out.append(out.empty() ? "" : ", ")
        .append(clause.find("name") ? clause.text("name") : std::string_view(clause.name));
  }
  return out;
}

std::string branch_of(const StepSpec& clause) {
  const std::string label = label_of(clause);
  return label.empty() ? clause.name : clause.name + " " + label;
}

Places::Inside::Inside(BuildContext& context, StepPlace place, const StepSpec* spec)
    : places_(of(context)), probe_(places_.add(std::move(place))) {
  places_.claim_calls();
  places_.frames_.push_back({&probe_, spec});
}

Places::Inside::~Inside() {
  places_.claim_calls();
  places_.frames_.pop_back();
}

Places::Branch::Branch(BuildContext& context, std::string name)
    : places_(of(context)), outer_(places_.frames_.back().branch) {
  if (!name.empty()) places_.frames_.back().branch = std::move(name);
}

Places& Places::of(BuildContext& context) {
  return context.shared<Places>([&] { return std::make_shared<Places>(context); });
}

Places::Places(BuildContext& context)
    : board_(ObserverBoard::of(context)),
      graph_(RouteGraph::of(context)),
      registry_(context.registry()) {}

Probe& Places::add(StepPlace place) {
  const Frame& frame = frames_.back();
  if (frame.probe && place.level != SpanLevel::route) {
    place.parent = &frame.probe->place;
    place.route = place.parent->route;
    place.branch = frame.branch;
    if (place.apart && place.id.empty()) place.id = place.parent->id;
    if (!place.where.file) place.where = place.parent->where;
  }
  Probe& probe = board_.add_place(std::move(place));
  unfinished_.push_back(&probe.place);
  return probe;
}

void Places::claim_calls() {
  Probe* const owner = innermost();
  for (; claimed_ < graph_.next_call(); ++claimed_)
    if (owner && owner->place.level == SpanLevel::step)
      calls_.emplace_back(&owner->place, graph_.calls()[claimed_].source);
}

std::string Places::branch_with(const std::vector<StepSpec>& steps) const {
  if (const StepSpec* const spec = frames_.back().spec)
    for (const StepSpec& clause : spec->clauses)
      if (&clause.steps == &steps) return branch_of(clause);
  return {};
}

Probe& Places::add_send(std::string endpoint, const Location& where) {
  const StepPlace* const step = innermost() ? &innermost()->place : nullptr;
  const bool in_step = step && step->level == SpanLevel::step;
  const ComponentInfo* const component = registry_.component_of(endpoint);
  return add({.level = SpanLevel::send,
              .id = in_step ? step->id : std::string(),
              .name = in_step ? step->name : std::string("send"),
              .label = endpoint,
              .endpoint = std::move(endpoint),
              .where = where,
              .calls_route = component && component->calls_route});
}

Probe& Places::add_send(Endpoint& endpoint, const Location& where) {
  Probe& probe = add_send(endpoint.uri(), where);
  probe.place.describer = interface_of<EndpointSpans>(endpoint);
  calls_.emplace_back(&probe.place, endpoint.source());
  // As written, the URI can be a placeholder, or lack what its parameters add.
  const Frame& frame = frames_.back();
  if (frame.spec && frame.spec->find("uri")) frame.probe->place.label = probe.place.endpoint;
  return probe;
}

Probe* Places::computed_send() {
  if (!innermost() || frames_.back().computed) return frames_.back().computed;
  Probe& probe = add_send(innermost()->place.label, Location());
  probe.place.describer = &probe;
  return frames_.back().computed = &probe;
}

void Places::finish() {
  for (const auto& [place, source] : std::exchange(calls_, {})) {
    if (source.empty()) continue;
    for (const RouteGraph::Route* const route : graph_.consumers(source))
      if (std::ranges::count(place->calls, route->id) == 0) place->calls.push_back(route->id);
  }
  for (StepPlace* const place : std::exchange(unfinished_, {})) {
    place->label = short_label(mask(std::move(place->label)));
    place->branch = short_label(mask(std::move(place->branch)));
    place->endpoint = mask(std::move(place->endpoint));
  }
  board_.offer_places();
}

}  // namespace drom
