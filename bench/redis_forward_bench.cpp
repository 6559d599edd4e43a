// How fast a route forwards 200,000 entries of 200 B from one Redis stream to another, each added
// before it is acknowledged, against a pipelined hiredis loop with the same window. Promise: 70 % of
// the bare loop.
#ifdef DROM_REDIS
#include <hiredis/hiredis.h>

#include <cstdlib>

#include "bare/stores.hpp"
#include "bare/verdict.hpp"
#include "observe/counters.hpp"

namespace drom::bench {
namespace {

using Reply = std::unique_ptr<redisReply, decltype(&freeReplyObject)>;
using Words = std::vector<std::string_view>;

constexpr const char* kWindow = "1000";

class Bare {
 public:
  explicit Bare(const std::string& address)
      : context_(redisConnect("127.0.0.1", std::stoi(address.substr(address.rfind(':') + 1))),
                 redisFree) {
    check(context_->err == 0, "connecting");
  }

  void fill(size_t count) {
    append({"XGROUP", "CREATE", "bench.in", "bench", "0", "MKSTREAM"});
    const std::string body(200, 'x');
    for (size_t i = 0; i < count; ++i) {
      if (pending_ == 1000) last_reply();
      append({"XADD", "bench.in", "*", "body", body});
    }
    last_reply();
  }

  // Two round trips for each window.
  double forward(size_t count) {
    const auto start = std::chrono::steady_clock::now();
    for (size_t done = 0; done < count;) {
      append(
          {"XREADGROUP", "GROUP", "bench", "bare", "COUNT", kWindow, "STREAMS", "bench.in", ">"});
      const Reply read = last_reply();
      const redisReply& entries = *read->element[0]->element[1];
      Words acknowledge = {"XACK", "bench.in", "bench"};
      Words add = {"XADD", "bench.out", "*", "body", ""};
      for (size_t i = 0; i < entries.elements; ++i, ++done) {
        const redisReply& body = *entries.element[i]->element[1]->element[1];
        add.back() = {body.str, body.len};
        append(add);
        acknowledge.emplace_back(entries.element[i]->element[0]->str);
      }
      last_reply();
      append(acknowledge);
    }
    last_reply();
    return static_cast<double>(count) / seconds_since(start);
  }

  void check_and_clear(size_t count) {
    append({"XLEN", "bench.out"});
    check(std::cmp_equal(last_reply()->integer, count), "not every entry has arrived once");
    append({"XPENDING", "bench.in", "bench"});
    check(last_reply()->element[0]->integer == 0, "not every entry is acknowledged");
    append({"DEL", "bench.in", "bench.out"});
    last_reply();
  }

 private:
  void append(const Words& words) {
    data_.clear();
    sizes_.clear();
    for (const std::string_view& word : words) {
      data_.push_back(std::to_address(word.begin()));
      sizes_.push_back(word.size());
    }
    redisAppendCommandArgv(context_.get(), static_cast<int>(words.size()), data_.data(),
                           sizes_.data());
    ++pending_;
  }

  Reply last_reply() {
    Reply out(nullptr, freeReplyObject);
    for (; pending_ > 0; --pending_) {
      void* reply = nullptr;
      redisGetReply(context_.get(), &reply);
      out.reset(static_cast<redisReply*>(reply));
      if (!out || out->type == REDIS_REPLY_ERROR) check(false, "a command has failed");
    }
    return out;
  }

  std::unique_ptr<redisContext, decltype(&redisFree)> context_;
  std::vector<const char*> data_;
  std::vector<size_t> sizes_;
  size_t pending_ = 0;
};

double with_engine(const std::string& address, size_t count) {
  App app;
  const std::string server = "redis:" + address;
  app.routes()
      .from(server + "?command=XREADGROUP&key=bench.in&group=bench&prefetchCount=" + kWindow)
      .route_id("forward")
      .to(server + "?command=XADD&key=bench.out");
  Engine& engine = app.engine();
  const bool built = app.build();
  check(built, "the route", engine.diagnostics().render());
  const auto start = std::chrono::steady_clock::now();
  check(engine.start_now().ok(), "start");
  const RouteCounters& route = engine.counters().routes().at("forward");
  engine.drive_until([&] { return route.completed >= count; }, std::chrono::minutes(10));
  const double out = static_cast<double>(count) / seconds_since(start);
  engine.stop_now();
  return out;
}

bool bench() {
  const char* const address = std::getenv("DROM_TEST_REDIS");
  check(address, "DROM_TEST_REDIS is not set");
  const size_t count = scaled(200'000);
  Bare bare(address);
  Race race;
  for (size_t round = 0; round < rounds(); ++round) {
    bare.fill(count);
    race.bare.push_back(bare.forward(count));
    bare.check_and_clear(count);
    bare.fill(count);
    race.engine.push_back(with_engine(address, count));
    bare.check_and_clear(count);
  }
  return race.report("forward Redis", "messages/s", 0.7);
}

}  // namespace
}  // namespace drom::bench

int main() { return drom::bench::verdict(drom::bench::bench()); }
#else
int main() { return 0; }
#endif
