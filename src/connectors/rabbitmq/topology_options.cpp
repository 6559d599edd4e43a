// Reads the options for the exchanges, queues and bindings to declare.
#include <algorithm>

#include "base/text.hpp"
#include "base/to_number.hpp"
#include "connectors/rabbitmq/options.hpp"

namespace drom::rabbitmq {
namespace {

Value argument_value(const std::string& text) {
  int64_t number = 0;
  if (to_number(text, number)) return Value(number);
  if (text == "true" || text == "false") return Value(text == "true");
  return Value(text);
}

// Camel's own names among the arguments.
bool take_named(std::string_view name, const Value& value, bool& durable, bool& auto_delete,
                bool* exclusive) {
  bool* const flag = name == "durable"      ? &durable
                     : name == "autoDelete" ? &auto_delete
                     : name == "exclusive"  ? exclusive
                                            : nullptr;
  if (!flag || !value.as_bool()) return false;
  *flag = *value.as_bool();
  return true;
}

// arg.queue.x-max-length=100, arg.exchange.durable=false, arg.binding.x-match=any.
Result<void> read_arguments(const Config& config, Topology& out) {
  for (const auto& [name, text] : config.extra()) {
    const Value value = argument_value(text);
    const std::string_view rest = std::string_view(name).substr(std::min<size_t>(name.size(), 4));
    const size_t dot = rest.find('.');
    const std::string_view target = rest.substr(0, dot);
    const std::string_view key = dot == std::string_view::npos ? "" : rest.substr(dot + 1);
    if (key.empty() || key.size() > 255)
      return Error(ErrorKind::config, "'" + name + "' names no argument",
                   "a name has 1 to 255 bytes, as in arg.queue.x-message-ttl");
    if (target == "queue") {
      if (!take_named(key, value, out.durable, out.auto_delete, &out.exclusive))
        out.queue_arguments.set(key, value);
    } else if (target == "exchange") {
      if (!take_named(key, value, out.exchange_durable, out.exchange_auto_delete, nullptr))
        out.exchange_arguments.set(key, value);
    } else if (target == "binding") {
      out.binding_arguments.set(key, value);
    } else if (target == "consumer") {
      out.consumer_arguments.set(key, value);
    } else if (target == "dlq") {
      out.dead_letter_arguments.set(key, value);
    } else {
      return Error(ErrorKind::config, "unknown option '" + name + "' for rabbitmq",
                   "write arg.queue.NAME, arg.exchange.NAME, arg.binding.NAME, arg.consumer.NAME "
                   "or arg.dlq.NAME");
    }
  }
  return {};
}

std::vector<std::string> split(std::string_view text) {
  std::vector<std::string> out;
  while (!text.empty()) out.emplace_back(take_field(text, ','));
  return out;
}

// rabbitmq://host:port/exchange, as camel-rabbitmq had it.
bool names_a_broker(std::string_view exchange) {
  const std::string_view host = exchange.substr(0, exchange.find('/'));
  const size_t colon = host.rfind(':');
  return host.size() < exchange.size() && colon != host.npos && colon + 1 < host.size() &&
         host.find_first_not_of("0123456789", colon + 1) == host.npos;
}

// Names are encoded with a one-byte length.
Result<void> check_names(const Config& config) {
  if (names_a_broker(config.text("exchangeName")))
    return Error(ErrorKind::config,
                 "'" + config.text("exchangeName") + "' names a broker, not an exchange",
                 "write rabbitmq:EXCHANGE with the option addresses=HOST:PORT");
  std::vector<std::string> names = config.list("queues");
  for (std::string& key : split(config.text("routingKey"))) names.push_back(std::move(key));
  for (const char* option : {"exchangeName", "deadLetterExchange", "deadLetterQueue",
                             "deadLetterRoutingKey", "parkQueue", "virtualHost"})
    names.push_back(config.text(option));
  for (const std::string& name : names)
    if (name.size() > 255)
      return Error(ErrorKind::config, "'" + name.substr(0, 40) + "...' has " +
                                          std::to_string(name.size()) +
                                          " bytes, AMQP allows 255 for a name");
  return {};
}

Result<void> read_dead_letters(const Config& config, Topology& out) {
  out.dead_letter_exchange = config.text("deadLetterExchange");
  out.dead_letter_exchange_type = config.text("deadLetterExchangeType");
  out.dead_letter_queue = config.text("deadLetterQueue");
  out.dead_letter_routing_key = config.text("deadLetterRoutingKey");
  if (out.dead_letter_exchange.empty()) {
    if (out.dead_letter_queue.empty() && out.dead_letter_routing_key.empty()) return {};
    return Error(ErrorKind::config,
                 "deadLetterQueue and deadLetterRoutingKey need deadLetterExchange");
  }
  if (out.dead_letter_queue == "none") out.dead_letter_queue.clear();
  // Use the key that the queue is bound with; the messages' original keys would not match.
  if (out.dead_letter_routing_key.empty()) out.dead_letter_routing_key = out.dead_letter_queue;
  out.queue_arguments.set("x-dead-letter-exchange", Value(out.dead_letter_exchange));
  if (!out.dead_letter_routing_key.empty())
    out.queue_arguments.set("x-dead-letter-routing-key", Value(out.dead_letter_routing_key));
  return {};
}

}  // namespace

bool has_queue_type(const Topology& topology, std::string_view type) {
  const Value* const given = topology.queue_arguments.find("x-queue-type");
  return given && given->raw() == type;
}

Error no_stream(const std::string& uri) {
  return Error(ErrorKind::config,
               uri +
                   ": a stream cannot be a source: it keeps no place for its readers, so that a "
                   "restart would skip messages or repeat them all",
               "bind a queue to the same exchange and take from that");
}

Result<Topology> read_topology(const Config& config) {
  Result<void> read = check_names(config);
  if (!read) return read.error();
  Topology out;
  const std::string& exchange = config.text("exchangeName");
  out.exchange = exchange == "default" ? "" : exchange;
  out.exchange_type = config.text("exchangeType");
  out.queues = config.list("queues");
  out.routing_keys = split(config.text("routingKey"));
  // The default exchange exists, and every queue is bound to it by its own name.
  const bool own = !out.exchange.empty();
  out.declare_exchange = own && !config.flag("skipDeclareExchange");
  out.declare_queues = !config.flag("skipDeclareQueue");
  out.bind = own && !config.flag("skipBindQueue");
  read = read_arguments(config, out);
  if (read) read = read_dead_letters(config, out);
  if (!read) return read.error();
  if (has_queue_type(out, "quorum") && (!out.durable || out.exclusive || out.auto_delete))
    return Error(ErrorKind::config,
                 "a quorum queue is durable, and neither exclusive nor autoDelete");
  return out;
}

}  // namespace drom::rabbitmq
