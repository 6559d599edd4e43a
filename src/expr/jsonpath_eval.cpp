#include <algorithm>

#include "base/value_wire.hpp"
#include "expr/jsonpath_evaluator.hpp"
#include "expr/node.hpp"

namespace drom::expr {

using Kind = JsonSelector::Kind;

bool JsonPathEvaluator::visit() {
  if (failure_) return false;
  if (++visits_ <= visits_max_) return true;
  // Few evaluations get here, so only they weigh their document.
  constexpr size_t kPassesMax = 4;
  visits_max_ = (kJsonPathVisitsMax + kPassesMax * footprint(root_) / sizeof(Value)) *
                (env_ ? budget_factor(*env_) : 1);
  if (visits_ <= visits_max_) return true;
  failure_ = Error(ErrorKind::data,
                   "the JSONPath looks at more than " + std::to_string(visits_max_) + " values",
                   "avoid .. after .., or raise the factor drom.expressionBudget");
  return false;
}

// The usual path of names that are all there. Null: walk() decides.
const Value* JsonPathEvaluator::member_at(const Value& from, const JsonPath& path) {
  if (path.function != JsonFunction::none || failure_ ||
      visits_ + path.segments.size() > visits_max_)
    return nullptr;
  const Value* at = &from;
  for (const JsonSegment& segment : path.segments) {
    if (!at->is_object() || !segment.definite() || segment.selectors[0].kind != Kind::name)
      return nullptr;
    at = at->as_object()->find(segment.selectors[0].name);
    if (!at) return nullptr;
  }
  visits_ += path.segments.size();
  return at;
}

std::optional<Value> JsonPathEvaluator::value_at(const Value& from, const JsonPath& path) {
  if (const Value* const member = member_at(from, path)) return *member;
  Found found;
  if (!walk(from, path, found)) return std::nullopt;
  if (path.function != JsonFunction::none) return function_of(path, found);
  if (path.definite()) return *found.front();
  List out;
  out.reserve(found.size());
  for (const Value* value : found) out.push_back(*value);
  return Value(std::move(out));
}

bool JsonPathEvaluator::walk(const Value& from, const JsonPath& path, Found& out) {
  constexpr size_t kFirstRoom = 16;
  Found next;
  next.reserve(kFirstRoom);
  out.reserve(kFirstRoom);
  out = {&from};
  bool definite = true;  // while true, an absent value counts as missing
  for (const JsonSegment& segment : path.segments) {
    const bool last = &segment == &path.segments.back() && path.function == JsonFunction::none;
    next.clear();
    for (const Value* node : out) {
      if (segment.descendant) {
        descend(*node, segment, last, next);
      } else if (last && segment.several_names()) {
        if (const Object* object = node->as_object()) merge(*object, segment, false, next);
        if (next.empty() && definite) return false;
      } else if (!step(*node, segment, definite, next)) {
        return false;
      }
    }
    if (failure_) return false;
    definite = definite && segment.definite();
    out.swap(next);
  }
  return !out.empty() || !path.definite();
}

// Every value below, in the order of the document, without recursion.
void JsonPathEvaluator::descend(const Value& node, const JsonSegment& segment, bool last,
                                Found& out) {
  Found open{&node};
  while (!open.empty() && visit()) {
    const Value& current = *open.back();
    open.pop_back();
    const Object* object = current.as_object();
    if (last && segment.several_names()) {
      if (object) merge(*object, segment, true, out);
    } else if (object || segment.selectors[0].kind != Kind::filter) {
      step(current, segment, false, out);
    }
    const size_t start = open.size();
    if (const List* list = current.as_list())
      for (const Value& item : *list) open.push_back(&item);
    if (object)
      for (const Object::Entry& entry : *object) open.push_back(&entry.second);
    std::reverse(open.begin() + static_cast<std::ptrdiff_t>(start), open.end());
  }
}

bool JsonPathEvaluator::step(const Value& node, const JsonSegment& segment, bool definite,
                             Found& out) {
  const auto is_index = [](const JsonSelector& one) { return one.kind == Kind::index; };
  const bool needed = definite && (segment.selectors.size() == 1 ||
                                   std::ranges::all_of(segment.selectors, is_index));
  for (const JsonSelector& selector : segment.selectors) {
    if (select(node, selector, needed, out)) continue;
    missing_ = &selector;
    return false;
  }
  return true;
}

// False if the path is definite and the selected value is missing.
bool JsonPathEvaluator::select(const Value& node, const JsonSelector& selector, bool definite,
                               Found& out) {
  if (!visit()) return true;
  const List* list = node.as_list();
  const Object* object = node.as_object();
  switch (selector.kind) {
    case Kind::name: {
      const Value* const found = object ? object->find(selector.name) : nullptr;
      if (found) out.push_back(found);
      // A filter also meets lists beside the objects that it looks for.
      if (list && definite && !filters_ && !doubt_)
        doubt_ = {Guess::no_object, "a field is read from a list, so it is null",
                  "select elements first, with [0] or [*]"};
      if (list && definite && selector.name == "length" && !doubt_)
        doubt_ = {Guess::no_object, "`length` is read as a field of a list, so it is null",
                  "write length()"};
      return found || !definite;
    }
    case Kind::index: {
      if (!list) return !definite;
      const auto size = static_cast<int64_t>(list->size());
      const int64_t index = selector.index < 0 ? selector.index + size : selector.index;
      if (index >= 0 && index < size)
        out.push_back(&(*list)[static_cast<size_t>(index)]);
      else
        missing_ = &selector;
      return true;
    }
    case Kind::slice:
      if (list) slice(*list, selector, out);
      return list || !definite;
    case Kind::wildcard:
      if (list)
        for (const Value& item : *list) out.push_back(&item);
      if (object)
        for (const Object::Entry& entry : *object) out.push_back(&entry.second);
      return true;
    case Kind::filter: break;
  }
  filters_ = true;
  // A filter tests an object itself, but each item of a list.
  if (object && passes(*selector.filter, node)) out.push_back(&node);
  if (list)
    for (const Value& item : *list)
      if (visit() && passes(*selector.filter, item)) out.push_back(&item);
  return object || list || !definite;
}

// RFC 9535, 2.3.4.2.2.
void JsonPathEvaluator::slice(const List& list, const JsonSelector& selector, Found& out) {
  const auto size = static_cast<int64_t>(list.size());
  const int64_t step = selector.step;
  if (step == 0) return;
  const auto normal = [&](int64_t i) { return i >= 0 ? i : i + size; };
  const int64_t from = normal(selector.from.value_or(step > 0 ? 0 : size - 1));
  const int64_t to = selector.to ? normal(*selector.to) : (step > 0 ? size : -1);
  const auto inside = [&](int64_t i) {
    return step > 0 ? i < std::min(to, size) : i > std::max<int64_t>(to, -1);
  };
  int64_t i = step > 0 ? std::max<int64_t>(from, 0) : std::min(from, size - 1);
  while (inside(i) && visit()) {
    out.push_back(&list[static_cast<size_t>(i)]);
    if (__builtin_add_overflow(i, step, &i)) break;
  }
}

// ['a','b'] at the end of a path makes one object of these members.
void JsonPathEvaluator::merge(const Object& object, const JsonSegment& segment, bool all_needed,
                              Found& out) {
  Object merged;
  for (const JsonSelector& selector : segment.selectors) {
    const Value* const found = visit() ? object.find(selector.name) : nullptr;
    if (found) merged.set(selector.name, *found);
    if (!found && all_needed) return;
  }
  out.push_back(&built_.emplace_back(std::move(merged)));
}

bool JsonSegment::definite() const {
  return !descendant && selectors.size() == 1 &&
         (selectors[0].kind == Kind::name || selectors[0].kind == Kind::index);
}

bool JsonSegment::several_names() const {
  return selectors.size() > 1 && std::ranges::all_of(selectors, [](const JsonSelector& selector) {
           return selector.kind == Kind::name;
         });
}

bool JsonPath::definite() const {
  return std::ranges::all_of(segments, [&](const JsonSegment& segment) {
    const bool merged = &segment == &segments.back() && function == JsonFunction::none &&
                        !segment.descendant && segment.several_names();
    return merged || segment.definite();
  });
}

Result<Value> JsonPath::evaluate(const Value& root, Missing missing, const Frame* frame) const {
  JsonPathEvaluator evaluator(root, frame ? &frame->scope.env : nullptr);
  std::optional<Value> found = evaluator.value_at(root, *this);
  if (evaluator.failure()) return *evaluator.failure();
  if (evaluator.doubt() && frame && (found || missing == Missing::gives_null))
    if (Result<void> told = frame->guessed(*evaluator.doubt()); !told)
      return std::move(told.error());
  if (found) return std::move(*found);
  if (missing == Missing::gives_null) return definite() ? Value() : Value(List());
  const JsonSelector* const absent = evaluator.missing();
  std::string what = "'" + text + "' leads nowhere";
  if (absent && absent->kind == Kind::name) what += ": there is no '" + absent->name + "'";
  if (absent && absent->kind == Kind::index)
    what += ": there is no [" + std::to_string(absent->index) + "]";
  return Error(ErrorKind::data, std::move(what),
               "with suppressExceptions: true an absent value is null");
}

}  // namespace drom::expr
