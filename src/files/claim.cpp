#include "files/claim.hpp"

#include <algorithm>
#include <cerrno>
#include <climits>
#include <thread>

#include "base/text.hpp"
#include "files/scan.hpp"
#include "files/streamed_file.hpp"
#include "rt/loadable_stream.hpp"

namespace drom::file {
namespace {

// Size and time can be equal for another content (cp -p, rsync), and some network file systems
// change the inode of a file that stays the same. Then the content decides.
bool is_version(const Spot& file, const FileInfo& now, const Version& read) {
  if (now.size != read.info.size) return false;
  const bool same_inode = now.inode == read.info.inode && now.written_like(read.info);
  const bool untouched = same_inode && now.touched_ns == read.info.touched_ns && !read.young;
  if (!read.digest || untouched) return same_inode;
  const Result<std::string> content =
      file.directory->read(file.name, static_cast<size_t>(now.size));
  return content ? digest_of(*content) == *read.digest : same_inode;
}

// Some writers keep the file open under another name or lock renames; if we can rename it, they are
// done with it.
Result<void> probe_rename(const Spot& file) {
  const Spot aside = beside(file, kProbeSuffix);
  if (base_of(aside.name).size() > NAME_MAX) return {};  // not all servers name this reason
  Result<void> moved = move_spot(file, aside, Existing::refuse);
  if (!moved) return moved.error().type == "ENAMETOOLONG" ? Result<void>() : moved;
  const Result<std::string> back = move_keeping_both(aside, file);
  return back ? Result<void>() : back.error();
}

Claimed failure(Error error, const std::shared_ptr<Marker>& marker) {
  Claimed out;
  // Not an error if another process has taken the file meanwhile.
  if (error.type == "ENOENT")
    out.state = Claimed::State::missed;
  else if (error.type != kForeignMarker)
    out.state = Claimed::State::failed;
  out.error = std::move(error);
  if (marker) {
    const Result<void> released = marker->release();
    if (!released && out.state == Claimed::State::missed) {
      out.state = Claimed::State::busy;
      out.error = released.error();
    }
  }
  return out;
}

Claimed with_content(Claimed out, std::string bytes, const std::string& charset) {
  out.content = read_body(std::move(bytes), charset);
  out.state = out.content.error ? Claimed::State::unreadable : Claimed::State::ready;
  if (!out.content.error) return out;
  out.error = std::move(out.content.error);
  out.error->what = "'" + out.at.name + "': " + out.error->what;
  out.error->hint =
      "name the right one in the option `charset`, or leave it out to only copy the bytes";
  return out;
}

// ENOENT makes the file count as missed.
Error not_ready(const Spot& file, std::string_view why) {
  Error out(ErrorKind::transient, "'" + file.name + "' is listed, but " + std::string(why));
  out.type = "ENOENT";
  return out;
}

std::optional<FileInfo> done_file_of(const Spot& file, const std::string& name) {
  return name.empty() ? std::nullopt : info_at(named(file, name));
}

bool is_streamed(const FileInfo& file, const ClaimJob& job) {
  return job.streams && std::cmp_greater(file.size, std::min(job.body_max, kStreamedFromBytes));
}

bool wants_copy(const ClaimJob& job) {
  return job.copies && (job.copies->always || job.habits->downloaded != Habits::Downloaded::stays);
}

Claimed with_stream(Claimed out, std::shared_ptr<Input> opened) {
  out.version.info = opened->info();
  out.opened = std::move(opened);
  out.state = Claimed::State::ready;
  return out;
}

// Whether a sender has renamed the file that is gone, so that a later poll finds it. On a server that
// may hand files out only once, an equal size and time are not enough to drop one.
bool has_new_name(const Claimed& gone, const Habits& habits) {
  const std::string name = ascii_lower(gone.at.name);
  if (habits.downloaded != Habits::Downloaded::stays &&
      !is_among(name.substr(name.rfind('.') + 1), {"part", "partial", "filepart", "tmp", "temp"}))
    return false;
  const Result<Listing> all = gone.at.directory->list(folder_of(gone.at.name));
  return all && gone.version.info.modified_ms != 0 &&
         std::ranges::any_of(
             all->files, [&](const FileInfo& one) { return one.written_like(gone.version.info); });
}

// True if `content`, which was just read, is the whole file. Since a server can remove a file or
// set its time at the end of a download, only a sign of other content counts against it there.
bool is_whole(Claimed& out, const Result<std::string>& content, const ClaimJob& job) {
  const Spot& file = out.at;
  const Result<std::optional<FileInfo>> after = file.directory->look(file.name);
  if (after && *after && (*after)->written_like(out.version.info)) return true;
  if (!job.copies || !content) return false;
  if (!after) return true;
  out.version.gone = !*after;
  if (out.version.gone) return !has_new_name(out, *job.habits);
  if ((*after)->size != out.version.info.size) return false;
  out.retimed = true;
  const Result<std::string> again = file.directory->read(file.name, job.body_max);
  return !again || *again == *content;
}

Result<Claimed> read_claimed(Claimed out, const ClaimJob& job) {
  const Spot file = out.at;
  if (is_streamed(out.info, job)) {
    // read() reports why a file cannot be opened.
    if (Result<std::shared_ptr<Input>> opened = file.directory->open(file.name)) {
      if (wants_copy(job) && std::cmp_less_equal(out.info.size, job.copies->stream_bytes_max))
        *opened = out.copy = std::make_shared<LocalCopy>(*opened, job.copies->folder);
      return with_stream(std::move(out), std::move(*opened));
    }
  }
  const bool renamed = job.move_first || job.lock == ReadLock::rename;
  const std::optional<FileInfo> before = renamed ? info_at(file) : out.info;
  if (!before) return not_ready(file, "cannot be found after a rename");
  Result<std::string> body = file.directory->read(file.name, job.body_max);
  if (!body && body.error().kind != ErrorKind::data) return body.error();
  out.version.info = *before;
  out.retimed = !before->written_like(out.info);
  if (!is_whole(out, body, job)) return not_ready(file, "changes while it is read");
  out.version.young = before->modified_ms >= job.young_from_ms;
  if (!body) {
    out.state = Claimed::State::unreadable;
    out.error = body.error();
    return out;
  }
  out.version.digest = digest_of(*body);
  out.is_short = job.copies && std::cmp_less(body->size(), before->size);
  if (out.version.gone || wants_copy(job))
    out.copy = std::make_shared<LocalCopy>(out.info, *body, job.copies->folder);
  return with_content(std::move(out), std::move(*body), job.charset);
}

// A kill during the route must not take the only copy with it.
void save_first(Claimed& out, const ClaimJob& job) {
  if (!out.copy || !job.copies || !job.copies->saved) return;
  out.copy->complete();
  // The step that reads the stream gets the reason.
  if (!out.copy->whole() || !out.copy->unchanged()) return;
  if (Result<void> held = out.copy->hold(job.copies->source, job.at.name); !held)
    out.unsaved = std::move(held.error());
}

Claimed read_saved(const ClaimJob& job) {
  Claimed out;
  if (!job.saved->try_lock()) return out;
  out.at = job.at;
  out.copy = job.saved;
  out.info = job.saved->info();
  out.info.name = job.at.name;
  out.version.gone = true;
  out.done_file = done_file_of(job.at, job.done_file);
  for (std::string bytes;;) {
    const Result<std::string> block = job.saved->read(bytes.size());
    if (!block) {
      job.saved->unlock();
      return failure(block.error(), nullptr);
    }
    if (is_streamed(out.info, job)) return with_stream(std::move(out), job.saved);
    if (block->empty()) return with_content(std::move(out), std::move(bytes), job.charset);
    bytes += *block;
  }
}

}  // namespace

Claimed claim(const ClaimJob& job) {
  if (job.saved) return read_saved(job);
  const Spot& file = job.at;
  std::shared_ptr<Marker> marker;
  if (job.marks) {
    Result<std::shared_ptr<Marker>> acquired = mark(file);
    if (!acquired) return failure(acquired.error(), nullptr);
    if (!*acquired) return Claimed();
    marker = std::move(*acquired);
  }
  // Another consumer may have handled and removed it between our scan and our lock.
  Result<std::optional<FileInfo>> info = file.directory->look(file.name);
  if (!info) return failure(info.error(), marker);
  if (!*info) return failure(not_ready(file, "cannot be found by its name"), marker);
  if (job.expected && !job.expected->written_like(**info))
    return failure(not_ready(file, "has another size or time than the listing gives"), marker);
  const Writer writer = job.written_from_ns ? file.directory->writer_of(file.name) : Writer::none;
  if (writer == Writer::present && (*info)->touched_ns >= *job.written_from_ns) {
    Claimed open =
        failure(Error(ErrorKind::transient, "'" + file.name + "' is open for writing"), marker);
    open.state = Claimed::State::busy;
    return open;
  }
  if (job.lock == ReadLock::rename) {
    const Result<void> probed = probe_rename(file);
    if (!probed) return failure(probed.error(), marker);
  }
  Claimed out;
  out.at = job.at;
  out.info = **info;
  out.info.name = job.at.name;
  out.marker = marker;
  out.writer = writer;
  out.done_file = done_file_of(file, job.done_file);
  if (job.move_first && *job.move_first != job.at) {
    Result<Spot> moved = relocate(job.at, *job.move_first);
    if (!moved) return failure(moved.error(), marker);
    out.at = std::move(*moved);
  }
  const Spot at = out.at;
  Result<Claimed> read = read_claimed(std::move(out), job);
  if (read) {
    save_first(*read, job);
    return std::move(*read);
  }
  if (at != job.at) {
    const Result<Spot> back = relocate(at, job.at);
    if (!back) return failure(back.error(), marker);
  }
  return failure(read.error(), marker);
}

namespace {

Handled handled_at(Spot at, const FinishJob& job, const Version& read) {
  return {
      .name = job.origin.name, .at = std::move(at), .size = read.info.size, .digest = read.digest};
}

Result<void> delete_file(const FinishJob& job, const Spot& file, Finished& out) {
  if (!job.as_read || job.caution == FinishJob::Caution::none)
    return file.directory->remove(file.name);
  Handled handled = handled_at(job.origin, job, *job.as_read);
  if (job.caution == FinishJob::Caution::delay) {
    handled.at = spot_until_deletion(job.origin, handled.size);
    handled.to_delete = true;
    // A server can allow deleting and refuse renaming.
    if (!move_spot(file, handled.at, Existing::refuse)) return file.directory->remove(file.name);
    out.handled = std::move(handled);
    return {};
  }
  if (Result<std::shared_ptr<Input>> opened = file.directory->open(file.name))
    handled.deleted = std::move(*opened);
  Result<void> removed = file.directory->remove(file.name);
  if (removed && handled.deleted) out.handled = std::move(handled);
  return removed;
}

Result<void> act(const FinishJob& job, const Spot& file, Finished& out) {
  if (job.action == FinishJob::Action::remove) return delete_file(job, file, out);
  Spot at = job.target;
  if (job.replace) {
    if (Result<void> moved = move_spot(file, at, Existing::replace); !moved) return moved;
  } else {
    const Result<std::string> base = move_keeping_both(file, at);
    if (!base) return base.error();
    if (*base != base_of(at.name)) out.renamed = *base;
    at = named(at, *base);
  }
  if (job.as_read) out.handled = handled_at(std::move(at), job, *job.as_read);
  return {};
}

bool looks_like(const FileInfo& a, const FileInfo& b) {
  return a.inode == b.inode && a.written_like(b);
}

// A streamed file has no digest, but its copy can show that only its time is new.
bool is_as_read(const FinishJob& job, const Spot& file, const FileInfo& now) {
  if (is_version(file, now, *job.as_read)) return true;
  if (job.as_read->digest || job.action == FinishJob::Action::keep || !job.copy ||
      !job.copy->whole() || now.size != job.as_read->info.size)
    return false;
  const Result<std::shared_ptr<Input>> opened = file.directory->open(file.name);
  return opened && job.copy->equals(**opened);
}

// Finds out with the file `aside`, whose name no sender uses, by renaming it there and back.
bool rename_sets_time(const Spot& aside, const FileInfo& before, Habits& habits) {
  if (habits.rename_sets_time) return true;
  // lint: allow(sleep) on the lane, and the file system's clock must pass a real second
  std::this_thread::sleep_for(kTimeStep);
  const Spot further = beside(aside, kProbeSuffix);
  if (!move_spot(aside, further, Existing::refuse) || !move_spot(further, aside, Existing::refuse))
    return false;
  const std::optional<FileInfo> after = info_at(aside);
  habits.rename_sets_time = after && !looks_like(*after, before);
  return habits.rename_sets_time;
}

// A sender can replace the file between the check and the action. So the file first gets a name
// that no sender uses, and is checked again. recover() undoes that after a crash.
Result<void> put_away(const FinishJob& job, const Spot& file, const FileInfo& checked,
                      Finished& out) {
  if (job.action == FinishJob::Action::move) {
    Result<void> reached = job.target.directory->reach(job.target.name, FolderRules{});
    if (!reached) return reached;
  }
  const Spot aside = beside(file, kProbeSuffix);
  if (!job.as_read || job.at != job.origin || !move_spot(file, aside, Existing::refuse))
    return act(job, file, out);
  const std::optional<FileInfo> now = info_at(aside);
  out.changed = now && !looks_like(*now, checked) && !is_as_read(job, aside, *now);
  const bool compared = job.as_read->digest || (job.copy && job.copy->whole());
  if (out.changed && !compared && now->size == checked.size)
    out.changed = !rename_sets_time(aside, *now, *job.habits);
  Result<void> done = out.changed ? Result<void>() : act(job, aside, out);
  if (done && !out.changed) return done;
  const Result<std::string> back = move_keeping_both(aside, file);
  if (!back) return back.error();
  if (*back != base_of(file.name)) out.renamed = *back;
  return done;
}

// The copy is all that is left of the file.
Result<Finished> finish_copy(const FinishJob& job) {
  job.habits->downloaded = Habits::Downloaded::removed;
  Finished out;
  out.gone = true;
  if (!job.copy || !job.copy->whole()) return out;
  if (job.handled) {
    job.copy->discard();
    return out;
  }
  Result<void> saved = job.copy->save();
  if (!saved) {
    saved.error().type.clear();  // ENOENT would end the attempts
    return saved.error();
  }
  out.saved = job.copy->path();
  if (job.action != FinishJob::Action::keep) job.copy->give_up();
  return out;
}

// A server can have removed the file after its download, and under a marker only the route itself
// or a person can have deleted it.
bool was_taken(const FinishJob& job) {
  if (job.action == FinishJob::Action::keep || !job.as_read) return false;
  if (!job.marker && (job.on_disk || job.habits->downloaded == Habits::Downloaded::stays))
    return true;
  if (job.action != FinishJob::Action::move) return false;
  const std::optional<FileInfo> moved = info_at(job.target);
  return moved && moved->modified_ms != 0 && moved->written_like(job.as_read->info);
}

Result<Finished> finish_file(const FinishJob& job) {
  Habits::Downloaded& downloaded = job.habits->downloaded;
  // A server can remove a file when it is closed, however little of it was read.
  if (job.copy && (!job.handled || downloaded == Habits::Downloaded::unknown)) job.copy->complete();
  // A look-up by `poll` is settled before its stream is read.
  const bool stays_open = job.handled && job.action == FinishJob::Action::keep;
  if (const std::shared_ptr<Input> opened = job.opened.lock(); opened && !stays_open)
    opened->close();
  // A file that has the name now is the next delivery.
  if (job.gone) return finish_copy(job);
  const Result<std::optional<FileInfo>> now = job.at.directory->look(job.at.name);
  if (!now) return now.error();
  if (!*now) {
    const bool taken = was_taken(job);
    Result<Finished> gone = finish_copy(job);
    if (gone) gone->taken = taken;
    return gone;
  }
  Finished out;
  out.changed = job.as_read && !is_as_read(job, job.at, **now);
  if (job.copy && job.copy->whole()) {
    if (out.changed && downloaded == Habits::Downloaded::removed && !job.handled &&
        job.at == job.origin)
      return finish_copy(job);
    if (downloaded == Habits::Downloaded::unknown && (*now)->written_like(job.copy->info()))
      downloaded = Habits::Downloaded::stays;
  }
  if (!out.changed && job.action != FinishJob::Action::keep) {
    const Result<void> done = put_away(job, job.at, **now, out);
    if (!done) return done.error();
  } else if (job.at != job.origin) {
    const Result<Spot> back = relocate(job.at, job.origin);
    if (!back) return back.error();
    if (*back != job.origin) out.renamed = base_of(back->name);
  }
  if (job.copy) job.copy->discard();  // the server has kept the file
  return out;
}

// A done file that was written again belongs to the next delivery, if there is one.
Result<void> remove_done_file(const FinishJob& job) {
  const std::optional<FileInfo> now = done_file_of(job.origin, job.done_file);
  const bool renewed =
      now && job.done_as_read &&
      (now->touched_ns != job.done_as_read->touched_ns || now->inode != job.done_as_read->inode);
  if (renewed && info_at(job.origin)) return {};
  return job.origin.directory->remove(named(job.origin, job.done_file).name);
}

}  // namespace

Result<Finished> finish(const FinishJob& job) {
  Result<Finished> out = finish_file(job);
  if (!out) return out;  // keep the marker, so that no consumer takes the file
  if (job.copy) job.copy->unlock();
  Result<void> done = job.done_file.empty() ? Result<void>() : remove_done_file(job);
  if (job.marker) {
    const Result<void> released = job.marker->release();
    if (done && !released) done = released;
  }
  return done ? out : done.error();
}

}  // namespace drom::file
