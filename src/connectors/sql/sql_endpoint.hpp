// The consumer and producer of sql:; made by the endpoint in sql.cpp.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "connectors/sql/sql_text.hpp"
#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "drom/spi/build_context.hpp"
#include "drom/spi/endpoint.hpp"
#include "spi/poll_schedule.hpp"
#include "spi/route_graph.hpp"

namespace drom::sqlc {

class RepeatWatch;

enum class OutputType : uint8_t { select_list, select_one };
enum class FailedRow : uint8_t { skip, stop, automatic };

struct SqlOptions {
  std::string uri;
  Location where;
  SqlText query;
  char separator = ',';
  // Producer.
  bool batch = false;
  bool noop = false;
  OutputType output = OutputType::select_list;
  std::string output_header;
  bool needs_row = false;
  bool jdbc = false;    // the headers are those of Camel's jdbc
  size_t rows_max = 0;  // further rows are dropped; 0: no limit
  // Consumer.
  PollOptions polling;
  bool names_schedule = false;  // the route has chosen the time between polls
  size_t messages_per_poll_max = 0;
  bool use_iterator = true;
  bool route_empty = false;
  std::optional<SqlText> on_consume;
  std::optional<SqlText> on_consume_failed;
  std::optional<SqlText> on_batch_complete;
  int64_t expected_update_count = -1;
  bool break_batch = false;
  FailedRow on_failed_row = FailedRow::skip;
  std::string schema;  // of a poller's query and marks; empty: that of the data source
};

struct SqlServices : Shard {
  sql::Database& database;
  const CallSites* sites = nullptr;
  const RouteGraph* graph = nullptr;
  const RouteGraph::Route* route = nullptr;  // of a consumer or a poller
  std::optional<size_t> polled_at = {};      // of a poller: the next call of that route
};

std::unique_ptr<Endpoint> make_endpoint(BuildContext& context, sql::Database& database,
                                        SqlOptions options);
void register_jdbc(Registry& registry);

std::unique_ptr<Producer> make_producer(const SqlServices& services, const SqlOptions& options);
// Consumers that each run one poll share `repeats`.
std::unique_ptr<Consumer> make_consumer(const SqlServices& services, const SqlOptions& options,
                                        std::shared_ptr<RepeatWatch> repeats = nullptr);
std::unique_ptr<Consumer> make_poller(const SqlServices& services, const SqlOptions& options);
// OnDemand::look() for a result of make_poller().
async<Result<Batch>> poll_for(Consumer& poller, const Exchange& taker);

}  // namespace drom::sqlc
