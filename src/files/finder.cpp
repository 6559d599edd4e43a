#include "files/finder.hpp"

namespace drom::file {

async<Result<std::vector<FileInfo>>> Finder::find(FolderPtr directory,
                                                  const PollSchedule& schedule) {
  std::string only;
  if (o_.file_name) {
    const Exchange nothing;
    Result<Value> name = o_.file_name->evaluate(nothing, scope());
    if (!name) co_return name.error();
    Result<std::string> safe = safe_name(name->to_text());
    if (!safe) co_return safe.error();
    only = std::move(*safe);
  }
  Result<std::vector<FileInfo>> files = co_await list(directory, only);
  if (!files) co_return files.error();
  if (const milliseconds wait = changes_.time_to_settle(*files); wait > milliseconds(0)) {
    const SteadyTime end = s_.clock.steady() + wait;
    while (!schedule.stopped() && s_.clock.steady() < end)
      co_await alarm_->wait(std::chrono::ceil<milliseconds>(end - s_.clock.steady()));
    files = co_await list(directory, only);
    if (!files) co_return files.error();
  }
  co_await saved_.add_to(*files, only);
  co_return files;
}

async<Result<std::vector<FileInfo>>> Finder::list(FolderPtr directory, std::string only) {
  auto job = [directory, options = options_, only] {
    Result<Scan> found = scan(*directory, options->scan, only);
    if (found && found->files.empty() && directory->gone())
      found = Error(ErrorKind::not_connected, "the directory '" + directory->path() + "' is gone");
    return found;
  };
  Result<Scan> scanned = co_await s_.files->lane().call(std::move(job));
  if (!scanned) co_return scanned.error();
  // A forgotten file that is still there would be read again.
  *o_.remembered = std::max(*o_.remembered, scanned->files.size() + kRememberedFiles);
  const Result<void> filtered = apply_filters(o_, *directory, scope(), scanned->files);
  if (!std::exchange(told_filter_, !filtered) && !filtered) warn(filtered.error().message());

  if (const size_t count = scanned->unreadable.size();
      count > std::exchange(told_unreadable_, count))
    warn(std::to_string(count) +
         (count == 1 ? " subfolder or file is" : " subfolders or files are") +
         " left out: " + scanned->unreadable.back().message());
  co_return std::move(scanned->files);
}

}  // namespace drom::file
