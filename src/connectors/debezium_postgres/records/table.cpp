#include "connectors/debezium_postgres/records/table.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "drom/base/json.hpp"

namespace drom::capture {
namespace {

using From = Part::From;

constexpr size_t kPlansMax = 1024;

Part number_part(From from, int64_t unit_ns = 1) {
  return {.type = "int64", .optional = true, .from = from, .unit_ns = unit_ns};
}

// An array of an enum.
bool has_required_items(const Part& part) {
  return part.type == "array" && !part.fields.front().optional;
}

}  // namespace

Result<RecordPlan> make_plan(const Options& options, Draft draft) {
  const RecordSettings& settings = *options.records;
  const std::vector<Part> headers = draft.headers;
  for (const Transform& transform : settings.transforms)
    if (const Result<void> done = transform(draft); !done) return done.error();
  RecordPlan out;
  out.dropped = draft.dropped;
  if (out.dropped) return out;
  out.topic = draft.topic;
  std::optional<Error> error;
  const auto form_of = [&](const Part& part, const Converter& converter) {
    Result<Form> form = Form::make(part, converter, options.encoding, draft.topic);
    if (!form) error = form.error();
    return form ? std::move(*form) : Form();
  };
  out.key = form_of(draft.key, settings.key);
  out.value = form_of(draft.value, settings.value);
  Converter plain;
  plain.replaces_null = plain.decimals_as_numbers = settings.has_schemas();
  for (Part& header : draft.headers) {
    if (header.type == "bytes") header.type = "string";  // in Base64
    if (!header.type.empty()) out.headers.emplace_back(header.field, form_of(header, plain));
  }
  for (const Part& header : headers)
    if (std::ranges::count(draft.headers, header.field, &Part::field) == 0)
      out.dropped_headers.push_back(header.field);
  if (error) return *error;
  return out;
}

TableRecords::TableRecords(const Options& options, const Shape& shape,
                           const std::vector<ColumnFacts>& facts)
    : options_(options), settings_(*options.records), shape_(shape) {
  choose_message_key();
  for (size_t i = 0; i < facts.size(); ++i) add_column(i, facts[i]);
}

void TableRecords::choose_message_key() {
  const sql::WalRelation& relation = shape_.relation;
  for (const NameFilter::Pattern& pattern : settings_.key_columns)
    for (size_t i = 0; i < shape_.columns.size(); ++i) {
      const std::string name = shape_.name + "." + shape_.columns[i].name;
      if (!pattern.matches(name) || std::ranges::count(key_, i) > 0) continue;
      key_.push_back(i);
      if (!relation.identity_is_full && !relation.identity.empty() &&
          std::ranges::count(relation.identity, i) == 0 && !options_.skips('d'))
        warnings_.push_back("the key of a delete has no value for " + name +
                            " of messageKeyColumns; give its table REPLICA IDENTITY FULL");
    }
  if (key_.empty()) key_ = shape_.key;
}

void TableRecords::add_column(size_t i, const ColumnFacts& facts) {
  const Shape::Column& column = shape_.columns[i];
  Part part = column_part(column.type, facts, options_.encoding);
  bool shown = column.shown;
  if (part.type.empty()) {
    const std::string subject =
        "column " + shape_.name + "." + column.name + " of the type " + facts.type_name;
    const bool structured =
        is_among(facts.type_name, {"geometry", "geography", "box", "lseg", "path", "polygon",
                                   "circle", "line", "vector", "halfvec", "sparsevec"});
    const bool binary = settings_.includes_unknown && !structured;
    part = column_part({binary ? kBytea : kText, -1, column.type.array, !binary}, facts,
                       options_.encoding);
    if (shown && !binary && settings_.has_schemas()) {
      shown = structured;
      warnings_.push_back(
          subject +
          (shown ? " is sent as PostgreSQL's text, where Debezium has a structure"
                 : " is left out, as by Debezium; to send it, set includeUnknownDatatypes"));
    }
  }
  part.field = adjusted(column.name, settings_.field_names, "");
  part.column = i;
  if (shown) shown_.push_back(i);
  if ((!part.optional || has_required_items(part)) && column.shown) required_.push_back(i);
  if (std::ranges::count(settings_.routed_by, part.field) > 0) routing_.push_back(i);
  plain_.push_back(part);
  add_mask(i, masked_.emplace_back(std::move(part)));
}

void TableRecords::add_mask(size_t i, Part& part) {
  const Type& type = shape_.columns[i].type;
  const std::string name = shape_.name + "." + shape_.columns[i].name;
  const auto mask = std::ranges::find_if(
      settings_.masks, [&](const ColumnMask& one) { return one.columns.passes(name); });
  if (mask == settings_.masks.end()) return;
  const bool cuts = mask->kind == ColumnMask::Kind::truncate;
  if (!mask->fits(type) && (type.array || !type.textual))
    warnings_.push_back("column " + name + " is no text, so it is " +
                        (cuts ? "not truncated" : "sent as null in place of its mask") +
                        "; columnExcludeList leaves it out");
  if (cuts && !mask->fits(type)) return;
  if (std::ranges::count(key_, i) + std::ranges::count(shape_.key, i) > 0 && !options_.router)
    warnings_.push_back("column " + name + " is a part of a key, where it is not masked");
  masks_.emplace_back(i, &*mask);
  part.parameters.append(cuts ? "truncateLength" : "masked",
                         cuts ? std::to_string(mask->length) : "true");
  part.if_null = mask->apply(part.if_null, type);
  if (mask->fits(type)) return;
  part.optional = true;
  part.fallback = Value();
  std::erase(required_, i);
}

List TableRecords::masked(List row) const {
  if (row.empty()) return row;
  for (const auto& [i, mask] : masks_) row[i] = mask->apply(row[i], shape_.columns[i].type);
  return row;
}

// The catalog is of now, so a change can be older than its column's NOT NULL. Such a record has an
// optional field instead of a value that is made up. NaN is no precise decimal either.
bool TableRecords::lacks_value(size_t i, const Content& content) const {
  const Part& part = plain_[i];
  if (!part.optional && !content.after.empty() && content.after[i].is_null()) return true;
  const bool precise =
      part.column_type.oid == kNumeric && options_.encoding.decimals == Encoding::Decimals::precise;
  const auto has_null = [&](const List& row) {
    if (row.empty()) return false;
    if (precise) return is_among(row[i].raw(), {"NaN", "Infinity", "-Infinity"});
    return has_required_items(part) && row[i].raw().find("NULL") != kNone;
  };
  return has_null(content.before) || has_null(content.after);
}

// All of the rows that a plan depends on.
void TableRecords::add_traits(std::string& kind, const Content& content) const {
  const List &before = content.before, &after = content.after;
  for (const size_t i : required_)
    if (lacks_value(i, content)) kind += " " + std::to_string(i);
  if (before.empty() && after.empty()) return;
  for (const size_t i : routing_) append_json(kind, (after.empty() ? before : after)[i]);
  if (settings_.compares_rows && before.size() == after.size())
    for (const size_t i : shown_) kind += before[i] == after[i] ? '=' : '!';
}

Result<RecordPlan*> TableRecords::remember(const std::string& kind, Draft draft) {
  Result<RecordPlan> plan = make_plan(options_, std::move(draft));
  if (!plan) return plan.error();
  if (plans_.size() >= kPlansMax) plans_.clear();
  return &(plans_[kind] = std::move(*plan));
}

Result<RecordPlan*> TableRecords::plan_change(char operation, const Content& content) {
  std::string kind{operation, content.before.empty() ? '-' : 'b',
                   content.other_key.empty() ? '-' : 'k'};
  add_traits(kind, content);
  if (const auto known = plans_.find(kind); known != plans_.end()) return &known->second;
  Draft draft{content, shape_.topic};
  if (!key_.empty() && !content.key.empty()) draft.key = key_part(From::key, content);
  if (!content.other_key.empty())
    draft.headers.emplace_back(key_part(From::other_key, content)).field =
        other_key_header(operation);
  if (operation == 0) draft.deleted = envelope('d', content);
  if (options_.format == Format::envelope && operation != 0) {
    draft.value = envelope(operation, content);
  } else if (!content.after.empty()) {
    draft.value = row_part(From::after, content);
    draft.value.optional = false;
  }
  return remember(kind, std::move(draft));
}

Result<RecordPlan*> TableRecords::plan_event(const std::string& topic, bool has_body,
                                             const Content& content) {
  const auto& [table, event] = *options_.router;
  const bool tombstone = !has_body && event.tombstone_on_empty;
  std::string kind =
      (tombstone ? "-" : "+") + to_json(topic) + (content.other_key.empty() ? '-' : 'k');
  add_traits(kind, content);
  for (const std::optional<size_t>& extra : {event.topic, event.schema_version})
    if (extra) append_json(kind, content.after[named_column(table.extras[*extra], content).column]);
  // An expanded payload has a schema of its own.
  if (const auto known = plans_.find(kind); known != plans_.end() && !event.expand_json)
    return &known->second;
  Draft draft{content, topic, named_column(table.key, content),
              tombstone ? Part() : event_value(content)};
  if (!content.other_key.empty())
    draft.headers.emplace_back(key_part(From::other_key, content)).field = other_key_header('c');
  draft.headers.emplace_back().field = "id";
  for (const outbox::PlacedField& one : event.placed)
    if (one.placement == outbox::PlacedField::Placement::header)
      draft.headers
          .emplace_back(settings_.has_schemas() ? named_column(table.extras[one.extra], content)
                                                : Part())
          .field = one.alias;
  return remember(event.expand_json ? "" : kind, std::move(draft));
}

Part TableRecords::column(size_t i, From from, const Content& content) const {
  Part out = (from == From::before || from == From::after ? masked_ : plain_)[i];
  out.from = from;
  if (std::ranges::binary_search(required_, i) && lacks_value(i, content)) {
    out.optional = true;
    out.if_null = Value();
    if (has_required_items(out)) out.fields.front().optional = true;
  }
  return out;
}

// It has no type if there is no such column.
Part TableRecords::named_column(const outbox::Column& wanted, const Content& content) const {
  const auto at = std::ranges::find(shape_.columns, wanted.name, &Shape::Column::name);
  if (at == shape_.columns.end()) return {};
  return column(static_cast<size_t>(at - shape_.columns.begin()), From::after, content);
}

Part TableRecords::key_part(From from, const Content& content) const {
  Part out = struct_part(adjusted(shape_.topic + ".Key", settings_.schema_names));
  for (const size_t i : key_) out.fields.push_back(column(i, from, content));
  return out;
}

Part TableRecords::row_part(From from, const Content& content) const {
  Part out = nullable(struct_part(adjusted(shape_.topic + ".Value", settings_.schema_names)));
  for (const size_t i : shown_) out.fields.push_back(column(i, from, content));
  if ((from == From::before ? content.before : content.after).empty()) out.set_null();
  return out;
}

Part TableRecords::source_part(char operation) const {
  Part out = struct_part("io.debezium.connector.postgresql.Source");
  out.version = 1;
  out.add("version", text_part("drom"));
  out.add("connector", text_part("postgresql"));
  out.add("name", text_part(options_.topic_prefix));
  out.add("ts_ms", number_part(From::commit_time, 1'000'000)).optional = false;
  Part& snapshot = out.add("snapshot", {.type = "string",
                                        .optional = true,
                                        .name = "io.debezium.data.Enum",
                                        .version = 1,
                                        .fallback = "false"});
  snapshot.parameters.append(
      "allowed",
      "true,first,first_in_data_collection,last_in_data_collection,last,false,incremental");
  if (operation == 'r') snapshot.json = R"("true")";
  if (settings_.value.kind == Converter::Kind::none) snapshot.if_null = snapshot.fallback;
  out.add("db", text_part(shape_.database));
  out.add("sequence", {.type = "string", .optional = true});
  out.add("ts_us", number_part(From::commit_time, 1000));
  out.add("ts_ns", number_part(From::commit_time));
  out.add("schema", text_part(shape_.schema));
  out.add("table", text_part(shape_.table));
  out.add("txId", number_part(From::xid));
  out.add("lsn", number_part(From::lsn));
  out.add("xmin", number_part(From::json));
  if (!settings_.has_schemas()) return out;
  out.add("origin", {.type = "string", .optional = true});
  out.add("origin_lsn", number_part(From::json));
  return out;
}

Part TableRecords::envelope(char operation, const Content& content) const {
  Part out = struct_part(adjusted(shape_.topic + ".Envelope", settings_.schema_names));
  out.version = 2;
  out.add("before", row_part(From::before, content));
  out.add("after", row_part(From::after, content));
  out.add("source", source_part(operation));
  Part& transaction = out.add(
      "transaction", {.type = "struct", .optional = true, .name = "event.block", .version = 1});
  transaction.add("id", {.type = "string"});
  transaction.add("total_order", {.type = "int64"});
  transaction.add("data_collection_order", {.type = "int64"});
  out.add("op", text_part({&operation, 1}));
  out.add("ts_ms", number_part(From::read_time, 1'000'000));
  out.add("ts_us", number_part(From::read_time, 1000));
  out.add("ts_ns", number_part(From::read_time));
  return out;
}

Part TableRecords::event_value(const Content& content) const {
  const outbox::TableShape& table = options_.router->shape;
  const outbox::EventShape& event = options_.router->event;
  Part payload = named_column(table.payload, content);
  if (event.expand_json && payload.type == "string")
    payload = expanded_part(content.after[payload.column].raw(), payload.field, event.keep_nulls)
                  .value_or(payload);
  const auto is_inside = [](const outbox::PlacedField& one) {
    return one.placement == outbox::PlacedField::Placement::envelope;
  };
  if (std::ranges::none_of(event.placed, is_inside)) return payload;
  const auto extra = [&](const std::optional<size_t>& at) {
    return at ? content.after[named_column(table.extras[*at], content).column] : Value();
  };
  Part out = struct_part(adjusted(shape_.topic, settings_.schema_names) + "." +
                         extra(event.topic).to_text() + ".Value");
  out.version = extra(event.schema_version).to_int().value_or(0);
  out.add("payload", std::move(payload));
  for (const outbox::PlacedField& one : event.placed)
    if (Part part = named_column(table.extras[one.extra], content);
        is_inside(one) && !part.type.empty())
      out.add(one.alias, std::move(part));
  return out;
}

}  // namespace drom::capture
