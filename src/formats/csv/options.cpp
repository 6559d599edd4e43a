#include "formats/csv/options.hpp"

#include <set>

#include "codec/options.hpp"
#include "config/option_value.hpp"
#include "spi/step_support.hpp"

namespace drom::csv {
namespace {

constexpr size_t kDelimiterMax = 8;

Dialect named_dialect(std::string_view name) {
  if (name == "EXCEL") return {.skips_empty_lines = false, .unnamed_columns = true};
  if (name == "RFC4180") return {.skips_empty_lines = false};
  if (name == "TDF") return {.delimiter = "\t", .skips_spaces = true};
  if (name == "INFORMIX_UNLOAD")
    return {.delimiter = "|", .escape = '\\', .row_end = "\n", .escapes_formulas = false};
  if (name == "INFORMIX_UNLOAD_CSV") return {.row_end = "\n", .escapes_formulas = false};
  if (name == "MYSQL")
    return {.delimiter = "\t",
            .quote = {},
            .escape = '\\',
            .null_text = "\\N",
            .row_end = "\n",
            .skips_empty_lines = false,
            .escapes_formulas = false};
  if (name == "POSTGRESQL_CSV")
    return {.null_text = "",
            .row_end = "\n",
            .quoting = Quoting::all_non_null,
            .skips_empty_lines = false,
            .escapes_formulas = false};
  return {};
}

Quoting named_quoting(std::string_view name) {
  if (name == "ALL") return Quoting::all;
  if (name == "ALL_NON_NULL") return Quoting::all_non_null;
  if (name == "NON_NUMERIC") return Quoting::non_numeric;
  return name == "NONE" ? Quoting::none : Quoting::minimal;
}

// YAML resolves escapes only in double quotes.
std::string unescaped(const std::string& text) {
  if (text == "\\t") return "\t";
  if (text == "\\n") return "\n";
  return text == "\\r\\n" ? "\r\n" : text;
}

class OptionReader {
 public:
  OptionReader(const Config& config, Diagnostics& diagnostics)
      : config_(config), diagnostics_(diagnostics) {}

  std::optional<Options> read() {
    Options out;
    out.dialect = dialect();
    if (!config_.flag("headerDisabled")) out.header = config_.list("header");
    out.skip_lines = static_cast<size_t>(config_.integer("skipLines"));
    out.bytes_max = static_cast<size_t>(config_.integer("maxResultSize"));
    out.maps = config_.flag("useMaps") || config_.flag("useOrderedMaps");
    out.skips_header = config_.flag("skipHeaderRecord");
    out.captures_header = config_.flag("captureHeaderRecord");
    out.writes_header = !out.header.empty() && !out.skips_header;
    flag("writeHeader", out.writes_header);
    out.ignores_case = config_.flag("ignoreHeaderCase");
    out.ignores_extra_fields = config_.flag("ignoreExtraFields");
    out.keeps_header_by_default = !out.skips_header && !config_.given("skipHeaderRecord");
    out.allows_short_end = config_.flag("allowShortLastRow");
    flag("ignoreSurroundingSpaces", out.trims_names);
    if (config_.text("delimiter") == "auto") out.guesses = "\t;,|";
    if (out.maps && out.header.empty() && !config_.given("delimiter") && !config_.given("format"))
      out.guesses = ",;\t|";
    // In these cases a title would be an error otherwise.
    if (out.maps && out.header.empty() && !out.ignores_extra_fields && !out.dialect.unnamed_columns)
      out.title = Title::evident;
    if (config_.given("skipTitle"))
      out.title = config_.flag("skipTitle") ? Title::any : Title::none;
    out.lazy = config_.flag("lazyLoad") && !out.captures_header;
    check(out);
    return failed_ ? std::nullopt : std::optional(std::move(out));
  }

