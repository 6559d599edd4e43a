// TYPE|WRITER'S SCHEMA|READER'S SCHEMA|RECORD. Each part is refused or read.
#include <array>

#include "formats/schema_registry/codec.hpp"
#include "formats/schema_registry/schema_id.hpp"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace drom::schema_registry;
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  std::array<std::string, 3> parts;
  for (std::string& part : parts) {
    part = rest.substr(0, rest.find('|'));
    rest.remove_prefix(std::min(rest.size(), part.size() + 1));
  }
  const CodecOptions options{.message_type = "", .bytes_max = size_t{4} << 20};
  const auto writer = make_codec(parts[0], parts[1], {}, options);
  const auto reader = make_codec(parts[0], parts[2], {}, options);
  const auto id = take_id(rest);
  if (!writer || !id) return 0;
  const std::string path = path_of(*id);
  DROM_ASSERT(id->size() == 5 || guid_id(path.substr(path.rfind('/') + 1)) == *id);
  const auto value = (*writer)->read(rest, rest, reader ? reader->get() : nullptr);
  std::string prefix;
  if (value) static_cast<void>((*writer)->write(*value, prefix));
  return 0;
}
