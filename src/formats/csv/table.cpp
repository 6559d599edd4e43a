#include "formats/csv/table.hpp"

#include <algorithm>
#include <set>

#include "base/in_place.hpp"
#include "config/option_value.hpp"
#include "expr/guess.hpp"
#include "formats/csv/layout.hpp"

namespace drom::csv {
namespace {

size_t memory_of(const Value& row) {
  size_t out = 2 * sizeof(Value);
  if (const List* const list = row.as_list())
    for (const Value& field : *list) out += sizeof(Value) + field.raw().size();
  if (const Object* const map = row.as_object())
    for (const auto& [name, field] : *map)
      out += sizeof(Object::Entry) + name.size() + field.raw().size();
  return out;
}

// Without blanks around it, also no-break spaces. A name of only blanks stays as it is.
std::string_view bare_name(std::string_view written) {
  constexpr std::string_view kNoBreak = "\xC2\xA0";
  std::string_view name = trimmed(written);
  while (name.starts_with(kNoBreak)) name = trimmed(name.substr(kNoBreak.size()));
  while (name.ends_with(kNoBreak)) name = trimmed(name.substr(0, name.size() - kNoBreak.size()));
  return name.empty() ? written : name;
}

}  // namespace

Table::Table(const Options& options)
    : options_(options),
      dialect_(options.dialect),
      names_(options.header),
      lines_to_skip_(options.skip_lines),
      reads_names_(names_.empty() && (options.maps || options.captures_header)),
      at_header_(reads_names_ || options.skips_header) {}

// Returns the number of bytes skipped.
Result<size_t> Table::skip_preamble(const TextWindow& window) {
  Reader reader(window, dialect_);
  for (; lines_to_skip_ > 0 && !reader.at_end(); --lines_to_skip_) reader.skip_line();
  const std::string_view rest = window.text.substr(reader.used());
  const bool samples =
      !options_.guesses.empty() || options_.title != Title::none || (options_.maps && at_header_);
  in_preamble_ = lines_to_skip_ > 0 || (samples && !window.last && rest.size() < kSampleBytes);
  if (in_preamble_) return reader.used();
  const Result<size_t> above = find_layout(rest, options_, dialect_);
  if (!above) return window.error(reader.used(), above.error().what, above.error().hint);
  return reader.used() + *above;
}

Result<size_t> Table::cut(const TextWindow& window, List& out) {
  Result<size_t> preamble = in_preamble_ ? skip_preamble(window) : Result<size_t>(0);
  if (!preamble || in_preamble_) return preamble;
  const size_t skipped = *preamble;
  Reader reader(window.from(skipped), dialect_);
  const bool skips_blank = options_.maps && dialect_.skips_empty_lines;
  const bool at_start = at_header_;
  const size_t before = out.size();
  List fields;
  for (size_t bytes = 0; bytes <= options_.bytes_max;) {
    const Result<bool> more = reader.next(fields);
    if (!more) return more.error();
    if (!*more) return skipped + reader.used();
    if (skips_blank && std::ranges::all_of(fields, is_blank)) continue;
    if (const Result<void> whole = check_complete(fields, reader); !whole) return whole.error();
    if (rows_ == 1)
      if (const Result<void> fine = check_first_row(fields); !fine) return fine.error();
    if (std::exchange(at_header_, false)) {
      if (!reads_names_) continue;
      if (const Result<void> named = take_names(fields, reader); !named) return named.error();
      continue;
    }
    // If such a row is too wide, it can be the real header, and the rows above it are no data.
    const bool like_header = at_start && options_.maps && fields.size() > names_.size() &&
                             out.size() - before < kSampleRows &&
                             std::ranges::none_of(fields, is_number);
    Result<Value> row = options_.maps ? to_map(fields, reader) : Value(fields);
    if (!row && like_header) out.resize(before);
    if (!row) return row.error();
    bytes += memory_of(*row);
    out.push_back(std::move(*row));
  }
  return reader.row_error(
      "the rows need more than " + std::to_string(options_.bytes_max) + " bytes",
      "raise maxResultSize of csv, or use lazyLoad and a streaming split");
}

// Some programs leave out empty fields at the end of a row, and some the last line end. Both at
// once, after rows of one width, mean that the text was cut off.
Result<void> Table::check_complete(const List& fields, const Reader& reader) {
  if (reader.unended() && rows_ > 1 && fields.size() < width_ && !options_.allows_short_end &&
      !std::ranges::all_of(fields, is_blank))
    return reader.row_error("the text ends within a row, after " + std::to_string(fields.size()) +
                                " of " + std::to_string(width_) + " fields",
                            "check whether it is complete; allowShortLastRow accepts it");
  width_ = rows_++ == 0 || fields.size() == width_ ? fields.size() : 0;
  return {};
}

// `header` names columns by their position, also if the text has names of its own.
Result<void> Table::check_first_row(const List& fields) const {
  if (!options_.maps || names_.empty()) return {};
  size_t in_place = 0;
  for (size_t i = 0; i < names_.size(); ++i) {
    const auto is_name = [&](const Value& field) {
      return iequals(bare_name(field.raw()), names_[i]);
    };
    if (i < fields.size() && is_name(fields[i]))
      ++in_place;
    else if (at_header_ && std::ranges::any_of(fields, is_name))
      return options_.site.guessed(
          Guess::shadowed_value,
          "the text has the column " + in_quotes(names_[i]) +
              " at another position than `header`, which decides",
          "remove `header` to use the names of the text, or list all columns in their order");
  }
  if (in_place < names_.size() || !options_.keeps_header_by_default) return {};
  return options_.site.guessed(Guess::literal_text,
                               "the first row has the names of `header`, and is read as data",
                               "write `skipHeaderRecord: true`");
}

Result<void> Table::take_names(List& fields, const Reader& reader) {
  const bool unnamed = options_.dialect.unnamed_columns;
  // Spreadsheets export empty columns on the right.
  while (!unnamed && fields.size() > 1 && is_blank(fields.back())) fields.pop_back();
  std::set<std::string_view> seen;
  for (const Value& field : fields) {
    const std::string_view name = options_.trims_names ? bare_name(field.raw()) : field.raw();
    if (name.size() > 1 && field.raw().front() == ' ' && name.front() == dialect_.quote &&
        name.back() == dialect_.quote && options_.trims_names)
      return reader.row_error("a space stands before the quoted name " + std::string(name),
                              "set ignoreSurroundingSpaces");
    if (name.empty() && !unnamed)
      return reader.row_error("column " + std::to_string(names_.size() + 1) + " has no name",
                              "set allowMissingColumnNames, or skipLines if this is a title");
    if (name.empty()) {
      last_unnamed_ = names_.size();
    } else if (options_.maps && !seen.insert(name).second) {
      return reader.row_error("two columns are called " + in_quotes(name),
                              "name the columns with `header`, and set skipHeaderRecord");
    }
    names_.emplace_back(name);
  }
  return {};
}

Result<Value> Table::to_map(List& fields, const Reader& reader) const {
  Value row;
  Object& out = InPlace::object(row);
  out.reserve(std::min(fields.size(), names_.size()));
  if (options_.ignores_case) out.ignore_case();
  for (size_t i = 0; i < fields.size(); ++i) {
    if (i < names_.size()) {
      if (!names_[i].empty() || i == last_unnamed_)
        InPlace::append(out, names_[i]) = std::move(fields[i]);
    } else if (!options_.ignores_extra_fields && !trimmed(fields[i].raw()).empty()) {
      Error error = reader.row_error(
          "the row has " + std::to_string(fields.size()) + " fields, the header has " +
              std::to_string(names_.size()),
          "check `delimiter` and the quotes; skipTitle or skipLines skip a title above the header; "
          "ignoreExtraFields drops the rest of a row");
      error.type = rule_of(Guess::lossy_conversion).code;
      return error;
    }
  }
  return row;
}

}  // namespace drom::csv
