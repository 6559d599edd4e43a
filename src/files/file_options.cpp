#include "files/file_options.hpp"

#include <algorithm>
#include <map>

#include "base/charset.hpp"
#include "base/text.hpp"
#include "drom/spi/build_context.hpp"
#include "spi/memory_idempotent_repository.hpp"

namespace drom::file {
namespace {

Error config_error(std::string what, std::string hint = {}) {
  return Error(ErrorKind::config, std::move(what), std::move(hint));
}

Result<void> read_regex(const Config& config, const char* name, std::optional<expr::Regex>& out) {
  if (!config.has(name)) return {};
  Result<expr::Regex> regex = expr::Regex::compile("(?iu)" + config.text(name));
  if (!regex)
    return config_error(std::string(name) + " '" + config.text(name) + "' is no regular expression",
                        regex.error().hint.empty() ? regex.error().what : regex.error().hint);
  out = std::move(*regex);
  return {};
}

std::vector<std::string> extensions(const Config& config, const char* name) {
  std::vector<std::string> out = config.list(name);
  for (std::string& extension : out)
    if (extension.starts_with('.')) extension.erase(0, 1);
  return out;
}

// "file:ext;reverse:ignoreCase:file:name"
Result<void> read_sort(std::string_view text, ScanRules& out) {
  using Key = SortRule::Key;
  static const std::map<std::string, Key, std::less<>> kKeys = {
      {"file:name", Key::name},         {"file:onlyname", Key::only_name},
      {"file:ext", Key::extension},     {"file:name.ext", Key::extension},
      {"file:modified", Key::modified}, {"file:length", Key::length},
      {"file:size", Key::length}};
  while (!text.empty()) {
    std::string_view part = take_field(text, ';');
    SortRule rule;
    for (const auto& [word, flag] :
         {std::pair("reverse:", &rule.descending), std::pair("ignoreCase:", &rule.ignore_case)}) {
      *flag = part.starts_with(word);
      if (*flag) part.remove_prefix(std::string_view(word).size());
    }
    std::string name(part);
    if (!name.starts_with("file:")) name.insert(0, "file:");
    const auto key = kKeys.find(name);
    if (key == kKeys.end()) {
      std::vector<std::string> known;
      for (const auto& [each, value] : kKeys) known.push_back(each);
      return config_error("sortBy '" + std::string(part) + "' is unknown",
                          did_you_mean(name, known));
    }
    rule.key = key->second;
    out.sort.push_back(rule);
  }
  return {};
}

Result<Target> parse_target(const Config& config, std::string_view name) {
  Result<Target> out = Target::parse(name, config.text(name), config.is_data(name));
  // A failed file often lacks what the route computes, and it replaces no other file.
  if (out && out->expression() && name != "moveFailed")
    out->expression()->written_as = {.where = std::make_shared<const Location>(config.where(name)),
                                     .identifier = "the file name",
                                     .names_file = true};
  return out;
}

Result<void> read_target(const Config& config, const char* name, std::optional<Target>& out) {
  if (!config.has(name)) return {};
  Result<Target> target = parse_target(config, name);
  if (!target) return target.error();
  out = std::move(*target);
  return {};
}

Result<std::optional<mode_t>> read_mode(const Config& config, const char* name) {
  if (!config.has(name)) return std::optional<mode_t>();
  const std::string& text = config.text(name);
  const bool octal =
      !text.empty() && text.size() <= 4 && text.find_first_not_of("01234567") == std::string::npos;
  if (!octal)
    return config_error(std::string(name) + " '" + text + "' is no octal mode",
                        "write it like 640");
  const unsigned long mode = std::stoul(text, nullptr, 8);
  if (mode > 0777)
    return config_error(std::string(name) + " '" + text + "' sets more than permissions",
                        "write it like 640");
  return std::optional<mode_t>(static_cast<mode_t>(mode));
}

Result<void> read_filter(const Config& config, Filter& out) {
  Result<void> read = read_regex(config, "include", out.include);
  if (read) read = read_regex(config, "exclude", out.exclude);
  if (!read) return read;
  out.extensions = extensions(config, "includeExt");
  out.excluded_extensions = extensions(config, "excludeExt");
  out.ant_include = config.list("antInclude");
  out.ant_exclude = config.list("antExclude");
  out.ant_case_sensitive = config.flag("antFilterCaseSensitive");
  return {};
}

Result<void> read_outcome(const Config& config, ConsumerOptions& out) {
  out.noop = config.flag("noop");
  out.remove = config.flag("delete");
  if (out.noop && out.remove) return config_error("noop and delete exclude each other");
  if (config.given("move") && (out.noop || out.remove))
    return config_error(std::string("move and ") + (out.noop ? "noop" : "delete") +
                        " exclude each other");
  if (out.noop && config.given("preMove"))
    return config_error("noop and preMove exclude each other");
  // Only a server has no default for `move`. Where files stay, a name can be delivered again.
  if (!out.server.empty() && !config.has("move") && !out.noop && !out.remove) {
    if (config.has("preMove"))
      return config_error("preMove needs move or delete", "for example move=done");
    out.noop = true;
  }
  out.keyed_by_version = out.noop;
  Result<Target> move = parse_target(config, "move");
  if (!move) return move.error();
  out.move = std::move(*move);
  Result<void> read = read_target(config, "moveFailed", out.move_failed);
  if (read) read = read_target(config, "preMove", out.pre_move);
  if (!read) return read;
  for (const Target* target : {&out.move, out.move_failed ? &*out.move_failed : nullptr,
                               out.pre_move ? &*out.pre_move : nullptr})
    if (target && !target->beside().empty()) out.scan.skipped_folders.push_back(target->beside());
  return {};
}

Result<void> read_idempotent(const Config& config, BuildContext& context, ConsumerOptions& out) {
  out.idempotent_key = config.expression("idempotentKey");
  const bool wanted = config.given("idempotent") ? config.flag("idempotent") : out.noop;
  if (!wanted) return {};
  if (!config.has("idempotentRepository")) {
    out.own_repository = make_memory_idempotent_repository(out.remembered);
    out.repository = out.own_repository.get();
    return {};
  }
  std::string name = config.text("idempotentRepository");
  if (name.starts_with('#')) name.erase(0, 1);
  out.repository = context.registry().find<IdempotentRepository>(name);
  if (out.repository) return {};
  return config_error("no idempotent repository is called '" + name + "'",
                      did_you_mean(name, context.registry().names<IdempotentRepository>()));
}

ReadLock lock_of(const std::string& text) {
  if (text == "changed") return ReadLock::changed;
  if (text == "stable") return ReadLock::stable;
  if (text == "rename") return ReadLock::rename;
  return text == "none" ? ReadLock::none : ReadLock::marker_file;
}

// By default a source that leaves its files in place needs no marker, and its folder can be read-only.
bool wants_marker(const Config& config, const ConsumerOptions& options) {
  if (options.lock == ReadLock::marker_file) return true;
  if (!config.flag("readLockMarkerFile")) return false;
  const bool declined = config.given("readLock") && options.lock == ReadLock::none;
  return config.given("readLockMarkerFile") || !(options.noop || declined);
}

FileExist exist_of(const std::string& text) {
  if (text == "Append") return FileExist::append;
  if (text == "Fail") return FileExist::fail;
  if (text == "Ignore") return FileExist::ignore;
  return text == "Move" ? FileExist::move : FileExist::override;
}

Result<void> read_append(const Config& config, ProducerOptions& out) {
  out.append_chars = replace_all(replace_all(config.text("appendChars"), "\\n", "\n"), "\\r", "\r");
  if (out.charset.empty() || out.exist != FileExist::append) return {};
  const Result<std::string> one = encode_text("x", out.charset);
  const Result<std::string> two = encode_text("xx", out.charset);
  if (one && two && two->size() != 2 * one->size())
    return config_error("charset " + out.charset + " begins each text with a byte order mark, " +
                            "which cannot stand in the middle of a file",
                        "with fileExist=Append write utf-16le or utf-16be");
  Result<std::string> encoded = encode_text(out.append_chars, out.charset);
  if (!encoded) return config_error("appendChars: " + encoded.error().what);
  out.append_chars = std::move(*encoded);
  return {};
}

void read_common(const Config& config, const Site& site, CommonOptions& out) {
  static_cast<Site&>(out) = site;
  out.auto_create = config.flag("autoCreate");
  out.charset = config.text("charset");
  out.flatten = config.flag("flatten");
}

}  // namespace

Result<ConsumerOptions> consumer_options(const Config& config, const Site& site,
                                         BuildContext& context) {
  ConsumerOptions out;
  read_common(config, site, out);
  if (!out.charset.empty() && !is_known_charset(out.charset))
    return config_error("the charset '" + out.charset + "' is not known",
                        "write utf-8, iso-8859-1, windows-1252, utf-16le or another name of iconv");
  Result<PollOptions> polling = PollOptions::read(config, context.diagnostics());
  if (!polling) return polling.error();
  out.polling = std::move(*polling);
  if (const int64_t max = config.integer("maxMessagesPerPoll"); max > 0)
    out.max_messages_per_poll = static_cast<size_t>(max);
  out.file_filter = config.expression("filterFile");
  out.folder_filter = config.expression("filterDirectory");
  out.scan.recursive = config.flag("recursive");
  out.scan.min_depth = config.integer("minDepth");
  out.scan.max_depth = config.integer("maxDepth");
  out.scan.hidden = config.flag("includeHiddenFiles");
  out.scan.hidden_folders =
      config.has("includeHiddenDirs") ? config.flag("includeHiddenDirs") : out.scan.hidden;
  out.body_max = static_cast<size_t>(config.integer("maxBodySize"));
  out.lock = lock_of(config.text("readLock"));
  // A done file says that its file is complete.
  if (config.given("doneFileName") && !config.given("readLock"))
    out.lock = site.server.empty() ? ReadLock::marker_file : ReadLock::none;
  out.check_interval = config.duration("readLockCheckInterval");
  out.min_age = config.duration("readLockMinAge");
  out.min_length = config.integer("readLockMinLength");
  if (out.lock == ReadLock::stable && !config.given("readLockMinLength")) out.min_length = 0;
  if (config.given("deleteDelay") || !(config.given("readLock") || config.given("doneFileName")))
    out.delete_delay = config.duration("deleteDelay");
  out.where = config.where();
  out.orphan_markers = config.flag("readLockDeleteOrphanLockFiles");
  out.retry_delay = config.duration("retryDelay");
  out.retry_delay_max = config.duration("maximumRetryDelay");
  Result<void> read = read_sort(config.text("sortBy"), out.scan);
  if (read) read = read_filter(config, out.scan.filter);
  if (read) read = read_outcome(config, out);
  out.file_name = config.expression("fileName");
  if (read) read = read_idempotent(config, context, out);
  if (!read) return read.error();
  Result<DoneName> done = DoneName::parse(config.text("doneFileName"));
  if (!done) return done.error();
  out.scan.done = std::move(*done);
  out.marks = wants_marker(config, out);
  return out;
}

Result<ProducerOptions> producer_options(const Config& config, const Site& site) {
  ProducerOptions out;
  read_common(config, site, out);
  out.exist = exist_of(config.text("fileExist"));
  out.may_empty = config.given("fileExist") || config.flag("allowNullBody");
  out.temp_prefix = config.text("tempPrefix");
  out.temp_name = config.expression("tempFileName");
  out.keep_modified = config.flag("keepLastModified");
  if (out.temp_name && out.exist == FileExist::append)
    return config_error("fileExist=Append writes no temporary file", "leave tempFileName out");
  out.allow_null_body = config.flag("allowNullBody");
  Result<void> chars = read_append(config, out);
  if (!chars) return chars.error();
  out.sync = config.flag("forceWrites");
  out.transacted = config.flag("transacted");
  if (out.temp_prefix.find('/') != std::string::npos)
    return config_error("tempPrefix '" + out.temp_prefix + "' names a folder");
  out.file_name = config.expression("fileName");
  const Result<void> read = read_target(config, "moveExisting", out.move_existing);
  if (!read) return read.error();
  if (out.exist == FileExist::move && !out.move_existing)
    return config_error("fileExist=Move needs moveExisting", "for example moveExisting=old");
  if (out.exist != FileExist::move && out.move_existing)
    return config_error("moveExisting is used with fileExist=Move only");
  Result<DoneName> done = DoneName::parse(config.text("doneFileName"));
  if (!done) return done.error();
  out.done = std::move(*done);
  Result<std::optional<mode_t>> mode = read_mode(config, "chmod");
  if (!mode) return mode.error();
  out.mode = *mode;
  Result<std::optional<mode_t>> folder_mode = read_mode(config, "chmodDirectory");
  if (!folder_mode) return folder_mode.error();
  out.folder_mode = folder_mode->value_or(0777);
  return out;
}

}  // namespace drom::file
