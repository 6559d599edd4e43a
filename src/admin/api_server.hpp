// Puts the admin API and the web console on the management server. Home thread only.
#pragma once

#include "admin/access.hpp"
#include "admin/api.hpp"
#include "net/http/server/server.hpp"

namespace drom::admin {

class ApiServer final : public http::RequestSink {
 public:
  // `access` outlives this object.
  ApiServer(Engine& engine, http::HttpServer& server, const Access& access);

  // Until then the API answers 503.
  void serve(std::shared_ptr<Api> api) { api_ = std::move(api); }
  async<> stop();

  void accept(std::shared_ptr<http::Responder> responder, http::Request& request,
              http::Router::Parameters& parameters) override;

 private:
  Result<ApiRequest> admit(http::Request& request) const;

  Engine& engine_;
  const Access& access_;
  std::shared_ptr<Api> api_;
};

}  // namespace drom::admin
