// Dead letters in a table: a durable queue whose rows begin dead and name their route. An operator
// makes a row due, and a helper route then runs it through that route. Event loop thread only.
#pragma once

#include "durable/sql_queue.hpp"

namespace drom::dead_letters {

// A property of a stored letter that can be retried: the id of its route, and for an id that the
// engine has numbered, the source of that route.
inline constexpr std::string_view kRouteProperty = "drom.letterRoute";
inline constexpr std::string_view kSourceProperty = "drom.letterSource";

std::unique_ptr<Producer> make_letter_writer(const durable::QueueOptions& queue,
                                             BuildContext& context);

// The source and the one step of the helper route.
std::unique_ptr<Consumer> make_letter_reader(const durable::QueueOptions& queue,
                                             BuildContext& context);
std::unique_ptr<Pipeline> make_letter_retry(const durable::QueueOptions& queue,
                                            BuildContext& context);

// The text of the column last_error.
std::string reason_of(const Error& why);

}  // namespace drom::dead_letters
