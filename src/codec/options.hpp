// Options and schema files that several data formats and validators share. Load time.
#pragma once

#include <filesystem>
#include <string>

#include "codec/type_name.hpp"
#include "drom/spi/build_context.hpp"
#include "spi/step_support.hpp"

namespace drom::codec {

OptionSpec result_size_option();        // maxResultSize
OptionSpec decompressed_size_option();  // maxDecompressedSize
OptionSpec tree_type_option();          // unmarshalType
OptionSpec naming_option();             // includeType
// contentTypeHeader, for a format whose type Camel does not set.
OptionSpec content_type_option(std::string_view type);
// `type`, or "" if that option is off.
std::string_view type_if_wanted(const Config& config, std::string_view type);
Naming naming_of(const Config& config);
// Adds contentTypeHeader, unmarshalType and the options that configure Jackson's Java objects.
void add_mapper_options(ConfigSpec& spec, const std::string& content_type);

// Each of these reports the problem and returns false or null.
bool check_tree_type(const Config& config, std::string_view option, BuildContext& context);
std::nullptr_t refuse(const Error& error, const Location& where, BuildContext& context);

// Makes a format for an endpoint. `texts` are options whose placeholders are resolved.
Result<std::unique_ptr<DataFormat>> format_from(const FormatInfo& info, const Config& options,
                                                BuildContext& context);
Result<std::unique_ptr<DataFormat>> format_from_texts(
    const FormatInfo& info, const std::vector<std::pair<std::string, std::string>>& texts,
    const Location& where, BuildContext& context);

// Finds `file:NAME` in the working directory, then beside the route file; `classpath:NAME` and a
// bare name in the opposite order.
Result<std::filesystem::path> find_schema(std::string_view name, const Location& where);
Result<std::string> read_schema(const Result<std::filesystem::path>& path);
Result<Value> read_json_schema(const Result<std::filesystem::path>& path);

}  // namespace drom::codec
