#include "codec/binary.hpp"

#include <zlib.h>

#include "drom/base/json.hpp"
#include "model/body_text.hpp"

namespace drom::codec {
namespace {

int window_of(Framing framing) {
  return framing == Framing::gzip   ? MAX_WBITS + 16
         : framing == Framing::zlib ? MAX_WBITS
                                    : -MAX_WBITS;
}

void set_input(z_stream& stream, std::string_view bytes) {
  stream.next_in = const_cast<Bytef*>(reinterpret_cast<const Bytef*>(bytes.data()));  // only read
  stream.avail_in = static_cast<uInt>(bytes.size());
}

}  // namespace

Result<std::string_view> bytes_of(const Value& body, std::string_view format) {
  if (body.is_text() || body.is_bytes()) return body.raw();
  return Error(ErrorKind::data,
               std::string(format) + " needs text or bytes, but the body is " +
                   std::string(to_string(body.kind())),
               body.is_null() ? "" : "marshal it first, for example with json");
}

Result<Value> tree_of(const Value& body) {
  if (!body.is_text() && !body.is_bytes()) return body;
  std::string buffer;
  const Result<std::string_view> text = text_to_parse(body, buffer);
  if (!text) return body;
  const size_t first = text->find_first_not_of(" \t\r\n");
  const bool is_json = first != std::string_view::npos && first == text->find_first_of("{[");
  if (is_json) return parse_json(*text);
  return body.is_readable() ? Value(*text) : body;
}

Result<Value> unpacked(Result<std::string> bytes) {
  if (!bytes) return bytes.error();
  return Value(Bytes::received(Bytes(std::move(*bytes))));
}

Result<std::string> compress(std::string_view bytes, Framing framing, int level) {
  if (bytes.size() > INT32_MAX) return Error(ErrorKind::data, "cannot compress more than 2 GiB");
  z_stream stream{};
  if (deflateInit2(&stream, level, Z_DEFLATED, window_of(framing), 8, Z_DEFAULT_STRATEGY) != Z_OK)
    return Error(ErrorKind::transient, "no memory to compress");
  gz_header header{};
  header.os = 255;  // unknown, as Java writes it
  if (framing == Framing::gzip) deflateSetHeader(&stream, &header);
  // zlib reports the end only if room is left.
  std::string out(deflateBound(&stream, bytes.size()) + 16, '\0');
  set_input(stream, bytes);
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  const int result = deflate(&stream, Z_FINISH);
  out.resize(stream.total_out);
  out.shrink_to_fit();
  deflateEnd(&stream);
  if (result != Z_STREAM_END) return Error(ErrorKind::bug, "zlib has not finished compressing");
  return out;
}

Result<std::string> decompress(std::string_view bytes, Framing framing, size_t bytes_max) {
  if (bytes.size() > UINT32_MAX) return Error(ErrorKind::data, "cannot unpack more than 4 GiB");
  z_stream stream{};
  if (inflateInit2(&stream, window_of(framing)) != Z_OK)
    return Error(ErrorKind::transient, "no memory to unpack");
  const std::unique_ptr<z_stream, int (*)(z_stream*)> owner(&stream, inflateEnd);
  set_input(stream, bytes);
  const std::string subject = framing == Framing::gzip ? "the gzip data " : "the deflate data ";
  std::string out;
  for (char block[16 * 1024];;) {
    stream.next_out = reinterpret_cast<Bytef*>(block);
    stream.avail_out = sizeof block;
    const int result = inflate(&stream, Z_NO_FLUSH);
    const size_t count = sizeof block - stream.avail_out;
    if (count > bytes_max - out.size())
      return Error(ErrorKind::data,
                   subject + "unpacks to more than " + std::to_string(bytes_max) + " bytes",
                   framing == Framing::none ? "" : "raise maxDecompressedSize");
    out.append(block, count);
    if (result == Z_OK) continue;
    const size_t used = bytes.size() - stream.avail_in;
    if (result != Z_STREAM_END)
      return Error(ErrorKind::data,
                   subject + "is invalid at byte " + std::to_string(used) + ": " +
                       (stream.msg ? stream.msg : "it ends too early"),
                   bytes.starts_with("PK") ? "it looks like a zip archive: use zipFile" : "");
    // Python's Avro writers leave a part of a checksum behind a block, and tar pads with zeros.
    if (framing == Framing::none || bytes.find_first_not_of('\0', used) == std::string_view::npos)
      return out;
    inflateReset(&stream);  // a further member
  }
}

}  // namespace drom::codec
