#include <algorithm>

#include "base/text.hpp"
#include "connectors/sftp/options.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/option_sides.hpp"

namespace drom::sftp {
namespace {

using Kind = OptionType;

OptionSpec time_limit(std::string name, std::string doc, std::string fallback, int64_t minimum_ms) {
  constexpr int64_t kDayMs = 86'400'000;
  return bounded(option(std::move(name), Kind::duration, std::move(doc), std::move(fallback)),
                 minimum_ms, kDayMs);
}

std::vector<OptionSpec> login_options() {
  std::vector<OptionSpec> out = {
      {.name = "host",
       .doc = "The server, or [user@]host[:port][/folder].",
       .example = "files.example.com/outgoing",
       .required = true,
       .path = true},
      number_option("port", "The port, unless it follows the host.", "22", 1, 65535),
      option(
          "directoryName", Kind::text,
          "The folder, unless it follows the host; relative to the user's home, unless absolute.",
          "", "outgoing"),
      option("username", Kind::text, "The user.", "", "acme"),
      secret("password", "The user's password."),
      option("privateKeyFile", Kind::text,
             "The file of the user's key, in OpenSSH's format or PEM.", "",
             "/run/secrets/id_ed25519"),
      option("privateKeyUri", Kind::text, "The same as file:PATH."),
      secret("privateKey", "The content of that file."),
      secret("privateKeyPassphrase", "The passphrase of the key."),
      enum_option("strictHostKeyChecking", {"yes", "no"},
                  "Whether the server must have a known host key. With no, anybody on the way can "
                  "pose as the server and learn the password.",
                  "yes"),
      option("knownHostsFile", Kind::text,
             "The file of known host keys, as ssh-keyscan prints them.", "", "known_hosts"),
      option("knownHostsUri", Kind::text, "The same as file:PATH."),
      option("knownHosts", Kind::text, "The content of that file."),
      flag("useUserKnownHostsFile", "Whether ~/.ssh/known_hosts is read without these three.",
           "true")};
  credentials::add_option(out);
  return out;
}

std::vector<OptionSpec> connection_options() {
  return {
      time_limit("connectTimeout", "The limit for each step of connecting and logging in.", "10s",
                 1),
      time_limit("soTimeout",
                 "How long the server may be silent before the connection counts as lost; ten "
                 "times as long at the end of an upload.",
                 "30s", 1),
      flag("disconnect",
           "Whether a connection is closed when it was idle for up to half of readLockLease."),
      flag("disconnectOnBatchComplete", "The same."),
      option("ciphers", Kind::list, "The ciphers to offer, in this order.", "", "aes256-ctr"),
      option("macs", Kind::list, "The message authentication codes to offer.", "", "hmac-sha1"),
      option("keyExchangeProtocols", Kind::list, "The key exchanges to offer.", "",
             "diffie-hellman-group14-sha1"),
      option("serverHostKeys", Kind::list, "The algorithms of host keys to accept.", "", "ssh-rsa"),
      option("publicKeyAcceptedAlgorithms", Kind::list,
             "The algorithms that the user's key may sign with.", "", "ssh-rsa"),
      number_option("compression", "Above 0 the connection is compressed.", "0", 0, 10),
      option("bindAddress", Kind::text, "The local address to connect from."),
      for_source(
          time_limit("readLockLease",
                     "A marker that its process has not renewed for this long is taken over. All "
                     "processes need the same value.",
                     "1m", 4000))};
}

// Those of `file:`, with the defaults that leave a partner's folder as it is.
std::vector<OptionSpec> remote_folder_options() {
  std::vector<OptionSpec> out = file::folder_options();
  std::erase_if(out, [](const OptionSpec& one) {
    return is_among(one.name, {"directoryName", "operation", "startingDirectoryMustExist",
                               "copyAndDeleteOnRenameFail", "renameUsingCopy"});
  });
  const auto named = [&](std::string_view name) -> OptionSpec& {
    return *std::ranges::find(out, name, &OptionSpec::name);
  };
  named("includeHiddenFiles").side = OptionSide::source;
  named("readLockCheckInterval").doc +=
      " If neither it nor readLock is written, it is 3s, because an upload can pause.";
  named("readLockMarkerFile").doc += " With preMove it always is held.";
  named("move").fallback = "";
  named("move").doc +=
      " Without move and delete, files stay and are read once for each size and time.";
  named("fileName").doc =
      "Producer: the name of the file, a text or a simple expression. Without it the name that a "
      "file source or a step has set as the header CamelFileName; without that one made from the id of the call. "
      "Consumer: only this file is read.";
  named("maxBodySize").doc =
      "Larger files fail with kind data at a step that needs the whole body.";
  named("forceWrites").doc =
      "Whether a file counts as written only when the disk has it, if the server offers fsync.";
  named("eagerDeleteTargetFile").doc =
      "Has no effect: an existing file stays until the new one is complete.";
  out.push_back(for_source(option(
      "localWorkDirectory", Kind::text,
      "The local folder that keeps a file which the server hands out only once. "
      "Without it $DROM_STATE_DIR or the temporary folder does, for files up to maxBodySize.",
      "", "data/downloads")));
  out.push_back(for_target(
      flag("writeInPlace",
           "Whether a file is uploaded under its final name, for a server that allows no rename or "
           "takes each file at once. The receiver can then see a part of it.")));
  return out;
}

std::vector<OptionSpec> ignored_options() {
  const std::string reconnects = "a lost connection is replaced when it is needed";
  const std::string ftp = "it belongs to FTP";
  return {
      inert_option("binary", Kind::boolean, "files are transferred as they are"),
      inert_option("passiveMode", Kind::boolean, ftp),
      inert_option("timeout", Kind::duration, ftp + "; see soTimeout"),
      inert_option("separator", Kind::text, "SFTP separates folders by /"),
      inert_option("stepwise", Kind::boolean, "requests name the whole path"),
      inert_option("streamDownload", Kind::boolean, "large files are always streamed"),
      inert_option("bulkRequests", Kind::integer, "some megabytes are always under way"),
      inert_option("fastExistsCheck", Kind::boolean, "a check asks for the one file"),
      inert_option("existDirCheckUsingLs", Kind::boolean, "a check asks for the one folder"),
      inert_option("ignoreFileNotFoundOrPermissionError", Kind::boolean,
                   "a vanished file and an unreadable subfolder are always skipped"),
      inert_option("preferredAuthentications", Kind::text, "the key is tried before the password"),
      inert_option("maximumReconnectAttempts", Kind::integer, reconnects),
      inert_option("reconnectDelay", Kind::duration, reconnects),
      inert_option("sendNoop", Kind::boolean, reconnects),
      inert_option("serverAliveInterval", Kind::duration, reconnects),
      inert_option("serverAliveCountMax", Kind::integer, reconnects),
      inert_option("throwExceptionOnConnectFailed", Kind::boolean, "a failure is always reported"),
      inert_option("jschLoggingLevel", Kind::text, "there is no JSch"),
      inert_option("serverMessageLoggingLevel", Kind::text, "banners are not logged")};
}

}  // namespace

ConfigSpec sftp_spec() {
  ConfigSpec spec;
  spec.name = "sftp";
  spec.title = "SFTP";
  spec.doc =
      "Reads files from a folder of an SFTP server, or uploads files to it, with the options and "
      "headers of file:. The host key is verified. A file is moved or deleted only after its route "
      "has succeeded, and an upload appears under its name complete or not at all, "
      "unless writeInPlace is set.";
  spec.syntax = "sftp:host:port/directoryName";
  spec.consumes = spec.produces = true;
  for (const auto part :
       {login_options, connection_options, remote_folder_options, ignored_options})
    add_group(spec.options, OptionSide::both, part());
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: sftp:files.example.com/outgoing\n"
      "      parameters: {username: acme, privateKeyFile: id_ed25519, knownHostsFile: known_hosts, move: done}\n"
      "      steps:\n"
      "        - to: file:data/inbox\n";
  return spec;
}

}  // namespace drom::sftp
