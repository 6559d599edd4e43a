#include "files/in_flight.hpp"

#include "expr/guess.hpp"
#include "rt/environment.hpp"
#include "rt/files/temporary.hpp"

namespace drom::file {
namespace {

constexpr milliseconds kYoungAge{5000};  // leaves room for a server's clock that is behind
// A source that polls more often wants its files without the wait for kTimeStep.
constexpr milliseconds kUnhurriedDelay{500};
// A program can keep a finished file open, so `delete` waits only this long after a write.
constexpr std::chrono::minutes kWriterPauseMax{1};

CopyRules plan_copies(const ConsumerOptions& options) {
  const bool named = !options.local_folder.empty();
  return {.folder = folder_of_copies(options),
          .stream_bytes_max = named ? UINT64_MAX : options.body_max,
          .always = named,
          // A look-up is finished before its stream is read.
          .saved = options.polling.scheduled || !options.noop,
          .source = options.uri};
}

FinishJob::Caution caution_for(const ConsumerOptions& options, const InFlight& file) {
  using enum FinishJob::Caution;
  if (file.writer == Writer::none) return none;
  // A source that is only asked would delete the file at some later request.
  if (options.delete_delay > milliseconds(0) && options.polling.scheduled) return delay;
  // NFS shows a deleted file that is still open under a hidden name. Only a poll closes it.
  const PollOptions& polling = options.polling;
  const bool polls_soon = polling.scheduled && !polling.cron && polling.repeat_count == 0 &&
                          polling.delay <= kWriterPauseMax;
  return options.server.empty() && polls_soon && !options.scan.hidden ? keep_open : none;
}

int64_t young_from_ms(WallTime now) {
  return std::chrono::floor<milliseconds>((now - kYoungAge).time_since_epoch()).count();
}

}  // namespace

bool is_young(const FileInfo& file, WallTime now) { return file.modified_ms >= young_from_ms(now); }

bool waits_for_young(const ConsumerOptions& options) {
  const PollOptions& polling = options.polling;
  return !options.server.empty() && polling.scheduled &&
         (polling.cron || polling.delay >= kUnhurriedDelay);
}

std::string folder_of_copies(const ConsumerOptions& options) {
  if (!options.local_folder.empty()) return options.local_folder;
  const std::string given = environment_variable("DROM_STATE_DIR").value_or("");
  return given.empty() ? temporary_folder() : given;
}

ClaimJob plan_claim(const ConsumerOptions& options, const InFlight& file,
                    std::optional<Spot> move_first, WallTime now) {
  ClaimJob job;
  // These have judged the file as the scan saw it.
  if (options.awaits_standstill() || options.idempotent_key || options.keyed_by_version ||
      options.file_filter)
    job.expected = file.info;
  if (options.scan.done.used()) job.done_file = options.scan.done.of(base_of(file.origin.name));
  job.at = file.origin;
  job.move_first = std::move(move_first);
  job.lock = options.lock;
  job.marks = options.marks;
  job.body_max = options.body_max;
  job.charset = options.charset;
  job.streams = options.route && options.route->splits_stream;
  job.habits = file.habits;
  job.saved = file.copy;
  const bool deletes_on_trust =
      options.remove && (!options.scan.done.used() || options.delete_delay > milliseconds(0));
  if (deletes_on_trust || options.lock == ReadLock::stable)
    job.written_from_ns = nanoseconds((now - kWriterPauseMax).time_since_epoch()).count();
  if (options.server.empty()) return job;
  job.copies = plan_copies(options);
  // A target takes a stream as bytes, so text in a named charset is loaded and decoded first.
  job.streams = job.streams || options.charset.empty();
  job.young_from_ms = young_from_ms(now);
  const bool stood_still =
      options.awaits_standstill() && options.check_interval >= std::chrono::seconds(1);
  if (stood_still || waits_for_young(options))
    job.young_from_ms = std::max(job.young_from_ms, file.info.modified_ms + 1);
  if (file.info.modified_ms == 0) job.young_from_ms = 0;  // the server gives no times
  return job;
}

std::vector<std::string> ClaimRemarks::on(const std::string& name, const Claimed& claimed) {
  std::vector<std::string> out;
  if (claimed.unsaved && !std::exchange(told_unsaved_, true))
    out.push_back("'" + name + "' is not saved before its route runs, so a kill can lose it: " +
                  claimed.unsaved->what + " (set localWorkDirectory)");
  if (claimed.writer == Writer::present && o_.remove && o_.delete_delay == milliseconds(0))
    out.push_back("'" + name + "' is still open for writing, and what is added after its " +
                  "deletion is lost (let the writer rename a complete file, or use doneFileName)");
  if (claimed.is_short)
    out.push_back("the download of '" + name + "' has fewer bytes than the server lists for it");
  const bool keyed_by_time = o_.keyed_by_version && !o_.idempotent_key;
  if (claimed.retimed && keyed_by_time && !std::exchange(told_time_, true))
    out.push_back("reading '" + name + "' has given it a new time, so each poll reads it again " +
                  "(use move or delete, or idempotentKey=${file:name}-${file:size})");
  return out;
}

FinishJob plan_finish(const ConsumerOptions& options, const InFlight& file, Receipt& receipt,
                      const Ending& ending, const EvalScope& scope, std::string& problem) {
  FinishJob job;
  job.at = file.at;
  job.origin = file.origin;
  job.marker = file.marker;
  job.handled = receipt.outcome == Outcome::done;
  job.gone = file.version.gone;
  job.on_disk = options.server.empty();
  job.caution = caution_for(options, file);
  job.opened = file.opened;
  job.copy = file.copy;
  job.habits = file.habits;
  Headers& headers = receipt.exchange.message.headers;
  // A route that rewrites its own file would get it again for ever.
  if (file.own->rewritten)
    job.as_read = Version{*file.own->rewritten, std::nullopt};
  else if (file.own->written_elsewhere || headers.text("CamelFileNameProduced") != file.own->path)
    job.as_read = file.version;
  // ${file:name} is the file that was read, even when the route has changed the header.
  for (const auto& [name, value] : file.headers) headers.set(name, value);
  const bool done = receipt.outcome == Outcome::done;
  const std::string_view base = base_of(file.origin.name);
  // A fixed done file belongs to all files of its folder: delete it with the last one.
  const DoneName& done_name = options.scan.done;
  if (done && done_name.used() && !options.noop && (!done_name.fixed() || ending.ends_look)) {
    job.done_file = done_name.of(base);
    job.done_as_read = file.done_file;
  }
  if (done && options.remove) job.action = FinishJob::Action::remove;
  if (!ending.target) return job;
  Result<Spot> spot = ending.target->spot(file.origin, ending.outside, receipt.exchange, scope);
  if (!spot && !done) {
    problem = "moveFailed: " + spot.error().message() + "; the file stays";
    return job;
  }
  if (!spot) {
    // An invalid target name must not cause the file to be processed twice.
    problem = "move: " + spot.error().message() + "; moving to .camel";
    spot = Spot{file.origin.directory, joined(joined(folder_of(file.origin.name), ".camel"), base)};
  }
  job.action = FinishJob::Action::move;
  job.replace = done || *spot == file.at;  // the earlier failed file was not imported either
  job.target = std::move(*spot);
  return job;
}

std::string remark_on(const ConsumerOptions& options, const FinishJob& job,
                      const Finished& finished) {
  const std::string name = "'" + job.origin.name + "'";
  std::string out;
  if (finished.changed)
    out = name + " has changed since it was read, so it stays and is read again (let the " +
          "writer rename a complete file, or use readLock=changed or doneFileName)";
  if (!finished.renamed.empty())
    out += (out.empty() ? "" : "; ") + name + " is kept as '" + finished.renamed +
           "', as another file has its name";
  if (!finished.gone || job.handled || options.server.empty()) return out;
  out = name + " was not handled, and the server no longer has it; ";
  if (finished.saved.empty())
    return out + "there is no copy" +
           (options.local_folder.empty() ? " (with localWorkDirectory, each whole download has one)"
                                         : "");
  out += "it is saved as '" + finished.saved + "'";
  if (job.action == FinishJob::Action::move) return out + " in place of moveFailed";
  return out + ", and tried again from there";
}

void report_taken(const ConsumerOptions& options, const EvalScope& scope) {
  constexpr Hazard kShared{Guess::unsafe_combination, "shared-file", Certainty::uncertain};
  // The message has ended, so there is nothing to refuse.
  (void)guessed(scope, kShared,
                "another process has moved or deleted a file while this route had it, so the file "
                "has probably run twice",
                "set readLockMarkerFile=true in all processes that read the folder", options.where);
}

Recovery plan_recovery(const ConsumerOptions& options, bool at_start) {
  // After the start, a local marker without a lock can be that of a running Camel.
  const bool cautious = options.server.empty() && !at_start;
  Recovery out;
  if (options.scan.recursive) out.depth_max = options.scan.max_depth;
  out.hidden_folders = options.scan.hidden_folders;
  out.orphan_markers = options.orphan_markers && options.marks && !cautious;
  out.marks = options.marks && (cautious || !options.server.empty());
  if (options.pre_move && options.pre_move->plain()) out.pre_move = options.pre_move->beside();
  return out;
}

// No scan finds the file that a killed process has left in the folder of preMove.
milliseconds repair_interval(const ConsumerOptions& options) {
  constexpr milliseconds kLocalRepairInterval{10'000};
  const std::string aside = plan_recovery(options, false).pre_move;
  if (!options.server.empty() || !options.marks || aside.empty()) return options.repair_interval;
  // Handled files in that folder would come back each time.
  const bool is_shared = options.move.beside() == aside ||
                         (options.move_failed && options.move_failed->beside() == aside);
  return is_shared ? options.repair_interval : kLocalRepairInterval;
}

}  // namespace drom::file
