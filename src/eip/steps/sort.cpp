// sort: makes a sorted list the body. Equal items keep their order. Plain.
#include <algorithm>
#include <cmath>
#include <list>

#include "base/c_locale.hpp"
#include "base/thrown.hpp"
#include "drom/spi/step_functions.hpp"
#include "eip/named_bean.hpp"
#include "expr/doubts.hpp"

namespace drom {
namespace {

// Items of one family can be compared.
Value::Kind family_of(const Value& item) {
  if (item.is_number()) return Value::Kind::integer;
  return item.is_bytes() ? Value::Kind::text : item.kind();
}

struct Key {
  bool present = false;
  long double number = 0;  // holds every int64 exactly
  std::string text = {};
  size_t position = 0;
  auto operator<=>(const Key&) const = default;
};

Key key_of(const Value& item, size_t position) {
  Key key{.present = !item.is_null(), .position = position};
  if (const int64_t* const whole = item.as_int()) {
    key.number = static_cast<long double>(*whole);
  } else if (const WallTime* const time = item.as_time()) {
    key.number = static_cast<long double>(time->time_since_epoch().count());
  } else if (item.is_number()) {
    key.number = std::strtold(item.to_text().c_str(), nullptr);
    if (std::isnan(key.number)) key.number = HUGE_VALL;
  } else {
    key.text = item.to_text();
  }
  return key;
}

Result<List> sorted(const List& items) {
  const CLocale locale;
  std::vector<Key> keys;
  keys.reserve(items.size());
  const auto first = std::ranges::find_if_not(items, &Value::is_null);
  for (const Value& item : items) {
    if (!item.is_null() && family_of(item) != family_of(*first))
      return Error(ErrorKind::data,
                   "cannot sort item " + std::to_string(keys.size() + 1) + " (" +
                       std::string(to_string(item.kind())) + ") among items of the kind " +
                       std::string(to_string(first->kind())),
                   "convert the items to one type, or name a comparator");
    keys.push_back(key_of(item, keys.size()));
  }
  std::ranges::sort(keys);
  List out;
  out.reserve(items.size());
  for (const Key& key : keys) out.push_back(items[key.position]);
  return out;
}

Result<List> sorted(List items, const Comparator& comparator) {
  try {
    // A list stays intact even if the comparator is no strict order.
    std::list<Value> list(std::make_move_iterator(items.begin()),
                          std::make_move_iterator(items.end()));
    list.sort(std::cref(comparator.less));
    std::ranges::move(list, items.begin());
    return items;
  } catch (...) {
    return caught_error("the comparator threw");
  }
}

// True if all items are numbers in text, and their order as texts is not that of the numbers.
bool has_misordered_numbers(const List& items) {
  bool misordered = false;
  double previous = -HUGE_VAL;
  for (const Value& item : items) {
    const std::optional<double> number = item.is_text() ? item.to_double() : std::nullopt;
    if (!number) return false;
    misordered = misordered || *number < previous;
    previous = *number;
  }
  return misordered;
}

// Camel sorts in place, so a route can go on with the header, property or variable that it sorted.
void replace_list(Exchange& exchange, const List* old, const Value& list) {
  const Headers headers = exchange.message.headers;
  for (const Headers::Entry& entry : headers)
    if (entry.second.as_list() == old)
      exchange.message.headers.set(entry.first, list, entry.origin);
  for (auto& [name, value] : exchange.properties)
    if (value.as_list() == old) value = list;
  for (auto& [name, value] : exchange.variables)
    if (value.as_list() == old) value = list;
}

class Sort final : public Processor {
 public:
  Sort(ExpressionPtr items, const Comparator* comparator)
      : items_(std::move(items)), comparator_(comparator) {}
  void run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      Result<void> done = sort(exchange, scope);
      if (!done) exchange.fail(std::move(done.error()));
    }
  }

 private:
  Result<void> sort(Exchange& exchange, const Scope& scope) const {
    Result<Value> value = items_ ? items_->evaluate(exchange, scope.eval()) : exchange.message.body;
    if (!value) return std::move(value.error());
    const List* const items = value->as_list();
    if (!items)
      return Error(ErrorKind::data,
                   "sort needs a list, but the value is " + std::string(to_string(value->kind())),
                   "cut a text with `tokenize`, or unmarshal it first");
    Result<List> list = comparator_ ? sorted(*items, *comparator_) : sorted(*items);
    if (!list) return std::move(list.error());
    if (!comparator_ && has_misordered_numbers(*list))
      if (Result<void> fine = guessed(scope.eval(), Guess::mixed_kinds,
                                      "numbers in texts are sorted as texts, so 10 comes before 9",
                                      "make them numbers first, as with `jq: map(tonumber)`");
          !fine)
        return fine;
    if (!comparator_ &&
        std::ranges::adjacent_find(*list, expr::misorders_times, &Value::raw) != list->end())
      if (Result<void> fine =
              guessed(scope.eval(), Guess::unclear_time,
                      "times with different offsets or notations are sorted as texts",
                      "read them with parseTime first");
          !fine)
        return fine;
    exchange.message.body = std::move(*list);
    replace_list(exchange, items, exchange.message.body);
    return {};
  }

  ExpressionPtr items_;  // null: the body
  const Comparator* comparator_;
};

ConfigSpec sort_spec() {
  ConfigSpec spec;
  spec.name = "sort";
  spec.title = "Sort";
  spec.doc =
      "Sorts a list and makes it the body: null first, numbers and times by value, texts by code "
      "point, maps and lists by their JSON. Items of different kinds fail the message.";
  spec.options = {{.name = "expression",
                   .type = OptionType::expression,
                   .doc = "The list; by default the body."},
                  {.name = "comparator",
                   .type = OptionType::reference,
                   .doc = "A bean of the C++ type Comparator that defines the order."}};
  spec.inline_expression = "expression";
  spec.example = "- sort:\n    jsonpath: \"$.names\"\n";
  return spec;
}

Step make_sort(const StepSpec&, const Config& config, BuildContext& context) {
  const Comparator* const comparator =
      config.has("comparator") ? named_bean<Comparator>(config, "comparator", "comparator", context)
                               : nullptr;
  return Step(std::make_unique<Sort>(config.expression("expression"), comparator));
}

}  // namespace

void register_sort_step(Registry& registry) {
  registry.add(StepInfo{"sort", sort_spec, make_sort, {.copies = true, .never_waits = true}});
}

}  // namespace drom
