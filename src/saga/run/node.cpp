#include "saga/run/node.hpp"

#include "base/text.hpp"
#include "durable/stored_message.hpp"
#include "machines/verdict.hpp"

namespace drom::saga {
namespace {

constexpr milliseconds kInterruptedPause{200};
constexpr size_t kOptionBytesMax = 64 * 1024;

}  // namespace

Node::Node(Options given, sql::Database& database, BuildContext& context)
    : options(std::move(given)),
      shard(context.shard()),
      background(BackgroundWork::of(context)),
      engine(RunServices::of(context)),
      stalls(Stalls::of(context)),
      tenants(TenantSources::of(context)),
      store(database, shard.clock),
      targets(context),
      ownership(RouteGraph::of(context)),
      owner(
          database, shard,
          {.resource = resource_of(options.service), .table = "drom_saga", .lease = options.lease}),
      suspects(context.shared<CrashGate>([] { return std::make_shared<CrashGate>(); })) {}

void Node::look_at(SteadyTime time) {
  if (time >= next_look) return;
  next_look = time;
  owner.wake();
}

void Node::committed(Record& record) {
  const State& state = record.state;
  commits.add(record, shard.clock.steady());
  if (!failing.empty() && (ended(state.status) || parked(state.status)))
    failing.ended(message_number(record.id));
  if (!record.news.empty()) {
    const bool back = state.status == Status::compensating || state.status == Status::compensated;
    const bool trouble = back && !record.news.starts_with(kRejected);
    shard.log.write(trouble ? LogLevel::warn : LogLevel::info, record.address.name,
                    "saga " + record.title() + (back ? " is compensated: " : " goes on: ") +
                        std::exchange(record.news, ""));
  }
  for (const auto& [event, count] : std::exchange(record.untaken, {})) {
    counts.dropped += static_cast<uint64_t>(count);
    shard.log.warn(record.address.name, "saga " + record.title() + " drops " +
                                            counted(count, "signal") + " for '" + event +
                                            "', which no wait has taken");
  }
  if (state.pause && record.runner.empty()) look_at(shard.clock.steady() + *state.pause);
  if (record.deadline) look_at(*record.deadline);
  if (state.status == Status::completed) ++counts.completed;
  if (state.status == Status::compensated) ++counts.compensated;
  if (!parked(state.status)) return;
  ++counts.failed;
  shard.log.error(record.address.name,
                  "saga " + record.title() + " is parked as " + std::string(name_of(state.status)) +
                      ": " + record.error + " (mend the cause, then use `drom saga retry`)");
}

void Node::succeeded(const Record& record, Due due) {
  site_of(record, due).succeeded(shard.clock.steady());
  if (!failing.empty()) failing.ended(message_number(record.id));
}

bool Node::time_out(Record& record) {
  if (!record.deadline || shard.clock.steady() < *record.deadline) return false;
  if (!record.machine(options.policy).cancel()) return false;
  ++counts.timeouts;
  record.error = record.news = "the timeout of the saga has passed";
  return true;
}

Result<void> Node::can_run(const Record& record) {
  if (ownership.owns(record)) {
    Result<void> runs = can_run(*record.definition);
    if (!runs || !left.contains({record.address.name, record.definition->hash})) return runs;
    return Error(ErrorKind::config, "a later version of the routes has begun it");
  }
  return Error(ErrorKind::config, "these routes do not define '" + record.address.name + "'",
               "give each program on a database its own serviceName");
}

Result<void> Node::can_run(const Definition& definition) {
  const Result<void> found = targets.check(definition);
  return found ? expressions.check(definition) : found;
}

Site& Node::site_of(const Record& record) {
  return sites[{record.address.name, std::string(rule_name(record.step())),
                std::string(name_of(record.state.status))}];
}

Site& Node::site_of(const Record& record, Due due) {
  return sites[{record.address.name, std::string(rule_name(record.text(due.step).name)),
                std::string(name_of(record.state.status))}];
}

Place::Place(Node& node, Site& site) : node_(node.weak_from_this()), site_(site) { site.enter(); }

Place::~Place() {
  const std::shared_ptr<Node> node = node_.lock();
  if (!node) return;
  site_.leave();
  if (std::exchange(node->backlog, false)) node->owner.wake();
}

void Place::weigh(const Record& record) {
  size_t bytes = 0;
  for (const Value& input : record.inputs) bytes += input.raw().size();
  const std::shared_ptr<Node> node = node_.lock();
  if (!node) return;
  const bool was_full = site_.full(node->options.recoveries_max);
  site_.weigh(bytes);
  if (was_full && !site_.full(node->options.recoveries_max) && std::exchange(node->backlog, false))
    node->owner.wake();
}

Hold::Hold(Node& node, std::string id) : node_(node.weak_from_this()), id_(std::move(id)) {
  ++node.held[id_];
}

Hold::~Hold() {
  const std::shared_ptr<Node> node = node_.lock();
  if (!node) return;
  if (--node->held[id_] == 0) node->held.erase(id_);
  if (finished) return;
  node->interrupted = true;
  node->look_at(node->shard.clock.steady() + kInterruptedPause);
}

Result<Value> store_options(const Object& options, const Exchange& by) {
  Exchange carrier;
  set_trace(carrier, trace_of(by));
  set_tenant(carrier, tenant_of(by));
  for (const auto& [name, value] : options) carrier.message.headers.set(name, value);
  Result<std::string> bytes = durable::store_message(carrier);
  if (!bytes) return bytes.error();
  if (bytes->size() <= kOptionBytesMax) return durable::blob(std::move(*bytes));
  return Error(ErrorKind::data,
               "the options of the saga have " + std::to_string(bytes->size()) +
                   " bytes; 64 KiB can be stored",
               "save a key by which the data can be found");
}

}  // namespace drom::saga
