#include "connectors/sftp/options.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "base/to_number.hpp"
#include "rt/environment.hpp"

namespace drom::sftp {
namespace {

constexpr milliseconds kUploadPause{3000};

constexpr const char* kForm =
    "write sftp:host/folder, sftp:user@host:2222/folder or sftp:host//absolute/folder";

struct Address {
  std::string user, host, folder;
  uint16_t port = 0;
};

// [user@]host[:port][/folder]
Result<Address> read_address(const Config& config) {
  std::string_view rest = config.text("host");
  std::string_view server = take_field(rest, '/');
  Address out;
  out.folder = config.has("directoryName") ? config.text("directoryName") : rest;
  if (!rest.empty() && config.has("directoryName"))
    return Error(ErrorKind::config, "both the URI and directoryName name a folder", "keep one");
  if (const size_t at = server.rfind('@'); at != kNone) {
    out.user = server.substr(0, at);
    server.remove_prefix(at + 1);
  }
  if (out.user.find(':') != kNone)
    return Error(ErrorKind::config, "the address has a password in it", "use the option password");
  const size_t colon = server.find(':', server.starts_with('[') ? server.find(']') : 0);
  out.host = trim(server.substr(0, colon), "[]");
  out.port = static_cast<uint16_t>(config.integer("port"));
  if (out.host.empty()) return Error(ErrorKind::config, "the address has no host", kForm);
  if (colon != kNone && (!to_number(server.substr(colon + 1), out.port) || out.port == 0))
    return Error(ErrorKind::config, "the port is not a number from 1 to 65535", kForm);
  return out;
}

// Camel has a second option for each file, which takes a resource.
Result<std::string> file_of(const Config& config, const std::string& stem) {
  std::string_view uri = config.text(stem + "Uri");
  if (uri.empty()) return config.text(stem + "File");
  if (!uri.starts_with("file:"))
    return Error(ErrorKind::config, stem + "Uri does not begin with file:", "use " + stem + "File");
  return std::string(uri.substr(uri.starts_with("file://") ? 7 : 5));
}

Result<void> read_keys(const Config& config, Settings& out) {
  const Result<std::string> key = file_of(config, "privateKey");
  const Result<std::string> hosts = file_of(config, "knownHosts");
  if (!key || !hosts) return key ? hosts.error() : key.error();
  out.key_file = *key;
  out.key_text = config.text("privateKey");
  out.passphrase = config.text("privateKeyPassphrase");
  out.verifies_host = config.text("strictHostKeyChecking") == "yes";
  out.known_hosts_file = *hosts;
  out.known_hosts_text = config.text("knownHosts");
  if (!hosts->empty() && !out.known_hosts_text.empty())
    return Error(ErrorKind::config, "knownHosts and knownHostsFile exclude each other");
  if (hosts->empty() && config.flag("useUserKnownHostsFile"))
    if (const std::optional<std::string> home = environment_variable("HOME"))
      out.known_hosts_file = *home + "/.ssh/known_hosts";
  return {};
}

Result<Settings> read_settings(const Config& config, const Address& address) {
  Settings out;
  out.user = address.user;
  out.host = address.host;
  out.port = address.port;
  const Result<void> keys = read_keys(config, out);
  if (!keys) return keys.error();
  out.ciphers = separated(config.list("ciphers"), ",");
  out.macs = separated(config.list("macs"), ",");
  out.key_exchanges = separated(config.list("keyExchangeProtocols"), ",");
  out.host_key_types = separated(config.list("serverHostKeys"), ",");
  out.user_key_types = separated(config.list("publicKeyAcceptedAlgorithms"), ",");
  out.bind_address = config.text("bindAddress");
  out.compresses = config.integer("compression") > 0;
  out.connect_timeout = config.duration("connectTimeout");
  out.timeout = config.duration("soTimeout");
  out.lease = config.duration("readLockLease");
  out.disconnects = config.flag("disconnect") || config.flag("disconnectOnBatchComplete");
  return out;
}

// SSH encrypts the password, so a provider may give it to another machine.
Result<credentials::Login> read_user(const Config& config, const Address& address,
                                     BuildContext& context) {
  const Result<credentials::Login> login =
      credentials::read_login(config, context, {.user = "username"},
                              {.host = address.host, .port = address.port, .tls = true});
  if (!login) return login;
  if (address.user.empty() && login->written().user.empty() && !login->has_provider())
    return Error(ErrorKind::config, "the login has no user", "set username");
  return login->with_defaults({.user = address.user});
}

}  // namespace

Result<Options> read_options(const Config& config, BuildContext& context) {
  const Result<Address> address = read_address(config);
  if (!address) return address.error();
  Result<Settings> settings = read_settings(config, *address);
  if (!settings) return settings.error();
  Result<credentials::Login> login = read_user(config, *address, context);
  if (!login) return login.error();
  // Users of one server often see different folders under the same path.
  const std::string user = config.has("username") ? config.text("username") : address->user;
  const std::string server = "sftp://" + (user.empty() ? "" : user + "@") + settings->address();
  const file::Site site{address->folder, server + "/" + address->folder, server, address->host};
  Result<file::ConsumerOptions> source = file::consumer_options(config, site, context);
  if (!source) return source.error();
  // Only a marker tells a file that another process has moved aside from an abandoned one.
  source->marks = source->marks || source->pre_move;
  source->repair_interval = settings->lease;
  source->local_folder = config.text("localWorkDirectory");
  if (!config.given("readLock") && !config.given("readLockCheckInterval"))
    source->check_interval = kUploadPause;
  Result<file::ProducerOptions> target = file::producer_options(config, site);
  if (!target) return target.error();
  target->named_by_id = true;
  target->in_place = config.flag("writeInPlace");
  if (target->in_place && (target->temp_name || !target->temp_prefix.empty()))
    return Error(ErrorKind::config, "writeInPlace writes no temporary file",
                 "leave tempFileName and tempPrefix out");
  const bool guarded = source->scan.done.used() || source->awaits_standstill() ||
                       source->delete_delay > milliseconds(0) ||
                       (config.given("readLock") && source->lock != file::ReadLock::marker_file);
  std::optional<Location> unguarded;
  if (source->remove && !guarded) unguarded = config.where("delete");
  return Options{std::move(*settings), std::move(*login), std::move(*source), std::move(*target),
                 std::move(unguarded)};
}

}  // namespace drom::sftp
