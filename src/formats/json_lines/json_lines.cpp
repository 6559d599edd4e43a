// JSON Lines as a data format: one JSON value on each line, to a list and back.
#include <algorithm>

#include "base/json_rules.hpp"
#include "base/utf8.hpp"
#include "codec/jackson.hpp"
#include "drom/spi/data_format.hpp"
#include "model/body_text.hpp"
#include "spi/streaming.hpp"

namespace drom {
namespace {

class JsonLinesCutter final : public TextCutter {
 public:
  explicit JsonLinesCutter(size_t bytes_max) : rules_{.bytes_max = bytes_max} {}

  Result<size_t> cut(const TextWindow& window, List& out) override {
    const std::string_view text = window.text;
    size_t at = 0;
    while (at < text.size()) {
      const size_t end = std::min(text.find('\n', at), text.size());
      if (end == text.size() && !window.last) break;
      // Files that were joined have a byte order mark at the start of each.
      const std::string_view line = without_byte_order_mark(text.substr(at, end - at));
      if (line.find_first_not_of(std::string_view(" \t\r\x1A\0", 5)) != std::string_view::npos) {
        Result<Value> record = read_record(line);
        if (!record) return window.error(at, record.error().what, record.error().hint);
        out.push_back(std::move(*record));
      }
      at = std::min(end + 1, text.size());
    }
    return at;
  }

 private:
  Result<Value> read_record(std::string_view line) const {
    Result<Value> out = read_json(line, rules_);
    if (!out)
      out.error().hint = json_fits(line, rules_.bytes_max)
                             ? "each line needs one whole value; json reads a value of many lines"
                             : "raise maxResultSize of jsonLines";
    return out;
  }

  const JsonRules rules_;
};

class JsonLinesFormat final : public DataFormat, public CuttingFormat {
 public:
  explicit JsonLinesFormat(const Config& config)
      : bytes_max_(static_cast<size_t>(config.integer("maxResultSize"))),
        lazy_(config.flag("lazyLoad")),
        sets_content_type_(config.flag("contentTypeHeader")) {}

  Result<Value> marshal(const Value& body) const override {
    if (const Result<void> checked = codec::check_writable(body); !checked) return checked.error();
    std::string out;
    const auto write = [&](const Value& record) {
      append_json(out, record);
      out += '\n';
    };
    if (const List* const records = body.as_list())
      std::ranges::for_each(*records, write);
    else
      write(body);
    return Value(std::move(out));
  }
  Result<Value> unmarshal(const Value& body) const override {
    if (!body.is_text() && !body.is_bytes()) return body;  // the step warns
    std::string buffer;
    const Result<std::string_view> text = text_to_parse(body, buffer);
    if (!text) return text.error();
    const size_t list_bytes = sizeof(Value) * static_cast<size_t>(std::ranges::count(*text, '\n'));
    if (list_bytes > bytes_max_ || !json_fits(*text, bytes_max_ - list_bytes))
      return Error(ErrorKind::data,
                   "the records need more than " + std::to_string(bytes_max_) + " bytes of memory",
                   "raise maxResultSize of jsonLines, or use lazyLoad and a streaming split");
    List records;
    const Result<size_t> read = JsonLinesCutter(bytes_max_).cut({.text = *text}, records);
    if (!read) return read.error();
    return Value(std::move(records));
  }
  std::unique_ptr<TextCutter> cutter() const override {
    return lazy_ ? std::make_unique<JsonLinesCutter>(bytes_max_) : nullptr;
  }
  FormatTraits traits() const override { return {.writes_in_parts = true}; }
  std::string_view content_type() const override {
    return sets_content_type_ ? "application/x-ndjson" : "";
  }

 private:
  size_t bytes_max_;
  bool lazy_;
  bool sets_content_type_;
};

ConfigSpec json_lines_spec() {
  ConfigSpec spec;
  spec.name = "jsonLines";
  spec.title = "JSON Lines";
  spec.doc = "One JSON value on each line (JSONL, NDJSON), to a list and back.";
  spec.options = {
      flag("lazyLoad", "Reads a large file or a stream record by record, for a streaming split."),
      codec::json_size_option(),
      flag("contentTypeHeader", "Marshal sets the header Content-Type to application/x-ndjson.",
           "true"),
  };
  spec.example = "- unmarshal:\n    jsonLines: {}\n";
  return spec;
}

std::unique_ptr<DataFormat> make_json_lines(const Config& config, BuildContext&) {
  return std::make_unique<JsonLinesFormat>(config);
}

}  // namespace

void register_json_lines_format(Registry& registry) {
  registry.add_format({.name = "jsonLines", .spec = json_lines_spec, .make = make_json_lines});
  registry.allow_copies(PartKind::format, "jsonLines");
}

}  // namespace drom
