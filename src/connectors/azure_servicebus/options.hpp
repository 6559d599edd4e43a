// The options of an Azure Service Bus endpoint, and its credentials. Plain data; any thread.
#pragma once

#include "net/amqp/connection.hpp"
#include "spi/checkup.hpp"

namespace drom::servicebus {

inline constexpr const char* kScheme = "azure-servicebus";

// The content of a connection string.
struct Access {
  http::Target target;
  std::string entity;
  std::string key_name;
  std::string key;
  std::string signature;  // a finished token, instead of a key
  std::optional<milliseconds> timeout;
  std::optional<milliseconds> idle_timeout;
};

// Errors: config; they quote nothing of the text.
Result<Access> parse_connection_string(std::string_view text);
// "NAME.servicebus.windows.net", with a port if it is not 5671. Errors: config.
Result<http::Target> parse_namespace(std::string_view text);
// A shared access signature for `audience` that expires at this second since 1970.
std::string make_token(const Access& access, std::string_view audience, int64_t expiry_s);

enum class Operation : uint8_t { send, schedule, cancel };

struct Options {
  Config config;  // for the expressions of a producer
  std::string uri;
  std::string path;  // the address of the entity
  Access access;
  credentials::Login login;  // gives a connection string, or with `entra` a token
  bool entra = false;
  amqp::ConnectOptions connect;
  milliseconds timeout{};
  milliseconds token_life{};
  bool sessions = false;

  size_t concurrent = 1;
  size_t prefetch = 0;
  bool deletes = false;  // RECEIVE_AND_DELETE
  bool dead_letters = false;
  bool sub_queue = false;
  milliseconds renew_max{};
  milliseconds requeue_delay{};
  milliseconds session_idle{};

  Operation operation = Operation::send;
};

std::unique_ptr<Consumer> make_consumer(Options options, BuildContext& context);
std::unique_ptr<Producer> make_producer(Options options, BuildContext& context);
DoctorCheck entity_check(Options options, BuildContext& context, EndpointUse use);

}  // namespace drom::servicebus
