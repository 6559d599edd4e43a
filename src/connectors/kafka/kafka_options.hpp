// The options of kafka: endpoints and the drom.kafka bean, declared once and read into librdkafka
// settings and connector options. Load time.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "drom/config/config.hpp"
#include "machines/partition_window.hpp"
#include "spi/checkup.hpp"

namespace drom::kafka {

// The first librdkafka version with a configurable backoff for a full fetch queue (2.2).
inline constexpr int kQueueBackoffSince = 0x02020000;

// The first version whose SCRAM login Kafka 4 accepts; older ones repeat their nonce.
inline constexpr int kScramSince = 0x02060100;
// The debug log that older versions enable with SCRAM, to detect Kafka 4 brokers.
inline constexpr const char* kFeatureLog = "feature";

// librdkafka's names and values, in the order in which they are set.
using Settings = std::vector<std::pair<std::string, std::string>>;

// Among the settings, but not for librdkafka: it keeps endpoints with different sources of
// credentials from sharing a client.
inline constexpr const char* kLoginId = "sasl.drom.login";

struct SeekTo {
  enum class Kind : uint8_t { committed, beginning, end, offset, timestamp };
  Kind kind = Kind::committed;
  int64_t value = 0;  // an offset, or milliseconds since 1970
};

class Serde;
struct Renewals;

struct Warning {
  Location where;
  std::string what;
  std::string hint;
};

// -1 stands for the broker's default.
struct TopicCreation {
  int partitions = -1;
  int replicas = -1;
  Settings settings;
};

struct Options {
  std::string uri;  // for texts and metrics
  std::vector<std::string> topics;
  bool pattern = false;
  Settings consumer_settings;
  Settings producer_settings;
  Settings serde_settings;
  std::shared_ptr<const Renewals> renewals;  // null before read_renewals()
  std::shared_ptr<Serde> serde;              // null: keys and values are plain
  bool keeps_envelope = true;

  // Consumer.
  std::string group;
  bool commits = true;
  // Even without commits, the group's initial position is committed, so that records produced while
  // the consumer is stopped are not skipped.
  bool keeps_start = true;
  bool resets_to_start = false;  // a partition without a valid offset is read from its beginning
  milliseconds commit_interval{100};
  size_t poll_max = 500;
  bool batching = false;  // each poll yields one exchange
  milliseconds batch_wait{0};
  milliseconds poll_timeout{1000};
  WindowPolicy policy;
  SeekTo seek;
  std::vector<int32_t> assigned;  // empty: the group decides
  size_t consumers = 1;
  size_t window = 1000;
  bool sizes_given = false;  // the user set the window or the poll size
  size_t window_bytes = 64'000'000;
  milliseconds max_poll_interval{300'000};

  // Producer.
  ExpressionPtr key;
  ExpressionPtr partition;
  ExpressionPtr topic;
  ExpressionPtr timestamp;
  std::optional<TopicCreation> creation;
  std::optional<int32_t> fixed_partition;
  bool record_metadata = false;
  bool empty_for_null = false;
  bool defers = true;  // a send inside `transacted` waits for the commit
  std::string transaction_prefix;
  milliseconds transaction_timeout{60'000};
  std::vector<Warning> target_warnings;
};

// A bean: its options, for endpoints to override one by one.
struct ConnectionFactory {
  Config config;
};

// Prefix for passing individual librdkafka settings as endpoint parameters.
inline constexpr std::string_view kEachSetting = "additionalProperties.";

ConfigSpec endpoint_spec();
ConfigSpec bean_spec();
// How an endpoint is used. Camel routes put consumer and producer options on one endpoint, so the
// options of the other role are not checked.
enum class Role : uint8_t { none, source, target, both };
// `factory` may be null. `instance` names this process, for generated transactional ids.
Result<Options> read_options(const Config& config, const ConnectionFactory* factory,
                             Role role = Role::both, std::string_view instance = "drom");
// Warns about options that do not have the effect they suggest.
void warn_source(const Config& config, Diagnostics& problems);
void warn_target(const Config& config, const Options& options, Diagnostics& problems);
// Applies the broker's naming rule, because librdkafka cannot handle arbitrary names.
Result<void> check_topic(const std::string& name);
// Validates the options for use as a source.
Result<void> check_consumer(const Options& options);
Result<void> check_producer(const Options& options);
DoctorCheck kafka_check(const Shard& shard, const Options& options, EndpointUse use);

}  // namespace drom::kafka
