#include "connectors/grpc/server.hpp"

#include <grpc/grpc_security.h>

#include <mutex>

#include "observe/listening.hpp"
#include "rt/outside.hpp"

namespace drom::grpc {
namespace {

constexpr int kAccepts = 64;  // posted at once
constexpr size_t kCallsMax = 10'000;
constexpr milliseconds kFlushLimit{5000};
// An idle client can take many seconds to confirm GOAWAY.
constexpr milliseconds kGoAwayLimit{250};

struct Servers : std::map<std::string, std::shared_ptr<Server>> {};

}  // namespace

class Server::Accept final : public Operation {
 public:
  static void post(Server& server) {
    auto operation = std::make_unique<Accept>(server);
    Accept& own = *operation;
    grpc_completion_queue* const queue = server.queue_.handle();
    const grpc_call_error refused =
        grpc_server_request_call(own.origin_.get(), &own.call_, &own.details_, &own.metadata_,
                                 queue, queue, server.queue_.expect(std::move(operation)));
    DROM_ASSERT(refused == GRPC_CALL_OK);
  }
  explicit Accept(Server& server) : server_(server), origin_(server.handle_) {}
  ~Accept() override {
    grpc_call_details_destroy(&details_);
    grpc_metadata_array_destroy(&metadata_);
    if (call_) grpc_call_unref(call_);
  }
  void completed(bool ok) override {
    if (server_.listening_) post(server_);
    if (ok) server_.take(std::exchange(call_, nullptr), view_of(details_.method), metadata_);
  }

 private:
  Server& server_;
  std::shared_ptr<grpc_server> origin_;
  grpc_call* call_ = nullptr;
  grpc_call_details details_{};
  grpc_metadata_array metadata_{};
};

class Server::Shutdown final : public Operation {
 public:
  explicit Shutdown(Server& server) : server_(server), origin_(server.handle_) {}
  void completed(bool) override {
    server_.down_ = true;
    server_.quiet_->ring();
  }

 private:
  Server& server_;
  std::shared_ptr<grpc_server> origin_;
};

Result<Server*> Server::of(BuildContext& context, const Transport& transport) {
  Queue::of(context);  // must outlive the servers
  std::shared_ptr<Server>& slot =
      context.shared<Servers>(std::make_shared<Servers>)[transport.address()];
  if (!slot) {
    slot = std::make_shared<Server>(context, transport);
    context.shared<Listening>(std::make_shared<Listening>).hooks.insert("grpc");
    context.on_start("grpc", [server = slot.get()] { return server->start(); });
    context.on_stop("grpc", [server = slot.get()] { return server->stop(); });
  }
  if (slot->transport_ == transport) return slot.get();
  return Error(ErrorKind::config,
               "another route serves on " + transport.address() + " with other settings",
               "give both the same options for TLS, tokens, sizes and connections");
}

Server::Server(BuildContext& context, Transport transport)
    : context_(context),
      queue_(Queue::of(context)),
      tally_(shared_tally<Tally>(context)),
      transport_(std::move(transport)),
      quiet_(context.clock().make_alarm()) {}

Server::~Server() {
  if (listening_) shut_down();
  if (handle_) grpc_server_cancel_all_calls(handle_.get());
}

// The library's threads call fetch() before each handshake.
struct Server::ServedCertificates {
  static grpc_ssl_certificate_config_reload_status fetch(void* self,
                                                         grpc_ssl_server_certificate_config** out) {
    auto& own = *static_cast<ServedCertificates*>(self);
    const std::lock_guard lock(own.mutex);
    const net::TlsContext now = net::latest(own.certificates.files);
    if (std::exchange(own.served, now) == now) return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
    const net::TlsPem pem = own.certificates.pem(now);
    const grpc_ssl_pem_key_cert_pair identity{pem.key.c_str(), pem.chain.c_str()};
    // The library aborts without authorities, also if it asks no client for a certificate.
    const std::string& authorities = pem.authorities.empty() ? pem.chain : pem.authorities;
    *out = grpc_ssl_server_certificate_config_create(authorities.c_str(), &identity, 1);
    return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
  }

