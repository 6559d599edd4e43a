// The producer and consumer of an outbox. Created by connectors/outbox/outbox.cpp.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "drom/spi/build_context.hpp"
#include "drom/spi/endpoint.hpp"
#include "machines/crash_verdict.hpp"
#include "outbox/machine/outbox_relay.hpp"
#include "outbox/relay/changed_rows.hpp"
#include "outbox/relay/figures.hpp"
#include "outbox/relay/log_source.hpp"
#include "outbox/table/foreign_table.hpp"
#include "outbox/table/message.hpp"
#include "outbox/table/sql.hpp"

namespace drom::outbox {

enum class Mode : uint8_t {
  claim,  // rows are read by state and marked
  log,    // PostgreSQL: rows are only inserted, and read between two snapshots
  cdc,    // as log, and read through the write-ahead log
};

// Distinguishes log-mode deliveries from those of claimed rows, which are row ids.
inline constexpr uint64_t kFromLog = uint64_t{1} << 63;

// Which schemas or databases have the table. Neither text: it is a single one.
struct TenantOptions {
  std::string pattern;
  std::string query;
  bool databases = false;
  bool own_keys = false, own_sql = false;  // see OwnTenant
  bool lacks_scope =
      false;  // statements cannot follow the tenant, and the route has not accepted that
  explicit operator bool() const { return !pattern.empty() || !query.empty(); }
};

// A log that is no outbox. Only its held rows are in the table.
struct OtherLog {
  std::function<std::unique_ptr<LogSource>(LogOptions)> make_source;
  Result<Exchange> (*restore)(RelayRow row) = nullptr;  // of its own rows and of held ones
  explicit operator bool() const { return restore != nullptr; }
};

struct OutboxOptions {
  std::string uri;
  std::string table;
  Mode mode = Mode::claim;
  bool mode_given = true;  // else a writer asks RelayModes
  bool create_table = true;
  std::optional<ForeignTable> foreign;  // the table is not ours
  // Producer.
  ExpressionPtr key;  // null: Exchange::key
  ExpressionPtr type;
  ExpressionPtr event_id;
  ExpressionPtr delay;
  ExpressionPtr time_to_live;
  ExpressionPtr payload;  // null: the body
  std::vector<std::string> headers;
  bool keeps_envelope = true;
  // Consumer.
  std::string subscriber;    // empty: the events are this relay's alone
  bool distributes = false;  // sent means copied to all subscribers
  bool is_queue = false;     // the table is a subscriber's
  RelayPolicy policy;
  TenantOptions tenants;
  std::string fair_by;  // a header; see bursts.hpp
  ChangedRow changed_row = ChangedRow::compare;
  // Facts about the relay's route, which are known from the start on. Null: the user has decided.
  std::function<bool(const std::string& table)> route_writes;
  std::function<bool()> needs_unique_ids;
  std::optional<bool> json_as_text;  // the payload of a json column; unset: not configured
  SentPolicy sent = SentPolicy::mark;
  milliseconds retention{0};
  milliseconds retry_dead{0};  // 0: never
  int64_t standbys_min = 0;
  size_t in_flight_max = 64;
  size_t window = 512;         // in its place, where a route only sends to a broker at its end
  size_t together_max = 2000;  // in its place, where these sends share a transaction
  CdcOptions cdc;
  bool in_log_order = false;        // see LogRelay; needs an in_flight_max of 1
  OtherLog other_log;               // with Mode::cdc
  bool tableless = false;           // cdc: events are written to the write-ahead log only
  int64_t rotate_bytes = 64 << 20;  // log mode: a table of this size is followed by the next one
};

// The shape to be resolved against the real table.
inline TableShape shape_of(const OutboxOptions& options) {
  TableShape out = options.foreign ? options.foreign->shape : own_shape(options.table);
  out.ordering = options.policy.ordering;
  out.json_as_text = options.json_as_text.value_or(false);
  return out;
}

// The mode in which this engine's routes read each table, for writers without a configured mode.
using RelayModes = std::map<std::pair<const sql::Database*, std::string>, Mode>;

// The options of its CDC relays, for writers of tableless events that name no slot.
using RelaySlots = std::map<RelayModes::key_type, CdcOptions>;

class Distributor;
class Tenants;
// The distributor of each outbox that this engine reads. Null: its reader has no subscriber name.
using Distributors =
    std::map<std::pair<const sql::Database*, std::string>, std::shared_ptr<Distributor>>;

// Dependencies of producer and consumer. All of them outlive the endpoint.
struct OutboxServices : Shard {
  sql::Database& database;
  SampleBoard* board = nullptr;  // null: the relay publishes no metrics
  RelayModes* modes = nullptr;
  Distributors* distributors = nullptr;
  CrashGate* turns = nullptr;
  Tenants* tenants = nullptr;  // set with OutboxOptions::tenants
  RelaySlots* slots = nullptr;
};

// Gives a writer what it has left to the relay of its table. Call it after all routes are built.
void follow_relay(const OutboxServices& services, OutboxOptions& options);

std::unique_ptr<Producer> make_producer(const OutboxServices& services,
                                        const OutboxOptions& options);

class RelayMonitor;
class RelayConsumer : public Consumer {
 public:
  virtual RelayMonitor& monitor() = 0;
};

// Creates the relay for the configured mode.
std::unique_ptr<Consumer> make_consumer(const OutboxServices& services,
                                        const OutboxOptions& options);
std::unique_ptr<RelayConsumer> make_claim_consumer(const OutboxServices& services,
                                                   const OutboxOptions& options);
std::unique_ptr<Consumer> make_log_consumer(const OutboxServices& services,
                                            const OutboxOptions& options);

}  // namespace drom::outbox
