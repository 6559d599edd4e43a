// The connections to a server, each on a lane of its own. Event loop thread only.
#pragma once

#include "connectors/smtp/session.hpp"
#include "credentials/login.hpp"
#include "rt/gate.hpp"
#include "rt/lane.hpp"

namespace drom::smtp {

class Sessions {
 public:
  Sessions(Server server, credentials::Login login, size_t count_max, Shard shard);
  // Endpoints that differ only in their mails share the connections.
  static std::shared_ptr<Sessions> shared(const Server& server, const credentials::Login& login,
                                          size_t count_max, BuildContext& context);

  // Fills in the login, and waits for a free connection and for the server. A cancelled call
  // abandons the submission.
  async<Submitted> submit(std::shared_ptr<Submission> submission);

 private:
  struct Slot {
    Slot(const Server& server, Shard shard) : session(server), lane(shard.io, "smtp") {}
    Session session;
    Lane lane;  // ends first
  };

  async<Submitted> run_on(Slot& slot, std::shared_ptr<Submission> submission);

  Server server_;
  credentials::Login login_;
  Shard shard_;
  std::shared_ptr<Gate> places_;
  std::vector<std::shared_ptr<Slot>> slots_;  // a call shares the one that it uses
};

}  // namespace drom::smtp
