// The data format zipFile: a body to an archive of one file, and an archive to its files.
#include "base/lazy_library.hpp"
#include "codec/binary.hpp"
#include "codec/options.hpp"
#include "drom/spi/data_format.hpp"
#include "formats/zip/archive.hpp"
#include "model/part_bytes.hpp"

namespace drom {
namespace {

constexpr std::string_view kFileName = "CamelFileName";
constexpr std::string_view kZipType = "application/zip";

HeaderOrigin origin_of_name(const Headers& headers, HeaderOrigin otherwise) {
  for (const Headers::Entry& entry : headers)
    if (iequals(entry.first, kFileName)) return entry.origin;
  return otherwise;
}

// What the Finder adds to an archive.
bool is_of_macos(const archive::File& file) {
  return file.name.starts_with("__MACOSX/") || ("/" + file.name).ends_with("/.DS_Store");
}

class ZipFormat final : public DataFormat {
 public:
  ZipFormat(const Config& config, BuildContext& context)
      : clock_(context.clock()),
        rng_(context.rng()),
        as_list_(config.flag("usingIterator")),
        keeps_folders_(as_list_ && config.flag("allowEmptyDirectory")),
        keeps_path_(config.flag("preservePathElements")),
        bytes_max_(config.integer("maxDecompressedSize")),
        entries_max_(config.integer("maxEntries")),
        type_(codec::type_if_wanted(config, kZipType)) {}

  Result<Value> marshal(const Value& body) const override {
    Headers unused;
    return marshal_with_headers(body, unused);
  }
  Result<Value> marshal_with_headers(const Value& body, Headers& headers) const override {
    const Result<std::string_view> content = codec::bytes_of(body, "zipFile");
    if (!content) return content.error();
    const Value* const given = headers.find(kFileName);
    const std::string path = given && !given->is_null() ? given->to_text() : rng_.uuid();
    const std::string name = path.substr(path.rfind('/') + 1);
    Result<std::string> packed =
        archive::pack(keeps_path_ && !name.empty() ? path : name, *content, clock_.wall());
    if (!packed) return packed.error();
    headers.set(kFileName, name + ".zip", origin_of_name(headers, HeaderOrigin::route));
    return Value(Bytes(std::move(*packed)));
  }
  Result<Value> unmarshal(const Value& body) const override {
    Headers unused;
    return unmarshal_with_headers(body, unused);
  }
  Result<Value> unmarshal_with_headers(const Value& body, Headers& headers) const override {
    const Result<std::string_view> bytes = codec::bytes_of(body, "zipFile");
    if (!bytes) return bytes.error();
    Result<std::vector<archive::File>> files = archive::unpack(*bytes, bytes_max_, entries_max_);
    if (!files) return files.error();
    std::erase_if(*files, is_of_macos);
    if (!keeps_folders_)
      std::erase_if(*files, [](const archive::File& file) {
        return file.name.ends_with('/') && file.content.empty();
      });
    // The names inside can choose a file to write only if the archive's own name could.
    const HeaderOrigin origin = origin_of_name(headers, HeaderOrigin::parameter);
    if (as_list_) return to_parts(*files, origin);
    if (files->size() != 1)
      return Error(ErrorKind::data,
                   "the zip archive has " + std::to_string(files->size()) + " files, expected one",
                   "set usingIterator: true, and split the body");
    headers.set(kFileName, files->front().name, origin);
    return codec::unpacked(std::move(files->front().content));
  }
  std::string_view content_type() const override { return type_; }

 private:
  static Value to_parts(std::vector<archive::File>& files, HeaderOrigin origin) {
    List out;
    for (archive::File& file : files) {
      Headers own;
      own.set("zipFileName", file.name);
      own.set(kFileName, file.name, origin);
      out.push_back(part_bytes(std::move(file.content), std::move(own)));
    }
    return out;
  }

  Clock& clock_;
  Rng& rng_;
  bool as_list_;
  bool keeps_folders_;
  bool keeps_path_;
  size_t bytes_max_;
  int64_t entries_max_;
  std::string_view type_;
};

ConfigSpec zip_spec() {
  ConfigSpec spec;
  spec.name = "zipFile";
  spec.title = "Zip File";
  spec.doc = "Packs the body into a zip archive, or unpacks one. CamelFileName names the file.";
  spec.options = {
      flag("usingIterator", "Unmarshal gives a list of all files, for split."),
      flag("allowEmptyDirectory", "That list has an empty item for each folder."),
      flag("preservePathElements", "Marshal keeps the folders of CamelFileName."),
      codec::decompressed_size_option(),
      codec::content_type_option(kZipType),
      {.name = "maxEntries",
       .type = OptionType::integer,
       .doc = "A message fails if its archive has more files and folders.",
       .fallback = "10000",
       .minimum = 1},
  };
  spec.example = "- unmarshal:\n    zipFile: {usingIterator: true}\n";
  return spec;
}

std::unique_ptr<DataFormat> make_zip(const Config& config, BuildContext& context) {
  if (const Result<void> loaded = load_libraries("zip"); !loaded)
    return codec::refuse(loaded.error(), config.where(), context);
  return std::make_unique<ZipFormat>(config, context);
}

}  // namespace

void register_zip_format(Registry& registry) {
  registry.add_format(
      {.name = "zipFile", .spec = zip_spec, .make = make_zip, .always_sets_type = false});
  registry.allow_copies(PartKind::format, "zipFile");
}

}  // namespace drom
