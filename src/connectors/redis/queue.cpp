#include "connectors/redis/queue.hpp"

#include "connectors/redis/default_name.hpp"

namespace drom::redis {

Queue::Queue(SourceOptions options, const Shard& shard, std::shared_ptr<SourceState> state)
    : o_(std::move(options)), shard_(shard), state_(std::move(state)) {}

async<Result<void>> Queue::acknowledge(const broker::Deliveries& done) {
  const Result<Reply> reply = co_await writer_->ask(acknowledgement(done));
  if (!reply) co_return reply.error();
  co_return Result<void>();
}

// Not one MULTI with the acknowledgement: Redis would run that even if the write fails.
async<> Queue::dead_letter(std::vector<broker::DeadLetter>& letters) {
  std::vector<CallPtr> calls;
  for (const broker::DeadLetter& letter : letters) {
    const std::string& key = letter.crashed ? state_->crashed_letters : o_.dead_letter_key;
    calls.push_back(copy_to(key, entry_of(letter.delivery), letter.why));
  }
  co_await writer_->run(calls);
  broker::Deliveries copied;
  for (size_t i = 0; i < letters.size(); ++i) {
    letters[i].failure = calls[i]->error;
    if (!letters[i].failure) copied.push_back(letters[i].delivery);
  }
  if (copied.empty()) co_return;
  const Result<void> removed = co_await acknowledge(copied);
  for (broker::DeadLetter& letter : letters)
    if (!removed && !letter.failure) letter.failure = removed.error();
}

async<Result<void>> Queue::store_crashes(const broker::Deliveries& changed) {
  std::vector<CallPtr> calls;
  for (const broker::DeliveryPtr& one : changed) calls.push_back(crash_count(entry_of(one)));
  co_await writer_->run(calls);
  for (const CallPtr& call : calls)
    if (call->error) co_return *call->error;
  co_return Result<void>();
}

void Queue::close() {
  reader_->close();
  writer_->close();
}

void Queue::warn(const std::string& text) const { shard_.log.warn("redis", o_.uri + ": " + text); }

std::string Queue::oversize_key() const {
  const Server& server = o_.access.server;
  const std::string& dead = o_.dead_letter_key;
  const bool near = server.topology != Topology::cluster || slot_of(dead) == slot_of(o_.key);
  return !dead.empty() && near ? dead : prefix_beside(o_.key, server) + "dead";
}

std::string Queue::oversize_reason() const {
  return "it is larger than maxReplySize, " + std::to_string(o_.access.server.reply_bytes_max) +
         " bytes";
}

Result<void> Queue::note_oversize(const std::string& what, const Result<Reply>& moved) const {
  const std::string where = " to '" + oversize_key() + "', since " + oversize_reason();
  if (!moved)
    return Error(moved.error().kind, "cannot move " + what + where + ": " + moved.error().what,
                 moved.error().hint);
  if (moved->integer == 0) return {};
  ++state_->dead;
  warn(what + " moves" + where);
  return {};
}

std::unique_ptr<Consumer> make_queue_consumer(SourceOptions options, BuildContext& context) {
  const auto state = std::make_shared<SourceState>();
  const Server& server = options.access.server;
  state->dead_letters = options.dead_letter_key;
  state->crashed_letters = options.dead_letter_key.empty()
                               ? prefix_beside(options.key, server) + "dead"
                               : options.dead_letter_key;
  state->renew_period = options.period();
  broker::SourceParts parts;
  parts.system = "redis";
  parts.uri = options.uri;
  parts.topic = options.key;
  parts.count_header = "redis.deliveryCount";
  parts.dead_letter_option = "deadLetterKey";
  parts.options = options.common;
  parts.features.stores_crashes = true;
  parts.fetch_bytes = std::min(broker::kBufferBytesMax, server.reply_bytes_max) / 4;
  parts.state = state;
  const auto name = std::make_shared<std::optional<DefaultName>>();
  parts.subscribe = [options = std::move(options), shard = context.shard(), state, name] {
    SourceOptions named = options;
    if (options.default_name && !*name) *name = reserve_default_name(options);
    if (*name) named.consumer = (*name)->name;
    return (options.command == "BLMOVE" ? make_list : make_stream)(std::move(named), shard, state);
  };
  parts.stopped = [name] { name->reset(); };
  parts.samples = [state](Samples& out, const Labels& labels) {
    out.add(labels,
            {{"drom_redis_claimed_total", "Messages that another consumer had abandoned.",
              state->claimed},
             {"drom_redis_lost_total", "Entries that were deleted before they were acknowledged.",
              state->lost},
             {"drom_redis_dead_letters_total", "Messages moved to deadLetterKey.", state->dead}});
  };
  return broker::make_source(std::move(parts), context);
}

}  // namespace drom::redis
