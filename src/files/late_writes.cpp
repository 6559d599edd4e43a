#include "files/late_writes.hpp"

#include <unordered_set>

#include "expr/guess.hpp"

namespace drom::file {
namespace {

// A deleted file holds a descriptor, and each look at a server's file is a request.
constexpr size_t kWatchedMax = 64;
constexpr std::chrono::seconds kFirstLookAfter{1};
constexpr std::chrono::minutes kMovedWatchTime{10};
constexpr std::chrono::seconds kDeletedWatchTime{30};  // its space on the disk is not yet free

constexpr Hazard kGrownFile{Guess::unsafe_combination, "grown-file", Certainty::uncertain};

// A larger file of that name can also be the next delivery, which another process has moved there.
bool has_grown(const Handled& file, const FileInfo& now) {
  if (now.size <= file.size) return false;
  if (!file.digest) return true;
  const Result<std::shared_ptr<Input>> opened = file.at.directory->open(file.at.name);
  if (!opened) return true;
  std::string begin;
  while (std::cmp_less(begin.size(), file.size)) {
    const Result<std::string> block = (*opened)->read(begin.size());
    if (!block || block->empty()) return true;
    begin += *block;
  }
  begin.resize(static_cast<size_t>(file.size));
  return digest_of(begin) == *file.digest;
}

// Where the whole of a grown file is. Nullopt if it has not grown.
using Growth = std::optional<Result<std::string>>;

std::string whole_path(const Spot& file) { return joined(file.directory->path(), file.name); }

Growth growth_of(const Handled& file, bool deletes) {
  if (file.deleted) {
    const Result<std::string> rest = file.deleted->read(static_cast<uint64_t>(file.size));
    if (!rest || rest->empty()) return std::nullopt;
    return Error(ErrorKind::data, "it was deleted, so its rest is lost");
  }
  const Result<std::optional<FileInfo>> now = file.at.directory->look(file.at.name);
  if (!now || !*now) return std::nullopt;  // a recovery finds one that waits for its deletion
  if (!file.to_delete) return has_grown(file, **now) ? Growth(whole_path(file.at)) : std::nullopt;
  if ((*now)->size == file.size) {
    if (deletes) (void)file.at.directory->remove(file.at.name);  // or a recovery finds it again
    return std::nullopt;
  }
  const std::string kept = joined(joined(folder_of(file.name), ".camel"), base_of(file.name));
  const Result<Spot> moved = relocate(file.at, {file.at.directory, kept});
  return whole_path(moved ? *moved : file.at);
}

}  // namespace

void LateWrites::watch(Handled file) {
  const SteadyTime now = s_.clock.steady();
  if (file.to_delete) {
    to_delete_.push_back({std::move(file), now, now + o_.delete_delay});
    return;
  }
  if (!file.deleted)  // it has replaced a file of its name
    std::erase_if(put_away_, [&](const Watched& one) { return one.file.at == file.at; });
  if (put_away_.size() == kWatchedMax) put_away_.pop_front();
  put_away_.push_back({std::move(file), now, now + kFirstLookAfter});
}

void LateWrites::adopt(std::vector<Handled> files) {
  std::unordered_set<std::string> known;
  for (const Watched& one : to_delete_) known.insert(one.file.at.name);
  const SteadyTime now = s_.clock.steady();
  for (Handled& file : files) {
    if (known.contains(file.at.name)) continue;
    // Runs that are all shorter than the delay would otherwise never delete it.
    const auto age = s_.clock.wall().time_since_epoch() - milliseconds(file.modified_ms);
    if (age > o_.delete_delay)
      to_delete_.push_front({std::move(file), now, now});
    else
      watch(std::move(file));
  }
}

async<> LateWrites::check() {
  const SteadyTime now = s_.clock.steady();
  std::vector<Watched> due;
  for (; !to_delete_.empty() && to_delete_.front().due <= now; to_delete_.pop_front())
    due.push_back(std::move(to_delete_.front()));
  for (Watched& one : put_away_) {
    if (one.due > now) continue;
    due.push_back(one);
    one.due = now + std::max<SteadyTime::duration>(kFirstLookAfter, (now - one.since) / 2);
  }
  std::erase_if(put_away_, [&](const Watched& one) {
    return now - one.since > (one.file.deleted ? kDeletedWatchTime : kMovedWatchTime);
  });
  co_await look_at(std::move(due));
}

async<> LateWrites::end() {
  co_await check();
  std::vector<Watched> early(to_delete_.begin(), to_delete_.end());
  to_delete_.clear();
  put_away_.clear();
  co_await look_at(std::move(early), false);
}

async<> LateWrites::look_at(std::vector<Watched> files, bool deletes) {
  if (files.empty()) co_return;
  auto work = [files, deletes] {
    std::vector<Growth> out;
    // Each further request would wait for a server that is away.
    const Spot& first = files.front().file.at;
    if (!first.directory->look(first.name)) return out;
    out.reserve(files.size());
    for (const Watched& one : files) out.push_back(growth_of(one.file, deletes));
    return out;
  };
  const std::vector<Growth> found = co_await s_.files->lane().call(std::move(work));
  for (size_t i = 0; i < found.size(); ++i) {
    const Growth& growth = found[i];
    if (!growth) continue;
    const Handled& file = files[i].file;
    report(file, *growth);
    std::erase_if(put_away_, [&](const Watched& one) { return one.file.at == file.at; });
  }
}

void LateWrites::report(const Handled& file, const Result<std::string>& kept_as) const {
  // The message has ended, so there is nothing to refuse.
  (void)guessed(EvalScope{s_.env, "", ""}, kGrownFile,
                "a file was taken while its writer paused, and has grown after its route",
                "let the writer rename a complete file, or use doneFileName or a longer "
                "readLockCheckInterval with readLock=stable",
                o_.where);
  s_.log.warn("file", o_.uri + ": '" + file.name + "' has grown, and the route has got only " +
                          std::to_string(file.size) + " bytes of it; " +
                          (kept_as ? "it is kept as '" + *kept_as + "'" : kept_as.error().what));
}

}  // namespace drom::file
