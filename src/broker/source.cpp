#include "broker/source.hpp"

#include "broker/session.hpp"
#include "spi/capabilities.hpp"
#include "spi/option_sides.hpp"
#include "spi/step_support.hpp"

namespace drom::broker {
namespace {

constexpr size_t kPollMax = 64;
constexpr int64_t kDayMs = 86'400'000;

SampleSource samples_of(const SourceParts& parts) {
  const auto read = [state = parts.state, topic = parts.topic, more = parts.samples](
                        Samples& out, const Labels& source, int nth) {
    Labels labels = {source.front(), {"nth", std::to_string(nth)}};
    if (more) more(out, labels);
    out.add(labels,
            {{"drom_source_dead_letters_total",
              "Messages that a source has moved to the dead letters of its broker.", state->dead}});
    labels.insert(labels.end(), {{"topic", topic}, {"partition", "0"}});
    out.add(labels, {{"drom_source_lag", "Records of a partition that are there and not done.",
                      state->lag}});
  };
  return {.labels = {{"source", parts.uri}}, .read = read};
}

class BrokerConsumer final : public Consumer,
                             public HoldAware,
                             public Redelivering,
                             public KnowsDueWork {
 public:
  BrokerConsumer(std::shared_ptr<Source> source, SampleBoard& board)
      : source_(std::move(source)), board_(board) {}
  ~BrokerConsumer() override { session_->abandon(); }

  DueWork due_work() const override {
    const SteadyTime now = source_->shard.clock.steady();
    return DueWork{source_->acknowledgements.failing_since(now), kNotWaiting,
                   source_->acknowledgement_error, false, source_->unacknowledged}
        .with({source_->retries.failing_since(now)});
  }
  async<Result<void>> confirm_drained() override { return session_->confirm_drained(); }
  ConsumerTraits traits() const override {
    if (source_->parts.traits) return *source_->parts.traits;
    const SourceOptions& options = source_->parts.options;
    const Features& features = source_->parts.features;
    const size_t most = features.own_flow ? std::min(kPollMax, options.prefetch) : kPollMax;
    return {.in_flight_max = options.concurrent,
            .keyed = features.keyed,
            .poll_max = std::max(most, options.concurrent),
            .window = options.prefetch,
            .unsettled_max = options.prefetch,
            .overtakes = true,
            .reports_reads = !features.own_flow,
            .in_flight_option = options.concurrent_option,
            .window_option = options.prefetch_option};
  }
  std::string name_of(const Exchange& exchange) const override {
    const auto& name = source_->parts.crash_name;
    const Delivery* const delivery = name ? session_->find(exchange.delivery) : nullptr;
    return delivery ? name(*delivery) : std::string();
  }
  bool gives_up() const override { return source_->parts.gives_up; }
  void restarts_were_clean() override { source_->parts.state->restarts_were_clean = true; }
  async<Result<void>> open() override {
    stopped_ = false;
    board_.add(source_.get(), samples_of(source_->parts));
    session_->abandon();
    session_ = std::make_shared<Session>(source_);
    return session_->open();
  }
  async<Result<Batch>> poll(size_t max) override { return session_->poll(max); }
  bool wants(const Exchange& exchange) const override { return session_->wants(exchange.delivery); }
  void held(const Exchange& exchange) override { session_->held(exchange.delivery); }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    session_->settle(receipts);
    co_return Result<void>();
  }
  void stop() override {
    stopped_ = true;
    session_->stop();
  }
  async<> close() override {
    if (stopped_) board_.remove(source_.get());
    const std::shared_ptr<Session> session = session_;
    co_await session->close();
    if (stopped_ && source_->parts.stopped) source_->parts.stopped();
  }

 private:
  std::shared_ptr<Source> source_;
  SampleBoard& board_;
  std::shared_ptr<Session> session_ = std::make_shared<Session>(source_);
  bool stopped_ = false;
};

}  // namespace

void add_source_options(std::vector<OptionSpec>& options, const SourceOptionNames& names) {
  using enum OptionType;
  const std::string place = names.dead_letter ? names.dead_letter : "the dead letters";
  options.push_back(for_source(
      bounded(option(names.concurrent, integer, "Messages that run at once.", "1"), 1, 1000)));
  options.push_back(for_source(bounded(
      option(names.prefetch, integer, "The most unacknowledged messages.", names.prefetch_default),
      1, 10'000)));
  options.push_back(for_source(
      bounded(option(names.retry_delay, duration,
                     "The pause before a failed message runs again; it doubles up to 30s.",
                     names.retry_delay_default),
              1, kDayMs)));
  options.push_back(for_source(bounded(
      option(names.deliveries_max, integer,
             "After this many failures that it has caused, a message moves to " + place + ".", "5"),
      1, INT32_MAX)));
}

SourceOptions read_source_options(const Config& config, const SourceOptionNames& names) {
  SourceOptions out;
  out.concurrent = static_cast<size_t>(config.integer(names.concurrent));
  out.prefetch = std::max(out.concurrent, static_cast<size_t>(config.integer(names.prefetch)));
  out.deliveries_max = config.integer(names.deliveries_max);
  out.retry_delay = config.duration(names.retry_delay);
  out.concurrent_option = names.concurrent;
  out.prefetch_option = names.prefetch;
  return out;
}

std::unique_ptr<Consumer> make_source(SourceParts parts, BuildContext& context) {
  // A source with short delays also probes soon.
  const Backoff retry = rules_of(parts).backoff;
  Backoff pause = kTargetPause;
  pause.initial = std::clamp(retry.initial, milliseconds(1), pause.initial);
  pause.maximum = std::clamp(retry.maximum, pause.initial, pause.maximum);
  auto& turn = context.shared<CrashGate>([] { return std::make_shared<CrashGate>(); });
  auto source =
      std::make_shared<Source>(Source{std::move(parts), context.shard(), turn, TargetWatch(pause)});
  return std::make_unique<BrokerConsumer>(std::move(source), SampleBoard::of(context));
}

}  // namespace drom::broker
