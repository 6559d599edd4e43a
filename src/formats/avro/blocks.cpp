#include "formats/avro/blocks.hpp"

#include <zlib.h>

#include <array>
#include <memory>

#include "base/byte_order.hpp"
#include "base/lazy_library.hpp"
#include "codec/binary.hpp"
#include "config/option_value.hpp"

#ifdef DROM_SNAPPY
#include <snappy-c.h>
#endif
#ifdef DROM_ZSTD
#include <zstd.h>
#endif

namespace drom::avro {
namespace {

[[maybe_unused]] Error too_large(size_t bytes_max) {
  return Error(ErrorKind::data,
               "a block unpacks to more than " + std::to_string(bytes_max) + " bytes",
               "raise maxResultSize");
}

#ifdef DROM_SNAPPY
// The block ends with the CRC-32 of its result, big-endian.
Result<std::string> unpack_snappy(std::string_view block, size_t bytes_max) {
  if (const Result<void> loaded = load_libraries("snappy"); !loaded) return loaded.error();
  const Error invalid(ErrorKind::data, "a block is not valid snappy data with a checksum");
  if (block.size() < 4) return invalid;
  const uint64_t checksum = big_endian(block.substr(block.size() - 4));
  block.remove_suffix(4);
  size_t size = 0;
  if (snappy_uncompressed_length(block.data(), block.size(), &size) != SNAPPY_OK) return invalid;
  if (size > bytes_max) return too_large(bytes_max);
  // The block only claims this size, so it is checked before the memory is taken.
  if (snappy_validate_compressed_buffer(block.data(), block.size()) != SNAPPY_OK) return invalid;
  std::string out(size, '\0');
  if (snappy_uncompress(block.data(), block.size(), out.data(), &size) != SNAPPY_OK) return invalid;
  if (crc32_z(0, reinterpret_cast<const Bytef*>(out.data()), out.size()) != checksum)
    return Error(ErrorKind::data, "a snappy block does not match its checksum");
  return out;
}
#endif

#ifdef DROM_ZSTD
// As a stream, because Java's frames do not state their size.
Result<std::string> unpack_zstd(std::string_view block, size_t bytes_max) {
  if (const Result<void> loaded = load_libraries("zstd"); !loaded) return loaded.error();
  const std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> context(ZSTD_createDCtx(),
                                                                   ZSTD_freeDCtx);
  if (!context) return Error(ErrorKind::transient, "no memory to unpack");
  ZSTD_inBuffer input{block.data(), block.size(), 0};
  std::string out;
  for (std::array<char, 16384> piece{};;) {
    ZSTD_outBuffer output{piece.data(), piece.size(), 0};
    const size_t wanted = ZSTD_decompressStream(context.get(), &output, &input);
    if (ZSTD_isError(wanted) != 0)
      return Error(ErrorKind::data,
                   std::string("a zstandard block is invalid: ") + ZSTD_getErrorName(wanted));
    if (output.pos > bytes_max - out.size()) return too_large(bytes_max);
    out.append(piece.data(), output.pos);
    if (input.pos < input.size) continue;
    if (wanted == 0) return out;
    if (output.pos < output.size) return Error(ErrorKind::data, "a zstandard block ends too early");
  }
}
#endif

}  // namespace

Result<std::string> unpack_block(std::string_view method, std::string_view block,
                                 size_t bytes_max) {
  if (method == "null") return std::string(block);
  if (method == "deflate") return codec::decompress(block, codec::Framing::none, bytes_max);
#ifdef DROM_SNAPPY
  if (method == "snappy") return unpack_snappy(block, bytes_max);
#endif
#ifdef DROM_ZSTD
  if (method == "zstandard") return unpack_zstd(block, bytes_max);
#endif
  if (method == "snappy" || method == "zstandard")
    return Error(ErrorKind::config, "this build was made without the codec " + in_quotes(method),
                 "build it with libsnappy-dev and libzstd-dev");
  return Error(ErrorKind::data, "the codec " + in_quotes(method) + " is not supported",
               "write the file with deflate, snappy or zstandard");
}

}  // namespace drom::avro
