// A stream that `marshal` writes on demand, row by row, from the rows of a lazy `unmarshal`. A step
// that reads the body gets the whole text. Event loop thread.
#pragma once

#include "drom/rt/body_stream.hpp"
#include "drom/spi/data_format.hpp"

namespace drom {

// `source` has a stream; `format` outlives the exchange. Errors in the rows appear on reading.
std::shared_ptr<BodyStream> written_rows(Message source, const DataFormat& format);

}  // namespace drom
