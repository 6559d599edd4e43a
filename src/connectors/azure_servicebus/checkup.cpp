// What `drom doctor` checks of Service Bus: the key, and a link to the entity. A receiver gets no
// credit, so no message is locked.
#include "connectors/azure_servicebus/client.hpp"

namespace drom::servicebus {
namespace {

async<> check_link(Client& client, const Site& site, EndpointUse use, Findings& out) {
  amqp::LinkOptions wanted;
  wanted.timeout = site.options.timeout;
  if (use == EndpointUse::source) {
    if (site.options.sessions) co_return out.skip("the entity: a receiver would lock a session");
    wanted.role = amqp::Role::receiver;
    wanted.settle_mode = amqp::SettleMode::second;
  }
  const Result<std::shared_ptr<amqp::Link>> link = co_await client.attach(wanted);
  if (link) co_return out.ok(site.options.path + " exists, and the key has the right to it");
  const Error& error = link.error();
  out.error(error.type == "amqp:not-found" ? ailment::kMissing : ailment::kRights, error.what,
            error.hint);
}

async<> examine_entity(std::shared_ptr<Site> site, EndpointUse use, Findings& out) {
  if (use == EndpointUse::computed) co_return out.skip("the message chooses the entity");
  const auto client = std::make_shared<Client>(site);
  const Result<void> opened = co_await client->open();
  if (opened)
    co_await check_link(*client, *site, use, out);
  else
    out.cannot_connect(opened.error());
  co_await client->close();
}

}  // namespace

// A token is for one entity, so no other check depends on this one.
DoctorCheck entity_check(Options options, BuildContext& context, EndpointUse use) {
  return {.run = std::bind_front(examine_entity,
                                 std::make_shared<Site>(std::move(options), context), use)};
}

}  // namespace drom::servicebus
