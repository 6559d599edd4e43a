// How to reach Redis: the options that endpoints, repositories and connection beans share. Load time.
#pragma once

#include "credentials/layered_login.hpp"
#include "drom/spi/build_context.hpp"
#include "net/stream/target.hpp"
#include "net/stream/tls_options.hpp"

namespace drom::redis {

using Address = http::Target;

struct Login {
  std::string username;
  std::string password;
  credentials::LayeredLogin secrets{};
  friend bool operator==(const Login&, const Login&) = default;
};

enum class Topology : uint8_t { single, sentinel, cluster };

struct Server {
  Topology topology = Topology::single;
  std::vector<Address> addresses;  // the server, the sentinels, or some nodes; never empty
  // The nodes that any client of the cluster has heard of last. `addresses` can all be down.
  std::shared_ptr<std::vector<Address>> known_nodes;
  std::string master;
  Login login;
  Login sentinel_login;
  int64_t database = 0;
  std::string client_name;
  net::TlsContext tls;          // null: plain
  bool names_protocol = false;  // the route says whether it wants TLS
  milliseconds connect_timeout{10'000};
  milliseconds timeout{30'000};
  int64_t replicas = 0;
  milliseconds replica_timeout{2'000};
  size_t reply_bytes_max = size_t{128} << 20U;
  friend bool operator==(const Server&, const Server&) = default;
};

enum class Serializer : uint8_t { unnamed, text, bytes };

struct Access {
  Server server;
  std::string name;  // of the bean, or the first address
  Serializer serializer = Serializer::unnamed;
  bool names_replicas = false;  // minReplicas is written, be it as 0
};

// Appends the options that read_access() reads. The first one is `host`.
void add_server_options(ConfigSpec& spec);
// The same for a bean, which is then made after the connection beans.
void add_repository_options(ConfigSpec& spec);
// Combines `config` with the beans that it refers to. Errors: config.
Result<Access> read_access(const Config& config, BuildContext& context);
void register_server_beans(Registry& registry);

// "host", "host:port" or "[::1]:port". The host can be empty.
std::optional<Address> parse_address(std::string_view text, uint16_t default_port);
// A prefix for further keys that a script uses together with `key`.
std::string prefix_beside(const std::string& key, const Server& server);
// Endpoints and beans of one server share the check.
void add_server_check(const Access& access, const Location& where, BuildContext& context);

}  // namespace drom::redis
