// A client's TLS context that accepts exactly one certificate, whatever it names. Load time.
#pragma once

#include "net/stream/tls.hpp"

namespace drom::http {

Result<TlsContext> pinned_tls(const std::string& file);

}  // namespace drom::http
