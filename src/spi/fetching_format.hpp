// A data format that gets its schemas from a server. Event loop thread only.
#pragma once

#include "drom/spi/data_format.hpp"
#include "drom/spi/processor.hpp"

namespace drom {

enum class Conversion : uint8_t { marshal, unmarshal };

class FetchingFormat : public DataFormat {
 public:
  // Whether the options suffice for this conversion. Load time.
  virtual Result<void> check(Conversion conversion) const = 0;
  // Gets what the conversion of this message needs. The caller must not wait between the two.
  virtual async<Result<void>> fetch(Conversion conversion, const Value& body,
                                    const Headers& headers) = 0;
};

// Makes the plain `step`, which owns `format`, wait for fetch(). Other formats leave it unchanged.
// The step converts `variable`, or the body if that is empty.
Result<Step> after_fetch(Step step, DataFormat& format, Conversion conversion,
                         std::string variable = {});

}  // namespace drom
