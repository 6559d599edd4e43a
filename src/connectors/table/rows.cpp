#include "connectors/table/rows.hpp"

#include "base/text.hpp"
#include "base/utf8.hpp"
#include "codec/member.hpp"
#include "config/option_value.hpp"

namespace drom::tables {
namespace {

using Action = Change::Action;
using KeyFrom = RowOptions::KeyFrom;

constexpr std::string_view kDeleted = "__deleted";

bool is_named(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::any_of(names, [name](const std::string& one) { return iequals(one, name); });
}

const connect::Type* type_in(const Fields& fields, std::string_view name) {
  if (!fields.type) return nullptr;
  if (!fields.values.is_object()) return fields.type.get();
  if (const connect::Type* const exact = fields.type->find(name)) return exact;
  for (const connect::Type& part : fields.type->parts)
    if (iequals(part.field, name)) return &part;
  return nullptr;
}

// What Debezium makes up for a column that the log of its source lacks.
bool can_be_made_up(const Value& value) {
  return value.is_null() || is_among(value.to_text(), {"", "0", "AA==", "false"});
}

class Resolver {
 public:
  Resolver(const Change& change, const Layout& layout, const RowOptions& options,
           const sql::Syntax& syntax, const EvalScope& scope)
      : change_(change), layout_(layout), options_(options), syntax_(syntax), scope_(scope) {}

  Result<RowChange> run(Action action) {
    out_.action = action;
    if (action == Action::truncate) return std::move(out_);
    find_key();
    if (!error_ && action != Action::remove) take_row();
    if (!error_ && !out_.key.empty()) take_key();
    if (error_) return std::move(*error_);
    return std::move(out_);
  }

 private:
  void fail(ErrorKind kind, std::string what, std::string hint) {
    if (!error_) error_ = Error(kind, std::move(what), std::move(hint));
  }

  Value fitted(Value value, const connect::Type* own, size_t place) {
    const Column& column = layout_.columns[place];
    Result<void> done = fit(value, own, column.type,
                            {options_.spelling, syntax_, scope_, change_.is_encoded, column.name});
    if (done && column.renumbers_zero && out_.action != Action::remove && value.to_int() == 0)
      done = Error(ErrorKind::data, "the server would replace 0 by the next number",
                   "remove AUTO_INCREMENT from the column of a copy");
    if (!done && !error_) {
      error_ = std::move(done.error());
      error_->what.insert(0, "column " + column.name + " of " + layout_.name + ": ");
    }
    return value;
  }

  void find_key() {
    for (const std::string& name : options_.key)
      if (const std::optional<size_t> place = layout_.find(name))
        out_.key.push_back(*place);
      else
        fail(ErrorKind::denied, "table " + layout_.name + " has no column " + name,
             "correct `key`");
    if (options_.key.empty()) out_.key = layout_.primary_key;
    if (out_.key.empty() &&
        (out_.action == Action::remove || options_.mode != RowOptions::Mode::insert))
      fail(ErrorKind::denied, "table " + layout_.name + " has no primary key",
           "name unique columns in `key`, or only add rows with mode=insert and deletes=false");
  }

  void take_row() {
    const Object& row = *change_.row.values.as_object();
    const connect::Type* const type = change_.row.type.get();
    out_.written.reserve(row.size());
    out_.values.reserve(row.size());
    std::vector<bool> taken(layout_.columns.size());
    size_t number = 0;  // the fields usually come in the order of their schema
    for (const auto& [name, value] : row) {
      const bool in_order =
          type && number < type->parts.size() && type->parts[number].field == name;
      const connect::Type* const own = in_order ? &type->parts[number] : type_in(change_.row, name);
      ++number;
      if (!options_.takes(name)) continue;
      const std::optional<size_t> place = layout_.find(name);
      if (!place && (name != kDeleted || !options_.deletes))
        return fail(ErrorKind::denied,
                    "table " + layout_.name + " has no column for the field " + in_quotes(name),
                    "add the column, set addColumns=true, or name the field in excludeFields");
      if (!place || layout_.columns[*place].is_generated) continue;
      if (taken[*place])
        return fail(ErrorKind::data, "two fields fit the column " + layout_.columns[*place].name,
                    "remove one of them");
      taken[*place] = true;
      if (options_.placeholder.is(value)) {
        out_.unchanged.push_back(*place);
      } else {
        out_.written.push_back(*place);
        out_.values.push_back(fitted(value, own, *place));
      }
    }
  }

