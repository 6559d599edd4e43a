#include "saga/node.hpp"

#include "durable/stored_message.hpp"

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
      store(database, shard.clock),
      targets(context),
      owner(database, shard, {.resource = "saga:" + options.service, .lease = options.lease}) {}

void Node::look_at(SteadyTime time) {
  if (time >= next_look) return;
  next_look = time;
  owner.wake();
}

void Node::committed(const Record& record) {
  const State& state = record.state;
  if (state.pause && record.runner.empty()) look_at(shard.clock.steady() + *state.pause);
  if (record.deadline) look_at(*record.deadline);
  if (state.status == Status::completed) ++counts.completed;
  if (state.status == Status::compensated) ++counts.compensated;
  if (!parked(state.status)) return;
  ++counts.failed;
  shard.log.error(record.address.name,
                  "saga " + record.id + " is parked as " + std::string(name_of(state.status)) +
                      ": " + record.error + " (mend the cause, then use `drom saga retry`)");
}

bool Node::time_out(Record& record) {
  if (!record.deadline || shard.clock.steady() < *record.deadline) return false;
  if (!record.machine(options.policy).cancel()) return false;
  ++counts.timeouts;
  record.error = "the timeout of the saga has passed";
  return true;
}

Hold::Hold(Node& node, std::string id) : node_(node.weak_from_this()), id_(std::move(id)) {
  ++node.held[id_];
}

Hold::~Hold() {
  const std::shared_ptr<Node> node = node_.lock();
  if (!node) return;
  if (--node->held[id_] == 0) node->held.erase(id_);
  if (!finished) node->look_at(node->shard.clock.steady() + kInterruptedPause);
}

Result<Value> store_options(const Object& options) {
  Exchange carrier;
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
