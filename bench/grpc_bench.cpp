// Unary calls of 200 B, 64 at once. A route as the client and a route as the server are compared
// with loops over the C library that do not look into the messages. Promise: 70 % of these.
#ifdef DROM_GRPC
#include <grpc/grpc.h>
#include <grpc/grpc_security.h>
#include <unistd.h>

#include <atomic>
#include <fstream>
#include <thread>

#include "bare/paced_source.hpp"
#include "bare/stores.hpp"
#include "bare/verdict.hpp"
#include "observe/counters.hpp"
#include "observe/stderr_log.hpp"

namespace drom::bench {
namespace {

constexpr size_t kAtOnce = 64;
constexpr size_t kText = 200;

gpr_timespec never() { return gpr_inf_future(GPR_CLOCK_MONOTONIC); }

struct Slot {
  grpc_call* call = nullptr;
  grpc_call_details details{};
  grpc_metadata_array initial{}, trailing{};
  grpc_byte_buffer* in = nullptr;
  grpc_byte_buffer* out = nullptr;
  grpc_status_code code = GRPC_STATUS_OK;
  grpc_slice text{};
  int cancelled = 0;
  int stage = 0;

  void start(std::initializer_list<grpc_op_type> types) {
    std::array<grpc_op, 6> list{};
    size_t count = 0;
    for (const grpc_op_type type : types) {
      list[count].op = type;
      auto& data = list[count++].data;
      if (type == GRPC_OP_SEND_MESSAGE) data.send_message = {out ? out : in};
      if (type == GRPC_OP_RECV_MESSAGE) data.recv_message = {&in};
      if (type == GRPC_OP_RECV_INITIAL_METADATA) data.recv_initial_metadata = {&initial};
      if (type == GRPC_OP_RECV_CLOSE_ON_SERVER) data.recv_close_on_server = {&cancelled};
      if (type == GRPC_OP_RECV_STATUS_ON_CLIENT)
        data.recv_status_on_client = {&trailing, &code, &text, nullptr};
    }
    grpc_call_start_batch(call, list.data(), count, this, nullptr);
  }
  void clear() {
    grpc_call_details_destroy(&details);
    grpc_metadata_array_destroy(&initial);
    grpc_metadata_array_destroy(&trailing);
    grpc_byte_buffer_destroy(in);
    grpc_byte_buffer_destroy(out);
    grpc_slice_unref(text);
    grpc_call_unref(call);
    *this = Slot();
  }
};

class BareServer {
 public:
  BareServer() {
    grpc_server_register_completion_queue(server_, queue_, nullptr);
    grpc_server_credentials* const open = grpc_insecure_server_credentials_create();
    address =
        "127.0.0.1:" + std::to_string(grpc_server_add_http2_port(server_, "127.0.0.1:0", open));
    grpc_server_credentials_release(open);
    grpc_server_start(server_);
    for (Slot& slot : slots_) accept(slot);
    thread_ = std::thread([this] { serve(); });
  }
  ~BareServer() {
    grpc_server_shutdown_and_notify(server_, queue_, nullptr);
    grpc_server_cancel_all_calls(server_);
    thread_.join();
    grpc_server_destroy(server_);
  }
  std::string address;

 private:
  void accept(Slot& slot) {
    grpc_server_request_call(server_, &slot.call, &slot.details, &slot.initial, queue_, queue_,
                             &slot);
  }
  void serve() {
    while (void* const tag = grpc_completion_queue_next(queue_, never(), nullptr).tag) {
      Slot& slot = *static_cast<Slot*>(tag);
      if (!slot.call) continue;
      if (++slot.stage == 1) {
        slot.start({GRPC_OP_RECV_MESSAGE});
      } else if (slot.stage == 2 && slot.in) {
        slot.start({GRPC_OP_SEND_INITIAL_METADATA, GRPC_OP_SEND_MESSAGE,
                    GRPC_OP_SEND_STATUS_FROM_SERVER, GRPC_OP_RECV_CLOSE_ON_SERVER});
      } else {
        slot.clear();
        accept(slot);
      }
    }
  }

