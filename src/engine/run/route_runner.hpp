// The compiled body of one route: its pipeline, its error policy and its counters. Used by the
// route loop (pull sources) and by inline callers (direct). Event loop thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/spi/build_context.hpp"
#include "drom/spi/endpoint.hpp"
#include "drom/spi/registry.hpp"
#include "engine/run/batch_advice.hpp"
#include "engine/run/call_origins.hpp"
#include "engine/run/error_policy.hpp"
#include "engine/run/route_plan.hpp"
#include "rt/gate.hpp"
#include "spi/trace/probe.hpp"

namespace drom {

class OnCompletion;

class RouteRunner final : public RouteEntry {
 public:
  RouteRunner(std::string id, BuildContext& context, RouteCounters& counters)
      : id_(std::move(id)), context_(context), counters_(counters), stalls_(Stalls::of(context)) {}

  std::string_view route_id() const override { return id_; }
  const std::string& id() const { return id_; }
  RouteCounters& counters() { return counters_; }
  Stalls& stalls() { return stalls_; }
  // These two need all routes. `limit_written`: see plan_route().
  const RouteFacts& facts();
  RoutePlan plan(const ConsumerTraits& source, bool limit_written);

  // True if further exchanges can begin while earlier ones wait at the last step.
  bool pipelines() const { return completions_.empty() && pipeline_->pipelines(); }
  // The steps are plain, but have a script that can need a child process.
  void set_waits_for_scripts() { waits_for_scripts_ = true; }
  // True if it reads what transactions, or the routes of a job, have stored.
  bool continues_work() const;
  bool keeps_messages() const { return keeps_messages_; }
  void set_keeps_messages() { keeps_messages_ = true; }

  // True if messages can go to different destinations (spi/destinations.hpp).
  void set_chooses_destinations() { chooses_destinations_ = true; }
  bool has_completions() const { return !completions_.empty(); }

  // Runs the batch to its end, error handling included. Several exchanges need a plan that shares.
  async<> run_batch(Batch& batch);
  // An exchange that failed or is late at the last step of a pipelining route.
  struct FailedSend {
    SteadyTime began{};
    Exchange exchange;
    std::optional<Exchange> before;  // its copy for a redelivery
    OpenSpan span;
  };
  // Runs the batch to its end. Exchanges that fail at the last step and have an error handler are
  // moved to `failed`, for recover(). So are late ones (spi/attachments/late_send.hpp).
  // `keeps_line`: see RoutePlan.
  async<> run_to_send(Batch& batch, bool keeps_line, std::vector<FailedSend>& failed);
  // Waits until some of the late exchanges of one batch have their outcome.
  async<> await_late(std::vector<FailedSend>& late);
  async<> recover(FailedSend& failed);
  // An inline call: counted as received and completed here, since no loop does it.
  async<> run(Exchange& exchange) override;
  async<> run_attempt(Batch& batch, const Scope& caller) override;

  // Called once by the builder. `policy` is null for noErrorHandler.
  void set_body(std::unique_ptr<Pipeline> pipeline, std::unique_ptr<RoutePolicy> policy);
  void set_completions(std::vector<OnCompletion*> all) { completions_ = std::move(all); }
  // An Arrival has the whole body, as the original message does.
  void keep_arrivals() { keeps_arrivals_ = keeps_original_ = true; }
  bool wants_original() const;
  // An error handler of this or of a called route wants the message as the first route got it.
  void keep_original() { keeps_original_ = true; }
  void set_origins(std::unique_ptr<CallOrigins> origins) { origins_ = std::move(origins); }
  void set_batch_advice(std::shared_ptr<BatchAdvice> advice) { advice_ = std::move(advice); }
  BatchAdvice* batch_advice() const { return advice_.get(); }  // can be null
  void set_probe(Probe& probe) { probe_ = &probe; }
  void set_attempt_header(AttemptHeader header) { attempt_header_ = std::move(header); }

 private:
  Scope scope();
  SteadyTime now() const { return context_.clock().steady(); }
  bool stays_in_database() const;
  async<> run_in_order(const BatchPlan& plan, Batch& batch, Scope& scope);
  async<bool> run_ahead_in_line(Batch& batch, Scope& scope);
  void begin(Batch& batch);
  void count_attempts(OpenSpans& spans, const Batch& batch) const;
  async<> leave(Batch& batch, Scope& scope);
  void report(const Exchange& exchange) const;

  std::string id_;
  BuildContext& context_;
  RouteCounters& counters_;
  Stalls& stalls_;
  std::unique_ptr<Pipeline> pipeline_;
  std::unique_ptr<RoutePolicy> policy_;
  std::vector<OnCompletion*> completions_;
  std::unique_ptr<CallOrigins> origins_;  // null: the route sends no ids
  std::shared_ptr<BatchAdvice> advice_;
  std::optional<RouteFacts> facts_;
  std::shared_ptr<Gate> line_;  // of the batches of a pipelined route, before its send
  Probe* probe_ = nullptr;
  AttemptHeader attempt_header_;
  bool waits_for_scripts_ = false;
  bool keeps_messages_ = false;
  bool chooses_destinations_ = false;
  bool keeps_original_ = false;
  bool keeps_arrivals_ = false;
};

}  // namespace drom
