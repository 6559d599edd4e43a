// The data formats gzipDeflater (RFC 1952) and zipDeflater (zlib, RFC 1950).
#include "codec/binary.hpp"
#include "codec/options.hpp"
#include "drom/spi/data_format.hpp"

namespace drom {
namespace {

using codec::Framing;

const char* name_of(Framing framing) {
  return framing == Framing::gzip ? "gzipDeflater" : "zipDeflater";
}

std::string_view type_of(Framing framing) {
  return framing == Framing::gzip ? "application/gzip" : "application/zlib";
}

class Deflater final : public DataFormat {
 public:
  Deflater(Framing framing, const Config& config)
      : framing_(framing),
        level_(static_cast<int>(config.integer("compressionLevel"))),
        bytes_max_(config.integer("maxDecompressedSize")),
        type_(codec::type_if_wanted(config, type_of(framing))) {}

  Result<Value> marshal(const Value& body) const override {
    const Result<std::string_view> bytes = codec::bytes_of(body, name_of(framing_));
    if (!bytes) return bytes.error();
    Result<std::string> packed = codec::compress(*bytes, framing_, level_);
    if (!packed) return packed.error();
    return Value(Bytes(std::move(*packed)));
  }
  Result<Value> unmarshal(const Value& body) const override {
    const Result<std::string_view> bytes = codec::bytes_of(body, name_of(framing_));
    if (!bytes) return bytes.error();
    return codec::unpacked(codec::decompress(*bytes, framing_, bytes_max_));
  }
  std::string_view content_type() const override { return type_; }

 private:
  Framing framing_;
  int level_;
  size_t bytes_max_;
  std::string_view type_;
};

template <Framing kFraming>
ConfigSpec deflater_spec() {
  ConfigSpec spec;
  spec.name = name_of(kFraming);
  spec.title = kFraming == Framing::gzip ? "GZip Deflater" : "Zip Deflater";
  spec.doc = kFraming == Framing::gzip
                 ? "Compresses and unpacks the body as gzip does."
                 : "Compresses and unpacks a zlib stream; zipFile is for archives.";
  spec.options = {
      {.name = "compressionLevel",
       .type = OptionType::integer,
       .doc = "From 0 (none) to 9 (smallest); -1 is 6.",
       .fallback = "-1",
       .minimum = -1,
       .maximum = 9},
      codec::decompressed_size_option(),
      codec::content_type_option(type_of(kFraming)),
  };
  spec.example = "- marshal:\n    " + spec.name + ": {}\n";
  return spec;
}

template <Framing kFraming>
FormatInfo deflater() {
  return {.name = name_of(kFraming),
          .spec = deflater_spec<kFraming>,
          .make = [](const Config& config, BuildContext&) -> std::unique_ptr<DataFormat> {
            return std::make_unique<Deflater>(kFraming, config);
          },
          .always_sets_type = false};
}

}  // namespace

void register_deflate_format(Registry& registry) {
  registry.add_format(deflater<Framing::gzip>());
  registry.add_format(deflater<Framing::zlib>());
  for (const char* const name : {"gzipDeflater", "zipDeflater"})
    registry.allow_copies(PartKind::format, name);
}

}  // namespace drom
