#include <hiredis/hiredis.h>

#include <cstdlib>
#include <stdexcept>

#include "chaos/broker.hpp"

namespace drom::chaos {
namespace {

using Reply = std::unique_ptr<redisReply, decltype(&freeReplyObject)>;

std::string field(const redisReply& fields, std::string_view name) {
  for (size_t i = 0; i + 1 < fields.elements; i += 2)
    if (fields.element[i]->str == name)
      return {fields.element[i + 1]->str, fields.element[i + 1]->len};
  return "";
}

class Redis final : public Broker {
 public:
  Redis() : Broker("DROM_TEST_REDIS_PID") {}
  std::string name() const override { return "redis"; }
  uint16_t port() const override {
    const std::string address = std::getenv("DROM_TEST_REDIS");
    return static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
  }
  bool answers() override { return ask("DBSIZE") != nullptr; }
  void create() override {
    if (!ask("DEL chaos")) throw std::runtime_error("Redis does not answer");
  }

  // Acknowledged entries stay in the stream, and their ids hold the time of day.
  std::vector<Delivered> delivered() override {
    const Reply entries = ask("XRANGE chaos - +");
    if (!entries) throw std::runtime_error("the stream cannot be read");
    const std::chrono::nanoseconds wall = std::chrono::system_clock::now().time_since_epoch();
    const int64_t epoch_ns = now_ns() - wall.count();
    std::vector<Delivered> out;
    for (size_t i = 0; i < entries->elements; ++i) {
      const redisReply& fields = *entries->element[i]->element[1];
      Delivered& one = out.emplace_back(delivered_of(field(fields, "body"), field(fields, "seq")));
      if (field(fields, "drom.key") != one.key) one.key = "the entry's key differs from " + one.key;
      one.at_ns = epoch_ns + std::stoll(entries->element[i]->element[0]->str) * 1'000'000;
    }
    return out;
  }

  std::string sink() const override { return uri("XADD"); }
  milliseconds confirm_timeout() const override { return std::chrono::seconds(2); }
  std::string source() const override {
    return uri("XREADGROUP&group=apply&consumerName=e{{engine}}&claimIdle=1s&requeueDelay=50ms");
  }

 private:
  static std::string uri(const std::string& command) {
    return "uri: redis:127.0.0.1:{{broker}}?key=chaos&commandTimeout=2s&connectTimeout=1s&command=" +
           command;
  }

  // Null after any failure.
  Reply ask(const char* command) const {
    const timeval patience{30, 0};
    const std::unique_ptr<redisContext, decltype(&redisFree)> context(
        redisConnectWithTimeout("127.0.0.1", port(), patience), redisFree);
    Reply out(nullptr, freeReplyObject);
    if (context->err == 0 && redisSetTimeout(context.get(), patience) == REDIS_OK)
      out.reset(static_cast<redisReply*>(redisCommand(context.get(), command)));
    if (out && out->type == REDIS_REPLY_ERROR) out.reset();
    return out;
  }
};

}  // namespace

void register_redis(Brokers& all) {
  all["redis"] = [] { return std::make_unique<Redis>(); };
}

}  // namespace drom::chaos
