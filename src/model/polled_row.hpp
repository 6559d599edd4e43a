// Tells `split` that a source has split its result already, so that a row is one part and not one
// for each column. The row is recognised by identity. Event loop thread only.
#pragma once

#include <optional>

#include "model/attachment.hpp"

namespace drom {

struct PolledRow {
  // A row has no id of its own. While it fails, it keeps that of its first exchange, so that its calls
  // and events are known as repeats.
  struct Attempt {
    decltype(Exchange::serial) serial;
    decltype(Exchange::created) created;
  };

  static void mark(Exchange& exchange, Value row, std::optional<Attempt> first = {}) {
    attach_lasting(exchange, typeid(PolledRow), std::make_shared<PolledRow>(std::move(row), first));
  }
  static Attempt first_attempt(const Exchange& exchange) {
    const auto polled = attached<PolledRow>(exchange);
    return polled && polled->first ? *polled->first : Attempt{exchange.serial, exchange.created};
  }
  static bool is(const Value& value, const Exchange& exchange) {
    const auto polled = value.is_object() ? attached<PolledRow>(exchange) : nullptr;
    return polled && polled->row.as_object() == value.as_object();
  }

  Value row;
  std::optional<Attempt> first;
};

}  // namespace drom
