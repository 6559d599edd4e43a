#include "connectors/kafka/kafka_cluster_watch.hpp"

#include <boost/asio/io_context.hpp>

#include "rt/lane.hpp"
#include "rt/real_clock.hpp"
#include "rt/task_failures.hpp"

namespace drom::kafka {
namespace {

constexpr milliseconds kWatchPeriod{2000};
constexpr milliseconds kLoneBrokerPeriod{60'000};
constexpr int kListingWaitMs = 1500;
constexpr int kMissesMax = 3;

class Watches final : public boost::asio::execution_context::service {
 public:
  static inline boost::asio::execution_context::id id;
  explicit Watches(boost::asio::execution_context& owner) : service(owner) {}
  std::map<std::string, std::weak_ptr<ClusterWatch>> by_brokers;

 private:
  void shutdown() override {}
};

Listing fetch_listing(rd_kafka_t* handle, const std::string& topic) {
  Listing out;
  const Metadata found = fetch_metadata(handle, topic, kListingWaitMs);
  if (!found) return out;
  out.from = found->orig_broker_id;
  for (int i = 0; i < found->broker_cnt; ++i) {
    const rd_kafka_metadata_broker& one = found->brokers[i];
    out.brokers[one.id] = std::string(one.host) + ":" + std::to_string(one.port);
  }
  return out;
}

}  // namespace

ClusterWatch::ClusterWatch(boost::asio::io_context& io) : io_(io), clock_(make_real_clock(io)) {}

std::shared_ptr<ClusterWatch> ClusterWatch::join(boost::asio::io_context& io, Member member) {
  auto& all = boost::asio::use_service<Watches>(io).by_brokers;
  std::erase_if(all, [](const auto& entry) { return entry.second.expired(); });
  std::weak_ptr<ClusterWatch>& known = all[member.settings.get("bootstrap.servers")];
  std::shared_ptr<ClusterWatch> out = known.lock();
  const bool fresh = !out || out->members_.empty();
  if (fresh) known = out = std::make_shared<ClusterWatch>(io);
  out->members_.push_back(std::move(member));
  if (fresh) spawn_detached(io, "kafka cluster", out->run(), out);
  return out;
}

void ClusterWatch::leave(const Sockets& sockets) {
  const auto is_it = [&](const Member& one) { return one.sockets == &sockets; };
  if (std::erase_if(members_, is_it) > 0 && members_.empty()) changed_.ring_all();
}

async<> ClusterWatch::finish() {
  while (members_.empty() && !ended_) co_await changed_.wait(*clock_, milliseconds::max());
}

async<> ClusterWatch::run() {
  while (!members_.empty()) {
    const milliseconds period = candidates_.size() == 1 ? kLoneBrokerPeriod : kWatchPeriod;
    co_await changed_.wait(*clock_, period);
    co_await look();
  }
  for (Witness& witness : witnesses_) co_await dismiss(witness);
  ended_ = true;
  changed_.ring_all();
}

async<> ClusterWatch::look() {
  std::array<Listing, 2> listings;
  for (size_t i = 0; i < listings.size() && !members_.empty(); ++i) {
    if (!witnesses_[i].client) connect(witnesses_[i], witnesses_[1 - i].broker);
    if (witnesses_[i].client) listings[i] = co_await ask(witnesses_[i]);
    for (const auto& [id, name] : listings[i].brokers) candidates_[id] = name;
    if (candidates_.size() < 2) break;
  }
  const bool lone = candidates_.size() == 1;
  const Brokers roster = lone ? Brokers() : roster_of(listings);
  for (const Member& member : members_)
    for (const std::string& name : member.sockets->follow(roster))
      member.log->warn(member.uri, "disconnects from " + name + ", which has left its cluster");
  size_t credible = 0;
  for (size_t i = 0; i < listings.size(); ++i) {
    const bool repeats = i == 1 && listings[0].from == listings[1].from;
    if (!lone && !repeats && is_credible(listings[i], listings[1 - i])) {
      ++credible;
    } else if (!listings[i].brokers.empty() || witnesses_[i].misses >= kMissesMax) {
      co_await dismiss(witnesses_[i]);
    }
  }
  if (credible == listings.size()) candidates_ = roster;
}

// Takes brokers and logins in turn, since any of them can have stopped working.
void ClusterWatch::connect(Witness& witness, int32_t other) {
  std::vector<const Member*> working;
  for (const Member& member : members_)
    if (member.sockets->knows_a_broker()) working.push_back(&member);
  if (working.empty()) return;
  const Member& member = *working[turn_++ % working.size()];
  auto next = candidates_.upper_bound(last_tried_);
  if (next != candidates_.end() && next->first == other) ++next;
  Settings extra = {{"enable.idempotence", "false"}, {"allow.auto.create.topics", "false"}};
  if (next != candidates_.end()) extra.emplace_back("bootstrap.servers", next->second);
  last_tried_ = next == candidates_.end() ? -1 : next->first;
  Result<std::unique_ptr<Client>> made = Client::make(
      RD_KAFKA_PRODUCER, member.uri, member.settings, extra, RD_KAFKA_EVENT_ERROR, io_);
  if (made) witness = {std::move(*made), member.topic, last_tried_};  // else at the next look
}

async<Listing> ClusterWatch::ask(Witness& witness) {
  while (witness.client->next()) continue;  // the members report errors
  Lane lane(io_, "kafka-cluster");
  auto fetch = [&witness] { return fetch_listing(witness.client->get(), witness.topic); };
  Listing out = co_await lane.call(fetch);
  witness.misses = out.brokers.empty() ? witness.misses + 1 : 0;
  if (out.from >= 0) witness.broker = out.from;
  out.from = witness.broker;
  co_return out;
}

async<> ClusterWatch::dismiss(Witness& witness) {
  const Witness old = std::exchange(witness, Witness());
  if (old.client) co_await old.client->destroy();
}

}  // namespace drom::kafka
