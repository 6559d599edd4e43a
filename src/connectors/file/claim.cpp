#include "connectors/file/claim.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <climits>

#include "base/utf8.hpp"
#include "connectors/file/scan.hpp"
#include "rt/loadable_stream.hpp"

namespace drom::file {
namespace {

constexpr std::string_view kMarkerText = "drom\n";

Place named(const Place& neighbour, std::string base) {
  Place out;
  out.folder = Fd(::fcntl(neighbour.folder.get(), F_DUPFD_CLOEXEC, 0));
  out.shown = joined(folder_of(neighbour.shown), base);
  out.base = std::move(base);
  return out;
}

Place beside(const Place& file, std::string_view suffix) {
  return named(file, file.base + std::string(suffix));
}

// Shortens `stem` as far as the file system requires.
std::string fitted(std::string_view stem, const std::string& end) {
  return std::string(utf8_prefix(stem, NAME_MAX - end.size())) + end;
}

// All processes must find the same name, so the hash is a fixed one (FNV-1a).
Place marker_of(const Place& file) {
  if (file.base.size() + kMarkerSuffix.size() <= NAME_MAX) return beside(file, kMarkerSuffix);
  uint64_t hash = 0xCBF29CE484222325;
  for (const char c : file.base) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001B3;
  return named(file, fitted(file.base, "." + std::to_string(hash) + std::string(kMarkerSuffix)));
}

std::optional<FileInfo> info_at(const Place& place) {
  Result<std::optional<FileInfo>> info = look(place);
  return info ? std::move(*info) : std::nullopt;
}

// Never replaces a file: if `to` is taken, a.csv becomes a.20240131T120000Z.csv, by the time of
// the file. Returns the base name that the file has got.
Result<std::string> move_keeping_both(const Place& from, const Place& to) {
  constexpr size_t kExtensionMax = 32;
  Result<void> moved = move_file(from, to, Existing::refuse);
  std::string base = to.base;
  for (int round = 1; !moved && moved.error().type == "EEXIST"; ++round) {
    const milliseconds modified(info_at(from).value_or(FileInfo()).modified_ms);
    std::string stamp = to_iso8601(WallTime(std::chrono::floor<std::chrono::seconds>(modified)));
    std::erase_if(stamp, [](char c) { return c == '-' || c == ':'; });
    stamp = "." + stamp.substr(0, stamp.find_first_of(".Z")) + "Z";
    if (round > 1) stamp += "-" + std::to_string(round);
    std::string_view stem = without_extension(to.base);
    if (to.base.size() - stem.size() > kExtensionMax) stem = to.base;
    base = fitted(stem, stamp + to.base.substr(stem.size()));
    moved = move_file(from, named(to, base), Existing::refuse);
  }
  if (!moved) return moved.error();
  return base;
}

size_t digest_of(std::string_view content) { return std::hash<std::string_view>()(content); }

// Size and time can be equal for another content (cp -p, rsync), and some network file systems
// change the inode of a file that stays the same. Then the content decides.
bool is_version(const Place& place, const FileInfo& now, const Version& read) {
  if (now.size != read.info.size) return false;
  const bool same_inode = now.inode == read.info.inode && now.written_like(read.info);
  if (!read.digest || (same_inode && now.touched_ns == read.info.touched_ns)) return same_inode;
  const Result<std::string> content = read_file(place, static_cast<size_t>(now.size));
  return content ? digest_of(*content) == *read.digest : same_inode;
}

bool try_lock(int fd) { return ::flock(fd, LOCK_EX | LOCK_NB) == 0; }

// True when `fd` is still the file that the name leads to.
bool still_named(const Place& place, int fd) {
  struct stat held{}, named{};
  return ::fstat(fd, &held) == 0 &&
         ::fstatat(place.folder.get(), place.base.c_str(), &named, AT_SYMLINK_NOFOLLOW) == 0 &&
         held.st_ino == named.st_ino && held.st_dev == named.st_dev;
}

bool has_our_text(int fd) {
  char text[kMarkerText.size()];
  return ::pread(fd, text, sizeof text, 0) == ssize_t(sizeof text) &&
         std::string_view(text, sizeof text) == kMarkerText;
}

// Takes over an existing marker if a Dromedary process created it and it is not locked.
Fd take_over(const Place& marker) {
  Fd fd(::openat(marker.folder.get(), marker.base.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC));
  if (!fd || !try_lock(fd.get()) || !has_our_text(fd.get()) || !still_named(marker, fd.get()))
    return Fd();
  return fd;
}

// Some writers keep the file open under another name or lock renames; if we can rename it, they are
// done with it.
Result<void> probe_rename(const Place& file) {
  const Place aside = beside(file, kProbeSuffix);
  Result<void> moved = move_file(file, aside, Existing::refuse);
  if (!moved) return moved.error().type == "ENAMETOOLONG" ? Result<void>() : moved;
  const Result<std::string> back = move_keeping_both(aside, file);
  return back ? Result<void>() : back.error();
}

Result<Place> place_of(const Spot& spot) { return spot.directory->existing(spot.name); }

// Returns where the file is afterwards.
Result<Spot> move_spot(const Spot& from, const Spot& to) {
  Result<Place> source = place_of(from);
  if (!source) return source.error();
  Result<Place> target = to.directory->place(to.name, FolderRules{});
  if (!target) return target.error();
  const Result<std::string> base = move_keeping_both(*source, *target);
  if (!base) return base.error();
  return Spot{to.directory, joined(folder_of(to.name), *base)};
}

Claimed failure(Error error, const std::shared_ptr<Marker>& marker) {
  Claimed out;
  // Not an error if another process has taken the file meanwhile.
  if (error.type != "ENOENT") {
    out.state = Claimed::State::failed;
    out.error = std::move(error);
  }
  if (marker) {
    const Result<void> released = marker->release();
    if (!released && !out.error) out.error = released.error();
  }
  return out;
}

Claimed with_content(Claimed out, std::string bytes, const std::string& charset) {
  out.content = read_body(std::move(bytes), charset);
  out.state = out.content.error ? Claimed::State::unreadable : Claimed::State::ready;
  if (!out.content.error) return out;
  out.error = std::move(out.content.error);
  out.error->what = "'" + out.at.name + "': " + out.error->what;
  out.error->hint = "name the right charset, or leave it out to take the bytes as they are";
  return out;
}

// ENOENT makes the caller skip the file without a warning.
Error not_ready(const Place& file) { return io_error(ENOENT, "read", file.shown); }

std::optional<FileInfo> done_file_of(const Place& file, const std::string& name) {
  return name.empty() ? std::nullopt : info_at(named(file, name));
}

Result<Claimed> read_claimed(Claimed out, const ClaimJob& job) {
  const Result<Place> file = place_of(out.at);
  if (!file) return file.error();
  if (job.streams && std::cmp_greater(out.info.size, std::min(job.body_max, kStreamedFromBytes))) {
    // read_file() reports why a file cannot be opened.
    if (Result<OpenFile> opened = open_file(*out.at.directory, out.at.name)) {
      if (job.charset.empty()) out.content.guessed = guess_charset(*opened);
      out.version.info = opened->info;
      out.opened = std::move(*opened);
      out.state = Claimed::State::ready;
      return out;
    }
  }
  const std::optional<FileInfo> before = job.move_first ? info_at(*file) : out.info;
  Result<std::string> body = read_file(*file, job.body_max);
  if (!body && body.error().kind != ErrorKind::data) return body.error();
  const std::optional<FileInfo> after = info_at(*file);
  if (!before || !after || !after->written_like(*before)) return not_ready(*file);
  out.version.info = *before;
  if (!body) {
    out.state = Claimed::State::unreadable;
    out.error = body.error();
    return out;
  }
  out.version.digest = digest_of(*body);
  return with_content(std::move(out), std::move(*body), job.charset);
}

}  // namespace

Result<std::shared_ptr<Marker>> Marker::acquire(const Place& file) {
  Place marker = marker_of(file);
  Fd fd(::openat(marker.folder.get(), marker.base.c_str(),
                 O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644));
  if (!fd) {
    if (errno != EEXIST) return io_error(errno, "lock", file.shown);
    fd = take_over(marker);
    if (!fd) return std::shared_ptr<Marker>();
  } else if (!try_lock(fd.get())) {
    // Another consumer is inspecting the new marker; retry at the next poll.
    ::unlinkat(marker.folder.get(), marker.base.c_str(), 0);
    return std::shared_ptr<Marker>();
  } else {
    Result<void> written = write_all(fd.get(), kMarkerText, marker.shown);
    if (!written) {
      ::unlinkat(marker.folder.get(), marker.base.c_str(), 0);
      return written.error();
    }
  }
  return std::shared_ptr<Marker>(new Marker(std::move(marker), std::move(fd)));
}

Result<void> Marker::release() {
  if (!lock_) return {};
  const Result<void> removed = remove_file(place_);  // while we still hold the lock
  lock_.reset();
  return removed;
}

Claimed claim(const ClaimJob& job) {
  Result<Place> found = place_of(job.at);
  if (!found) return failure(found.error(), nullptr);
  Place& file = *found;
  std::shared_ptr<Marker> marker;
  if (job.lock == ReadLock::marker_file) {
    Result<std::shared_ptr<Marker>> acquired = Marker::acquire(file);
    if (!acquired) return failure(acquired.error(), nullptr);
    if (!*acquired) return Claimed();
    marker = std::move(*acquired);
  }
  // Another consumer may have handled and removed it between our scan and our lock.
  Result<std::optional<FileInfo>> info = look(file);
  if (!info) return failure(info.error(), marker);
  if (!*info || (job.expected && !job.expected->written_like(**info)))
    return failure(not_ready(file), marker);
  if (job.lock == ReadLock::rename) {
    const Result<void> probed = probe_rename(file);
    if (!probed) return failure(probed.error(), marker);
  }
  Claimed out;
  out.at = job.at;
  out.info = **info;
  out.info.name = job.at.name;
  out.marker = marker;
  out.done_file = done_file_of(file, job.done_file);
  if (job.move_first && *job.move_first != job.at) {
    Result<Spot> moved = move_spot(job.at, *job.move_first);
    if (!moved) return failure(moved.error(), marker);
    out.at = std::move(*moved);
  }
  const Spot at = out.at;
  Result<Claimed> read = read_claimed(std::move(out), job);
  if (read) return std::move(*read);
  if (at != job.at) {
    const Result<Spot> back = move_spot(at, job.at);
    if (!back) return failure(back.error(), marker);
  }
  return failure(read.error(), marker);
}

namespace {

Result<void> act(const FinishJob& job, const Place& file, const Place& target, Finished& out) {
  if (job.action == FinishJob::Action::remove) return remove_file(file);
  if (job.replace) return move_file(file, target, Existing::replace);
  const Result<std::string> base = move_keeping_both(file, target);
  if (!base) return base.error();
  if (*base != target.base) out.renamed = *base;
  return {};
}

// A sender can replace the file between the check and the action. So the file first gets a name
// that no sender uses, and is checked again. recover() undoes that after a crash.
Result<void> put_away(const FinishJob& job, const Place& file, const FileInfo& checked,
                      Finished& out) {
  const Result<Place> target = job.action == FinishJob::Action::move
                                   ? job.target.directory->place(job.target.name, FolderRules{})
                                   : Place();
  if (!target) return target.error();
  const Place aside = beside(file, kProbeSuffix);
  if (!job.as_read || job.at != job.origin || !move_file(file, aside, Existing::refuse))
    return act(job, file, *target, out);
  const std::optional<FileInfo> now = info_at(aside);
  out.changed = now && !(now->inode == checked.inode && now->written_like(checked)) &&
                !is_version(aside, *now, *job.as_read);
  Result<void> done = out.changed ? Result<void>() : act(job, aside, *target, out);
  if (done && !out.changed) return done;
  const Result<std::string> back = move_keeping_both(aside, file);
  if (!back) return back.error();
  if (*back != file.base) out.renamed = *back;
  return done;
}

Result<Finished> finish_file(const FinishJob& job) {
  Finished out;
  const Result<Place> file = place_of(job.at);
  if (!file) return file.error().type == "ENOENT" ? Result<Finished>(out) : file.error();
  const Result<std::optional<FileInfo>> now = look(*file);
  if (!now) return now.error();
  if (!*now) return out;
  out.changed = job.as_read && !is_version(*file, **now, *job.as_read);
  if (!out.changed && job.action != FinishJob::Action::keep) {
    const Result<void> done = put_away(job, *file, **now, out);
    if (!done) return done.error();
  } else if (job.at != job.origin) {
    const Result<Spot> back = move_spot(job.at, job.origin);
    if (!back) return back.error();
    if (*back != job.origin) out.renamed = base_of(back->name);
  }
  return out;
}

// A done file that was written again belongs to the next delivery, if there is one.
Result<void> remove_done_file(const FinishJob& job) {
  const Result<Place> origin = place_of(job.origin);
  if (!origin) return {};
  const std::optional<FileInfo> now = done_file_of(*origin, job.done_file);
  const bool renewed =
      now && job.done_as_read &&
      (now->touched_ns != job.done_as_read->touched_ns || now->inode != job.done_as_read->inode);
  if (renewed && info_at(*origin)) return {};
  return remove_file(named(*origin, job.done_file));
}

}  // namespace

Result<Finished> finish(const FinishJob& job) {
  Result<Finished> out = finish_file(job);
  if (!out) return out;  // keep the marker, so that no consumer takes the file
  Result<void> done = job.done_file.empty() ? Result<void>() : remove_done_file(job);
  if (job.marker) {
    const Result<void> released = job.marker->release();
    if (done && !released) done = released;
  }
  return done ? out : done.error();
}

namespace {

class Recoverer {
 public:
  Recoverer(const Directory& directory, const Recovery& rules)
      : directory_(directory), rules_(rules) {}

