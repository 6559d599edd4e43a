#include "connectors/sftp/examine.hpp"

#include <algorithm>

#include "connectors/sftp/remote_folder.hpp"
#include "rt/files/temporary.hpp"

namespace drom::sftp {
namespace {

// False if the server gives no attributes for `path`.
bool examine_stat(Connection& connection, const std::string& path, Findings& out) {
  const Result<Reply> folder = connection.ask(Request(Type::stat, path), Type::attributes);
  if (!folder) {
    out.ok("the server refuses stat, so files are looked for in listings, which is slower");
    return false;
  }
  const Result<Reply> missing = connection.ask(
      Request(Type::lstat, file::joined(path, file::temporary_name("missing"))), Type::attributes);
  if (!missing && missing.error().type == "EIO")
    out.ok("the server reports a missing file as a failure, so a listing has to confirm it");
  return true;
}

void examine_files(const file::Folder& folder, const file::ConsumerOptions& source, Findings& out) {
  Result<file::Listing> listing = folder.list("");
  if (!listing) return out.error(ailment::kRights, listing.error().what, listing.error().hint);
  out.ok("can list the folder");
  examine_stat(connection_of(folder), folder.path(), out);
  std::vector<file::FileInfo>& files = listing->files;
  std::erase_if(files, [&](const file::FileInfo& one) {
    const Result<bool> wanted = source.scan.filter.accepts(one.name);
    return one.name.starts_with('.') || file::is_our_own(one.name) ||
           source.scan.done.is_done_file(one.name) || !wanted || !*wanted;
  });
  const auto empty = std::ranges::find(files, 0, &file::FileInfo::size);
  if (empty != files.end() && source.lock == file::ReadLock::changed && source.min_length > 0)
    out.warning(ailment::kSetting, "'" + empty->name + "' is empty, so readLock=changed leaves it",
                "readLockMinLength=0 takes empty files");
  const bool has_times =
      std::ranges::any_of(files, [](const file::FileInfo& one) { return one.modified_ms != 0; });
  if (has_times) out.ok("the server gives the times of files");
  if (files.empty()) out.skip("whether the server gives times: the folder has no file");
  if (!files.empty() && !has_times)
    out.warning(ailment::kSetting,
                "the server gives no times, so a new file of the same name and size looks like "
                "the old one",
                "use move or delete, and no option that needs the time of a file");
  out.skip(std::string("whether a download removes a file") +
           (source.marks ? ", whether markers work" : "") +
           (source.noop ? "" : ", and the right to rename and delete") +
           ": trying would change the folder");
}

// A target needs no right to list.
void examine_uploads(const file::Folder& folder, const file::ProducerOptions& target,
                     Findings& out) {
  Connection& connection = connection_of(folder);
  if (examine_stat(connection, folder.path(), out)) out.ok("the folder exists");
  const Result<ClientPtr> client = connection.client();
  if (!client) return out.cannot_connect(client.error());
  const bool renames = !target.in_place && target.exist != file::FileExist::append;
  if (renames && target.exist == file::FileExist::override)
    out.ok((*client)->has_extension(kReplacingRename)
               ? "the server can replace a file in one step"
               : "the server lacks posix-rename, so a file can be missing while it is replaced");
  if (target.sync && !(*client)->has_extension(kSync))
    out.ok("the server lacks fsync, so a file counts as written when it is closed");
  out.skip(renames ? "the right to write and rename, and whether the server takes a file before "
                     "its rename (see writeInPlace): trying would change the folder"
                   : "the right to write: trying would change the folder");
}

}  // namespace

async<> examine_server(std::shared_ptr<file::FileSystem> server, Options options, EndpointUse use,
                       Findings& out) {
  const file::CommonOptions& where = options.source;
  if (skips_computed_host(where.host, out)) co_return;
  const file::FolderRules existing{false};
  const Result<file::FolderPtr> root = co_await server->open("/", existing);
  if (!root && root.error().type.empty()) co_return out.cannot_connect(root.error());
  const bool verifies_host = options.settings.verifies_host;
  out.ok(verifies_host ? "the host key is known, and the login works" : "the login works");
  if (!verifies_host)
    out.warning(ailment::kCertificate, "the host key is not verified",
                "set knownHostsFile, and remove strictHostKeyChecking=no");
  if (where.path.contains(kComputedName)) co_return;
  const Result<file::FolderPtr> folder = co_await server->open(where.path, existing);
  if (!folder && folder.error().type == "ENOENT" && where.auto_create)
    co_return out.ok("the folder will be created");
  if (!folder)
    co_return out.error(ailment::kMissing, folder.error().what,
                        "a path begins in the user's home; write host//path for an absolute one");
  // The lane works on a copy, because the event loop reads `out` when the check times out.
  auto work = [&, found = out]() mutable {
    if (use == EndpointUse::source)
      examine_files(**folder, options.source, found);
    else
      examine_uploads(**folder, options.target, found);
    return found;
  };
  out = co_await server->lane().call(std::move(work));
}

}  // namespace drom::sftp
