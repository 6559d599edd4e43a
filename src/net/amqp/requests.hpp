// Requests and their replies over a pair of links, matched by correlation id. Event loop thread
// only.
#pragma once

#include <map>

#include "net/amqp/connection.hpp"
#include "net/amqp/message.hpp"

namespace drom::amqp {

// The caller keeps this object alive while it waits on it.
class Requests {
 public:
  // Attaches both links; the roles are set here. Replies are asked to `replies.local_address`, or
  // without one to the address of the peer's node.
  static async<Result<std::shared_ptr<Requests>>> attach(Shard shard,
                                                         std::shared_ptr<Connection> connection,
                                                         LinkOptions requests, LinkOptions replies);
  // The same with a link for the requests that others can use too.
  static async<Result<std::shared_ptr<Requests>>> attach(Shard shard,
                                                         std::shared_ptr<Connection> connection,
                                                         std::shared_ptr<Link> requests,
                                                         LinkOptions replies);
  explicit Requests(const Shard& shard);

  // The peer can return a correlation id as binary of this size, cut or filled with zeros. Set it
  // before the first call.
  void expect_ids_of(size_t bytes) { id_bytes_ = bytes; }

  // Sets reply_to, and message_id if it is null. The reply's correlation id is the request's, or
  // else its message id. Calls can overlap. Errors: failure(), timeout, a refusal of the request.
  async<Result<WireMessage>> call(WireMessage request, milliseconds timeout);
  const Error* failure() const;

 private:
  struct Call;
  void dispatch();
  std::string fitted(std::string id) const;
  Result<Call*> call_of(const Data& correlation_id) const;

  Shard shard_;
  std::unique_ptr<Clock> clock_;
  std::string reply_to_;
  std::map<std::string, Call*> calls_;  // by the text of the id
  size_t id_bytes_ = 0;
  std::multimap<std::string, Call*> by_fitted_id_;
  // By fitted id, the whole id of a request whose reply can still come; empty: several.
  std::map<std::string, std::string> unanswered_;
  std::shared_ptr<Link> sender_;
  std::shared_ptr<Link> receiver_;
};

}  // namespace drom::amqp
