#include "connectors/debezium_postgres/messages.hpp"

#include <algorithm>

#include "base/base64.hpp"
#include "base/value_wire.hpp"
#include "drom/base/json.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/message.hpp"
#include "spi/call_id.hpp"
#include "spi/load/call_sites.hpp"

namespace drom::capture {
namespace {

using outbox::kColCreatedAt;
using outbox::kColEventId;
using outbox::kColHeaders;
using outbox::kColKey;
using outbox::kColLater;
using outbox::kColPayload;
using outbox::kColType;

// A held row has body and headers as JSON, and once more with their kinds in this member.
constexpr std::string_view kExact = "drom.exact";

int64_t us_of(WallTime time) { return time.time_since_epoch() / microseconds(1); }

class Writer {
 public:
  Writer(const Options& options, Change& change, WallTime now, std::vector<LogRow>& out)
      : options_(options), change_(change), shape_(*change.shape), now_(now), out_(out) {}

  // As in Debezium, a changed key is a delete and an insert.
  void write() {
    List& before = change_.before;
    List& after = change_.after;
    List none;
    if (options_.router) return route();
    if (change_.operation == 'd') return remove(none);
    if (change_.operation != 'u' || before.empty() ||
        std::ranges::all_of(shape_.key, [&](size_t i) { return before[i] == after[i]; }))
      return add(change_.operation, after, before, after);
    const std::string old_key = key_json(before);
    remove(after);
    add('c', after, none, after);
    out_.back().columns[kColHeaders].object().append("__debezium.oldkey", old_key);
  }

 private:
  void remove(const List& moved_to) {
    List none;
    const size_t first = out_.size();
    if (options_.format != Format::unwrapped) add('d', change_.before, change_.before, none);
    if (options_.format == Format::unwrapped || options_.tombstones)
      add(0, change_.before, none, none);
    for (size_t i = first; i < out_.size() && !moved_to.empty(); ++i)
      out_[i].columns[kColHeaders].object().append("__debezium.newkey", key_json(moved_to));
  }

  List& add_row(std::string key, std::string id) {
    LogRow& row = out_.emplace_back();
    row.columns.resize(kColLater + 1);
    row.columns[kColKey] = key;
    row.key = std::move(key);
    row.columns[kColEventId] = std::move(id);
    row.columns[kColType] = shape_.name;
    row.columns[kColCreatedAt] = change_.time;
    return row.columns;
  }

  // A tombstone has no operation. `keyed` is the row that has the key.
  void add(char operation, const List& keyed, const List& before, List& after) {
    const bool plain = options_.format == Format::row;
    const bool has_key = !shape_.key.empty() && !keyed.empty();
    List& columns = add_row(order_key(shape_, keyed),
                            parts_ == 0 ? change_.id : change_.id + "-" + std::to_string(parts_));
    ++parts_;
    Object headers;
    headers.reserve(plain ? 8 : 4);
    headers.append(std::string(kEventId), columns[kColEventId]);
    headers.append("CamelDebeziumIdentifier", shape_.topic);
    if (operation != 0) headers.append("CamelDebeziumOperation", std::string(1, operation));
    if (has_key && !plain) headers.append("outbox.key", key_json(keyed));
    if (has_key && plain) {
      Object key;
      for (const size_t i : shape_.key)
        key.append(shape_.columns[i].name, plain_value(keyed[i], shape_.columns[i].type));
      const Value value(std::move(key));
      headers.append("outbox.key", to_json(value));
      headers.append("CamelDebeziumKey", value);
    }
    if (plain && operation != 0) {
      headers.append("CamelDebeziumSourceMetadata", source());
      headers.append("CamelDebeziumTimestamp", us_of(now_) / 1000);
      if (!before.empty()) headers.append("CamelDebeziumBefore", plain_row(before));
    }
    columns[kColHeaders] = std::move(headers);
    if (options_.format == Format::envelope && operation != 0) {
      columns[kColPayload] = envelope(operation, before, after);
    } else if (plain && !after.empty()) {
      columns[kColPayload] = plain_row(std::move(after));
    } else if (!after.empty()) {
      std::string json;
      append_row(json, after);
      columns[kColPayload] = std::move(json);
    }
  }

