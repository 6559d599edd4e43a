#include "connectors/redis/server_options.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/lazy_library.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "connectors/redis/protocol.hpp"
#include "net/stream/tls.hpp"
#include "spi/checkup.hpp"
#include "spi/endpoint_support.hpp"

namespace drom::redis {
namespace {

using enum OptionType;

constexpr int64_t kHourMs = 3'600'000;
constexpr size_t kChainMax = 8;
constexpr const char* kSpring = "org.springframework.data.redis.";
constexpr const char* kSerializers[] = {"defaultSerializer", "keySerializer", "valueSerializer",
                                        "hashKeySerializer", "hashValueSerializer"};

// A connection bean. Its references are followed on use, so beans can be declared in any order.
struct Factory {
  Config config;
  bool is_template = false;
};
struct TextSerializer {};
constexpr const char* kAzureScope = "https://redis.azure.com/.default";

struct Clusters : std::map<std::string, std::shared_ptr<std::vector<Address>>> {};
struct TlsContexts : std::map<std::string, http::TlsContext> {};

Error wrong(std::string what, std::string hint) {
  return Error(ErrorKind::config, std::move(what), std::move(hint));
}

// The first argument of Spring's constructors is a host or another bean.
std::string_view parent_of(const Config& config) {
  for (const char* const name : {"redisTemplate", "listenerContainer", "connectionFactory"})
    if (config.given(name)) return bean_name(config.text(name));
  return config.text("host").starts_with('#') ? bean_name(config.text("host")) : "";
}

bool has_address(const Config& config) {
  for (const char* const name :
       {"url", "hostName", "endpoint", "port", "clusterNodes", "sentinels"})
    if (config.given(name)) return true;
  const std::string& host = config.text("host");
  return !host.empty() && host != "default" && !host.starts_with('#');
}

// The bean of a user that names none. Camel autowires a single template even beside an address.
Result<std::string> implied_bean(const Config& config, const Registry& registry) {
  if (config.given("endpoint")) return std::string();  // Camel's repository uses no template
  const std::vector<std::string> all = registry.names<Factory>();
  std::vector<std::string> outermost = all;
  std::vector<std::string> templates;
  for (const std::string& name : all) {
    const Factory& bean = *registry.find<Factory>(name);
    if (bean.is_template) templates.push_back(name);
    std::erase(outermost, parent_of(bean.config));
  }
  if (templates.size() == 1) return templates.front();
  if (has_address(config)) return std::string();
  return choose_bean(outermost.empty() ? all : outermost, "", "Redis connection",
                     "connectionFactory");
}

Result<void> read_serializer(const std::string& reference, const Registry& registry, Access& out) {
  if (reference.empty()) return {};
  if (reference == "bytes" || reference.ends_with(".ByteArrayRedisSerializer")) {
    out.serializer = Serializer::bytes;
  } else if (reference == "string" || reference.ends_with(".StringRedisSerializer") ||
             registry.find<TextSerializer>(bean_name(reference))) {
    out.serializer = std::max(out.serializer, Serializer::text);
  } else {
    return Error(ErrorKind::config, "the serializer '" + reference + "' is not supported",
                 "use string (StringRedisSerializer) or bytes, with `marshal` and `unmarshal`",
                 LoadCause::unsupported);
  }
  return {};
}

struct RedisUrl {
  std::string address, username, password;
  int64_t database = 0;
  bool tls = false;
};

// As IANA has registered it. A password can have an unencoded @ or /.
std::optional<RedisUrl> parse_redis_url(std::string_view text) {
  RedisUrl out;
  out.tls = text.starts_with("rediss://") || text.starts_with("valkeys://");
  if (!out.tls && !text.starts_with("redis://") && !text.starts_with("valkey://"))
    return std::nullopt;
  text.remove_prefix(text.find("//") + 2);
  if (const size_t at = text.rfind('@'); at != kNone) {
    std::string_view login = text.substr(0, at);
    if (login.find(':') != kNone) out.username = percent_decode(take_field(login, ':'));
    out.password = percent_decode(login);
    text.remove_prefix(at + 1);
  }
  std::string_view path = take_field(text, '?');
  out.address = take_field(path, '/');
  if (out.address.empty() || (!path.empty() && !to_number(path, out.database))) return std::nullopt;
  // These tune other clients. The certificate is checked in any case.
  while (!text.empty())
    if (std::string_view one = take_field(text, '&');
        !is_among(take_field(one, '='), {"family", "protocol", "ssl_cert_reqs"}))
      return std::nullopt;
  return out;
}

Result<void> read_addresses(const Config& config, const RedisUrl& url, Server& out) {
  std::vector<std::string> written = {url.address};
  for (const char* const name : {"host", "hostName", "endpoint"})
    if (config.given(name) && config.text(name) != "default") written = {config.text(name)};
  auto port = static_cast<uint16_t>(config.given("port") ? config.integer("port") : 6379);
  if (config.given("clusterNodes") && config.given("sentinels"))
    return wrong("both clusterNodes and sentinels are set", "remove one of them");
  if (config.given("clusterNodes")) {
    out.topology = Topology::cluster;
    written = config.list("clusterNodes");
  } else if (config.given("sentinels")) {
    out.topology = Topology::sentinel;
    written = config.list("sentinels");
    port = 26379;
  }
  for (const std::string& one : written)
    if (std::optional<Address> address = parse_address(one, port)) {
      if (address->host.empty()) address->host = "localhost";
      out.addresses.push_back(std::move(*address));
    }
  // The text is not repeated, because a URL can hold a password.
  if (written.empty() || out.addresses.size() != written.size())
    return wrong(
        "the address of Redis is not HOST or HOST:PORT",
        "give a URL to the option url; username, password, database, clusterNodes and sentinels are options too");
  return {};
}

// A user's options, then those of its beans.
struct Layers : std::vector<const Config*> {
  const Config& with(std::string_view name) const {
    const auto found = std::ranges::find_if(*this, [&](auto* one) { return one->given(name); });
    return found == end() ? *front() : **found;
  }
  const std::string& text(std::string_view name) const { return with(name).text(name); }
  int64_t integer(std::string_view name) const { return with(name).integer(name); }
  milliseconds duration(std::string_view name) const { return with(name).duration(name); }
  bool flag(std::string_view name) const { return with(name).flag(name); }
  bool given(std::string_view name) const { return with(name).given(name); }
  bool has_tls() const { return url.tls || flag("ssl") || flag("useSsl"); }

