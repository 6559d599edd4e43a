// What sources, languages and formats implement so that a streaming split needs constant memory.
// Event loop thread.
#pragma once

#include <algorithm>
#include <set>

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

inline bool is_streaming_split(const StepSpec& step) {
  return step.name == "split" && step.find("streaming") && step.text("streaming") != "false";
}

// A block around a streaming split must pass the stream on.
inline bool has_streaming_split(const StepSpec& step) {
  return is_streaming_split(step) || std::ranges::any_of(step.steps, has_streaming_split) ||
         std::ranges::any_of(step.clauses, has_streaming_split);
}

// The routes that lead to a streaming split. A route is listed before its consumer is made.
struct StreamingRoutes {
  static StreamingRoutes& of(BuildContext& context) {
    return context.shared<StreamingRoutes>([] { return std::make_shared<StreamingRoutes>(); });
  }
  std::set<std::string, std::less<>> ids;
};

}  // namespace drom
