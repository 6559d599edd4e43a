// The options of Jackson that change what json and jacksonXml do with trees. Immutable.
#pragma once

#include "codec/options.hpp"

namespace drom::codec {

struct Jackson {
  bool pretty = false;
  bool sets_content_type = true;
  bool list = false;
  bool writes_nulls = true;
  bool writes_empty = true;
  bool sorts_keys = false;
  bool wraps_root = false;
  bool unwraps_single = false;
  bool times_as_numbers = false;
  bool single_as_list = false;
  bool unique_keys = false;
  bool refuses_rest = true;  // text after the value
  size_t text_max = 0;       // 0: no limit

  static void add_options(ConfigSpec& spec, const std::string& content_type);
  static std::optional<Jackson> read(const Config& config, BuildContext& context);  // or reports

  Value before_writing(const Value& value) const;
  Result<Value> after_reading(Result<Value> value) const;
};

// maxResultSize of the JSON formats.
OptionSpec json_size_option();
// Fails for NaN and the infinities, which JSON has no words for, and as check_labelled() does.
Result<void> check_writable(const Value& value);

// The Java class of such a value, which Jackson takes as the name of the root.
std::string_view java_name(const Value& value);

}  // namespace drom::codec
