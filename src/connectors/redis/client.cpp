#include "connectors/redis/client.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

namespace drom::redis {
namespace {

// After a planned failover the old master accepts writes for seconds, and then discards them.
constexpr milliseconds kMasterTrusted{500};
constexpr milliseconds kSlotsTrusted{30'000};
constexpr size_t kKnownNodesMax = 32;

struct Clients : std::vector<std::weak_ptr<Client>> {};

Error stopped() { return Error(ErrorKind::cancelled, "the connection to Redis was closed"); }

void fail(Call& call, const Error& why) {
  call.error = why;
  call.finish();
}

// A node that does not know its own host leaves it out.
std::optional<Address> announced(std::string_view text, const Address& by) {
  std::optional<Address> out = parse_address(text, 0);
  if (out && (out->host.empty() || out->host == "?")) out->host = by.host;
  return out;
}

}  // namespace

void spawn(const Shard& shard, std::shared_ptr<void> owner, async<> work) {
  boost::asio::co_spawn(shard.io, std::move(work),
                        [owner = std::move(owner)](const std::exception_ptr& failure) {
                          if (failure) std::rethrow_exception(failure);
                        });
}

std::shared_ptr<Client> Client::shared(BuildContext& context, const Server& server) {
  Clients& all = context.shared<Clients>([] { return std::make_shared<Clients>(); });
  std::erase_if(all, [](const std::weak_ptr<Client>& one) { return one.expired(); });
  for (const std::weak_ptr<Client>& one : all)
    if (one.lock()->server_ == server) return one.lock();
  auto out = std::make_shared<Client>(context.shard(), server);
  all.emplace_back(out);
  return out;
}

Client::Client(const Shard& shard, Server server) : shard_(shard), server_(std::move(server)) {}

async<> Client::run(std::vector<CallPtr> calls) {
  const auto flight = std::make_shared<Flight>();
  flight->alarm = shard_.clock.make_alarm();
  flight->left = calls.size();
  for (const CallPtr& call : calls) {
    call->flight = flight;
    send(call);
  }
  while (flight->left > 0) co_await flight->alarm->wait(milliseconds::max());
}

async<Result<Reply>> Client::ask(CallPtr call) {
  std::vector<CallPtr> calls(1, call);
  co_await run(std::move(calls));
  if (call->error) co_return *call->error;
  co_return std::move(call->reply);
}

void Client::send(const CallPtr& call) {
  if (closed_) return fail(*call, stopped());
  if (server_.topology == Topology::single)
    return connection(node_at(server_.addresses.front())).send(call);
  if (owners_.empty())
    unplaced_.push_back(call);
  else
    connection(owners_[slot_of(call->key) % owners_.size()]).send(call);
  const bool stale = owners_.empty() || shard_.clock.steady() >= locate_at_;
  if (stale && !std::exchange(locating_, true)) spawn(shard_, shared_from_this(), locate());
}

void Client::close() {
  if (std::exchange(closed_, true)) return;
  if (guide_) guide_->close();
  for (const Node& node : nodes_)
    if (node.connection) node.connection->close(stopped());
  for (const CallPtr& call : std::exchange(unplaced_, {})) fail(*call, stopped());
}

void Client::resume() {
  for (const Node& node : nodes_)
    if (node.connection) node.connection->resume();
}

size_t Client::node_at(const Address& address) {
  const auto at = std::ranges::find(nodes_, address, &Node::address) - nodes_.begin();
  if (at == std::ssize(nodes_)) nodes_.push_back({address, nullptr});
  return static_cast<size_t>(at);
}

// The callbacks can refer to this object: it closes its connections before it is destroyed.
Connection& Client::connection(size_t node) {
  if (!nodes_[node].connection)
    nodes_[node].connection =
        Connection::open(shard_, server_, nodes_[node].address,
                         {[this, node](const CallPtr& call) { ended(call, node); },
                          [this, node](const Error& why) { closed(node, why); }, on_published});
  return *nodes_[node].connection;
}

void Client::closed(size_t node, const Error& why) {
  nodes_[node].connection.reset();
  locate_at_ = {};
  if (server_.topology == Topology::sentinel) owners_.clear();
  if (on_closed && !closed_) on_closed(why);
}

// A redirected command has not run, so it is safe to send it again.
void Client::ended(const CallPtr& call, size_t node) {
  if (!call->error || server_.topology != Topology::cluster || closed_) return call->finish();
  const bool moved = call->error->type == "MOVED";
  if (moved || call->error->type == "CLUSTERDOWN") locate_at_ = {};
  if (!moved && call->error->type != "ASK") return call->finish();
  const std::string& text = call->reply.text;
  const auto address = announced(text.substr(text.rfind(' ') + 1), nodes_[node].address);
  if (!address || call->redirects_left-- == 0) {
    call->error->kind = ErrorKind::not_connected;
    call->error->hint = "the nodes disagree about a slot, or a MULTI has keys of several slots";
    return call->finish();
  }
  call->error.reset();
  const size_t next = node_at(*address);
  if (moved)
    owners_[slot_of(call->key)] = static_cast<uint32_t>(next);
  else
    connection(next).send(make_call("", {"ASKING"}));
  connection(next).send(call);
}

// While the owners are known, calls do not wait for this, and its failure changes nothing.
async<> Client::locate() {
  const bool cluster = server_.topology == Topology::cluster;
  std::vector<Address> guides = server_.addresses;
  if (cluster)
    for (const Address& node : *server_.known_nodes)
      if (std::ranges::count(guides, node) == 0) guides.push_back(node);
  if (guide_) std::ranges::rotate(guides, std::ranges::find(guides, guide_->server_.addresses[0]));
  // The last sentinel has named a master that failed. It can be cut off from the others.
  if (guide_ && owners_.empty()) std::ranges::rotate(guides, guides.begin() + 1);
  Result<void> found = stopped();
  for (size_t i = 0; i < guides.size() && !found && !closed_; ++i) {
    Result<void> asked = co_await ask_guide(guides[i]);
    if (asked || !found.error().refused()) found = std::move(asked);  // a refusal says the most
  }
  if (!found && !found.error().retryable()) found.error().kind = ErrorKind::denied;
  locate_at_ = shard_.clock.steady() + (cluster && found ? kSlotsTrusted : kMasterTrusted);
  for (const CallPtr& call : std::exchange(unplaced_, {})) {
    if (found)
      send(call);
    else
      fail(*call, found.error());
  }
  locating_ = false;
}

async<Result<void>> Client::ask_guide(Address address) {
  const bool cluster = server_.topology == Topology::cluster;
  Server guide = server_;
  guide.topology = Topology::single;
  guide.addresses.assign(1, address);
  guide.database = 0;
  guide.timeout = std::min(server_.timeout, server_.connect_timeout);
  if (!cluster) guide.login = server_.sentinel_login;
  if (!guide_ || guide_->server_ != guide) guide_ = std::make_shared<Client>(shard_, guide);
  async<Result<Reply>> asking =
      cluster ? guide_->command("", "CLUSTER", "SLOTS")
              : guide_->command("", "SENTINEL", "get-master-addr-by-name", server_.master);
  const Result<Reply> reply = co_await std::move(asking);
  if (!reply) co_return reply.error();
  if (cluster) co_return take_slots(*reply, address);
  co_return take_master(*reply);
}

Result<void> Client::take_master(const Reply& reply) {
  const std::optional<Address> address = parse_address(reply[0].text + ":" + reply[1].text, 0);
  if (!address)
    return Error(ErrorKind::denied, "the sentinels know no master '" + server_.master + "'",
                 "use a name that SENTINEL MASTERS lists");
  const Error moved(ErrorKind::not_connected,
                    "the Redis master '" + server_.master + "' has moved to " + address->place());
  for (const Node& node : nodes_)
    if (node.connection && node.address != *address) node.connection->close(moved);
  owners_ = {static_cast<uint32_t>(node_at(*address))};
  return {};
}

Result<void> Client::take_slots(const Reply& reply, const Address& asked) {
  const Error unusable(ErrorKind::not_connected,
                       "Redis at " + asked.place() + " has no valid table of slots",
                       "check the cluster with `redis-cli --cluster check`");
  if (reply.items.empty() || reply.items.size() > kSlots) return unusable;
  const auto address_of = [&](const Reply& node) {
    return announced(node[0].text + ":" + std::to_string(node[1].integer), asked);
  };
  std::vector<Address> known;
  std::vector<uint32_t> owners(kSlots, static_cast<uint32_t>(node_at(asked)));
  for (const Reply& range : reply.items) {
    const int64_t first = range[0].integer;
    const int64_t last = range[1].integer;
    for (size_t i = 2; i < range.items.size() && known.size() < kKnownNodesMax; ++i)
      if (const auto node = address_of(range[i]); node && std::ranges::count(known, *node) == 0)
        known.push_back(*node);
    const auto address = address_of(range[2]);
    if (!address || first < 0 || last < first || last >= std::ssize(owners)) return unusable;
    std::fill(owners.begin() + first, owners.begin() + last + 1,
              static_cast<uint32_t>(node_at(*address)));
  }
  owners_ = std::move(owners);
  *server_.known_nodes = std::move(known);
  return {};
}

}  // namespace drom::redis
