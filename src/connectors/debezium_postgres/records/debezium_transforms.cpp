// The package io.debezium.transforms.
#include <algorithm>

#include "base/text.hpp"
#include "connectors/debezium_postgres/records/transforms.hpp"
#include "drom/base/json.hpp"

namespace drom::capture {
namespace {

bool is_envelope(const Part& value) {
  return value.name.ends_with(".Envelope") && value.find("before") && value.find("after");
}

// An entry of add.fields or add.headers: [STRUCT.]FIELD[:NAME].
struct AddedField {
  std::optional<Part> in(const Part& envelope) const {
    const Part* const outer = envelope.find(parent);
    const Part* found = outer ? outer->find(field) : nullptr;
    if (!found) found = envelope.find(field);
    if (!found) return std::nullopt;
    Part out = nullable(*found);
    out.fallback = Value();
    out.field = name;
    return out;
  }
  std::string parent, field, name;
};

std::vector<AddedField> read_added(const SettingsReader& in, const std::string& setting) {
  const std::string prefix = in.text(setting + ".prefix", "__");
  std::vector<AddedField> out;
  for (const std::string& entry : in.list(setting)) {
    std::string_view alias = entry;
    const std::vector<std::string> path = fields_of<std::string>(take_field(alias, ':'), '.');
    AddedField one{"source", path.back(),
                   prefix + (alias.empty() ? separated(path, "_") : std::string(alias))};
    if (is_among(one.field, {"op", "ts_ms", "ts_us", "ts_ns"})) one.parent.clear();
    if (is_among(one.field, {"id", "total_order", "data_collection_order"}))
      one.parent = "transaction";
    if (path.size() > 1) one.parent = path.front();
    out.push_back(std::move(one));
  }
  return out;
}

// ExtractNewRecordState
class Unwrap {
 public:
  Unwrap(const SettingsReader& in, RecordSettings& records)
      : deletes_(
            static_cast<Deletes>(in.choice("delete.handling.mode", {"drop", "none", "rewrite"}))),
        keeps_tombstones_(!in.flag("drop.tombstones", true)),
        defaults_(in.flag("replace.null.with.default", true)),
        drops_from_key_(in.flag("drop.fields.from.key", false)),
        keeps_required_(in.flag("drop.fields.keep.schema.compatible", true)),
        fields_(read_added(in, "add.fields")),
        headers_(read_added(in, "add.headers")),
        routed_by_(in.text("route.by.field")),
        drop_header_(in.text("drop.fields.header.name")) {
    if (!routed_by_.empty()) records.routed_by.push_back(routed_by_);
    if (in.flag("operation.header", false)) headers_.push_back({"", "op", "__debezium-operation"});
    for (const std::string& name : in.list("add.source.fields"))
      fields_.push_back({"source", name, "__" + name});
  }

  // It replaces the two earlier settings.
  void read_mode(const SettingsReader& in) {
    using enum Deletes;
    constexpr std::pair<Deletes, bool> kModes[] = {
        {null, false}, {drop, false}, {rewrite, false}, {rewrite, true}, {tombstone, false}};
    std::tie(deletes_, keeps_tombstones_) = kModes[in.choice(
        "delete.tombstone.handling.mode",
        {"tombstone", "drop", "rewrite", "rewrite-with-tombstone", "delete-to-tombstone"})];
  }

  Result<void> operator()(Draft& draft) const {
    if (draft.value.is_null()) {
      draft.dropped = !keeps_tombstones_;
      add_all(headers_, draft.deleted, draft.headers);  // in Debezium the two share their headers
    }
    if (!is_envelope(draft.value)) return {};
    const Part envelope = std::exchange(draft.value, {});
    const Part& after = *envelope.find("after");
    Part row = after.is_null() ? *envelope.find("before") : after;
    draft.dropped = row.is_null() || (after.is_null() && deletes_ == Deletes::drop);
    if (draft.dropped) return {};
    add_all(headers_, envelope, draft.headers);
    if (!after.is_null() || deletes_ != Deletes::tombstone)
      draft.value = deletes_ == Deletes::rewrite ? row : after;
    if (deletes_ == Deletes::rewrite) {
      if (defaults_) take_defaults(draft.value);
      draft.value.add("__deleted", nullable(text_part(after.is_null() ? "true" : "false")));
    }
    if (!draft.value.is_null()) {
      draft.value.optional = false;
      add_all(fields_, envelope, draft.value.fields);
    }
    drop_fields(draft);
    if (!after.is_null() && deletes_ == Deletes::rewrite && defaults_) take_defaults(row);
    return route(row, draft);
  }

 private:
  // `null` keeps the schema, so JsonConverter writes it as JSON.
  enum class Deletes : uint8_t { drop, null, rewrite, tombstone };

