// What sources, languages and formats implement so that a streaming split needs constant memory.
// Event loop thread.
#pragma once

#include "drom/spi/build_context.hpp"
#include "model/text_cutter.hpp"

namespace drom {

// A second interface of an Expression whose value is the body cut into a list.
class CuttingExpression {
 public:
  virtual ~CuttingExpression() = default;
  // Null if the expression needs the whole body.
  virtual Result<std::unique_ptr<TextCutter>> cutter(const Exchange& exchange,
                                                     const EvalScope& scope) const = 0;
};

// A second interface of a DataFormat that unmarshals to a list of rows.
class CuttingFormat {
 public:
  virtual ~CuttingFormat() = default;
  // Null, on every call, if the rows are to be read at once.
  virtual std::unique_ptr<TextCutter> cutter() const = 0;
};

}  // namespace drom