  // A key that is no object has no names, and may only choose the partition.
  std::optional<Value> key_value(size_t place) {
    const std::string& name = layout_.columns[place].name;
    const Fields none;
    const Fields& key = change_.key && options_.key_from != KeyFrom::row ? *change_.key : none;
    const bool deletes = change_.action == Action::remove;
    const bool is_bare = out_.key.size() == 1 && !key.values.is_null() && !key.values.is_object();
    if (is_bare && options_.key_from == KeyFrom::key)
      return fitted(key.values, key.type.get(), place);
    if (options_.key_from == KeyFrom::key && !key.find(name))
      fail(ErrorKind::data, "the key of the record does not have the column " + name,
           "send it with a key, or write keyFrom=row");
    if (deletes && key.values.is_object() && !key.find(name) && change_.before.find(name) &&
        can_be_made_up(change_.before.find(name)))
      fail(ErrorKind::data, "the delete does not seem to have the column " + name + " of the key",
           "give the table of the source REPLICA IDENTITY FULL, or use its key");
    for (const Fields* const fields : {&key, deletes ? &change_.before : &change_.row})
      if (const Value* const found = fields->find(name); found && !found->is_null())
        return fitted(*found, type_in(*fields, name), place);
    if (!is_bare || !deletes) return std::nullopt;
    return fitted(key.values, key.type.get(), place);
  }

  void take_key() {
    const bool only_inserts =
        options_.mode == RowOptions::Mode::insert && out_.action != Action::remove;
    for (const size_t place : out_.key) {
      std::optional<Value> value = key_value(place);
      if (!value && !change_.key && !only_inserts) error_ = change_.key.error();
      if (!value && only_inserts) return out_.key.clear();  // the table fills it in
      if (!value)
        return fail(
            ErrorKind::data,
            "the record has no value for " + layout_.columns[place].name +
                ", which is in the key of " + layout_.name,
            out_.action == Action::remove
                ? "a message without a body is a delete; to skip those, set deletes=false"
                : "give it that field, set keyFrom=key, or let the table number its rows with mode=insert");
      out_.key_values.push_back(*value);
      if (out_.action == Action::remove) continue;
      const auto at = std::ranges::find(out_.written, place);
      if (at != out_.written.end()) {
        out_.values[static_cast<size_t>(at - out_.written.begin())] = std::move(*value);
      } else if (!layout_.columns[place].is_generated) {
        out_.written.push_back(place);
        out_.values.push_back(std::move(*value));
      }
    }
    if (out_.action == Action::update) take_old_key();
  }

  void take_old_key() {
    List old;
    for (const size_t place : out_.key) {
      const std::string& name = layout_.columns[place].name;
      const Value* const found = change_.before.find(name);
      if (!found || found->is_null()) return;
      old.push_back(fitted(*found, type_in(change_.before, name), place));
    }
    if (old != out_.key_values) out_.old_key_values = std::move(old);
  }