  Result<void> folder(const std::string& name, int depth) {
    Result<Listing> listing = list_folder(directory_, name);
    if (!listing) return listing.error();
    for (const FileInfo& file : listing->files) {
      if (rules_.orphan_markers && file.name.ends_with(kMarkerSuffix))
        drop_orphan(joined(name, file.name));
      if (file.name.ends_with(kProbeSuffix)) undo_probe(joined(name, file.name));
    }
    if (!rules_.pre_move.empty()) bring_back(name);
    if (!rules_.recursive || depth >= 64) return {};
    for (const std::string& sub : listing->folders) {
      if (sub.starts_with('.') && !rules_.hidden_folders) continue;
      const Result<void> walked = folder(joined(name, sub), depth + 1);
      if (!walked && walked.error().retryable()) return walked;
    }
    return {};
  }
  size_t returned() const { return returned_; }

 private:
  void drop_orphan(const std::string& name) {
    Result<Place> marker = directory_.existing(name);
    if (!marker) return;
    const Fd fd(
        ::openat(marker->folder.get(), marker->base.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC));
    if (fd && try_lock(fd.get()) && still_named(*marker, fd.get()))
      ::unlinkat(marker->folder.get(), marker->base.c_str(), 0);
  }
  void undo_probe(const std::string& name) {
    Result<Place> aside = directory_.existing(name);
    Result<Place> file =
        directory_.existing(std::string_view(name).substr(0, name.size() - kProbeSuffix.size()));
    if (aside && file && move_keeping_both(*aside, *file)) ++returned_;
  }
  // The marker is at the original path: while a live process holds it, the file stays aside.
  void bring_back(const std::string& folder) {
    const std::string aside = joined(folder, rules_.pre_move);
    Result<Listing> listing = list_folder(directory_, aside);
    if (!listing) return;  // nothing has been moved yet
    for (const FileInfo& file : listing->files) {
      Result<Place> from = directory_.existing(joined(aside, file.name));
      Result<Place> to = directory_.existing(joined(folder, file.name));
      if (!from || !to) continue;
      Result<std::shared_ptr<Marker>> marker = Marker::acquire(*to);
      if (!marker || !*marker) continue;
      if (move_keeping_both(*from, *to)) ++returned_;
      (void)(*marker)->release();
    }
  }

  const Directory& directory_;
  const Recovery& rules_;
  size_t returned_ = 0;
};

}  // namespace

Result<size_t> recover(const Directory& directory, const Recovery& recovery) {
  Recoverer recoverer(directory, recovery);
  const Result<void> walked = recoverer.folder("", 1);
  if (!walked) return walked.error();
  return recoverer.returned();
}

}  // namespace drom::file
