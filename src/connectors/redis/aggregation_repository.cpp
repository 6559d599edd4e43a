// The groups of an `aggregate` step in Redis. Updates are optimistic, and complete groups are leased.
#include <algorithm>
#include <boost/asio/io_context.hpp>

#include "connectors/redis/endpoint.hpp"
#include "connectors/redis/group_place.hpp"
#include "durable/group_store.hpp"
#include "rt/virtual_time.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/template_bean.hpp"

namespace drom::redis {
namespace groups {  // keeps the using-directives to itself
namespace {

using namespace durable;
using namespace group_scripts;
using std::to_string;
using Texts = std::vector<std::string>;

constexpr milliseconds kLookAgain{1000};  // for what other processes have left
constexpr std::string_view kFates[] = {"confirmed", "released", "retry", "dead"};

Texts texts_of(const Reply& list) {
  Texts out;
  for (const Reply& item : list.items) out.push_back(item.text);
  return out;
}

async<Result<Texts>> texts(async<Result<Reply>> asking) {
  const Result<Reply> reply = co_await std::move(asking);
  if (!reply) co_return reply.error();
  co_return texts_of(*reply);
}

milliseconds delay_of(const Reply& reply) {
  return reply.is_nil() ? milliseconds::max() : milliseconds(reply.integer);
}

class Update final : public GroupUpdate {
 public:
  explicit Update(const Place& place) : place_(place) {}

  async<Result<Found>> read(Texts keys) override {
    Command command = place_.begin(kRead);
    for (const std::string& key : keys) command.add(key);
    const Result<Reply> reply = co_await place_.ask(command);
    if (!reply) co_return reply.error();
    seen_.resize(keys.size());
    for (size_t i = 0; i < keys.size(); ++i) {
      seen_[i].key = std::move(keys[i]);
      if (!read_head((*reply)[i + 1].text, seen_[i]))
        co_return Error(ErrorKind::denied, "a field of " + place_.prefix + "heads is damaged",
                        "choose a mapName that nothing else writes to");
    }
    Found out{(*reply)[0].integer, seen_};
    co_return out;
  }

  async<Result<Texts>> members(std::string group, int64_t from) override {
    const std::string key = place_.prefix + "members:" + group;
    return texts(place_.ask({"LRANGE", key, to_string(from), "-1"}));
  }

  async<Result<bool>> commit(GroupChanges changes) override {
    const Result<Reply> reply = co_await place_.client->ask(call_of(changes));
    if (!reply) co_return reply.error();
    co_return reply->integer == 1;
  }

 private:
  CallPtr call_of(const GroupChanges& changes) const {
    Command out = place_.begin(kCommit);
    int64_t growth = 0;
    out.add(to_string(seen_.size()));
    for (const GroupHead& head : seen_) {
      out.add(head.key).add(write_head(head));
      growth -= head.size;
    }
    out.add(to_string(changes.members.size()));
    for (const auto& member : changes.members) out.add(member.group).add(member.message);
    out.add(to_string(changes.completed.size()));
    for (const auto& [group, by] : changes.completed)
      out.add(group.id)
          .add(group.key)
          .add(by)
          .add(to_string(group.size))
          .add(to_string(group.bytes));
    out.add(to_string(changes.discarded.size()));
    for (const std::string& id : changes.discarded) out.add(id);
    out.add(to_string(changes.heads.size()));
    for (const GroupHead& head : changes.heads) {
      out.add(head.key).add(write_head(head));
      out.add(to_string(head.size > 0 ? head.opened_at : 0)).add(to_string(head.wake_at));
      growth += head.size;
    }
    return make_write(place_.prefix, out.add(to_string(growth)));
  }

  const Place& place_;
  std::vector<GroupHead> seen_;
};

class Store final : public GroupStore, public std::enable_shared_from_this<Store> {
 public:
  explicit Store(Place place)
      : place_(std::move(place)), clock_(place_.shard.clock), alarm_(clock_.make_alarm()) {}

  async<Result<void>> open() override {
    const Result<GroupCounts> counts = co_await count();
    if (!counts) co_return counts.error();
    co_return Result<void>();
  }
  async<> close() override {
    held_.clear();
    co_return;
  }

  std::unique_ptr<GroupUpdate> update(UnitOfWork*) override {
    return std::make_unique<Update>(place_);
  }

  async<Result<DueKeys>> due(size_t max) override {
    const Command command = place_.begin(kDue).add(to_string(max));
    const Result<Reply> reply = co_await place_.ask(command);
    if (!reply) co_return reply.error();
    DueKeys out{texts_of((*reply)[0]), delay_of((*reply)[1])};
    co_return out;
  }

  async<Result<Texts>> keys(std::string after, size_t max, UnitOfWork*) override {
    return texts(place_.ask(
        {"ZRANGEBYLEX", place_.prefix + "open", "(" + after, "+", "LIMIT", "0", to_string(max)}));
  }

  async<Result<Taken>> take(size_t max) override {
    const SteadyTime until = clock_.steady() + place_.lease;
    const size_t bytes = place_.client->server().reply_bytes_max / 8;
    const Command command = place_.begin(kTake).add(to_string(bytes)).add(to_string(max));
    const Result<Reply> reply = co_await place_.ask(command);
    if (!reply) co_return reply.error();
    Taken out;
    out.next = delay_of((*reply)[1]);
    for (const Reply& one : (*reply)[0].items)
      // A group whose lease has ended during an outage can still be running here.
      if (held_.insert_or_assign(one[0].text, until).second)
        out.deliveries.push_back({one[0].text, one[1].text, one[2].text, one[3].integer,
                                  one[4].integer, one[5].integer, texts_of(one[6]),
                                  one[7].integer});
    if (!held_.empty() && !std::exchange(renewing_, true))
      spawn(place_.shard, shared_from_this(), renew());
    co_return out;
  }

