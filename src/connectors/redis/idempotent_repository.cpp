// Keys of handled messages in Redis. A key is leased while its message runs and becomes permanent
// afterwards, so the redelivery after a crash is not taken for a duplicate.
#include "drom/spi/idempotent_repository.hpp"

#include "connectors/redis/client.hpp"
#include "connectors/redis/endpoint.hpp"
#include "drom/rt/unit_of_work.hpp"
#include "spi/step_support.hpp"
#include "spi/stored_keys.hpp"
#include "spi/template_bean.hpp"

namespace drom::redis {
namespace {

constexpr milliseconds kClaimRetry{50};
constexpr int kScansMax = 20;  // of about 1000 keys each

// ARGV[1] is the token of this process. The value is a token, or "done" and a token. A lease of 0
// only looks. KEYS[2] and KEYS[3] are where Camel's two repositories keep the id ARGV[3].
constexpr std::string_view kClaim = R"(
local value = redis.call('GET', KEYS[1])
if value and value:sub(1, 4) == 'done' then return 'done' end
if KEYS[2] and (redis.pcall('SISMEMBER', KEYS[2], ARGV[3]) == 1 or
                redis.pcall('GET', KEYS[3]) == ARGV[3]) then return 'done' end
if ARGV[2] == '0' or value and value ~= ARGV[1] then return 'open' end
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
return 'ours')";
constexpr std::string_view kRelease = R"(
local value = redis.call('GET', KEYS[1])
if value == ARGV[1] or value == 'done ' .. ARGV[1] then redis.call('DEL', KEYS[1]) end)";

class Repository final : public IdempotentRepository,
                         public StoredKeys,
                         public std::enable_shared_from_this<Repository> {
 public:
  Repository(std::string name, const Config& config, const Server& server, BuildContext& context)
      : name_(std::move(name)),
        expiry_s_(config.integer("expiry")),
        lease_(config.duration("lease")),
        shard_(context.shard()),
        token_(shard_.rng.uuid()),
        client_(Client::shared(context, server)) {}

  // Waits for a key that another process has leased, because that process can be dead.
  async<Result<bool>> add(std::string_view consumer, std::string_view id,
                          Exchange& exchange) override {
    const std::string key = key_of(consumer, id);
    const SteadyTime limit = shard_.clock.steady() + 2 * lease_;
    while (!leased_.contains(key)) {
      const Result<Reply> state = co_await client_->ask(claim(key, id, lease_));
      if (!state) co_return state.error();
      if (state->text == "done") break;
      if (state->text == "ours") co_return hold(key, exchange.serial);
      if (shard_.clock.steady() >= limit)
        co_return Error(ErrorKind::transient, "another process is still handling the same message",
                        "deliver it again later");
      co_await shard_.clock.sleep(kClaimRetry);
    }
    co_return false;
  }

  async<Result<void>> confirm(std::string_view consumer, std::string_view id,
                              Exchange& exchange) override {
    auto action = std::make_unique<Confirmation>(shared_from_this(), key_of(consumer, id));
    if (!exchange.unit) co_return co_await action->run();
    exchange.unit->defer(std::move(action));
    co_return Result<void>();
  }

  async<Result<void>> remove(std::string_view consumer, std::string_view id,
                             Exchange& exchange) override {
    const std::string key = key_of(consumer, id);
    const auto owner = leased_.find(key);
    const bool leased = owner != leased_.end();
    if (leased && owner->second != exchange.serial) co_return Result<void>();
    const Result<Reply> reply = co_await client_->ask(release(key));
    if (!reply && !leased) co_return reply.error();  // a lease ends by itself
    co_return Result<void>();
  }

  async<Result<bool>> contains(std::string_view consumer, std::string_view id) override {
    const std::string key = key_of(consumer, id);
    const Result<Reply> state = co_await client_->ask(claim(key, id, milliseconds(0)));
    if (!state) co_return state.error();
    co_return state->text == "done";
  }

  async<Result<std::optional<bool>>> has_keys(std::string consumer) override {
    std::optional<bool> out;
    if (client_->server().topology == Topology::cluster) co_return out;
    std::string pattern;
    for (const char c : key_of(consumer, "")) pattern.append(1, '\\').append(1, c);
    pattern += '*';
    std::string cursor = "0";
    for (int i = 0; i < kScansMax && !out; ++i) {
      const Result<Reply> page =
          co_await client_->command(name_, "SCAN", cursor, "MATCH", pattern, "COUNT", "1000");
      if (!page && page.error().retryable()) co_return page.error();
      if (!page) break;  // an ACL can forbid SCAN
      cursor = (*page)[0].text;
      if (!(*page)[1].items.empty() || cursor == "0") out = !(*page)[1].items.empty();
    }
    co_return out;
  }

  // Only the time that a key has left tells its age.
  async<Result<std::optional<WallTime>>> stored_at(std::string consumer, std::string id,
                                                   Exchange&) override {
    const std::string key = key_of(consumer, id);
    const Result<Reply> left = co_await client_->command(key, "PTTL", key);
    if (!left) co_return left.error();
    std::optional<WallTime> out;
    if (expiry_s_ > 0 && left->integer > 0)
      out = shard_.clock.wall() - std::chrono::seconds(expiry_s_) + milliseconds(left->integer);
    co_return out;
  }

  async<Result<Names>> aliases() override {
    const std::string key = key_of("drom.aliases", "");
    const Result<Reply> members = co_await client_->command(key, "SMEMBERS", key);
    if (!members) co_return members.error();
    Names out;
    for (const Reply& member : members->items) out.push_back(member.text);
    co_return out;
  }

  async<Result<void>> add_alias(std::string alias) override {
    const std::string key = key_of("drom.aliases", "");
    const Result<Reply> added = co_await client_->command(key, "SADD", key, alias);
    if (!added) co_return added.error();
    co_return Result<void>();
  }

 private:
  // A rollback destroys it without running it, which frees the key.
  class Confirmation final : public DeferredAction {
   public:
    Confirmation(std::shared_ptr<Repository> owner, std::string key)
        : owner_(std::move(owner)), key_(std::move(key)) {}
    ~Confirmation() override {
      if (ran_)
        owner_->leased_.erase(key_);
      else
        owner_->client_->send(owner_->release(key_));
    }
    async<Result<void>> run() override {
      ran_ = true;
      const Result<Reply> reply = co_await owner_->client_->ask(owner_->finish(key_));
      if (!reply) co_return reply.error();
      co_return Result<void>();
    }

   private:
    std::shared_ptr<Repository> owner_;
    std::string key_;
    bool ran_ = false;
  };

  // The length keeps consumer "a" with id "b:c" apart from consumer "a:b" with id "c".
  std::string key_of(std::string_view consumer, std::string_view id) const {
    return name_ + ":" + std::to_string(consumer.size()) + ":" + std::string(consumer) + ":" +
           std::string(id);
  }

  CallPtr claim(const std::string& key, std::string_view id, milliseconds lease) const {
    const bool alone = id.empty() || client_->server().topology == Topology::cluster;
    Command command = alone
                          ? script(kClaim, key)
                          : Command{"EVAL", kClaim, "3", key, name_, name_ + ":" + std::string(id)};
    return make_call(key, command.add(token_).add(std::to_string(lease.count())).add(id));
  }

  CallPtr finish(const std::string& key) const {
    Command command{"SET", key, "done " + token_};
    if (expiry_s_ > 0) command.add("EX").add(std::to_string(expiry_s_));
    return make_write(key, command);
  }

  CallPtr release(const std::string& key) {
    leased_.erase(key);
    return make_call(key, script(kRelease, key).add(token_));
  }

  bool hold(const std::string& key, uint64_t serial) {
    const bool first = leased_.emplace(key, serial).second;
    if (!std::exchange(renewing_, true)) spawn(shard_, shared_from_this(), renew_leases());
    return first;
  }

  // A failed renewal is repeated in the next round.
  async<> renew_leases() {
    while (!leased_.empty()) {
      co_await shard_.clock.sleep(lease_ / 4);
      std::vector<CallPtr> calls;
      for (const auto& [key, serial] : leased_) calls.push_back(claim(key, "", lease_));
      co_await client_->run(std::move(calls));
    }
    renewing_ = false;
  }

  std::string name_;
  int64_t expiry_s_;
  milliseconds lease_;
  Shard shard_;
  std::string token_;
  std::shared_ptr<Client> client_;
  std::map<std::string, uint64_t> leased_;  // the serial of the exchange that has each key
  bool renewing_ = false;
};