  grpc_completion_queue* queue_ = grpc_completion_queue_create_for_next(nullptr);
  grpc_server* server_ = grpc_server_create(nullptr, nullptr);
  std::array<Slot, 2 * kAtOnce> slots_;
  std::thread thread_;
};

double bare_client(const std::string& address, size_t count) {
  grpc_arg direct{GRPC_ARG_INTEGER, const_cast<char*>(GRPC_ARG_ENABLE_HTTP_PROXY), {.integer = 0}};
  const grpc_channel_args arguments{1, &direct};
  grpc_channel_credentials* const open = grpc_insecure_credentials_create();
  grpc_channel* const channel = grpc_channel_create(address.c_str(), open, &arguments);
  grpc_channel_credentials_release(open);
  grpc_completion_queue* const queue = grpc_completion_queue_create_for_next(nullptr);
  void* const method = grpc_channel_register_call(channel, "/Echo/Say", nullptr, nullptr);
  const std::string message = "\n\xc8\x01" + std::string(kText, 'x');
  grpc_slice bytes = grpc_slice_from_static_string(message.c_str());
  size_t begun = 0;
  const auto call = [&](Slot& slot) {
    if (begun++ >= count) return;
    slot.call = grpc_channel_create_registered_call(
        channel, nullptr, 0, queue, method, gpr_time_from_seconds(30, GPR_TIMESPAN), nullptr);
    slot.out = grpc_raw_byte_buffer_create(&bytes, 1);
    slot.start({GRPC_OP_SEND_INITIAL_METADATA, GRPC_OP_SEND_MESSAGE, GRPC_OP_SEND_CLOSE_FROM_CLIENT,
                GRPC_OP_RECV_INITIAL_METADATA, GRPC_OP_RECV_MESSAGE,
                GRPC_OP_RECV_STATUS_ON_CLIENT});
  };
  const auto start = std::chrono::steady_clock::now();
  std::array<Slot, kAtOnce> slots;
  for (Slot& slot : slots) call(slot);
  for (size_t ended = 0; ended < count; ++ended) {
    Slot& slot = *static_cast<Slot*>(grpc_completion_queue_next(queue, never(), nullptr).tag);
    DROM_ASSERT(slot.code == GRPC_STATUS_OK && grpc_byte_buffer_length(slot.in) == message.size());
    slot.clear();
    call(slot);
  }
  const double rate = static_cast<double>(count) / seconds_since(start);
  grpc_channel_destroy(channel);
  grpc_completion_queue_destroy(queue);
  return rate;
}

EngineOptions quiet() {
  EngineOptions out;
  out.log = make_log(LogLevel::warn, LogFormat::text);
  return out;
}

void start(App& app) {
  if (!app.build()) throw std::runtime_error(app.engine().diagnostics().render());
  const Result<void> started = app.engine().start_now();
  if (!started) throw std::runtime_error(started.error().message());
}

double route_as_client(const std::string& uri, size_t count) {
  App app(quiet());
  register_paced(app.registry());
  app.routes()
      .from("paced:calls", {{"perSecond", "1000000000"},
                            {"together", "0"},
                            {"count", std::to_string(count)},
                            {"writers", std::to_string(kAtOnce)}})
      .route_id("client")
      .set_body(constant(R"({"text":")" + std::string(kText, 'x') + "\"}"))
      .to(uri + "&method=Say&synchronous=true");
  start(app);
  const auto begin = std::chrono::steady_clock::now();
  const RouteCounters& calls = app.engine().counters().routes().at("client");
  const bool done =
      app.engine().drive_until([&] { return calls.completed >= count; }, std::chrono::minutes(2));
  const double rate = done ? static_cast<double>(count) / seconds_since(begin) : 0;
  app.engine().stop_now();
  return rate;
}

double route_as_server(const std::string& address, const std::string& uri, size_t count) {
  App app(quiet());
  app.routes().from(uri).set_body(simple("${body}"));
  start(app);
  std::atomic<double> rate = 0;
  std::thread client([&] { rate = bare_client(address, count); });
  app.engine().drive_until([&] { return rate > 0; }, std::chrono::minutes(2));
  client.join();
  app.engine().stop_now();
  return rate;
}

bool bench() {
  const std::string file =
      std::filesystem::temp_directory_path() / ("echo" + std::to_string(getpid()) + ".proto");
  std::ofstream(file) << "syntax = 'proto3'; message Text { string text = 1; }"
                         "service Echo { rpc Say(Text) returns (Text); }";
  grpc_init();
  const size_t count = scaled(40'000);
  Race client, server;
  for (size_t round = 0; round < rounds(); ++round) {
    auto bare = std::make_unique<BareServer>();
    const std::string address = bare->address;
    const std::string uri = "grpc:" + address + "/Echo?protoFile=" + file;
    client.engine.push_back(route_as_client(uri, count));
    client.bare.push_back(bare_client(address, count));
    bare.reset();
    server.engine.push_back(route_as_server(address, uri, count));
  }
  std::filesystem::remove(file);
  server.bare = client.bare;
  const bool kept = client.report("gRPC client", "calls/s", 0.7);
  return server.report("gRPC server", "calls/s", 0.7) && kept;
}

}  // namespace
}  // namespace drom::bench

int main() { return drom::bench::verdict(drom::bench::bench()); }
#else
int main() { return 0; }
#endif
