// Connection strings and shared access signatures.

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "config/option_value.hpp"
#include "connectors/azure_servicebus/options.hpp"
#include "login/crypto.hpp"
#include "net/http/wire/url.hpp"

namespace drom::servicebus {
namespace {

Error wrong_access(const std::string& what,
                   std::string hint =
                       "copy it from the portal's shared access policy: "
                       "Endpoint=sb://NAME.servicebus.windows.net/ with the key and its name") {
  return {ErrorKind::config, "the connection string " + what, std::move(hint)};
}

std::string escaped(std::string_view text) { return percent_encode(text, "-._"); }

Result<http::Target> target_of(std::string_view endpoint, bool emulator) {
  if (const size_t at = endpoint.find("://"); at != std::string_view::npos)
    endpoint.remove_prefix(at + 3);
  Result<http::Url> url = http::parse_url("https://" + std::string(endpoint));
  if (!url || url->path.size() > 1) return wrong_access("has no Endpoint of the form sb://HOST/");
  // No port, or the namespace's HTTPS port, as resource templates write it.
  if (url->target.port == 443) url->target.port = emulator ? 5672 : 5671;
  url->target.tls = !emulator;
  return url->target;
}

// Seconds, .NET's "00:01:30" or Java's "PT1M30S". Empty text leaves `out` as it is.
Result<void> read_time(const char* name, std::string_view text, std::optional<milliseconds>& out) {
  if (text.empty()) return {};
  std::string own;
  if (text.starts_with("PT")) {
    for (const char c : text.substr(2)) own += static_cast<char>(c | ' ');
  } else {
    std::string_view units = std::ranges::count(text, ':') == 2 ? "hms" : "s";
    for (const char c : text.substr(0, text.find('.'))) {
      own += c == ':' && units.size() > 1 ? units[0] : c;
      if (c == ':' && units.size() > 1) units.remove_prefix(1);
    }
    own += units;
    // Only a fraction of a second can follow the point; before the hours it ends a number of days.
    if (units.size() > 1 || text.find(':', text.find('.')) != std::string_view::npos) own.clear();
  }
  const Result<milliseconds> read = parse_duration(own);
  if (!read || read->count() < 1000 || *read > std::chrono::hours(24))
    return wrong_access(std::string("has a wrong ") + name,
                        "write seconds or hh:mm:ss, from 1 second to 24 hours");
  out = *read;
  return {};
}

}  // namespace

Result<Access> parse_connection_string(std::string_view text) {
  Access out;
  std::string endpoint;
  std::string emulator = "false";
  std::string transport = "Amqp";
  std::string timeout;
  std::string idle_timeout;
  const std::pair<std::string_view, std::string*> parts[] = {
      {"Endpoint", &endpoint},
      {"SharedAccessKeyName", &out.key_name},
      {"SharedAccessKey", &out.key},
      {"SharedAccessSignature", &out.signature},
      {"EntityPath", &out.entity},
      {"UseDevelopmentEmulator", &emulator},
      {"TransportType", &transport},
      {"OperationTimeout", &timeout},
      {"ConnectionIdleTimeout", &idle_timeout}};
  for (int number = 1; !trimmed(text).empty(); ++number) {
    const std::string_view part = take_field(text, ';');
    if (trimmed(part).empty()) continue;
    const size_t sign = part.find('=');
    const auto* const known = std::ranges::find_if(
        parts, [&](const auto& one) { return iequals(one.first, trimmed(part.substr(0, sign))); });
    if (known == std::end(parts) || sign == std::string_view::npos)
      return wrong_access("has an unknown name in its part " + std::to_string(number));
    *known->second = trimmed(part.substr(sign + 1));
    if (known->second == &out.key && (part.substr(sign).starts_with("= ") || out.key.contains(' ')))
      return wrong_access(
          "has a space in its key",
          "a URI reads + as a space: put the connection string into RAW(...), or under "
          "`parameters`");
  }
  if (!iequals(transport, "Amqp"))
    return wrong_access("has an unsupported TransportType", "remove it, and open port 5671");
  const std::optional<bool> plain = Value(emulator).to_bool();
  if (!plain) return wrong_access("has a wrong UseDevelopmentEmulator", "write true or false");
  Result<void> times = read_time("OperationTimeout", timeout, out.timeout);
  if (times) times = read_time("ConnectionIdleTimeout", idle_timeout, out.idle_timeout);
  if (!times) return times.error();
  Result<http::Target> target = target_of(endpoint, *plain);
  if (!target) return target.error();
  out.target = std::move(*target);
  if (out.key.empty() == out.signature.empty() || (!out.key.empty() && out.key_name.empty()))
    return wrong_access(
        "needs either SharedAccessKeyName and SharedAccessKey, or SharedAccessSignature");
  return out;
}

Result<http::Target> parse_namespace(std::string_view text) {
  Result<http::Target> out = target_of(text, false);
  if (out) return out;
  return Error(ErrorKind::config, "a login with Entra ID needs the host of the namespace",
               "set fullyQualifiedNamespace to NAME.servicebus.windows.net");
}

std::string make_token(const Access& access, std::string_view audience, int64_t expiry_s) {
  if (!access.signature.empty()) return access.signature;
  const std::string expiry = std::to_string(expiry_s);
  const std::string text = escaped(audience) + "\n" + expiry;
  // The key looks like Base64, but the service signs with its text.
  const std::string digest = login::hmac(access.key, text);
  return "SharedAccessSignature sr=" + escaped(audience) +
         "&sig=" + escaped(encode_base64(digest)) + "&se=" + expiry +
         "&skn=" + escaped(access.key_name);
}

}  // namespace drom::servicebus
