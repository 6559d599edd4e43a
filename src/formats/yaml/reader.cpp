#include <yaml.h>

#include <map>

#include "base/base64.hpp"
#include "base/text.hpp"
#include "codec/binary.hpp"
#include "codec/walk.hpp"
#include "config/option_value.hpp"
#include "formats/yaml/document.hpp"
#include "model/body_text.hpp"

namespace drom::yaml {
namespace {

std::string text_of(const yaml_char_t* text) {
  return text ? reinterpret_cast<const char*>(text) : "";
}

// The standard tags in their short form: !!int.
std::string tag_of(const yaml_char_t* tag) {
  constexpr std::string_view kStandard = "tag:yaml.org,2002:";
  const std::string text = text_of(tag);
  return text.starts_with(kStandard) ? "!!" + text.substr(kStandard.size()) : text;
}

class Reader {
 public:
  Reader(std::string_view text, const Options& options) : text_(text), options_(options) {
    const int initialised = yaml_parser_initialize(&parser_);
    DROM_ASSERT(initialised);
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const yaml_char_t*>(text.data()),
                                 text.size());
  }
  Reader(const Reader&) = delete;
  ~Reader() {
    yaml_event_delete(&event_);
    yaml_parser_delete(&parser_);
  }

  Result<Value> read() {
    Value out;
    if (next() && next(YAML_STREAM_END_EVENT) && next()) {
      out = node(0);
      if (next() && next(YAML_STREAM_END_EVENT))
        fail("a second document begins", "split the text at --- first");
    }
    if (error_) return *error_;
    return out;
  }

 private:
  // An alias shares its value, but counts in full: whoever writes the tree expands it.
  struct Anchor {
    Value value;
    size_t bytes = 0;
    size_t height = 0;
  };

  // False after an error and at the event `end`.
  bool next(yaml_event_type_t end = YAML_NO_EVENT) {
    if (error_) return false;
    yaml_event_delete(&event_);
    if (yaml_parser_parse(&parser_, &event_)) return event_.type != end;
    const std::string problem = parser_.problem ? parser_.problem : "out of memory";
    if (parser_.error == YAML_READER_ERROR)
      error_ = error_in_line(text_, parser_.problem_offset, "invalid YAML: " + problem, "");
    event_.start_mark = parser_.problem_mark;
    fail(problem);
    return false;
  }

  Value fail(const std::string& what, std::string hint = {}) {
    if (!error_)
      error_.emplace(ErrorKind::data,
                     "invalid YAML in line " + std::to_string(event_.start_mark.line + 1) +
                         ", column " + std::to_string(event_.start_mark.column + 1) + ": " + what,
                     std::move(hint));
    return {};
  }

  void count(size_t bytes, size_t depth) {
    bytes_ += bytes;
    deepest_ = std::max(deepest_, depth);
    if (depth > codec::kDepthMax)
      fail("nested deeper than " + std::to_string(codec::kDepthMax) + " levels");
    if (bytes_ > options_.bytes_max)
      fail("the result needs more than " + std::to_string(options_.bytes_max) + " bytes",
           "raise maxResultSize");
  }

  Value node(size_t depth) {
    if (event_.type == YAML_ALIAS_EVENT) return alias(depth);
    // The events of scalars, lists and maps all begin with anchor and tag.
    const std::string anchor = text_of(event_.data.scalar.anchor);
    const std::string tag = tag_of(event_.data.scalar.tag);
    const size_t bytes_before = bytes_;
    const size_t deepest_before = std::exchange(deepest_, depth);
    count(sizeof(Object::Entry), depth);
    Value out;
    if (event_.type == YAML_SCALAR_EVENT) {
      out = scalar(tag);
    } else if (!tag.empty() && tag != "!" && tag != "!!seq" && tag != "!!map") {
      fail("the tag " + in_quotes(tag) + " is not supported");
    } else if (event_.type == YAML_MAPPING_START_EVENT) {
      out = map(depth + 1);
    } else {
      out = List();
      while (next(YAML_SEQUENCE_END_EVENT)) out.list().push_back(node(depth + 1));
    }
    if (!anchor.empty()) anchors_[anchor] = {out, bytes_ - bytes_before, deepest_ - depth};
    deepest_ = std::max(deepest_, deepest_before);
    return out;
  }

