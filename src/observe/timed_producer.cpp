#include "observe/timed_producer.hpp"

#include <algorithm>

#include "spi/attachments/late_send.hpp"

namespace drom {

async<> TimedProducer::run(Batch& batch, Scope& scope) {
  const bool resumes = !batch.empty() && is_late(batch.front());
  const SteadyTime began =
      resumes ? attached<LateSend>(batch.front())->began : scope.clock.steady();
  co_await inner_->run(batch, scope);
  const auto late = static_cast<size_t>(std::ranges::count_if(batch, is_late));
  took_.add(scope.clock.steady() - began, batch.size() - late);
}

}  // namespace drom
