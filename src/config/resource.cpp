#include "config/resource.hpp"

#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/read_files.hpp"
#include "base/utf8.hpp"

namespace drom {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kPrefix = "resource:";
constexpr uintmax_t kBytesMax = uintmax_t{1} << 20;

// Empty when there is no such file.
fs::path find(const std::string& name, const Location& where, bool beside_first) {
  const fs::path beside = (where.file ? fs::path(*where.file).parent_path() : fs::path()) / name;
  std::error_code none;
  for (const fs::path& path : {beside_first ? beside : fs::path(name), beside, fs::path(name)})
    if (fs::is_regular_file(path, none)) return path;
  return {};
}

}  // namespace

std::optional<std::string> read_resource(std::string text, const Location& where,
                                         Diagnostics& diagnostics) {
  if (!text.starts_with(kPrefix)) return text;
  const auto fail = [&](const std::string& what, std::string hint,
                        LoadCause cause = LoadCause::mistake) {
    diagnostics.error("E0213", where, "'" + text.substr(0, 100) + "' " + what, std::move(hint),
                      cause);
    return std::nullopt;
  };
  std::string name = text.substr(kPrefix.size());
  const size_t colon = name.find(':');
  const std::string scheme = colon == std::string::npos ? "" : name.substr(0, colon);
  if (scheme != "" && scheme != "file" && scheme != "classpath")
    return fail("is no resource of a kind that is supported",
                "write resource:file:NAME or resource:classpath:NAME");
  if (colon != std::string::npos) name.erase(0, colon + 1);
  if (name.starts_with("//")) name.erase(0, 2);  // file:///etc/mail.txt
  if (name.find("${") != std::string::npos)
    return fail("would let a message choose the file", "write the name of the file in the route");
  const fs::path path = find(name, where, scheme != "file");
  if (path.empty())
    return fail("is not there",
                "a file: is looked for where the program was started, a classpath: beside the "
                "route file",
                LoadCause::absent);
  ReadFiles::note(path);
  std::error_code error;
  if (fs::file_size(path, error) > kBytesMax || error)
    return fail("has more than 1 MiB", "an expression is a short text");
  std::ifstream in(path, std::ios::binary);
  std::ostringstream content;
  content << in.rdbuf();
  if (!in) return fail("cannot be read", "look at the permissions of the file");
  const std::string bytes = std::move(content).str();
  if (find_invalid_utf8(bytes) != std::string::npos)
    return fail("is no UTF-8 text", "save it as UTF-8");
  return std::string(without_byte_order_mark(bytes));
}

}  // namespace drom
