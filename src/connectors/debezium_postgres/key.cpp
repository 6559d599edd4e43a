#include "connectors/debezium_postgres/key.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "connectors/debezium_postgres/shape.hpp"
#include "spi/load/call_sites.hpp"

namespace drom::capture {
namespace {

constexpr size_t kOrderKeyMax = 500;  // it is indexed

// The stream knows the identity of its time, but not the order of its columns, nor the key under
// REPLICA IDENTITY FULL. There the key is what the change has of the present one.
RowKey choose_key(const sql::WalRelation& relation, const Definition& now, uint32_t xid) {
  const std::vector<const Definition::Column*> columns = now.follow(relation, xid);
  const std::vector<size_t>& identity = relation.identity;
  RowKey out;
  for (const size_t i : now.key) {
    const auto at =
        static_cast<size_t>(std::ranges::find(columns, &now.columns[i]) - columns.begin());
    if (at < columns.size() && (identity.empty() || std::ranges::count(identity, at) > 0))
      out.columns.push_back(at);
  }
  const bool whole = !out.columns.empty() && out.columns.size() == now.key.size();
  const bool narrowed = relation.identity_is_primary_key && out.columns.size() < identity.size();
  if (!relation.identity_is_full && (!whole || narrowed)) out.columns = identity;
  for (const size_t i : out.columns) {
    const uint32_t type = relation.types[i];
    if (columns[i] && columns[i]->type == type)
      out.equality.push_back(columns[i]->equality);
    else
      out.equality.push_back(type == kInt4 || type == kInt8 ? Equality::exact : Equality::unknown);
  }
  return out;
}

// The server's locale decides which letters are equal, so only ASCII counts. Three other letters
// have a case in ASCII: the two Turkish forms of i, and the sign of Kelvin.
std::string without_case(std::string_view text) {
  std::string out;
  for (; !text.empty(); text.remove_prefix(1)) {
    if (static_cast<unsigned char>(text[0]) < 0x80) out += text[0];
    if (text.starts_with("\u0130") || text.starts_with("\u0131")) out += 'i';
    if (text.starts_with("\u212A")) out += 'k';
  }
  return ascii_lower(out);
}

// Unequal values may get one text. That only costs concurrency.
std::string common_text(std::string_view text, Equality equality) {
  if (equality == Equality::unknown) return "*";
  if (equality == Equality::any_case) return without_case(text);
  if (text.find('.') != kNone) text = text.substr(0, text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.remove_suffix(1);
  return std::string(text == "-0" ? "0" : text);
}

bool is_exact(const RowKey& key) {
  return std::ranges::count(key.equality, Equality::exact) == std::ssize(key.equality);
}

}  // namespace

async<Result<ShapePtr>> describe_with_key(sql::Database& database, const Options& options,
                                          sql::WalRelation relation, const Definition& now,
                                          uint32_t xid, std::set<std::string> withheld) {
  RowKey key = choose_key(relation, now, xid);
  // Release 0.3.0 holds a change under its exact key, and later ones must queue behind it.
  if (!is_exact(key)) {
    sql::Command ask{"SELECT DISTINCT key FROM " + options.table +
                         " WHERE type = $1::text AND status IN ('due', 'parked')",
                     {relation.schema + "." + relation.name}};
    const Result<sql::Rows> held = co_await database.run(std::move(ask));
    if (!held) co_return held.error();
    for (const List& row : held->rows) key.held.insert(row[0].to_text());
  }
  co_return co_await describe(database, options, std::move(relation), std::move(key),
                              std::move(withheld));
}

std::string exact_key(const Shape& shape, const List& row) {
  std::string out = shape.name;
  if (row.empty()) return out;
  for (const size_t i : shape.key) {
    out += '/';
    for (const char c : row[i].raw()) {
      if (c == '/' || c == '\\') out += '\\';
      out += c;
    }
  }
  return out.size() <= kOrderKeyMax ? out : shape.name + "/" + call_digest(out);
}

std::string order_key(const Shape& shape, const List& row) {
  const RowKey& key = shape.row_key;
  std::string exact = exact_key(shape, row);
  if (row.empty() || is_exact(key) || key.held.contains(exact)) return exact;
  List common(row.size());
  for (size_t n = 0; n < key.columns.size(); ++n) {
    const size_t i = key.columns[n];
    common[i] = key.equality[n] == Equality::exact
                    ? row[i]
                    : Value(common_text(row[i].raw(), key.equality[n]));
  }
  return exact_key(shape, common);
}

bool orders_alike(const Shape& one, const Shape& other) {
  return one.row_key.equality == other.row_key.equality &&
         std::ranges::equal(one.key, other.key, [&](size_t a, size_t b) {
           return one.columns[a].name == other.columns[b].name &&
                  one.columns[a].declared == other.columns[b].declared;
         });
}

}  // namespace drom::capture
