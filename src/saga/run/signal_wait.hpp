// The wait that a signal's event names, such as "paid" or "paid[2]". Pure; one thread.
#pragma once

#include "saga/store/record.hpp"

namespace drom::sql {
struct Syntax;
}

namespace drom::saga {

class SignalWait {
 public:
  // Without a definition, the event is taken on trust. `saga` outlives this object.
  SignalWait(const Definition* saga, std::string event);

  bool is_missing() const { return saga_ && rule_ == kNone && answered_ == kNone; }
  bool is_answer() const { return answered_ != kNone; }  // to a compensation
  bool is_refusal() const {
    return is_answer() && saga_->steps[answered_].reply != rule_name(event_);
  }
  int64_t count() const;  // how many signals it can use at once
  bool is_straight() const { return !saga_ || saga_->straight; }
  bool comes_again() const { return rule_ != kNone && saga_->waits_again(rule_); }
  bool is_in_loop() const { return rule_ != kNone && loop_around(saga_->rules, rule_) != kNone; }
  // The step whose row says whether the signal is late.
  std::string step() const {
    if (is_answer()) return name(answered_);
    return is_in_loop() ? name(loop_around(saga_->rules, rule_)) : event_;
  }
  // The splits around step(), each with the item of the event.
  std::vector<std::pair<std::string, int64_t>> items() const;
  // The other events of the same wait, as a list for SQL.
  std::string rivals(const sql::Syntax& syntax, List& params) const;
  // For a wait in a loop: where the saga is, compared with this wait in that round. An answer is
  // in time while its compensation is under way.
  std::strong_ordering progress(const Record& saga, size_t round) const;

 private:
  size_t items_end(size_t rule) const;
  std::string name(size_t rule) const;

  const Definition* saga_;
  std::string event_;
  size_t rule_ = kNone, answered_ = kNone;
};

}  // namespace drom::saga
