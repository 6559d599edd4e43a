// Any bytes are refused or read as an AMQP message; what was read survives encoding and decoding.
#include <cstdint>

#include "drom/base/assert.hpp"
#include "net/amqp/message.hpp"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace drom::amqp;
  drom::Result<WireMessage> first = decode_message({reinterpret_cast<const char*>(data), size});
  if (!first) return 0;
  const std::string written = encode(*first);
  const drom::Result<WireMessage> second = decode_message(written);
  DROM_ASSERT(second.ok());
  DROM_ASSERT(encode(*second) == written);
  DROM_ASSERT(first->body.empty() || second->body == first->body);
  from_value(to_value(first->properties));
  take_body(*first).to_text();
  return 0;
}
