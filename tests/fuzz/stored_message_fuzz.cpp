// Any bytes are refused or read; what was read can be stored and read again.
#include "durable/stored_message.hpp"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto first = drom::durable::restore_message({reinterpret_cast<const char*>(data), size});
  if (!first) return 0;
  const auto second = drom::durable::restore_message(*drom::durable::store_message(*first));
  DROM_ASSERT(second.ok() && second->message.body.raw() == first->message.body.raw());
  return 0;
}
