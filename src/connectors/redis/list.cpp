// A list as a queue. LMOVE takes elements to a working list, from which acknowledgements remove
// them. A sorted set has the time at which each working list counts as abandoned, and a
// hash counts the crashes of an element under its digest.
#include "connectors/redis/message.hpp"
#include "connectors/redis/queue.hpp"
#include "machines/crash_verdict.hpp"

namespace drom::redis {
namespace {

// ZREM comes first because a full server lets a script continue once it has written.
constexpr std::string_view kPrelude = R"(
local queue, workers, working, crashes, side = KEYS[1], KEYS[2], KEYS[3], KEYS[4], ARGV[1]
local length, time = redis.call('LLEN', queue), redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
redis.call('ZREM', workers, working)
redis.call('ZADD', workers, now + ARGV[2], working)
local function give_back(list)
  local count = 0
  while true do
    local element = redis.call('LMOVE', list, queue, 'RIGHT', side)
    if not element then break end
    count = count + 1
    local digest = redis.sha1hex(element)
    if list == working then
      redis.call('HDEL', crashes, digest)
    elseif tonumber(redis.call('HGET', crashes, digest) or 0) < tonumber(ARGV[4]) then
      redis.call('HINCRBY', crashes, digest, 1)
      redis.call('EXPIRE', crashes, 604800)
    end
  end
  redis.call('ZREM', workers, list)
  return count
end
)";
// The reply has at most ARGV[5] bytes, and each element costs ARGV[6] more. One that cannot fit
// stays the last of the working list, and the reply gets a third item.
constexpr std::string_view kTake = R"(
local out, counts, any = {}, {}, redis.call('EXISTS', crashes) == 1
local room = tonumber(ARGV[5])
for i = 1, math.min(length, tonumber(ARGV[3])) do
  local element = redis.call('LMOVE', queue, working, side, 'RIGHT')
  room = room - #element - ARGV[6]
  if room < 0 and i == 1 then return {out, counts, 1} end
  if room < 0 then
    redis.call('LMOVE', working, queue, 'RIGHT', side)
    break
  end
  out[i] = element
  if any then counts[i] = tonumber(redis.call('HGET', crashes, redis.sha1hex(out[i])) or 0) end
end
return {out, counts})";
constexpr std::string_view kMoveLast =
    "return redis.call('LMOVE', KEYS[1], KEYS[2], 'RIGHT', 'RIGHT') and 1 or 0";
// Returns the working lists whose names begin with ARGV[3].
constexpr std::string_view kGiveBack = R"(
for _, list in ipairs(redis.call('ZRANGE', workers, 0, -1)) do
  if list:sub(1, #ARGV[3]) == ARGV[3] then give_back(list) end
end)";
constexpr std::string_view kMaintain = R"(
local claimed = 0
for _, list in ipairs(redis.call('ZRANGEBYSCORE', workers, 0, now)) do
  claimed = claimed + give_back(list)
end
return {claimed, length + claimed + redis.call('LLEN', working)})";
// One command, so that a redirection cannot repeat a part of it.
constexpr std::string_view kRemove = R"(
local any = redis.call('EXISTS', KEYS[2]) == 1
for _, element in ipairs(ARGV) do
  redis.call('LREM', KEYS[1], 1, element)
  if any then redis.call('HDEL', KEYS[2], redis.sha1hex(element)) end
end)";
// HDEL comes first for a full server.
constexpr std::string_view kStoreCrashes = R"(
local digest = redis.sha1hex(ARGV[1])
redis.call('HDEL', KEYS[1], digest)
if ARGV[2] ~= '0' then
  redis.call('HSET', KEYS[1], digest, ARGV[2])
  redis.call('EXPIRE', KEYS[1], 604800)
end)";

class ListQueue final : public Queue {
 public:
  // Each connection has its own working list: a delayed command of an earlier one must not add
  // elements to a list that is still renewed.
  ListQueue(SourceOptions options, const Shard& shard, std::shared_ptr<SourceState> state)
      : Queue(std::move(options), shard, std::move(state)),
        workers_(prefix_beside(o_.key, o_.access.server) + "working"),
        crashes_(workers_ + ".crashes"),
        own_(workers_ + ":" + o_.consumer + ":"),
        working_(own_ + shard_.rng.uuid()) {}