 private:
  Dialect dialect() {
    Dialect out = named_dialect(config_.text("format"));
    if (config_.given("delimiter") && config_.text("delimiter") != "auto")
      out.delimiter = unescaped(config_.text("delimiter"));
    character("quote", out.quote);
    character("escape", out.escape);
    character("commentMarker", out.comment);
    if (out.escape == out.quote) out.escape.reset();  // a quote is doubled anyway
    if (config_.given("nullString")) out.null_text = config_.text("nullString");
    if (config_.flag("nullStringDisabled")) out.null_text.reset();
    if (config_.given("recordSeparator")) out.row_end = unescaped(config_.text("recordSeparator"));
    if (config_.flag("recordSeparatorDisabled")) out.row_end.clear();
    if (config_.given("quoteMode")) out.quoting = named_quoting(config_.text("quoteMode"));
    flag("ignoreEmptyLines", out.skips_empty_lines);
    flag("ignoreSurroundingSpaces", out.skips_spaces);
    flag("trim", out.trims);
    flag("trailingDelimiter", out.trailing_delimiter);
    flag("allowMissingColumnNames", out.unnamed_columns);
    flag("escapeFormulas", out.escapes_formulas);
    return out;
  }

  void check(const Options& options) {
    const Dialect& dialect = options.dialect;
    if (dialect.delimiter.empty() || dialect.delimiter.size() > kDelimiterMax)
      wrong("delimiter", "must have 1 to " + std::to_string(kDelimiterMax) + " bytes",
            "write it in quotes: \";\"");
    if (dialect.delimiter.find_first_of("\r\n") != std::string::npos)
      wrong("delimiter", "cannot hold a line end", "it separates the fields of a row");
    std::string taken = dialect.delimiter + "\r\n";
    if (dialect.null_text && dialect.null_text->find_first_of(taken) != std::string::npos)
      wrong("nullString", "cannot hold the delimiter or a line end", "choose a word such as NULL");
    for (const auto& [name, sign] : {std::pair{"quote", dialect.quote},
                                     {"escape", dialect.escape},
                                     {"commentMarker", dialect.comment}}) {
      if (!sign) continue;
      if (taken.contains(*sign))
        wrong(name, "is a character that has another meaning",
              "delimiter, quote, escape, commentMarker and line ends must differ");
      taken += *sign;
    }
    if (dialect.quoting == Quoting::none && !dialect.escape)
      wrong("quoteMode", "is NONE, which needs 'escape'", "add `escape: '\\'`");
    std::set<std::string_view> names;
    for (const std::string& name : options.header)
      if (!names.insert(name).second)
        wrong("header", "has " + in_quotes(name) + " twice", "rename one");
    if (config_.flag("lazyLoad") && !options.lazy)
      diagnostics_.warning("E0203", config_.where("lazyLoad"),
                           "with captureHeaderRecord all rows are read at once",
                           "remove captureHeaderRecord; useMaps gives each row the names");
  }

  void flag(std::string_view name, bool& out) const {
    if (config_.given(name)) out = config_.flag(name);
  }

  void character(const std::string& name, std::optional<char>& out) {
    const std::string& text = config_.text(name);
    if (config_.given(name) && text.size() == 1) {
      out = text.front();
    } else if (config_.given(name)) {
      wrong(name, "must be one ASCII character, not " + in_quotes(text),
            "`" + name + "Disabled: true` turns it off");
    }
    if (config_.flag(name + "Disabled")) out.reset();
  }

  void wrong(const std::string& name, const std::string& what, std::string hint) {
    diagnostics_.error("E0203", config_.where(name), "'" + name + "' of csv " + what,
                       std::move(hint));
    failed_ = true;
  }

