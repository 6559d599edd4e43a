// Any bytes give the same rows or the same error, wherever their chunks end.
#include "formats/csv/table.hpp"
#include "support/chunked.hpp"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace drom::csv;
  std::vector<Options> all(4);
  all[1].maps = true;
  all[1].skip_lines = 1;
  all[2].maps = true;
  all[2].guesses = ",;\t|";
  all[2].title = Title::evident;
  all[3].dialect = {.delimiter = "||",
                    .escape = '\\',
                    .comment = '#',
                    .skips_empty_lines = false,
                    .skips_spaces = true,
                    .trailing_delimiter = true};
  for (Options& options : all) {
    options.bytes_max = SIZE_MAX;
    drom::testing::check_chunks([&] { return std::make_unique<Table>(options); },
                                {reinterpret_cast<const char*>(data), size});
  }
  return 0;
}