  async<Result<void>> open() override {
    const Result<Reply> reply = co_await reader_->ask(call(kGiveBack, own_));
    if (!reply) co_return reply.error();
    co_return Result<void>();
  }

  async<Result<broker::Deliveries>> fetch(size_t count) override {
    const std::string most = std::to_string(count);
    Result<Reply> reply = co_await reader_->ask(call(kTake, most));
    if (reply && !(*reply)[2].is_nil()) co_return co_await move_oversize();
    if (reply && (*reply)[0].items.empty()) reply = co_await reader_->ask(arrival());
    if (!reply && is_oversize(reply.error()))
      co_return broker::Deliveries();  // the next fetch moves it
    if (!reply) co_return reply.error();
    broker::Deliveries out;
    for (size_t i = 0; i < (*reply)[0].items.size(); ++i) {
      out.push_back(std::make_shared<Entry>(std::move(reply->items[0].items[i])));
      out.back()->crashes = (*reply)[1][i].integer;
    }
    co_return out;
  }

  void fill(Exchange& exchange, const broker::DeliveryPtr& entry) const override {
    set_body(exchange, Bytes(entry, entry_of(entry).data.text), o_.access.serializer);
  }

  CallPtr acknowledgement(const broker::Deliveries& entries) const override {
    Command command{"EVAL", kRemove, "2", working_, crashes_};
    for (const broker::DeliveryPtr& entry : entries) command.add(entry_of(entry).data.text);
    return make_call(o_.key, command);
  }

  CallPtr copy_to(const std::string& key, const Entry& entry, const Error&) const override {
    return make_write(key, {"RPUSH", key, entry.data.text});
  }

  CallPtr crash_count(const Entry& entry) const override {
    return make_call(
        o_.key,
        script(kStoreCrashes, crashes_).add(entry.data.text).add(std::to_string(entry.crashes)));
  }

  async<Result<void>> renew(const broker::Deliveries&) override {
    const Result<Reply> reply = co_await writer_->ask(call(kMaintain, ""));
    if (!reply) co_return reply.error();
    state_->claimed += static_cast<uint64_t>((*reply)[0].integer);
    state_->lag = (*reply)[1].integer;
    co_return Result<void>();
  }

  async<Result<void>> release(const broker::Deliveries&) override {
    const Result<Reply> reply = co_await writer_->ask(call(kGiveBack, working_));
    if (!reply) co_return reply.error();
    co_return Result<void>();
  }

 private:
  CallPtr call(std::string_view code, std::string_view argument) const {
    return make_call(o_.key, {"EVAL", std::string(kPrelude).append(code), "4", o_.key, workers_,
                              working_, crashes_, o_.side, std::to_string(o_.claim_idle.count()),
                              argument, std::to_string(kCrashesToRunAlone),
                              std::to_string(o_.access.server.reply_bytes_max - 3 * sizeof(Reply)),
                              std::to_string(2 * sizeof(Reply))});
  }

  async<Result<broker::Deliveries>> move_oversize() {
    const Command move{"EVAL", kMoveLast, "2", working_, oversize_key()};
    const Result<Reply> moved = co_await reader_->ask(make_write(o_.key, move));
    const Result<void> noted = note_oversize("an element", moved);
    if (!noted) co_return noted.error();
    co_return broker::Deliveries();
  }

  // Waits for an element and leaves it in its place.
  CallPtr arrival() {
    const milliseconds block = next_block(o_.period());
    const Value seconds(std::chrono::duration<double>(block).count());
    CallPtr out =
        make_call(o_.key, {"BLMOVE", o_.key, o_.key, o_.side, o_.side, seconds.to_text()});
    out->blocks = block;
    out->listens = true;
    return out;
  }

  std::string workers_;
  std::string crashes_;
  std::string own_;
  std::string working_;
};

}  // namespace

std::unique_ptr<broker::Subscription> make_list(SourceOptions options, const Shard& shard,
                                                std::shared_ptr<SourceState> state) {
  return std::make_unique<ListQueue>(std::move(options), shard, std::move(state));
}

}  // namespace drom::redis
