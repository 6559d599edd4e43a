// Begins the ids (spi/call_id.hpp) of the messages that enter one route. Event loop thread only.
#pragma once

#include "spi/load/call_sites.hpp"
#include "spi/only_send.hpp"

namespace drom {

class CallOrigins {
 public:
  // Null if the route reaches no receiver of ids. Needs all routes.
  static std::unique_ptr<CallOrigins> of_route(const std::string& id, const std::string& uri,
                                               bool pipelines, BuildContext& context);
  // Leaves an exchange as it is if it comes from another route.
  void begin(Exchange& exchange, const EvalEnv& env) const;

 private:
  std::string source_id(const Message& message) const;

  bool message_ids_ = false;
  bool third_party_ = false;
  bool keeps_body_ = false;  // see EventBody
  std::string reader_;
  std::vector<std::vector<std::string>> names_;  // the first complete set of headers counts
  const OnlySend* only_send_ = nullptr;          // null: a message can make several calls
};

}  // namespace drom
