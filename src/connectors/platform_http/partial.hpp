// Conditional and range requests for files. RFC 9110, 13.2.2 and 14.2. Pure.
#pragma once

#include <cstdint>

#include "drom/base/time.hpp"
#include "drom/model/headers.hpp"

namespace drom::http {

struct Partial {
  int status = 200;  // 200, 206, 304, 412, 416
  uint64_t begin = 0;
  uint64_t end = 0;  // exclusive
};

// Sets ETag and Last-Modified of a file, unless the route has set others.
void describe_file(Headers& headers, uint64_t size, WallTime modified);

// `headers` has the fields of the request, and ETag and Last-Modified of a file of `size` bytes.
// Several ranges at once get the whole file, as RFC 9110 allows.
Partial partial_answer(const Headers& headers, uint64_t size);

}  // namespace drom::http
