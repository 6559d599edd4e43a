// Any bytes give the same records or the same error, wherever their chunks end.
#include "spi/streaming.hpp"
#include "support/chunked.hpp"
#include "support/formats.hpp"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static drom::testing::Formats formats;
  static const auto format = formats.make("jsonLines", "lazyLoad=true");
  const auto& cutting = dynamic_cast<const drom::CuttingFormat&>(*format);
  drom::testing::check_chunks([&] { return cutting.cutter(); },
                              {reinterpret_cast<const char*>(data), size});
  return 0;
}
