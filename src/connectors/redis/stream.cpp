#include <algorithm>

#include "base/to_number.hpp"
#include "broker/key_gate.hpp"
#include "connectors/redis/message.hpp"
#include "connectors/redis/queue.hpp"
#include "machines/crash_verdict.hpp"
#include "spi/dead_letter.hpp"

namespace drom::redis {
namespace {

// Removes consumers that have been idle for a day. DELCONSUMER discards pending entries, so the
// check must be atomic with it.
constexpr std::string_view kForget = R"(
for _, c in ipairs(redis.call('XINFO', 'CONSUMERS', KEYS[1], ARGV[1])) do
  if c[3] == 'pending' and c[4] == 0 and c[6] > 86400000 then
    redis.call('XGROUP', 'DELCONSUMER', KEYS[1], ARGV[1], c[2])
  end
end)";

// Moves the entry ARGV[2] of the group ARGV[1] to KEYS[2], with the further arguments as fields.
// Lua passes at most 8000 arguments.
constexpr std::string_view kMoveEntry = R"(
local entry = redis.call('XRANGE', KEYS[1], ARGV[2], ARGV[2])[1]
if entry then
  local fields = #entry[2] > 7000 and {'deadLetterFields', cjson.encode(entry[2])} or entry[2]
  for i = 3, #ARGV do fields[#fields + 1] = ARGV[i] end
  redis.call('XADD', KEYS[2], '*', unpack(fields))
end
redis.call('XACK', KEYS[1], ARGV[1], ARGV[2])
return entry and 1 or 0)";

// The beginning of the scripts about the group ARGV[1] and its count of the entries that it has read.
// The count is that of Redis 7, where a group has none before its first read.
constexpr std::string_view kWithGroup = R"(
local function map(list)
  local out = {}
  for i = 1, #list, 2 do out[list[i]] = list[i + 1] end
  return out
end
local group = {}
for _, list in ipairs(redis.call('XINFO', 'GROUPS', KEYS[1])) do
  if list[2] == ARGV[1] then group = map(list) end
end
local read, last = group['entries-read'], group['last-delivered-id']
if read == nil then return 0 end
local function count(number)
  redis.call('XGROUP', 'SETID', KEYS[1], ARGV[1], last, 'ENTRIESREAD', string.format('%d', number))
end
)";

// Redis 7.0 passes the count on to replicas and its append-only file only when it is set. After a
// failover or a restart, all that was read and trimmed since would look lost.
constexpr std::string_view kKeepCount = "count(read or -1) return 1";

// Corrects a count that other readers have left behind in that way. -1: Redis finds it later.
constexpr std::string_view kCorrectCount = R"(
local stream = map(redis.call('XINFO', 'STREAM', KEYS[1]))
if last == stream['last-generated-id'] then
  count(stream['entries-added'])
elseif read and read <= stream['entries-added'] - stream.length and
    redis.call('XRANGE', KEYS[1], '-', last, 'COUNT', 1)[1] then
  count(-1)
end)";

// Returns how many more entries the stream has lost than the group has read, and counts them as read,
// so that one consumer reports them once. XINFO STREAM has whole entries in its reply.
constexpr std::string_view kCountUnread = R"(
local length = redis.call('XLEN', KEYS[1])
if read and (group.lag or length) < length then return 0 end
local stream = map(redis.call('XINFO', 'STREAM', KEYS[1]))
if not read and last == stream['last-generated-id'] then count(stream['entries-added']) return 0 end
if not read and last == '0-0' then read = 0 end
local gone = stream['entries-added'] - length
if read and gone > read then count(gone) return gone - read end
return 0)";
// A read erases the evidence, so the count precedes a read, but not each of a busy source.
constexpr milliseconds kCountPeriod{100};

// An entry has no place for data but its delivery count. That rises with each claim, whether the
// entry then runs or not. Crashes during a run alone are therefore stored as multiples of this.
constexpr int64_t kCrashUnit = 1'000'000;
// How often entries that wait for another consumer ask whether it has finished.
constexpr milliseconds kGatePeriod{200};
constexpr size_t kEntriesPage = 32;
constexpr size_t kIdsPage = 1000;

using Id = broker::Position;

std::string text_of(Id id) { return std::to_string(id.first) + "-" + std::to_string(id.second); }

