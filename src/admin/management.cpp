#include "admin/management.hpp"

#include <boost/asio/io_context.hpp>

#include "admin/breaker_orders.hpp"
#include "admin/page_mask.hpp"
#include "config/secrets.hpp"
#include "drom/base/json.hpp"
#include "engine/engine_properties.hpp"
#include "observe/exposition.hpp"
#include "observe/health.hpp"
#include "observe/metrics.hpp"
#include "resilience/breaker_board.hpp"
#include "rt/process_stats.hpp"
#include "rt/task_failures.hpp"

namespace drom {
namespace {

using http::HttpServer;

using MakePage = std::function<Page(const http::Request&)>;

// Any response proves that the event loop is running.
HealthReport liveness(const TaskFailures& failures) {
  HealthReport out;
  if (!failures.first().empty()) out.checks.push_back({"tasks", mask_secrets(failures.first())});
  return out;
}

class PageSink final : public http::RequestSink {
 public:
  explicit PageSink(MakePage make) : make_(std::move(make)) {}
  void accept(std::shared_ptr<http::Responder> responder, http::Request& request,
              http::Router::Parameters&) override {
    Page page = make_(request);
    std::string lines = "Content-Type: ";
    lines.append(page.content_type).append("\r\nCache-Control: no-store\r\n");
    http::Reply reply;
    reply.status = page.status;
    reply.lines = lines;
    reply.body = Value(std::move(page.text));
    responder->reply(std::move(reply));
  }

 private:
  MakePage make_;
};

// Owned by the engine as a shared object, so that it outlives its server's callbacks.
class Management {
 public:
  Management(Engine& engine, http::ServerSettings settings)
      : counters_(engine.counters()),
        board_(SampleBoard::of(engine.context())),
        mask_(
            std::bind_front(&EngineProperties::masked_label,
                            &dynamic_cast<const EngineProperties&>(engine.context().properties()))),
        server_(std::make_shared<HttpServer>(engine.io(), engine.clock(), engine.log(),
                                             std::move(settings))) {
    process_.version = DROM_VERSION;
    process_.started = engine.clock().wall();
    add("/health/live",
        [this, &engine] { return health_page(liveness(TaskFailures::of(engine.io()))); });
    add("/health/startup", [this] { return health_page(startup(counters_)); });
    add("/health/ready", [this] { return health_page(readiness(counters_, board_)); });
    add("/health", [this] { return health_page(readiness(counters_, board_)); });
    add("/metrics", [this] { return metrics(); });
    BuildContext& context = engine.context();
    add("/breakers", [this, &context] {
      const Value list(BreakerBoard::of(context).list(context.clock().steady()));
      return Page{200, "application/json", mask_.apply(to_json(list), true)};
    });
    add("/breakers/state", http::Method::post, BreakerOrders(context, mask_));
  }

  const std::shared_ptr<HttpServer>& server() const { return server_; }

 private:
  void add(const std::string& path, std::function<Page()> make) {
    add(path, http::Method::get, [make = std::move(make)](const http::Request&) { return make(); });
  }

  void add(const std::string& path, http::Method method, MakePage make) {
    sinks_.push_back(std::make_unique<PageSink>(std::move(make)));
    for (const std::string prefix : {"", "/observe"}) {
      auto route = std::make_shared<http::Route>();
      route->sink = sinks_.back().get();
      route->path = prefix + path;
      route->methods.add(method);
      route->body_bytes_max = method == http::Method::get ? 0 : 4096;
      const Result<void> added = server_->add(route);
      DROM_ASSERT(added.ok());
    }
  }

  Page health_page(const HealthReport& report) {
    return Page{report.up() ? 200 : 503, "application/json", mask_.apply(report.json(), false)};
  }

  Page metrics() {
    process_.resident_bytes = resident_memory_bytes();
    return Page{200, Exposition::kContentType,
                mask_.apply(metrics_text(process_, counters_, board_), true)};
  }

  const Counters& counters_;
  const SampleBoard& board_;
  PageMask mask_;
  ProcessFigures process_;
  std::vector<std::unique_ptr<PageSink>> sinks_;
  std::shared_ptr<HttpServer> server_;
};

async<> start(std::shared_ptr<HttpServer> server, Result<void>& out) {
  out = co_await server->start();
}
async<> stop(std::shared_ptr<HttpServer> server) { co_await server->stop(); }

}  // namespace

Result<void> serve_management(Engine& engine, http::ServerSettings settings) {
  Management& made = engine.context().shared<Management>(
      [&] { return std::make_shared<Management>(engine, std::move(settings)); });
  const std::shared_ptr<HttpServer> server = made.server();
  engine.context().on_stop("management", [server] { return stop(server); });
  Result<void> started;
  engine.run_now(start(server, started));
  // Log the port at once: it is needed to observe the startup.
  if (started) engine.log().info("management", server->listening());
  return started;
}

}  // namespace drom
