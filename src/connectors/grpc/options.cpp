#include "connectors/grpc/options.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "base/to_number.hpp"
#include "codec/options.hpp"
#include "codec/protobuf/proto_text.hpp"
#include "config/option_value.hpp"
#include "net/stream/tls.hpp"
#include "rt/files/text_file.hpp"
#include "spi/endpoint_support.hpp"

namespace drom::grpc {
namespace {

namespace fs = std::filesystem;

Error wrong(std::string what, std::string hint) {
  return {ErrorKind::config, std::move(what), std::move(hint)};
}

void set_duration(const Config& config, const char* name, const char* argument, Transport& out) {
  if (config.has(name))
    out.arguments[argument] =
        static_cast<int>(std::min<int64_t>(config.duration(name).count(), INT32_MAX));
}

void set_number(const Config& config, const char* name, const char* argument, Transport& out) {
  if (config.has(name)) out.arguments[argument] = static_cast<int>(config.integer(name));
}

// Returns the name of the service.
Result<std::string> read_address(const Config& config, Transport& out) {
  std::string whole = config.text("host");
  if (whole.starts_with("//")) whole.erase(0, 2);
  if (config.has("port")) whole += ":" + std::to_string(config.integer("port"));
  if (config.has("service")) whole += "/" + config.text("service");
  const std::string address = whole.substr(0, whole.find('/'));
  const size_t colon = address.rfind(':');
  out.host = address.substr(0, colon);
  const bool ipv6 = out.host.starts_with('[') && out.host.ends_with(']');
  const auto fits = [&](char c) { return is_letter_or_digit(c, ipv6 ? "[:.]" : "._-"); };
  uint16_t port = 0;
  if (address.size() + 1 >= whole.size() || colon == std::string::npos || colon == 0 ||
      !to_number(address.substr(colon + 1), port) || !std::ranges::all_of(out.host, fits))
    return wrong("the address is not host:port/service",
                 "write it like grpc:localhost:9090/shop.Shipping");
  out.port = port;
  return whole.substr(address.size() + 1);
}

Result<std::string> compile(const fs::path& file, std::vector<fs::path> folders) {
  // As in protoc, the name of a file is its path below the first folder that contains it.
  std::string name;
  std::error_code outside;
  for (const fs::path& folder : folders)
    if (name.empty() || name.starts_with("..")) name = fs::relative(file, folder, outside);
  if (name.empty() || name.starts_with("..")) name = file.filename();
  folders.push_back(file.parent_path());
  Result<protobuf::CompiledText> out = protobuf::compile_text(name, [&](const std::string& wanted) {
    std::optional<std::string> text = wanted == name ? file::read_text(file) : std::nullopt;
    for (const fs::path& folder : folders)
      if (!text) text = file::read_text(folder / wanted);
    return text;
  });
  if (out) return std::move(out->set);
  return wrong(
      out.error().what,
      "files must be proto2, proto3 or of the editions 2023 and 2024; importPaths names the folders of imports");
}

Result<std::string> read_descriptors(const Config& config) {
  const bool source = config.has("protoFile");
  if (source && config.has("descriptorSet"))
    return wrong("protoFile and descriptorSet are both set", "leave one of them out");
  if (!source && !config.has("descriptorSet"))
    return needs_stub("the service has no schema: there are no generated classes",
                      "set protoFile or descriptorSet, here or as the property "
                      "camel.component.grpc.protoFile");
  const Location& where = config.where();
  const Result<fs::path> file =
      codec::find_schema(config.text(source ? "protoFile" : "descriptorSet"), where);
  if (!file || !source) return codec::read_schema(file);
  std::vector<fs::path> folders;
  for (const std::string& folder : config.list("importPaths"))
    folders.push_back((where.file ? fs::path(*where.file).parent_path() : fs::path()) / folder);
  return compile(*file, std::move(folders));
}

Result<void> read_tls(const Config& config, BuildContext& context, net::ClientTls& files,
                      Transport& out) {
  out.tls = config.text("negotiationType") == "TLS";
  if (Result<void> read = net::read_tls(config, files, kTlsNames); !read) return read;
  if (files.has_half_a_pair())
    return wrong("a certificate needs its key", "set keyCertChainResource and keyResource");
  for (const auto& [name, file] : {std::pair{kTlsNames.certificate, &files.certificate_file},
                                   {kTlsNames.key, &files.key_file},
                                   {kTlsNames.ca, &files.ca_file}}) {
    if (file->empty()) continue;
    if (!out.tls)
      return wrong(std::string(name) + " is set, but the connection is not encrypted",
                   "set negotiationType=TLS");
    const Result<fs::path> found = codec::find_schema(*file, config.where());
    if (found) *file = found->string();  // else make_client_tls reports it
  }
  if (!out.tls || !context.will_start()) return {};
  const Result<http::TlsContext> loaded = http::make_client_tls(files, &context.log());
  if (!loaded) return loaded.error();
  out.certificates = {*loaded, !files.ca_file.empty()};
  return {};
}

Result<void> read_jwt(const Config& config, Transport& out) {
  const std::string& type = config.text("authenticationType");
  if (type == "GOOGLE")
    return Error(ErrorKind::config, "authenticationType=GOOGLE is not supported",
                 "set the header authorization to a bearer token", LoadCause::unsupported);
  if ((type == "JWT") == config.text("jwtSecret").empty())
    return wrong("authenticationType=JWT and jwtSecret belong together", "set both or none");
  if (type == "JWT")
    out.jwt = Jwt{"HS" + config.text("jwtAlgorithm").substr(4), config.text("jwtSecret"),
                  config.text("jwtIssuer"), config.text("jwtSubject")};
  return {};
}

}  // namespace

net::TlsPem Certificates::pem(const net::TlsContext& version) const {
  net::TlsPem out = version ? net::pem_of(version) : net::TlsPem();
  if (!own_authorities) out.authorities.clear();
  return out;
}

bool Certificates::operator==(const Certificates& other) const {
  return pem(files) == other.pem(other.files);
}

std::vector<grpc_arg> Transport::library_arguments() const {
  std::vector<grpc_arg> out;
  for (const auto& [name, number] : arguments)
    out.push_back({GRPC_ARG_INTEGER, const_cast<char*>(name.c_str()), {.integer = number}});
  return out;
}

std::string java_name(std::string_view method) {
  std::string out;
  bool word = false;
  for (const unsigned char c : method) {
    if (c != '_')
      out += static_cast<char>(out.empty() ? small_letter(c) : word ? capital_letter(c) : c);
    word = c == '_';
  }
  return out;
}

Result<Options> read_options(const Config& config, BuildContext& context) {
  Options out;
  Transport& transport = out.transport;
  const Result<std::string> name = read_address(config, transport);
  const Result<std::string> set = name ? read_descriptors(config) : name;
  Result<protobuf::Service> service = set ? protobuf::Service::load(*set, *name) : set.error();
  if (!service) return service.error();
  out.service = std::move(*service);
  out.uri = "grpc:" + transport.address() + "/" + out.service.name();
  if (config.has("method")) out.uri += "?method=" + config.text("method");
  Result<void> secured = read_tls(config, context, out.files, transport);
  if (secured) secured = read_jwt(config, transport);
  if (!secured) return secured.error();
  transport.message_max = static_cast<size_t>(config.integer("maxMessageSize"));
  transport.arguments = {{GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0},
                         {GRPC_ARG_ENABLE_CHANNELZ, 0},
                         {GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0}};
  set_number(config, "maxMessageSize", GRPC_ARG_MAX_RECEIVE_MESSAGE_LENGTH, transport);
  set_number(config, "maxInboundMetadataSize", GRPC_ARG_MAX_METADATA_SIZE, transport);
  set_number(config, "flowControlWindow", GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, transport);
  set_duration(config, "keepAliveTime", GRPC_ARG_KEEPALIVE_TIME_MS, transport);
  set_duration(config, "keepAliveTimeout", GRPC_ARG_KEEPALIVE_TIMEOUT_MS, transport);
  if (config.text("bodyFormat") == "json") out.format = BodyFormat::json;
  if (config.text("bodyFormat") == "protobuf") out.format = BodyFormat::protobuf;
  out.buffer_max = static_cast<size_t>(config.integer("maxBufferSize"));
  out.forward_completed = config.flag("forwardOnCompleted");
  out.forward_error = config.flag("forwardOnError");
  return out;
}

Result<void> read_source_options(const Config& config, Options& out) {
  if (config.has(credentials::kOption))
    return wrong("credentialsProvider does not protect a source",
                 "use authenticationType=JWT, or certificates of the clients");
  out.aggregates = config.text("consumerStrategy") == "AGGREGATION";
  out.route_controlled = config.flag("routeControlledStreamObserver");
  if (out.aggregates && out.route_controlled)
    return wrong("AGGREGATION replies by itself", "leave out routeControlledStreamObserver");
  if (config.text("consumerStrategy") == "DELEGATION" && !out.route_controlled)
    return wrong("DELEGATION leaves replies to the route",
                 "set routeControlledStreamObserver=true");
  out.mute = config.flag("muteException");
  out.concurrency = static_cast<size_t>(config.integer("concurrency"));
  out.queue_max = static_cast<size_t>(config.integer("queueSize"));
  Transport& port = out.transport;
  port.reflection = config.flag("reflection");
  port.client_certificates = port.tls && config.text("clientAuth") == "REQUIRE";
  if (port.tls && out.files.key_file.empty())
    return wrong("a TLS server needs a certificate", "set keyCertChainResource and keyResource");
  if (port.client_certificates && out.files.ca_file.empty())
    return wrong("the certificates of clients cannot be checked",
                 "set trustCertCollectionResource, or clientAuth=NONE");
  port.arguments[GRPC_ARG_ALLOW_REUSEPORT] = 0;  // a second process would get half of the calls
  port.arguments[GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS] =
      config.flag("permitKeepAliveWithoutCalls");
  set_number(config, "maxConcurrentCallsPerConnection", GRPC_ARG_MAX_CONCURRENT_STREAMS, port);
  set_duration(config, "permitKeepAliveTime", GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS,
               port);
  set_duration(config, "maxConnectionIdle", GRPC_ARG_MAX_CONNECTION_IDLE_MS, port);
  set_duration(config, "maxConnectionAge", GRPC_ARG_MAX_CONNECTION_AGE_MS, port);
  set_duration(config, "maxConnectionAgeGrace", GRPC_ARG_MAX_CONNECTION_AGE_GRACE_MS, port);
  return {};
}

Result<void> read_target_options(const Config& config, Options& out) {
  const std::string& name = config.text("method");
  std::string names;
  for (const protobuf::Method& method : out.service.methods()) {
    if (method.name == name || (!out.method && java_name(method.name) == java_name(name)))
      out.method = &method;
    names += (names.empty() ? "" : ", ") + method.name;
  }
  if (!out.method)
    return wrong(name.empty() ? "a call needs the option method"
                              : out.service.name() + " has no method " + in_quotes(name),
                 "the service has " + names);
  out.streaming = config.text("producerStrategy") == "STREAMING";
  if (out.streaming && !out.method->request.stream)
    return wrong(name + " takes no stream of requests", "leave out producerStrategy");
  if (out.streaming && !config.has("streamRepliesTo"))
    return wrong("STREAMING needs a place for the replies", "set streamRepliesTo");
  if (config.is_data("streamRepliesTo"))
    return wrong("a computed target cannot have streamRepliesTo", "use `to` with a fixed URI");
  out.idempotency_key = config.expression("idempotencyKey");
  if (out.streaming && out.idempotency_key)
    return wrong("the messages of a stream have no metadata", "leave out idempotencyKey");
  if (config.duration("deadline").count() > 0) out.deadline = config.duration("deadline");
  out.synchronous = config.flag("synchronous");
  out.inherit_properties = config.flag("inheritExchangePropertiesForReplies");
  out.passed = PassedHeaders(config, false);
  out.user_agent = config.has("userAgent") ? config.text("userAgent") : "drom/" DROM_VERSION;
  // By default the library obeys http_proxy and TXT records, and reconnects after up to two minutes.
  // MIN_RECONNECT_BACKOFF is how long it waits for one address before it tries the next.
  out.transport.arguments.insert({{GRPC_ARG_ENABLE_HTTP_PROXY, 0},
                                  {GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1},
                                  {GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1},
                                  {GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100},
                                  {GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, 10000},
                                  {GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 1000},
                                  {GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, 1000}});
  return {};
}

}  // namespace drom::grpc