  const Change& change_;
  const Layout& layout_;
  const RowOptions& options_;
  const sql::Syntax& syntax_;
  const EvalScope& scope_;
  RowChange out_;
  std::optional<Error> error_;
};

Result<Column> new_column(const std::string& name, const Value& value, const connect::Type* own) {
  if (!is_plain_name(name))
    return Error(ErrorKind::data, "the field " + in_quotes(name) + " cannot name a new column",
                 "a name has up to 63 bytes of letters, digits, _, - and spaces");
  return Column{name, own ? *own : connect::type_of_value(value)};
}

}  // namespace

bool RowOptions::takes(std::string_view field) const {
  return (included.empty() || is_named(included, field)) && !is_named(excluded, field);
}

Result<std::optional<RowChange>> resolve(const Change& change, const Layout& layout,
                                         const RowOptions& options, const sql::Syntax& syntax,
                                         const EvalScope& scope) {
  Action action = change.action;
  const auto is_field = [&] {
    return (layout.find(kDeleted) || !options.deletes) && options.takes(kDeleted);
  };
  if (change.is_encoded && codec::member(change.row.values, kDeleted).to_bool() == true &&
      !is_field())
    action = Action::remove;
  if (action >= Action::remove) {
    if (!(action == Action::remove ? options.deletes : options.truncates))
      return std::optional<RowChange>();
    if (options.mode == RowOptions::Mode::insert && !options.names_deletes)
      return Error(ErrorKind::data,
                   "the record deletes rows, and " + layout.name + " has mode=insert",
                   "set deletes=true to carry that out, or deletes=false to skip it");
  }
  Result<RowChange> out = Resolver(change, layout, options, syntax, scope).run(action);
  if (!out) return std::move(out.error());
  if (action <= Action::update && out->written.empty())
    return Error(ErrorKind::data, "the record has no field to write to " + layout.name);
  return std::optional(std::move(*out));
}

Result<std::vector<Column>> lacking_columns(const Change& change, const Value& described,
                                            const Layout& layout, const RowOptions& options) {
  std::vector<Column> out;
  if (!change.row.values.is_object()) return out;
  for (const auto& [name, value] : *change.row.values.as_object()) {
    if (!options.takes(name) || layout.find(name) ||
        (name == kDeleted && layout.exists() && options.deletes))
      continue;
    const Value told = codec::member(described, name);
    const connect::Type of_source = connect::type_of_column(told.raw());
    const connect::Type* const own = told.is_null() ? type_in(change.row, name) : &of_source;
    if (!own && (change.is_encoded || value.is_null()))
      return Error(ErrorKind::denied,
                   "without a schema, the type of the new column " + in_quotes(name) + " of " +
                       layout.name + " is unclear",
                   "create it yourself, or send the records with their schemas");
    Result<Column> column = new_column(name, value, own);
    if (!column) return std::move(column.error());
    out.push_back(std::move(*column));
  }
  return out;
}

Result<std::vector<std::string>> key_of_new_table(const Change& change, const RowOptions& options,
                                                  std::vector<Column>& columns) {
  const Fields key = change.key && options.key_from != KeyFrom::row ? *change.key : Fields();
  std::vector<std::string> names = options.key;
  if (options.key.empty() && key.values.is_object())
    for (const auto& entry : *key.values.as_object()) names.push_back(entry.first);
  if (names.empty() && options.mode != RowOptions::Mode::insert)
    return Error(ErrorKind::denied, "the record does not name the key of the new table",
                 "name its columns in `key`, or only add rows with mode=insert");
  for (std::string& name : names) {
    const auto known =
        std::ranges::find_if(columns, [&](const Column& one) { return iequals(one.name, name); });
    if (known != columns.end()) {
      name = known->name;
      continue;
    }
    const Value value = key.values.is_object() ? Value(key.find(name)) : key.values;
    if (value.is_null())
      return Error(ErrorKind::data, "the record has no value for its key " + name);
    Result<Column> column = new_column(name, value, type_in(key, name));
    if (!column) return std::move(column.error());
    columns.insert(columns.begin(), std::move(*column));
  }
  return names;
}

bool is_plain_name(std::string_view name) {
  constexpr size_t kBytesMax = 63;
  const auto is_plain = [](char c) { return (c & 0x80) != 0 || is_letter_or_digit(c, "_- "); };
  return !name.empty() && name.size() <= kBytesMax && trim(name) == name &&
         std::ranges::all_of(name, is_plain) && is_plain_text(name);
}

}  // namespace drom::tables
