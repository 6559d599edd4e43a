// The changes of tables as the log of a log relay (outbox/machine/log_relay.hpp). The relay keeps the
// order of each key, holds failing changes in a table, and decides on checkpoints. Event loop thread.
#pragma once

#include "connectors/debezium_postgres/options.hpp"
#include "observe/samples.hpp"
#include "outbox/relay/log_source.hpp"

namespace drom::capture {

// All but the table of held rows.
std::string source_ddl(const Options& options);

// `database`, `options` and `board` outlive the source.
std::unique_ptr<outbox::LogSource> make_source(const Shard& shard, sql::Database& database,
                                               const Options& options, SampleBoard& board,
                                               outbox::LogOptions log);

}  // namespace drom::capture