  RedisUrl url;  // of the layer that has the address
};

Result<void> read_tls(const Layers& layers, BuildContext& context, Server& out) {
  net::ClientTls files;
  for (size_t i = layers.size(); i > 0; --i)
    if (Result<void> read = net::read_tls(*layers[i - 1], files); !read) return read;
  if (!layers.has_tls()) {
    if (!files.has_files()) return {};
    return wrong("certificates are given, but the connection has no TLS", "set ssl=true");
  }
  if (files.has_half_a_pair())
    return wrong("certificateFile and keyFile belong together", "set both");
  if (!context.will_start()) return {};
  http::TlsContext& shared =
      context.shared<TlsContexts>([] { return std::make_shared<TlsContexts>(); })[files.id()];
  Result<http::TlsContext> made = shared ? shared : http::make_client_tls(files, &context.log());
  if (!made) return made.error();
  out.tls = shared = *made;
  return {};
}

Result<void> follow(const Layers& layers, const credentials::LoginOptions& names,
                    const Server& server, BuildContext& context, Login& out) {
  for (size_t i = layers.size(); i > 0; --i) out.secrets.add(*layers[i - 1], names);
  const Address& address = credentials::farthest(server.addresses);
  return out.secrets.read(context, {address.host, address.port, layers.has_tls(), kAzureScope});
}

Result<void> read_server(Layers& layers, BuildContext& context, Server& out) {
  // As in Camel, a bean's address replaces that of the URI. Its password thus goes nowhere else.
  const auto place = std::find_if(layers.begin() + 1, layers.end(),
                                  [](const Config* one) { return has_address(*one); });
  const Config& addressed = place == layers.end() ? *layers.back() : **place;
  if (addressed.given("url")) {
    const std::optional<RedisUrl> url = parse_redis_url(addressed.text("url"));
    if (!url)
      return wrong(
          "url is no URL of Redis",
          "write redis://USER:PASSWORD@HOST:PORT/DATABASE, or rediss:// for TLS; other settings are options");
    layers.url = *url;
  }
  Result<void> read = read_addresses(addressed, layers.url, out);
  if (!read) return read;
  out.names_protocol = addressed.given("url") || layers.given("ssl") || layers.given("useSsl");
  out.master = layers.text("master");
  out.login = {layers.given("username") ? layers.text("username") : layers.url.username,
               layers.given("password") ? layers.text("password") : layers.url.password};
  out.sentinel_login = {layers.text("sentinelUsername"), layers.text("sentinelPassword")};
  out.database = layers.given("database") ? layers.integer("database") : layers.url.database;
  out.client_name = layers.text("clientName");
  out.connect_timeout = layers.duration("connectTimeout");
  out.timeout = layers.duration("commandTimeout");
  out.replicas = layers.integer("minReplicas");
  out.replica_timeout = layers.duration("replicaTimeout");
  out.reply_bytes_max = static_cast<size_t>(layers.integer("maxReplySize"));
  // Spring's name. At an endpoint, `timeout` is an argument of the command.
  if (!layers.with("commandTimeout").given("commandTimeout"))
    for (size_t i = layers.size() - 1; i > 0; --i)
      if (layers[i]->given("timeout")) out.timeout = layers[i]->duration("timeout");
  if (out.master.empty() == (out.topology == Topology::sentinel))
    return wrong("sentinels and master belong together", "set both");
  if (out.topology == Topology::cluster && out.database != 0)
    return wrong("a cluster has only database 0", "remove the option database");
  if (out.topology == Topology::cluster) {
    Clusters& all = context.shared<Clusters>([] { return std::make_shared<Clusters>(); });
    auto& known = all[out.addresses.front().place()];
    if (!known) known = std::make_shared<std::vector<Address>>();
    out.known_nodes = known;
  }
  const auto login_of = [](const std::string& text) {
    const RedisUrl url = parse_redis_url(text).value_or(RedisUrl());
    return credentials::Credential{url.username, url.password};
  };
  credentials::LoginOptions names{.user = "username"};
  if (addressed.given("url") && !layers.given(credentials::kOption))
    names = {"username", "password", nullptr, "url", login_of};
  read = follow(layers, names, out, context, out.login);
  if (read)
    read = follow(layers, {"sentinelUsername", "sentinelPassword", nullptr}, out, context,
                  out.sentinel_login);
  return read ? read_tls(layers, context, out) : read;
}

ConfigSpec bean_spec(const std::string& type, std::string title, std::string doc,
                     const std::string& properties) {
  ConfigSpec spec;
  spec.name = type;
  spec.title = std::move(title);
  spec.doc = std::move(doc);
  spec.example = "- beans:\n    - name: cache\n      type: " + type + "\n";
  if (properties.empty()) return spec;
  spec.example += "      properties: {" + properties + "}\n";
  add_server_options(spec);
  spec.options.push_back(
      bounded(option("timeout", duration, "Spring's name of commandTimeout."), 1, kHourMs));
  for (const char* const name : {"usePool", "shareNativeConnection", "validateConnection"})
    spec.options.push_back(inert_option(name, boolean, "commands share one connection"));
  return spec;
}

ConfigSpec factory_spec() {
  return bean_spec("drom.redis", "Redis connection",
                   "How to reach Redis. `redis:default` and the Redis repositories use the only "
                   "such bean without naming it.",
                   "host: localhost, port: 6379");
}
ConfigSpec cluster_spec() {
  ConfigSpec spec = bean_spec("drom.redisCluster", "Redis cluster connection",
                              "drom.redis with the constructor of RedisClusterConfiguration.",
                              "clusterNodes: \"localhost:7000,localhost:7001\"");
  spec.options.push_back(inert_option("maxRedirects", integer, "a command follows up to 5"));
  return spec;
}
ConfigSpec sentinel_spec() {
  return bean_spec("drom.redisSentinel", "Redis Sentinel connection",
                   "drom.redis with the constructor of RedisSentinelConfiguration.",
                   "master: shop, sentinels: \"localhost:26379\"");
}
ConfigSpec template_spec() {
  ConfigSpec spec = bean_spec("drom.redisTemplate", "Redis template",
                              "Spring's RedisTemplate. As in Camel, a single template serves all "
                              "endpoints that name no bean, whatever their address.",
                              "host: localhost");
  for (const char* const name : kSerializers)
    spec.options.push_back(option(name, text, "Like serializer."));
  spec.foreign = {{"enableTransactionSupport", "remove it: MULTI and EXEC work without it"}};
  return spec;
}
ConfigSpec serializer_spec() {
  return bean_spec("drom.redisSerializer", "Redis string serializer",
                   "Spring's StringRedisSerializer: keys and values are UTF-8 text.", "");
}

template <bool kTemplate>
Result<void> make_factory(const std::string& name, const Config& config, BuildContext& context) {
  context.registry().bind(name, std::make_shared<Factory>(Factory{config, kTemplate}));
  return {};
}
Result<void> make_serializer(const std::string& name, const Config&, BuildContext& context) {
  context.registry().bind(name, std::make_shared<TextSerializer>());
  return {};
}

}  // namespace

void add_server_options(ConfigSpec& spec) {
  const auto time = [](const char* name, const char* doc, const char* fallback) {
    return bounded(option(name, duration, doc, fallback), 1, kHourMs);
  };
  const std::vector<OptionSpec> options = {
      option("host", text, "HOST or HOST:PORT; `default` is the connection bean, else localhost.",
             "", "localhost:6379"),
      as_secret(option(
          "url", text,
          "The server with its login and database, as a service hands it out; rediss:// means TLS. The other options override it.",
          "", "{{env:REDIS_URL}}")),
      option("hostName", text, "Spring's name of host."),
      option("endpoint", text, "The name of host in Camel's aggregation repository."),
      bounded(option("port", integer, "The port, if host has none (default 6379)."), 1, 65535),
      option("clusterNodes", list, "Some nodes of a cluster, instead of host.", "",
             "r1:6379,r2:6379"),
      option("sentinels", list, "The sentinels that know the master, instead of host.", "",
             "s1:26379,s2:26379"),
      option("master", text, "The name under which the sentinels know the master."),
      option("connectionFactory", text, "A connection bean; its address replaces host."),
      option("redisTemplate", text, "Like connectionFactory."),
      option("listenerContainer", text, "Like connectionFactory."),
      option("serializer", text,
             "string (StringRedisSerializer) or bytes; only bytes lets Java-serialized data pass."),
      option("username", text, "The ACL user."),
      as_secret(option("password", text, "The password.", "", "{{env:REDIS_PASSWORD}}")),
      option("sentinelUsername", text, "The ACL user at the sentinels."),
      as_secret(option("sentinelPassword", text, "The password at the sentinels.")),
      bounded(option("database", integer, "The number of the database.", "0"), 0, INT32_MAX),
      option("clientName", text, "The name that CLIENT LIST shows."),
      option("ssl", boolean, "Whether connections use TLS.", "false"),
      option("useSsl", boolean, "Spring's name of ssl.", "false"),
      time("connectTimeout", "How long connecting and logging in can take.", "10s"),
      time("commandTimeout", "How long the server can be silent while a reply is due.", "30s"),
      bounded(option("minReplicas", integer,
                     "How many replicas must have a write before it succeeds (WAIT).", "0"),
              0, 100),
      time("replicaTimeout", "How long a write waits for minReplicas.", "2s"),
      bounded(option("maxReplySize", size, "The most memory that one reply can take.", "128MB"),
              65536, int64_t{1} << 30),
  };
  spec.options.insert(spec.options.end(), options.begin(), options.end());
  credentials::add_option(spec.options);
  net::add_tls_options(spec.options);
}

void add_repository_options(ConfigSpec& spec) {
  add_server_options(spec);
  std::ranges::find(spec.options, "connectionFactory", &OptionSpec::name)->type = reference;
}

Result<Access> read_access(const Config& config, BuildContext& context) {
  const Registry& registry = context.registry();
  Result<std::string> first = std::string(parent_of(config));
  if (first->empty()) first = implied_bean(config, registry);
  if (!first) return first.error();
  Access out;
  Layers layers;
  layers.push_back(&config);
  Result<void> read = load_libraries("redis");
  for (std::string_view name = *first; !name.empty(); name = parent_of(*layers.back())) {
    const Result<Factory*> bean =
        named_or_only<Factory>(registry, name, "Redis connection", "connectionFactory");
    if (!bean) return bean.error();
    if (!*bean || layers.size() > kChainMax)
      return wrong("the Redis connection '" + std::string(name) + "' refers to itself",
                   "give one of the beans a host instead");
    layers.push_back(&(*bean)->config);
    for (const char* const role : kSerializers)
      if (read && (*bean)->is_template)
        read = read_serializer(layers.back()->text(role), registry, out);
  }
  if (read) read = read_serializer(layers.text("serializer"), registry, out);
  if (read) read = read_server(layers, context, out.server);
  if (!read) return read.error();
  out.name = first->empty() ? out.server.addresses.front().place() : *first;
  out.names_replicas = layers.with("minReplicas").given("minReplicas");
  if (config.given("master")) out.name += "/" + out.server.master;
  if (config.given("database")) out.name += "/" + std::to_string(out.server.database);
  if (Checkup* const checkup = Checkup::of(context);
      checkup && !checkup->skips_after_failed_bean("redis", "Redis"))
    add_server_check(out, config.where(), context);
  return out;
}

void register_server_beans(Registry& registry) {
  const auto add = [&](BeanInfo info, std::vector<std::string> arguments) {
    for (std::string& alias : info.aliases) alias.insert(0, kSpring);
    info.constructor = std::move(arguments);
    registry.add(std::move(info));
  };
  add({"drom.redis",
       factory_spec,
       make_factory<false>,
       {"connection.jedis.JedisConnectionFactory", "connection.lettuce.LettuceConnectionFactory",
        "connection.RedisStandaloneConfiguration", "listener.RedisMessageListenerContainer"}},
      {"host", "port"});
  add({"drom.redisCluster",
       cluster_spec,
       make_factory<false>,
       {"connection.RedisClusterConfiguration"}},
      {"clusterNodes"});
  add({"drom.redisSentinel",
       sentinel_spec,
       make_factory<false>,
       {"connection.RedisSentinelConfiguration"}},
      {"master", "sentinels"});
  add({"drom.redisTemplate",
       template_spec,
       make_factory<true>,
       {"core.RedisTemplate", "core.StringRedisTemplate"}},
      {"connectionFactory"});
  add({"drom.redisSerializer",
       serializer_spec,
       make_serializer,
       {"serializer.StringRedisSerializer"}},
      {});
}

std::optional<Address> parse_address(std::string_view text, uint16_t default_port) {
  if (text.find_first_of("@/, ") != std::string_view::npos) return std::nullopt;
  Address out;
  out.port = default_port;
  if (const size_t colon = text.rfind(':'); colon < text.size() && !text.ends_with(']')) {
    if (!to_number(text.substr(colon + 1), out.port)) return std::nullopt;
    text = text.substr(0, colon);
  }
  if (out.port == 0) return std::nullopt;
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  out.host = text;
  return out;
}

std::string prefix_beside(const std::string& key, const Server& server) {
  const bool needs_tag = server.topology == Topology::cluster && hash_tag(key) == key;
  return needs_tag ? "{" + key + "}:" : key + ":";
}

}  // namespace drom::redis