  bool holds(const std::string& id) const override {
    const auto found = held_.find(id);
    return found != held_.end() && clock_.steady() < found->second;
  }

  async<Result<void>> note_crashes(std::vector<CrashCount> counts) override {
    Command command = place_.begin(kNoteCrashes);
    for (const CrashCount& one : counts) command.add(one.id).add(to_string(one.crashes));
    const Result<Reply> reply = co_await place_.ask(command);
    if (!reply) co_return reply.error();
    co_return Result<void>();
  }

  async<Result<void>> settle(std::vector<Settlement> settlements) override {
    Command command = place_.begin(kSettle);
    for (const Settlement& one : settlements) {
      command.add(one.id).add(kFates[static_cast<size_t>(one.fate)]).add(to_string(one.failures));
      command.add(to_string(one.delay.count())).add(one.error);
    }
    const Result<Reply> reply = co_await place_.ask(command);
    if (!reply) co_return reply.error();
    for (const Settlement& one : settlements) held_.erase(one.id);
    co_return Result<void>();
  }

  // Under virtual time there are no other processes, and looking would slow the hours down.
  async<bool> wait(milliseconds limit) override {
    const bool alone = VirtualTime::of(place_.shard.io).passed_ms != nullptr;
    return alarm_->wait(alone ? limit : std::min(limit, kLookAgain));
  }
  void wake() override { alarm_->ring(); }

  async<Result<GroupCounts>> count() override {
    const Command command = place_.begin(kCount);
    const Result<Reply> reply = co_await place_.ask(command);
    if (!reply) co_return reply.error();
    const Reply& n = *reply;
    const GroupCounts out{n[0].integer,
                          n[1].integer,
                          n[2].integer,
                          n[3].integer,
                          milliseconds(n[4].integer),
                          milliseconds(n[5].integer)};
    co_return out;
  }

 private:
  // After a failed renewal the lease runs out, and holds() says so.
  async<> renew() {
    while (!held_.empty()) {
      co_await clock_.sleep(place_.lease / 4);
      if (held_.empty()) break;
      const SteadyTime until = clock_.steady() + place_.lease;
      Command command = place_.begin(kRenew);
      for (const auto& [id, end] : held_) command.add(id);
      const Result<Reply> renewed = co_await place_.ask(command);
      if (!renewed) continue;
      for (const Reply& id : renewed->items)
        if (const auto found = held_.find(id.text); found != held_.end()) found->second = until;
    }
    renewing_ = false;
  }

  Place place_;
  Clock& clock_;
  std::unique_ptr<Alarm> alarm_;
  std::map<std::string, SteadyTime> held_;  // taken groups, with the ends of their leases
  bool renewing_ = false;
};

constexpr const char* kType = "drom.redisAggregationRepository";

ConfigSpec repository_spec() {
  ConfigSpec spec;
  spec.name = kType;
  spec.title = "Redis aggregation repository";
  spec.doc =
      "Keeps the groups of one `aggregate` step in Redis, where they survive restarts and several "
      "processes share them. It cannot join `transacted`. The keys differ from Camel's.";
  spec.options = {
      option("mapName", OptionType::text, "The prefix of the keys; by default the bean's name."),
      bounded(option("lease", OptionType::duration,
                     "How long a complete group stays locked after its process has died.", "10s"),
              100, 3'600'000),
      inert_option("persistenceMapName", OptionType::text, "all keys begin with mapName"),
      inert_option("optimistic", OptionType::boolean, "conflicts are detected and repeated"),
      inert_option("allowSerializedHeaders", OptionType::boolean, "all headers are stored"),
      inert_option("deserializationFilter", OptionType::text, "only data is stored"),
  };
  add_recovery_options(spec);
  std::ranges::find(spec.options, "maximumRedeliveries", &OptionSpec::name)->fallback = "3";
  add_repository_options(spec);
  spec.foreign = {{"redisson", "set endpoint, or connectionFactory with a drom.redis bean"},
                  {"codec", "remove it: messages are stored in the engine's own format"}};
  spec.example =
      "- beans:\n    - name: groups\n      type: drom.redisAggregationRepository\n"
      "      properties: {endpoint: \"localhost:6379\", mapName: invoices}\n";
  return spec;
}

Result<void> make_repository(const std::string& bean, const Config& config, BuildContext& context) {
  const Result<Access> access = read_access(config, context);
  if (!access) return access.error();
  const std::string& name = config.has("mapName") ? config.text("mapName") : bean;
  warn_of_numbered_name(bean, "mapName", config, context);
  Place place{context.shard(), Client::shared(context, access->server),
              prefix_beside(name, access->server), context.rng().uuid(), config.duration("lease")};
  const auto store = std::make_shared<Store>(place);
  add_work(context, {"group", name, bean, {}}, std::move(place), [known = std::weak_ptr(store)] {
    if (const std::shared_ptr<Store> alive = known.lock()) alive->wake();
  });
  context.registry().bind(bean, std::make_shared<AggregationRepository>(
                                    AggregationRepository{name, "", read_recovery(config), store}));
  return {};
}

}  // namespace
}  // namespace groups

void register_aggregation_repository(Registry& registry) {
  registry.add(
      BeanInfo{groups::kType,
               groups::repository_spec,
               groups::make_repository,
               {"org.apache.camel.component.redis.processor.aggregate.RedisAggregationRepository"},
               {"mapName", "endpoint", "optimistic"}});
}

}  // namespace drom::redis
