#include "sql/sqlserver/odbc_driver.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <set>
#include <sstream>

#include "base/text.hpp"
#include "rt/authorities.hpp"
#include "rt/environment.hpp"
#include "sql/sqlserver/odbc.hpp"

namespace drom::sql {
namespace {

constexpr const char* kMicrosoftDriver = "ODBC Driver 18 for SQL Server";
constexpr uint16_t kTdsPort = 1433;

bool is_registered(std::string_view driver) {
  const OdbcHandle environment = make_environment();
  std::array<SQLCHAR, 256> name{};
  SQLSMALLINT size = 0, unused = 0;
  while (SQL_SUCCEEDED(SQLDrivers(environment.get(), SQL_FETCH_NEXT, name.data(), name.size(),
                                  &size, nullptr, 0, &unused)))
    if (driver == reinterpret_cast<const char*>(name.data())) return true;
  return false;
}

bool is_host_name(std::string_view text) {
  return text.size() <= 200 &&
         std::ranges::all_of(text, [](char c) { return is_letter_or_digit(c, ".-_:$%"); });
}

// FreeTDS 1.3 verifies a server only by its configuration file, which only a variable can name. Ours
// is in memory, and begins with the one that the variable had named.
// The login names the server by its section, and Azure's gateway finds the server by that name.
Result<std::string> add_freetds_section(const ServerAddress& address, const std::string& settings) {
  static std::mutex mutex;
  static std::map<std::string, std::string> names;
  static std::set<std::string> taken = {"global"};
  static const int file = ::memfd_create("freetds.conf", MFD_CLOEXEC);
  const std::lock_guard lock(mutex);
  if (const auto known = names.find(settings); known != names.end()) return known->second;
  std::ostringstream text;
  // Children inherit the variable, but not the descriptor.
  std::error_code ignored;
  const std::string path =
      std::filesystem::canonical("/proc/self", ignored).string() + "/fd/" + std::to_string(file);
  if (names.empty()) {
    std::ifstream own(environment_variable("FREETDSCONF").value_or(""));
    for (std::string line; std::getline(own, line);) {
      text << line << '\n';
      if (trim(line).starts_with('['))
        taken.insert(ascii_lower(trim(line.substr(0, line.find(']')), "[ \t")));
    }
  }
  // Other settings for the same host get another spelling that Microsoft's clients can send too.
  std::string name = address.host,
              port = std::to_string(address.port == 0 ? kTdsPort : address.port);
  for (; !taken.insert(ascii_lower(name)).second; port.insert(0, "0"))
    name = address.host + "," + port;
  text << "\n[" << name << "]\n" << settings;
  if (::write(file, text.str().data(), text.str().size()) != std::ssize(text.str()))
    return Error(ErrorKind::config, "the settings of FreeTDS cannot be written to memory");
  // lint: allow(environment) the driver has no other way
  if (names.empty()) ::setenv("FREETDSCONF", path.c_str(), 1);  // NOLINT(concurrency-mt-unsafe)
  return names[settings] = name;
}

std::string freetds_settings(const SqlServerOptions& options, const ServerAddress& address) {
  using Tls = SqlServerOptions::Tls;
  std::string out = "host = " + address.host + "\ntds version = 7.4\nclient charset = UTF-8\n";
  out += address.port == 0 && !options.instance.empty()
             ? "instance = " + options.instance
             : "port = " + std::to_string(address.port == 0 ? kTdsPort : address.port);
  // `request` encrypts only the login, unless the server insists.
  out += options.tls == Tls::disable ? "\nencryption = request\n" : "\nencryption = require\n";
  if (options.tls != Tls::verify_full) return out + "ca file =\n";
  return out + "check certificate hostname = yes\nca file = " +
         (options.ca_file.empty() ? authorities_outside_debian().value_or("system")
                                  : options.ca_file) +
         "\n";
}

Error needs_microsoft(const std::string& what) {
  return Error(ErrorKind::config, what + " needs Microsoft's ODBC driver",
               "install msodbcsql18, and leave the option `driver` out");
}

Result<void> check_for_freetds(const SqlServerOptions& options) {
  if (options.tls == SqlServerOptions::Tls::strict) return needs_microsoft("strict TLS");
  if (options.entra) return needs_microsoft("Entra ID");
  // A name that is left out can only make the check stricter.
  for (const auto& [name, value] : options.keywords)
    if (name != "hostnameincertificate") return needs_microsoft("the keyword " + name);
  if (options.ca_file.size() > 240 || options.ca_file.find_first_of(";#\n") != kNone)
    return Error(ErrorKind::config, "FreeTDS cannot read the path of sslrootcert",
                 "use at most 240 bytes, without ; and #");
  return {};
}

// FreeTDS 1.3 reads a value in braces up to "};". Later versions want each } in it doubled, and
// refuse this text for that. Neither connects, since the text names two servers.
bool freetds_doubles_braces(const std::string& driver) {
  const OdbcHandle environment = make_environment();
  const OdbcHandle connection = make_handle(SQL_HANDLE_DBC, environment.get());
  std::u16string text = to_utf16("Driver={" + driver + "};APP={a}b};Servername=;Server=;");
  const SQLRETURN code = SQLDriverConnectW(connection.get(), nullptr, wide(text), SQL_NTS, nullptr,
                                           0, nullptr, SQL_DRIVER_NOPROMPT);
  return std::ranges::none_of(errors_of(connection, code), [](const Diagnostic& one) {
    return one.text.find("Only one between") != kNone;
  });
}

}  // namespace

bool is_access_token(std::string_view secret) {
  return secret.starts_with("eyJ") && std::ranges::count(secret, '.') == 2;
}

Result<OdbcDriver> OdbcDriver::choose(const SqlServerOptions& options) {
  for (const ServerAddress& one : options.hosts)
    if (one.host.empty() || !is_host_name(one.host) || !is_host_name(options.instance))
      return Error(ErrorKind::config, "the server has no name that TCP can reach",
                   "name a host; named pipes and LocalDB exist only on Windows");
  OdbcDriver out;
  out.name_ = options.driver;
  if (out.name_.empty() && options.ca_file.empty() && is_registered(kMicrosoftDriver))
    out.name_ = "microsoft";
  if (out.name_ == "microsoft") out.name_ = kMicrosoftDriver;
  if (out.name_.empty() || out.name_ == "freetds")
    out.name_ = is_registered("FreeTDS") ? "FreeTDS" : "libtdsodbc.so";
  if (ascii_lower(out.name_.substr(out.name_.rfind('/') + 1)).find("tds") == kNone) {
    if (options.ca_file.empty()) return out;
    return Error(
        ErrorKind::config, "Microsoft's ODBC driver cannot be given sslrootcert",
        "add the authority to those of the system, name it in SSL_CERT_FILE, or set driver: freetds");
  }
  if (const Result<void> able = check_for_freetds(options); !able) return able.error();
  for (const ServerAddress& one : options.hosts) {
    const Result<std::string> section = add_freetds_section(one, freetds_settings(options, one));
    if (!section) return section.error();
    out.sections_[one.text()] = *section;
  }
  return out;
}

Result<std::string> OdbcDriver::connection_string(const SqlServerOptions& options,
                                                  const ServerAddress& address,
                                                  const credentials::Credential& login) const {
  using Tls = SqlServerOptions::Tls;
  std::map<std::string, std::string> all = {{"APP", options.application},
                                            {"Database", options.database}};
  if (options.read_only) all["ApplicationIntent"] = "ReadOnly";
  if (options.kerberos)
    all["Trusted_Connection"] = "yes";
  else if (!is_access_token(login.secret))
    all.insert({{"UID", login.user}, {"PWD", login.secret}});
  else if (is_freetds())
    return needs_microsoft("a token of Entra ID");
  if (is_freetds()) {
    // Without a user it would ask Kerberos.
    if (login.user.empty() && !options.kerberos)
      return Error(ErrorKind::denied, "the data source has no user", "set user and password");
    all["Servername"] = sections_.at(address.text());
  } else {
    const bool by_instance = address.port == 0 && !options.instance.empty();
    all["Server"] =
        "tcp:" + address.host +
        (by_instance ? "\\" + options.instance
                     : "," + std::to_string(address.port == 0 ? kTdsPort : address.port));
    all["Encrypt"] = options.tls == Tls::strict    ? "strict"
                     : options.tls == Tls::disable ? "no"
                                                   : "yes";
    all["TrustServerCertificate"] = options.tls < Tls::verify_full ? "yes" : "no";
    all["MultiSubnetFailover"] = by_instance || *mirrored_ ? "no" : "yes";
    all.insert(options.keywords.begin(), options.keywords.end());
  }
  std::string out = "Driver={" + name_ + "};";
  for (const auto& [name, value] : all) {
    if (value.empty()) continue;
    const bool plain = value.find(';') == kNone && value[0] != '{';
    if (is_freetds() && value.find("};") != kNone)
      return Error(ErrorKind::denied, "FreeTDS cannot take " + name + ", which has } before ;",
                   "change it, or install Microsoft's driver msodbcsql18");
    const bool doubles =
        !is_freetds() || (!plain && value.find('}') != kNone && freetds_doubles_braces(name_));
    std::string escaped;
    for (const char c : value) escaped.append(c == '}' && doubles ? 2 : 1, c);
    out += name + "=" + (is_freetds() && plain ? value : "{" + escaped + "}") + ";";
  }
  return out;
}

}  // namespace drom::sql
