// The messages of one saga: what each step gets and leaves. Each entry stores its input. The first
// message and the results are stored once, and only added to an input when it is read, so that a
// saga's rows grow no faster than its steps. Pure; one thread.
#pragma once

#include "drom/model/exchange.hpp"
#include "saga/store/record.hpp"

namespace drom::saga {

class Messages {
  using Item = std::pair<size_t, size_t>;  // a split and an index; kNone: outside of splits
  struct Split {
    Exchange whole;
    Value items;
  };
  struct Level {
    Object results;
    std::vector<size_t> splits;  // whose results are not among these yet
  };

 public:
  explicit Messages(Record& record) : record_(record) {}

  // What an entry leaves, ready to be stored.
  struct Output {
    size_t step = kNone;
    Value next = {};  // the input of the entries that follow; null: the entry's own
    Value own = {};   // replaces its input, unless null
    Value result = {};
  };
  // These fail with `data` if the message cannot be stored, and change nothing.
  // `answered`: the action has called another system.
  Result<Output> of_action(size_t step, const Exchange& exchange, bool answered);
  Result<Output> of_wait(size_t step, Value signals);
  Result<Output> of_split(size_t step, Value items);
  Result<Output> of_result(size_t step, Value result);
  // Call it before the next round of a loop begins.
  void forget_round(size_t loop);
  // Call it after each change by the machine: it gives the new entries their inputs.
  Result<void> hand_on(const Output& output);

  // The message for a call or an expression, with the options and the properties of the saga.
  // `looks_back`: it is for a compensation or completion.
  Result<Exchange> input(size_t step, bool looks_back = false);
  // For a saga with branches that hand_on() has seen end: the message after its last step.
  std::optional<Exchange> last();

  static void mark_release(Exchange& first);
  // True if `error` refuses something that the release which began the saga may have allowed. Such an
  // error parks the saga, so that an upgrade compensates none.
  bool is_new_refusal(const Error& error) const;

  // What has been read from the inputs. It goes with the record, and so must be replaced with it.
  struct Cache {
    bool read = false;
    Value first_body, first_headers, last;
    std::map<size_t, Split> splits;
    std::map<Item, Level> levels;
    std::map<Item, Object> variables;  // the latest; read when the outcome is decided
  };
  Cache replace_cache(Cache other) { return std::exchange(cache_, std::move(other)); }

 private:
  Result<Exchange> unpack(size_t step, const Value& bytes);
  Result<Value> pack(size_t step, const Exchange& exchange);
  Result<Value> with_result(size_t step, Value result, const Object* variables = nullptr);
  Result<Split*> split(size_t step);
  Result<Value> from_split(size_t from, size_t step);
  Result<Value> from_loop(size_t from, size_t step);
  Result<Value> as_input(size_t step, Value message);
  Result<Value> with_signals(size_t fork, Value input);
  Result<Value> result_of(size_t step) const;
  Item item_of(size_t step) const;
  bool is_in_fork(size_t step) const;
  void note(size_t step, Value result);
  Result<void> read_all();
  Result<Object> latest_variables(std::span<const Item> items);
  const Object& results_of(Item item);

  Record& record_;
  Cache cache_;
};

}  // namespace drom::saga