  Object plain_row(List row) const {
    Object out;
    out.reserve(row.size());
    for (size_t i = 0; i < row.size(); ++i)
      if (const Shape::Column& column = shape_.columns[i]; column.shown)
        out.append(column.name, plain_value(std::move(row[i]), column.type));
    return out;
  }

  Object source() const {
    Object out;
    out.reserve(9);
    out.append("connector", "postgresql");
    out.append("name", options_.topic_prefix);
    out.append("ts_ms", us_of(change_.time) / 1000);
    out.append("snapshot", change_.operation == 'r' ? "true" : "false");
    out.append("db", shape_.database);
    out.append("schema", shape_.schema);
    out.append("table", shape_.table);
    out.append("txId", int64_t{change_.xid});
    out.append("lsn", static_cast<int64_t>(change_.lsn));
    return out;
  }

  void append_member(std::string& out, const List& row, size_t i) const {
    if (out.back() != '{') out += ',';
    append_connect_json(out += shape_.columns[i].json_name, row[i], shape_.columns[i].type,
                        options_.encoding);
  }

  std::string key_json(const List& row) const {
    std::string out = "{";
    for (const size_t i : shape_.key) append_member(out, row, i);
    return std::move(out) + '}';
  }

  void append_row(std::string& out, const List& row) const {
    if (row.empty()) return static_cast<void>(out += "null");
    out += '{';
    for (size_t i = 0; i < row.size(); ++i)
      if (shape_.columns[i].shown) append_member(out, row, i);
    out += '}';
  }

  static void append_times(std::string& out, WallTime time) {
    const std::string us = std::to_string(us_of(time));
    out.append(R"(,"ts_ms":)").append(us, 0, us.size() - 3).append(R"(,"ts_us":)").append(us);
    out.append(R"(,"ts_ns":)").append(us).append("000}");
  }

  std::string envelope(char operation, const List& before, const List& after) const {
    std::string out;
    out.reserve(480 + shape_.source_json.size() + bytes_in(before) + bytes_in(after) +
                20 * (before.size() + after.size()));
    append_row(out += R"({"before":)", before);
    append_row(out += R"(,"after":)", after);
    out.append(R"(,"source":{"version":"drom","connector":"postgresql",)")
        .append(shape_.source_json);
    out.append(operation == 'r' ? R"(,"snapshot":"true")" : R"(,"snapshot":"false")");
    append_json(out += R"(,"sequence":null,"xmin":null,"txId":)", int64_t{change_.xid});
    append_json(out += R"(,"lsn":)", static_cast<int64_t>(change_.lsn));
    append_times(out, change_.time);
    out.append(R"(,"transaction":null,"op":")").append(1, operation).append("\"");
    append_times(out, now_);
    return out;
  }

  // Debezium's outbox router, as the relay of its table has it.
  void route() {
    const outbox::TableShape& table = options_.router->shape;
    std::optional<Error> error;
    const auto value_of = [&](const outbox::Column& wanted) {
      const auto at = std::ranges::find(shape_.columns, wanted.name, &Shape::Column::name);
      if (at != shape_.columns.end())
        return plain_value(change_.after[static_cast<size_t>(at - shape_.columns.begin())],
                           at->type);
      if (wanted && !wanted.optional)
        error = Error(ErrorKind::data, "table " + shape_.name + " has no column " + wanted.name);
      return Value();
    };
    RelayRow row;
    row.columns.resize(outbox::kColExtras);
    row.columns[kColEventId] = value_of(table.event_id);
    row.columns[kColKey] = value_of(table.key);
    row.columns[kColType] = value_of(table.type);
    row.columns[kColPayload] = value_of(table.payload);
    row.columns[kColCreatedAt] = table.created ? value_of(table.created) : Value(change_.time);
    for (const outbox::Column& extra : table.extras) row.columns.push_back(value_of(extra));
    const std::string id = row.columns[kColEventId].to_text();
    List& columns =
        add_row(outbox::store_key(row.columns[kColKey]).to_text(), id.empty() ? change_.id : id);
    Result<Exchange> event = outbox::restore_foreign(table, options_.router->event, std::move(row));
    if (!event) error = event.error();
    Object headers;
    if (error) {
      columns[kColLater] = error->message();
      columns[kColPayload] = plain_row(change_.after);
    } else {
      columns[kColPayload] = std::move(event->message.body);
      for (const Headers::Entry& header : event->message.headers)
        if (header.first != "outbox.attempts" && header.first != "outbox.eventId")
          headers.append(header.first, header.second);
    }
    columns[kColHeaders] = std::move(headers);
  }