  Certificates certificates;
  std::mutex mutex;
  net::TlsContext served;
};

// Returns the port; 0 on failure.
int Server::bind() {
  const Transport& own = transport_;
  grpc_server_credentials* const credentials =
      own.tls ? grpc_ssl_server_credentials_create_with_options(
                    grpc_ssl_server_credentials_create_options_using_config_fetcher(
                        own.client_certificates
                            ? GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY
                            : GRPC_SSL_DONT_REQUEST_CLIENT_CERTIFICATE,
                        &ServedCertificates::fetch, certificates_.get()))
              : grpc_insecure_server_credentials_create();
  const int port = grpc_server_add_http2_port(handle_.get(), own.address().c_str(), credentials);
  grpc_server_credentials_release(credentials);
  return port;
}

async<Result<void>> Server::start() {
  grpc_completion_queue* const queue = queue_.handle();
  std::vector<grpc_arg> list = transport_.library_arguments();
  const grpc_channel_args arguments{list.size(), list.data()};
  certificates_ = std::make_shared<ServedCertificates>();
  certificates_->certificates = transport_.certificates;
  handle_.reset(grpc_server_create(&arguments, nullptr),
                [kept = certificates_](grpc_server* server) { grpc_server_destroy(server); });
  grpc_server_register_completion_queue(handle_.get(), queue, nullptr);
  const int port = bind();
  if (port == 0)
    co_return Error(ErrorKind::config, "cannot listen on " + transport_.address(),
                    "the port must be free, and the host an address of this machine");
  offer_health(offers);
  if (transport_.reflection) offer_reflection(offers);
  grpc_server_start(handle_.get());
  listening_ = true;
  for (int i = 0; i < kAccepts; ++i) Accept::post(*this);
  context_.shared<Listening>(std::make_shared<Listening>)
      .servers.push_back("grpc listening on " + transport_.host + ":" + std::to_string(port));
  co_return Result<void>();
}

void Server::shut_down() {
  listening_ = false;
  grpc_server_shutdown_and_notify(handle_.get(), queue_.handle(),
                                  queue_.expect(std::make_unique<Shutdown>(*this)));
}

async<> Server::stop() {
  if (!listening_) co_return;
  const Counted awaited(Outside::of(context_.io()).answers);
  for (const auto& [call, open] : open_)
    call->finish({GRPC_STATUS_UNAVAILABLE, "the server stops"});
  shut_down();
  if (!open_.empty()) co_await quiet_->wait(kFlushLimit);
  if (!down_) co_await quiet_->wait(kGoAwayLimit);
  grpc_server_cancel_all_calls(handle_.get());
  for (bool rung = true; rung && !down_;) rung = co_await quiet_->wait(kFlushLimit);
}

bool Server::has_token(const Call& call) const {
  if (!transport_.jwt) return true;
  for (const auto& [name, value] : call.incoming)
    if (name == "jwt") return transport_.jwt->accepts(value, context_.clock().wall());
  return false;
}

void Server::take(grpc_call* handle, std::string_view path, const grpc_metadata_array& metadata) {
  const auto offer = offers.find(path.empty() ? path : path.substr(1, path.rfind('/') - 1));
  const protobuf::Method* method = nullptr;
  if (offer != offers.end())
    for (const protobuf::Method& one : offer->second.service.methods())
      if (one.path == path) method = &one;
  const auto call = std::make_shared<Call>(queue_, handle, Call::Side::server, handle_,
                                           tally_.server[method ? method->path : "unknown"],
                                           transport_.message_max);
  append(call->incoming, metadata);
  call->start(Call::kEnd);
  if ((!method || offer->second.needs_token) && !has_token(*call))
    return call->finish({GRPC_STATUS_UNAUTHENTICATED, "the metadata jwt has no valid token"});
  if (!method) return call->finish({GRPC_STATUS_UNIMPLEMENTED, "there is no such method"});
  if (!listening_ || !offer->second.serving)
    return call->finish({GRPC_STATUS_UNAVAILABLE, "the route is stopped"});
  if (open_.size() >= kCallsMax)
    return call->finish({GRPC_STATUS_UNAVAILABLE, "the server has too many open calls"});
  open_[call.get()] = {call, offer->second.serve(call, *method)};
  call->changed = [this, own = call.get()] { advance(*own); };
  advance(*call);
}

void Server::advance(Call& call) {
  open_.at(&call).handler();
  if (!call.ended() || call.sending()) return;
  call.changed = nullptr;
  open_.erase(&call);
  if (!listening_ && open_.empty()) quiet_->ring();
}

void Server::announce() {
  for (const auto& [call, open] : open_) open.handler();
}

}  // namespace drom::grpc
