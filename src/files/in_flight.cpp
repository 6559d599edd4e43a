#include "files/in_flight.hpp"

namespace drom::file {
namespace {

// A server gives times in seconds and no inodes, so a file this new is compared by its content.
constexpr milliseconds kYoungAge{5000};
// How much of a server's file is downloaded a second time, to find its charset.
constexpr uint64_t kRemoteGuessBytes = uint64_t{1} << 20;

}  // namespace

ClaimJob plan_claim(const ConsumerOptions& options, const InFlight& file,
                    std::optional<Spot> move_first, WallTime now) {
  ClaimJob job;
  // These have judged the file as the scan saw it.
  if (options.lock == ReadLock::changed || options.idempotent_key || options.keyed_by_version ||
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
  if (options.server.empty()) return job;
  job.guess_bytes_max = job.streams ? kRemoteGuessBytes : 0;
  // A target takes a stream as bytes, so text in a named charset is loaded and decoded first.
  job.streams = job.streams || options.charset.empty();
  job.young_from_ms =
      std::chrono::floor<milliseconds>((now - kYoungAge).time_since_epoch()).count();
  return job;
}

FinishJob plan_finish(const ConsumerOptions& options, const InFlight& file, Receipt& receipt,
                      const Ending& ending, const EvalScope& scope, std::string& problem) {
  FinishJob job;
  job.at = file.at;
  job.origin = file.origin;
  job.marker = file.marker;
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
