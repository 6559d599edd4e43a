#include "connectors/nats/options.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "base/to_number.hpp"
#include "connectors/nats/message.hpp"
#include "net/http/wire/http_text.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/envelope.hpp"
#include "spi/option_sides.hpp"

namespace drom::nats {
namespace {

using enum OptionType;

constexpr int64_t kHourMs = 3'600'000;
// libnats cannot decrypt a key.
constexpr net::TlsNames kTlsNames{.password = nullptr};
constexpr broker::SourceOptionNames kSourceNames{.dead_letter = "deadLetterSubject",
                                                 .concurrent = "poolSize",
                                                 .prefetch = "pullBatchSize",
                                                 .retry_delay = "nackWait",
                                                 .retry_delay_default = "5s",
                                                 .deliveries_max = "maxDeliver"};

Error wrong(std::string what, std::string hint) {
  return Error(ErrorKind::config, std::move(what), std::move(hint));
}

OptionSpec time_option(const char* name, const char* doc, const char* fallback) {
  return bounded(option(name, duration, doc, fallback), 100, kHourMs);
}

std::vector<OptionSpec> own_options() {
  return {
      required_option("topic", text,
                      "The subject; that of a source can have the wildcards * and >."),
      as_secret(
          option("servers", text,
                 "Addresses with commas between them: HOST:PORT, nats://USER:PASSWORD@HOST:PORT "
                 "or tls://HOST:PORT.",
                 "localhost:4222")),
      option("jetstreamEnabled", boolean,
             "Whether a stream keeps the messages; without it they arrive at most once.", "false"),
      option(
          "jetstreamName", text,
          "The stream, which is created if it is missing; by default the one that has the topic.",
          "", "ORDERS"),
      option("streamSubjects", list,
             "The subjects of a stream that is created; by default the topic.", "", "orders.>"),
      option("username", text, "The user."),
      as_secret(option("password", text, "The password.", "", "{{env:NATS_PASSWORD}}")),
      as_secret(option("token", text, "The token, instead of a user.")),
      option("credentialsFilePath", text, "A file with the user's JWT and seed.", "", "shop.creds"),
      option("nkey", text, "The user's public NKey."),
      option("nkeySeedFile", text, "A file with the seed of that key."),
      option("secure", boolean, "Whether connections must use TLS.", "false"),
      enum_option("hostnameVerification", {"true"},
                  "Only true: the certificate must name the host."),
      option("noRandomizeServers", boolean, "Whether servers are tried in the written order.",
             "false"),
      time_option("connectionTimeout", "How long connecting to one server can take.", "2s"),
      time_option("requestTimeout", "How long a reply or a confirmation can take.", "20s"),
      time_option("pingInterval", "How often a connection is tested.", "2m"),
      bounded(
          option("maxPingsOut", integer, "After this many unanswered tests it is replaced.", "2"),
          1, 100),
      for_target(option("transacted", boolean,
                        "Whether a send inside `transacted` waits for the commit.", "true")),
      for_target(
          option("messageKey", expression,
                 "The key by which readers of a stream keep order; by default the source's.")),
      for_target(option("messageId", expression,
                        "The id by which a stream drops duplicates; by default the event's.")),
      for_target(option("deduplicate", boolean,
                        "Whether a stream drops a repeated id within its duplicate window.",
                        "true")),
      for_target(envelope::keep_option(
          "False says that a record may lose what this target cannot hold, such as the mark of a tombstone.")),
      for_target(option("replySubject", text, "Where others get the reply to an InOnly message.")),
      for_source(option("queueName", text, "The group whose members share the messages.")),
      for_source(option("replyToDisabled", boolean, "Whether requests get no reply.", "false")),
      for_source(option("durableName", text, "The stream's consumer; by default queueName.", "",
                        "shipping")),
      for_source(
          enum_option("deliverPolicy", {"all", "new"}, "Where a new consumer starts.", "all")),
      for_source(option(
          "keyHeader", text,
          "Messages keep their order if this header is equal; it can be nats.subject.", kKeyField)),
      for_source(option("deadLetterSubject", text, "The subject for messages that cannot succeed.",
                        "", "dead.orders")),
      for_source(time_option("ackWait",
                             "How long a new consumer keeps messages for a process that is silent.",
                             "30s")),
      for_source(time_option("pullFetchTimeout", "How long one pull waits for messages.", "1s")),
      enum_option("ackPolicy", {"Explicit"}, "Only Explicit: the others lose failed messages."),
      enum_option("pullSubscription", {"true"}, "Only true: a source pulls what it has room for."),
      enum_option("manualAck", {"false"}, "Only false: the end of the route acknowledges."),
      enum_option("reconnect", {"true"}, "Only true: a lost connection is replaced."),
      enum_option("noEcho", {"false"}, "Only false: sources and targets never share a connection."),
      enum_option("bridgeErrorHandler", {"false"},
                  "Only false: a source logs its own errors and reconnects."),
      inert_option("maxReconnectAttempts", integer, "the engine never gives up"),
      inert_option("reconnectTimeWait", duration, "the engine has its own backoff"),
      inert_option("jetstreamAsync", boolean, "sends overlap, and each waits for its confirmation"),
      inert_option("flushConnection", boolean, "each send waits until the server has it"),
      inert_option("flushTimeout", duration, "each send waits until the server has it"),
      inert_option("requestCleanupInterval", duration, "a request is forgotten when it ends"),
      inert_option("pedantic", boolean, "subjects are always checked"),
      inert_option("verbose", boolean, "it only makes the server confirm each line"),
      inert_option("traceConnection", boolean, "failures of connections are always logged"),
  };
}

// One entry of `servers`: [SCHEME://][LOGIN@]HOST[:PORT]
struct Url {
  std::string_view scheme, login, place;
};

std::vector<Url> split_urls(std::string_view servers) {
  std::vector<Url> out;
  while (!servers.empty()) {
    std::string_view rest = take_field(servers, ',');
    while (rest.starts_with(' ')) rest.remove_prefix(1);
    Url& url = out.emplace_back();
    if (const size_t end = rest.find("://"); end != std::string_view::npos) {
      url.scheme = rest.substr(0, end);
      rest.remove_prefix(end + 3);
    }
    if (const size_t end = rest.rfind('@'); end != std::string_view::npos) {
      url.login = rest.substr(0, end);
      rest.remove_prefix(end + 1);
    }
    url.place = rest;
  }
  return out;
}

credentials::Credential login_of_servers(const std::string& servers) {
  const std::vector<Url> urls = split_urls(servers);
  const std::string login(urls.empty() ? "" : urls.front().login);
  const size_t colon = login.find(':');
  if (colon == std::string::npos) return {.secret = login};
  return {.user = login.substr(0, colon), .secret = login.substr(colon + 1)};
}

// The text is not repeated in errors, because it can hold a password.
Result<void> read_addresses(const std::string& servers, Server& out) {
  const std::vector<Url> urls = split_urls(servers);
  for (const Url& url : urls) {
    Address address;
    std::string_view host = url.place;
    if (const size_t colon = host.rfind(':'); colon < host.size() && !host.ends_with(']')) {
      if (!to_number(host.substr(colon + 1), address.port)) break;
      host = host.substr(0, colon);
    }
    if (host.empty() || host.find_first_of("/ ") != std::string_view::npos) break;
    if (!url.scheme.empty() && url.scheme != "nats" && url.scheme != "tls") break;
    if (!url.login.empty() && url.login != urls.front().login)
      return wrong("the entries of servers have different logins", "use username and password");
    out.secure |= url.scheme == "tls";
    out.names_protocol |= !url.scheme.empty();
    address.host = host;
    out.addresses.push_back(std::move(address));
  }
  if (!urls.empty() && out.addresses.size() == urls.size()) return {};
  return wrong("servers is not a list of HOST:PORT, nats://HOST:PORT or tls://HOST:PORT",
               "write servers=n1:4222,n2:4222");
}

Result<void> read_server(const Config& config, BuildContext& context, Server& out) {
  out.secure = config.flag("secure");
  out.names_protocol = config.given("secure");
  Result<void> read = read_addresses(config.text("servers"), out);
  if (read) read = net::read_tls(config, out.tls, kTlsNames);
  if (!read) return read;
  if (out.tls.has_files() && !out.secure)
    return wrong("certificates are given, but the connection has no TLS", "set secure=true");
  if (out.tls.has_half_a_pair())
    return wrong("certificateFile and keyFile belong together", "set both");
  out.credentials_file = config.text("credentialsFilePath");
  if (out.credentials_file.starts_with("file:")) out.credentials_file.erase(0, 5);
  out.nkey = config.text("nkey");
  out.seed_file = config.text("nkeySeedFile");
  if (out.nkey.empty() != out.seed_file.empty())
    return wrong("nkey and nkeySeedFile belong together", "set both");
  if (!out.nkey.empty() && !out.credentials_file.empty())
    return wrong("both nkey and credentialsFilePath are given", "choose one");
  if (config.given("token") && (config.given("username") || config.given("password")))
    return wrong("both a token and a user are given", "choose one");
  out.shuffles = !config.flag("noRandomizeServers");
  out.connect_timeout = config.duration("connectionTimeout");
  out.timeout = config.duration("requestTimeout");
  out.names_timeout = config.given("requestTimeout");
  out.ping_interval = config.duration("pingInterval");
  out.pings_max = static_cast<int>(config.integer("maxPingsOut"));
  const Address& first = out.addresses.front();
  Result<credentials::Login> login =
      credentials::read_login(config, context,
                              {.user = "username",
                               .password = config.given("token") ? "token" : "password",
                               .url = "servers",
                               .login_of_url = login_of_servers},
                              {.host = first.host, .port = first.port, .tls = out.secure});
  if (!login) return login.error();
  out.login = std::move(*login);
  out.user_in_url = config.text("username").empty() && !out.login.has_provider();
  out.secret_in_url =
      config.text("password").empty() && config.text("token").empty() && !out.login.has_provider();
  return {};
}

Result<void> check_subject(const char* option, const std::string& subject, SubjectUse use) {
  const std::string_view fault = subject_fault(subject, use);
  if (fault.empty()) return {};
  return wrong(
      std::string("the ") + option + " '" + subject.substr(0, 80) + "' " + std::string(fault),
      "a subject is words with dots between them, such as orders.created");
}

// These names become parts of the subjects of the server's API.
Result<void> check_name(const char* option, const std::string& name) {
  if (name.empty()) return {};
  if (name.size() <= 255 && name.find_first_of(".*>/\\") == std::string::npos &&
      subject_fault(name, SubjectUse::publish).empty())
    return {};
  return wrong(std::string("the ") + option + " '" + name.substr(0, 80) + "' is not a name",
               "use up to 255 letters, digits, - and _");
}

// An option that would be ignored promises something that does not happen.
Result<void> refuse(const Config& config, std::initializer_list<const char*> names,
                    const std::string& needs) {
  for (const char* const name : names)
    if (config.given(name))
      return wrong(std::string(name) + " needs " + needs, "set that, or remove the option");
  return {};
}

}  // namespace

credentials::Credential ServerSettings::decoded(credentials::Credential login) const {
  if (user_in_url) login.user = http::percent_decode(login.user, false).value_or(login.user);
  if (secret_in_url)
    login.secret = http::percent_decode(login.secret, false).value_or(login.secret);
  return login;
}

std::string Server::name() const { return separated(addresses, ",", &Address::place); }

std::string Server::id() const {
  std::string out = name();
  for (const std::string& part : {tls.id(), credentials_file, nkey, seed_file, login.id()})
    out += '\0' + part;
  for (const int64_t part : {int64_t{secure}, int64_t{shuffles}, int64_t{pings_max},
                             connect_timeout.count(), timeout.count(), ping_interval.count()})
    out += ' ' + std::to_string(part);
  return out;
}

ConfigSpec endpoint_spec() {
  ConfigSpec spec;
  spec.name = "nats";
  spec.title = "NATS";
  spec.doc =
      "Publishes to NATS and consumes from it. With JetStream, a stream confirms each message and "
      "keeps it until a route has finished it. Without it, messages arrive at most once, and an "
      "InOut exchange is a request.";
  spec.syntax = "nats:topic";
  spec.consumes = spec.produces = true;
  add_group(spec.options, OptionSide::both, own_options());
  spec.options.front().path = true;
  broker::add_source_options(spec.options, kSourceNames);
  credentials::add_option(spec.options);
  net::add_tls_options(spec.options, kTlsNames);
  std::ranges::find(spec.options, "caFile", &OptionSpec::name)->doc =
      "A PEM file with authorities to trust, besides the system's.";
  spec.foreign = {{"exceptionHandler", "use `onException`"},
                  {"connection", "set servers"},
                  {"sslContextParameters", "set secure=true, caFile, certificateFile and keyFile"},
                  {"headerFilterStrategy", "use `removeHeaders`"},
                  {"consumerConfiguration", "create the consumer in NATS, and set durableName"},
                  {"maxMessages", "stop the route with `controlbus:`"},
                  {"keyPassword", "decrypt the key: libnats cannot"}};
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: nats:orders.>?jetstreamEnabled=true&jetstreamName=ORDERS&durableName=news\n"
      "      steps:\n"
      "        - to: nats:news?jetstreamEnabled=false\n";
  return spec;
}

Result<Options> read_options(const Config& config, BuildContext& context) {
  Options out;
  out.subject = config.text("topic");
  out.jetstream = config.flag("jetstreamEnabled");
  out.stream = config.text("jetstreamName");
  out.stream_subjects = config.list("streamSubjects");
  out.transacted = config.flag("transacted");
  out.deduplicates = config.flag("deduplicate");
  out.keeps_envelope = config.flag("keepEnvelope");
  out.reply_subject = config.text("replySubject");
  out.key = config.expression("messageKey");
  out.id = config.expression("messageId");
  out.source = broker::read_source_options(config, kSourceNames);
  out.group = config.text(config.given("durableName") ? "durableName" : "queueName");
  out.replies = !config.flag("replyToDisabled");
  out.from_start = config.text("deliverPolicy") == "all";
  out.key_field = config.text("keyHeader");
  out.dead_letter_subject = config.text("deadLetterSubject");
  out.ack_wait = config.duration("ackWait");
  out.pull_timeout = config.duration("pullFetchTimeout");

  Result<void> read = read_server(config, context, out.server);
  if (read) read = check_name("jetstreamName", out.stream);
  if (read && out.stream.empty()) read = refuse(config, {"streamSubjects"}, "jetstreamName");
  for (const std::string& subject : out.stream_subjects)
    if (read) read = check_subject("entry of streamSubjects", subject, SubjectUse::subscribe);
  if (read && !out.jetstream)
    read = refuse(config,
                  {"jetstreamName", "durableName", "deadLetterSubject", "maxDeliver", "keyHeader",
                   "deliverPolicy", "messageKey", "messageId", "deduplicate"},
                  "jetstreamEnabled=true");
  if (read && out.jetstream) read = refuse(config, {"replySubject"}, "jetstreamEnabled=false");
  if (!read) return read.error();
  if (out.stream_subjects.empty()) out.stream_subjects = {out.subject};
  // A send that is kept in an outbox finds its endpoint by this name.
  out.uri = "nats:" + out.subject + "?servers=" + out.server.name();
  if (out.jetstream) out.uri += "&jetstreamEnabled=true";
  if (!out.group.empty()) out.uri += (out.jetstream ? "&durableName=" : "&queueName=") + out.group;
  return out;
}

Result<void> check_target(const Options& options, const Config& config) {
  Result<void> out = check_subject("topic", options.subject, SubjectUse::publish);
  if (out && config.given("replySubject"))
    out = check_subject("replySubject", options.reply_subject, SubjectUse::publish);
  return out;
}

Result<void> check_source(const Options& options, const Config& config) {
  if (Result<void> valid = check_subject("topic", options.subject, SubjectUse::subscribe); !valid)
    return valid;
  if (!options.jetstream) {
    if (options.group.empty()) return {};
    return check_subject("queueName", options.group, SubjectUse::publish);
  }
  if (options.group.empty())
    return wrong("a JetStream source needs a durableName",
                 "write durableName=NAME; each name gets every message, also after a restart");
  if (Result<void> valid = check_name("durableName", options.group); !valid) return valid;
  const std::string& dead = options.dead_letter_subject;
  if (dead.empty()) return refuse(config, {"maxDeliver"}, "a deadLetterSubject");
  if (subjects_overlap(dead, options.subject))
    return wrong("the source would receive its own deadLetterSubject",
                 "choose one outside " + options.subject);
  return check_subject("deadLetterSubject", dead, SubjectUse::publish);
}

}  // namespace drom::nats
