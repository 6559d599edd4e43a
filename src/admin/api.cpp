#include "admin/api.hpp"

#include <unistd.h>

#include "admin/breaker_orders.hpp"
#include "admin/jobs.hpp"
#include "admin/nodes.hpp"
#include "admin/readings.hpp"
#include "admin/route_pages.hpp"
#include "base/host_name.hpp"
#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "engine/engine_properties.hpp"
#include "history/history.hpp"
#include "observe/all_shards.hpp"
#include "observe/service_name.hpp"
#include "rt/process_stats.hpp"
#include "spi/operate/route_control.hpp"

namespace drom::admin {
namespace {

constexpr milliseconds kAnswerTime{20'000};
constexpr size_t kRequestsMax = 32;

const EngineProperties& properties_of(Engine& engine) {
  return dynamic_cast<const EngineProperties&>(engine.context().properties());
}

class EngineApi final : public Api, public std::enable_shared_from_this<EngineApi> {
 public:
  EngineApi(Engine& engine, bool routes_run)
      : engine_(engine),
        routes_run_(routes_run),
        started_(engine.clock().wall()),
        show_(std::bind_front(&EngineProperties::masked, &properties_of(engine))),
        labels_(std::bind_front(&EngineProperties::masked_label, &properties_of(engine))),
        mask_(std::bind_front(&EngineProperties::masked_label, &properties_of(engine))),
        requests_(engine.io(), engine.clock(), engine.log()) {
    if (routes_run) requests_.spawn("readings", readings_.task.run(milliseconds(1000)));
  }

  async<ApiReply> handle(ApiRequest request) override {
    const Result<Arguments> given = check(request);
    if (!given) co_return to_reply(given.error());
    // In a task of its own, since a frozen database must not leave the operator without an answer.
    const auto call = std::make_shared<Call>();
    call->request = std::move(request);
    call->given = *given;
    call->answered = engine_.clock().make_alarm();
    ++open_requests_;
    requests_.spawn("admin API", work_on(shared_from_this(), call));
    co_await call->answered->wait(kAnswerTime);
    if (call->answer) co_return ApiReply{200, to_json(*call->answer)};
    Error error = call->answer.error();
    error.what = show_.text(error.what);
    error.hint = show_.text(error.hint);
    co_return to_reply(error);
  }

  async<> stop() override {
    stopping_ = true;
    readings_.task.stop();
    co_await jobs_.stop();
    co_await requests_.stop(milliseconds(1000), milliseconds(1000));
    co_await watches_.stop();
  }

 private:
  struct Call {
    ApiRequest request;
    Arguments given;
    std::unique_ptr<Alarm> answered;
    Result<Value> answer =
        problem(504, "timeout", "a database has not answered in " + to_string(kAnswerTime),
                "an order can still take effect: look at GET jobs");
  };

  Result<Arguments> check(const ApiRequest& request) const {
    if (request.method == "POST" && !request.may_write)
      return problem(403, "read_only", "this token only reads", "use drom.management.token");
    if (stopping_) return problem(503, "stopping", "the process is stopping");
    if (open_requests_ >= kRequestsMax)
      return problem(429, "busy", std::to_string(kRequestsMax) + " requests wait for a database");
    return Arguments::of(request);
  }

  static async<> work_on(std::shared_ptr<EngineApi> self, std::shared_ptr<Call> call) {
    const std::shared_ptr<void> counted(nullptr, [self](void*) { --self->open_requests_; });
    Result<Value> answer = co_await self->answer(call->request, call->given);
    call->answer = std::move(answer);
    call->answered->ring();
  }

  async<Result<Value>> answer(const ApiRequest& request, const Arguments& given) {
    const std::string& path = request.path;
    const bool reads = request.method == "GET";
    const Signature by = Signature::of(given, request.caller);
    if (path == "info") co_return info(request);
    if (path == "openapi.json") co_return openapi_document();
    if (path == "stores") co_return co_await pages_.stores(given);
    if (path == "items") co_return co_await pages_.items(given);
    if (path == "item") co_return co_await pages_.item(given);
    if (path == "summary") co_return co_await pages_.summary(given);
    if (path == "record") co_return co_await pages_.record(given);
    if (path == "dead-letters") co_return co_await pages_.dead_letters(given);
    if (path == "timeline") co_return co_await pages_.timeline(given);
    if (path == "nodes") co_return co_await read_nodes(databases_of(engine_), routes_run_);
    if (path == "readings") co_return readings_.to_value();
    if (path == "jobs" && reads) co_return jobs_.read(given);
    if (path == "jobs") co_return co_await jobs_.add(given, by);
    if (path == "jobs/start") co_return co_await jobs_.start(given, by);
    if (path == "jobs/cancel") co_return co_await jobs_.cancel(given, by);
    if (!routes_run_) co_return without_routes(request, given);
    if (path == "routes")
      co_return co_await read_routes(engine_, watches_, labels_, given.text("id"));
    if (path == "routes/state") co_return co_await set_route(given, by);
    if (path == "breakers") co_return breakers();
    if (path == "breakers/state") co_return set_breaker(given, by);
    if (reads || path == "taps/stop") co_return watches_.read_tap(given, !reads);
    const Result<Value> tap = co_await watches_.add_tap(given);
    if (tap) jobs_.record(tapped(given), "tap", by);
    co_return tap;
  }

  Value info(const ApiRequest& request) const {
    const Value history = json({{"on", history::is_on(engine_)}, {"setting", history::kSetting}});
    return json({{"name", valid_utf8(service_name(engine_.context()))},
                 {"version", DROM_VERSION},
                 {"host", valid_utf8(host_name())},
                 {"pid", ::getpid()},
                 {"started", json_time(started_)},
                 {"now", json_time(engine_.clock().wall())},
                 {"threads", json_count(shard_contexts(engine_.context()).size())},
                 {"running", routes_run_},
                 {"mayWrite", request.may_write},
                 {"history", history}});
  }

  Result<Value> without_routes(const ApiRequest& request, const Arguments& given) const {
    if (request.path == "breakers") return json({{"breakers", List()}});
    if (request.path == "routes" && !given.has("id"))
      return json({{"now", json_time(engine_.clock().wall())}, {"routes", List()}});
    return problem(409, "no_engine", "no routes run in this process",
                   "ask the process that runs them");
  }

  async<Result<Value>> set_route(const Arguments& given, const Signature& by) {
    const std::string id = given.text("id");
    if (const Result<void> found = find_route(engine_, id); !found) co_return found.error();
    if (!given.flag("dryRun")) {
      RouteControl& control = RouteControl::of(engine_.context());
      given.text("action") == "resume" ? control.start(id, milliseconds(0))
                                       : control.stop(id, RouteStatus::suspended);
      jobs_.record("route:" + id, given.text("action"), by);
    }
    co_return co_await read_routes(engine_, watches_, labels_, "");
  }

  Result<Value> breakers() {
    const Value list(list_breakers(engine_.context()));
    const Result<Value> shown = read_json(valid_utf8(mask_.apply(to_json(list), true)));
    if (!shown) return shown.error();
    return json({{"breakers", *shown}});
  }

  Result<Value> set_breaker(const Arguments& given, const Signature& by) {
    static_cast<void>(breakers());  // learns the masked names
    const Result<void> set =
        set_breaker_state(engine_.context(), mask_, given.text("name"), given.text("state"));
    if (!set) return problem(404, "not_found", set.error().what);
    jobs_.record("breaker:" + given.text("name"), given.text("state"), by);
    return breakers();
  }

  std::string tapped(const Arguments& given) const {
    const StepPlace& place =
        ObserverBoard::of(engine_.context()).places().at(std::stoul(given.text("place")));
    return "route:" + place.route + (place.id.empty() ? "" : "/" + place.id);
  }

  Engine& engine_;
  bool routes_run_;
  WallTime started_;
  Presenter show_, labels_;
  PageMask mask_;
  WorkPages pages_{engine_, show_};
  Jobs jobs_{engine_, pages_, show_};
  Watches watches_{engine_, show_};
  Readings readings_{engine_};
  TaskGroup requests_;
  size_t open_requests_ = 0;
  bool stopping_ = false;
};

}  // namespace

std::shared_ptr<Api> Api::make(Engine& engine, bool routes_run) {
  return std::make_shared<EngineApi>(engine, routes_run);
}

}  // namespace drom::admin