  const Config& config_;
  Diagnostics& diagnostics_;
  bool failed_ = false;
};

std::vector<OptionSpec> option_specs() {
  using enum OptionType;
  std::vector<OptionSpec> out = {
      {.name = "format",
       .type = enumeration,
       .doc = "A dialect. It changes the defaults of the other options.",
       .fallback = "DEFAULT",
       .values = {"DEFAULT", "EXCEL", "RFC4180", "TDF", "MYSQL", "POSTGRESQL_CSV",
                  "INFORMIX_UNLOAD", "INFORMIX_UNLOAD_CSV"}},
      {.name = "delimiter",
       .doc =
           "Separates fields. With `auto`, unmarshal picks tab, semicolon, comma or bar. It also "
           "does for useMaps if none of delimiter, format and header is given.",
       .fallback = ","},
      flag("useMaps", "Unmarshal makes a map of each row instead of a list."),
      flag("useOrderedMaps", "The same as useMaps: maps keep their order."),
      {.name = "header",
       .type = list,
       .doc = "The column names. Default: the first row for unmarshal, the keys for marshal.",
       .example = "id,name"},
      flag("skipHeaderRecord", "Unmarshal drops the first row; marshal writes no names."),
      flag("captureHeaderRecord",
           "Unmarshal puts the column names into the header CamelCsvHeaderRecord."),
      flag("writeHeader", "Marshal starts with the names. Default: if `header` is given.", ""),
      flag("ignoreHeaderCase", "Keys of the maps that unmarshal makes match in any case."),
      flag("allowMissingColumnNames",
           "Accepts columns without a name. A map has the last one under the empty key."),
      flag("ignoreExtraFields",
           "useMaps drops fields behind the last column. Otherwise such a row fails."),
      flag("allowShortLastRow",
           "Unmarshal accepts a last row that has no line end and fewer fields than all others."),
      {.name = "skipLines",
       .type = integer,
       .doc = "Unmarshal skips this many lines first, such as a title.",
       .fallback = "0",
       .minimum = 0},
      flag(
          "skipTitle",
          "Unmarshal skips the rows above the first with several filled fields. Default: for useMaps, if an empty row or empty fields set them apart and the rows below do not look like them.",
          ""),
      flag("ignoreEmptyLines",
           "Unmarshal skips empty lines; with useMaps also rows of only delimiters.", "true"),
      flag(
          "ignoreSurroundingSpaces",
          "Unmarshal drops spaces around fields. Unless it is set to false, they are dropped around column names, and everywhere below a header such as `a, b`."),
      flag("trim", "Drops white space around values, also inside of quotes."),
      flag("trailingDelimiter", "Each row ends with a delimiter."),
      {.name = "quote", .doc = "The character that encloses a field.", .fallback = "\""},
      {.name = "quoteMode",
       .type = enumeration,
       .doc = "Which fields marshal encloses.",
       .fallback = "MINIMAL",
       .values = {"MINIMAL", "ALL", "ALL_NON_NULL", "NON_NUMERIC", "NONE"}},
      {.name = "escape", .doc = "The character that makes the next one plain text."},
      {.name = "commentMarker", .doc = "Unmarshal skips lines that start with this character."},
      {.name = "nullString", .doc = "The text that stands for null."},
      {.name = "recordSeparator",
       .doc = "Marshal ends each row with this. Unmarshal reads LF, CRLF and CR.",
       .fallback = "\\r\\n"},
      flag("escapeFormulas",
           "Marshal puts ' in front of a text that a spreadsheet would run. The database "
           "dialects turn this off.",
           "true"),
      flag(
          "lazyLoad",
          "Unmarshal leaves a large file or an HTTP stream to a streaming split of ${body}, which reads it row by row."),
      {.name = "maxResultSize",
       .type = size,
       .doc = "A message fails if its rows or its text need more memory.",
       .fallback = "512MB",
       .minimum = 1},
  };
  for (const std::string name :
       {"header", "quote", "escape", "commentMarker", "nullString", "recordSeparator"})
    out.push_back(flag(name + "Disabled", "Turns `" + name + "` off."));
  return out;
}

}  // namespace

ConfigSpec format_spec() {
  ConfigSpec spec;
  spec.name = "csv";
  spec.title = "CSV";
  spec.doc = "Delimited text to a list of rows and back. A row is a list or a map of texts.";
  spec.scalar = "delimiter";
  spec.options = option_specs();
  spec.options.push_back(codec::content_type_option(kCsvType));
  spec.foreign = {{"formatName", "write `format`"},
                  {"formatRef", "write `format` and the options that differ from it"},
                  {"marshallerFactoryRef", "shape the rows in a step before marshal"},
                  {"recordConverterRef", "convert the rows in a step after unmarshal"}};
  spec.example = "- unmarshal:\n    csv: {delimiter: \";\", useMaps: true}\n";
  return spec;
}

std::optional<Options> read_options(const Config& config, Diagnostics& diagnostics) {
  return OptionReader(config, diagnostics).read();
}

}  // namespace drom::csv