// 0-0 for a malformed id, so that nothing is trimmed.
Id parse_id(std::string_view text) {
  const size_t dash = text.find('-');
  Id out;
  const bool valid =
      to_number(text.substr(0, dash), out.first) && to_number(text.substr(dash + 1), out.second);
  return valid ? out : Id();
}

class Stream final : public Queue {
 public:
  using Queue::Queue;

  // A full server refuses XGROUP CREATE even for an existing group, so look first.
  async<Result<void>> open() override {
    Result<Reply> reply =
        co_await reader_->command(o_.key, "XPENDING", o_.key, o_.group, "IDLE", "0", "-", "+", "1");
    if (!reply && reply.error().type == "ERR") reply.error().hint = "use Redis 6.2 or later";
    if (!reply && reply.error().type == "NOGROUP") {
      const char* const start = o_.from_start || state_->was_open ? "0" : "$";
      reply = co_await reader_->command(o_.key, "XGROUP", "CREATE", o_.key, o_.group, start,
                                        "MKSTREAM");
      // What was deleted before the group existed is no loss.
      if (reply) count_unread();
      if (reply && state_->was_open)
        warn("the group was gone and is created again; Redis can have lost entries");
    }
    if (!reply && reply.error().type != "BUSYGROUP") co_return reply.error();
    // These only tidy up, so a user without the right to run scripts can still read.
    reader_->send(make_call(o_.key, script(kForget, o_.key).add(o_.group)));
    reader_->send(group_script(kCorrectCount));
    co_return co_await expect_pending();
  }

  async<Result<broker::Deliveries>> fetch(size_t count) override {
    if (gate_.empty()) co_return co_await claim_or_read(count);
    if (shard_.clock.steady() >= checked_at_ + block_time()) {
      const Result<void> checked = co_await forget_acknowledged();
      if (!checked) co_return checked.error();
    }
    if (broker::Deliveries free = gate_.take(count); !free.empty()) co_return free;
    Result<broker::Deliveries> fetched = co_await claim_or_read(count);
    if (!fetched) co_return fetched;
    for (const broker::DeliveryPtr& entry : *fetched) gate_.add(parse_id(entry->id), entry);
    co_return gate_.take(count);
  }

  void fill(Exchange& exchange, const broker::DeliveryPtr& entry) const override {
    Headers& headers = exchange.message.headers;
    headers.reserve(4);
    read_fields(exchange, std::shared_ptr<const Reply>(entry, &entry_of(entry).data),
                o_.body_field);
    headers.append("redis.id", entry->id);
    if (!entry->key.empty()) headers.append("redis.messageKey", text_or_bytes(entry->key));
  }

  CallPtr acknowledgement(const broker::Deliveries& entries) const override {
    Command command{"XACK", o_.key, o_.group};
    for (const broker::DeliveryPtr& entry : entries) command.add(entry->id);
    return make_call(o_.key, command);
  }

  CallPtr copy_to(const std::string& key, const Entry& entry, const Error& why) const override {
    Command command{"XADD", key, "*"};
    for (const Reply& word : entry.data.items) command.add(word.text);
    add_note(command, why, entry.id);
    return make_write(key, command);
  }

  CallPtr crash_count(const Entry& entry) const override {
    const std::string count = std::to_string(entry.crashes * kCrashUnit + 1);
    return make_call(o_.key, {"XCLAIM", o_.key, o_.group, o_.consumer, "0", entry.id, "RETRYCOUNT",
                              count, "JUSTID"});
  }

  async<Result<void>> renew(const broker::Deliveries&) override {
    Result<Reply> reply = co_await touch("IDLE");
    if (reply) reply = co_await writer_->command(o_.key, "XINFO", "GROUPS", o_.key);
    if (!reply) co_return reply.error();
    state_->lag.reset();
    for (const Reply& group : reply->items)
      if (group.field("name").text == o_.group && !group.field("lag").is_nil())
        state_->lag = group.field("lag").integer + group.field("pending").integer;
    if (!o_.trim || reply->items.empty()) co_return Result<void>();
    co_return co_await trim(*reply);
  }

  // Redis 6 reports no lag, nor do later versions after some deletes.
  async<Result<void>> measure() override {
    const Result<void> renewed = co_await renew(unsettled());
    if (!renewed || state_->lag) co_return renewed;
    const Result<Reply> groups = co_await writer_->command(o_.key, "XINFO", "GROUPS", o_.key);
    if (!groups) co_return groups.error();
    for (const Reply& group : groups->items) {
      if (group.field("name").text != o_.group || group.field("pending").integer > 0) continue;
      const std::string after = "(" + std::string(group.field("last-delivered-id").text);
      const Result<Reply> next =
          co_await writer_->command(o_.key, "XRANGE", o_.key, after, "+", "COUNT", "1");
      if (!next) co_return next.error();
      if (next->items.empty()) co_return Result<void>();
    }
    co_return Error(ErrorKind::transient, "the group has unfinished entries");
  }

