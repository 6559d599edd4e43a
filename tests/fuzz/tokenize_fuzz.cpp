// Any bytes give the same parts or the same error, wherever their chunks end.
#include "languages/tokenize/cut.hpp"
#include "support/chunked.hpp"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace drom::tokenize;
  using drom::testing::check_chunks;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const Grouping grouping{
      .skip_first = size % 3 == 0, .group = 1 + size % 2, .joint = "+", .bytes_max = SIZE_MAX};
  for (const char* token : {"\n", ",,", "\r?\n", "\r\n?|\n", " ?[,;]+", "\\R"}) {
    const Separator separator = *read_separator(token, false);
    DROM_ASSERT(!separator.needs_whole_text);
    check_chunks([&] { return cut_at(separator, grouping); }, bytes);
  }
  check_chunks([&] { return cut_between({"[[", "]]"}, grouping); }, bytes);
  check_chunks([&] { return cut_between({"'", "'", true}, grouping); }, bytes);
  for (const char* parent : {"", "o", "*"})
    check_chunks([&] { return cut_elements("i", parent, grouping); }, bytes);
  return 0;
}
