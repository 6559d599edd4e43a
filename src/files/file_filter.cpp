// filterFile and filterDirectory. Expressions need the event loop thread, so these filters follow
// the scan.
#include <map>

#include "files/file_headers.hpp"
#include "files/file_options.hpp"

namespace drom::file {

Result<void> apply_filters(const ConsumerOptions& options, const Folder& directory,
                           const EvalScope& scope, std::vector<FileInfo>& files) {
  Result<void> out;
  const auto passes = [&](const Expression& filter, const FileInfo& info) {
    Exchange probe;
    probe.message.headers = headers_of(info, directory.path(), options.path);
    const Result<bool> matched = filter.matches(probe, scope);
    if (!matched && out)
      out = Error(ErrorKind::data, "the filter fails on '" + info.name +
                                       "', which is left alone: " + matched.error().what);
    return matched && *matched;
  };
  std::map<std::string, bool> folders;
  std::erase_if(files, [&](const FileInfo& file) {
    for (size_t end = file.name.find('/'); options.folder_filter && end != std::string::npos;
         end = file.name.find('/', end + 1)) {
      const auto [known, fresh] = folders.try_emplace(file.name.substr(0, end));
      if (fresh) known->second = passes(*options.folder_filter, {.name = known->first});
      if (!known->second) return true;
    }
    return options.file_filter && !passes(*options.file_filter, file);
  });
  return out;
}

}  // namespace drom::file
