// Finds the delimiter and the header row in the beginning of a CSV text. Pure functions.
#pragma once

#include "formats/csv/options.hpp"

namespace drom::csv {

// How much of the text is looked at.
inline constexpr size_t kSampleBytes = 128 * 1024;
inline constexpr size_t kSampleRows = 20;

// Sets what is to be guessed of `dialect`. Returns the number of bytes above the table.
// Two delimiters that fit equally well are a data error.
Result<size_t> find_layout(std::string_view text, const Options& options, Dialect& dialect);

bool is_number(const Value& field);
bool is_blank(const Value& field);

}  // namespace drom::csv
