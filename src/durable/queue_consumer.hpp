// The source of a route that reads the messages of a queue in drom_timer. Event loop thread only.
#pragma once

#include "durable/sql_queue.hpp"

namespace drom::durable {

struct QueueSource {
  QueueOptions queue;  // with at least one consumer
  Recovery recovery;
  size_t poll_max = 1;
  // Prepares each restored message.
  std::function<void(Exchange&, const Delivery&)> mark;
  // What becomes of a message that is done or has failed. Null: `recovery` and the state of the
  // target decide.
  std::function<Settlement(const Delivery&, const Exchange&)> judge = nullptr;
};

std::unique_ptr<Consumer> make_queue_consumer(QueueSource source, BuildContext& context);

}  // namespace drom::durable
