#include "files/saved_copies.hpp"

#include <algorithm>

#include "files/in_flight.hpp"

namespace drom::file {
namespace {

// The copies of a source that no process works on, without those that the server can give again.
std::vector<std::shared_ptr<LocalCopy>> left_copies(const std::string& folder,
                                                    const std::string& source,
                                                    const std::vector<FileInfo>& listed) {
  std::vector<std::shared_ptr<LocalCopy>> out = LocalCopy::left_in(folder, source);
  std::erase_if(out, [&](const std::shared_ptr<LocalCopy>& copy) {
    const FileInfo& info = copy->info();
    const auto file = std::ranges::find(listed, info.name, &FileInfo::name);
    if (file == listed.end() || info.modified_ms == 0 || !file->written_like(info)) return false;
    copy->discard();
    return true;
  });
  return out;
}

}  // namespace

async<> SavedCopies::add_to(std::vector<FileInfo>& files, std::string only) {
  if (!o_.server.empty() && !std::exchange(searched_, true)) {
    auto work = [folder = folder_of_copies(o_), source = o_.uri, files] {
      return left_copies(folder, source, files);
    };
    const std::vector<std::shared_ptr<LocalCopy>> left =
        co_await s_.files->lane().call(std::move(work));
    for (const std::shared_ptr<LocalCopy>& copy : left) {
      const std::string& name = copy->info().name;
      // Another route can read the other files of the folder.
      const Result<bool> wanted = o_.scan.filter.accepts(name);
      if (!wanted || !*wanted || (!only.empty() && name != only)) continue;
      const bool resumes = copies_.try_emplace(name, copy).second;
      s_.log.warn("file", o_.uri + ": an earlier process has not finished '" + name +
                              "', which is saved as '" + copy->path() + "'; " +
                              (resumes ? "it is read from there" : "the next start reads it"));
    }
  }
  // A saved file goes before the next one of its name.
  std::erase_if(files, [&](const FileInfo& file) { return copies_.contains(file.name); });
  auto front = files.insert(files.begin(), copies_.size(), FileInfo());
  for (const auto& [name, copy] : copies_) (*front++ = copy->info()).name = name;
}

std::shared_ptr<LocalCopy> SavedCopies::find(const std::string& name) const {
  const auto copy = copies_.find(name);
  return copy == copies_.end() ? nullptr : copy->second;
}

void SavedCopies::keep(const std::string& name, std::shared_ptr<LocalCopy> copy) {
  copies_[name] = std::move(copy);
}

}  // namespace drom::file
