#include "saga/run/decisions.hpp"

#include "expr/guess.hpp"

namespace drom::saga {
namespace {

constexpr size_t kRoundsPerCommit = 200;

// A list is never guessed: cutting a text, or skipping a misspelt field, would book the wrong things.
Result<void> check_items(const Value& items, const Record& record, size_t step) {
  if (items.is_null())
    return Error(ErrorKind::data, "the list to split has no value",
                 "if it is optional, put the split in a filter");
  if (!items.is_list())
    return Error(ErrorKind::data,
                 "the value to split is " + std::string(to_string(items.kind())) + ", not a list",
                 "unmarshal the message first, or cut a text with tokenize");
  const size_t count = items.as_list()->size();
  size_t entries = record.state.entries.size();
  for (size_t at = record.view().loop_of(step); at != kNone;
       at = record.view().loop_of(record.state.entries[at].parent))
    entries -= record.state.loops.at(at).vacant.size();
  if (count <= kItemsMax && entries + count <= kEntriesMax) return {};
  return Error(ErrorKind::data,
               "the list has " + std::to_string(count) +
                   " items; a split of a saga takes 10,000, and a saga 100,000 steps",
               "start a saga for each part of the list");
}

Result<bool> has_another_round(Node& node, Record& record, Messages& messages, size_t step) {
  const Entry& loop = record.state.entries[step];
  if (loop.rounds != kNone) return loop.outcome < loop.rounds;
  const Result<Exchange> input = messages.input(step);
  if (!input) return input.error();
  const Rule& rule = record.rule(step);
  const EvalScope scope{node.shard.env, record.address.name, record.text(step).name};
  const Expression& expression = node.expressions.at(record.text(step).expressions.at(0));
  const auto too_many = [&rule] {
    return Error(ErrorKind::data,
                 "the loop needs more than " + std::to_string(rule.count) + " rounds",
                 "check its expression, or raise maxIterations");
  };
  if (rule.conditional) {
    Result<bool> holds = expression.matches(*input, scope);
    if (holds && *holds && std::cmp_greater_equal(loop.outcome, rule.count)) return too_many();
    return holds;
  }
  const Result<Value> value = expression.evaluate(*input, scope);
  if (!value) return value.error();
  const std::optional<int64_t> count = value->to_int();
  if (!count)
    return Error(ErrorKind::data,
                 "the count of a loop is " + kind_phrase(*value) + ", not a whole number",
                 "for a condition, add `doWhile: true`");
  if (*count > rule.count) return too_many();
  record.machine(node.options.policy)
      .counted(step, static_cast<size_t>(std::max<int64_t>(*count, 0)));
  return *count > 0;
}

Result<milliseconds> time_of_wait(Node& node, const Record& record, size_t rule,
                                  const Exchange& input, std::optional<milliseconds> timeout) {
  const StepText& text = record.definition->steps[rule];
  const Result<Value> value =
      node.expressions.at(text.expressions.at(0))
          .evaluate(input, {node.shard.env, record.address.name, text.name});
  const Result<expr::ZonePtr> zone = value ? node.expressions.zone(text.zone) : value.error();
  return zone ? time_left(*value, timeout, *zone, node.wall()) : zone.error();
}

// True for a refusal that the saga's own release or routes might not have made.
bool is_refused_since(const Node& node, const Record& record, const Messages& messages,
                      const Error& error) {
  const auto current = node.named.find(record.address.name);
  const bool outdated =
      current == node.named.end() || current->second->hash != record.definition->hash;
  return messages.is_new_refusal(error) || (outdated && is_guess_code(error.type));
}

// An error has changed nothing.
Result<Messages::Output> decide_one(Node& node, Record& record, Messages& messages, size_t step) {
  if (record.rule(step).kind == Kind::loop) {
    const Result<bool> again = has_another_round(node, record, messages, step);
    if (!again) return again.error();
    if (*again) messages.forget_round(step);
    record.machine(node.options.policy).repeat(step, *again);
    return Messages::Output();
  }
  const Result<Exchange> input = messages.input(step);
  if (!input) return input.error();
  const Rule& rule = record.rule(step);
  const StepText& text = record.text(step);
  const EvalScope scope{node.shard.env, record.address.name, text.name};
  Machine machine = record.machine(node.options.policy);
  Result<Messages::Output> out = Messages::Output();
  if (rule.kind == Kind::choice) {
    size_t branch = 0;
    for (; branch < text.expressions.size() && !text.expressions[branch].is_null(); ++branch) {
      const Result<bool> holds =
          node.expressions.at(text.expressions[branch]).matches(*input, scope);
      if (!holds) return holds.error();
      if (*holds) break;
    }
    machine.chose(step, branch < text.expressions.size() ? branch : kNone);
    return out;
  }
  if (rule.kind == Kind::wait) {
    const Result<milliseconds> left =
        time_of_wait(node, record, record.state.entries[step].rule, *input, rule.timeout);
    if (!left) return left.error();
    machine.arm(step, *left);
    return out;
  }
  const Result<Value> value = node.expressions.at(text.expressions.at(0)).evaluate(*input, scope);
  if (!value) return value.error();
  if (rule.kind == Kind::split) {
    if (const Result<void> fits = check_items(*value, record, step); !fits) return fits.error();
    out = messages.of_split(step, *value);
    if (out) machine.split_into(step, value->as_list()->size());
  } else if (rule.kind == Kind::reject) {
    record.step_errors[step] = value->to_text();
    record.news = record.error = std::string(kRejected) + value->to_text();
    machine.rejected(step);
  } else {
    out = messages.of_result(step, *value);
    if (out) machine.succeeded({Call::action, step});
  }
  return out;
}

}  // namespace

Result<void> check_deadlines(Node& node, Record& record, Messages& messages,
                             std::span<const EarlyDeadline> deadlines) {
  for (const EarlyDeadline& one : deadlines) {
    const Result<Exchange> first = messages.input(0);
    if (!first) return first.error();
    const Rule& rule = record.definition->rules[one.rule];
    const Result<milliseconds> left = time_of_wait(node, record, one.rule, *first,
                                                   one.may_be_missing ? kTimeoutMax : rule.timeout);
    if (left || !record.machine(node.options.policy).cancel()) continue;
    record.news = record.error =
        record.definition->steps[one.rule].name + ": " + left.error().message();
  }
  return {};
}

Result<void> decide_pending(Node& node, Record& record, Messages& messages) {
  size_t rounds = 0;
  while (const std::optional<size_t> step = record.view().pending()) {
    if (record.rule(*step).kind == Kind::loop && ++rounds > kRoundsPerCommit) break;
    const Result<Messages::Output> output = decide_one(node, record, messages, *step);
    if (!output) {
      record.step_errors[*step] = output.error().message();
      record.error = record.name(*step) + ": " + output.error().message();
      record.machine(node.options.policy)
          .undecidable(*step, is_refused_since(node, record, messages, output.error()));
      node.shard.log.warn(record.address.name,
                          "saga " + record.title() + " has failed at " + record.error);
    }
    Result<void> handed = messages.hand_on(output ? *output : Messages::Output());
    if (!handed) return handed;
  }
  return {};
}

}  // namespace drom::saga