  Value alias(size_t depth) {
    const std::string name = text_of(event_.data.alias.anchor);
    const auto found = anchors_.find(name);
    if (found == anchors_.end())
      return fail("the alias " + in_quotes(name) + " names no complete value");
    const auto& [value, bytes, height] = found->second;
    if ((value.is_list() || value.is_object()) && ++aliases_ > options_.aliases_max)
      return fail("too many aliases of lists and maps", "raise maxAliasesForCollections");
    count(bytes, depth + height);
    return value;
  }

  void report_conversion(std::string_view what) {
    const Result<void> fine =
        options_.site.guessed(Guess::lossy_conversion, what, "have the sender put it in quotes");
    if (!fine && !error_) error_ = fine.error();
  }

  void check_base(std::string_view text, int64_t number) {
    if (text.find(':') != kNone)
      report_conversion("YAML 1.1 reads digits with a colon in base 60, so 1:30 is 90");
    else if (number > 7 && text.front() == '0' && is_digit(text[1]))
      report_conversion("YAML 1.1 reads digits with a leading zero in base 8, so 010 is 8");
  }

  Value scalar(const std::string& tag) {
    const auto& event = event_.data.scalar;
    const std::string_view text(reinterpret_cast<const char*>(event.value), event.length);
    count(text.size(), 0);
    if (tag == "!" || tag == "!!str" || tag == "!!timestamp" ||
        (tag.empty() && !event.plain_implicit))
      return text;
    if (tag == "!!binary") {
      Result<std::string> bytes = read_base64(text);
      return bytes ? Bytes(std::move(*bytes)) : fail(bytes.error().what);
    }
    Value out = typed_scalar(text).value_or(text);
    if (tag.empty() && out.is_int()) check_base(text, *out.as_int());
    if (tag.empty() || (tag == "!!null" && out.is_null()) || (tag == "!!bool" && out.is_bool()) ||
        ((tag == "!!int" || tag == "!!float") && out.is_number()))
      return out;
    return fail("the tag " + in_quotes(tag) + " is not supported for this value");
  }

  Value map(size_t depth) {
    codec::ObjectBuilder out;
    while (next(YAML_MAPPING_END_EVENT)) {
      const bool plain = event_.type == YAML_SCALAR_EVENT && event_.data.scalar.plain_implicit;
      const Value key = node(depth);
      // Of the spellings of a Boolean, only true and false have more than three letters.
      if (plain && key.is_bool() && event_.data.scalar.length <= 3)
        report_conversion("YAML 1.1 turns the keys on, off, yes and no into true and false");
      if (key.is_list() || key.is_object() || key.is_bytes())
        fail("a key must be a text or a number");
      if (!next()) break;
      Value value = node(depth);
      if (plain && key.raw() == "<<") {
        for (const Value& source : value.is_list() ? *value.as_list() : List(1, value))
          merge(source, out);
      } else {
        out.slot(key.is_null() ? "null" : key.to_text()).first = std::move(value);
      }
    }
    return out.take();
  }

  void merge(const Value& source, codec::ObjectBuilder& into) {
    if (!source.is_object()) fail("<< needs a map or a list of maps");
    if (error_) return;
    for (const auto& [name, value] : *source.as_object())
      if (auto [slot, is_new] = into.slot(name); is_new) slot = value;
  }

  std::string_view text_;
  const Options& options_;
  yaml_parser_t parser_{};
  yaml_event_t event_{};
  std::map<std::string, Anchor> anchors_;
  int64_t aliases_ = 0;
  size_t bytes_ = 0;
  size_t deepest_ = 0;
  std::optional<Error> error_;
};

}  // namespace

Result<Value> read_document(std::string_view text, const Options& options) {
  if (text.empty()) return Value();
  size_t directives = 0;  // libyaml needs quadratic time for them
  for (size_t at = text.find("%TAG"); at != std::string_view::npos;
       at = text.find("%TAG", at + 1)) {
    const bool in_line = at > 0 && text[at - 1] >= ' ' && text[at - 1] <= '~';
    if (!in_line && ++directives > 100)
      return error_in_line(text, at, "more than 100 %TAG directives", "");
  }
  return Reader(text, options).read();
}

}  // namespace drom::yaml
