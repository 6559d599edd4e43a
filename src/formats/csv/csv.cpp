// CSV as a data format: delimited text to a list of rows and back.
#include <algorithm>
#include <set>

#include "config/option_value.hpp"
#include "drom/spi/build_context.hpp"
#include "drom/spi/data_format.hpp"
#include "formats/csv/reader.hpp"
#include "formats/csv/writer.hpp"
#include "model/body_text.hpp"

namespace drom {
namespace csv {
namespace {

bool is_blank(const Value& field) { return field.is_text() && trimmed(field.raw()).empty(); }

size_t memory_of(const Value& row) {
  size_t out = 2 * sizeof(Value);
  if (const List* const list = row.as_list())
    for (const Value& field : *list) out += sizeof(Value) + field.raw().size();
  if (const Object* const map = row.as_object())
    for (const auto& [name, field] : *map)
      out += sizeof(Object::Entry) + name.size() + field.raw().size();
  return out;
}

// The column names and the rows of one text.
class Table {
 public:
  Table(std::string_view text, const Options& options)
      : options_(options), reader_(text, options), names_(options.header) {}

  Result<Value> read() {
    const bool reads_names = names_.empty() && (options_.maps || options_.captures_header);
    const bool skips_blank = options_.maps && options_.dialect.skips_empty_lines;
    bool at_header = reads_names || options_.skips_header;
    List rows;
    List fields;
    for (size_t bytes = 0; bytes <= options_.bytes_max;) {
      const Result<bool> more = reader_.next(fields);
      if (!more) return more.error();
      if (!*more) return Value(std::move(rows));
      if (skips_blank && std::ranges::all_of(fields, is_blank)) continue;
      if (std::exchange(at_header, false)) {
        if (!reads_names) continue;
        if (const Result<void> named = take_names(fields); !named) return named.error();
        continue;
      }
      Result<Value> row = options_.maps ? to_map(fields) : Value(fields);
      if (!row) return row;
      bytes += memory_of(*row);
      rows.push_back(std::move(*row));
    }
    return reader_.row_error(
        "the rows need more than " + std::to_string(options_.bytes_max) + " bytes",
        "raise maxResultSize of csv");
  }
  List names() const { return List(names_.begin(), names_.end()); }

 private:
  Result<void> take_names(List& fields) {
    const bool unnamed = options_.dialect.unnamed_columns;
    // Spreadsheets export empty columns on the right.
    while (!unnamed && fields.size() > 1 && is_blank(fields.back())) fields.pop_back();
    std::set<std::string_view> seen;
    for (const Value& field : fields) {
      const std::string_view name = field.raw();
      if (name.empty() && !unnamed)
        return reader_.row_error("column " + std::to_string(names_.size() + 1) + " has no name",
                                 "set allowMissingColumnNames, or skipLines if this is a title");
      if (name.empty()) {
        last_unnamed_ = names_.size();
      } else if (options_.maps && !seen.insert(name).second) {
        return reader_.row_error("two columns are called " + in_quotes(name),
                                 "name the columns with `header`, and set skipHeaderRecord");
      }
      names_.emplace_back(name);
    }
    return {};
  }

  Result<Value> to_map(List& fields) const {
    Object out;
    out.reserve(std::min(fields.size(), names_.size()));
    if (options_.ignores_case) out.ignore_case();
    for (size_t i = 0; i < fields.size(); ++i) {
      if (i < names_.size()) {
        if (!names_[i].empty() || i == last_unnamed_) out.append(names_[i], std::move(fields[i]));
      } else if (!options_.ignores_extra_fields && !trimmed(fields[i].raw()).empty()) {
        return reader_.row_error(
            "the row has " + std::to_string(fields.size()) + " fields, the header has " +
                std::to_string(names_.size()),
            "check `delimiter` and the quotes; skipLines skips a title above the header; "
            "ignoreExtraFields drops the rest of a row");
      }
    }
    return Value(std::move(out));
  }

  const Options& options_;
  Reader reader_;
  std::vector<std::string> names_;
  size_t last_unnamed_ = 0;
};

class Format final : public DataFormat {
 public:
  explicit Format(Options options) : options_(std::move(options)) {}

  Result<Value> marshal(const Value& body) const override {
    if (const List* const rows = body.as_list()) return write_rows(*rows, options_);
    return write_rows(List(1, body), options_);
  }
  Result<Value> unmarshal(const Value& body) const override {
    Headers unused;
    return unmarshal_with_headers(body, unused);
  }
  Result<Value> unmarshal_with_headers(const Value& body, Headers& headers) const override {
    if (!body.is_text() && !body.is_bytes()) return body;  // the step warns
    std::string buffer;
    const Result<std::string_view> text = text_to_parse(body, buffer);
    if (!text) return text.error();
    Table table(*text, options_);
    Result<Value> rows = table.read();
    if (rows && options_.captures_header) headers.set("CamelCsvHeaderRecord", Value(table.names()));
    return rows;
  }
  std::string_view content_type() const override { return ""; }

 private:
  Options options_;
};

std::unique_ptr<DataFormat> make(const Config& config, BuildContext& context) {
  std::optional<Options> options = read_options(config, context.diagnostics());
  return options ? std::make_unique<Format>(std::move(*options)) : nullptr;
}

}  // namespace
}  // namespace csv

void register_csv_format(Registry& registry) {
  registry.add_format({.name = "csv", .spec = csv::format_spec, .make = csv::make});
}

}  // namespace drom
