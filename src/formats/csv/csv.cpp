// CSV as a data format: delimited text to a list of rows and back.
#include <algorithm>
#include <mutex>

#include "codec/options.hpp"
#include "drom/spi/build_context.hpp"
#include "drom/spi/data_format.hpp"
#include "formats/csv/table.hpp"
#include "formats/csv/writer.hpp"
#include "model/body_text.hpp"
#include "spi/streaming.hpp"

namespace drom {
namespace csv {
namespace {

class Format final : public DataFormat, public CuttingFormat {
 public:
  Format(Options options, std::string_view type) : options_(std::move(options)), type_(type) {}

  Result<Value> marshal(const Value& body) const override {
    if (const List* const rows = body.as_list()) return write_rows(*rows, options_);
    if (body.is_object() && options_.header.empty() && !options_.writes_header)
      if (Result<void> fine = check_columns(*body.as_object()); !fine) return fine.error();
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
    Table table(options_);
    List rows;
    if (const Result<size_t> read = table.cut({.text = *text}, rows); !read) return read.error();
    if (options_.captures_header) headers.set("CamelCsvHeaderRecord", Value(table.names()));
    return Value(std::move(rows));
  }
  std::unique_ptr<TextCutter> cutter() const override {
    return options_.lazy ? std::make_unique<Table>(options_) : nullptr;
  }
  std::string_view content_type() const override { return type_; }

 private:
  // Single rows usually end up in one table, and each has only its own keys as columns.
  Result<void> check_columns(const Object& row) const {
    const std::lock_guard lock(mutex_);
    const auto [earlier, own] = std::ranges::mismatch(columns_, row, {}, {}, &Object::Entry::first);
    if (own == row.end()) return {};
    const bool moved = std::ranges::count(columns_, own->first) > 0 ||
                       (earlier != columns_.end() && row.find(*earlier));
    columns_.clear();
    for (const auto& [name, value] : row) columns_.emplace_back(name);
    if (!moved) return {};
    return options_.site.guessed(
        {Guess::lossy_conversion, "shifted-columns", Certainty::certain},
        "a key has another position than in the row before, so the columns shift",
        "name the columns with `header`, and add `skipHeaderRecord: true`");
  }

  Options options_;
  std::string_view type_;
  mutable std::vector<std::string> columns_;  // of the latest single row
  mutable std::mutex mutex_;                  // guards columns_
};

std::unique_ptr<DataFormat> make(const Config& config, BuildContext& context) {
  std::optional<Options> options = read_options(config, context.diagnostics());
  if (options) options->site = GuessSite(context, config.where("header"));
  return options ? std::make_unique<Format>(std::move(*options),
                                            codec::type_if_wanted(config, kCsvType))
                 : nullptr;
}

}  // namespace
}  // namespace csv

void register_csv_format(Registry& registry) {
  registry.add_format(
      {.name = "csv", .spec = csv::format_spec, .make = csv::make, .always_sets_type = false});
  registry.allow_copies(PartKind::format, "csv");
}

}  // namespace drom
