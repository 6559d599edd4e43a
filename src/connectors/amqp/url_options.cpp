// Reads the broker URLs of Qpid JMS, Artemis and ActiveMQ Classic.
#include <algorithm>

#include "base/to_number.hpp"
#include "connectors/amqp/options.hpp"
#include "net/http/wire/http_text.hpp"

namespace drom::jms {
namespace {

constexpr size_t kNone = std::string_view::npos;

Error bad(const std::string& what,
          std::string hint = "write amqp://HOST:PORT, amqps://HOST:PORT or failover:(URL,URL)") {
  return {ErrorKind::config, "the broker's URL " + what, std::move(hint)};
}

// Removes and returns the text before the first of `separators`, and removes that too.
std::string_view cut(std::string_view& text, std::string_view separators) {
  const std::string_view out = text.substr(0, text.find_first_of(separators));
  text.remove_prefix(std::min(text.size(), out.size() + 1));
  return out;
}

bool among(std::string_view name, std::string_view words) {
  while (!words.empty())
    if (iequals(name, cut(words, " "))) return true;
  return false;
}

std::string* text_field(std::string_view name, Broker& out) {
  if (among(name, "jms.username user")) return &out.connect.user;
  if (among(name, "jms.password password")) return &out.connect.password;
  if (among(name, "jms.clientID clientID")) return &out.connect.container;
  if (name == "amqp.vhost") return &out.connect.hostname;
  if (name == "amqp.saslMechanisms") return &out.connect.mechanisms;
  if (name == "jms.queuePrefix") return &out.queue_prefix;
  if (name == "jms.topicPrefix") return &out.topic_prefix;
  if (among(name, "transport.trustStoreLocation trustStorePath")) return &out.tls.ca_file;
  if (among(name, "transport.keyStoreLocation keyStorePath")) return &out.tls.certificate_file;
  if (among(name, "transport.keyStorePassword keyStorePassword")) return &out.tls.key_password;
  return nullptr;
}

// Reconnecting is the engine's job, and the others tune Java's client.
bool is_inert(std::string_view name) {
  return name.starts_with("failover.") ||
         among(
             name,
             "randomize initialReconnectDelay maxReconnectDelay maxReconnectAttempts startupMaxReconnectAttempts useExponentialBackOff ha reconnectAttempts initialConnectAttempts retryInterval retryIntervalMultiplier maxRetryInterval jms.forceAsyncSend jms.forceSyncSend jms.useAsyncSend jms.closeTimeout jms.requestTimeout jms.validatePropertyNames jms.watchTopicAdvisories amqp.maxFrameSize amqp.drainTimeout transport.tcpNoDelay transport.tcpKeepAlive transport.useEpoll");
}

Result<void> read_parameter(std::string_view name, const std::string& value, Broker& out) {
  if (name.starts_with("failover.nested.")) name.remove_prefix(16);
  const auto number = [&]<class T>(T& field, int32_t least, int32_t most) -> Result<void> {
    int32_t read = 0;
    if (!to_number(value, read) || read < least || read > most)
      return bad("has a wrong " + std::string(name),
                 "write a number from " + std::to_string(least) + " to " + std::to_string(most));
    field = static_cast<T>(read);
    return {};
  };
  const auto flag = [&](bool& field) -> Result<void> {
    if (!among(value, "true false"))
      return bad("has a wrong " + std::string(name), "write true or false");
    field = iequals(value, "true");
    return {};
  };
  if (std::string* const field = text_field(name, out)) {
    *field = value;
    return {};
  }
  if (among(name, "jms.prefetchPolicy.all jms.prefetchPolicy.queuePrefetch"))
    return number(out.prefetch, 0, 100'000);
  if (name == "jms.sendTimeout") return number(out.send_timeout, 1, INT32_MAX);
  if (name == "jms.localMessageExpiry") return flag(out.local_expiry);
  if (name == "amqp.idleTimeout") return number(out.connect.idle_timeout, 0, INT32_MAX);
  if (among(name, "transport.connectTimeout jms.connectTimeout"))
    return number(out.connect.timeout, 1, INT32_MAX);
  if (among(name, "transport.verifyHost verifyHost")) return flag(out.connect.verify_host);
  if (among(name, "transport.trustAll trustAll")) return flag(out.tls.trust_all);
  if (name == "sslEnabled") {
    bool tls = false;
    Result<void> read = flag(tls);
    for (http::Target& target : out.targets) target.tls = target.tls || tls;
    return read;
  }
  if (is_inert(name)) return {};
  return bad("has the unsupported option '" + std::string(name) + "'",
             name.find("edelivery") != kNone
                 ? "write maximumDeliveries and redeliveryDelay at the source"
             : name.find("Store") != kNone
                 ? "stores are PEM files here, without type or password"
                 : "leave it out; the guide to amqp: lists the options of the URL");
}

Result<void> read_query(std::string_view query, std::string_view separators, Broker& out) {
  while (!query.empty()) {
    std::string_view pair = cut(query, separators);
    const bool whole = pair.find('=') != kNone;
    const std::string_view name = cut(pair, "=");
    const std::optional<std::string> value = http::percent_decode(pair, true);
    if (!whole || !value)
      return bad("has an option that is not NAME=VALUE", "in a value, write & as %26 and % as %25");
    if (Result<void> read = read_parameter(name, *value, out); !read) return read;
  }
  return {};
}

Result<void> read_one(std::string_view url, Broker& out) {
  while (url.starts_with(' ')) url.remove_prefix(1);
  const std::string_view scheme = cut(url, ":");
  if (!among(scheme, "amqp amqps tcp ssl") || !url.starts_with("//"))
    return bad("has no supported scheme");
  url.remove_prefix(2);
  std::string_view place = cut(url, "?");
  if (place.find('@') != kNone)
    return bad("has a user before the host", "use the options username and password");
  if (place.ends_with('/')) place.remove_suffix(1);
  http::Target target;
  target.tls = among(scheme, "amqps ssl");
  const bool native = among(scheme, "tcp ssl");
  target.port = native ? 61616 : target.tls ? 5671 : 5672;
  if (place.starts_with('[')) {
    target.host = cut(place, "]").substr(1);
    if (!cut(place, ":").empty()) target.host.clear();
  } else {
    target.host = cut(place, ":");
  }
  if (target.host.empty() || target.host.find_first_of("/ ,") != kNone ||
      (!place.empty() && !to_number(place, target.port)) || target.port == 0)
    return bad("has no valid host and port");
  out.targets.push_back(std::move(target));
  return read_query(url, native ? "&;" : "&", out);
}

}  // namespace

Result<void> read_broker_url(std::string_view url, Broker& out) {
  out.targets.clear();
  if (url.starts_with("failover:"))
    url.remove_prefix(url.starts_with("failover://") ? 11 : 9);
  else if (!url.starts_with('('))
    return read_one(url, out);
  std::string_view query;
  if (url.starts_with('(')) {
    if (url.find(')') == kNone) return bad("lacks a closing parenthesis");
    query = url;
    url = cut(query, ")").substr(1);
    if (!cut(query, "?").empty()) return bad("has text after its list");
  }
  do {
    if (Result<void> read = read_one(cut(url, ","), out); !read) return read;
  } while (!url.empty());
  return read_query(query, "&", out);
}

}  // namespace drom::jms
