// Any input is refused or read, as a connection string and as a received message.
#include "connectors/azure_servicebus/message.hpp"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace drom::servicebus;
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto access = parse_connection_string(text); access && access->signature.empty())
    DROM_ASSERT(std::ranges::count(make_token(*access, text, 1), '&') == 3);
  if (const auto wire = drom::amqp::decode_message(text))
    if (const auto message = from_wire(*wire, lock_token(text)))
      for (const auto& header : message->headers) DROM_ASSERT(!header.first.starts_with("Camel"));
  return 0;
}
