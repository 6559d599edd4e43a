// The admin API without its transport and login, so that a command can also ask it in its own
// process. console/src/api_types.ts has the paths and their JSON. Home thread only.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "drom/engine/engine.hpp"

namespace drom::admin {

struct ApiRequest {
  std::string method = "GET";
  std::string path;                            // after /api/v1/
  std::map<std::string, std::string> query{};  // decoded
  std::string body{};                          // JSON
  std::string caller{};                        // how the actor has logged in, for the record
  bool may_write = true;
};

struct ApiReply {
  int status = 200;
  std::string json;
};

class Api {
 public:
  // The engine is built. If its routes do not run, only stored work and history are served, and the
  // caller opens the databases.
  static std::shared_ptr<Api> make(Engine& engine, bool routes_run);
  virtual ~Api() = default;
  virtual async<ApiReply> handle(ApiRequest request) = 0;
  // Cancels jobs and taps, and waits for them.
  virtual async<> stop() = 0;
};

}  // namespace drom::admin
