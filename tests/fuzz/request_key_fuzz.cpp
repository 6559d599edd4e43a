// Any Idempotency-Key is refused or read; a key that was read is the same when it is sent quoted.
#include "connectors/platform_http/request_key.hpp"

namespace {

drom::Result<std::string> key_in(std::string_view field) {
  drom::Headers headers;
  headers.set(drom::http::kKeyHeader, drom::Value(field));
  return drom::http::request_key(headers);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const drom::Result<std::string> key = key_in({reinterpret_cast<const char*>(data), size});
  if (!key) return 0;
  DROM_ASSERT(!key->empty() && key->size() <= 255 && !drom::has_header_injection(*key));
  std::string quoted = "\"";
  for (const char c : *key) quoted.append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
  DROM_ASSERT(*key_in(quoted + '"') == *key);
  return 0;
}
