// The list of the dialects. The build fails while one is missing.
#include "outbox/table/dialect/outbox_sql.hpp"

namespace drom::outbox {

#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
const OutboxSql& OutboxSql::of(const Syntax& syntax) {
  switch (syntax.dialect) {
    case sql::Dialect::postgres: return kPostgresOutbox;
    case sql::Dialect::mysql: return kMysqlOutbox;
    case sql::Dialect::sqlserver: return kSqlserverOutbox;
    case sql::Dialect::sqlite: break;
  }
  return kSqliteOutbox;
}
#pragma GCC diagnostic pop

}  // namespace drom::outbox
