// Any metadata value of an S3 object can be decoded, and any text survives its encoding.
#include "connectors/aws2_s3/metadata.hpp"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(data, data + size);
  DROM_ASSERT(drom::s3::decode_words(text).size() <= size);
  const std::string encoded = drom::s3::encode_words(text);
  DROM_ASSERT(!drom::has_header_injection(encoded));
  DROM_ASSERT(drom::s3::decode_words(encoded) == text);
  return 0;
}
