#include "files/writer.hpp"

namespace drom::file {
namespace {

// Each attempt hands such a server another copy. A single loss can be an accident.
constexpr int kTakenMax = 2;
constexpr int kFirstTrial = 6, kTrialInterval = 20;
constexpr const char* kInPlaceHint = "writeInPlace=true uploads a file under its final name";

std::string path_of(const WriteJob& job) { return joined(job.directory->path(), job.name); }

Finishing finishing_of(const WriteJob& job) {
  return {.mode = job.options->mode, .modified = job.modified, .sync = job.options->sync};
}

Result<void> make_folders(const WriteJob& job, std::string_view name) {
  return job.directory->reach(name,
                              FolderRules{job.options->auto_create, job.options->folder_mode});
}

std::string temporary_of(const WriteJob& job) {
  return job.options->in_place ? job.name : joined(folder_of(job.name), job.temporary_name);
}

Result<void> sync_folder(const WriteJob& job) {
  return job.options->sync ? job.directory->sync_folder_of(job.name) : Result<void>();
}

// Tries it ever more rarely, and with an empty file, which is no further copy of a message.
bool keeps_files_again(const WriteJob& job) {
  const int attempts = ++*job.taken;
  if (attempts != kFirstTrial && attempts % kTrialInterval != 0) return false;
  const std::string name = temporary_of(job);
  const Result<std::unique_ptr<Output>> trial = job.directory->create(name, job.name);
  if (!trial || !(*trial)->finish({})) return false;
  const Result<std::optional<FileInfo>> left = job.directory->look(name);
  if (left && *left) *job.taken = 0;
  return *job.taken == 0;
}

Result<void> write_done_file(const WriteJob& job) {
  const ProducerOptions& options = *job.options;
  if (!options.done.used()) return {};
  const std::string name = joined(folder_of(job.name), options.done.of(base_of(job.name)));
  const Result<void> done = job.directory->write_empty(name, options.mode);
  return done ? sync_folder(job) : done;
}

Result<void> put_aside(const WriteJob& job) {
  if (!job.old_goes_to) return {};
  const Result<std::optional<FileInfo>> old = job.directory->look(job.name);
  if (!old || !*old) return old ? Result<void>() : old.error();
  const Spot& aside = *job.old_goes_to;
  Result<void> reached = aside.directory->reach(aside.name, FolderRules{});
  if (!reached) return reached;
  return job.directory->move(job.name, *aside.directory, aside.name, Existing::replace);
}

Error exists(const WriteJob& job) {
  Error out(ErrorKind::rejected, "the file '" + path_of(job) + "' exists",
            "choose another fileName, or another fileExist than Fail");
  out.type = "EEXIST";
  return out;
}

}  // namespace

Result<std::unique_ptr<NewFile>> NewFile::begin(WriteJob wanted) {
  std::unique_ptr<NewFile> out(new NewFile(std::move(wanted)));
  const WriteJob& job = out->job_;
  const ProducerOptions& options = *job.options;
  if (*job.taken >= kTakenMax && !keeps_files_again(job))
    return Error(ErrorKind::denied,
                 "cannot write '" + path_of(job) +
                     "': the server takes files away under their temporary names, so this target "
                     "uploads no more while that lasts",
                 kInPlaceHint);
  Result<void> reached = make_folders(job, job.name);
  if (!reached) return reached.error();
  if (options.exist == FileExist::fail || options.exist == FileExist::ignore) {
    Result<std::optional<FileInfo>> old = job.directory->look(job.name);
    if (!old) return old.error();
    if (*old && options.exist == FileExist::ignore) return out;
    if (*old) return exists(job);
  }
  if (!folder_of(job.temporary_name).empty()) reached = make_folders(job, temporary_of(job));
  if (reached && options.in_place) reached = put_aside(job);
  if (!reached) return reached.error();
  Result<std::unique_ptr<Output>> opened = job.directory->create(temporary_of(job), job.name);
  if (!opened) return opened.error();
  out->output_ = std::move(*opened);
  return out;
}

Result<void> NewFile::write(std::string_view bytes) {
  is_empty_ = is_empty_ && bytes.empty();
  return output_->write(bytes);
}

Result<void> NewFile::rename() {
  const ProducerOptions& options = *job_.options;
  const Folder& directory = *job_.directory;
  const bool keeps = options.exist == FileExist::fail || options.exist == FileExist::ignore;
  const std::string temporary = temporary_of(job_);
  Result<void> done = put_aside(job_);
  if (!done) return done;
  done =
      directory.move(temporary, directory, job_.name, keeps ? Existing::refuse : Existing::replace);
  if (done) *job_.taken = 0;
  if (done || options.server.empty() || done.error().kind == ErrorKind::not_connected) return done;
  if (done.error().kind == ErrorKind::denied) done.error().hint = kInPlaceHint;
  const Result<std::optional<FileInfo>> left = directory.look(temporary);
  if (!left || *left) return done;
  ++*job_.taken;
  return Error(ErrorKind::transient,
               "cannot write '" + path_of(job_) + "': the server or another program has taken '" +
                   temporary + "' before its rename",
               kInPlaceHint);
}

Result<void> NewFile::settle() {
  Result<void> done = output_->finish(finishing_of(job_));
  if (done && !job_.options->in_place) done = rename();
  if (!done) return done;
  output_->keep();
  done = sync_folder(job_);
  return done ? write_done_file(job_) : done;
}

Result<std::string> NewFile::finish() {
  if (!wanted()) return path_of(job_);
  if (is_empty_ && !job_.options->may_empty && !job_.options->in_place) {
    const Result<std::optional<FileInfo>> old = job_.directory->look(job_.name);
    if (!old) return old.error();
    if (*old && (*old)->size > 0)
      return Error(ErrorKind::rejected,
                   "the body is empty, and would erase the file '" + path_of(job_) + "'",
                   "skip the write with a filter, or write fileExist=Override if you mean it");
  }
  Result<void> done = settle();
  if (!done && done.error().type == "EEXIST") {
    if (job_.options->exist == FileExist::ignore) return path_of(job_);
    if (job_.options->exist == FileExist::fail) return exists(job_);
  }
  if (!done) return done.error();
  return path_of(job_);
}

namespace {

Result<std::string> append_file(const WriteJob& job) {
  const std::string bytes = std::string(job.content.view()) + job.options->append_chars;
  Result<void> done = make_folders(job, job.name);
  if (done) done = job.directory->append(job.name, bytes, finishing_of(job));
  if (done) done = sync_folder(job);
  if (done) done = write_done_file(job);
  if (!done) return done.error();
  return path_of(job);
}

}  // namespace

Result<std::string> write_file(const WriteJob& job) {
  if (job.options->exist == FileExist::append) return append_file(job);
  Result<std::unique_ptr<NewFile>> file = NewFile::begin(job);
  if (!file) return file.error();
  if ((*file)->wanted()) {
    Result<void> written = (*file)->write(job.content.view());
    if (!written) return written.error();
  }
  return (*file)->finish();
}

}  // namespace drom::file