  static void add_all(const std::vector<AddedField>& added, const Part& envelope,
                      std::vector<Part>& out) {
    for (const AddedField& one : added)
      if (std::optional<Part> part = one.in(envelope)) out.push_back(std::move(*part));
  }

  void drop_fields(Draft& draft) const {
    const auto header = std::ranges::find(draft.headers, drop_header_, &Part::field);
    if (header == draft.headers.end()) return;
    Result<Value> names = parse_json(header->json);
    if (names && names->is_text()) names = parse_json(names->raw());  // of InsertHeader
    if (!names || !names->is_list()) return;
    const auto goes = [&](const Part& one) {
      return (one.optional || !keeps_required_) &&
             std::ranges::count(*names->as_list(), Value(one.field)) > 0;
    };
    if (drops_from_key_) std::erase_if(draft.key.fields, goes);
    if (!draft.value.is_null() && std::erase_if(draft.value.fields, goes) > 0)
      take_defaults(draft.value);
  }

  Result<void> route(const Part& row, Draft& draft) const {
    if (routed_by_.empty()) return {};
    const Part* const found = row.find(routed_by_);
    if (!found) return missing_field(routed_by_);
    const Value& text = (found->from == Part::From::after ? draft.content.after
                                                          : draft.content.before)[found->column];
    const std::string_view topic = (text.is_null() ? found->if_null : text).raw();
    if (!trim(topic).empty()) draft.topic = topic;
    return {};
  }

  Deletes deletes_;
  bool keeps_tombstones_, defaults_, drops_from_key_, keeps_required_;
  std::vector<AddedField> fields_, headers_;
  std::string routed_by_, drop_header_;
};

Transform changed_state(const SettingsReader& in) {
  return [changed = in.text("header.changed.name"),
          unchanged = in.text("header.unchanged.name")](Draft& draft) {
    const List &before = draft.content.before, &after = draft.content.after;
    for (const auto& [header, equal] : {std::pair(changed, false), std::pair(unchanged, true)}) {
      if (header.empty() || !is_envelope(draft.value)) continue;
      List names;
      for (const Part& one : draft.value.find("after")->fields)
        if (!before.empty() && !after.empty() && (before[one.column] == after[one.column]) == equal)
          names.emplace_back(one.field);
      draft.headers.push_back(
          {.type = "array", .field = header, .json = to_json(std::move(names))});
    }
    return Result<void>();
  };
}

Transform logical_router(const SettingsReader& in, const std::string& usual_field) {
  for (const char* const idle : {"logical.table.cache.size", "logical.destination.cache.size"})
    in.text(idle);
  return [rename = read_renaming(in.below("topic")),
          identify = in.has("key.field.regex") ? read_renaming(in.below("key.field")) : nullptr,
          field = in.text("key.field.name", usual_field),
          unique = in.flag("key.enforce.uniqueness", true),
          mode = static_cast<Adjustment>(in.choice(
              "schema.name.adjustment.mode", adjustment_modes()))](Draft& draft) -> Result<void> {
    const Result<std::optional<std::string>> renamed = rename(draft.topic);
    const Result<std::optional<std::string>> table =
        identify ? identify(draft.topic) : std::optional<std::string>();
    if (!renamed || !table) return (renamed ? table : renamed).error();
    const std::string topic = renamed->value_or("");
    if (topic.empty()) return {};
    if (!draft.key.is_null()) {
      if (draft.key.from != Part::From::fields)
        return Error(ErrorKind::config, "it needs a struct as the key", "use a RegexRouter");
      draft.key.name = adjusted(topic + ".Key", mode);
      if (unique) draft.key.add(field, text_part(table->value_or(draft.topic)));
    }
    draft.topic = topic;
    if (!is_envelope(draft.value)) return {};
    draft.value.name = adjusted(topic + ".Envelope", mode);
    for (Part& one : draft.value.fields)
      if (is_among(one.field, {"before", "after"})) one.name = adjusted(topic + ".Value", mode);
    return {};
  };
}

}  // namespace

Transform debezium_transform(std::string_view type, const SettingsReader& in,
                             RecordSettings& records) {
  if (type == "ByLogicalTableRouter") return logical_router(in, "__dbz__physicalTableIdentifier");
  if (type == "ToLogicalTopicRouter") return logical_router(in, "__dbz__sourceIdentifier");
  if (type == "ExtractChangedRecordState") {
    records.compares_rows = true;
    return changed_state(in);
  }
  if (!is_among(type, {"ExtractNewRecordState", "UnwrapFromEnvelope"})) return nullptr;
  const bool earlier =
      type == "UnwrapFromEnvelope" || in.has("drop.tombstones") || in.has("delete.handling.mode");
  Unwrap out(in, records);
  if (!earlier || in.has("delete.tombstone.handling.mode")) out.read_mode(in);
  return out;
}

}  // namespace drom::capture