  async<Result<void>> release(const broker::Deliveries&) override {
    const Result<Reply> reply = co_await touch("TIME");
    if (!reply) co_return reply.error();
    co_return Result<void>();
  }

 private:
  milliseconds block_time() const {
    return gate_.waiting() > 0 ? std::min(kGatePeriod, o_.period()) : o_.period();
  }

  broker::Deliveries held() const {
    broker::Deliveries out = unsettled();
    gate_.append_waiting(out);
    return out;
  }

  async<Result<broker::Deliveries>> claim_or_read(size_t count) {
    // An empty round of claims does not show that the group can be read.
    while (shard_.clock.steady() >= claim_at_) {
      Result<broker::Deliveries> claimed = co_await claim(count);
      if (!claimed || !claimed->empty()) co_return claimed;
    }
    if (gate_.waiting() >= o_.common.prefetch || gate_.waiting_bytes() >= broker::kBufferBytesMax) {
      co_await pause_->wait(block_time());
      co_return broker::Deliveries();
    }
    const CallPtr unread = count_unread();
    const CallPtr call = read(count);
    std::vector<CallPtr> calls(1, call);
    if (keeps_count_) calls.push_back(group_script(kKeepCount));
    co_await reader_->run(calls);
    if (unread) note_unread(*unread);
    if (call->error && is_oversize(*call->error)) co_return claim_singly();
    if (call->error) co_return *call->error;
    if (const Call& kept = *calls.back(); keeps_count_)
      keeps_count_ = kept.error ? kept.error->kind != ErrorKind::denied : kept.reply.integer == 1;
    if (call->reply[0][1].is_nil()) co_return broker::Deliveries();
    co_return entries_of(call->reply.items[0].items[1]);
  }

  CallPtr group_script(std::string_view code) const {
    return make_call(o_.key, script(std::string(kWithGroup).append(code), o_.key).add(o_.group));
  }

  // Null if it is not the time for it.
  CallPtr count_unread() {
    const SteadyTime now = shard_.clock.steady();
    if (now < count_at_) return nullptr;
    count_at_ = now + kCountPeriod;
    CallPtr out = group_script(kCountUnread);
    reader_->send(out);
    return out;
  }

  // A user without the right to run scripts can still read.
  void note_unread(const Call& call) {
    if (call.error && call.error->kind == ErrorKind::denied) count_at_ = SteadyTime::max();
    if (call.error || call.reply.integer <= 0) return;
    state_->lost += static_cast<uint64_t>(call.reply.integer);
    warn(std::to_string(call.reply.integer) + " entries were deleted before they were read; " +
         "use trim=true instead of MAXLEN");
  }

  // The entries of a reply that was too large are pending for this consumer.
  broker::Deliveries claim_singly() {
    singly_ = first_round_ = true;
    cursor_ = "-";
    claim_at_ = {};
    return {};
  }

  void add_note(Command& command, const Error& why, std::string_view id) const {
    const DeadLetterNote note(why, o_.route, o_.uri, id);
    for (const auto& [name, value] : note.fields())
      if (!value.empty()) command.add(name).add(value);
  }

  async<Result<broker::Deliveries>> move_oversize(std::string id) {
    Command move{"EVAL", kMoveEntry, "2", o_.key, oversize_key(), o_.group};
    add_note(move.add(id), Error(ErrorKind::data, oversize_reason()), id);
    const Result<Reply> moved = co_await reader_->ask(make_write(o_.key, move));
    const Result<void> noted = note_oversize("the entry " + id, moved);
    if (!noted) co_return noted.error();
    co_return broker::Deliveries();
  }

  CallPtr read(size_t count) {
    const milliseconds block = next_block(block_time());
    CallPtr out = make_call(
        o_.key, {"XREADGROUP", "GROUP", o_.group, o_.consumer, "COUNT", std::to_string(count),
                 "BLOCK", std::to_string(block.count()), "STREAMS", o_.key, ">"});
    out->blocks = block;
    out->listens = true;
    return out;
  }