  const Options& options_;
  Change& change_;
  const Shape& shape_;
  WallTime now_;
  std::vector<LogRow>& out_;
  int parts_ = 0;
};

Value shown_body(const Value& body) {
  return body.is_null() || body.is_text() ? body : Value(to_json(body));
}

// What an operator has not changed keeps its kind.
Value merge_edit(const Value& exact, Value shown) {
  const Result<Value> before = parse_json(to_json(exact));
  if (before && *before == shown) return exact;
  if (!exact.is_object() || !shown.is_object()) return shown;
  for (auto& [name, value] : shown.object())
    if (const Value* const old = exact.as_object()->find(name)) value = merge_edit(*old, value);
  return shown;
}

Result<void> restore_held(List& columns) {
  Result<Value> headers = parse_json(columns[kColHeaders].raw());
  const Value* const coded =
      headers && headers->is_object() ? headers->as_object()->find(kExact) : nullptr;
  const std::optional<Value> exact =
      read_wire(coded ? decode_base64(coded->raw()).value_or("") : "");
  if (!exact || !exact->is_list() || exact->as_list()->size() != 2)
    return Error(ErrorKind::data, "the headers of this change are damaged",
                 "discard it, and load its table again");
  headers->object().erase(kExact);
  columns[kColHeaders] = merge_edit(exact->as_list()->back(), std::move(*headers));
  const Value& body = exact->as_list()->front();
  Value& payload = columns[kColPayload];
  if (payload == shown_body(body)) {
    payload = body;
  } else if (body.is_object()) {
    Result<Value> edited = parse_json(payload.raw());
    if (!edited) return Error(ErrorKind::data, "the edited row is no JSON: " + edited.error().what);
    payload = merge_edit(body, std::move(*edited));
  }
  return {};
}

}  // namespace

void add_messages(const Options& options, Change& change, WallTime now, std::vector<LogRow>& out) {
  if (change.shape) Writer(options, change, now, out).write();
}

void prepare_to_hold(List& columns) {
  std::string exact;
  append_exact(exact, List{columns[kColPayload], columns[kColHeaders]});
  columns[kColHeaders].object().append(std::string(kExact), encode_base64(exact));
  columns[kColHeaders] = to_json(columns[kColHeaders]);
  columns[kColPayload] = shown_body(columns[kColPayload]);
  columns.resize(outbox::kColExpiresAt + 1);
}

Result<Exchange> restore_change(RelayRow row) {
  List& columns = row.columns;
  if (!columns[kColHeaders].is_object())
    if (const Result<void> restored = restore_held(columns); !restored) return restored.error();
  Exchange exchange;
  exchange.key = columns[kColKey].to_text();
  exchange.message.body = std::move(columns[kColPayload]);
  Headers& headers = exchange.message.headers;
  const Object& stored = *columns[kColHeaders].as_object();
  headers.reserve(stored.size() + 4);
  for (const auto& [name, value] : stored) headers.append(name, value);
  headers.append("outbox.eventId", std::move(columns[kColEventId]));
  headers.append("outbox.attempts", row.attempts);
  return exchange;
}

}  // namespace drom::capture
