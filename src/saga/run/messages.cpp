#include "saga/run/messages.hpp"

#include "config/secrets.hpp"
#include "durable/stored_message.hpp"
#include "durable/tables.hpp"
#include "expr/guess.hpp"
#include "spi/saga_service.hpp"

namespace drom::saga {
namespace {

// Properties of stored inputs.
constexpr std::string_view kNoResult =
    "SagaNoResult";  // its body is not the result of the step before
constexpr std::string_view kOwnResult =
    "drom.sagaResult";  // of the entry; a split has its items, a loop with `copy` its first message
constexpr std::string_view kOwnVariables = "drom.sagaVariables";  // that an entry in a fork has set
constexpr std::string_view kShared = "drom.sagaShared";  // names of values that the split has

constexpr std::string_view kRelease = "drom.release";  // that has begun the saga

constexpr size_t kLargeBytes = 1024;

// "0.6" for 0.6.1.
std::string_view minor_release() {
  constexpr std::string_view kVersion = DROM_VERSION;
  return kVersion.substr(0, kVersion.rfind('.'));
}

// An answer without a body, such as a 204, leaves the message for the next step as it was sent.
// Otherwise that step and its compensation would have nothing to send.
void restore_body(Exchange& out, const Exchange& sent) {
  out.message.body = sent.message.body;
  if (sent.message.has_its_own_body()) out.message.described = BodyMark(out.message.body, nullptr);
  for (const std::string_view name : {"Content-Type", "Content-Encoding"}) {
    out.message.headers.erase(name);
    for (const Headers::Entry& entry : sent.message.headers)
      if (iequals(entry.first, name))
        out.message.headers.set(entry.first, entry.second, entry.origin);
  }
}

// Calls visit(prefixed name, value, set) for each header, variable and property of `whole`.
template <class Visit>
void visit_values(const Exchange& whole, Exchange& part, Visit visit) {
  for (const Headers::Entry& entry : whole.message.headers)
    visit("h" + entry.first, entry.second, part.message.headers.find(entry.first),
          [&](Value value) {
            part.message.headers.set(entry.first, std::move(value), entry.origin);
          });
  for (const auto values : {&Exchange::variables, &Exchange::properties})
    for (const Object::Entry& entry : whole.*values)
      visit((values == &Exchange::variables ? "v" : "p") + entry.first, entry.second,
            (part.*values).find(entry.first),
            [&](Value value) { (part.*values).set(entry.first, std::move(value)); });
}

bool has_result(const Entry& entry) {
  return entry.mark == Mark::done || (entry.mark >= Mark::undone && entry.mark <= Mark::failed);
}

Result<Value> as_bytes(const Exchange& exchange) {
  Result<std::string> bytes = durable::store_message(exchange);
  if (!bytes) return bytes.error();
  return durable::blob(std::move(*bytes));
}

}  // namespace

// NOLINTBEGIN(misc-no-recursion): as deep as splits are nested in the route file

// An item does not store the large values that it shares with its split, such as the list.
Result<Value> Messages::pack(size_t step, const Exchange& exchange) {
  const size_t item = record_.item_of(step);
  if (item == kNone) return as_bytes(exchange);
  const Result<Split*> around = split(record_.state.entries[item].parent);
  if (!around) return around.error();
  Exchange out = exchange.copy();
  List shared;
  visit_values((*around)->whole, out,
               [&](const std::string& name, const Value& value, const Value* own, const auto& set) {
                 const bool large =
                     value.is_list() || value.is_object() || value.raw().size() > kLargeBytes;
                 if (!large || !own || *own != value) return;
                 set("");
                 shared.emplace_back(name);
               });
  if (!shared.empty()) out.properties.set(kShared, std::move(shared));
  return as_bytes(out);
}

Result<Exchange> Messages::unpack(size_t step, const Value& bytes) {
  Result<Exchange> out = durable::restore_message(bytes.raw());
  if (!out) return out;
  out->properties.erase(kOwnResult);
  out->properties.erase(kOwnVariables);
  const Value* const names = out->properties.find(kShared);
  const size_t item = names && names->is_list() ? record_.item_of(step) : kNone;
  if (item == kNone) return out;
  const List shared = *names->as_list();
  out->properties.erase(kShared);
  const Result<Split*> around = split(record_.state.entries[item].parent);
  if (!around) return around.error();
  visit_values((*around)->whole, *out,
               [&](const std::string& name, const Value& value, const Value* own, const auto& set) {
                 // An operator can have edited it.
                 if (own && *own == "" && std::ranges::count(shared, Value(name)) > 0) set(value);
               });
  return out;
}

Result<Messages::Split*> Messages::split(size_t step) {
  if (const auto found = cache_.splits.find(step); found != cache_.splits.end())
    return &found->second;
  Result<Exchange> whole = unpack(step, record_.inputs[step]);
  if (!whole) return whole.error();
  Result<Value> items = result_of(step);
  if (!items) return items.error();
  if (!items->is_list() || items->as_list()->size() != record_.state.entries[step].outcome)
    return Error(ErrorKind::data, "the stored items of '" + record_.name(step) + "' are damaged");
  return &cache_.splits.emplace(step, Split{std::move(*whole), std::move(*items)}).first->second;
}

const Object& Messages::results_of(Item item) {
  Level& level = cache_.levels[item];
  std::erase_if(level.splits, [&](size_t step) {
    const Entry& entry = record_.state.entries[step];
    if (entry.mark != Mark::done) return false;
    const std::vector<Rule>& rules = record_.definition->rules;
    for (size_t i = entry.rule + 1; is_inside(rules, i, entry.rule); ++i) {
      if (rules[i].kind > Kind::event) continue;
      const std::string& name = record_.definition->steps[i].name;
      List all(entry.outcome);
      for (size_t index = 0; index < all.size(); ++index)
        if (const Value* const one = results_of({step, index}).find(name)) all[index] = *one;
      level.results.set(name, std::move(all));
    }
    return true;
  });
  return level.results;
}

// NOLINTEND(misc-no-recursion)

Result<Value> Messages::with_result(size_t step, Value result, const Object* variables) {
  Result<Exchange> own = Exchange();
  if (!record_.inputs[step].is_null()) own = durable::restore_message(record_.inputs[step].raw());
  if (!own) return own.error();
  own->properties.set(kOwnResult, std::move(result));
  if (!variables || variables->empty() || !is_in_fork(step)) return as_bytes(*own);
  const bool event = record_.rule(step).kind == Kind::event;
  const Result<Exchange> input =
      unpack(step, record_.inputs[event ? record_.state.entries[step].parent : step]);
  if (!input) return input.error();
  Object set;
  for (const auto& [name, value] : *variables)
    if (const Value* const before = input->variables.find(name); !before || *before != value)
      set.append(name, value);
  if (!set.empty()) own->properties.set(kOwnVariables, std::move(set));
  return as_bytes(*own);
}

// In a straight saga the input of the next step has the result.
Result<Value> Messages::result_of(size_t step) const {
  const Rule& rule = record_.rule(step);
  const bool in_next = record_.definition->straight && step + 1 < record_.inputs.size();
  const Value& bytes = record_.inputs[step + (in_next ? 1 : 0)];
  if (bytes.is_null()) return Value();
  const Result<Exchange> stored = durable::restore_message(bytes.raw());
  if (!stored) return stored.error();
  const Value* out = stored->properties.find(kOwnResult);
  if (in_next) out = stored->properties.find(kNoResult) ? nullptr : &stored->message.body;
  if (in_next && rule.kind == Kind::wait) out = stored->variables.find(record_.text(step).name);
  return out ? *out : Value();
}

Result<Messages::Output> Messages::of_action(size_t step, const Exchange& exchange, bool answered) {
  Output out{.step = step, .result = exchange.message.body};
  if (record_.rule(step).kind == Kind::reminder) return out;
  const Definition& definition = *record_.definition;
  const bool last = definition.straight && step + 1 == definition.steps.size();
  if (!definition.straight || (last && std::ranges::any_of(definition.rules, &Rule::completes))) {
    Result<Value> own = with_result(step, out.result, &exchange.variables);
    if (!own && !last) return own.error();
    if (own) out.own = std::move(*own);
  }
  if (last) return out;
  std::optional<Exchange> with_body;
  if (answered && exchange.message.body.is_null()) {
    const Result<Exchange> sent = unpack(step, record_.inputs[step]);
    if (!sent) return sent.error();
    restore_body(with_body.emplace(exchange.copy()), *sent);
    with_body->properties.set(kNoResult, true);
  }
  Result<Value> next = pack(step, with_body ? *with_body : exchange);
  if (!next) return next.error();
  out.next = std::move(*next);
  return out;
}

Result<Messages::Output> Messages::of_wait(size_t step, Value signals) {
  const bool event = record_.rule(step).kind == Kind::event;
  Result<Exchange> message =
      unpack(step, record_.inputs[event ? record_.state.entries[step].parent : step]);
  if (!message) return message.error();
  message->variables.set(record_.text(step).name, signals);
  const Definition& definition = *record_.definition;
  const bool last = definition.straight && step + 1 == definition.steps.size();
  const Result<Value> next = last ? Value() : pack(step, *message);
  if (!next) return next.error();
  const Result<Value> own =
      definition.straight && !last ? Value() : with_result(step, signals, &message->variables);
  if (!own && !last) return own.error();
  return Output{step, *next, own ? *own : Value(), std::move(signals)};
}

Result<Messages::Output> Messages::of_split(size_t step, Value items) {
  const Result<Value> own = with_result(step, std::move(items));
  if (!own) return own.error();
  return Output{.step = step, .own = *own};
}

Result<Messages::Output> Messages::of_result(size_t step, Value result) {
  Result<Exchange> message = unpack(step, record_.inputs[step]);
  if (!message) return message.error();
  Exchange alone;
  message->message.body = alone.message.body = std::move(result);
  const Result<Value> next = as_bytes(*message);
  if (!next) return next.error();
  return Output{.step = step, .next = *next, .own = *as_bytes(alone)};
}

// An item for a step in the split, and the whole message for the one after it.
Result<Value> Messages::from_split(size_t from, size_t step) {
  const Result<Split*> around = split(from);
  if (!around) return around.error();
  if (step == kNone || record_.state.entries[step].parent != from)
    return pack(from, (*around)->whole);
  const Entry& entry = record_.state.entries[step];
  const List& items = *(*around)->items.as_list();
  Exchange out = (*around)->whole.copy();
  out.message.body = items[entry.part];
  out.message.described = BodyMark();
  out.properties.set("CamelSplitIndex", static_cast<int64_t>(entry.part));
  out.properties.set("CamelSplitSize", std::ssize(items));
  out.properties.set("CamelSplitComplete", entry.part + 1 == items.size());
  return pack(step, out);
}

Result<Value> Messages::from_loop(size_t from, size_t step) {
  if (!record_.rule(from).copies) return record_.inputs[from];
  Result<Value> first = Value();
  if (step != kNone && (step == from || record_.state.entries[step].parent == from))
    first = result_of(from);
  if (!first || !first->is_null()) return first;
  const Result<Exchange> last = unpack(from, record_.inputs[from]);
  return last ? pack(from, *last) : last.error();
}

// A loop gets a message again after each round. A wait in it must not keep an earlier round's signal.
Result<Value> Messages::as_input(size_t step, Value message) {
  const Rule& rule = record_.rule(step);
  const bool keeps_first = rule.copies && !record_.inputs[step].is_null();
  if (!keeps_first && (rule.signals == 0 || record_.view().loop_of(step) == kNone)) return message;
  Result<Exchange> out = durable::restore_message(message.raw());
  if (!out) return out.error();
  if (keeps_first) {
    Result<Value> first = from_loop(step, step);
    if (!first) return first;
    out->properties.set(kOwnResult, std::move(*first));
  } else {
    out->variables.erase(record_.text(step).name);
  }
  return as_bytes(*out);
}

void Messages::forget_round(size_t loop) {
  const std::set<size_t> round = record_.view().round_of(loop);
  for (const size_t step : round) {
    record_.inputs[step] = Value();
    record_.signals.erase(step);
    record_.step_errors.erase(step);
    cache_.splits.erase(step);
    cache_.levels.erase(cache_.levels.lower_bound({step, 0}),
                        cache_.levels.lower_bound({step + 1, 0}));
  }
  Level& level = cache_.levels[item_of(loop)];
  std::erase_if(level.splits, [&round](size_t step) { return round.contains(step); });
  const size_t outer = record_.state.entries[loop].rule;
  for (size_t i = outer + 1; is_inside(record_.definition->rules, i, outer); ++i)
    level.results.erase(record_.definition->steps[i].name);
}

// A join drops what the branches have done to the message, but the signals belong to the saga.
Result<Value> Messages::with_signals(size_t fork, Value input) {
  const Definition& definition = *record_.definition;
  const size_t outer = record_.state.entries[fork].rule;
  Object signals;
  for (size_t i = outer + 1; is_inside(definition.rules, i, outer); ++i) {
    if (definition.rules[i].signals == 0) continue;
    if (const Result<void> read = cache_.read ? Result<void>() : read_all(); !read)
      return read.error();
    const std::string& name = definition.steps[i].name;
    if (const Value* const signal = results_of(item_of(fork)).find(name))
      signals.set(name, *signal);
  }
  if (signals.empty()) return input;
  Result<Exchange> message = unpack(fork, input);
  if (!message) return message.error();
  for (auto& [name, value] : signals) message->variables.set(name, std::move(value));
  Result<Value> out = pack(fork, *message);
  if (out) return out;
  record_.news =
      "only SagaResults has the signals of '" + record_.name(fork) + "': " + out.error().what;
  return input;
}

Result<void> Messages::hand_on(const Output& output) {
  record_.inputs.resize(record_.state.entries.size());
  if (!output.own.is_null()) {
    record_.inputs[output.step] = output.own;
    record_.new_inputs.insert(output.step);
  }
  if (output.step != kNone && cache_.read) note(output.step, output.result);
  for (const auto& [step, from] : std::exchange(record_.state.sources, {})) {
    Result<Value> input = output.next;
    if (from != output.step || (from != kNone && input->is_null())) input = record_.inputs[from];
    if (from != kNone && record_.rule(from).kind == Kind::split) input = from_split(from, step);
    const Kind kind = from == kNone ? Kind::step : record_.rule(from).kind;
    const bool is_item = step != kNone && record_.state.entries[step].parent == from;
    if (input && (kind == Kind::parallel || (kind == Kind::split && !is_item)))
      input = with_signals(from, std::move(*input));
    if (kind == Kind::loop) input = from_loop(from, step);
    if (!input) return input.error();
    if (step == kNone) cache_.last = *input;
    if (step == kNone || record_.rule(step).kind == Kind::event) continue;
    input = as_input(step, std::move(*input));
    if (!input) return input.error();
    record_.inputs[step] = std::move(*input);
    if (record_.state.is_stored(step)) record_.new_inputs.insert(step);
  }
  return {};
}

Messages::Item Messages::item_of(size_t step) const {
  const size_t first = record_.item_of(step);
  if (first == kNone) return {kNone, 0};
  return {record_.state.entries[first].parent, record_.state.entries[first].part};
}

void Messages::note(size_t step, Value result) {
  const Rule& rule = record_.rule(step);
  Level& level = cache_.levels[item_of(step)];
  if (rule.kind == Kind::split) level.splits.push_back(step);
  if (rule.kind == Kind::event)
    level.results.set(record_.text(record_.state.entries[step].parent).name,
                      record_.text(step).name);
  if (rule.kind <= Kind::event && (rule.acts || rule.kind != Kind::step) && !result.is_null())
    level.results.set(record_.text(step).name, std::move(result));
}

Result<void> Messages::read_all() {
  const Result<Exchange> first = durable::restore_message(record_.inputs[0].raw());
  if (!first) return first.error();
  cache_.first_body = first->message.body;
  Object headers;  // no log masks a secret in here
  headers.ignore_case();
  for (const Headers::Entry& entry : first->message.headers)
    if (!is_secret_name(entry.first) && !headers.find(entry.first))
      headers.append(entry.first, entry.second);
  cache_.first_headers = std::move(headers);
  cache_.levels.clear();
  for (size_t step = 0; step < record_.state.entries.size(); ++step) {
    const Entry& entry = record_.state.entries[step];
    const Kind kind = record_.rule(step).kind;
    if (kind == Kind::split && entry.outcome != kNone) note(step, {});
    if (kind > Kind::event || !has_result(entry)) continue;
    Result<Value> result = result_of(step);
    if (!result) return result.error();
    note(step, std::move(*result));
  }
  cache_.read = true;
  return {};
}

bool Messages::is_in_fork(size_t step) const {
  for (size_t at = record_.state.entries[step].parent; at != kNone;
       at = record_.state.entries[at].parent)
    if (const Kind kind = record_.rule(at).kind; kind == Kind::parallel || kind == Kind::split)
      return true;
  return false;
}

// The message after a join has the values from before the fork again, so only a change counts.
Result<Object> Messages::latest_variables(std::span<const Item> items) {
  const bool known = !cache_.variables.empty();
  Object outside;
  for (size_t step = 0; !known && step < record_.inputs.size(); ++step) {
    if (record_.inputs[step].is_null()) continue;
    const Result<Exchange> stored = durable::restore_message(record_.inputs[step].raw());
    if (!stored) return stored.error();
    Object& level = cache_.variables[item_of(step)];
    if (const Value* const set = stored->properties.find(kOwnVariables); set && set->is_object())
      for (const auto& [name, value] : *set->as_object()) level.set(name, value);
    if (is_in_fork(step)) continue;
    for (const auto& [name, value] : stored->variables)
      if (const Value* const before = outside.find(name); !before || *before != value) {
        outside.set(name, value);
        level.set(name, value);
      }
  }
  Object out;
  for (const Item& item : items)
    for (const auto& [name, value] : cache_.variables[item])
      if (!out.find(name)) out.append(name, value);
  return out;
}

// The first attempt reads the stored message too, so a call is the same before and after a crash.
Result<Exchange> Messages::input(size_t step, bool looks_back) {
  Result<Exchange> out = unpack(step, record_.inputs[step]);
  if (!out) return out;
  out->properties.erase(kNoResult);
  out->properties.erase(kRelease);
  if (!record_.options.is_null()) {
    Result<Exchange> options = durable::restore_message(record_.options.raw());
    if (!options) return options;
    for (const auto& [name, value] : options->message.headers)
      out->message.headers.set(name, value);
  }
  if (record_.is_block()) return out;
  for (size_t at = step; record_.state.entries[at].parent != kNone;) {
    const Entry& entry = record_.state.entries[at];
    at = entry.parent;
    if (record_.rule(at).kind != Kind::loop) continue;
    out->properties.set("CamelLoopIndex", static_cast<int64_t>(entry.part));
    if (const size_t rounds = record_.state.entries[at].rounds; rounds != kNone)
      out->properties.set("CamelLoopSize", static_cast<int64_t>(rounds));
    break;
  }
  if (const Result<void> read = cache_.read ? Result<void>() : read_all(); !read)
    return read.error();
  std::vector<Item> items{item_of(step)};
  while (items.back().first != kNone) items.push_back(item_of(items.back().first));
  Object results;
  for (const Item& item : items)
    for (const auto& [name, value] : results_of(item))
      if (!results.find(name)) results.append(name, value);
  Object lent;
  lent.set(kSagaInput, cache_.first_body);
  lent.set(kSagaInputHeaders, cache_.first_headers);
  lent.set(kSagaResults, std::move(results));
  if (looks_back) {
    Result<Object> variables = latest_variables(items);
    if (!variables) return variables.error();
    for (const auto& [name, value] : *variables)
      if (!out->variables.find(name)) out->variables.append(name, value);
    if (!variables->empty()) lent.set("SagaVariables", std::move(*variables));
  }
  lend_saga_properties(*out, std::move(lent));
  if (!has_result(record_.state.entries[step])) return out;
  const Result<Value> own = result_of(step);
  if (!own) return own.error();
  out->properties.set("SagaResult", *own);
  return out;
}

void Messages::mark_release(Exchange& first) { first.properties.set(kRelease, minor_release()); }

bool Messages::is_new_refusal(const Error& error) const {
  if (record_.is_block() || !is_guess_code(error.type)) return false;
  const Result<Exchange> first = durable::restore_message(record_.inputs[0].raw());
  const Value* const release = first ? first->properties.find(kRelease) : nullptr;
  return !release || release->raw() != minor_release();
}

std::optional<Exchange> Messages::last() {
  Result<Exchange> out = durable::restore_message(cache_.last.raw());
  if (!out) return std::nullopt;
  out->properties.erase(kNoResult);
  out->properties.erase(kRelease);
  return std::move(*out);
}

}  // namespace drom::saga