  CallPtr pending(const std::string& from, const std::string& to, size_t count) const {
    return make_call(o_.key, {"XPENDING", o_.key, o_.group, from, to, std::to_string(count)});
  }

  // Tells the gate the keys of the entries that other consumers have at this moment.
  async<Result<void>> expect_pending() {
    const Result<Reply> summary = co_await reader_->command(o_.key, "XPENDING", o_.key, o_.group);
    if (!summary) co_return summary.error();
    const auto is_own = [&](const Reply& consumer) { return consumer[0].text == o_.consumer; };
    if (std::ranges::all_of((*summary)[3].items, is_own)) co_return Result<void>();
    for (std::string from = "-";;) {
      const Result<Reply> page =
          co_await reader_->ask(pending(from, (*summary)[2].text, kEntriesPage));
      if (!page) co_return page.error();
      std::vector<CallPtr> calls;
      for (const Reply& item : page->items)
        if (item[1].text != o_.consumer)
          calls.push_back(make_call(o_.key, {"XRANGE", o_.key, item[0].text, item[0].text}));
      co_await reader_->run(calls);
      for (const CallPtr& call : calls) {
        // A reply that is too large also fails the calls behind it.
        if (call->error && !is_oversize(*call->error)) {
          call->error.reset();
          const Result<Reply> again = co_await reader_->ask(call);
          if (again) call->reply = *again;
        }
        if (call->error && is_oversize(*call->error)) continue;
        if (call->error) co_return *call->error;
        const Reply& entry = call->reply[0];
        if (const std::string& key = entry[1].field(o_.key_field).text; !key.empty())
          gate_.expect(parse_id(entry[0].text), key);
      }
      if (page->items.size() < kEntriesPage) co_return Result<void>();
      from = "(" + page->items.back()[0].text;
    }
  }

  async<Result<void>> forget_acknowledged() {
    const std::string last = text_of(gate_.range().second);
    std::set<Id> ids;
    for (std::string from = text_of(gate_.range().first);;) {
      const Result<Reply> page = co_await reader_->ask(pending(from, last, kIdsPage));
      if (!page) co_return page.error();
      for (const Reply& item : page->items) ids.insert(parse_id(item[0].text));
      if (page->items.size() < kIdsPage) break;
      from = "(" + page->items.back()[0].text;
    }
    gate_.keep_expected(ids);
    checked_at_ = shard_.clock.steady();
    co_return Result<void>();
  }

  // Before Redis 7, a deleted entry appears as nil.
  broker::Deliveries entries_of(Reply& list) const {
    broker::Deliveries out;
    out.reserve(list.items.size());
    for (Reply& item : list.items) {
      if (item[1].is_nil()) continue;
      auto entry = std::make_shared<Entry>(std::move(item.items[1]));
      entry->id = std::move(item.items[0].text);
      entry->key = entry->data.field(o_.key_field).text;
      out.push_back(std::move(entry));
    }
    return out;
  }

  // "IDLE 1" makes the entries fresh, "TIME 1" makes them old. JUSTID keeps their delivery counts;
  // an orderly stop resets them, since it is no crash.
  async<Result<Reply>> touch(std::string_view what) {
    const broker::Deliveries entries = held();
    if (entries.empty()) co_return Reply();
    Command command{"XCLAIM", o_.key, o_.group, o_.consumer, "0"};
    for (const broker::DeliveryPtr& entry : entries) command.add(entry->id);
    command.add(what).add("1").add("JUSTID");
    if (what == "TIME") command.add("RETRYCOUNT").add("1");
    co_return co_await writer_->ask(make_call(o_.key, command));
  }

