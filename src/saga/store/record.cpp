#include "saga/store/record.hpp"

#include "drom/base/json.hpp"
#include "sql/storable_error.hpp"

namespace drom::saga {
namespace {

// The items around an entry, the outermost first, and its round as a reminder.
std::vector<size_t> numbers_of(const Record& record, size_t step, bool with_loops) {
  std::vector<size_t> out;
  const std::vector<Entry>& entries = record.state.entries;
  if (record.rule(step).kind == Kind::reminder) out.push_back(entries[step].part);
  for (size_t at = step; entries[at].parent != kNone; at = entries[at].parent)
    if (const Kind kind = record.rule(entries[at].parent).kind;
        kind == Kind::split || (kind == Kind::loop && with_loops))
      out.insert(out.begin(), entries[at].part);
  return out;
}

// Of a step that has had no trouble, and the best guess for a row of an earlier release.
std::array<int64_t, 3> usual_tries(const Entry& entry, const Rule& rule) {
  using enum Mark;
  const Mark mark = entry.mark;
  if (mark == skipped) return {};
  if (mark == intended) return {entry.attempts, 0, 0};
  const int64_t later = entry.attempts + (mark == undone || mark == completed ? 1 : 0);
  const bool completes = mark == completed || mark == failed;
  return {rule.acts ? 1 : 0, completes ? 0 : later, completes ? later : 0};
}

// No object if they are damaged.
Value notes_in(const Value& column) {
  const Result<Value> parsed = parse_json(column.raw());
  const List* const list = parsed ? parsed->as_list() : nullptr;
  const Value* const inner = list && list->size() == 1 && list->front().is_object()
                                 ? list->front().as_object()->find("name")
                                 : nullptr;
  return inner ? *inner : Value();
}

}  // namespace

Value in_notes(const Value& column, std::string_view name) {
  const Value notes = column.is_null() ? Value() : notes_in(column);
  const Value* const value = notes.is_object() ? notes.as_object()->find(name) : nullptr;
  return value ? *value : Value();
}

const Machine Record::view() const {  // NOLINT(readability-const-return-type)
  static const Policy policy;
  return const_cast<Record*>(this)->machine(policy);  // NOLINT: only const members can be called
}

void Record::mark_saved() {
  ++version;
  stamp = next_stamp;
  state.mark_saved();
  step_errors.clear();
  new_inputs.clear();
  spent.clear();
  answered.clear();
}

size_t Record::item_of(size_t step) const {
  while (state.entries[step].parent != kNone) {
    if (rule(state.entries[step].parent).kind == Kind::split) return step;
    step = state.entries[step].parent;
  }
  return kNone;
}

std::string Record::name(size_t step) const {
  if (state.is_vacant(step)) return {};
  std::string out = text(step).name;
  for (const size_t number : numbers_of(*this, step, false))
    out += "[" + std::to_string(number) + "]";
  return out;
}

std::vector<std::string> Record::answers(size_t step) const {
  const std::string items = name(step).substr(text(step).name.size());
  std::vector<std::string> out;
  for (const std::string& event : {text(step).reply, text(step).refusal})
    if (!event.empty()) out.push_back(event + items);
  return out;
}

std::string Record::key(Due due) const {
  // One block can join several times.
  std::string out = id + "/" + (is_block() ? std::to_string(due.step) : text(due.step).name);
  for (const size_t number : numbers_of(*this, due.step, true)) out += "/" + std::to_string(number);
  return out + "/" + std::string(name_of(due.call));
}

std::vector<size_t> Record::current() const {
  const std::vector<Entry>& entries = state.entries;
  std::vector<size_t> out;
  if (ended(state.status) || entries.empty()) return out;
  for (const size_t i : state.open) {
    const Entry& entry = entries[i];
    const Kind kind = rule(i).kind;
    const bool idle = kind == Kind::reminder && entry.tries[0] == 0 && entry.alarm > now;
    const bool stuck = !entry.alarm && (entry.pending || kind == Kind::step);
    if (parked(state.status) ? stuck : kind != Kind::event && !idle) out.push_back(i);
  }
  std::ranges::sort(out, {}, [&](size_t i) {
    return std::tuple(rule(i).kind == Kind::wait, entries[i].alarm.value_or(milliseconds::max()),
                      i);
  });
  if (parked(state.status) && out.size() > 1) out.resize(1);
  for (size_t i = entries.size(); i-- > 0 && out.empty();)
    if (entries[i].mark == Mark::undo_failed || entries[i].mark == Mark::failed) out.push_back(i);
  if (out.empty()) out.push_back(entries.size() - 1);
  return out;
}

std::string Record::step() const {
  if (state.open.size() == 1) return name(*state.open.begin());
  const std::vector<size_t> steps = current();
  std::set<size_t> rules;
  std::string out;
  for (const size_t i : steps)
    if (rules.insert(state.entries[i].rule).second) out += (out.empty() ? "" : ", ") + text(i).name;
  return rules.size() == 1 ? name(steps.front()) : out;
}

size_t Record::given_up() const {
  return static_cast<size_t>(std::ranges::count_if(state.entries, [](const Entry& entry) {
    return entry.mark == Mark::undo_failed || entry.mark == Mark::failed;
  }));
}

std::vector<std::string> Record::open_signals() const {
  constexpr size_t kMost = 100;
  std::vector<std::string> out;
  if (state.status == Status::compensating && !state.open.empty())
    return answers(*state.open.begin());
  if (!undecided(state.status) && state.status != Status::completion_failed) return out;
  for (const size_t step : state.open)
    if (rule(step).signals > 0 && out.size() < kMost) out.push_back(name(step));
  std::vector<bool> passed(definition->rules.size());
  for (size_t step = 0; step < state.entries.size(); ++step)
    if (const Entry& entry = state.entries[step]; !state.is_vacant(step))
      passed[entry.rule] = entry.mark != Mark::intended;
  for (size_t i = 0; i < passed.size() && out.size() < kMost; ++i) {
    const std::string& event = definition->steps[i].name;
    if (definition->rules[i].signals > 0 && definition->splits_around(i) == 0 &&
        !passed[std::min(i, loop_around(definition->rules, i))] &&
        std::ranges::count(out, event) == 0)
      out.push_back(event);
  }
  return out;
}

std::string Record::title() const {
  return is_block() ? id : id + " (" + address.name + "/" + address.correlation + ")";
}

// The notes stand in the column `targets`, which otherwise only blocks use. Earlier releases read a
// list of steps there, so the notes pose as the name of one.
Value Record::notes(size_t step) const {
  if (is_block()) return {};
  const Entry& entry = state.entries[step];
  Object out;
  const auto put = [&out](const char* name, size_t number) {
    if (number != kNone) out.set(name, static_cast<int64_t>(number));
  };
  if (!definition->straight) {
    put("rule", entry.rule);
    put("in", entry.parent);
    put("part", entry.part == 0 ? kNone : entry.part);
    put("outcome", entry.outcome);
    put("rounds", entry.rounds);
    if (entry.pending) out.set("pending", true);
    if (entry.alarm != milliseconds(0)) out.set("alarm", entry.alarm ? entry.alarm->count() : -1);
  }
  if (entry.tries != usual_tries(entry, rule(step)))
    out.set("tries", List(entry.tries.begin(), entry.tries.end()));
  if (const auto found = signals.find(step); found != signals.end())
    out.set("signals", found->second);
  if (entry.mark == Mark::undo_failed && !reason.empty())
    out.set("reason", sql::storable_error(reason));
  return out.empty() ? Value() : Value(R"([{"name":)" + to_json(out) + "}]");
}

bool Record::read_notes(const Value& column) {
  const size_t step = state.entries.size() - 1;
  Entry& entry = state.entries[step];
  Value notes = Object();
  if (!column.is_null() && !is_block()) notes = notes_in(column);
  if (!notes.is_object()) return false;
  const auto field = [&notes](const char* name) {
    const Value* const value = notes.as_object()->find(name);
    return value ? *value : Value();
  };
  const auto index = [&field](const char* name, int64_t usual) {
    return static_cast<size_t>(field(name).to_int().value_or(usual));
  };
  entry.rule = definition->straight ? step : index("rule", -1);
  entry.parent = index("in", -1);
  entry.part = index("part", 0);
  entry.outcome = index("outcome", -1);
  entry.rounds = index("rounds", -1);
  entry.pending = field("pending").to_bool().value_or(false);
  const milliseconds alarm(field("alarm").to_int().value_or(0));
  entry.alarm = alarm.count() < 0 ? std::nullopt : std::optional(alarm);
  if (entry.rule >= definition->rules.size() || (entry.parent != kNone && entry.parent >= step))
    return false;
  entry.tries = usual_tries(entry, rule(step));
  const Value tries = field("tries");
  for (size_t i = 0; tries.is_list() && i < std::min<size_t>(tries.as_list()->size(), 3); ++i)
    entry.tries.at(i) = (*tries.as_list())[i].to_int().value_or(0);
  if (const Value why = field("reason"); !why.is_null()) reason = why.to_text();
  if (const Value taken = field("signals"); taken.is_list()) signals[step] = *taken.as_list();
  return true;
}

}  // namespace drom::saga
