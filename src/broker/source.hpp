// A source for any broker that keeps a message until it is acknowledged. It owns the order per key,
// the verdict on failures, pauses in an outage, limits by count and size, messages that crash the
// process, and the metrics. A failed message waits in the process and is renewed there, so the
// broker counts no delivery for it. Event loop thread only.
#pragma once

#include <functional>

#include "broker/subscription.hpp"
#include "drom/config/config.hpp"
#include "drom/spi/endpoint.hpp"
#include "observe/samples.hpp"

namespace drom {
class BuildContext;
}

namespace drom::broker {

// The options that all sources of the kit have.
struct SourceOptions {
  size_t concurrent = 1;
  size_t prefetch = 1;
  int64_t deliveries_max = 5;
  milliseconds retry_delay{1000};
  const char* concurrent_option = "concurrentConsumers";
  const char* prefetch_option = "prefetchCount";
};

// A connector's own names and defaults for them.
struct SourceOptionNames {
  const char* dead_letter = nullptr;  // the connector's own option, for the docs of the others
  const char* concurrent = "concurrentConsumers";
  const char* prefetch = "prefetchCount";
  const char* prefetch_default = "250";
  const char* retry_delay = "requeueDelay";
  const char* retry_delay_default = "1s";
  const char* deliveries_max = "maxDeliveries";
};
void add_source_options(std::vector<OptionSpec>& options, const SourceOptionNames& names);
SourceOptions read_source_options(const Config& config, const SourceOptionNames& names);

// What a source shares with its subscriptions. It outlives them.
struct SourceState {
  std::optional<int64_t> lag;  // messages that are there and not done
  uint64_t dead = 0;           // counted by the kit
  bool was_open = false;
  // Where dead_letter() puts a message, for the log. Empty: nowhere, so a failing message is
  // repeated without end. open() can change it.
  std::string dead_letters;
  // The same for a message that kills the process. Empty: `dead_letters`.
  std::string crashed_letters;
  milliseconds renew_period{5000};  // open() can change it
  // The broker's own limit, which open() can set in place of the option.
  std::optional<int64_t> deliveries_max;
  // How long fetch() can go on after interrupt(). A stop waits for it before release().
  milliseconds interrupt_time{0};
  // In place of the options, for a connector that gives failed messages back. open() can change it.
  std::optional<RetryRules> rules;
  bool restarts_were_clean = false;  // so the broker's count of deliveries shows no crashes
};

struct Features {
  bool stores_crashes = false;  // see Subscription::store_crashes()
  // A message can arrive again while it is held, when its lock has lapsed. The kit then takes the
  // new Delivery in place of the one with the same id, and runs the message once.
  bool repeats_held = false;
  // Settling needs no living connection, so release() is called after an error too.
  bool releases_after_error = false;
  // The broker pushes as many messages as the connector allows in pace(). So a fetch() is always
  // under way, and has no limit.
  bool own_flow = false;
  bool keyed = true;  // false: no message has a key
};

struct SourceParts {
  std::string system;  // names the connector in the log: "redis"
  std::string uri;
  std::string topic;               // the label of drom_source_lag
  std::string count_header;        // receives Delivery::deliveries
  std::string dead_letter_option;  // for hints; empty: the connector warns itself
  SourceOptions options;
  Features features;
  size_t fetch_bytes = kBufferBytesMax / 4;  // the size that the reply to a fetch should stay below
  std::shared_ptr<SourceState> state = std::make_shared<SourceState>();
  // Does no I/O.
  std::function<std::unique_ptr<Subscription>()> subscribe;
  // Optional: called when the route has stopped and its last subscription is closed.
  std::function<void()> stopped;
  std::optional<ConsumerTraits> traits;  // in place of those that follow from `options`
  // Optional, as in Redelivering: the engine counts the crashes that the broker does not.
  std::function<std::string(const Delivery&)> crash_name;
  bool gives_up = false;
  // Optional: further metrics.
  std::function<void(Samples& out, const Labels& labels)> samples;
};

std::unique_ptr<Consumer> make_source(SourceParts parts, BuildContext& context);

}  // namespace drom::broker
