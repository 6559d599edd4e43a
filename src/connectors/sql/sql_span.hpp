// What a span says about a statement: its operation, its table, and its text without literals. Pure.
#pragma once

#include "connectors/sql/sql_text.hpp"
#include "spi/trace/observer.hpp"

namespace drom::sqlc {

SpanFacts statement_facts(const SqlText& text, const std::string& data_source);

}  // namespace drom::sqlc
