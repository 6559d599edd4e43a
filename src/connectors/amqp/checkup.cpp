// What `drom doctor` checks of an AMQP broker: the login. It attaches no link to a broker that can
// create a queue for it.
#include "connectors/amqp/client.hpp"

namespace drom::jms {
namespace {

async<> examine_peer(Shard shard, EndpointOptions options, EndpointUse use, Findings& out) {
  options.broker.connect.container.clear();  // a broker admits a client id only once
  Counts counts;
  Client client(options.broker, shard, counts);
  client.join();
  const Result<std::shared_ptr<Session>> session = co_await client.session();
  if (!session) {
    out.cannot_connect(session.error());
  } else if (const PeerTraits& peer = (*session)->peer();
             options.transacted && !peer.transactions) {
    const Error lack = lacks_transactions(peer);
    out.error(ailment::kSetting, lack.what, lack.hint);
  } else {
    out.ok(peer.name + " accepts the login");
    const bool named = use != EndpointUse::computed;
    if (named) out.skip("'" + options.destination.name + "': to ask for it could create it");
  }
  co_await client.leave();
}

}  // namespace

DoctorCheck amqp_check(const Shard& shard, const EndpointOptions& options, EndpointUse use) {
  return {"amqp " + options.broker.identity(), std::bind_front(examine_peer, shard, options, use)};
}

}  // namespace drom::jms