  // One page of a round. The first round takes what this consumer left, the others what anybody
  // has abandoned. XAUTOCLAIM is not used because it omits the delivery counts.
  async<Result<broker::Deliveries>> claim(size_t count) {
    const bool own = first_round_;
    const std::string idle = std::to_string(own ? 0 : o_.claim_idle.count());
    const std::string most = std::to_string(count);
    const broker::Deliveries have = held();
    Command list{"XPENDING", o_.key, o_.group, "IDLE", idle, cursor_, "+", most};
    if (own) list.add(o_.consumer);
    const Result<Reply> page = co_await reader_->ask(make_call(o_.key, list));
    if (!page) co_return page.error();
    std::map<std::string, int64_t> wanted;
    for (const Reply& item : page->items) wanted[item[0].text] = item[3].integer;
    for (const broker::DeliveryPtr& entry : have) wanted.erase(entry->id);
    turn_page(*page, count, wanted);
    if (wanted.empty()) co_return broker::Deliveries();

    Command take{"XCLAIM", o_.key, o_.group, o_.consumer, idle};
    for (const Reply& item : page->items)
      if (wanted.contains(item[0].text)) take.add(item[0].text);
    Result<Reply> taken = co_await reader_->ask(make_call(o_.key, take));
    if (!taken && is_oversize(taken.error())) {
      if (wanted.size() > 1) co_return claim_singly();
      co_return co_await move_oversize(wanted.begin()->first);
    }
    if (!taken) co_return taken.error();
    broker::Deliveries out = entries_of(*taken);
    for (const broker::DeliveryPtr& entry : out) {
      const int64_t stored = std::clamp<int64_t>(wanted[entry->id], 0, INT32_MAX);
      entry->deliveries += stored % kCrashUnit;
      entry->crashes = std::max(stored / kCrashUnit, std::min(stored, kCrashesToRunAlone));
      wanted.erase(entry->id);
    }
    if (!own) state_->claimed += out.size();
    co_await drop_deleted(wanted);
    co_return out;
  }

  // Can leave a part of `wanted` to the next page.
  void turn_page(const Reply& page, size_t count, std::map<std::string, int64_t>& wanted) {
    if (singly_ && wanted.size() > 1) {
      const auto is_wanted = [&](const Reply& item) { return wanted.contains(item[0].text); };
      const std::string& first = (*std::ranges::find_if(page.items, is_wanted))[0].text;
      std::erase_if(wanted, [&](const auto& one) { return one.first != first; });
      cursor_ = "(" + first;
      return;
    }
    if (page.items.size() >= count) {
      cursor_ = "(" + page.items.back()[0].text;
      return;
    }
    cursor_ = "-";
    singly_ = false;
    if (!std::exchange(first_round_, false)) claim_at_ = shard_.clock.steady() + o_.period();
  }

  // An entry that XCLAIM has not returned was deleted, or another consumer was faster.
  async<> drop_deleted(const std::map<std::string, int64_t>& missing) {
    Command acknowledge{"XACK", o_.key, o_.group};
    size_t lost = 0;
    for (const auto& one : missing) {
      const std::string& id = one.first;
      const Result<Reply> found = co_await reader_->command(o_.key, "XRANGE", o_.key, id, id);
      if (!found) break;  // the next fetch reports the failure
      if (!found->items.empty()) continue;
      acknowledge.add(id);
      ++lost;
    }
    if (lost == 0) co_return;
    reader_->send(make_call(o_.key, acknowledge));
    state_->lost += lost;
    warn(std::to_string(lost) + " entries were deleted before they were acknowledged; " +
         "use trim=true instead of MAXLEN");
  }

  // The positions were read before the pending entries, so a delivery in between is not trimmed.
  async<Result<void>> trim(const Reply& groups) {
    Id keep(UINT64_MAX, UINT64_MAX);
    for (const Reply& group : groups.items) {
      const Id last = parse_id(group.field("last-delivered-id").text);
      keep = std::min(keep, Id(last.first, last.second + 1));
      const Result<Reply> pending =
          co_await writer_->command(o_.key, "XPENDING", o_.key, group.field("name").text);
      if (!pending) co_return pending.error();
      if ((*pending)[0].integer > 0) keep = std::min(keep, parse_id((*pending)[1].text));
    }
    const std::string id = text_of(keep);
    const Result<Reply> trimmed = co_await writer_->command(o_.key, "XTRIM", o_.key, "MINID", id);
    if (!trimmed) co_return trimmed.error();
    co_return Result<void>();
  }

  broker::KeyGate gate_;
  SteadyTime checked_at_{};  // what the gate expects
  std::unique_ptr<Alarm> pause_ = shard_.clock.make_alarm();
  SteadyTime claim_at_{};
  std::string cursor_ = "-";
  bool first_round_ = true;
  bool singly_ = false;  // until the end of this round
  SteadyTime count_at_{};
  bool keeps_count_ = true;
};

}  // namespace

std::unique_ptr<broker::Subscription> make_stream(SourceOptions options, const Shard& shard,
                                                  std::shared_ptr<SourceState> state) {
  return std::make_unique<Stream>(std::move(options), shard, std::move(state));
}

}  // namespace drom::redis
