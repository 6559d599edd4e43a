// Finds a status, type or credential in the answer to a caller that was meant for an earlier body or
// call. Any step can still correct it, so only the end of the route can tell. Event loop thread only.
#pragma once

#include "drom/spi/processor.hpp"
#include "expr/guess.hpp"
#include "spi/sent_type.hpp"

namespace drom::http {

class AnswerCheck {
 public:
  AnswerCheck(BuildContext& context, Location where, std::string_view produces);

  // Adds the check as a last step, so that an error is one of the route and of its transaction.
  std::unique_ptr<Pipeline> after(std::unique_ptr<Pipeline> steps) const;
  // For an exchange that has stopped before that step. Logs the error.
  void check_stopped(Receipt& receipt, const EvalEnv& env, Log& log) const;
  // Removes such a header, and warns of it.
  void check(Exchange& exchange, const EvalEnv& env) const;

 private:
  struct Stale {
    Hazard hazard;
    std::string_view header, what, cure;
  };
  Result<void> report(Exchange& exchange, const EvalScope& scope) const;
  Result<void> report_stale(const Stale& stale, Headers& headers, const EvalScope& scope) const;

  SentType type_;
  Location where_;
  std::string route_;
  bool has_own_type_;  // `produces` replaces a received type
};

}  // namespace drom::http