constexpr const char* kInboxType = "drom.redisIdempotentRepository";

ConfigSpec inbox_spec() {
  ConfigSpec spec;
  spec.name = kInboxType;
  spec.title = "Redis idempotent repository";
  spec.doc =
      "Remembers handled message ids in Redis, for all processes. A crash between an effect and its "
      "key repeats the effect: for effects in a database, use the SQL repository.";
  spec.options = {
      option("repositoryName", OptionType::text,
             "The prefix of the keys; by default the bean's name."),
      option("processorName", OptionType::text, "An older name of repositoryName."),
      bounded(option("expiry", OptionType::integer, "Seconds for which an id is kept; 0: for ever.",
                     "0"),
              0, INT32_MAX),
      bounded(option("lease", OptionType::duration,
                     "How long the id of a running message stays locked after a crash.", "30s"),
              100, 3'600'000),
      enum_option("flushOnStartup", {"false"}, "Only false: Camel's true erases the database."),
  };
  add_repository_options(spec);
  spec.example =
      "- beans:\n    - name: seen\n      type: drom.redisIdempotentRepository\n"
      "      properties: {host: localhost, expiry: 604800}\n";
  return spec;
}

Result<void> make_inbox(const std::string& name, const Config& config, BuildContext& context) {
  const Result<Access> access = read_access(config, context);
  if (!access) return access.error();
  if (!config.given("processorName"))
    warn_of_numbered_name(name, "repositoryName", config, context);
  std::string prefix = name;
  for (const char* const given : {"processorName", "repositoryName"})
    if (config.given(given)) prefix = config.text(given);
  context.registry().bind<IdempotentRepository>(
      name, std::make_shared<Repository>(prefix, config, access->server, context));
  return {};
}

}  // namespace

void register_idempotent_repository(Registry& registry) {
  BeanInfo info{kInboxType, inbox_spec, make_inbox, {}};
  for (const char* const kind : {"SpringRedis", "SpringRedisString", "Redis", "RedisString"})
    info.aliases.push_back(std::string("org.apache.camel.component.redis.processor.idempotent.") +
                           kind + "IdempotentRepository");
  info.constructor = {"redisTemplate", "repositoryName"};
  registry.add(std::move(info));
}

}  // namespace drom::redis
