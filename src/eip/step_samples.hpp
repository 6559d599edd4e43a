// Publishes the metrics of one step under the labels `route` and `step`. Event loop thread.
#pragma once

#include "observe/samples.hpp"

namespace drom {

class StepSamples {
 public:
  using Read = std::function<void(Samples&, const Labels&)>;

  // A step without an id is numbered among the unnamed steps of its kind in its route.
  StepSamples(const StepSpec& spec, BuildContext& context, Read read)
      : board_(SampleBoard::of(context)) {
    const bool named = !spec.text("id").empty();
    board_.add(this,
               {.labels = {{"route", std::string(context.route_id())},
                           {"step", named ? std::string(spec.text("id")) : spec.name}},
                .read = [named, read = std::move(read)](Samples& out, Labels labels, int nth) {
                  if (!named || nth > 1) labels.back().second += std::to_string(nth);
                  read(out, labels);
                }});
  }
  StepSamples(const StepSamples&) = delete;
  StepSamples& operator=(const StepSamples&) = delete;
  ~StepSamples() { board_.remove(this); }

 private:
  SampleBoard& board_;
};

}  // namespace drom
