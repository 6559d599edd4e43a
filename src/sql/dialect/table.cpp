#include "sql/dialect/table.hpp"

namespace drom::sql {

std::string table_ddl(const Syntax& syntax, const Table& table) {
  const StoreSql& types = syntax.stores;
  if (const auto own = types.own_table) return own(table);
  std::string body, after;
  for (const std::string& column : table.columns)
    body += (body.empty() ? "(\n  " : ",\n  ") + column;
  if (!table.primary_key.empty()) body += ",\n  PRIMARY KEY (" + table.primary_key + ")";
  for (const Table::Index& index : table.indexes) {
    const std::string kind = index.unique ? "UNIQUE INDEX " : "INDEX ";
    const std::string name = without_schema(table.name) + "_" + index.suffix;
    if (syntax.partial_indexes) {
      after += "CREATE " + kind + "IF NOT EXISTS " + name + " ON " + table.name + " (" +
               index.columns + ")" + (index.where.empty() ? "" : " WHERE " + index.where) + ";\n";
    } else {
      body += ",\n  " + kind + name + " (" + index.columns + ")";
    }
  }
  body += "\n)" + table.options.value_or(types.busy_table());
  return fill_types(types, types.create_table(table.name, body) + ";\n" + after);
}

std::string fill_types(const StoreSql& types, std::string text) {
  return fill(std::move(text), {{"name", types.text("200") + types.exact()},
                                {"key", types.text("500") + types.exact()},
                                {"binary", types.short_bytes()},
                                {"long", types.long_text()},
                                {"blob", types.bytes()},
                                {"serial", types.serial()}});
}

}  // namespace drom::sql
