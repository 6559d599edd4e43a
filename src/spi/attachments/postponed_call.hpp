// A call that an attempt has postponed (spi/attachments/postponed.hpp), with what is needed to answer the
// questions of the child. Event loop thread only.
#pragma once

#include "drom/expr/expression.hpp"
#include "rt/sandbox.hpp"

namespace drom {

struct PostponedCall {
  struct Answer {
    std::string subject;
    std::string name;
    Value value;
  };

  const Expression* expression;
  Sandbox* sandbox;
  Exchange exchange;  // as the expression saw it
  EvalScope scope;
  Sandbox::Call call = {};
  bool shares = false;               // it is known to use shared variables
  std::vector<Answer> shared = {};   // the result holds only while these answers do
  std::optional<Error> failed = {};  // of an answer
};

}  // namespace drom
