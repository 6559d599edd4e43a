#include "connectors/rabbitmq/connection.hpp"

#include <amqp_ssl_socket.h>
#include <amqp_tcp_socket.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>

#include "connectors/rabbitmq/unroutable.hpp"
#include "net/stream/public_address.hpp"
#include "net/stream/tls_reload.hpp"

namespace drom::rabbitmq {
namespace {

// librabbitmq reports only a TLS failure; OpenSSL's error shows whether it was a refusal.
bool tls_is_refused() {
  const unsigned long last = ERR_peek_last_error();
  return ERR_GET_LIB(last) == ERR_LIB_SSL &&
         ERR_GET_REASON(last) != SSL_R_UNEXPECTED_EOF_WHILE_READING;
}

Error library_error(int status, const std::string& doing) {
  std::string hint;
  ErrorKind kind = ErrorKind::not_connected;
  switch (status) {
    case AMQP_STATUS_TIMEOUT:
      kind = ErrorKind::timeout;
      hint = "the broker does not answer; connectTimeout sets how long to wait";
      break;
    case AMQP_STATUS_HOSTNAME_RESOLUTION_FAILED: hint = "check the host names in addresses"; break;
    case AMQP_STATUS_SSL_HOSTNAME_VERIFY_FAILED:
      kind = ErrorKind::denied;
      hint = "the certificate names another host: write that name in addresses";
      break;
    case AMQP_STATUS_SSL_PEER_VERIFY_FAILED:
    case AMQP_STATUS_SSL_CONNECTION_FAILED:
    case AMQP_STATUS_SSL_ERROR:
      if (status == AMQP_STATUS_SSL_PEER_VERIFY_FAILED || tls_is_refused())
        kind = ErrorKind::denied;
      hint =
          "the certificate must be valid now and by an authority that sslCaLocation names; the "
          "port must be one for TLS";
      break;
    case AMQP_STATUS_SOCKET_ERROR:
    case AMQP_STATUS_TCP_ERROR: hint = "check that the broker runs and addresses names it"; break;
    default: break;
  }
  return Error(kind, doing + ": " + amqp_error_string2(status), hint);
}

timeval to_timeval(milliseconds time) {
  timeval out{};
  out.tv_sec = time.count() / 1000;
  out.tv_usec = (time.count() % 1000) * 1000;
  return out;
}

int port_of(const Broker& broker, const Address& address) {
  return address.port > 0 ? address.port : broker.tls ? 5671 : 5672;
}

}  // namespace

std::string place_of(const Broker& broker, const Address& address) {
  return address.host + ":" + std::to_string(port_of(broker, address));
}

Connection::~Connection() {
  cut_.watch(-1);
  amqp_destroy_connection(state_);
}

Result<void> Connection::connect(const Broker& broker, const Address& address,
                                 const credentials::Credential& who, milliseconds patience) {
  const int port = port_of(broker, address);
  const std::string doing = uri_ + ": connecting to " + place_of(broker, address);
  if (!broker.names_protocol && who.secret != "guest")
    if (Result<void> allowed = http::allow_plain_password(address.host); !allowed) return allowed;
  credentials::LoginRequest request{place_of(broker, address), who.user, who.secret};
  request.timeout = patience;
  Result<credentials::LoginAttempt> attempt =
      broker.secrets.login().guard().begin_blocking(request);
  if (!attempt) return attempt.error();
  amqp_socket_t* socket = nullptr;
  tls_ = broker.tls;
  if (tls_) {
    const net::ClientTls& files = broker.files;
    socket = amqp_ssl_socket_new(state_);
    amqp_ssl_socket_set_verify_peer(socket, 1);
    amqp_ssl_socket_set_verify_hostname(socket, broker.verify_hostname ? 1 : 0);
    amqp_ssl_socket_set_ssl_versions(socket, AMQP_TLSv1_2, AMQP_TLSvLATEST);
    auto* const context = static_cast<SSL_CTX*>(amqp_ssl_socket_get_context(socket));
    const net::TlsContext& kept = broker.certificates.context;
    if (kept) {
      net::copy_latest(kept, context);
    } else if (files.ca_file.empty()) {
      SSL_CTX_set_default_verify_paths(context);
    } else if (amqp_ssl_socket_set_cacert(socket, files.ca_file.c_str()) != AMQP_STATUS_OK) {
      return Error(ErrorKind::denied,
                   uri_ + ": cannot use the certificates in '" + files.ca_file + "'",
                   "sslCaLocation names a readable PEM file");
    }
    // Also an empty one: without it OpenSSL asks the terminal for the password of an encrypted key.
    amqp_ssl_socket_set_key_passwd(socket, files.key_password.c_str());
    if (!kept && !files.key_file.empty() &&
        amqp_ssl_socket_set_key(socket, files.certificate_file.c_str(), files.key_file.c_str()) !=
            AMQP_STATUS_OK)
      return Error(
          ErrorKind::denied, uri_ + ": cannot use the key in '" + files.key_file + "'",
          "sslKeyLocation and sslCertificateLocation name PEM files that fit each other; an encrypted key needs sslKeyPassword");
  } else {
    socket = amqp_tcp_socket_new(state_);
  }
  const timeval limit = to_timeval(patience);
  ERR_clear_error();
  const int opened = amqp_socket_open_noblock(socket, address.host.c_str(), port, &limit);
  if (opened != AMQP_STATUS_OK) return library_error(opened, doing);
  cut_.watch(this->socket());
  // Limits how long a write blocks on a broker that does not read.
  const int heartbeat_ms = broker.heartbeat_s * 2000;
  const unsigned int write_ms = static_cast<unsigned int>(std::max(heartbeat_ms, 10'000));
  ::setsockopt(this->socket(), IPPROTO_TCP, TCP_USER_TIMEOUT, &write_ms, sizeof write_ms);
  amqp_set_handshake_timeout(state_, &limit);
  amqp_set_rpc_timeout(state_, &limit);

  Headers announced;
  Object capabilities;
  for (const char* name :
       {"connection.blocked", "consumer_cancel_notify", "basic.nack", "publisher_confirms",
        "authentication_failure_close", "exchange_exchange_bindings"})
    capabilities.append(name, Value(true));
  announced.append("connection_name", Value(broker.connection_name));
  announced.append("capabilities", Value(std::move(capabilities)));
  Table properties(announced);
  const amqp_rpc_reply_t login =
      amqp_login_with_properties(state_, broker.virtual_host.c_str(), AMQP_DEFAULT_MAX_CHANNELS,
                                 AMQP_DEFAULT_FRAME_SIZE, broker.heartbeat_s, properties.get(),
                                 AMQP_SASL_METHOD_PLAIN, who.user.c_str(), who.secret.c_str());
  Result<void> logged_in =
      check(login, doing + " as '" + who.user + "', virtual host '" + broker.virtual_host + "'");
  // A virtual host that the user must not use gives 530.
  if (!logged_in && logged_in.error().reason == ErrorReason::no_right)
    attempt->refused(logged_in.error());
  if (!logged_in) return logged_in;
  attempt->accepted();
  amqp_channel_open(state_, kChannel);
  return check(amqp_get_rpc_reply(state_), doing);
}

Result<void> Connection::check(const amqp_rpc_reply_t& reply, const std::string& doing) {
  if (reply.reply_type == AMQP_RESPONSE_NORMAL) return {};
  // If only the channel was closed, the connection can still be closed gracefully.
  lost_ = reply.reply_type != AMQP_RESPONSE_SERVER_EXCEPTION ||
          reply.reply.id != AMQP_CHANNEL_CLOSE_METHOD;
  if (lost_) cut_.watch(-1);
  abandoned_ = reply.reply_type != AMQP_RESPONSE_SERVER_EXCEPTION;
  if (reply.reply_type != AMQP_RESPONSE_SERVER_EXCEPTION)
    return library_error(reply.reply_type == AMQP_RESPONSE_NONE ? AMQP_STATUS_CONNECTION_CLOSED
                                                                : reply.library_error,
                         doing);
  if (reply.reply.id == AMQP_CONNECTION_CLOSE_METHOD) {
    const auto* close = static_cast<amqp_connection_close_t*>(reply.reply.decoded);
    return reply_error(close->reply_code, view(close->reply_text), doing);
  }
  if (reply.reply.id == AMQP_CHANNEL_CLOSE_METHOD) {
    const auto* close = static_cast<amqp_channel_close_t*>(reply.reply.decoded);
    return reply_error(close->reply_code, view(close->reply_text), doing);
  }
  return Error(ErrorKind::not_connected, doing + ": the broker has sent an unexpected answer");
}

Result<void> Connection::declare_exchange(const std::string& name, const std::string& type,
                                          const Topology& topology, const Headers& arguments) {
  Table table(arguments);
  amqp_exchange_declare(state_, kChannel, bytes(name), bytes(type), 0,
                        topology.exchange_durable ? 1 : 0, topology.exchange_auto_delete ? 1 : 0, 0,
                        *table.get());
  return check(amqp_get_rpc_reply(state_), uri_ + ": declaring the exchange '" + name + "'");
}

Result<void> Connection::declare_queue(const std::string& name, const Topology& topology,
                                       const Headers& arguments) {
  if (declare_without_limit(name, arguments)) return {};
  Table table(arguments);
  amqp_queue_declare(state_, kChannel, bytes(name), 0, topology.durable ? 1 : 0,
                     topology.exclusive ? 1 : 0, topology.auto_delete ? 1 : 0, *table.get());
  return check(amqp_get_rpc_reply(state_), uri_ + ": declaring the queue '" + name + "'");
}

Result<void> Connection::bind(const std::string& queue, const std::string& exchange,
                              const std::string& key, const Headers& arguments) {
  Table table(arguments);
  if (binds_aside_)
    return bind_aside({0, bytes(queue), bytes(exchange), bytes(key), 0, *table.get()});
  amqp_queue_bind(state_, kChannel, bytes(queue), bytes(exchange), bytes(key), *table.get());
  return check(amqp_get_rpc_reply(state_),
               uri_ + ": binding the queue '" + queue + "' to '" + exchange + "'");
}

Result<void> Connection::declare_dead_letters(const Topology& topology) {
  if (topology.dead_letter_exchange.empty()) return {};
  Topology lasting;  // dead letters outlive their source queue
  Result<void> done = declare_exchange(topology.dead_letter_exchange,
                                       topology.dead_letter_exchange_type, lasting, Headers());
  if (!done || topology.dead_letter_queue.empty()) return done;
  done = declare_queue(topology.dead_letter_queue, lasting, topology.dead_letter_arguments);
  if (!done) return done;
  return bind(topology.dead_letter_queue, topology.dead_letter_exchange,
              topology.dead_letter_routing_key, Headers());
}

void Connection::restore_dead_letters(const Topology& topology) {
  if (!topology.declare_queues || topology.dead_letter_queue.empty()) return;
  Result<void> done = declare_dead_letters(topology);
  if (done) return;
  refused_ = true;
  error_ = std::move(done.error());
}

Result<void> Connection::declare(const Topology& topology) {
  if (topology.declare_exchange) {
    Result<void> done = declare_exchange(topology.exchange, topology.exchange_type, topology,
                                         topology.exchange_arguments);
    if (!done) return done;
  }
  if (topology.declare_queues) {
    Result<void> done = declare_dead_letters(topology);
    if (!done) return done;
  }
  for (const std::string& queue : topology.queues) {
    if (topology.declare_queues) {
      Result<void> done = declare_queue(queue, topology, topology.queue_arguments);
      if (!done) return done;
    }
    if (!topology.bind) continue;
    std::vector<std::string> keys = topology.routing_keys;
    if (keys.empty()) keys.emplace_back();
    for (const std::string& key : keys) {
      Result<void> done = bind(queue, topology.exchange, key, topology.binding_arguments);
      if (!done) return done;
    }
  }
  return {};
}

Result<void> Connection::confirm_declared(const Topology& topology, const std::string& queue,
                                          bool compares) {
  const std::string& exchange = topology.exchange;
  if (queue.empty())
    amqp_exchange_declare(state_, kChannel, bytes(exchange), bytes(topology.exchange_type), 1, 0, 0,
                          0, amqp_table_t{});
  else
    amqp_queue_declare(state_, kChannel, bytes(queue), 1, 0, 0, 0, amqp_table_t{});
  Result<void> found = check(amqp_get_rpc_reply(state_),
                             uri_ + ": asking for '" + (queue.empty() ? exchange : queue) + "'");
  // What is deleted automatically could be gone by now, and the declaration would create it.
  if (!found || !compares || topology.auto_delete || topology.exchange_auto_delete) return found;
  return queue.empty() ? declare_exchange(exchange, topology.exchange_type, topology,
                                          topology.exchange_arguments)
                       : declare_queue(queue, topology, topology.queue_arguments);
}

Result<void> Connection::declare_lasting_queue(const std::string& name) {
  const Topology lasting;
  return declare_queue(name, lasting, Headers());
}

Result<void> Connection::consume_replies(std::string_view queue) {
  amqp_basic_consume(state_, kChannel, bytes(queue), amqp_bytes_t{}, 0, 1, 0, amqp_table_t{});
  return check(amqp_get_rpc_reply(state_), uri_ + ": listening for replies");
}

Result<void> Connection::select_confirms() {
  amqp_confirm_select(state_, kChannel);
  return check(amqp_get_rpc_reply(state_), uri_ + ": asking for confirms");
}

Result<void> Connection::consume(const Topology& topology, const ConsumerOptions& options) {
  prefetch_ = options.prefetch;
  amqp_basic_qos(state_, kChannel, 0, options.prefetch, 0);
  Result<void> done = check(amqp_get_rpc_reply(state_), uri_ + ": setting the prefetch");
  if (!done) return done;
  Table arguments(topology.consumer_arguments);
  for (const std::string& queue : topology.queues) {
    amqp_basic_consume(state_, kChannel, bytes(queue), amqp_bytes_t{}, 0, 0,
                       options.exclusive ? 1 : 0, *arguments.get());
    done = check(amqp_get_rpc_reply(state_), uri_ + ": consuming from '" + queue + "'");
    if (!done) return done;
  }
  return {};
}

// The prefetch of a subscription cannot change, so further ones are added, each at least as large as
// all before it. Their messages stay ours when they are cancelled.
Result<void> Connection::widen(const Topology& topology, size_t more) {
  const auto answer = [this] {
    return check(amqp_get_rpc_reply(state_), uri_ + ": changing the prefetch");
  };
  for (; more == 0 && !added_tags_.empty(); added_tags_.pop_back()) {
    added_prefetch_ = 0;
    amqp_basic_cancel(state_, kChannel, bytes(added_tags_.back()));
    if (Result<void> done = answer(); !done) return done;
  }
  if (more <= added_prefetch_) return {};
  const size_t step = std::max(more - added_prefetch_, added_prefetch_);
  added_prefetch_ += step;
  amqp_basic_qos(state_, kChannel, 0, static_cast<uint16_t>(step), 0);
  if (Result<void> done = answer(); !done) return done;
  Table arguments(topology.consumer_arguments);
  for (const std::string& queue : topology.queues) {
    const std::string& tag = added_tags_.emplace_back("drom-more-" + std::to_string(++tags_made_));
    amqp_basic_consume(state_, kChannel, bytes(queue), bytes(tag), 0, 0, 0, *arguments.get());
    if (Result<void> done = answer(); !done) return done;
  }
  return {};
}

Result<void> Connection::open_reply_channel() {
  amqp_channel_open(state_, kReplyChannel);
  Result<void> opened = check(amqp_get_rpc_reply(state_), uri_ + ": opening a channel for replies");
  if (!opened) error_ = opened.error();  // for when it is lost
  return opened;
}

// AMQP cannot query the type, but the refusal of a conflicting declaration names it. An invalid
// argument ensures that the declaration never creates an exchange.
Result<std::string> Connection::exchange_type(const std::string& name) {
  const std::string doing = uri_ + ": asking for the type of the exchange";
  amqp_channel_open(state_, kQuestionChannel);
  Result<void> opened = check(amqp_get_rpc_reply(state_), doing);
  if (!opened) return opened.error();
  Headers arguments;
  arguments.set("alternate-exchange", Value(1));
  Table table(arguments);
  amqp_exchange_declare(state_, kQuestionChannel, bytes(name), bytes("direct"), 0, 1, 0, 0,
                        *table.get());
  Result<void> refused = check(amqp_get_rpc_reply(state_), doing);
  if (lost_) return refused.error();
  if (refused) return std::string();
  amqp_channel_close_ok_t ok{};
  amqp_send_method(state_, kQuestionChannel, AMQP_CHANNEL_CLOSE_OK_METHOD, &ok);
  return type_in_refusal(refused.error().what);
}

bool Connection::fits(const Outgoing& message) const {
  constexpr size_t kProperties = 3000;  // all the short strings at their longest
  const auto frame_max = static_cast<size_t>(amqp_get_frame_max(state_));
  if (frame_max >= kHeadersMax + kProperties) return true;
  Table table(message.headers);
  return table.encoded().size() + kProperties <= frame_max;
}

void Connection::set_corked(bool corked) {
  if (corked_ == corked) return;
  corked_ = corked;
  const int value = corked ? 1 : 0;
  // This fails only on a closed socket, which the next read reports.
  ::setsockopt(socket(), IPPROTO_TCP, TCP_CORK, &value, sizeof value);
}

void Connection::close() {
  if (lost_) return;
  const timeval limit = to_timeval(kGrace);
  amqp_set_rpc_timeout(state_, &limit);
  amqp_connection_close(state_, AMQP_REPLY_SUCCESS);
  lost_ = true;
}

void Connection::lose(int status) {
  Error why = library_error(status, uri_ + ": the connection is lost");
  why.kind = ErrorKind::not_connected;
  abandon(std::move(why));
}

void Connection::abandon(Error why) {
  if (lost_) return;
  lost_ = abandoned_ = true;
  cut_.watch(-1);
  error_ = std::move(why);
}

Connection::Read Connection::read(amqp_frame_t& frame) {
  if (lost_) return Read::lost;
  const timeval now{};
  int status = AMQP_STATUS_OK;
  if (set_aside_)
    frame = *set_aside_;
  else
    status = amqp_simple_wait_frame_noblock(state_, &frame, &now);
  set_aside_.reset();
  if (status == AMQP_STATUS_TIMEOUT) return Read::nothing;
  if (status != AMQP_STATUS_OK) {
    lose(status);
    return Read::lost;
  }
  if (frame.channel == kChannel) ++frames_;
  if (frame.channel == kAsideChannel) aside_late_ = false;
  if (frame.frame_type != AMQP_FRAME_METHOD) return Read::frame;
  switch (frame.payload.method.id) {
    case AMQP_CONNECTION_BLOCKED_METHOD: {
      const auto* blocked = static_cast<amqp_connection_blocked_t*>(frame.payload.method.decoded);
      block_reason_ = view(blocked->reason);
      if (block_reason_.empty()) block_reason_ = "no reason given";
      break;
    }
    case AMQP_CONNECTION_UNBLOCKED_METHOD: block_reason_.clear(); break;
    case AMQP_CONNECTION_CLOSE_METHOD: {
      const auto* close = static_cast<amqp_connection_close_t*>(frame.payload.method.decoded);
      error_ = reply_error(close->reply_code, view(close->reply_text),
                           uri_ + ": the broker has closed the connection");
      if (close->reply_code == AMQP_CONNECTION_FORCED) error_.blame = Blame::nobody;
      amqp_connection_close_ok_t ok{};
      amqp_send_method(state_, 0, AMQP_CONNECTION_CLOSE_OK_METHOD, &ok);
      lost_ = true;
      return Read::lost;
    }
    case AMQP_CHANNEL_CLOSE_METHOD: {
      const auto* close = static_cast<amqp_channel_close_t*>(frame.payload.method.decoded);
      error_ = reply_error(close->reply_code, view(close->reply_text),
                           uri_ + ": the broker has closed the channel");
      amqp_channel_close_ok_t ok{};
      amqp_send_method(state_, frame.channel, AMQP_CHANNEL_CLOSE_OK_METHOD, &ok);
      refused_ = refused_ || frame.channel == kChannel;
      aside_open_ = aside_open_ && frame.channel != kAsideChannel;
      return Read::refused;
    }
    default: break;
  }
  return Read::frame;
}

void Connection::wait(int wake_fd, bool at_once) const {
  pollfd fds[2] = {{wake_fd, POLLIN, 0}, {socket(), POLLIN, 0}};
  const int heartbeat = amqp_get_heartbeat(state_);
  // The library sends heartbeats, and notices missing ones, when it is called.
  int limit = heartbeat > 0 ? std::min(heartbeat * 250, static_cast<int>(kTick.count())) : 10'000;
  if (at_once || set_aside_ || amqp_frames_enqueued(state_) || amqp_data_in_buffer(state_))
    limit = 0;
  ::poll(fds, 2, limit);
}

}  // namespace drom::rabbitmq
