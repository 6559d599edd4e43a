#include "files/file_headers.hpp"

#include "rt/files/file_name.hpp"

namespace drom::file {

Headers headers_of(const FileInfo& info, const std::string& absolute, const std::string& path) {
  const std::string full = joined(absolute, info.name);
  Headers out;
  out.reserve(11);
  out.append("CamelFileName", info.name);
  out.append("CamelFileNameOnly", base_of(info.name));
  out.append("CamelFileNameConsumed", info.name);
  out.append("CamelFileAbsolute", path.starts_with('/'));
  out.append("CamelFileAbsolutePath", full);
  out.append("CamelFilePath", joined(path, info.name));
  out.append("CamelFileRelativePath", info.name);
  out.append("CamelFileParent", folder_of(joined(path, info.name)));
  out.append("CamelFileLength", info.size);
  out.append("CamelFileLastModified", info.modified_ms);
  out.append("CamelMessageTimestamp", info.modified_ms);
  return out;
}

}  // namespace drom::file
