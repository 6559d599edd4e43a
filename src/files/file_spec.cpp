#include "files/file_endpoint.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/option_sides.hpp"

namespace drom::file {
namespace {

OptionSpec text(std::string name, std::string doc, std::string example, std::string fallback = {}) {
  return option(std::move(name), OptionType::text, std::move(doc), std::move(fallback),
                std::move(example));
}

OptionSpec expression(std::string name, std::string doc, std::string example) {
  return option(std::move(name), OptionType::expression, std::move(doc), {}, std::move(example));
}

OptionSpec number(std::string name, OptionType type, std::string doc, std::string fallback,
                  std::string example, int64_t minimum = 0) {
  return bounded(
      option(std::move(name), type, std::move(doc), std::move(fallback), std::move(example)),
      minimum, INT64_MAX);
}

OptionSpec list(std::string name, std::string doc, std::string example) {
  return option(std::move(name), OptionType::list, std::move(doc), {}, std::move(example));
}

void add_common(std::vector<OptionSpec>& out) {
  out.push_back({.name = "directoryName",
                 .doc = "The directory; relative to where the engine was started, unless absolute.",
                 .example = "data/inbox",
                 .required = true,
                 .path = true});
  out.push_back(flag("autoCreate", "Whether missing folders are created.", "true"));
  out.push_back(
      expression("fileName",
                 "Producer: the name of the file, a text or a simple expression. Without it the "
                 "name that a file source has given, or that a step has set as the header "
                 "CamelFileName; without those the id of the exchange. Received data chooses the "
                 "file only if this expression names it. Consumer: only this file is read.",
                 "order-${header.orderId}.json"));
  out.push_back(
      text("doneFileName",
           "Consumer: a file is read only when this file exists beside it. Producer: this "
           "empty file is written last. A fixed name, or one with ${file:name} or "
           "${file:name.noext}.",
           "${file:name}.done"));
  out.push_back(text(
      "charset",
      "Character set of the files: utf-8, iso-8859-1, windows-1252, utf-16le and others. "
      "Consumer: the body is the text; a file that is not in this set fails. A byte order "
      "mark overrides it. With neither, an XML declaration decides, or else UTF-8 applies; binary "
      "files stay bytes. Producer: texts are written in "
      "it, by default as their XML declaration says, or in UTF-8. A file that is passed on "
      "unchanged, to a producer without charset, keeps its bytes.",
      "iso-8859-1"));
}

void add_polling(std::vector<OptionSpec>& out) {
  PollOptions::declare(out);
  out.push_back(for_both(flag(
      "startingDirectoryMustExist",
      "With autoCreate=false: whether a missing directory stops the start, instead of being waited for.")));
  out.push_back(number("maxMessagesPerPoll", OptionType::integer,
                       "How many files are taken per poll, in their order; 0 means all.", "0",
                       "100"));
  out.push_back(
      {.name = "sortBy",
       .doc =
           "Order of the files of one poll: file:name, file:onlyname, file:ext, file:modified or "
           "file:length, with reverse: and ignoreCase: before it; several are separated by ;.",
       .fallback = "file:name",
       .example = "reverse:file:modified"});
  out.push_back(flag("recursive", "Whether files in sub-folders are read too."));
  out.push_back(
      number("minDepth", OptionType::integer,
             "With recursive: folders above this depth are left out; the directory itself is "
             "1.",
             "0", "2"));
  out.push_back(
      number("maxDepth", OptionType::integer,
             "With recursive: folders below this depth are left out; the directory itself is "
             "1.",
             "64", "3", 1));
}

void add_filters(std::vector<OptionSpec>& out) {
  out.push_back(
      text("include",
           "Regular expression, case-insensitive, for the whole file name without folders; "
           "others are left alone.",
           "order-.*\\.xml"));
  out.push_back(
      text("exclude",
           "Regular expression, case-insensitive, for the whole file name without folders, "
           "of files to leave alone.",
           ".*\\.bak"));
  out.push_back(
      list("includeExt", "File extensions that are read; others are left alone.", "csv,txt"));
  out.push_back(list("excludeExt", "File extensions that are left alone.", "bak,dat"));
  out.push_back(list("antInclude", "Ant patterns for the name with folders; others are left alone.",
                     "**/*.csv"));
  out.push_back(list("antExclude",
                     "Ant patterns for the name with folders, of files to leave alone.", "old/**"));
  out.push_back(
      flag("antFilterCaseSensitive", "Whether the Ant patterns are case-sensitive.", "true"));
  out.push_back(
      for_both(flag("includeHiddenFiles",
                    "Whether files and folders whose name starts with a dot are read too.")));
  out.push_back(flag("includeHiddenDirs", "The same for folders alone.", ""));
  out.push_back({.name = "filterFile",
                 .type = OptionType::predicate,
                 .doc = "Only files for which this holds are read.",
                 .example = "${file:size} > 0"});
  out.push_back({.name = "filterDirectory",
                 .type = OptionType::predicate,
                 .doc = "With recursive: only folders for whose name this holds are read.",
                 .example = "${file:onlyname} != 'old'"});
}

void add_outcome(std::vector<OptionSpec>& out) {
  out.push_back(
      flag("noop",
           "Whether handled files stay where they are; implies idempotent, so that each is "
           "read once."));
  out.push_back(flag("delete", "Whether handled files are deleted."));
  out.push_back(
      number("deleteDelay", OptionType::duration,
             "With delete: how long a handled file that can still have a writer stays under a "
             "hidden name. If it has grown by then, it is reported and moved to .camel. Unless it "
             "is written, it is 0 beside readLock or doneFileName.",
             "1m", "5m"));
  out.push_back(
      text("move",
           "Where a handled file goes: a folder beside it, a path, or a simple expression "
           "for the new name, relative to the directory. What an expression yields stays below the "
           "literal part.",
           "done/${date:now:yyyyMMdd}/${file:name}", ".camel"));
  out.push_back(
      text("moveFailed",
           "Where a file goes whose route has failed; without it, and during an outage of the "
           "target, the file stays and is tried again with growing pauses. If the name is taken "
           "there, the time of the file is added to it. It can hold ${...}.",
           ".failed"));
  out.push_back(
      text("preMove",
           "Where a file goes before its route runs. A plain folder name is recovered after "
           "a crash: its files come back at the next start. It can hold ${...}.",
           ".inprogress"));
  out.push_back(
      number("retryDelay", OptionType::duration,
             "How long a failed file that stays is left alone; doubled with each failure.", "1000",
             "10s"));
  out.push_back(number("maximumRetryDelay", OptionType::duration,
                       "No failed file is left alone longer than this.", "60000", "10m"));
}

void add_locking(std::vector<OptionSpec>& out) {
  out.push_back(
      {.name = "readLock",
       .type = OptionType::enumeration,
       .doc =
           "How to make sure that no other program is using the file: markerFile "
           "holds NAME.camelLock beside it, changed takes it at a later poll if size "
           "and time have stopped changing, stable also waits for that within one poll "
           "and for a known writer, rename tries to rename it, none does nothing. Beside doneFileName, no file waits unless this is written.",
       .fallback = "stable",
       .values = {"markerFile", "changed", "stable", "rename", "none"}});
  out.push_back(flag(
      "readLockMarkerFile",
      "Whether NAME.camelLock is held with any readLock, so that processes can share the "
      "folder. Unless it is written, it does not apply to readLock=none or to files that stay.",
      "true"));
  out.push_back(
      number("readLockCheckInterval", OptionType::duration,
             "With readLock=stable or changed: how long size and time must stay unchanged.", "1000",
             "5s"));
  out.push_back(number("readLockMinAge", OptionType::duration,
                       "With readLock=stable or changed: the file must be at least this old.", "0",
                       "10s"));
  out.push_back(number(
      "readLockMinLength", OptionType::size,
      "The file must be at least this large: with readLock=changed, and if it is written, with stable.",
      "1", "0"));
  out.push_back(flag("readLockDeleteOrphanLockFiles",
                     "Whether markers that no running process holds are deleted at the start.",
                     "true"));
}

void add_content(std::vector<OptionSpec>& out) {
  out.push_back(
      number("maxBodySize", OptionType::size,
             "Larger files fail with kind data, unless only a streaming split reads them.", "64MB",
             "1GB", 1));
  out.push_back(flag("idempotent", "Whether a file that was handled once is not read again."));
  out.push_back(
      expression("idempotentKey",
                 "The key that identifies a file; without it the absolute path. Fixed when the "
                 "file is taken, whatever the route does to the headers.",
                 "${file:name}-${file:modified}"));
  out.push_back({.name = "idempotentRepository",
                 .type = OptionType::reference,
                 .doc =
                     "The bean that remembers handled files; without it memory keeps those in the "
                     "folder and 100000 more.",
                 .example = "#seen"});
}

void add_producer(std::vector<OptionSpec>& out) {
  out.push_back(
      {.name = "operation",
       .type = OptionType::enumeration,
       .doc =
           "write makes a file of the body; read makes the file fileName the body, and "
           "leaves it where it is. A file that is missing, hidden (includeHiddenFiles) or behind "
           "a symbolic link is the error not_found.",
       .fallback = "write",
       .values = {"write", "read"}});
  out.push_back(
      {.name = "fileExist",
       .type = OptionType::enumeration,
       .doc = "What happens when the file exists: Override replaces it, Append writes at its "
              "end, Fail is an error, Ignore keeps it and goes on, Move moves it to "
              "moveExisting first, TryRename is Override here, as writing is always by rename.",
       .fallback = "Override",
       .values = {"Override", "Append", "Fail", "Ignore", "Move", "TryRename"}});
  out.push_back(
      text("moveExisting",
           "With fileExist=Move: where the existing file goes; a folder beside it, a path, or "
           "a simple expression for its new name. It can hold ${...}.",
           "old"));
  out.push_back(text(
      "tempPrefix", "Prefix of the name while the file is being written; without it a hidden name.",
      "uploading-"));
  out.push_back(expression(
      "tempFileName",
      "The name while the file is being written, relative to its folder; ${file:onlyname} is its final name.",
      "${file:onlyname}.part"));
  out.push_back(flag(
      "keepLastModified",
      "Whether the file gets the time in the header CamelFileLastModified, which a file source sets."));
  out.push_back(text("appendChars",
                     "With fileExist=Append: written after each body; \\n is a line end.", "\\n"));
  out.push_back(text("chmod", "Permissions of written files, octal.", "640"));
  out.push_back(text("chmodDirectory", "Permissions of created folders, octal.", "750"));
  out.push_back(
      for_both(flag("flatten",
                    "Whether folders in the file name are left out: of a file that is written, and "
                    "in the header CamelFileName of one that was read.")));
  out.push_back(
      flag("allowNullBody", "Whether a null body writes an empty file instead of failing."));
  out.push_back(flag("forceWrites",
                     "Whether a file counts as written only when the disk has it (fsync).",
                     "true"));
  out.push_back(flag("transacted",
                     "Whether a write inside a transacted block waits for the commit; false writes "
                     "at once.",
                     "true"));
}

void add_inert(std::vector<OptionSpec>& out) {
  using Type = OptionType;
  out.insert(out.end(),
             {
                 inert_option("bufferSize", Type::size, "the size of blocks is fixed"),
                 inert_option("copyAndDeleteOnRenameFail", Type::boolean,
                              "a move to another file system always copies"),
                 inert_option("renameUsingCopy", Type::boolean,
                              "a move to another file system always copies"),
                 inert_option("directoryMustExist", Type::boolean,
                              "a missing directory is always reported"),
                 inert_option("eagerDeleteTargetFile", Type::boolean,
                              "an existing file is replaced atomically"),
                 inert_option("eagerMaxMessagesPerPoll", Type::boolean,
                              "files are always sorted before the limit applies"),
                 inert_option("preSort", Type::boolean,
                              "files are always sorted before the limit applies"),
                 inert_option("idempotentEager", Type::boolean,
                              "the key is claimed first and freed after a failure"),
                 inert_option("readLockTimeout", Type::duration,
                              "a locked file is left for the next poll"),
                 inert_option("readLockLoggingLevel", Type::text, "a locked file is not logged"),
             });
}

}  // namespace

std::vector<OptionSpec> folder_options() {
  std::vector<OptionSpec> out;
  add_common(out);
  end_group(out, OptionSide::both);
  add_polling(out);
  add_filters(out);
  add_outcome(out);
  add_locking(out);
  add_content(out);
  end_group(out, OptionSide::source);
  add_producer(out);
  end_group(out, OptionSide::target);
  add_inert(out);
  end_group(out, OptionSide::both);
  return out;
}

UsageRules folder_rules() {
  return {.needs = {{OptionSide::source,
                     {"minDepth", "maxDepth", "filterDirectory"},
                     {"recursive=true"}},
                    {OptionSide::source,
                     {"readLockCheckInterval", "readLockMinAge", "readLockMinLength"},
                     {"readLock=changed", "readLock=stable"}},
                    {OptionSide::source, {"deleteDelay"}, {"delete=true"}},
                    {OptionSide::target, {"appendChars"}, {"fileExist=Append"}}},
          .reused_name = {{"delete=true", "move"},
                          {"CamelFileName", "CamelFileNameOnly", "CamelFileNameConsumed",
                           "CamelFilePath", "CamelFileAbsolutePath", "CamelFileRelativePath",
                           "CamelFileParent", "CamelFileHost", "CamelFileAbsolute"},
                          "CamelFileLastModified"}};
}

ComponentInfo with_file_traits(ComponentInfo info) {
  info.message_id_headers = {"CamelFileNameConsumed", "CamelFileLastModified"};
  info.cure = {.id_option = "fileName", .risky_options = {"fileExist"}};
  return info;
}

}  // namespace drom::file
