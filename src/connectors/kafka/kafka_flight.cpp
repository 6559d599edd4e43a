#include "connectors/kafka/kafka_flight.hpp"

#include <algorithm>

#include "rt/outside.hpp"
#include "spi/attachments/late_send.hpp"

namespace drom::kafka {
namespace {

constexpr milliseconds kLateAfter{250};
constexpr milliseconds kWarnAfter{10'000};
constexpr milliseconds kWarnEvery{60'000};

}  // namespace

async<> Sender::send(Batch& batch, const Options& target, const Scope& scope) {
  if (batch.empty()) co_return;
  const bool resumes = is_late(batch.front());
  std::shared_ptr<Flight> flight;
  if (resumes) {
    flight = std::static_pointer_cast<Flight>(attached<LateSend>(batch.front())->flight);
  } else {
    flight = std::shared_ptr<Flight>(new Flight, [](Flight* left) {
      left->waiting = nullptr;
      left->target = nullptr;
      if (left->outstanding == 0) delete left;  // else its last report does
    });
    flight->target = &target;
    flight->began = s_.clock.steady();
    flight->parts.resize(batch.size());
    for (Part& part : flight->parts) {
      part.flight = flight.get();
      part.wants_metadata = target.record_metadata;
    }
    const Gate::Permit turn = co_await turns_->acquire();
    co_await issue(*flight, batch, target, scope);
  }
  const bool partly = batch.size() > 1 && (resumes || attached<TakesLateSends>(batch.front()));
  if (flight->outstanding > 0) co_await await_reports(*flight, batch.size(), partly);
  for (size_t i = 0; i < batch.size(); ++i) {
    Part& part = flight->parts[resumes ? attached<LateSend>(batch[i])->index : i];
    if (part.outstanding > 0) {
      if (!resumes)
        attach(batch[i], std::make_shared<LateSend>(LateSend{flight->began, flight, i}));
      continue;
    }
    if (resumes) detach<LateSend>(batch[i]);
    if (part.sent_alone) attach(batch[i], std::make_shared<RetriedSend>());
    if (part.error) {
      batch[i].fail(std::move(*part.error));
    } else if (part.wants_metadata && part.partition >= 0) {
      Headers& headers = batch[i].message.headers;
      headers.set("kafka.sent.topic", Value(part.topic_or(target)));
      headers.set("kafka.sent.partition", Value(int64_t{part.partition}));
      headers.set("kafka.sent.offset", Value(part.offset));
      headers.set("kafka.sent.timestamp", Value(part.timestamp));
    }
  }
}

// Waits for the `awaited` parts, or with `partly` for some of them. librdkafka reports every record,
// at the latest after messageTimeoutMs, and says nothing of its retries until then.
async<> Sender::await_reports(Flight& flight, size_t awaited, bool partly) {
  if (alarms_.empty()) alarms_.push_back(s_.clock.make_alarm());
  std::unique_ptr<Alarm> alarm = std::move(alarms_.back());
  alarms_.pop_back();
  struct Leave {  // also when the call is cancelled
    Flight& flight;
    ~Leave() { flight.waiting = nullptr; }
  };
  const Leave leave{flight};
  flight.waiting = alarm.get();
  const Counted waiting(Outside::of(s_.io).answers);
  const milliseconds period = partly ? kLateAfter : kWarnAfter;
  const auto is_open = [](const Part& part) { return part.outstanding > 0; };
  while (true) {
    co_await alarm->wait(period);
    if (flight.outstanding == 0) break;
    if (partly && std::cmp_less(std::ranges::count_if(flight.parts, is_open), awaited)) break;
    const SteadyTime now = s_.clock.steady();
    if (now < std::max<SteadyTime>(flight.began + kWarnAfter, warn_at_)) continue;
    warn_at_ = now + kWarnEvery;
    s_.log.warn(
        flight.target->uri,
        "records wait for their acknowledgement; check that each partition has a leader and min.insync.replicas replicas in sync");
  }
  alarms_.push_back(std::move(alarm));
}

}  // namespace drom::kafka
