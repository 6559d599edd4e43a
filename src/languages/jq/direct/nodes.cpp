// What each node yields, in the order of libjq.
#include <algorithm>

#include "base/utf8.hpp"
#include "expr/doubts.hpp"
#include "languages/jq/direct/evaluation.hpp"
#include "languages/jq/direct/functions.hpp"

namespace drom::jq::direct {
namespace {

// The offset of the character with this number.
size_t offset_of(std::string_view text, int64_t characters) {
  size_t at = 0;
  for (; characters > 0; --characters)
    for (++at; at < text.size() && is_utf8_tail(text[at]);) ++at;
  return at;
}

bool uses_input(const Node& node) {
  const auto uses = [](const Node* part) { return uses_input(*part); };
  switch (node.op) {
    case Op::identity:
    case Op::recurse:
    case Op::walk:
    case Op::path:
    case Op::paths_where:
    case Op::assign:
    case Op::update: return true;
    case Op::pipe:
    case Op::any: return uses_input(node[0]);
    case Op::reduce:
    case Op::foreach: return uses_input(node[0]) || uses_input(node[1]);
    default: return std::ranges::any_of(node.parts, uses);
  }
}

}  // namespace

bool Program::reads_input() const { return uses_input(*tree_->root); }

std::optional<List> Program::outputs(const Value& input, Ask ask, int64_t steps_max,
                                     const Options& options) const {
  Evaluation run(*tree_, input, ask, steps_max, options.may_continue);
  List out;
  run.each(*tree_->root, input, [&](const Value& one) {
    out.push_back(run.exported(one, true));
    return run.running();
  });
  if (run.running()) return out;
  if (options.failed_at) *options.failed_at = run.field_before_failure();
  return std::nullopt;
}

bool Evaluation::each(const Node& node, const Value& input, Sink out) {
  if (!spend(1)) return false;
  if (const Value* const value = at_hand(node, input)) return out(*value);
  if (frames_ == kFramesMax) return refuse();
  ++frames_;
  const bool whole = dispatch(node, input, out);
  --frames_;
  return whole;
}

// The only output of the commonest nodes, if it exists already.
const Value* Evaluation::at_hand(const Node& node, const Value& input) {
  switch (node.op) {
    case Op::identity: return &input;
    case Op::literal: return &node.value;
    case Op::variable: return variables_[node.slot];
    case Op::field: {
      last_field_ = &node;
      const Object* const entries = node[0].op == Op::identity ? input.as_object() : nullptr;
      return entries ? find(*entries, *node.value.as_text()) : nullptr;
    }
    default: return nullptr;
  }
}

bool Evaluation::dispatch(const Node& node, const Value& input, Sink out) {
  switch (node.op) {
    case Op::recurse: return recurse(input, 0, out);
    case Op::field:
      return each(node[0], input,
                  [&](const Value& target) { return index(node, target, node.value, out); });
    case Op::index:
      return each(node[1], input, [&](const Value& key) {
        return each(node[0], input,
                    [&](const Value& target) { return index(node, target, key, out); });
      });
    case Op::slice: return slice(node, input, out);
    case Op::iterate:
      return each(node[0], input, [&](const Value& target) {
        const bool skips = node.optional && !target.is_list() && !target.is_object();
        if (target.is_object()) report(Doubt::element_as_list);
        return skips || each_item(target, out);
      });
    case Op::pipe:
      return each(node[0], input, [&](const Value& left) { return each(node[1], left, out); });
    case Op::comma:
      return std::ranges::all_of(node.parts,
                                 [&](const Node* part) { return each(*part, input, out); });
    case Op::list: {
      List items;
      const bool whole = each(node[0], input, [&](const Value& item) {
        if (items.empty()) items.reserve(4);
        items.push_back(paid(item));
        return true;
      });
      ++wraps_;
      return whole && spend(2) && out(Value(std::move(items)));
    }
    case Op::object: return members(node, input, nullptr, 0, out);
    case Op::call: return call(node, input, out);
    case Op::both:
    case Op::either:
      return each(node[0], input, [&](const Value& left) {
        if (holds(left) == (node.op == Op::either)) return out(is_true(left));
        return each(node[1], input, [&](const Value& right) { return out(holds(right)); });
      });
    case Op::alternative: return alternative(node, input, out);
    case Op::branch:
      return each(node[0], input, [&](const Value& condition) {
        return each(node[holds(condition) ? 1 : 2], input, out);
      });
    case Op::attempt: return attempt(node, input, out);
    case Op::bind:
      return each(node[0], input, [&](const Value& value) {
        variables_[node.slot] = &value;
        return each(node[1], input, out);
      });
    case Op::reduce:
    case Op::foreach: return fold(node, input, out);
    case Op::single: {
      Value value;
      return single(node[0], input, value) && out(value);
    }
    case Op::limit: return limit(node, input, out);
    case Op::any: return any(node, input, out);
    case Op::range: return range(node, input, out);
    case Op::walk: {
      Value value = paid(input);
      size_t checked_at = wraps_;
      return walk(node[0], value, 0, checked_at) && out(value);
    }
    case Op::path: {
      List path;
      return each_path(node[0], input, path, [&](const Value&) {
        for (const Value& key : path) paid(key);
        return spend(2) && out(Value(path));
      });
    }
    case Op::paths_where: {
      List path;
      return paths_where(node[0], input, path, out);
    }
    case Op::assign:
    case Op::update: {
      Value value = paid(input);
      return assign(node, value) && out(value);
    }
    default: return true;
  }
}

// Where the versions of libjq differ in what no output or several mean.
bool Evaluation::single(const Node& node, const Value& input, Value& out) {
  bool found = false;
  const bool whole = each(node, input, [&](const Value& value) {
    if (std::exchange(found, true)) return refuse();
    out = paid(value);
    return true;
  });
  return whole == found ? whole && running() : refuse();
}

bool Evaluation::index(const Node& node, const Value& target, const Value& key, Sink out) {
  if (node.op == Op::field) last_field_ = &node;
  const Value* const found = at(target, key);
  if (!found && !node.optional) fail();
  if (found && found->is_null() && node.op == Op::field && target.is_object() && !node.optional &&
      expr::has_only_other_case(*target.as_object(), key.raw()))
    report(Doubt::other_case);
  return running() && (!found || out(*found));
}

bool Evaluation::slice(const Node& node, const Value& input, Sink out) {
  Value from, to;
  if (!single(node[1], input, from) || !single(node[2], input, to)) return false;
  return each(node[0], input, [&](const Value& target) {
    if (target.is_null()) return out(target);
    const List* const items = target.as_list();
    const std::string_view letters = items ? "" : text(target);
    const auto size = static_cast<int64_t>(items ? items->size() : count_characters(letters));
    const auto bound = [&](const Value& given, int64_t fallback) {
      const std::optional<int64_t> position =
          given.is_null() ? fallback : small_integer(paid(given));
      if (!position) give_up();
      const int64_t number = position.value_or(0);
      return std::clamp<int64_t>(number < 0 ? number + size : number, 0, size);
    };
    const int64_t begin = bound(from, 0), end = std::max(begin, bound(to, size));
    if (!items) {
      const std::string_view rest = letters.substr(offset_of(letters, begin));
      return running() && out(rest.substr(0, offset_of(rest, end - begin)));
    }
    List part;
    for (int64_t i = begin; i < end && running(); ++i) part.push_back(paid((*items)[i]));
    return running() && out(Value(std::move(part)));
  });
}

bool Evaluation::recurse(const Value& input, size_t depth, Sink out) {
  if (!descend(depth) || !out(input)) return false;
  if (!input.is_list() && !input.is_object()) return true;
  if (frames_ == kFramesMax) return refuse();
  ++frames_;
  const bool whole =
      each_item(input, [&](const Value& item) { return recurse(item, depth + 1, out); });
  --frames_;
  return whole;
}

// The members that have a value so far lie on the stack, because each can have further values.
struct Evaluation::Member {
  const Member* before;
  const Value& key;
  const Value& value;
};

bool Evaluation::members(const Node& node, const Value& input, const Member* last, size_t count,
                         Sink out) {
  if (2 * count == node.parts.size()) {
    Object entries;
    entries.reserve(count);
    add_members(node, last, entries);
    ++wraps_;
    return spend(2) && out(Value(std::move(entries)));
  }
  if (frames_ == kFramesMax) return refuse();
  ++frames_;
  const bool whole = each(node[2 * count], input, [&](const Value& key) {
    return each(node[2 * count + 1], input, [&](const Value& value) {
      const Member member{last, key, value};
      return members(node, input, &member, count + 1, out);
    });
  });
  --frames_;
  return whole;
}

void Evaluation::add_members(const Node& node, const Member* last, Object& into) {
  if (!last) return;
  add_members(node, last->before, into);
  const std::string_view key = text(last->key);
  if (node.distinct) return into.append(std::string(key), paid(last->value));
  into.set(key, paid(last->value));
}

bool Evaluation::call(const Node& node, const Value& input, Sink out) {
  const auto apply = [&](const Value& left, const Value& right) {
    const Value result = node.function(*this, left, right);
    if (result.is_list() || result.is_object()) ++wraps_;
    return running() && out(result);
  };
  const Value *const first = at_hand(node[0], input), *const second = at_hand(node[1], input);
  if (first && second) return apply(*first, *second);
  return each(node[1], input, [&](const Value& right) {
    return each(node[0], input, [&](const Value& left) { return apply(left, right); });
  });
}

bool Evaluation::alternative(const Node& node, const Value& input, Sink out) {
  bool found = false;
  const bool whole = each(node[0], input, [&](const Value& left) {
    found |= is_true(left);
    if (is_true(left)) return out(left);
    if (left.is_bool()) report(doubt_of_false_field(node));
    return true;
  });
  if (!whole) return running() ? false : refuse();
  return found || each(node[1], input, out);
}

// In libjq 1.6, a `try` also catches the errors of whatever takes its outputs.
bool Evaluation::attempt(const Node& node, const Value& input, Sink out) {
  const size_t before = attempts_;
  const bool whole = each(node[0], input, [&](const Value& value) {
    ++attempts_;
    return out(value);
  });
  if (whole || state_ != State::failed) return whole;
  if (attempts_ != before) return refuse();
  state_ = State::running;
  return each(node[1], input, out);
}

bool Evaluation::fold(const Node& node, const Value& input, Sink out) {
  Value state;
  if (!single(node[1], input, state)) return false;
  size_t checked_at = wraps_;
  const bool whole = each(node[0], input, [&](const Value& item) {
    variables_[node.slot] = &item;
    return advance(node[2], state, checked_at) &&
           (node.op == Op::reduce || each(node[3], state, out));
  });
  return whole && (node.op == Op::foreach || out(state));
}

// The usual updates change the state in place, or collecting would take quadratic time.
bool Evaluation::advance(const Node& update, Value& state, size_t& checked_at) {
  if (update.op == Op::assign || update.op == Op::update) return assign(update, state);
  const bool appends =
      update.op == Op::call && update.function == plus && update[0].op == Op::identity;
  Value next;
  if (!single(appends ? update[1] : update, state, next)) return false;
  if (!appends) return stays_shallow(state = std::move(next), checked_at);
  if (is_shallow(next, 0)) add_to(*this, state, next);
  return running();
}

bool Evaluation::limit(const Node& node, const Value& input, Sink out) {
  Value count;
  if (!single(node[0], input, count)) return false;
  int64_t wanted = small_integer(count).value_or(0);
  if (wanted <= 0) return refuse();
  const auto take = [&](const Value& value) {
    if (!out(value)) return false;
    --wanted;
    return wanted > 0;
  };
  return each(node[1], input, take) || wanted == 0;
}

// libjq 1.6 takes one more output from the source after the one that decides.
bool Evaluation::any(const Node& node, const Value& input, Sink out) {
  const bool decisive = is_true(node.value);
  bool decided = false;
  const bool whole = each(node[0], input, [&](const Value& item) {
    Value outcome;
    if (decided || !single(node[1], item, outcome)) return false;
    decided = holds(outcome) == decisive;
    return true;
  });
  if (!decided) return whole && out(!decisive);
  return running() ? out(decisive) : refuse();
}

bool Evaluation::range(const Node& node, const Value& input, Sink out) {
  Value from, to;
  if (!single(node[0], input, from) || !single(node[1], input, to)) return false;
  const std::optional<double> end = plain_number(to);
  if (!from.is_int() || !plain_number(from) || !end) return refuse();
  for (int64_t i = *from.as_int(); static_cast<double>(i) < *end; ++i)
    if (!spend(1) || !out(i)) return false;
  return true;
}

bool Evaluation::walk(const Node& body, Value& value, size_t depth, size_t& checked_at) {
  if (!descend(depth)) return false;
  if (value.is_list()) {
    for (Value& item : own_list(value))
      if (!walk(body, item, depth + 1, checked_at)) return false;
  } else if (value.is_object()) {
    Object entries;
    for (const auto& [key, item] : *value.as_object()) {
      Value copy = paid(item);
      if (!spend_bytes(key.size()) || !walk(body, copy, depth + 1, checked_at)) return false;
      entries.append(key, std::move(copy));
    }
    value = std::move(entries);
  }
  Value result;
  if (!single(body, value, result)) return false;
  value = std::move(result);
  return stays_shallow(value, checked_at);
}

}  // namespace drom::jq::direct
