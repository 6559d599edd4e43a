// The server on one port, shared by the routes that serve on it. It accepts calls, checks their
// token and hands each to its service. Event loop thread only.
#pragma once

#include <unordered_map>

#include "connectors/grpc/call.hpp"
#include "connectors/grpc/options.hpp"

namespace drom::grpc {

// Serves one call. It runs at first, after each completion, and when a route starts or stops.
using Handler = std::function<void()>;

struct Offer {
  protobuf::Service service;
  std::function<Handler(const std::shared_ptr<Call>&, const protobuf::Method&)> serve;
  bool serving = true;
  bool needs_token = true;
};
using Offers = std::map<std::string, Offer, std::less<>>;  // by the name of the service

// Adds grpc.health.v1, and grpc.reflection.v1 and v1alpha. They refer to `offers`.
void offer_health(Offers& offers);
void offer_reflection(Offers& offers);

class Server {
 public:
  // Lives as long as the engine, and listens from its start to its stop.
  static Result<Server*> of(BuildContext& context, const Transport& transport);
  Server(BuildContext& context, Transport transport);
  ~Server();

  // Tells the open calls that an offer has changed.
  void announce();
  Offers offers;

 private:
  class Accept;
  class Shutdown;
  struct ServedCertificates;
  struct Open {
    std::shared_ptr<Call> call;
    Handler handler;
  };

  async<Result<void>> start();
  async<> stop();
  int bind();
  void shut_down();
  void take(grpc_call* handle, std::string_view path, const grpc_metadata_array& metadata);
  bool has_token(const Call& call) const;
  void advance(Call& call);

  BuildContext& context_;
  Queue& queue_;
  Tally& tally_;
  Transport transport_;
  std::shared_ptr<ServedCertificates> certificates_;  // handle_ owns them too
  std::shared_ptr<grpc_server> handle_;
  std::unordered_map<Call*, Open> open_;
  std::unique_ptr<Alarm> quiet_;  // rung during a stop
  bool listening_ = false;
  bool down_ = false;
};

}  // namespace drom::grpc
