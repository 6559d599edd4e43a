// Base64 as a data format, with the line breaks of MIME by default.
#include "base/base64.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "codec/binary.hpp"
#include "codec/options.hpp"
#include "drom/spi/data_format.hpp"
#include "model/body_text.hpp"

namespace drom {
namespace {

constexpr std::string_view kBase64Type = "text/plain";

class Base64Format final : public DataFormat {
 public:
  explicit Base64Format(const Config& config)
      : line_(std::max<int64_t>(config.integer("lineLength"), 0) / 4 * 4),
        separator_(config.given("lineSeparator") ? config.text("lineSeparator") : "\r\n"),
        url_safe_(config.flag("urlSafe")),
        type_(codec::type_if_wanted(config, kBase64Type)) {}

  Result<Value> marshal(const Value& body) const override {
    const Result<std::string_view> bytes = codec::bytes_of(body, "base64");
    if (!bytes) return bytes.error();
    std::string letters = encode_base64(*bytes);
    if (url_safe_) {
      std::ranges::replace(letters, '+', '-');
      std::ranges::replace(letters, '/', '_');
      letters.erase(letters.find_last_not_of('=') + 1);
    }
    if (line_ == 0) return Value(std::move(letters));
    std::string out;
    for (size_t at = 0; at < letters.size(); at += line_)
      out.append(letters, at, line_).append(separator_);
    return Value(std::move(out));
  }
  Result<Value> unmarshal(const Value& body) const override {
    std::string buffer;
    Result<std::string_view> text = codec::bytes_of(body, "base64");
    if (text) text = text_to_parse(body, buffer);
    if (!text) return text.error();
    std::string letters(*text);
    for (const char c : separator_) std::ranges::replace(letters, c, '\n');
    return codec::unpacked(read_base64(letters));
  }
  std::string_view content_type() const override { return type_; }

 private:
  size_t line_;
  std::string separator_;
  bool url_safe_;
  std::string_view type_;
};

ConfigSpec base64_spec() {
  ConfigSpec spec;
  spec.name = "base64";
  spec.title = "Base64";
  spec.doc = "Bytes to base64 text and back. Unmarshal reads both alphabets, padded or not.";
  spec.options = {
      {.name = "lineLength",
       .type = OptionType::integer,
       .doc = "Letters in a line, rounded down to a multiple of 4; 0 writes no line breaks.",
       .fallback = "76"},
      {.name = "lineSeparator", .doc = "Ends each line, also the last; CR LF by default."},
      flag("urlSafe", "Writes - and _ instead of + and /, and no padding."),
      codec::content_type_option(kBase64Type),
  };
  spec.example = "- marshal:\n    base64: {lineLength: 0}\n";
  return spec;
}

std::unique_ptr<DataFormat> make_base64(const Config& config, BuildContext& context) {
  const auto is_letter = [](char c) { return is_letter_or_digit(c, "+/-_="); };
  if (std::ranges::any_of(config.text("lineSeparator"), is_letter))
    return codec::refuse(Error(ErrorKind::config, "lineSeparator contains a letter of base64",
                               R"(write a line break in double quotes: "\n")"),
                         config.where("lineSeparator"), context);
  return std::make_unique<Base64Format>(config);
}

}  // namespace

void register_base64_format(Registry& registry) {
  registry.add_format(
      {.name = "base64", .spec = base64_spec, .make = make_base64, .always_sets_type = false});
  registry.allow_copies(PartKind::format, "base64");
}

}  // namespace drom
