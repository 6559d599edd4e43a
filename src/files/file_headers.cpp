#include "files/file_headers.hpp"

#include "model/body_text.hpp"
#include "rt/files/file_name.hpp"

namespace drom::file {

Headers headers_of(const FileInfo& info, const std::string& absolute, const std::string& path) {
  const std::string full = joined(absolute, info.name);
  Headers out;
  out.reserve(11);
  out.append("CamelFileName", text_or_undecoded(info.name));
  out.append("CamelFileNameOnly", text_or_undecoded(base_of(info.name)));
  out.append("CamelFileNameConsumed", text_or_undecoded(info.name));
  out.append("CamelFileAbsolute", path.starts_with('/'));
  out.append("CamelFileAbsolutePath", text_or_undecoded(full));
  out.append("CamelFilePath", text_or_undecoded(joined(path, info.name)));
  out.append("CamelFileRelativePath", text_or_undecoded(info.name));
  out.append("CamelFileParent", text_or_undecoded(folder_of(joined(path, info.name))));
  out.append("CamelFileLength", info.size);
  out.append("CamelFileLastModified", info.modified_ms);
  out.append("CamelMessageTimestamp", info.modified_ms);
  return out;
}

}  // namespace drom::file
